// Linear models that choose their penalty by cross-validation. `fit` returns the model of the best candidate, refitted to all
// rows. Lasso and elastic net cross-validate a whole regularization path at once; lists of candidates are a grid search.
import { configError } from '../../../base/errors.ts';
import { minBy, upTo } from '../../../base/lists.ts';
import { rejectNumericLabels } from '../../../models/core/prepare/labels.ts';
import { findLoadSpec } from '../estimators/estimator-class.ts';
import type { Classifier, Regressor } from '../estimators/estimator-types.ts';
import {
  LogisticRegression,
  Ridge,
  type LogisticRegressionOptions,
  type RidgeOptions,
} from '../estimators/linear-models.ts';
import { definePlainEstimator } from '../estimators/plain-estimator.ts';
import {
  ElasticNet,
  Lasso,
  type ElasticNetOptions,
  type LassoOptions,
} from '../estimators/predicting.ts';
import type { FitCallOptions } from '../estimators/validation-rows.ts';
import { findFitted } from '../fitted/fitted.ts';
import type { RegressionModel } from '../fitted/regression-model.ts';
import { captureRowOptions } from '../inputs/capture-input.ts';
import { isLabelMatrix, isMissing, type LabelList } from '../inputs/labels.ts';
import { withCapturedRows } from '../inputs/row-list.ts';
import { checkTarget, isMatrix } from '../inputs/rows.ts';
import { readValues, type Data } from '../inputs/selection.ts';
import { toKeyTree, rejectUnknownOptions } from '../options/resolve-options.ts';
import type { Evaluated, FoldOptions } from './folds.ts';
import type { Scorer } from './scoring.ts';
import { areRowsPrivate } from './private-rows.ts';
import { search } from './search.ts';
import { addSignal, type AbortOptions } from '../options/abort-options.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { cellCost, forEachInSteps, type Steps } from '../../../base/steps.ts';
import { metadataKeys } from '../inputs/roles.ts';

type SearchOptions = Pick<FoldOptions, 'cv'> & {
  /** The metric that compares the candidates: a name, or a function. Default: the log loss for classes, and else the squared error. */
  readonly scoring?: string | Scorer<Evaluated, unknown>;
};

type PathOptions = Pick<FoldOptions, 'cv'> & {
  /** The candidates, or their number on a path down from the smallest value that zeroes all coefficients. Default: `path`, or 100. */
  readonly alphas?: number | readonly number[];
  /** The last value of the path, as a fraction of the first. Default: `pathRatio`, or 0.001. */
  readonly eps?: number;
};

/** Options of `LassoCV`. */
export type LassoCVOptions = Omit<LassoOptions, 'alpha' | 'cv'> & PathOptions;

/** Options of `ElasticNetCV`. */
export type ElasticNetCVOptions = Omit<ElasticNetOptions, 'alpha' | 'cv' | 'l1Ratio'> &
  PathOptions & {
    /** The share of L1, or a list of candidates. Default: 0.5. */
    readonly l1Ratio?: number | readonly number[];
  };

/** Options of `RidgeCV`. */
export type RidgeCVOptions = Omit<RidgeOptions, 'alpha'> &
  SearchOptions & {
    /** The candidates. Default: `[0.1, 1, 10]`. */
    readonly alphas?: readonly number[];
  };

/** Options of `LogisticRegressionCV`. */
export type LogisticRegressionCVOptions = Omit<LogisticRegressionOptions, 'C' | 'cv'> &
  SearchOptions & {
    /** The candidates for `C`, or their number between 1e-4 and 1e4. Default: 10. */
    readonly Cs?: number | readonly number[];
    /** Candidates for `l1Ratio`. Default: only `l1Ratio` itself. */
    readonly l1Ratios?: readonly number[];
  };

type Base = {
  readonly params: object;
  clone(changes: object): Base;
  fit(...data: unknown[]): Promise<object>;
};
type Rows = {
  readonly X: object;
  readonly y: string | LabelList;
  readonly call: FitCallOptions | undefined;
  readonly signal: AbortSignal | undefined;
};

/** So many values from `first` to `last`, with equal ratios. */
const spaceEvenly = (first: number, last: number, count: number) =>
  upTo(count).map((i) => first * (last / first) ** (i / Math.max(1, count - 1)));

type Grid = Readonly<Record<string, readonly number[]>>;

/** A fit of the middle candidate, if it has tried columns. The others replay it: each would repeat that trial in every fold. */
async function tryColumns(model: Base, space: Grid, { X, y, call }: Omit<Rows, 'signal'>) {
  const lists = Object.entries(space);
  if (isMatrix(X) || !lists.every(([, values]) => values?.length > 0)) return undefined;
  const middle = lists.map(([name, values]) => [name, values[values.length >> 1]] as const);
  const pilot = await model.clone(Object.fromEntries(middle)).fit(X, y, call);
  return findFitted(pilot)?.trials?.includes('columns') ? pilot : undefined;
}

