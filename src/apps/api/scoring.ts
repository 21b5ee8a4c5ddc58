// Scores the test rows of a fold, and resolves the option `scoring` of cross-validations and searches.
import { toMetricKey } from '../../models/core/metrics.ts';
import { configError } from '../../base/errors.ts';
import type { Metrics } from '../../models/core/options.ts';
import type { Evaluated, Part } from './folds.ts';
import type { AnyLabel } from './labels.ts';
import {
  f1Score,
  meanSquaredError,
  precisionScore,
  recallScore,
  type AverageOptions,
  type MetricOptions,
} from './metrics.ts';
import { findRowValues } from './row-values.ts';
import { readValues } from './selection.ts';

/** A custom score; higher is better. It gets the fitted model, and the test rows of a fold with their labels and weights. */
export type Scorer<Fitted, Row> = {
  score(model: Fitted, X: Row[], y: AnyLabel[], options: MetricOptions): number | Promise<number>;
}['score'];

type Scoring = string | readonly string[] | Scorer<Evaluated, unknown> | undefined;

/** The key of the one metric that `scoring` selects, if any. @throws ERR_CONFIG */
export function resolveScoring(scoring: unknown): string | undefined {
  if (scoring === undefined || scoring === null) return undefined;
  if (typeof scoring === 'string') return toMetricKey(scoring);
  if (typeof scoring === 'function') return 'score';
  throw configError("scoring must be a metric's name or a function", scoring);
}

/** -1 for scikit-learn's negated losses, such as `neg_log_loss`. */
export const getScoreSign = (scoring: unknown): number =>
  typeof scoring === 'string' && /^neg[-_A-Z]/.test(scoring) ? -1 : 1;

type Predicting = { predict(X: unknown): Promise<number[]>; readonly classes: readonly AnyLabel[] };

/** The scorer of a metric that `score` does not report, such as `f1` or `recallMacro`. */
function findScorer(key: string, positive: unknown): Scorer<Predicting, unknown> | undefined {
  if (key === 'meanSquaredError') {
    return async (model, X, y, options) =>
      meanSquaredError(y as number[], await model.predict(X), options);
  }
  const [, name, average] = /^(f1|precision|recall)(Macro|Micro|Weighted)?$/.exec(key) ?? [];
  const metric = { f1: f1Score, precision: precisionScore, recall: recallScore }[name as 'f1'];
  return (
    metric &&
    (async (model, X, y, options) => {
      const which =
        average === undefined
          ? { classes: model.classes, positive }
          : { average: average.toLowerCase() };
      return metric(y, await model.predict(X), { ...options, ...which } as AverageOptions);
    })
  );
}

/** The metrics of `score`, and those that `scoring` adds. A model knows the name of its label column. */
export async function scorePart(
  fitted: Evaluated,
  { X, y }: Part,
  { scoring, positive }: { readonly scoring: Scoring; readonly positive: unknown },
): Promise<Metrics> {
  let metrics = await fitted.score(X as never, (typeof y === 'string' ? undefined : y) as never);
  for (const metric of [scoring].flat()) {
    const key = typeof metric === 'string' ? toMetricKey(metric) : 'score';
    const scorer =
      typeof metric === 'function' ? metric : !(key in metrics) && findScorer(key, positive);
    if (!scorer) continue;
    const labels = (y === undefined ? [] : readValues(X, y, 'y')) as AnyLabel[];
    const { weights } = findRowValues(X);
    const score = await scorer(fitted as never, X as unknown[], labels, {
      ...(weights && { sampleWeight: weights }),
    });
    if (typeof score !== 'number') throw configError('scoring must return a number', score);
    metrics = { ...metrics, [key]: score };
  }
  return metrics;
}
