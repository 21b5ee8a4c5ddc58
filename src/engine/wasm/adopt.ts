// Adapts kernel modules from other compilers. Every thread instantiates a module over one shared memory, so the module
// must have no mutable state. The first two of these memory declarations are rewritten to the third:
//
//   (memory 2)                                      a memory of its own
//   (import "env" "memory" (memory 2))              an imported memory that is not shared
//   (import "env" "memory" (memory 1 65536 shared)) an imported shared memory
import { SystemError } from '../../base/errors.ts';
import { encodeName, encodeSection, Reader, encodeUnsigned } from './bytes.ts';
import { readModule, readSections, type Module, type Section } from './module.ts';
import { writesStatic, type Range } from './statics.ts';

/** A reason to refuse a module, and what to do. */
type Refusal = readonly [problem: string, next: string];

const ids = { imports: 2, memory: 5, globals: 6, start: 8, data: 11 } as const;
const kinds = ['function', 'table', 'memory', 'global'] as const;

type Import = {
  readonly from: string;
  readonly kind: (typeof kinds)[number];
  readonly isShared: boolean;
};

function readLimits(reader: Reader): number {
  const flags = reader.byte();
  reader.unsigned();
  if (flags & 1) reader.unsigned();
  return flags;
}

function readImport(reader: Reader): Import {
  const from = `${reader.name()}.${reader.name()}`;
  const kind = kinds[reader.byte()]!;
  let flags = 0;
  if (kind === 'function') reader.unsigned();
  else if (kind === 'global') reader.take(2);
  else {
    if (kind === 'table') reader.byte();
    flags = readLimits(reader);
  }
  return { from, kind, isShared: (flags & 2) !== 0 };
}

/** Indices of the mutable globals. */
function readMutableGlobals(reader: Reader): ReadonlySet<number> {
  const mutability = reader.list(() => {
    reader.byte();
    const isMutable = reader.byte() === 1;
    skipConstant(reader);
    return isMutable;
  });
  return new Set(mutability.flatMap((isMutable, i) => (isMutable ? [i] : [])));
}

/** Reads a constant initializer expression. Returns its value if it is an i32, else undefined. */
function skipConstant(reader: Reader): number | undefined {
  const opcode = reader.byte();
  let value: number | undefined;
  if (opcode === 0x41) value = Number(reader.signed());
  else if (opcode === 0x42) reader.signed();
  else if (opcode === 0x43) reader.take(4);
  else if (opcode === 0x44) reader.take(8);
  else if (opcode === 0xfd) reader.take(17);
  else reader.unsigned();
  reader.byte();
  return value;
}

/** Ranges of memory that are written when the module is instantiated. */
function readDataRanges(reader: Reader): readonly Range[] {
  return reader
    .list((): Range => {
      const flags = reader.unsigned();
      if (flags === 2) reader.unsigned();
      const from = flags === 1 ? undefined : (skipConstant(reader) ?? 0);
      const size = reader.unsigned();
      reader.take(size);
      return from === undefined ? { from: 0, to: 0 } : { from, to: from + size };
    })
    .filter(({ from, to }) => to > from);
}

const sharedReason = 'threads share its memory';

function findRefusal(module: Module, read: SectionReader, constants: Range): Refusal | undefined {
  const globals = read(ids.globals, readMutableGlobals) ?? new Set();
  const dataRanges = read(ids.data, readDataRanges) ?? [];
  for (const body of module.bodies) {
    const changes = body.code.some(
      ({ opcode, numbers }) => opcode.name === 'global.set' && globals.has(numbers[0]!),
    );
    if (changes) {
      const next =
        'pass state as an argument, and keep arrays and addresses of variables out of functions; compile Rust with -C lto';
      return [`${body.name} changes a global variable, or the stack, and ${sharedReason}`, next];
    }
    const grows = body.code.some(({ opcode }) => /^memory\.(grow|init)$/.test(opcode.name));
    if (grows)
      return [`${body.name} allocates memory, and ${sharedReason}`, 'pass arrays as arguments'];
    if (writesStatic(module, body, dataRanges)) {
      return [
        `${body.name} writes to a static variable, and ${sharedReason}`,
        'pass it as an argument',
      ];
    }
  }
  const outside = dataRanges.find(({ from, to }) => from < constants.from || to > constants.to);
  if (outside === undefined) return undefined;
  const freeRange = `${constants.from} to ${constants.to}`;
  const problem = `constants of the kernel module are at ${outside.from}, and only ${freeRange} is free`;
  const { from } = constants;
  const others = `clang takes -Wl,--global-base=${from}, rustc -C link-arg=-zstack-size=${from}`;
  const next = `compile AssemblyScript with perpetuum kernel build; ${others}`;
  return [problem, next];
}

type SectionReader = <T>(id: number, read: (reader: Reader) => T) => T | undefined;

const sharedMemory = [
  ...encodeName('env'),
  ...encodeName('memory'),
  2,
  3,
  1,
  ...encodeUnsigned(65_536),
];

/** The module with the shared memory in place of its own. */
function withSharedMemory(bytes: Uint8Array, sections: readonly Section[]): Uint8Array {
  const isRetained = ({ id }: Section) => id !== ids.imports && id !== ids.memory;
  const parts = sections.filter(isRetained).map(({ from, end }) => bytes.subarray(from, end));
  // Only the type section and custom sections may precede the imports.
  const retained = sections.filter(isRetained);
  const at = retained.findIndex(({ id }) => id > 1);
  const imports = Uint8Array.from(encodeSection(ids.imports, [sharedMemory]));
  return Buffer.concat([
    bytes.subarray(0, 8),
    ...parts.toSpliced(at === -1 ? parts.length : at, 0, imports),
  ]);
}

/**
 * Rewrites a module for the shared memory, unless it already imports it. `constants`: where its constants may lie.
 * @throws ERR_CONFIG with the reason if the module cannot be shared
 */
export function adoptModule(bytes: Uint8Array, constants: Range): Uint8Array {
  const refuse = (...[problem, next]: Refusal) =>
    new SystemError('ERR_CONFIG', `${problem}\n${next}`);
  const sections = readSections(bytes);
  const read: SectionReader = (id, decode) => {
    const section = sections.find((each) => each.id === id);
    return section && decode(new Reader(bytes, section.at));
  };
  const imports = read(ids.imports, (reader) => reader.list(() => readImport(reader))) ?? [];
  const foreign = imports.find(({ kind }) => kind !== 'memory');
  if (foreign !== undefined) {
    const rule = `it may import only env.memory, but imports ${foreign.from}`;
    throw refuse(
      rule,
      'define those functions in the module, and compile it without a standard library',
    );
  }
  if (sections.some(({ id }) => id === ids.start)) {
    const next = 'remove constructors; with clang, do not pass --shared-memory';
    throw refuse('it runs code when it is loaded, in each thread', next);
  }
  const refusal = findRefusal(readModule(bytes), read, constants);
  if (refusal !== undefined) throw refuse(...refusal);
  const [memory] = imports;
  const isAdopted =
    memory === undefined ? !sections.some(({ id }) => id === ids.memory) : memory.isShared;
  return isAdopted && (memory?.from ?? 'env.memory') === 'env.memory'
    ? bytes
    : withSharedMemory(bytes, sections);
}
