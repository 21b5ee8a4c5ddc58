// Finds rows whose cells are all equal, within a data set or between two, by their hashes.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { Session } from '../model.ts';
import { countLocalRows } from '../parallel/rows.ts';
import { readTrueLabels } from '../prepare/read-labels.ts';
import { msg } from '../../../base/message.ts';
import { cellCost, forEachInSteps, type Steps } from '../../../base/steps.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';

/** A 53-bit hash of `count` words from `first` on, and of as many from `second` on unless that is 0. */
function hashWords(words: Int32Array, count: number, first: number, second: number): number {
  let a = 0x811c9dc5 | 0;
  let b = 0x2f0b4c47;
  for (let i = 0, end = second === 0 ? count : 2 * count; i < end; i++) {
    const word = words[i < count ? first + i : second + i - count]!;
    a = Math.imul(a ^ word, 0x01000193);
    a ^= a >>> 15;
    b = Math.imul(b ^ word, 0x5bd1e995) ^ (b >>> 15);
  }
  return (a >>> 0) * 2 ** 21 + (b >>> 11);
}

/** A hash of the cells of each row on this host; for a sparse row, of its indices and values. */
function* hashLocalRows({ i32 }: Arena, data: Samples): Steps<Float64Array> {
  const keys = new Float64Array(countLocalRows(data));
  const [isSparse, width] = [data.storage === 'csr', data.stride / (data.storage === 'u8' ? 4 : 1)];
  let row = 0;
  for (const { rows, nonzeros, x, rowStart, index, value } of data.blocks) {
    yield* forEachInSteps(rows, cellCost + (isSparse ? (2 * nonzeros) / rows : width), (i) => {
      const from = isSparse ? i32[rowStart / 4 + i]! : i * width;
      keys[row++] = isSparse
        ? hashWords(i32, i32[rowStart / 4 + i + 1]! - from, index / 4 + from, value / 4 + from)
        : hashWords(i32, width, x / 4 + from, 0);
    });
  }
  return keys;
}

/**
 * Indexes hashes in a table with linear probing, which is several times faster than a `Map`. `firsts`: for each
 * row, the first one with its key. `find` returns that row for any key, or −1.
 */
function* indexKeys(keys: Float64Array) {
  const slots = new Int32Array(2 ** Math.ceil(Math.log2(1.5 * keys.length + 1))).fill(-1);
  const mask = slots.length - 1;
  const findSlot = (key: number): number => {
    let slot = (key ^ (key / 2 ** 21)) & mask;
    while (slots[slot]! >= 0 && keys[slots[slot]!] !== key) slot = (slot + 1) & mask;
    return slot;
  };
  const firsts = new Int32Array(keys.length);
  yield* forEachInSteps(keys.length, cellCost, (row) => {
    const slot = findSlot(keys[row]!);
    if (slots[slot]! < 0) slots[slot] = row;
    firsts[row] = slots[slot]!;
  });
  return { firsts, find: (key: number): number => slots[findSlot(key)]! };
}

/** Counts of duplicate rows with the same label, and with a different label. */
type DuplicateCounts = { same: number; other: number };

/** Duplicates matter only if they are at least this fraction of the rows. */
const duplicatesMin = 0.05;
/**
 * Maximum ratio of duplicates with a different label to duplicates with the same label. Above it, rows are equal by
 * chance, as in a table with few categories.
 */
const conflictRatioMax = 0.01;
export const areSignificant = ({ same, other }: DuplicateCounts, rows: number) =>
  same >= duplicatesMin * rows && other <= conflictRatioMax * same;

/** Maps each row to the first row with the same cells, which may be the row itself. Also counts the duplicates. */
export function* groupDuplicates(arena: Arena, data: Samples) {
  return yield* groupKeys(yield* hashRows(arena, data));
}

export function* groupKeys({ keys, labels }: Omit<HashedRows, 'rows'>) {
  const { firsts: groups } = yield* indexKeys(keys);
  const copies: DuplicateCounts = { same: 0, other: 0 };
  for (let row = 0; row < groups.length; row++) {
    if (groups[row] !== row) copies[labels[groups[row]!] === labels[row] ? 'same' : 'other'] += 1;
  }
  return { groups, copies };
}

/** Warns if copies of a row would be on both sides of the folds that choose λ. Judges by the rows of rank 0. */
export async function warnOfCopiesInFolds(
  { host, world, warn }: Session,
  data: Samples,
): Promise<void> {
  if (world.rank > 0 || data.spill) return;
  const { groups, copies } = await runCooperatively(groupDuplicates(host.arena, data), undefined);
  if (copies.same === 0 || !areSignificant(copies, groups.length)) return;
  warn(
    msg`${copies.same} of ${groups.length} rows are duplicates, so cross-validation tests on training rows and may choose too small a λ: merge them and pass their counts as --sample-weight, or set --alpha`,
  );
}

/** The hash of the cells of each row on this host, and its label. `rows`: those of all hosts. */
export type HashedRows = {
  readonly keys: Float64Array;
  readonly labels: ArrayLike<number>;
  readonly rows: number;
};

export function* hashRows(arena: Arena, data: Samples): Steps<HashedRows> {
  const keys = yield* hashLocalRows(arena, data);
  return { keys, labels: readTrueLabels(arena, data), rows: data.rows };
}

/** Counts the rows of `data` that have an equal row in `train`. `duplicated`: the rows of `train` that have one there. */
export function* countOverlap(data: HashedRows, train: HashedRows) {
  const { firsts, find } = yield* indexKeys(train.keys);
  const hasCopies = new Uint8Array(firsts.length);
  let duplicated = 0;
  for (let row = 0; row < firsts.length; row++) {
    if (firsts[row] === row) continue;
    // The first copy makes the original count, too.
    duplicated += 2 - hasCopies[firsts[row]!]!;
    hasCopies[firsts[row]!] = 1;
  }
  const copies: DuplicateCounts = { same: 0, other: 0 };
  yield* forEachInSteps(data.keys.length, cellCost, (row) => {
    const first = find(data.keys[row]!);
    if (first >= 0) copies[train.labels[first] === data.labels[row] ? 'same' : 'other'] += 1;
  });
  return { ...copies, duplicated };
}
