// Folds that the caller gives as `cv`: a splitter, or pairs of row indices.
import { configError, throwConfigError } from '../../../base/errors.ts';
import { isList } from '../../../data/cells/values.ts';
import {
  filterRowsInSteps,
  type RowAttributes,
  type Split,
} from '../../../models/splits/attributes.ts';
import { sortListInSteps } from '../../../base/sort-in-steps.ts';
import { forEachInSteps, mapInSteps, toSteps, type Steps } from '../../../base/steps.ts';

type IndexPairs = Iterable<readonly ArrayLike<number>[]>;

/** A splitter such as `KFold`, or a `[train, test]` pair of row indices for each fold. */
export type FoldSource = IndexPairs | { split(X: never, y: never, groups: never): IndexPairs };

export type SplitterSteps = (
  X: object,
  y: RowAttributes['labels'],
  groups: RowAttributes['groups'],
  order?: RowAttributes['order'],
) => Steps<readonly Split[]>;

/** What `split` of the library's own splitters does, in steps, and without listing the rows of all folds at once. */
export const splitterSteps = new WeakMap<object, SplitterSteps>();

/** Passes splits on as `cv`. */
export function toFoldSource(splits: readonly Split[]): FoldSource {
  const cv = { [Symbol.iterator]: () => splits.map((one) => [one.train, one.holdout]).values() };
  splitterSteps.set(cv, () => toSteps(splits));
  return cv;
}

/** The library's splitters that divide the rows without regard to their groups. */
export const ungroupedSplitters = new WeakSet<object>();

/** For a call that names both `cv` and `groups`. @throws ERR_CONFIG if the splitter would ignore them */
export function requireGroupSplitter(cv: object): void {
  if (ungroupedSplitters.has(cv))
    throwConfigError(`${cv.constructor.name} takes no groups: use GroupKFold to keep them intact`);
}

/**
 * Applies the splits of a `TimeSeriesSplit` to the rows in the order of their times. The rows of one time stay together, in the
 * later period. @throws ERR_CONFIG if that leaves a side of a fold empty
 */
export function* applyInTimeOrder(splits: readonly Split[], times: Float64Array): Steps<Split[]> {
  const rows = yield* mapInSteps(times.length, 1, (row) => row);
  const order = yield* sortListInSteps(rows, (a, b) => times[a]! - times[b]!);
  const ranks = new Int32Array(order.length);
  yield* forEachInSteps(order.length, 4, (i) => {
    const isTied = i > 0 && times[order[i]!] === times[order[i - 1]!];
    ranks[order[i]!] = isTied ? ranks[order[i - 1]!]! : i;
  });
  const findCut = (position: number) =>
    position < order.length ? ranks[order[position]!]! : position;
  function* selectPeriod(positions: Int32Array) {
    const [first, last] = [findCut(positions[0]!), findCut(positions.at(-1)! + 1)];
    if (first < last)
      return yield* filterRowsInSteps(
        rows.length,
        (row) => ranks[row]! >= first && ranks[row]! < last,
      );
    const rule = 'TimeSeriesSplit keeps the rows of one time together, which leaves a period empty';
    return throwConfigError(`${rule}: use a larger testSize, fewer splits, or a finer time column`);
  }
  const folds: Split[] = [];
  for (const { train, holdout } of splits)
    folds.push({ train: yield* selectPeriod(train), holdout: yield* selectPeriod(holdout) });
  return folds;
}

export const isFoldSource = (cv: unknown): cv is FoldSource =>
  typeof cv === 'object' && cv !== null && ('split' in cv || Symbol.iterator in cv);

/** @throws ERR_CONFIG unless every fold has two non-empty lists of row indices */
export function* readSplits(
  cv: FoldSource,
  X: unknown,
  { rows, labels, groups, order }: RowAttributes,
): Steps<readonly Split[]> {
  const own = yield* (
    splitterSteps.get(cv)?.(X as object, labels, groups, order) ?? toSteps(undefined)
  );
  if (own?.every(({ holdout }) => holdout.length > 0)) return own;
  const pairs = 'split' in cv ? cv.split(X as never, labels as never, groups as never) : cv;
  const splits: Split[] = [];
  function* readSide(pair: readonly ArrayLike<number>[], side: number) {
    const place = `cv[${splits.length}]`;
    if (pair?.length !== 2 || !isList(pair[side]) || pair[side].length === 0)
      throw configError(`${place} must be [train, test], two non-empty lists of row indices`, pair);
    const [list, indices] = [pair[side] as ArrayLike<number>, new Int32Array(pair[side].length)];
    yield* forEachInSteps(list.length, 4, (i) => {
      const row = (indices[i] = list[i]!);
      if (!(Number.isInteger(row) && row >= 0 && row < rows))
        throw configError(`${place} must have row indices from 0 to ${rows - 1}`, row);
    });
    return indices;
  }
  for (const pair of pairs ?? [])
    splits.push({ train: yield* readSide(pair, 0), holdout: yield* readSide(pair, 1) });
  if (splits.length > 0) return splits;
  throw configError('cv must give at least one [train, test] pair', 'none');
}
