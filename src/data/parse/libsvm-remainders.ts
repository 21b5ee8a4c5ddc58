// Reads the remainders (engine/dataset/rows/remainders.ts) of a few indices from libsvm lines that the kernel has accepted.
import { computeRemainder } from '../../base/remainder.ts';
import type { LineBatch } from './kernel.ts';
import type { LibsvmRules } from './rules.ts';

/** The values of a line, by index. */
export function readEntries(line: string): ReadonlyMap<number, number> {
  const pairs = line.replace(/#.*/, '').matchAll(/(?:^|\s)(\d+)\s*:\s*(\S+)/g);
  return new Map(Array.from(pairs, ([, index, value]) => [Number(index), Number(value)]));
}

/** The lines that are rows. */
export const splitSampleLines = ({ thread: { bytes, scratch }, begin, end }: LineBatch) =>
  bytes
    .toString('latin1', begin - scratch, end - scratch)
    .split('\n')
    .filter((line) => !/^[ \t]*(#|\r*$)/.test(line));

export function storeLibsvmRemainders(
  lines: LineBatch,
  coarse: NonNullable<LibsvmRules['coarse']>,
  rows: number,
) {
  const { arena } = lines.thread;
  const width = coarse.length;
  const at = arena.allocate(4 * rows * width);
  const samples = splitSampleLines(lines);
  for (let row = 0; row < rows; row++) {
    const entries = readEntries(samples[row]!);
    coarse.forEach(({ index, offset }, i) => {
      arena.f32[at / 4 + row * width + i] = computeRemainder((entries.get(index) ?? 0) - offset);
    });
  }
  return { at, width };
}
