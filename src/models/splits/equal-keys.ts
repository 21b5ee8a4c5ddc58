// Finds equal rows by their hashes, and says when they are too many to ignore. Pure.
import { cellCost, forEachInSteps, type Steps } from '../../base/steps.ts';

/**
 * Indexes hashes in a table with linear probing, which is several times faster than a `Map`. `firsts`: for each
 * row, the first one with its key. `find` returns that row for any key, or −1.
 */
export function* indexKeys(keys: Float64Array) {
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
export type DuplicateCounts = { same: number; other: number };

/** A share of the rows that hardly moves a score. */
export const negligibleShare = 0.05;

/** Many duplicates with a different label show that rows are equal by chance, as in a table with few categories. */
export const areSignificant = ({ same, other }: DuplicateCounts, rows: number) =>
  same >= negligibleShare * rows && other <= negligibleShare * same;

/** Maps each row to the first row with its key, which may be the row itself. Also counts the duplicates. */
export function* groupKeys(
  keys: Float64Array,
  labels: ArrayLike<number>,
): Steps<{ readonly groups: Int32Array; readonly copies: DuplicateCounts }> {
  const { firsts: groups } = yield* indexKeys(keys);
  const copies: DuplicateCounts = { same: 0, other: 0 };
  yield* forEachInSteps(groups.length, 4, (row) => {
    if (groups[row] === row) return;
    copies[Object.is(labels[groups[row]!], labels[row]) ? 'same' : 'other'] += 1;
  });
  return { groups, copies };
}
