// Cross-validation of estimators: their scores, or their out-of-fold predictions.
//
//     const scores = await crossValidate(new LogisticRegression({ C: 0.1 }), rows, 'churned');
import { configError, throwConfigError } from '../../../base/errors.ts';
import { setInAllParts, snapshotEstimator } from '../estimators/estimator-info.ts';
import {
  createFolds,
  foldKeys,
  type AnyEstimator,
  type Estimator,
  type Evaluated,
  type FoldOptions,
  type FittedBy,
  type FittedFold,
} from './folds.ts';
import { drawFolds } from './draw-folds.ts';
import { mapSideBySide } from '../hosts/thread-budget.ts';
import { areFoldsPrivate, areRowsPrivate, hasUserScorer } from './private-rows.ts';
import { divideFolds } from './plan-lanes.ts';
import { listClasses, type ClassLabel, type LabelList } from '../inputs/labels.ts';
import type { Numbers } from '../inputs/matrix.ts';
import { rejectUnknownOptions, resolveOptions } from '../options/resolve-options.ts';
import { withCapturedRows } from '../inputs/row-list.ts';
import type { AnyRow, ColumnOf, Table } from '../inputs/rows.ts';
import {
  callMethod,
  listScores,
  resolveScoring,
  scoreFold,
  type Scorer,
  type Scoring,
  type Scorings,
} from './scoring.ts';
import { countRows, type Target } from '../inputs/selection.ts';
import { runEvaluation } from '../inputs/evaluation.ts';
import { captureRowOptions } from '../inputs/capture-input.ts';
import { toThreadCount } from '../options/option-values.ts';
import { tabulateFolds, type FoldColumns } from './scoring-columns.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { cellCost, forEachInSteps, mapInSteps } from '../../../base/steps.ts';
import type { Split } from '../../../models/splits/attributes.ts';
import { createClassFinder } from '../../../data/cells/answers.ts';
import { runCall } from '../calls/life-cycle.ts';
import type { CheckedScoring } from './scoring-names.ts';

/** Options of `crossValidate`. */
export type CrossValidateOptions<
  Fitted = never,
  Row = never,
  Name extends string = string,
> = FoldOptions & {
  /** Further metrics: names such as `'f1'`, or a function whose result is listed as `score`. */
  readonly scoring?: Scorings<Fitted, Row, Name>;
  /** Also scores the training rows, as `trainScore` and so on. */
  readonly returnTrainScore?: boolean;
  /** Keeps the model of each fold, as `estimator`. */
  readonly returnEstimator?: boolean;
  /** Keeps the row indices of each fold, as `indices.train` and `indices.test`. */
  readonly returnIndices?: boolean;
};

/** Options of `crossValScore`. */
export type CrossValScoreOptions<
  Fitted = never,
  Row = never,
  Name extends string = string,
> = FoldOptions & {
  /**
   * A metric's name, such as `'roc_auc'`, or a function. A name with `neg_` gives the negated loss. Default: accuracy for
   * classifiers, R² for regressors.
   */
  readonly scoring?: CheckedScoring<Name, Fitted> | Scorer<Fitted, Row>;
};

/** Options of `crossValPredict`. */
export type CrossValPredictOptions<Method = 'predict'> = FoldOptions & {
  /** The method of the fitted models to call: `'predict'`, `'predictProba'` or `'decisionFunction'`. Default: `'predict'`. */
  readonly method?: Method;
};

