// The decision threshold for two classes: the minimum probability at which a row is assigned to the class of interest.
// It is 0.5 unless one kind of mistake costs more than the other.
import { SystemError } from '../../base/errors.ts';
import { sidesOf, type Judged } from './classes.ts';
import { descend } from './ranking.ts';
import { wantedClass, type OperatingPoint } from './wanted.ts';

/** Costs of a missed row and of a false alarm, in any unit. */
export type Costs = { readonly missed: number; readonly falseAlarm: number };

/** A threshold between two classes, or the costs to compute one from. */
export type Wish = {
  /** The class of interest. Default: the choice of wanted.ts. */
  readonly label?: string;
  readonly threshold?: number;
  readonly costs?: Costs;
};

/** The class of each row by its probabilities. */
export function decide(
  classes: readonly string[],
  probabilities: ArrayLike<number>,
  { label, threshold }: OperatingPoint,
): Int32Array {
  const wanted = classes.indexOf(label);
  return Int32Array.from({ length: probabilities.length / 2 }, (_, row) =>
    probabilities[2 * row + wanted]! >= threshold ? wanted : 1 - wanted,
  );
}

/** Rounds to 4 digits, or more if the result would be 1: a threshold of 1 might never be reached. */
function rounded(share: number): number {
  let digits = 4;
  while (share < 1 && Number(share.toPrecision(digits)) === 1) digits += 1;
  return Number(share.toPrecision(digits));
}

/**
 * The threshold with the lowest cost on these rows, halfway between two adjacent scores. Ties go to the threshold
 * nearest to the optimum for calibrated probabilities.
 */
function cheapestPoint(judged: Judged, point: OperatingPoint, costs: Costs): OperatingPoint {
  const { label, threshold: exact } = point;
  const sides = sidesOf(judged, judged.classes.indexOf(label));
  if (sides === undefined) return point;
  const [positives, negatives] = sides;
  const shareOf = (odds: number) => 1 / (1 + Math.exp(-odds));
  let best = { cost: Infinity, threshold: exact };
  const offer = (cost: number, threshold: number) => {
    const isNearer = Math.abs(threshold - exact) < Math.abs(best.threshold - exact);
    if (cost < best.cost || (cost === best.cost && isNearer)) best = { cost, threshold };
  };
  let above = { share: 1, cost: costs.missed * positives.length };
  for (const { score, positives: found, negatives: alarms } of descend(positives, negatives)) {
    const share = shareOf(score);
    offer(above.cost, (above.share + share) / 2);
    const cost = costs.missed * (positives.length - found) + costs.falseAlarm * alarms;
    above = { share, cost };
  }
  offer(above.cost, above.share / 2);
  return { label, threshold: rounded(best.threshold) };
}

/**
 * The operating point with the requested threshold, or the one that is optimal for the costs if probabilities are
 * calibrated.
 */
export function pointAt(
  classes: readonly string[],
  { label = classes[wantedClass(classes)]!, threshold, costs }: Wish,
): OperatingPoint {
  const { falseAlarm, missed } = costs ?? { falseAlarm: 1, missed: 1 };
  return { label, threshold: threshold ?? falseAlarm / (falseAlarm + missed) };
}

/** The operating point for a request. @throws ERR_CONFIG unless the model has exactly two classes */
export function chooseThreshold(judged: Judged, wish: Wish): OperatingPoint {
  const { classes } = judged;
  if (classes.length !== 2) {
    const rule = '--threshold and --cost decide between two classes';
    throw new SystemError('ERR_CONFIG', `${rule}, the model has ${classes.length}`);
  }
  const point = pointAt(classes, wish);
  if (wish.costs === undefined) return point;
  return cheapestPoint(judged, point, wish.costs);
}
