// Splits rows into a training set and a test set, by the rules of the command line's `--test 20%`.
import { configError } from '../../base/errors.ts';
import { createHoldoutSplit } from '../../models/metrics/splits.ts';
import type { Matrix, Numbers, SparseMatrix } from './matrix.ts';
import { isMatrix } from './rows.ts';
import {
  countRows,
  readAttributes,
  readValues,
  selectRows,
  type Data,
  type SplitRules,
} from './selection.ts';

/** Options of `trainTestSplit`. */
export type SplitOptions = SplitRules & {
  /** Fraction of the rows in the test set, between 0 and 1. With `group` or `time` it is approximate. Default: 0.2. */
  readonly testSize?: number;
  /**
   * Keeps the class proportions in both sets: the name of the label column, or a label for each row. `false` turns
   * this off. Default: `y`, if it is given. Ignored with `group` or `time`, and if most labels are distinct.
   */
  readonly stratify?: string | ArrayLike<unknown> | false;
};

/** Some rows of the data: a list for a list or a flat matrix, and a sparse matrix for a sparse one. */
type Subset<X> = X extends readonly (infer Row)[] ? Row[] : X extends SparseMatrix ? X : Matrix;

type Splittable = Numbers | readonly unknown[];

/**
 * Splits rows at random into a training set and a test set. Both keep the order of the rows.
 * @example const { train, test } = trainTestSplit(customers, { stratify: 'churned', testSize: 0.25 });
 */
export function trainTestSplit<X extends Splittable>(
  X: X,
  options?: SplitOptions & { readonly length?: never },
): { train: Subset<X>; test: Subset<X> };
/**
 * Splits rows and their labels into a training set and a test set, stratified by class.
 * @example const { XTrain, XTest, yTrain, yTest } = trainTestSplit(X, y, { seed: 7 });
 */
export function trainTestSplit<X extends Splittable, L>(
  X: X,
  y: object & ArrayLike<L>,
  options?: SplitOptions,
): { XTrain: Subset<X>; XTest: Subset<X>; yTrain: L[]; yTest: L[] };
export function trainTestSplit(
  X: Data,
  second: ArrayLike<unknown> | SplitOptions = {},
  third: SplitOptions = {},
): object {
  if (typeof second !== 'object') {
    throw configError(
      'the second argument must be the labels, or options such as stratify',
      second,
    );
  }
  const [y, options] = 'length' in second ? [second, third] : [undefined, second];
  if (!Array.isArray(X) && !isMatrix(X)) {
    throw configError('trainTestSplit needs a list of rows or a matrix', 'a stream or columns');
  }
  const rows = countRows(X);
  if (y !== undefined && y.length !== rows)
    throw configError(`y must have ${rows} values`, y.length);
  const { testSize: share = 0.2, seed = 1, stratify = y ?? false } = options;
  if (!(share > 0 && share < 1)) throw configError('testSize must be between 0 and 1', share);
  const labels = stratify === false ? undefined : readValues(X, stratify, 'stratify');
  const split = createHoldoutSplit(readAttributes(X, labels, options), { share, seed });
  const train = selectRows(X, y as never, split.train);
  const test = selectRows(X, y as never, split.holdout);
  if (y === undefined) return { train: train.X, test: test.X };
  return { XTrain: train.X, XTest: test.X, yTrain: train.y, yTest: test.y };
}