/** Fits a model to each fold, and passes it to `use` with the fold's test rows. */
async function mapFolds<Fitted extends Evaluated, T>(
  {
    model: given,
    X,
    y,
    keepsRows,
    isQuiet,
  }: {
    readonly model: AnyEstimator;
    readonly X: unknown;
    readonly y: Target | undefined;
    readonly keepsRows?: boolean;
    readonly isQuiet?: boolean;
  },
  options: FoldOptions & { readonly scoring?: unknown },
  use: (fold: FittedFold<Fitted>, index: number, signal: AbortSignal | undefined) => Promise<T>,
) {
  const { signal } = options;
  const model = snapshotEstimator(given as Estimator<object, Fitted>);
  const rules = captureRowOptions(options);
  const folds = await withCapturedRows(
    model,
    { X, y, signal, isPrivate: areRowsPrivate(model, options) },
    (rows, labels) =>
      drawFolds([model, rows], options, (order) =>
        createFolds(model, { X: rows, y: labels, keepsRows, isQuiet, order }, rules),
      ),
  );
  const threads = toThreadCount(options.nJobs);
  const settings = { ...setInAllParts(model, { threads }), ...folds.settings };
  const estimator = Object.keys(settings).length > 0 ? model.clone(settings) : model;
  const [hasScorer, isPrivate] = [hasUserScorer(options), areFoldsPrivate(model, options)];
  const division = divideFolds([model], folds.rows.X, folds.splits.length, { threads, signal });
  let previous: Promise<unknown> = Promise.resolve();
  const results = await mapSideBySide(folds.splits.length, division, (fold, own) => {
    const fit = async () => {
      const parts = await runCooperatively(folds.select(fold, isPrivate), own);
      return folds.fit(estimator, fold, { ...parts, signal: own });
    };
    // A user's scorer is called for one fold at a time, in their order.
    const ready = Promise.allSettled([fit(), hasScorer && previous]);
    return (previous = ready.then(([fitted, before]) => {
      if (fitted.status === 'rejected') throw fitted.reason;
      if (before.status === 'rejected') throw before.reason;
      return use(fitted.value, fold, own);
    })) as Promise<T>;
  });
  return { folds, results };
}

function* listIndices(splits: readonly Split[]) {
  const indices = { train: [] as number[][], test: [] as number[][] };
  for (const { train, holdout } of splits) {
    indices.train.push(yield* mapInSteps(train.length, 4, (i) => train[i]!));
    indices.test.push(yield* mapInSteps(holdout.length, 4, (i) => holdout[i]!));
  }
  return indices;
}

/** The metrics that `score` of a fitted model returns. */
type ScoresOf<Fitted extends Evaluated> = Awaited<ReturnType<Fitted['score']>>;

/**
 * Evaluates an estimator by k-fold cross-validation, and returns the metrics of each fold. `y` is the name of the label
 * column, or a label for each row. Folds are stratified by class, and metrics are weighted if the fit is.
 * The list also has scikit-learn's columns, such as `testScore`, `testAccuracy` and `fitTime`.
 * @example const scores = await crossValidate(new LogisticRegression(), customers, 'churned', { cv: 10 });
 */
export function crossValidate<
  Model,
  Fitted extends Evaluated = FittedBy<Model>,
  R extends AnyRow = AnyRow,
  const T extends string = string,
  const Name extends string = string,
>(
  model: Model & AnyEstimator,
  X: Numbers | Table<R> | readonly string[],
  y?: ColumnOf<R, T> | LabelList,
  options: CrossValidateOptions<NoInfer<Fitted>, NoInfer<R>, Name> = {},
): Promise<
  ScoresOf<Fitted>[] &
    FoldColumns & {
      readonly estimator?: Fitted[];
      readonly indices?: Readonly<Record<'train' | 'test', number[][]>>;
    }
> {
  return runCall(options, async (options) => {
    const resolved = resolveOptions(
      'crossValidate',
      options as CrossValidateOptions<Evaluated, unknown>,
      {
        ...foldKeys,
        scoring: true,
        returnTrainScore: 'boolean',
        returnEstimator: 'boolean',
        returnIndices: 'boolean',
      },
    );
    const models: Fitted[] = [];
    const { folds, results } = await mapFolds(
      { model, X, y },
      resolved,
      (fold: FittedFold<Fitted>, index, signal) => {
        if (resolved.returnEstimator) models[index] = fold.fitted;
        return scoreFold(fold, { ...resolved, signal });
      },
    );
    const list = tabulateFolds(results, resolved.scoring);
    for (const { key, metric } of listScores(resolved.scoring)) {
      if (list.some((metrics) => key in metrics)) continue;
      throwConfigError(
        `crossValidate has no metric ${String(metric)} here: it reports ${Object.keys(list[0]!).join(', ')}`,
      );
    }
    if (resolved.returnEstimator) Object.defineProperty(list, 'estimator', { value: models });
    if (resolved.returnIndices) {
      const value = await runCooperatively(listIndices(folds.splits), resolved.signal);
      Object.defineProperty(list, 'indices', { value });
    }
    return list as never;
  });
}

