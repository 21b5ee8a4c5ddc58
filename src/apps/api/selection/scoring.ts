// Scores the test rows of a fold, and resolves the option `scoring` of cross-validations and searches.
import { runEvaluation } from '../inputs/evaluation.ts';
import { toMetricKey } from '../../../models/core/options/metrics.ts';
import { configError } from '../../../base/errors.ts';
import { omitUndefined } from '../../../base/optional-fields.ts';
import type { Metrics } from '../../../models/core/options/options.ts';
import type { Evaluated, FittedFold } from './folds.ts';
import { encodeLabels, type AnyLabel, type ClassLabel } from '../inputs/labels.ts';
import type { MetricOptions } from '../metrics/metrics.ts';
import { findNamedScorer } from './named-scorers.ts';
import type { CheckedScoring } from './scoring-names.ts';
import { camelCase } from '../../../base/name-case.ts';
import { warn } from '../calls/warnings.ts';
import { chooseSearchMetric, foldDependentMetrics } from '../../../models/search/metric.ts';
import type { MetadataOptions } from '../inputs/row-values.ts';
import { readValues, type RowSubset } from '../inputs/selection.ts';
import { suggestOption } from '../../../models/core/options/suggest-option.ts';
import { attachScoredModel, findScoredModel, type ScoredModel } from '../metrics/positive-label.ts';
import { rejectUnknownOptions, requireOptionsObject } from '../options/resolve-options.ts';
import { ownMetrics } from './own-metrics.ts';
import type { AbortOptions } from '../options/abort-options.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { attachMetric, type CustomMetric } from '../../../models/metrics/custom-metric.ts';
import {
  callWithMetadata,
  isOffset,
  pickMetadata,
  type RowMetadata,
} from '../inputs/row-metadata.ts';
import { briefMetrics, briefScorers } from '../fitted/brief-score.ts';
import { findDecision } from '../fitted/decision.ts';
import type { InvalidRowOptions } from '../options/handle-invalid.ts';

/** A custom score; higher is better. It gets the fitted model, and the test rows of a fold with their labels and weights. */
export type Scorer<Fitted, Row> = {
  score(model: Fitted, X: Row[], y: AnyLabel[], options: MetricOptions): number | Promise<number>;
}['score'];

/** One metric, a list of names, or metrics under names of your choice. */
export type Scorings<Fitted, Row, Name extends string = string> =
  | CheckedScoring<Name, Fitted>
  | Scorer<Fitted, Row>
  | readonly CheckedScoring<Name, Fitted>[]
  | Readonly<Record<string, CheckedScoring<Name, Fitted> | Scorer<Fitted, Row>>>;

export type Scoring = Scorings<Evaluated, unknown> | undefined;

/** `name`: as the caller wrote it. `key`: in the metrics of a fold. `sign`: -1 for a negated loss, such as `neg_log_loss`. */
export type NamedScore = { readonly name: string; readonly key: string; readonly sign: number };

/** The key of the one metric that `scoring` selects, if any. @throws ERR_CONFIG */
export function resolveScoring(scoring: unknown): string | undefined {
  if (scoring === undefined || scoring === null) return undefined;
  if (typeof scoring === 'string') return toMetricKey(scoring);
  if (typeof scoring === 'function') return 'score';
  throw configError("scoring must be a metric's name or a function", scoring);
}

/** The metrics that `scoring` selects. */
export function listScores(
  scoring: Scoring,
): (NamedScore & { readonly metric: string | Scorer<Evaluated, unknown> })[] {
  const entries =
    typeof scoring === 'object' && !Array.isArray(scoring)
      ? Object.entries({ ...scoring } as Record<string, string>)
      : ([scoring ?? []].flat() as string[]).map(
          (metric) => [typeof metric === 'function' ? 'score' : String(metric), metric] as const,
        );
  return entries.map(([name, metric]) =>
    typeof metric === 'function'
      ? // The suffix keeps a function named `loss` from being minimized.
        { name, metric, key: name === 'score' ? name : `${name}Score`, sign: 1 }
      : {
          name,
          metric,
          key: toMetricKey(String(metric)),
          sign: /^neg[-_A-Z]/.test(metric) ? -1 : 1,
        },
  );
}

