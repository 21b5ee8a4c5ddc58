// Small kernel modules, written byte by byte: tests of what others have compiled need no compiler.
//
//   (import "env" "memory" (memory 1 65536 shared))
//   (func (export "sum") (param i32 i32) (result f32) …)
import { encodeVector, prefixLength, encodeUnsigned } from '../../src/engine/wasm/bytes.ts';
import { valueTypeCodes, type ValueType } from '../../src/engine/wasm/opcodes.ts';

export type SmallFunction = {
  readonly name: string;
  readonly takes: string;
  readonly gives: string;
  /** Types of further locals. */
  readonly locals?: string;
  /** Instructions without the last `end`. */
  readonly code: readonly number[];
};

const text = (word: string): number[] => prefixLength([...Buffer.from(word)]);
const types = (letters: string) =>
  encodeVector([...letters].map((letter) => [valueTypeCodes[letter as ValueType]]));
const section = (id: number, content: readonly number[]): number[] => [
  id,
  ...prefixLength(content),
];

const head = [0, 97, 115, 109, 1, 0, 0, 0];
/** Where a module has its memory from: that of threads, a plain one, or its own. */
const memories = {
  shared: {
    2: encodeVector([[...text('env'), ...text('memory'), 2, 3, 1, ...encodeUnsigned(65_536)]]),
  },
  plain: { 2: encodeVector([[...text('env'), ...text('memory'), 2, 0, 1]]) },
  own: { 5: encodeVector([[0, 1]]) },
};

type More = {
  readonly memory?: keyof typeof memories;
  /** Contents of further sections by their numbers. */
  readonly sections?: Readonly<Record<number, readonly number[]>>;
  /** Sections behind the code, by name. */
  readonly custom?: Readonly<Record<string, Uint8Array>>;
};

export function smallModule(functions: readonly SmallFunction[], more: More = {}): Uint8Array {
  const { memory = 'shared', sections = {}, custom = {} } = more;
  const signatures = functions.map(({ takes, gives }) => [0x60, ...types(takes), ...types(gives)]);
  const codes = functions.map(({ locals = '', code }) => {
    const own = [...locals].map((letter) => [1, valueTypeCodes[letter as ValueType]]);
    return prefixLength([...encodeVector(own), ...code, 0x0b]);
  });
  const all: Readonly<Record<number, readonly number[]>> = {
    1: encodeVector(signatures),
    3: encodeVector(functions.map((_, i) => [i])),
    7: encodeVector(functions.map(({ name }, i) => [...text(name), 0, i])),
    10: encodeVector(codes),
    ...memories[memory],
    ...sections,
  };
  const named = Object.entries(custom).map(([name, bytes]) =>
    section(0, [...text(name), ...bytes]),
  );
  // Numbers as keys come in ascending order.
  const numbered = Object.entries(all).map(([id, content]) => section(Number(id), content));
  return Uint8Array.from([...head, ...numbered.flat(), ...named.flat()]);
}

/** Adds up n numbers: n steps of a load and an addition, in three lines of a source. */
export const sumFunction: SmallFunction = {
  name: 'sum',
  takes: 'ii',
  gives: 'f',
  locals: 'f',
  code: [
    0x03,
    0x40, // loop
    ...[0x20, 2, 0x20, 1, 0x2a, 2, 0, 0x92, 0x21, 2], // sum ← sum + f32.load(x)
    ...[0x20, 1, 0x41, 4, 0x6a, 0x21, 1], // x ← x + 4
    ...[0x20, 0, 0x41, 1, 0x6b, 0x22, 0, 0x0d, 0, 0x0b], // n ← n − 1, br_if, end
    0x20,
    2,
  ],
};
