// What clang 14 makes of test/testdata/kernels/dot.c, byte by byte: tests need no compiler. Its lines are a program of DWARF
// (version 5, section 6.2) that says where each line begins in the code.
import { prefixLength } from '../../src/engine/wasm/bytes.ts';
import { smallModule, type SmallFunction } from './module.ts';

const dot: SmallFunction = {
  name: 'dot',
  takes: 'iii',
  gives: 'f',
  locals: 'f',
  code: [
    ...[0x43, 0, 0, 0, 0, 0x21, 3], // sum ← 0
    ...[0x02, 0x40, 0x20, 0, 0x41, 1, 0x48, 0x0d, 0], // block, br_if n < 1
    ...[0x03, 0x40, 0x20, 1, 0x2a, 2, 0, 0xbb], // loop, x[i] as f64
    ...[0x20, 2, 0x2b, 3, 0, 0xa2, 0x20, 3, 0xbb, 0xa0, 0xb6, 0x21, 3], // sum ← x[i] · y[i] + sum
    ...[0x20, 1, 0x41, 4, 0x6a, 0x21, 1, 0x20, 2, 0x41, 8, 0x6a, 0x21, 2], // the next x, the next y
    ...[0x20, 0, 0x41, 0x7f, 0x6a, 0x22, 0, 0x0d, 0, 0x0b, 0x0b], // n ← n − 1, br_if, end, end
    0x20,
    3,
  ],
};

const fixed = (value: number, size: number): number[] =>
  Array.from({ length: size }, (_, i) => (value >> (8 * i)) & 255);
const text = (word: string): number[] => [...Buffer.from(word), 0];

/** Steps of 1 byte; lines from −5 on, 14 of them; 12 instructions with these numbers of operands. */
const rules = [1, 1, 1, 0xfb, 14, 13, ...[0, 1, 1, 1, 1, 0, 0, 0, 1, 0, 0, 1]];

const lines = [
  ...[0, 5, 2, 2, 0, 0, 0, 0x19], // from byte 2 on: line 8
  ...[5, 0x15, 0x0a, 0xf4, 5, 3, 6, 0x20, 5, 0x0c, 6, 0x2f],
  ...[5, 0x13, 6, 0x82, 5, 9, 0x58, 3, 0x75, 0x82, 5, 0x15, 6, 3, 0x0a, 0x4a],
  ...[5, 3, 6, 0xe4, 6, 0x68, 2, 3, 0, 1, 1],
];

/** Folders and files: in version 4 as texts, in version 5 as fields that are described first. */
const files = {
  4: [0, ...text('dot.c'), 0, 0, 0, 0],
  5: [
    1,
    1,
    0x1f,
    1,
    ...fixed(6, 4), // one folder, its path in .debug_line_str
    ...[3, 1, 0x1f, 2, 0x0f, 5, 0x1e], // files: path, number of the folder, MD5
    1,
    ...fixed(0, 4),
    0,
    ...fixed(0, 16),
  ],
};

/** The module, with its lines in that version of DWARF. */
export function kernelInC(version: 4 | 5): Uint8Array {
  const head = [...rules, ...files[version]];
  const program = version === 5 ? [4, 0, ...lines] : lines; // the first file is number 0, not 1
  const sizes = version === 5 ? [4, 0] : []; // of addresses
  const unit = [...fixed(version, 2), ...sizes, ...fixed(head.length, 4), ...head, ...program];
  return smallModule([dot], {
    memory: 'own',
    sections: {
      4: [1, 0x70, 1, 1, 1],
      6: [1, 0x7f, 1, 0x41, 0x80, 0x88, 4, 0x0b], // the stack pointer, which nothing changes
    },
    custom: {
      '.debug_line_str': Uint8Array.from([...text('dot.c'), ...text('.')]),
      '.debug_line': Uint8Array.from([...fixed(unit.length, 4), ...unit]),
      name: Uint8Array.from([1, ...prefixLength([1, 0, ...prefixLength([...Buffer.from('dot')])])]),
    },
  });
}