/** The first metric of `scoring`, by default that of scikit-learn's `score`. @throws ERR_CONFIG if no fold has it */
export function chooseScore(folds: readonly Metrics[], scoring: Scoring): NamedScore {
  const all = Object.fromEntries(folds.flatMap((metrics) => Object.entries(metrics)));
  const [first] = listScores(scoring);
  const by = first?.key ?? ('r2' in all ? 'r2' : undefined);
  return {
    name: 'score',
    sign: 1,
    ...first,
    key: chooseSearchMetric([all], { space: {}, by, byOption: 'scoring' }),
  };
}

/** Options of `makeScorer`. Any others are passed to the metric. */
export type ScorerOptions = Readonly<Record<string, unknown>> & {
  /** `false` negates the metric. Default: false for the library's own losses, such as `meanSquaredError`, and otherwise true. */
  readonly greaterIsBetter?: boolean;
  /** The model's method whose result the metric gets. Of two probabilities, it gets that of `posLabel`, or else of the model's positive class. Default: `'predictProba'` for the library's metrics of probabilities, such as `logLoss`, and otherwise `'predict'`. */
  readonly responseMethod?: 'predict' | 'predictProba' | 'decisionFunction';
};

/** Calls a method of a fitted model, named in camel case or snake case. Of the metadata, it gets the offsets. @throws ERR_CONFIG */
export function callMethod(
  model: object,
  name: string,
  {
    X,
    metadata,
    signal,
    handleInvalid,
  }: { readonly X: unknown; readonly metadata?: MetadataOptions } & AbortOptions &
    InvalidRowOptions,
): Promise<unknown[]> {
  const key = [name, camelCase(String(name).replaceAll('_', '-'))].find(
    (one) => typeof Reflect.get(model, one) === 'function',
  );
  if (key)
    return callWithMetadata([model, key], [X], {
      ...pickMetadata(metadata, isOffset),
      signal,
      handleInvalid,
    });
  throw configError(
    'method must be a method of the fitted model, such as predict or predictProba',
    name,
  );
}

const scorerKeys = { greaterIsBetter: 'boolean', responseMethod: 'string' } as const;

/** Other options are for the metric, unless they are these misspelt. @throws ERR_CONFIG */
function checkScorerOptions(metric: unknown, options: ScorerOptions): void {
  if (typeof metric !== 'function') throw configError('makeScorer takes a function', metric);
  requireOptionsObject('makeScorer', options, scorerKeys);
  const isOlder = (name: string) => /^needs_?(proba|threshold)$/i.test(name);
  const own = Object.entries({ ...options }).filter(
    ([name]) => isOlder(name) || suggestOption(name, Object.keys(scorerKeys)) !== undefined,
  );
  rejectUnknownOptions('makeScorer', Object.fromEntries(own), scorerKeys, (name) =>
    isOlder(name) ? 'use responseMethod' : undefined,
  );
}

/** Of two classes, a metric gets only the probability or the score of the positive one. */
export function selectResponse(
  method: string,
  response: readonly unknown[],
  { classes, positive }: ScoredModel,
): readonly unknown[] {
  if (classes?.length !== 2 || method === 'predict') return response;
  const isFirst =
    positive !== undefined && encodeLabels([positive], classes.map(String)).targets[0] === 0;
  if (/proba/i.test(method)) return response.map((row) => (row as number[])[isFirst ? 0 : 1]);
  return isFirst ? response.map((score) => -(score as number)) : response;
}

/**
 * Turns a metric function into a value for `scoring`, or for the `evalMetric` of boosting. The function gets the true values, the model's response, and
 * `{ sampleWeight }` if the rows have weights.
 * @example await crossValScore(new LogisticRegression(), X, y, { scoring: makeScorer(fbetaScore, { beta: 2 }) });
 */
