// The decision threshold for two classes: the minimum probability at which a row is assigned to the positive class.
// It is 0.5 unless one kind of mistake costs more than the other.
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { splitScoresByClass, type PredictedRows } from './classes.ts';
import { sweepThresholds } from './ranking.ts';
import { choosePositiveClass, type OperatingPoint } from './positive-class.ts';
import { summarizeWeights } from './weights.ts';

/** Costs of a missed row and of a false alarm, in any unit. */
export type Costs = { readonly missed: number; readonly falseAlarm: number };

/** A threshold between two classes, or the costs to compute one from. */
export type ThresholdSpec = {
  /** The positive class. Default: the choice of `choosePositiveClass`. */
  readonly label?: string;
  readonly threshold?: number;
  readonly costs?: Costs;
};

/** The class of each row by its probabilities. */
export function applyThreshold(
  classes: readonly string[],
  probabilities: ArrayLike<number>,
  { label, threshold }: OperatingPoint,
): Int32Array {
  const positiveClass = classes.indexOf(label);
  return Int32Array.from({ length: probabilities.length / 2 }, (_, row) =>
    probabilities[2 * row + positiveClass]! >= threshold ? positiveClass : 1 - positiveClass,
  );
}

/** Rounds to 4 digits, or more if the result would be 1: a threshold of 1 might never be reached. */
function roundThreshold(p: number): number {
  let digits = 4;
  while (p < 1 && Number(p.toPrecision(digits)) === 1) digits += 1;
  return Number(p.toPrecision(digits));
}

/**
 * The threshold with the lowest cost on these rows, halfway between two adjacent scores. Ties go to the threshold
 * nearest to the optimum for calibrated probabilities.
 */
function findCheapestPoint(
  predicted: PredictedRows,
  point: OperatingPoint,
  costs: Costs,
): OperatingPoint {
  const { label, threshold: exact } = point;
  const sides = splitScoresByClass(predicted, predicted.classes.indexOf(label));
  if (sides === undefined) return point;
  const [positives, negatives] = sides;
  const { total } = summarizeWeights(positives.weights, positives.scores.length);
  const sigmoid = (odds: number) => 1 / (1 + Math.exp(-odds));
  let best = { cost: Infinity, threshold: exact };
  const offer = (cost: number, threshold: number) => {
    const isNearer = Math.abs(threshold - exact) < Math.abs(best.threshold - exact);
    if (cost < best.cost || (cost === best.cost && isNearer)) best = { cost, threshold };
  };
  let above = { share: 1, cost: costs.missed * total };
  for (const { score, positives: hits, negatives: alarms } of sweepThresholds(
    positives,
    negatives,
  )) {
    const p = sigmoid(score);
    offer(above.cost, (above.share + p) / 2);
    const cost = costs.missed * (total - hits) + costs.falseAlarm * alarms;
    above = { share: p, cost };
  }
  offer(above.cost, above.share / 2);
  return { label, threshold: roundThreshold(best.threshold) };
}

/**
 * The operating point with the requested threshold, or the one that is optimal for the costs if probabilities are
 * calibrated.
 */
export function toOperatingPoint(
  classes: readonly string[],
  { label = classes[choosePositiveClass(classes)]!, threshold, costs }: ThresholdSpec,
): OperatingPoint {
  const { falseAlarm, missed } = costs ?? { falseAlarm: 1, missed: 1 };
  return { label, threshold: threshold ?? falseAlarm / (falseAlarm + missed) };
}

/** The operating point for a request. @throws ERR_CONFIG unless the model has exactly two classes */
export function chooseThreshold(predicted: PredictedRows, spec: ThresholdSpec): OperatingPoint {
  const { classes } = predicted;
  if (classes.length !== 2) {
    const rule = msg`--threshold and --cost are for binary classification`;
    throw new SystemError('ERR_CONFIG', msg`${rule}, the model has ${classes.length}`);
  }
  const point = toOperatingPoint(classes, spec);
  if (spec.costs === undefined) return point;
  return findCheapestPoint(predicted, point, spec.costs);
}
