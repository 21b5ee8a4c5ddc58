// Cross-validation of estimators, and the row selection that searches and splits share with it.
//
//     const scores = await crossValidate(new Logistic({ lambda: 1e-3 }), rows, 'churned');
import type { Row } from '../../models/anywhere/cells.ts';
import { DAY_MS } from '../../base/format-day.ts';
import { trimZeroFraction } from '../../data/cells/categories.ts';
import { parseDate } from '../../data/cells/dates.ts';
import { formatPlainCell } from '../../data/convert/tables/cells.ts';
import { lookUpColumn, toRecord } from '../../data/cells/records.ts';
import { isCell, isRecord, toCell, toNumber, type DriverValue } from '../../data/cells/values.ts';
import { configError, SystemError } from '../../base/errors.ts';
import {
  createCrossValidationSplits,
  type RowAttributes,
  type Split,
} from '../../models/metrics/splits.ts';
import { formatRowCount } from '../../models/metrics/format.ts';
import type { Metrics } from '../../models/core/options.ts';
import type { FitOptions } from './estimator.ts';
import { withRowList } from './row-list.ts';
import { openList } from './tables/sources.ts';
import { isMissing, type LabelList } from './labels.ts';
import { countMatrixRows, takeRows, type Numbers } from './matrix.ts';
import { isRows, type AnyRow, type ColumnOf, type Table } from './rows.ts';

export type Data = Numbers | readonly AnyRow[];
export type Target = string | LabelList;

/** An estimator that can be cross-validated and tuned: a class of the library except `Mf`, a pipeline, or your own object. */
export type Estimator<Params, Fitted extends Evaluated> = {
  /** The estimator's options. */
  readonly params: Params;
  /** Returns a new estimator with the same options, except for `changes`. */
  clone(changes?: Params): Estimator<Params, Fitted>;
  /** Fits a model, which must have a `score` method. */
  fit(X: never, y: never): Promise<Fitted>;
};

/** A fitted model that can be evaluated. */
export type Evaluated = { score(X: never, y: never): Promise<Metrics> };

/** Rules for dividing rows into training and test sets. */
export type SplitRules = {
  /**
   * Keeps the rows of a group, such as one patient's, in the same fold. Either the name of the column with each row's
   * group, or a list with each row's group.
   */
  readonly group?: string | ArrayLike<string | number | bigint | DriverValue>;
  /** Trains on the past and evaluates on the future: the column with the time of each row, or a list of these times. */
  readonly time?: string | ArrayLike<string | number | bigint | DriverValue>;
  /** Random seed. Default: 1. */
  readonly seed?: number;
};

/** Options of a cross-validation. */
export type FoldOptions = SplitRules & {
  /** Number of folds. Default: 5. */
  readonly folds?: number;
  /** Cancels the remaining fits. */
  readonly signal?: AbortSignal;
};

export const countRows = (X: Data) => (isRows(X) ? X.length : countMatrixRows(X));

/** The labels that guide the split into folds. Unlabelled data gets its row indices instead. */
function readLabels(X: Data, y: Target | undefined): readonly unknown[] {
  if (typeof y === 'string' && isRows(X)) return X.map((row) => lookUpColumn(row as Row, y));
  return typeof y === 'object' ? readValues(X, y, 'y') : [...Array(countRows(X)).keys()];
}

/** Values of a column, or the given list. */
export function readValues<T>(
  X: Data,
  source: string | ArrayLike<T>,
  option: string,
): readonly unknown[] {
  const n = countRows(X);
  if (typeof source !== 'string') {
    if (source.length !== n) throw configError(`${option} must have ${n} values`, source.length);
    return Array.from(source, toCell);
  }
  if (!isRows(X)) throw configError(`${option} must have a value for each row`, source);
  const values = X.map((row) => lookUpColumn(row as Row, source));
  if (values.every((value) => value === undefined)) {
    throw configError(`${option} must name a column of the rows`, source);
  }
  return values;
}

function readGroups(X: Data, { group }: SplitRules): Int32Array | undefined {
  if (group === undefined) return undefined;
  const numbers = new Map<string, number>();
  return Int32Array.from(readValues(X, group, 'group'), (value, row) => {
    if (value === null || value === undefined || !isCell(value)) {
      throw configError('group must have a string or a number for each row', `none in row ${row}`);
    }
    const name = trimZeroFraction(formatPlainCell(value, '.'));
    numbers.set(name, numbers.get(name) ?? numbers.size);
    return numbers.get(name)!;
  });
}

/** `dayFirst`: the estimator's `table.dayFirst`. */
type DatedRules = SplitRules & { readonly dayFirst?: boolean | undefined };

/** Days and months above 12 decide their order in a column, as in a file. Without any, the day comes first. */
function inferDayFirst(values: readonly unknown[], fallback = true): boolean {
  let votes = 0;
  for (const value of values) {
    const [, first = 0, second = 0] =
      (typeof value === 'string' && /\b(\d\d?)[-/](\d\d?)[-/]\d/.exec(value)) || [];
    votes += Number(Number(first) > 12) - Number(Number(second) > 12);
  }
  return votes === 0 ? fallback : votes > 0;
}

/** A number as it is, and a date as milliseconds since 1970. A text without an offset is in UTC, as in a file. */
function toTimestamp(value: unknown, dayFirst: boolean): number {
  const number = toNumber(value);
  if (typeof value !== 'string' || !Number.isNaN(number)) return number;
  const days = parseDate(value.trim(), { dayFirst });
  return Number.isNaN(days) ? Date.parse(value) : days * DAY_MS;
}

