// Regression metrics of several outputs: the uniform average of the metric of each column, as in scikit-learn.
import { configError } from '../../../base/errors.ts';
import { sumBy, upTo } from '../../../base/lists.ts';
import { isList } from '../../../data/cells/values.ts';
import type { LabelList } from '../inputs/labels.ts';

/** A value or a row of outputs for each sample. A regression metric is the mean over the columns. */
export type Outputs<Value = number> = ArrayLike<Value | ArrayLike<number>>;

/** True values, which may be missing. */
export type TrueOutputs = LabelList | Outputs<LabelList[number]>;

type Rows = readonly ArrayLike<number>[];

/** @throws ERR_CONFIG for matrices of different shapes */
export function averageOutputs(
  lists: readonly [TrueOutputs, Outputs],
  score: (column: readonly [LabelList, ArrayLike<number>]) => number,
): number {
  const matrices = lists as readonly [Rows, Rows];
  if (!matrices.every((rows) => isList(rows?.[0]))) return score(lists as never);
  const width = matrices[0][0]!.length;
  const readColumn = (rows: Rows, j: number) =>
    rows.map((row, i) => {
      if (row?.length === width) return row[j]!;
      throw configError(`row ${i} must have ${width} numbers`, row);
    });
  return (
    sumBy(upTo(width), (j) => score([readColumn(matrices[0], j), readColumn(matrices[1], j)])) /
    width
  );
}
