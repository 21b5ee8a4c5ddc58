// The decision threshold for two classes: the minimum probability at which a row is assigned to the positive class.
// It is 0.5 unless one kind of mistake costs more than the other.
import { singleHostPeers, type Peers } from '../splits/peers.ts';
import { sortScoreLists } from './sort-lists.ts';
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import type { Steps } from '../../base/steps.ts';
import { splitScoresByClass, type PredictedRows } from './classes.ts';
import { sweepSorted } from './ranking.ts';
import { choosePositiveClass, type OperatingPoint } from './positive-class.ts';
import type { SortedScores } from './sorted-scores.ts';

/** Costs of a missed row and of a false alarm, in any unit. */
export type Costs = { readonly missed: number; readonly falseAlarm: number };

/** A threshold between two classes, or the costs to compute one from. */
export type ThresholdSpec = {
  /** The positive class. Default: the choice of `choosePositiveClass`. */
  readonly label?: string;
  readonly threshold?: number;
  readonly costs?: Costs;
};

/** Rounds to 4 digits, or more if the result would be 1: a threshold of 1 might never be reached. */
function roundThreshold(p: number): number {
  let digits = 4;
  while (p < 1 && Number(p.toPrecision(digits)) === 1) digits += 1;
  return Number(p.toPrecision(digits));
}

type CostedThreshold = Readonly<Record<'cost' | 'threshold', number>>;

/** A score as a probability, and the cost if its rows and all higher ones are called positive. */
type CostedScore = Readonly<Record<'share' | 'cost', number>>;

const sigmoid = (odds: number) => 1 / (1 + Math.exp(-odds));

/**
 * The threshold with the lowest cost on the rows of all hosts, halfway between two adjacent scores. Ties go to the
 * threshold nearest to the optimum for calibrated probabilities, and then to the higher one.
 */
function* findCheapestPoint(
  peers: Peers,
  predicted: PredictedRows,
  { point, costs }: { readonly point: OperatingPoint; readonly costs: Costs },
): Steps<OperatingPoint> {
  const { label, threshold: exact } = point;
  const sides = splitScoresByClass(predicted, predicted.classes.indexOf(label));
  if (sides === undefined) return point;
  const [positives, negatives] = (yield* sortScoreLists(peers, [sides]))[0] as [
    SortedScores,
    SortedScores,
  ];
  const computeCost = (hits: number, alarms: number) =>
    costs.missed * (positives.total - hits) + costs.falseAlarm * alarms;
  const pickCheaper = (best: CostedThreshold, other: CostedThreshold) => {
    const isNearer = Math.abs(other.threshold - exact) < Math.abs(best.threshold - exact);
    return other.cost < best.cost || (other.cost === best.cost && isNearer) ? other : best;
  };
  const cutBelow = (above: CostedScore, share: number) => ({
    cost: above.cost,
    threshold: (above.share + share) / 2,
  });
  // Each host sweeps its range of the scores. The thresholds between the ranges follow when all are gathered.
  const none = { cost: Infinity, threshold: exact };
  let range: { top: number; low: CostedScore; best: CostedThreshold } | undefined;
  for (const step of sweepSorted(positives, negatives)) {
    const low = { share: sigmoid(step.score), cost: computeCost(step.positives, step.negatives) };
    if (range === undefined) range = { top: low.share, low, best: none };
    else [range.best, range.low] = [pickCheaper(range.best, cutBelow(range.low, low.share)), low];
  }
  let [best, above] = [none, { share: 1, cost: computeCost(0, 0) }];
  for (const host of (yield* peers.gather(range)).toReversed()) {
    if (host === undefined) continue;
    best = [cutBelow(above, host.top), host.best].reduce(pickCheaper, best);
    above = host.low;
  }
  return { label, threshold: roundThreshold(pickCheaper(best, cutBelow(above, 0)).threshold) };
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
export function* chooseThreshold(
  predicted: PredictedRows,
  spec: ThresholdSpec,
  peers: Peers = singleHostPeers,
): Steps<OperatingPoint> {
  const { classes } = predicted;
  if (classes.length !== 2) {
    const rule = msg`--threshold and --cost are for binary classification`;
    throw new SystemError('ERR_CONFIG', msg`${rule}, the model has ${classes.length}`);
  }
  const point = toOperatingPoint(classes, spec);
  if (spec.costs === undefined) return point;
  return yield* findCheapestPoint(peers, predicted, { point, costs: spec.costs });
}
