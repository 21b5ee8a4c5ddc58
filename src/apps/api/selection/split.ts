// Splits rows into a training set and a test set, by the rules of the command line's `--test 20%`.
import { runToCompletion } from '../../../base/steps.ts';
import { configError } from '../../../base/errors.ts';
import type { Matrix, Numbers, SparseMatrix } from '../inputs/matrix.ts';
import { toNamedTuple } from '../named-tuple.ts';
import { isMatrix } from '../inputs/rows.ts';
import {
  countRows,
  readValues,
  selectRows,
  type Data,
  readRowValues,
} from '../inputs/selection.ts';
import { createHoldoutSplit } from '../../../models/splits/splitter.ts';
import { openCallerCells } from './caller-cells.ts';
import {
  findsCopies,
  resolveTestShare,
  splitKeys,
  toSplitterOptions,
  type SplitRules,
} from './split-rules.ts';
import { resolveOptions, type OptionKeys } from '../options/resolve-options.ts';
import { isDataTable, type DataTable } from '../tables/data-table.ts';
import { isList } from '../../../data/cells/values.ts';

/** Options of `trainTestSplit`. */
export type SplitOptions = SplitRules & {
  /** Size of the test set: a fraction between 0 and 1, or a number of rows from 2. With `groups`, `time` or copied rows it is approximate. Default: 0.2. */
  readonly testSize?: number;
  /** The same for the training set, in place of `testSize`. */
  readonly trainSize?: number;
  /**
   * Keeps the class proportions in both sets: the name of the label column, or a label for each row. `false` turns
   * this off. Default: `y`, if it is given. Ignored with `time`, and if most labels are distinct.
   */
  readonly stratify?: string | ArrayLike<unknown> | false;
};

/** Some rows of the data: a list for a list or a flat matrix, and otherwise the same kind of data. */
type Subset<X> = X extends readonly (infer Row)[]
  ? Row[]
  : X extends SparseMatrix | AnyTable
    ? X
    : Matrix;

type Splittable = Numbers | readonly unknown[] | AnyTable;
type AnyTable = Pick<DataTable, 'columns' | 'dtypes'>;

const keys: OptionKeys<SplitOptions> = {
  ...splitKeys,
  testSize: true,
  trainSize: true,
  stratify: true,
};

/**
 * Splits rows at random into a training set and a test set. Both keep the order of the rows. The copies of a row stay together.
 * @example const { train, test } = trainTestSplit(customers, { stratify: 'churned', testSize: 0.25 });
 */
export function trainTestSplit<X extends Splittable>(
  X: X,
  options?: SplitOptions & { readonly length?: never },
): { train: Subset<X>; test: Subset<X> } & readonly [Subset<X>, Subset<X>];
/**
 * Splits rows and their labels into a training set and a test set, stratified by class.
 * @example const { XTrain, XTest, yTrain, yTest } = trainTestSplit(X, y, { randomState: 7 });
 */
export function trainTestSplit<X extends Splittable, L>(
  X: X,
  y: object & ArrayLike<L>,
  options?: SplitOptions,
): { XTrain: Subset<X>; XTest: Subset<X>; yTrain: L[]; yTest: L[] } & readonly [
  Subset<X>,
  Subset<X>,
  L[],
  L[],
];
/**
 * Also splits further lists, such as weights, and returns the training and test parts of each in turn.
 * @example const [XTrain, XTest, yTrain, yTest, wTrain, wTest] = trainTestSplit(X, y, weights);
 */
export function trainTestSplit<X extends Splittable, L, W>(
  X: X,
  y: object & ArrayLike<L>,
  list: object & ArrayLike<W>,
  ...listsAndOptions: (ArrayLike<unknown> | SplitOptions)[]
): readonly [Subset<X>, Subset<X>, L[], L[], W[], W[], ...unknown[][]];
export function trainTestSplit(
  X: Data,
  second: ArrayLike<unknown> | SplitOptions = {},
  ...rest: unknown[]
): object {
  if (typeof second !== 'object') {
    throw configError(
      'the second argument must be the labels, or options such as stratify',
      second,
    );
  }
  const lists = rest.filter((list) => isList(list) || isDataTable(list)) as unknown as Data[];
  const [y, given] =
    'length' in second ? [second, (rest[lists.length] ?? {}) as SplitOptions] : [undefined, second];
  const options = resolveOptions('trainTestSplit', given, keys);
  if (!Array.isArray(X) && !isDataTable(X) && !isMatrix(X)) {
    throw configError(
      'trainTestSplit needs a list of rows or a matrix, or a table from readTable',
      'then' in X ? 'a Promise: await it first' : 'a stream or columns',
    );
  }
  const rows = countRows(X);
  if (y !== undefined && y.length !== rows)
    throw configError(`y must have ${rows} values`, y.length);
  const { stratify = y ?? false } = options;
  const share = resolveTestShare(options, rows);
  const labels =
    stratify === false || stratify === null
      ? undefined
      : runToCompletion(readValues(X, stratify, 'stratify'));
  const values = runToCompletion(readRowValues(X, { ...options, sampleWeight: undefined }));
  const known = {
    labels: y ? runToCompletion(readValues(X, y, 'y')) : labels,
    omitted: [stratify],
  };
  const cells = findsCopies(options, values)
    ? runToCompletion(openCallerCells(X, known))
    : undefined;
  const split = runToCompletion(
    createHoldoutSplit(
      { rows, labels, cells, ...values },
      { ...toSplitterOptions(options, values), share },
    ),
  );
  const train = runToCompletion(selectRows(X, y as never, split.train));
  const test = runToCompletion(selectRows(X, y as never, split.holdout));
  if (y === undefined) return toNamedTuple({ train: train.X, test: test.X });
  const parts = lists.flatMap((list) => {
    const { length } = list as ArrayLike<unknown>;
    if (length !== rows) throw configError(`each list must have ${rows} values`, length);
    return [split.train, split.holdout].map((side) =>
      isDataTable(list)
        ? runToCompletion(selectRows(list, undefined, side)).X
        : Array.from(side, (row) => (list as ArrayLike<unknown>)[row]),
    );
  });
  return toNamedTuple({ XTrain: train.X, XTest: test.X, yTrain: train.y, yTest: test.y }, parts);
}
