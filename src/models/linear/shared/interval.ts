// Prediction intervals for linear regression models, from the errors on held-out rows (split conformal prediction,
// Lei et al. 2018). For counts and amounts, each error is divided by its expected spread, which grows with the mean.
import { sortWeighted, type OrderStatistics } from '../../../base/weighted-quantile.ts';
import { msg } from '../../../base/message.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { checkInterval } from '../../core/options/regression-loss.ts';
import type { FitResult, Train } from '../../core/train/fit-result.ts';
import type { Session, TrainRequest } from '../../core/model.ts';
import { countWeights } from '../../core/prepare/sample-weights.ts';
import { computeErrorScale, type LinearInterval } from '../one-row.ts';
import { runMutedTrial } from '../../core/holdout/fold-model.ts';
import { checkCanSplit, fitSplit, type SplitResult } from './fit-split.ts';
import { createInnerSplits } from '../../core/holdout/inner-splits.ts';
import type { RegressionFacts } from './facts.ts';

/** From this many rows on, holding out a fifth gives enough errors. Fewer rows are cross-validated. */
const minHoldoutRows = 1000;

/** The lower and upper error quantiles that enclose `percent` % of the rows. */
function computeErrorQuantiles({ count, at }: OrderStatistics, percent: number): LinearInterval {
  const outside = (1 - percent / 100) / 2;
  // A new row's error is below the k-th smallest of n errors with probability k / (n + 1).
  const below = Math.floor(outside * (count + 1)) - 1;
  return { percent, low: at(below), high: at(count - 1 - below) };
}

/** Trains on all rows, and adds to the model's metadata an interval estimated from held-out rows. */
export async function trainWithInterval<Options extends { readonly exposure?: string | undefined }>(
  session: Session,
  request: TrainRequest<Samples, Options>,
  { train, percent }: { readonly train: Train<Options, RegressionFacts>; readonly percent: number },
): Promise<FitResult<RegressionFacts>> {
  const { data, options, randomState } = request;
  checkInterval({ ...options, interval: percent, task: 'regression' });
  checkCanSplit(session, data, msg`--interval`);
  const size = data.rows >= minHoldoutRows ? { share: 0.2 } : { folds: Math.min(5, data.rows) };
  const splits = createInnerSplits(session.host.arena, data, { ...size, randomState });
  const errors: number[] = [];
  const counts = countWeights(session.host.arena, data);
  const use = ({ truth, predictions: { values, loss } }: SplitResult) =>
    Float64Array.from(
      values,
      (value, row) => (truth[row]! - value) / computeErrorScale(loss, value),
    );
  for (const [fold, split] of splits.entries()) {
    const fitFold = (own: Session) => fitSplit(own, { request, train }, { split, use });
    for (const error of await runMutedTrial(session, `interval ${fold}`, fitFold))
      errors.push(error);
  }
  const fitResult = await train(session, request);
  const weights =
    counts && splits.flatMap(({ holdout }) => Array.from(holdout, (row) => counts[row]!));
  const interval = computeErrorQuantiles(sortWeighted(errors, weights), percent);
  return { ...fitResult, facts: { ...fitResult.facts, interval } };
}
