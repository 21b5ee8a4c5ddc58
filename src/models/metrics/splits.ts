// Splits rows into a training part and a test part. Rows of a group stay on one side. If rows have a time, models
// learn from the past and are tested on the future.
import { SystemError } from '../../base/errors.ts';
import { createPrng, type Prng } from '../../base/prng.ts';

/** Attributes of the rows besides their columns. */
export type RowAttributes = {
  readonly rows: number;
  /** If the labels are classes, splits are stratified by them. */
  readonly labels?: ArrayLike<unknown> | undefined;
  /** Group index of each row, from 0. */
  readonly groups?: Int32Array | undefined;
  readonly times?: ArrayLike<number> | undefined;
};

export function selectAttributes(
  { labels, groups, times }: RowAttributes,
  indices: Int32Array,
): RowAttributes {
  return {
    rows: indices.length,
    labels: labels && Array.from(indices, (row) => labels[row]),
    groups: groups && indices.map((row) => groups[row]!),
    times: times && Float64Array.from(indices, (row) => times[row]!),
  };
}

/** Row indices, ascending. */
export type Split = { readonly train: Int32Array; readonly holdout: Int32Array };

type FoldOptions = { readonly folds: number; readonly seed: number };

function checkFolds(folds: number, max: number, unit: string): void {
  if (Number.isInteger(folds) && folds >= 2 && folds <= max) return;
  const rule = `folds must be an integer from 2 to ${max}, the number of ${unit}`;
  throw new SystemError('ERR_CONFIG', `${rule}, got ${folds}`);
}

/** True if labels repeat often enough to be classes. */
const areClasses = (labels: ArrayLike<unknown>) =>
  new Set(Array.from(labels)).size <= labels.length / 2;

function randomOrder(rows: number, prng: Prng): Int32Array {
  // Packs each row with a random key in the high 32 bits. Such 64-bit words sort without a comparator or objects.
  const words = new Uint32Array(2 * rows);
  for (let row = 0; row < rows; row++) {
    words[2 * row] = row;
    words[2 * row + 1] = prng.uint32();
  }
  new BigUint64Array(words.buffer).sort();
  const order = new Int32Array(rows);
  for (let i = 0; i < rows; i++) order[i] = words[2 * i]!;
  return order;
}

/** The rows grouped by class, shuffled within each. Dealing them out in turn gives stratified folds. */
function stratifiedOrder({ rows, labels }: RowAttributes, prng: Prng): Int32Array {
  const order = randomOrder(rows, prng);
  if (labels === undefined || !areClasses(labels)) return order;
  const members = new Map<string, number[]>();
  for (const row of order) {
    const label = String(labels[row]);
    const rowsOfClass = members.get(label);
    if (rowsOfClass === undefined) members.set(label, [row]);
    else rowsOfClass.push(row);
  }
  const classes = [...members.keys()].sort();
  return Int32Array.from(classes.flatMap((label) => members.get(label)!));
}

/**
 * Assigns groups to folds, largest group first, each to the fold that is least full. Returns the fold of each row.
 * `first`: the size of the first fold relative to the others.
 */
function assignGroupFolds(groups: Int32Array, { folds, seed }: FoldOptions, first = 1): Int32Array {
  const sizes = new Map<number, number>();
  for (const group of groups) sizes.set(group, (sizes.get(group) ?? 0) + 1);
  checkFolds(folds, sizes.size, 'groups');
  const prng = createPrng(seed);
  const sorted = [...sizes].map(([group, rows]) => ({ group, rows, key: prng.uint32() }));
  sorted.sort((a, b) => b.rows - a.rows || a.key - b.key);
  const filled = new Float64Array(folds);
  const foldByGroup = new Map<number, number>();
  for (const { group, rows } of sorted) {
    const fold = filled.indexOf(Math.min(...filled));
    foldByGroup.set(group, fold);
    filled[fold]! += fold === 0 ? rows / first : rows;
  }
  return Int32Array.from(groups, (group) => foldByGroup.get(group)!);
}

/** The fold of each row. @throws ERR_CONFIG for more folds than rows or groups */
export function assignFolds(attributes: RowAttributes, { folds, seed }: FoldOptions): Int32Array {
  if (attributes.groups !== undefined) return assignGroupFolds(attributes.groups, { folds, seed });
  checkFolds(folds, attributes.rows, 'rows');
  const fold = new Int32Array(attributes.rows);
  stratifiedOrder(attributes, createPrng(seed)).forEach((row, i) => (fold[row] = i % folds));
  return fold;
}

function filterRows(rows: number, holds: (row: number) => boolean): Int32Array {
  const matches = new Int32Array(rows);
  let count = 0;
  for (let row = 0; row < rows; row++) if (holds(row)) matches[count++] = row;
  return matches.slice(0, count);
}