/** A fit with default candidates shows whether a matrix needs standardizing. The candidates then replay that. */
function keepScaling(base: Base, pilot: object): Base {
  const { facts, summary } = findFitted(pilot)!;
  const { by, value } = summary.settings?.options['standardize'] ?? {};
  const isScaled = facts.schema === undefined && by === 'standardize' && value === true;
  return isScaled ? base.clone({ settings: pilot }) : base;
}

/** Default candidates suit a matrix where the default penalty does. Returns the estimator, and the factor of the candidates. */
async function fitScale(base: Base, name: 'C' | 'alpha', { X, y, call }: Rows) {
  if (!isMatrix(X) || Reflect.get(base.params, 'standardize') !== undefined)
    return [base, 1] as const;
  const pilot = await base.fit(X, y, call);
  const setting = findFitted(pilot)?.summary.settings?.options[name];
  const factor = setting?.by === 'standardize' ? Number(setting.value) : 1;
  return [keepScaling(base, pilot), factor] as const;
}

async function searchGrid(
  base: Base,
  space: Grid,
  {
    X,
    y,
    call,
    ...options
  }: Rows & {
    readonly cv: FoldOptions['cv'];
    readonly scoring: NonNullable<SearchOptions['scoring']>;
  },
) {
  // A given penalty would otherwise leave the columns of a table unscaled.
  const model = isMatrix(X) ? base : base.clone({ standardize: true, ...base.params });
  const { cv, scoring, signal } = options;
  const request = { model: model as never, space, X, y, metadata: call, isAlone: true };
  const folds = { ...(cv !== undefined && { cv }), scoring, signal };
  const settings = await tryColumns(model, space, { X, y, call });
  if (settings === undefined) return (await search('grid', request, folds)).bestEstimator as object;
  const replaying = { ...request, model: model.clone({ settings }) as never, refit: false };
  const { bestParams } = await search('grid', replaying, folds);
  return model.clone(bestParams as object).fit(X, y, call);
}

async function searchPath(base: Base, params: ElasticNetCVOptions, rows: Rows): Promise<object> {
  const { alphas = params.path || 100, eps = params.pathRatio ?? 1e-3, cv = 5, l1Ratio } = params;
  const mixes =
    l1Ratio === undefined ? [{}] : [l1Ratio].flat().map((share) => ({ l1Ratio: share }));
  if (mixes.length === 0) throw configError('l1Ratio must have a candidate', 'an empty list');
  const isOwnCv = typeof alphas === 'number' && typeof cv === 'number';
  const paths: RegressionModel[] = [];
  for (const mix of typeof alphas === 'number' ? mixes : []) {
    const path = base.clone({ ...mix, path: alphas, pathRatio: eps, cv: isOwnCv ? cv : 0 });
    paths.push((await path.fit(rows.X, rows.y, rows.call)) as RegressionModel);
  }
  if (isOwnCv) {
    const errors = paths.map(({ path }) => minBy(path, ({ error }) => error ?? Infinity));
    return paths[errors.indexOf(minBy(errors))]!;
  }
  const alpha = typeof alphas === 'number' ? paths[0]!.path.map(({ lambda }) => lambda) : alphas;
  const space = { alpha, ...(l1Ratio !== undefined && { l1Ratio: [l1Ratio].flat() }) };
  const model = paths[0] ? keepScaling(base, paths[0]) : base;
  return searchGrid(model, space, { ...rows, cv: params.cv, scoring: 'neg_mean_squared_error' });
}

/** @throws ERR_CONFIG for a continuous target, before every candidate is fitted with a class for each row */
function* checkClassLabels({ X, y }: Rows): Steps {
  const labels =
    typeof y === 'string' ? yield* readValues(X as Data, y, 'y') : Array.from<unknown>(y);
  const distinct = new Set<unknown>();
  yield* forEachInSteps(labels.length, cellCost, (row) => distinct.add(labels[row]));
  const classes = [...distinct].filter((label) => !isMissing(label)).map(String);
  if (classes.every((name) => Number.isInteger(Number(name)))) return;
  rejectNumericLabels({ classes, rows: labels.length }, 'RidgeCV or LassoCV');
}

