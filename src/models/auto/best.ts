// Selects the best candidate by successive halving.
//
//   round 1  each candidate is scored on the first fold, after training on the others; a small table needs more folds
//   round 2  the better half is scored on the next fold, and so on, while there is time
import type { Metrics } from '../core/options/options.ts';
import { averageMetrics, pickBestEntry } from '../metrics/compare.ts';
import {
  crossValidate,
  enterCandidates,
  limitFinalRows,
  logProgress,
  pickBestOnSamples,
  type Search,
} from './search.ts';

/** `metrics`: means over the held-out rows of the trials. `rows`: the number to train on, if not all. */
export type Winner = {
  readonly candidate: number;
  readonly metrics: Metrics;
  readonly rows: number | undefined;
};

/** `firstFolds`: the number of folds that it takes to compare candidates. */
export async function selectBest(search: Search, firstFolds: number): Promise<Winner> {
  const { by, plan } = search;
  const entries = await enterCandidates(search);
  if (plan.folds > 0) {
    await crossValidate(search, entries, {
      firstFolds,
      halveBy: () => by,
      estimateFinalSeconds: (entry) => Math.max(entry.seconds, pickBestEntry(entries, by).seconds),
    });
  }
  const compared = entries.filter(({ scores }) => scores.length >= firstFolds);
  const onFolds = pickBestEntry(compared.length > 0 ? compared : entries, by);
  const best = onFolds.scores.length > 0 ? onFolds : pickBestOnSamples(search, entries);
  logProgress(search, `selected: ${best.name}`);
  return {
    candidate: best.candidate,
    metrics: averageMetrics(best.scores.length > 0 ? best.scores : [best.trial ?? {}]),
    rows: limitFinalRows(search, best.seconds),
  };
}
