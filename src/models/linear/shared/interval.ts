// Prediction intervals for linear regression models, from the errors on held-out rows (split conformal prediction,
// Lei et al. 2018). For counts and amounts, each error is divided by its expected spread, which grows with the mean.
import { sortWeighted, type OrderStatistics } from '../../../base/weighted-quantile.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { crossSplits, holdBack } from '../../metrics/splits.ts';
import { checkInterval } from '../../core/number-loss.ts';
import type { Learnt, Train } from '../../core/learnt.ts';
import type { Session, TrainRequest } from '../../core/model.ts';
import { countWeights } from '../../core/weighing.ts';
import { spreadAt, type LineInterval } from '../one-row.ts';
import { checkParts, tryPart } from './parts.ts';

/** From this many rows on, holding out a fifth gives enough errors. Fewer rows are cross-validated. */
const manyRows = 1000;

/** The lower and upper error quantiles that enclose `percent` % of the rows. */
function endsOf({ count, at }: OrderStatistics, percent: number): LineInterval {
  const outside = (1 - percent / 100) / 2;
  // A new row's error is below the k-th smallest of n errors with probability k / (n + 1).
  const below = Math.floor(outside * (count + 1)) - 1;
  return { percent, low: at(below), high: at(count - 1 - below) };
}

/** Trains on all rows, and adds to the model's facts an interval estimated from held-out rows. */
export async function trainWithInterval<Options extends { readonly exposure?: string | undefined }>(
  session: Session,
  request: TrainRequest<Samples, Options>,
  { train, percent }: { readonly train: Train<Options>; readonly percent: number },
): Promise<Learnt> {
  const { data, options, seed } = request;
  checkInterval({ ...options, interval: percent, task: 'regression' });
  checkParts(session, data, '--interval');
  const facts = { rows: data.rows };
  const splits =
    data.rows >= manyRows
      ? [holdBack(facts, { share: 0.2, seed })]
      : crossSplits(facts, { folds: Math.min(5, data.rows), seed });
  const errors: number[] = [];
  const counts = countWeights(session.host.arena, data);
  for (const split of splits) {
    await tryPart(
      session,
      { request, train },
      {
        split,
        use({ truth, found: { values, loss } }) {
          values.forEach((value, row) => {
            errors.push((truth[row]! - value) / spreadAt(loss, value));
          });
        },
      },
    );
  }
  const learnt = await train(session, request);
  const weights = counts && splits.flatMap(({ held }) => Array.from(held, (row) => counts[row]!));
  const interval = endsOf(sortWeighted(errors, weights), percent);
  return { ...learnt, facts: { ...learnt.facts, interval } };
}
