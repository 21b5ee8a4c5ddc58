// Model selection: cross-validation and grid search.
//
//     const scores = await crossValidate(new Logistic({ lambda: 1e-3 }), rows, 'churned');
//     const found = await gridSearch(new Logistic(), { lambda: [1e-4, 1e-3, 1e-2] }, rows, 'churned');
//     found.model; found.params; found.results;
import type { Row } from '../../models/anywhere/cells.ts';
import { DAY_MS } from '../../base/format-day.ts';
import { trimZeroFraction } from '../../data/cells/categories.ts';
import { parseDate } from '../../data/cells/dates.ts';
import { formatPlainCell } from '../../data/convert/tables/cells.ts';
import { lookUpColumn, toRecord } from '../../data/cells/records.ts';
import { isCell, isRecord, toCell, toNumber, type DriverValue } from '../../data/cells/values.ts';
import { configError, SystemError } from '../../base/errors.ts';
import { createCrossValidationSplits, type Split } from '../../models/metrics/splits.ts';
import { signedScore } from '../../models/metrics/compare.ts';
import { formatRowCount } from '../../models/metrics/format.ts';
import type { Metrics } from '../../models/core/options.ts';
import { chooseGridMetric } from './grid-metric.ts';
import { isMissing, type LabelList } from './labels.ts';
import { countMatrixRows, takeRows, type Numbers } from './matrix.ts';
import { isRows, type AnyRow, type ColumnOf } from './rows.ts';

type Data = Numbers | readonly AnyRow[];
type Target = string | LabelList;

/** A model that can be cross-validated: all but Mf and Lda. */
export type Estimator<Params, Fitted extends Evaluated> = {
  readonly params: Params;
  clone(changes?: Params): Estimator<Params, Fitted>;
  fit(X: never, y: never): Promise<Fitted>;
};
type Evaluated = { score(X: never, y: never): Promise<Metrics> };

export type FoldOptions = {
  /** Number of folds; default 5. Each fold is evaluated by a model trained on the others. */
  readonly folds?: number;
  /**
   * Keeps the rows of a group, such as one patient's, in the same fold. Either the name of the column with each row's
   * group, or a list with each row's group.
   */
  readonly group?: string | ArrayLike<string | number | bigint | DriverValue>;
  /** Trains on the past and evaluates on the future: the column with the time of each row, or a list of these times. */
  readonly time?: string | ArrayLike<string | number | bigint | DriverValue>;
  readonly seed?: number;
  readonly signal?: AbortSignal;
};

export type GridOptions = FoldOptions & {
  /**
   * The metric that compares all candidates. The default is accuracy, r2, inertia or loss, whichever the model reports.
   * If all candidates have the same regression loss other than the squared error, it is that loss.
   */
  readonly by?: string;
};

const countRows = (X: Data) => (isRows(X) ? X.length : countMatrixRows(X));

/** The labels that guide the split into folds. Unlabelled data gets its row indices instead. */
function readLabels(X: Data, y: Target | undefined): readonly unknown[] {
  if (typeof y === 'string' && isRows(X)) return X.map((row) => lookUpColumn(row as Row, y));
  return typeof y === 'object' ? readValues(X, y, 'y') : [...Array(countRows(X)).keys()];
}

