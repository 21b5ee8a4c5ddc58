// Compares models: chooses the main metric, and averages it over the folds.
import { lossWords } from './loss-report.ts';

type Metrics = Readonly<Record<string, number>>;

const losses = Object.keys(lossWords);
/** Metrics whose smaller values are better. */
const smaller = new Set([
  'logLoss',
  'brier',
  'rmse',
  'meanAbsoluteError',
  'medianAbsoluteError',
  'inertia',
  'meanDistance',
  ...losses,
  'loss',
  'error',
  'divergence',
  'distance',
  'objective',
  'meanObjective',
]);
const decisive = ['accuracy', ...losses, 'r2', 'rmse', 'inertia', 'loss'];

/** The metric to compare by if the user named none. */
export const decisiveOf = (metrics: Metrics): string =>
  decisive.find((name) => name in metrics) ?? '';

/** The metric, signed so that larger is better; −Infinity if it is missing or NaN. */
export const worthOf = (metrics: Metrics, by: string): number =>
  !Number.isNaN(metrics[by] ?? NaN) ? (smaller.has(by) ? -1 : 1) * metrics[by]! : -Infinity;

export function meansOf(folds: readonly Metrics[]): Metrics {
  // Keeps only metrics that all folds have: a fold that lacks one of two classes has no AUC.
  const [first = {}, ...others] = folds;
  const names = Object.keys(first).filter((name) => others.every((fold) => name in fold));
  const mean = (name: string) => folds.reduce((sum, fold) => sum + fold[name]!, 0) / folds.length;
  return Object.fromEntries(names.map((name) => [name, mean(name)]));
}

/** A model's metrics on each fold, and the number of test rows in each. */
type Evaluated = { readonly scores: readonly Metrics[]; readonly tested: readonly number[] };

/**
 * Row-weighted mean of `worthOf` over the first `folds` folds. Skips folds without the metric: a fold that lacks a
 * class has no AUC.
 */
export function meanWorth({ scores, tested }: Evaluated, by: string, folds = scores.length) {
  const known = scores.flatMap((metrics, i) => (i < folds && by in metrics ? [i] : []));
  if (known.length === 0) return -Infinity;
  const sum = known.reduce((total, i) => total + worthOf(scores[i]!, by) * tested[i]!, 0);
  return sum / known.reduce((rows, i) => rows + tested[i]!, 0);
}

/** Relative differences up to this one are rounding errors. */
const rounding = 1e-9;

/** The best entry; the first in a tie. Compares on the folds that both entries have: slow models may lack some. */
export function bestOf<T extends Evaluated>(entries: readonly T[], by: string): T {
  return entries.reduce((best, entry) => {
    const folds = Math.min(best.scores.length, entry.scores.length);
    if (folds === 0) return best.scores.length > 0 ? best : entry;
    const own = meanWorth(entry, by, folds);
    return own - meanWorth(best, by, folds) > rounding * Math.abs(own) ? entry : best;
  });
}
