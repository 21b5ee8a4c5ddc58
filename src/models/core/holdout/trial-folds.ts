// Early stopping on a small table. A fifth of its rows is too few to find the best step, so the trial is repeated on further
// folds, and their validation curves are averaged.
import { maxBy, minBy, sumBy, upTo } from '../../../base/lists.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session, TrainRequest } from '../model.ts';
import { getReplayed } from '../settings/settings.ts';
import { countEntries } from '../train/run.ts';
import { chooseStep, type ValidatedStep } from './early-stopping.ts';
import { countDependentUnits } from './inner-splits.ts';

const maxFolds = 5;
/** The share of the rows that a trial holds out. */
export const trialShare = 1 / maxFolds;
/** Folds are added until this many rows are validated. */
const minValidationRows = 200;
/** No fold is added once they have read this many values, so that a trial takes no more than seconds. */
const maxFoldValues = 2e6;

/** The mean loss of a fold's rows after 0, 1, 2, … steps; NaN where it is unknown. `errors`: see `ValidatedStep`. */
export type ValidationCurve = {
  readonly losses: readonly number[];
  readonly errors?: readonly number[];
  readonly rows: number;
};

/** The number of folds to validate on. With times, only the last period is a fair test. All hosts must call this. */
export async function countTrialFolds(
  session: Session,
  { data, ...request }: Pick<TrainRequest<Samples>, 'data' | 'replayed'>,
): Promise<number> {
  const needed = Math.ceil(minValidationRows / (trialShare * data.rows));
  if (needed === 1 || data.times || getReplayed(request, 'crossValidates') === false) return 1;
  const units = (await countDependentUnits(session, data)) ?? data.rows;
  if (data.spill !== undefined || units < maxFolds) return 1;
  return Math.min(maxFolds, needed, Math.ceil(maxFoldValues / (countEntries(data) || 1)));
}

/** The loss of a fold that has stopped goes on rising as it has since its best step. */
export function readLoss({ losses }: ValidationCurve, steps: number): number {
  const last = losses.length - 1;
  if (steps <= last) return losses[steps]!;
  const best = losses.indexOf(minBy(losses.filter((loss) => !Number.isNaN(loss))));
  const slope = best < last ? (losses[last]! - losses[best]!) / (last - best) : 0;
  return losses[last]! + slope * (steps - last);
}

/** The best number of steps by the mean curves of the folds, and its loss. */
export function findBestStep(curves: readonly ValidationCurve[]) {
  const total = sumBy(curves, ({ rows }) => rows);
  const average = (step: number, name: 'losses' | 'errors') =>
    sumBy(curves, ({ rows, [name]: losses = [NaN] }) => rows * readLoss({ losses, rows }, step)) /
    total;
  let byLoss: ValidatedStep = { step: 1, loss: Infinity };
  let byError: ValidatedStep | undefined;
  for (const step of upTo(maxBy(curves, ({ losses }) => losses.length))) {
    const now = { step, loss: average(step, 'losses'), error: average(step, 'errors') };
    if (now.loss < byLoss.loss) byLoss = now;
    if (now.error < (byError?.error ?? Infinity)) byError = now;
  }
  const { step: steps, loss } = chooseStep(byLoss, byError);
  return { steps, loss };
}