/** Values of a column, or the given list. */
function readValues<T>(X: Data, source: string | ArrayLike<T>, option: string): readonly unknown[] {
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

function readGroups(X: Data, { group }: FoldOptions): Int32Array | undefined {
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

/** A number as it is, and a date as milliseconds since 1970. A text without an offset is in UTC, as in a file. */
function toTimestamp(value: unknown): number {
  const number = toNumber(value);
  if (typeof value !== 'string' || !Number.isNaN(number)) return number;
  const days = /^\d{4}-/.test(value) ? parseDate(value, { dayFirst: true }) : NaN;
  return Number.isNaN(days) ? Date.parse(value) : days * DAY_MS;
}

function readTimes(X: Data, { time }: FoldOptions): Float64Array | undefined {
  if (time === undefined) return undefined;
  return Float64Array.from(readValues(X, time, 'time'), (value) => {
    const timestamp = toTimestamp(value);
    if (Number.isFinite(timestamp)) return timestamp;
    throw configError('time must have a number, a Date or YYYY-MM-DD for each row', value);
  });
}

/** Removes a column from a row. The column may be nested, as in `size.width`. */
function omitColumn(row: Row, column: string): Row {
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

const selectRows = (X: Data, y: Target | undefined, rows: Int32Array) => ({
  X: isRows(X) ? Array.from(rows, (row) => X[row]!) : takeRows(X, Array.from(rows)),
  y: typeof y === 'object' ? Array.from(rows, (row) => y[row]!) : y,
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

/** Metrics of each fold, by a model that was fitted to the others. `y`: the labels, or the name of their column. */
export async function crossValidate<
  Params,
  Fitted extends Evaluated,
  R extends AnyRow,
  const T extends string,
>(
  model: Estimator<Params, Fitted>,
  X: Numbers | readonly R[],
  y?: ColumnOf<R, T> | LabelList,
  options: FoldOptions = {},
): Promise<Metrics[]> {
  const { folds = 5, seed = 1 } = options;
  const labels = readLabels(X, y);
  const rowInfo = {
    rows: labels.length,
    labels,
    groups: readGroups(X, options),
    times: readTimes(X, options),
  };
  const features = omitGroupColumn(X, options, model.params as object);
  const scores: Metrics[] = [];
  for (const [fold, split] of createCrossValidationSplits(rowInfo, { folds, seed }).entries()) {
    options.signal?.throwIfAborted();
    const [train, test] = [
      selectRows(features, y, split.train),
      selectRows(features, y, split.holdout),
    ];
    const fitted = await model.fit(train.X as never, train.y as never).catch((error: unknown) => {
      const isDataError = error instanceof SystemError && error.code === 'ERR_DATA';
      throw (isDataError && explainSingleClass(labels, split, fold + 1)) || error;
    });
    const truth = typeof test.y === 'string' ? undefined : test.y;
    scores.push(await fitted.score(test.X as never, truth as never));
  }
  return scores;
}

export type GridResult<Params> = {
  readonly params: Params;
  /** Means over the folds that have the metric: a fold with one class has no AUC. */
  readonly metrics: Metrics;
  readonly folds: readonly Metrics[];
};

function averageFolds(folds: readonly Metrics[]): Metrics {
  const names = new Set(folds.flatMap((metrics) => Object.keys(metrics)));
  return Object.fromEntries(
    Array.from(names, (name) => {
      const values = folds.flatMap((metrics) => metrics[name] ?? []);
      return [name, values.reduce((sum, value) => sum + value, 0) / values.length];
    }),
  );
}

/** All combinations of the grid's values. */
function* combinations<Params extends object>(
  grid: Readonly<Record<string, readonly unknown[]>>,
): Generator<Params> {
  const [[name, values] = [undefined, []], ...rest] = Object.entries(grid);
  if (name === undefined) {
    yield {} as Params;
    return;
  }
  for (const value of values) {
    for (const others of combinations<Params>(Object.fromEntries(rest))) {
      yield { [name]: value, ...others };
    }
  }
}

type Grid<Params> = { readonly [K in keyof Params]?: readonly Params[K][] };

type GridSearchResult<Params, Fitted> = {
  readonly model: Fitted;
  readonly params: Params;
  readonly results: readonly GridResult<Params>[];
};

/**
 * Tries all combinations of options by cross-validation and fits the best one to all rows.
 * @throws ERR_CONFIG for a grid without values or a metric that cannot compare all candidates
 */
export async function gridSearch<
  Params extends object,
  Fitted extends Evaluated,
  R extends AnyRow,
  const T extends string,
>(
  model: Estimator<Params, Fitted>,
  grid: Grid<Params>,
  X: Numbers | readonly R[],
  y?: ColumnOf<R, T> | LabelList,
  options: GridOptions = {},
): Promise<GridSearchResult<Params, Fitted>> {
  const results: GridResult<Params>[] = [];
  const values = grid as Record<string, readonly unknown[]>;
  for (const params of combinations<Params>(values)) {
    const folds = await crossValidate(model.clone(params), X, y, options);
    results.push({ params, metrics: averageFolds(folds), folds });
  }
  if (results.length === 0)
    throw configError('every hyperparameter in the grid must have at least one value', 'none');
  const by = chooseGridMetric(
    values,
    results.map(({ metrics }) => metrics),
    options.by,
  );
  const value = ({ metrics }: GridResult<Params>) => signedScore(metrics, by);
  const { params } = results.reduce((best, result) =>
    value(result) > value(best) ? result : best,
  );
  const features = omitGroupColumn(X, options, model.params);
  return { model: await model.clone(params).fit(features as never, y as never), params, results };
}