export function makeScorer<Actual = number[], Predicted = number[], Options = MetricOptions>(
  metric: (actual: Actual, predicted: Predicted, options: Options) => number,
  options?: ScorerOptions,
): Scorer<object, unknown>;
export function makeScorer(
  metric: (actual: never, predicted: never, options: never) => number,
  options?: ScorerOptions,
): Scorer<object, unknown>;
export function makeScorer(
  metric: (actual: never, predicted: never, options: never) => number,
  options: ScorerOptions = {},
): Scorer<object, unknown> {
  checkScorerOptions(metric, options);
  const { greaterIsBetter: direction, responseMethod: method, ...fixed } = { ...options };
  const known = ownMetrics.get(metric);
  const greaterIsBetter = direction ?? known?.greaterIsBetter;
  const responseMethod = method ?? known?.responseMethod ?? 'predict';
  const custom: CustomMetric = {
    name: metric.name,
    greaterIsBetter,
    responseMethod,
    score(yTrue, response, { sampleWeight, ...model }) {
      const classes = model.classes?.length ? (model.classes as ClassLabel[]) : undefined;
      // Without a positive class, as for a user's model, the response is that of the second one.
      const second = classes?.length === 2 && responseMethod !== 'predict' ? classes[1] : undefined;
      const positive = (fixed['posLabel'] ??
        fixed['positive'] ??
        model.positive ??
        second) as ClassLabel;
      const scored = { classes, positive, isSelected: true };
      // The caller's list may serve other scorers.
      const labels = classes ? attachScoredModel(Array.from(yTrue as unknown[]), scored) : yTrue;
      const predicted = selectResponse(responseMethod, response, scored);
      const given = { ...(sampleWeight && { sampleWeight }), ...fixed };
      const score: unknown = metric(labels as never, predicted as never, given as never);
      if (typeof score === 'object' || score === undefined)
        throw configError('the metric of makeScorer must return a number', score);
      return Number(score);
    },
  };
  const scorer: Scorer<object, unknown> = async (model, X, y, weights) => {
    const response = await callMethod(model, responseMethod, { X });
    const { classes, positive = findScoredModel(y).positive } = findDecision(model);
    const score = custom.score(y, response, {
      classes,
      positive,
      sampleWeight: weights?.sampleWeight,
    });
    return (greaterIsBetter ?? true) ? score : -score;
  };
  return attachMetric(scorer, custom);
}

/** Why the result of a user's function cannot be compared with others, if it cannot. */
export const describeNaNScore = (
  metrics: Metrics,
  score: ReturnType<typeof listScores>[number] | undefined,
) =>
  typeof score?.metric === 'function' && Number.isNaN(metrics[score.key])
    ? `the function of scoring returned NaN; it must return a number for all predictions`
    : undefined;

/** The model as a user's scorer gets it: a method that is called on the rows of the fold also gets their metadata. */
function bindMetadata(model: Evaluated, { X, metadata }: ScoredPart): Evaluated {
  if (Object.keys(metadata).length === 0) return model;
  const get = (_: object, name: string) => {
    const member: unknown = Reflect.get(model, name);
    if (typeof member !== 'function' || name === 'constructor') return member;
    const isScore = name === 'score' || name === 'report';
    const [at, own] = isScore ? [2, metadata] : [1, pickMetadata(metadata, isOffset)];
    return (...args: unknown[]): unknown => {
      if (args[0] === X && Object.keys(own).length > 0)
        args[at] = { ...own, ...(args[at] as object) };
      return member.apply(model, args);
    };
  };
  return new Proxy<Evaluated>(Object.create(model) as Evaluated, { get });
}

type ScoredPart = RowSubset & {
  readonly metadata: MetadataOptions & Pick<RowMetadata, 'sampleWeight'>;
};

/** `isAlone`: the caller reads only the first metric of `scoring`. */
type ScoreRequest = AbortOptions & { readonly scoring?: Scoring; readonly isAlone?: boolean };