function defineSearching<Instance extends { readonly params: object }>(
  Type: new (options: never) => object,
  {
    own,
    chosen,
    isMultiOutput = false,
    positiveOption,
  }: {
    readonly own: readonly string[];
    readonly chosen: string;
    readonly isMultiOutput?: boolean;
    readonly positiveOption?: string;
  },
  choose: (base: Base, params: Instance['params'], rows: Rows) => Promise<object>,
) {
  const loading = findLoadSpec(Type)!;
  const createBase = (params: object) =>
    new Type(
      Object.fromEntries(Object.entries(params).filter(([key]) => !own.includes(key))) as never,
    ) as Base;
  const Estimator = definePlainEstimator<Instance>({
    name: `${Type.name}CV`,
    keys: toKeyTree([...own, ...loading.listKeys().filter((key) => key !== chosen)]),
    delegates: true,
    positiveOption,
    fit(
      params,
      { X: given, y: labels, call: options, signal }: Omit<Rows, 'signal'> & AbortOptions,
    ) {
      checkTarget(labels);
      rejectUnknownOptions(`${Type.name}CV.fit`, options, { ...metadataKeys, verbose: true });
      if (!isMultiOutput && isLabelMatrix(labels))
        throw configError(`${Type.name}CV takes one target: fit each target alone`, 'several');
      const [base, call] = [
        createBase(addSignal(params, signal)),
        options && captureRowOptions(options),
      ];
      const isPrivate = areRowsPrivate(base, params);
      return withCapturedRows(base, { X: given, y: labels, signal, isPrivate }, (X, y) =>
        choose(base, params, { X, y, call, signal }),
      );
    },
  });
  // `load` opens its models as those of `Type`.
  Object.defineProperty(Estimator, 'loading', { value: loading });
  return Estimator;
}

type SearchingRegressor<Params> = Omit<Regressor<Params>, 'fitTargets'>;

/**
 * A lasso whose `alpha` is chosen by cross-validation. Use it in place of a grid search over `Lasso`: it solves the whole
 * regularization path at once.
 *
 * Main options: `alphas`, `cv`, `eps`.
 *
 * Manual: Linear models, in `perpetuum/docs/reference/linear-models.md`.
 * @example const { alpha, coef } = await new LassoCV({ cv: 5 }).fit(houses, 'price');
 */
export const LassoCV = defineSearching<SearchingRegressor<LassoCVOptions>>(
  Lasso,
  { own: ['alphas', 'eps', 'cv'], chosen: 'alpha' },
  searchPath,
);

/**
 * An elastic net whose `alpha` and `l1Ratio` are chosen by cross-validation. Use it in place of a grid search over
 * `ElasticNet`: it solves each regularization path at once.
 *
 * Main options: `l1Ratio`, `alphas`, `cv`.
 *
 * Manual: Linear models, in `perpetuum/docs/reference/linear-models.md`.
 * @example const { alpha, l1Ratio } = await new ElasticNetCV({ l1Ratio: [0.5, 1] }).fit(houses, 'price');
 */
export const ElasticNetCV = defineSearching<SearchingRegressor<ElasticNetCVOptions>>(
  ElasticNet,
  { own: ['alphas', 'eps', 'cv', 'l1Ratio'], chosen: 'alpha' },
  searchPath,
);

/**
 * A ridge regression whose `alpha` is chosen by cross-validation, with five folds by default. Use it in place of a grid
 * search over `Ridge`. The targets of a two-dimensional `y` share one `alpha`.
 *
 * Main options: `alphas`, `cv`, `scoring`.
 *
 * Manual: Linear models, in `perpetuum/docs/reference/linear-models.md`.
 * @example const { alpha } = await new RidgeCV({ alphas: [0.1, 1, 10] }).fit(houses, 'price');
 */
export const RidgeCV = defineSearching<SearchingRegressor<RidgeCVOptions>>(
  Ridge,
  { own: ['alphas', 'cv', 'scoring'], chosen: 'alpha', isMultiOutput: true },
  async (base, { alphas, cv, scoring = 'neg_mean_squared_error' }, rows) => {
    const [model, factor] = alphas === undefined ? await fitScale(base, 'alpha', rows) : [base, 1];
    const alpha = alphas ?? [0.1, 1, 10].map((value) => factor * value);
    return searchGrid(model, { alpha }, { ...rows, cv, scoring });
  },
);

/**
 * A logistic regression whose `C` is chosen by cross-validation. Use it in place of a grid search over
 * `LogisticRegression`.
 *
 * Main options: `Cs`, `l1Ratios`, `cv`, `scoring`.
 *
 * Manual: Linear models, in `perpetuum/docs/reference/linear-models.md`.
 * @example const { C } = await new LogisticRegressionCV({ Cs: 5 }).fit(customers, 'churned');
 */
export const LogisticRegressionCV = defineSearching<
  Omit<Classifier<LogisticRegressionCVOptions>, 'fitTargets'>
>(
  LogisticRegression,
  { own: ['Cs', 'l1Ratios', 'cv', 'scoring'], chosen: 'C', positiveOption: 'positive' },
  async (base, { Cs = 10, l1Ratios, cv, scoring = 'neg_log_loss' }, rows) => {
    await runCooperatively(checkClassLabels(rows), rows.signal);
    const [model, factor] = typeof Cs === 'number' ? await fitScale(base, 'C', rows) : [base, 1];
    const C = typeof Cs === 'number' ? spaceEvenly(1e-4 * factor, 1e4 * factor, Cs) : Cs;
    return searchGrid(
      model,
      { C, ...(l1Ratios && { l1Ratio: l1Ratios }) },
      { ...rows, cv, scoring },
    );
  },
);
