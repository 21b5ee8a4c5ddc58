// The permutation by which rows are shuffled across partitions and hosts. Rows are cut into runs, the runs are paired
// at random, and the two of a pair trade places. It depends on the seed and the number of rows alone. It is its own
// inverse, so rows are swapped in place, and swapping again restores them.
//
//   before   │ a │ b │ c │ d │ e │ f │ g │ …        pairs: a–e, b–g, c–d; f and the last rows have no partner
//   after    │ e │ g │ d │ c │ a │ f │ b │ …
import { createPrng } from '../../base/prng.ts';

/** Maximum number of runs, which bounds the number of copies and disk reads. Up to this many rows, a run is one row. */
const runsMax = 2 ** 16;
/** Stream of random numbers for the pairs. */
const pairStream = -3;

/** The rows [from, from + count) move to [to, to + count). */
export type Move = { readonly from: number; readonly to: number; readonly count: number };

export type RowPermutation = {
  /** The position that a row has before the shuffle, given its position after it. */
  findSource(row: number): number;
  /**
   * All moves, including those of rows that stay. The moves of a group read and write the same rows. Groups come in
   * random order, so consecutive ones are spread over all hosts.
   */
  listGroups(): Generator<readonly Move[]>;
};

function pairRuns(runs: number, seed: number) {
  const prng = createPrng(seed, pairStream);
  const order = new Int32Array(runs);
  for (let run = 0; run < runs; run++) order[run] = run;
  const partners = order.slice();
  for (let i = runs - 1; i > 0; i--) {
    const j = prng.below(i + 1);
    const swapped = order[i]!;
    order[i] = order[j]!;
    order[j] = swapped;
  }
  for (let i = 1; i < runs; i += 2) {
    partners[order[i]!] = order[i - 1]!;
    partners[order[i - 1]!] = order[i]!;
  }
  return { order, partners };
}

/** The rows of a run. Runs begin at the multiples of this. */
export const countRunRows = (rows: number): number => Math.max(1, Math.ceil(rows / runsMax));

export function createRowPermutation(rows: number, seed: number): RowPermutation {
  const count = countRunRows(rows);
  const { order, partners } = pairRuns(Math.floor(rows / count), seed);
  const end = partners.length * count;
  return {
    findSource: (row) =>
      row < end ? partners[Math.floor(row / count)]! * count + (row % count) : row,
    *listGroups() {
      for (const run of order) {
        const partner = partners[run]!;
        const move = { from: run * count, to: partner * count, count };
        if (run === partner) yield [move];
        else if (run < partner) yield [move, { from: move.to, to: move.from, count }];
      }
      if (end < rows) yield [{ from: end, to: end, count: rows - end }];
    },
  };
}
