// The rule for the winner of a trial: the lowest validation loss wins, and a tie goes to the earlier candidate. A costly
// candidate must be better by more than chance.
import { sumBy } from '../../../base/lists.ts';

/** The validation loss of a candidate. */
export type Score = {
  readonly loss: number;
  /** The number of validation rows. Folds are averaged by it. Default 1. */
  readonly rows?: number;
  /** The terms of `loss`, one for each row. They let candidates be compared row by row. */
  readonly rowLosses?: readonly number[];
};

/** The lead that a costly candidate needs, in standard errors. */
const significance = 2;

/**
 * How much lower the loss of `candidate` is than that of `reference`, in standard errors. The row that gains most is left
 * out: one outlier would favour any setting that ignores its column. A loss without rows is taken for a mean squared error.
 */
export function measureGain(candidate: Score, reference: Score): number {
  const [after, before] = [candidate.rowLosses, reference.rowLosses];
  if (after === undefined || before === undefined) {
    const gain = reference.loss - candidate.loss;
    return gain && gain / (Math.abs(reference.loss) * Math.sqrt(2 / (reference.rows ?? 1)));
  }
  const gains = before.map((loss, i) => loss - after[i]!);
  gains.splice(
    gains.reduce((top, gain, i) => (gain > gains[top]! ? i : top), 0),
    1,
  );
  const total = sumBy(gains);
  return total && total / Math.sqrt(sumBy(gains, (gain) => (gain - total / gains.length) ** 2));
}

/** True if `candidate` replaces the best one so far. Any loss beats one that is not finite. */
export const isBetter = (candidate: Score, best: Score, isCostly = false): boolean =>
  Number.isFinite(best.loss)
    ? measureGain(candidate, best) > (isCostly ? significance : 0)
    : candidate.loss < best.loss || Number.isNaN(best.loss);

/** The mean of the folds' losses. */
export function averageFolds(folds: readonly Score[]): Score {
  const rows = sumBy(folds, (fold) => fold.rows ?? 1);
  return { loss: sumBy(folds, (fold) => fold.loss * (fold.rows ?? 1)) / rows, rows };
}
