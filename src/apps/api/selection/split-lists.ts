// Folds that the caller gives as `cv`: a splitter, or pairs of row indices.
import { configError } from '../../../base/errors.ts';
import { isList } from '../../../data/cells/values.ts';
import type { RowAttributes, Split } from '../../../models/splits/attributes.ts';

type IndexPairs = Iterable<readonly ArrayLike<number>[]>;

/** A splitter such as `KFold`, or a `[train, test]` pair of row indices for each fold. */
export type FoldSource = IndexPairs | { split(X: never, y: never, groups: never): IndexPairs };

export const isFoldSource = (cv: unknown): cv is FoldSource =>
  typeof cv === 'object' && cv !== null && ('split' in cv || Symbol.iterator in cv);

/** @throws ERR_CONFIG unless every fold has two non-empty lists of row indices */
export function readSplits(
  cv: FoldSource,
  X: unknown,
  { rows, labels, groups }: RowAttributes,
): Split[] {
  const pairs = 'split' in cv ? cv.split(X as never, labels as never, groups as never) : cv;
  const splits = Array.from(pairs ?? [], (pair, fold) => {
    const readSide = (side: number) => {
      if (pair?.length !== 2 || !isList(pair[side]) || pair[side].length === 0)
        throw configError(
          `cv[${fold}] must be [train, test], two non-empty lists of row indices`,
          pair,
        );
      return Int32Array.from(pair[side] as ArrayLike<number>, (row) => {
        if (Number.isInteger(row) && row >= 0 && row < rows) return row;
        throw configError(`cv[${fold}] must have row indices from 0 to ${rows - 1}`, row);
      });
    };
    return { train: readSide(0), holdout: readSide(1) };
  });
  if (splits.length > 0) return splits;
  throw configError('cv must give at least one [train, test] pair', 'none');
}
