// Compares models: chooses the main metric, and averages it over the folds.
import { findDirection } from './directions.ts';
import { lossLabels } from './loss-report.ts';

type Metrics = Readonly<Record<string, number>>;

const losses = Object.keys(lossLabels);

const primaryMetrics = ['accuracy', ...losses, 'r2', 'rmse', 'inertia', 'loss'];

/** The metric to compare by if the user named none. */
export const choosePrimaryMetric = (metrics: Metrics): string =>
  primaryMetrics.find((name) => name in metrics) ?? '';

/** The metric, signed so that larger is better; −Infinity if it is missing or NaN. */
export const signedScore = (metrics: Metrics, metric: string): number =>
  !Number.isNaN(metrics[metric] ?? NaN)
    ? (findDirection(metric) === 'lower' ? -1 : 1) * metrics[metric]!
    : -Infinity;

export function averageMetrics(folds: readonly Metrics[]): Metrics {
  // Keeps only metrics that all folds have: a fold that lacks one of two classes has no AUC.
  const [first = {}, ...others] = folds;
  const names = Object.keys(first).filter((name) => others.every((fold) => name in fold));
  const mean = (name: string) => folds.reduce((sum, fold) => sum + fold[name]!, 0) / folds.length;
  return Object.fromEntries(names.map((name) => [name, mean(name)]));
}

/** A model's metrics on each fold, and the number of test rows in each. */
type Evaluated = { readonly scores: readonly Metrics[]; readonly testRowCounts: readonly number[] };

/**
 * Row-weighted mean of `signedScore` over the first `folds` folds. Skips folds without the metric: a fold that lacks a
 * class has no AUC.
 */
export function meanSignedScore(
  { scores, testRowCounts }: Evaluated,
  metric: string,
  folds = scores.length,
) {
  const known = scores.flatMap((metrics, i) => (i < folds && metric in metrics ? [i] : []));
  if (known.length === 0) return -Infinity;
  const sum = known.reduce(
    (total, i) => total + signedScore(scores[i]!, metric) * testRowCounts[i]!,
    0,
  );
  return sum / known.reduce((rows, i) => rows + testRowCounts[i]!, 0);
}

/** Relative differences up to this one are rounding errors. */
const rounding = 1e-9;

/** The best entry; the first in a tie. Compares on the folds that both entries have: slow models may lack some. */
export function pickBestEntry<T extends Evaluated>(entries: readonly T[], metric: string): T {
  return entries.reduce((best, entry) => {
    const folds = Math.min(best.scores.length, entry.scores.length);
    if (folds === 0) return best.scores.length > 0 ? best : entry;
    const score = meanSignedScore(entry, metric, folds);
    return score - meanSignedScore(best, metric, folds) > rounding * Math.abs(score) ? entry : best;
  });
}