/** Holds out one fold, and trains on the others. */
const splitAt = (fold: Int32Array, holdoutFold: number): Split => ({
  train: filterRows(fold.length, (row) => fold[row] !== holdoutFold),
  holdout: filterRows(fold.length, (row) => fold[row] === holdoutFold),
});

/**
 * Groups with rows both before and after a time split are divided into this many sets. One set is held out, and the
 * others are used for training.
 */
const groupParts = 3;

/** Trains on the rows up to time `trainEnd`, and tests on the later rows up to `testEnd`. */
function splitByTime(
  { rows, times = [], groups = new Int32Array(0) }: RowAttributes,
  {
    trainEnd,
    testEnd,
    part,
    seed,
  }: { trainEnd: number; testEnd: number; part: number; seed: number },
): Split {
  const isPast = (row: number) => times[row]! <= trainEnd;
  const isNext = (row: number) => times[row]! > trainEnd && times[row]! <= testEnd;
  const [past, next] = [isPast, isNext].map((matches) => {
    return new Set(groups.filter((_, row) => matches(row)));
  });
  const prng = createPrng(seed);
  const both = [...next!].filter((group) => past!.has(group));
  const order = both.map((group) => ({ group, key: prng.uint32() })).sort((a, b) => a.key - b.key);
  const parts = Math.min(groupParts, order.length);
  const holdoutGroups = new Set(
    order.filter((_, i) => i % parts === part % parts).map(({ group }) => group),
  );
  const isNew = (row: number) => !past!.has(groups[row]!) || holdoutGroups.has(groups[row]!);
  const holdout = filterRows(rows, (row) => isNext(row) && isNew(row));
  const train = filterRows(rows, (row) => isPast(row) && !holdoutGroups.has(groups[row]!));
  if (train.length > 0 && holdout.length > 0) return { train, holdout };
  const rule = 'a time split needs enough distinct times for a training set and a test set';
  throw new SystemError('ERR_CONFIG', `${rule}, got ${new Set(Array.from(times)).size}`);
}

/** The quantiles of the rows' times at `levels`. */
function timeQuantiles({ times = [] }: RowAttributes, levels: readonly number[]): number[] {
  const sorted = Float64Array.from(times)
    .filter((time) => !Number.isNaN(time))
    .sort();
  return levels.map((level) => sorted[Math.max(0, Math.ceil(level * sorted.length) - 1)] ?? NaN);
}

/**
 * Cross-validation: every row is tested once, by a model trained on the other folds. With times, each part is tested by
 * a model trained on the earlier parts, and the first part is never tested. @throws ERR_CONFIG
 */
export function createCrossValidationSplits(
  attributes: RowAttributes,
  options: FoldOptions,
): readonly Split[] {
  const { folds } = options;
  if (attributes.times !== undefined) {
    checkFolds(folds, attributes.rows - 1, 'rows minus one');
    const ends = timeQuantiles(
      attributes,
      Array.from({ length: folds + 1 }, (_, part) => (part + 1) / (folds + 1)),
    );
    return ends.slice(1).map((testEnd, part) => {
      return splitByTime(attributes, { trainEnd: ends[part]!, testEnd, part, seed: options.seed });
    });
  }
  const fold = assignFolds(attributes, options);
  return Array.from({ length: folds }, (_, holdoutFold) => splitAt(fold, holdoutFold));
}

/** Holds out a share of the rows for testing; the latest ones if rows have times. @throws ERR_CONFIG */
export function createHoldoutSplit(
  attributes: RowAttributes,
  { share, seed }: { readonly share: number; readonly seed: number },
): Split {
  if (attributes.times !== undefined) {
    const [cutoff = 0] = timeQuantiles(attributes, [1 - share]);
    return splitByTime(attributes, { trainEnd: cutoff, testEnd: Infinity, part: 0, seed });
  }
  const { rows, groups } = attributes;
  if (groups !== undefined) {
    const { size } = new Set(groups);
    if (size < 2) {
      const rule = 'a group split needs at least two groups';
      throw new SystemError('ERR_CONFIG', `${rule}, got ${size}`);
    }
    const folds = Math.min(Math.max(2, Math.round(1 / share)), size);
    const first = (share * (folds - 1)) / (1 - share);
    return splitAt(assignGroupFolds(groups, { folds, seed }, first), 0);
  }
  checkFolds(2, rows, 'rows');
  const side = new Int32Array(rows);
  stratifiedOrder(attributes, createPrng(seed)).forEach(
    (row, i) => (side[row] = i % (1 / share) < 1 ? 0 : 1),
  );
  return splitAt(side, 0);
}