/**
 * Like `crossValidate`, but returns one score for each fold: NaN if it is undefined there, as AUC is for a single class.
 * @example const scores = await crossValScore(new LogisticRegression(), X, y, { cv: 5, scoring: 'roc_auc' });
 * @throws ERR_CONFIG for an unknown option or metric
 */
export function crossValScore<
  Model,
  Fitted extends Evaluated = FittedBy<Model>,
  R extends AnyRow = AnyRow,
  const T extends string = string,
  const Name extends string = string,
>(
  model: Model & AnyEstimator,
  X: Numbers | Table<R> | readonly string[],
  y?: ColumnOf<R, T> | LabelList,
  options: CrossValScoreOptions<NoInfer<Fitted>, NoInfer<R>, Name> = {},
): Promise<number[]> {
  return runCall(options, async (options) => {
    rejectUnknownOptions('crossValScore', options, { ...foldKeys, scoring: true });
    resolveScoring(options.scoring);
    return (await scoreFolds({ model, X, y }, options)).testScore;
  });
}

/** Cross-validates by one metric. */
export async function scoreFolds(
  call: Parameters<typeof mapFolds>[0],
  { returnTrainScore = false, ...options }: CrossValScoreOptions & { returnTrainScore?: boolean },
): Promise<FoldColumns> {
  const scoring = options.scoring as Scoring;
  const { results } = await mapFolds(call, options, (fold, _, signal) =>
    scoreFold(fold, { scoring, isAlone: true, returnTrainScore, signal }),
  );
  return tabulateFolds(results, scoring);
}

/** What a method of a fitted model returns for one row. */
type RowResult<Method> = Method extends (X: never) => Promise<readonly (infer P)[]> ? P : never;

/**
 * Out-of-fold predictions: each row is predicted by the model of the fold that did not train on it. Probabilities are in
 * the order of the sorted classes. With `time`, rows that no fold tests, such as the earliest, get `undefined`.
 * @example const predicted = await crossValPredict(new LogisticRegression(), customers, 'churned');
 */
export function crossValPredict<
  Model,
  Fitted extends Evaluated = FittedBy<Model>,
  R extends AnyRow = AnyRow,
  const T extends string = string,
  Method extends 'predict' | 'predictProba' | 'decisionFunction' | 'predictProbabilities' =
    'predict',
>(
  model: Model & AnyEstimator,
  X: Numbers | Table<R> | readonly string[],
  y?: ColumnOf<R, T> | LabelList,
  options: CrossValPredictOptions<Method> = {},
): Promise<RowResult<Fitted[Method & keyof Fitted]>[]> {
  return runCall(options, async (options) => {
    const resolved = resolveOptions('crossValPredict', options as CrossValPredictOptions<string>, {
      ...foldKeys,
      method: true,
    });
    const { method = 'predict' } = resolved;
    const { folds, results } = await mapFolds(
      { model, X, y, keepsRows: true },
      resolved,
      async ({ fitted, test, runOn }, _, signal) => ({
        rows: await runOn('holdout', () =>
          runEvaluation(() => callMethod(fitted, method, { ...test, signal })),
        ),
        classes: (fitted as { readonly classes?: readonly ClassLabel[] }).classes ?? [],
      }),
    );
    // The training rows of a fold may lack a class.
    const allClasses = listClasses(results.flatMap(({ classes }) => classes)).map(String);
    const predictions = Array<unknown>(countRows(folds.rows.X)).fill(undefined);
    for (const [fold, { rows, classes }] of results.entries()) {
      const findClass = createClassFinder(classes.map(String));
      const columns = allClasses.map((name) => findClass(name) ?? -1);
      const hasColumns = /^predict_?proba/i.test(method) && classes.length > 0;
      const { holdout } = folds.splits[fold]!;
      const placing = forEachInSteps(holdout.length, cellCost * (1 + columns.length), (i) => {
        const row = holdout[i]!;
        if (predictions[row] !== undefined)
          throw configError(
            'crossValPredict needs test sets that do not overlap',
            `row ${row} twice`,
          );
        predictions[row] = hasColumns ? columns.map((k) => (rows[i] as number[])[k] ?? 0) : rows[i];
      });
      await runCooperatively(placing, resolved.signal);
    }
    return predictions as never;
  });
}
