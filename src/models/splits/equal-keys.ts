// Finds equal values, and equal rows by their hashes, and says when they are too many to ignore. Pure.
import { mix } from '../../base/mix.ts';
import { cellCost, forEachInSteps, forEachRange, type Steps } from '../../base/steps.ts';

const float = new Float64Array(1);
const words = new Int32Array(float.buffer);

/** The slot with the first row that has this key, or else the empty one where it belongs. As in a `Map`, NaN equals NaN. */
function findSlot(slots: Int32Array, keys: ArrayLike<number>, key: number): number {
  float[0] = key || 0;
  for (let slot = mix(words[0]!, words[1]!); ; slot++) {
    const row = slots[(slot &= slots.length - 1)]!;
    if (row < 0 || keys[row] === key || (Number.isNaN(key) && Number.isNaN(keys[row]))) return slot;
  }
}

/**
 * Indexes numbers in a table with linear probing, which is several times faster than a `Map`. `firsts`: for each
 * row, the first one with its key. `find` returns that row for any key, or −1.
 */
export function* indexKeys(keys: ArrayLike<number>) {
  const slots = new Int32Array(2 ** Math.ceil(Math.log2(1.5 * keys.length + 1))).fill(-1);
  const firsts = new Int32Array(keys.length);
  yield* forEachRange(keys.length, 8, (first, last) => {
    for (let row = first; row < last; row++) {
      const slot = findSlot(slots, keys, keys[row]!);
      if (slots[slot]! < 0) slots[slot] = row;
      firsts[row] = slots[slot]!;
    }
  });
  return { firsts, find: (key: number): number => slots[findSlot(slots, keys, key)]! };
}

/** The `firsts` of `indexKeys`, for values of any type. */
function* findFirstRows(rows: number, read: (row: number) => unknown): Steps<Int32Array> {
  const [firsts, byValue] = [new Int32Array(rows), new Map<unknown, number>()];
  yield* forEachInSteps(rows, cellCost, (row) => {
    const value = read(row);
    firsts[row] = byValue.get(value) ?? (byValue.set(value, row), row);
  });
  return firsts;
}

const isNumber = (value: unknown) => typeof value === 'number';

/** Each row's code, which counts the distinct values in order of appearance, and the first row with each code. */
export type Codes = { readonly codes: Int32Array; readonly firstRows: Int32Array };

/** Numbers the distinct values of a list, as a `Map` tells them apart. `read`: for a list that is no array. */
export function* encodeValues(
  values: ArrayLike<unknown>,
  read = (row: number): unknown => values[row],
): Steps<Codes> {
  const areNumbers = ArrayBuffer.isView(values)
    ? isNumber(values[0])
    : Array.isArray(values) && values.findIndex((value) => !isNumber(value)) < 0;
  const codes = areNumbers
    ? (yield* indexKeys(values as ArrayLike<number>)).firsts
    : yield* findFirstRows(values.length, read);
  const firstRows = new Int32Array(codes.length);
  let count = 0;
  yield* forEachRange(codes.length, 2, (first, last) => {
    for (let row = first; row < last; row++) {
      if (codes[row] === row) firstRows[(codes[row] = count++)] = row;
      else codes[row] = codes[codes[row]!]!;
    }
  });
  return { codes, firstRows: firstRows.slice(0, count) };
}

/** Replaces each code by its value, in place. */
export function* decodeCodes(codes: Int32Array, values: ArrayLike<number>): Steps<Int32Array> {
  yield* forEachRange(codes.length, 1, (first, last) => {
    for (let row = first; row < last; row++) codes[row] = values[codes[row]!]!;
  });
  return codes;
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