/** The metrics of `score`, or those of a brief evaluation if they suffice. */
async function callScore(
  fitted: Evaluated,
  { X, y, metadata }: ScoredPart,
  { scoring, isAlone, signal }: ScoreRequest,
): Promise<Metrics> {
  const [labels, options] = [typeof y === 'string' ? undefined : y, { ...metadata, signal }];
  const key = listScores(scoring)[0]?.key;
  const isAdded = key === undefined || key === 'score' || findNamedScorer(key) !== undefined;
  const scoreBriefly =
    isAlone && (isAdded || briefMetrics.includes(key)) && briefScorers.get(fitted);
  const brief = scoreBriefly && (await scoreBriefly({ X, y: labels }, omitUndefined(options)));
  if (brief && (isAdded || key in brief.metrics)) return brief.metrics;
  return callWithMetadata<Metrics>([fitted, 'score'], [X, labels], options);
}

/** The metrics of `score`, and those that `scoring` adds. A model knows the name of its label column. */
export const scorePart: typeof computeScores = (...args) =>
  runEvaluation(() => computeScores(...args));

async function computeScores(
  fitted: Evaluated,
  { X, y, metadata }: ScoredPart,
  { positive: common, ...request }: ScoreRequest & { readonly positive?: unknown },
): Promise<Metrics> {
  const { scoring, signal } = request;
  let metrics = await callScore(fitted, { X, y, metadata }, request);
  for (const { key, metric } of listScores(scoring)) {
    const scorer = typeof metric !== 'function' && !(key in metrics) && findNamedScorer(key);
    if (!scorer && typeof metric !== 'function') continue;
    const labels = (
      y === undefined ? [] : await runCooperatively(readValues(X, y, 'y'), signal)
    ) as AnyLabel[];
    const weights = metadata.sampleWeight;
    const { classes, positive = common as ClassLabel } = findDecision(fitted);
    const apply = (method: string) => callMethod(fitted, method, { X, metadata, signal });
    const score = await (scorer
      ? scorer({ y: labels, weights, classes: classes as AnyLabel[], positive, signal, apply })
      : (metric as Scorer<Evaluated, unknown>)(
          bindMetadata(fitted, { X, y, metadata }),
          X as unknown[],
          attachScoredModel([...labels], { classes, positive }),
          {
            ...(weights && { sampleWeight: weights }),
          },
        ));
    if (typeof score !== 'number') throw configError('scoring must return a number', score);
    metrics = { ...metrics, [key]: score };
  }
  return metrics;
}

/** The metrics of a fold, and its times in seconds. */
export type FoldResult = {
  readonly test: Metrics;
  readonly train: Metrics | undefined;
  readonly fitTime: number;
  readonly scoreTime: number;
};

/** Says why a score that was asked for is NaN. */
function warnOfUndefinedScores(test: Metrics, scoring: Scoring): void {
  const isRegression = 'rmse' in test;
  if (!isRegression && !('logLoss' in test || 'accuracy' in test)) return;
  for (const { name, key } of listScores(scoring)) {
    if (!foldDependentMetrics.includes(key) || key in test || isRegression !== (key === 'r2'))
      continue;
    const cause = isRegression
      ? 'one target value'
      : 'one class, as when a class has fewer rows than there are folds';
    warn(
      `${name} is undefined for a fold whose test rows have ${cause}: use a smaller cv`,
      'SINGLE_CLASS',
    );
  }
}

export async function scoreFold(
  { fitted, fitTime, positive, ...parts }: FittedFold<Evaluated>,
  {
    scoring,
    isAlone = false,
    returnTrainScore,
    signal,
  }: ScoreRequest & { readonly returnTrainScore?: boolean },
): Promise<FoldResult> {
  const [startMs, request] = [performance.now(), { scoring, isAlone, positive, signal }];
  const test = await parts.runOn('holdout', () => scorePart(fitted, parts.test, request));
  warnOfUndefinedScores(test, scoring);
  const scoreTime = (performance.now() - startMs) / 1000;
  const isPrivate =
    briefScorers.has(fitted) &&
    listScores(scoring).every(({ metric }) => typeof metric !== 'function');
  const scoreTrain = async () =>
    scorePart(fitted, await runCooperatively(parts.selectTrain(isPrivate), signal), request);
  const train = returnTrainScore ? await parts.runOn('train', scoreTrain) : undefined;
  return { test, train, fitTime, scoreTime };
}
