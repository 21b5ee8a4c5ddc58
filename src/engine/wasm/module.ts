// Decodes a WebAssembly module: function types, exports, and every function's instructions with their file offsets.
// Also writes it back with changed code.
import { assert } from '../../base/assert.ts';
import { Reader, prefixLength, encodeUnsigned } from './bytes.ts';
import { valueTypeCodes, opcodes, prefixFactor, type ValueType, type Opcode } from './opcodes.ts';

export type Instruction = {
  /** Offset in the file, as source maps use it. */
  readonly at: number;
  readonly opcode: Opcode;
  /** Immediates: indices, offsets, lanes, or an integer constant. Read other constants from `bytes`. */
  readonly numbers: readonly number[];
  readonly bytes: Uint8Array;
};

export type Type = { readonly takes: readonly ValueType[]; readonly results: readonly ValueType[] };

export type Body = {
  /** Function index, as calls and exports use it. */
  readonly index: number;
  /** Offset in the file. */
  readonly from: number;
  readonly name: string;
  readonly type: Type;
  /** Types of all locals, arguments first. */
  readonly locals: readonly ValueType[];
  readonly code: readonly Instruction[];
};

/** A section. Its header (id and size) starts at `from`, and its content at `at`. */
export type Section = {
  readonly id: number;
  readonly from: number;
  readonly at: number;
  readonly end: number;
};

export type Module = {
  readonly bytes: Uint8Array;
  readonly sections: readonly Section[];
  readonly types: readonly Type[];
  readonly exports: ReadonlyMap<string, number>;
  readonly bodies: readonly Body[];
};

const letters = new Map(
  Object.entries(valueTypeCodes).map(([letter, code]) => [code as number, letter as ValueType]),
);
const readValueType = (reader: Reader): ValueType => {
  const letter = letters.get(reader.byte());
  assert(letter !== undefined, 'kernels work on numbers');
  return letter;
};

/** Reads the immediates after an opcode. In `follows`: n is an index, s a constant, m a memory offset, b raw bytes. */
function readImmediates(reader: Reader, { name, follows }: Opcode): number[] {
  const next = () => reader.unsigned();
  switch (follows) {
    case '-':
      return [];
    case 'type':
    case 's':
      return [Number(reader.signed())];
    case 'list':
      return name === 'br_table' ? [...reader.list(next), next()] : reader.list(next);
    case 'n':
    case 'nn':
    case 'm':
      return Array.from({ length: follows === 'n' ? 1 : 2 }, next);
    case 'mb':
      return [next(), next(), reader.byte()];
    default:
      return [...reader.take(Number(follows.slice(1)))];
  }
}

function readInstruction(reader: Reader): Instruction {
  const at = reader.at;
  const first = reader.byte();
  const number = first >= 0xfc ? first * prefixFactor + reader.unsigned() : first;
  const opcode = opcodes.get(number);
  assert(opcode !== undefined, `instruction ${number.toString(16)} at ${at} is in the table`);
  const numbers = readImmediates(reader, opcode);
  return { at, opcode, numbers, bytes: reader.bytes.subarray(at, reader.at) };
}

/** Demangles a Rust or C++ name: `_ZN4core9panicking5panic17h…E` becomes `core::panicking::panic`. */
function demangle(name: string): string {
  let rest = /^_ZN(.*?)(?:17h[0-9a-f]{16})?E$/.exec(name)?.[1] ?? '';
  const words: string[] = [];
  for (;;) {
    const [, digits = '', more = ''] = /^(\d+)(.*)/.exec(rest) ?? [];
    if (digits === '') return words.length > 0 && rest === '' ? words.join('::') : name;
    words.push(more.slice(0, Number(digits)));
    rest = more.slice(Number(digits));
  }
}

/** Names of functions from the custom section `name`, if the module has one. */
function readFunctionNames(reader: Reader, end: number): Map<number, string> {
  const names = new Map<number, string>();
  if (reader.name() !== 'name') return names;
  while (reader.at < end) {
    const kind = reader.byte();
    const next = reader.unsigned() + reader.at;
    if (kind === 1) reader.list(() => names.set(reader.unsigned(), demangle(reader.name())));
    reader.at = next;
  }
  return names;
}