function readTimes(X: Data, { time, dayFirst: preferred }: DatedRules): Float64Array | undefined {
  if (time === undefined) return undefined;
  const values = readValues(X, time, 'time');
  const dayFirst = inferDayFirst(values, preferred);
  return Float64Array.from(values, (value) => {
    const timestamp = toTimestamp(value, dayFirst);
    if (Number.isFinite(timestamp)) return timestamp;
    throw configError('time must have a number, a Date or YYYY-MM-DD for each row', value);
  });
}

/** Removes a column from a row. The column may be nested, as in `size.width`. */
export function omitColumn(row: Row, column: string): Row {
  const others = Object.entries(toRecord(row)).filter(([name]) => name !== column);
  return Object.fromEntries(
    others.map(([name, cell]: [string, unknown]) => {
      const isParent = isRecord(cell) && column.startsWith(`${name}.`);
      return [name, isParent ? omitColumn(cell as Row, column.slice(name.length + 1)) : cell];
    }),
  ) as Row;
}

/** Drops the group column, which cannot generalise to unseen groups. Keeps it if the model ranks within its groups. */
function omitGroupColumn(
  X: Data,
  { group }: FoldOptions,
  params: { readonly group?: unknown },
): Data {
  if (typeof group !== 'string' || params.group === group || !isRows(X)) return X;
  return X.map((row) => omitColumn(row as Row, group));
}

export const selectRows = (X: Data, y: Target | undefined, rows: Int32Array) => ({
  X: isRows(X) ? Array.from(rows, (row) => X[row]!) : takeRows(X, Array.from(rows)),
  y: typeof y === 'object' ? (Array.from(rows, openList(y).read) as LabelList) : y,
});

/** The error for a fold that leaves one class to train on, though the labels have more; undefined for other folds. */
function explainSingleClass(labels: readonly unknown[], { train, holdout }: Split, fold: number) {
  const listLabels = (rows: Int32Array) =>
    Array.from(rows, (row) => labels[row]).flatMap((label) =>
      isMissing(label) ? [] : [String(label)],
    );
  const [only, ...others] = new Set(listLabels(train));
  const tested = listLabels(holdout);
  const absent = tested.find((label) => label !== only);
  if (only === undefined || others.length > 0 || absent === undefined) return undefined;
  const rows = formatRowCount(tested.filter((label) => label === absent).length);
  const rule = `fold ${fold} leaves only the class "${only}" to train on: it holds out the ${rows} of "${absent}"`;
  const remedy = `add rows of "${absent}", so that each fold has some to train on`;
  return new SystemError('ERR_DATA', `${rule}\n${remedy}`);
}

/** The attributes by which rows are divided. `labels` stratify the parts. */
export const readAttributes = (
  X: Data,
  labels: readonly unknown[] | undefined,
  options: DatedRules,
): RowAttributes => ({
  rows: countRows(X),
  labels,
  groups: readGroups(X, options),
  times: readTimes(X, options),
});

/** The rows and labels of one side of a split. */
export type Part = ReturnType<typeof selectRows>;

/** The folds of a cross-validation. `features`: the rows without a group column that the model must not see. */
export function createFolds(
  params: unknown,
  { X, y }: { readonly X: Data; readonly y: Target | undefined },
  options: FoldOptions,
) {
  const { folds = 5, seed = 1 } = options;
  const labels = readLabels(X, y);
  const dayFirst = (params as FitOptions | undefined)?.table?.dayFirst;
  const splits = createCrossValidationSplits(readAttributes(X, labels, { ...options, dayFirst }), {
    folds,
    seed,
  });
  const features = omitGroupColumn(X, options, params as object);
  return {
    count: splits.length,
    features,
    /** Copies the rows of a fold. */
    select: (fold: number) => ({
      train: selectRows(features, y, splits[fold]!.train),
      test: selectRows(features, y, splits[fold]!.holdout),
    }),
    /** Fits a model to the training rows of a fold. */
    fit: <Fitted extends Evaluated>(
      model: Pick<Estimator<unknown, Fitted>, 'fit'>,
      fold: number,
      train: Part,
    ) =>
      model.fit(train.X as never, train.y as never).catch((error: unknown) => {
        const isDataError = error instanceof SystemError && error.code === 'ERR_DATA';
        throw (isDataError && explainSingleClass(labels, splits[fold]!, fold + 1)) || error;
      }),
  };
}

/** A model knows the name of its label column. */
export const scorePart = (fitted: Evaluated, { X, y }: Part): Promise<Metrics> =>
  fitted.score(X as never, (typeof y === 'string' ? undefined : y) as never);

/** The metrics that `score` of a fitted model returns. */
type ScoresOf<Fitted extends Evaluated> = Awaited<ReturnType<Fitted['score']>>;

/**
 * Evaluates an estimator by k-fold cross-validation, and returns the metrics of each fold. `y` is the name of the label
 * column, or a label for each row. Folds are stratified by class.
 * @example const scores = await crossValidate(new Logistic(), customers, 'churned', { folds: 10 });
 */
export async function crossValidate<
  Params,
  Fitted extends Evaluated,
  R extends AnyRow,
  const T extends string,
>(
  model: Estimator<Params, Fitted>,
  X: Numbers | Table<R> | readonly string[],
  y?: ColumnOf<R, T> | LabelList,
  options: FoldOptions = {},
): Promise<ScoresOf<Fitted>[]> {
  const folds = await withRowList(X, options.signal, (rows) =>
    createFolds(model.params, { X: rows, y }, options),
  );
  const scores: Metrics[] = [];
  for (let fold = 0; fold < folds.count; fold++) {
    options.signal?.throwIfAborted();
    const { train, test } = folds.select(fold);
    scores.push(await scorePart(await folds.fit(model, fold, train), test));
  }
  return scores as ScoresOf<Fitted>[];
}