export function readSections(bytes: Uint8Array): Section[] {
  const reader = new Reader(bytes, 8);
  const sections: Section[] = [];
  while (reader.at < bytes.length) {
    const from = reader.at;
    const id = reader.byte();
    const size = reader.unsigned();
    sections.push({ id, from, at: reader.at, end: reader.at + size });
    reader.at += size;
  }
  return sections;
}

function readBody(reader: Reader): Pick<Body, 'from' | 'locals' | 'code'> {
  const size = reader.unsigned();
  const from = reader.at;
  const end = from + size;
  const locals = reader
    .list(() => ({ count: reader.unsigned(), letter: readValueType(reader) }))
    .flatMap(({ count, letter }) => Array.from({ length: count }, () => letter));
  const code: Instruction[] = [];
  while (reader.at < end) code.push(readInstruction(reader));
  return { from, locals, code };
}

/** Decodes a valid module; kernels import only a memory. */
export function readModule(bytes: Uint8Array): Module {
  const sections = readSections(bytes);
  const readSection = <T>(id: number, read: (reader: Reader, end: number) => T): T | undefined => {
    const section = sections.find((each) => each.id === id);
    return section && read(new Reader(bytes, section.at), section.end);
  };
  const letterList = (reader: Reader) => reader.list(() => readValueType(reader));
  const types =
    readSection(1, (reader) =>
      reader.list(() => {
        assert(reader.byte() === 0x60, 'a type is a function');
        return { takes: letterList(reader), results: letterList(reader) };
      }),
    ) ?? [];
  const functionTypes =
    readSection(3, (reader) => reader.list(() => types[reader.unsigned()]!)) ?? [];
  const exported =
    readSection(7, (reader) =>
      reader.list(() => {
        const [name, kind, index] = [reader.name(), reader.byte(), reader.unsigned()];
        return { name, kind, index };
      }),
    ) ?? [];
  const exports = new Map(
    exported.filter(({ kind }) => kind === 0).map(({ name, index }) => [name, index]),
  );
  const exportNames = new Map([...exports].map(([name, index]) => [index, name]));
  const names = sections
    .filter(({ id }) => id === 0)
    .map(({ at, end }) => readFunctionNames(new Reader(bytes, at), end))
    .reduce((all, more) => new Map([...all, ...more]), new Map<number, string>());
  const bodies = readSection(10, (reader) => reader.list(() => readBody(reader))) ?? [];
  return {
    bytes,
    sections,
    types,
    exports,
    bodies: bodies.map(({ from, locals, code }, index) => {
      const type = functionTypes[index]!;
      const name = names.get(index) ?? exportNames.get(index) ?? `function ${index}`;
      return { index, from, name, type, locals: [...type.takes, ...locals], code };
    }),
  };
}

/** New code of a function: locals after its arguments, and instructions as bytes. */
export type NewBody = { readonly locals: readonly ValueType[]; readonly code: readonly number[] };

function encodeBody({ locals, code }: NewBody): number[] {
  const declared = locals.map((letter) => [1, valueTypeCodes[letter]]);
  return prefixLength([...encodeUnsigned(declared.length), ...declared.flat(), ...code]);
}

/** Rewrites the module, replacing each function for which `change` returns a new body. */
export function replaceBodies(
  module: Module,
  change: (body: Body) => NewBody | undefined,
): Uint8Array {
  const { bytes, sections, bodies } = module;
  const code = sections.find(({ id }) => id === 10)!;
  const reader = new Reader(bytes, code.at);
  const parts: Uint8Array[] = [Uint8Array.from(encodeUnsigned(reader.unsigned()))];
  for (const body of bodies) {
    const from = reader.at;
    reader.take(reader.unsigned());
    const replacement = change(body);
    parts.push(
      replacement ? Uint8Array.from(encodeBody(replacement)) : bytes.subarray(from, reader.at),
    );
  }
  const size = parts.reduce((sum, part) => sum + part.length, 0);
  const [before, after] = [bytes.subarray(0, code.from), bytes.subarray(code.end)];
  return Buffer.concat([before, Uint8Array.from([10, ...encodeUnsigned(size)]), ...parts, after]);
}
