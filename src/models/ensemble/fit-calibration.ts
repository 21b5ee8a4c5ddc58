// Fits the curves that map a classifier's scores to probabilities, one class against the rest.
//
//   sigmoid    Platt 1999, "Probabilistic outputs for support vector machines": logistic regression on smoothed labels
//   isotonic   Zadrozny and Elkan 2002, "Transforming classifier scores into accurate multiclass probability estimates"
import { upTo } from '../../base/lists.ts';
import { cellCost, forEachInSteps, type Steps } from '../../base/steps.ts';
import { sortListInSteps } from '../../base/sort-in-steps.ts';
import {
  hasOutput,
  isEnsemble,
  type Calibration,
  type CalibrationCurve,
  type EnsembleFacts,
  type ModelWith,
} from './stored.ts';
import { isInFamily } from '../traits/families.ts';

/** Held-out rows of positive weight. `hits`: 1 for a row of the class, else 0. */
type ScoredRows = Readonly<Record<'scores' | 'hits' | 'weights', ArrayLike<number>>>;

const MAX_NEWTON_STEPS = 100;
const MAX_HALVINGS = 40;
/** Newton's method stops when a step promises less than this gain in the mean loss. */
const LOSS_TOLERANCE = 1e-14;
/** Keeps the Hessian invertible if all scores are equal. */
const RIDGE = 1e-12;
/** A log likelihood may be infinite, which a card cannot hold. */
const MAX_SCORE = 1e30;

/** The scores in standard units, the smoothed labels, and weights that sum to 1. */
function* prepareSigmoid({ scores, hits, weights }: ScoredRows) {
  const { length } = scores;
  let [total, positives, mean, variance] = [0, 0, 0, 0];
  yield* forEachInSteps(length, cellCost, (row) => {
    const [weight, distance] = [weights[row]!, scores[row]! - mean];
    total += weight;
    positives += weight * hits[row]!;
    mean += (weight * distance) / total;
    variance += weight * distance * (scores[row]! - mean);
  });
  const deviation = Math.sqrt(variance / total) || 1;
  const targets = [1 / (total - positives + 2), (positives + 1) / (positives + 2)];
  /** The mean loss, its gradient and its Hessian at a slope and an intercept. */
  function* measure(a: number, b: number) {
    const sums = { loss: 0, a: 0, b: 0, aa: RIDGE, ab: 0, bb: RIDGE };
    yield* forEachInSteps(length, 4 * cellCost, (row) => {
      const [x, weight] = [(scores[row]! - mean) / deviation, weights[row]! / total];
      const [z, target] = [a * x + b, targets[hits[row]!]!];
      const p = 1 / (1 + Math.exp(-z));
      const [slope, curvature] = [weight * (p - target), weight * p * (1 - p)];
      sums.loss += weight * (Math.max(z, 0) + Math.log1p(Math.exp(-Math.abs(z))) - target * z);
      sums.a += slope * x;
      sums.b += slope;
      sums.aa += curvature * x * x;
      sums.ab += curvature * x;
      sums.bb += curvature;
    });
    return sums;
  }
  return { mean, deviation, measure, prior: Math.log((positives + 1) / (total - positives + 1)) };
}

function* fitSigmoid(rows: ScoredRows): Steps<CalibrationCurve> {
  const { mean, deviation, measure, prior } = yield* prepareSigmoid(rows);
  let [a, b] = [0, prior];
  let at = yield* measure(a, b);
  for (let step = 0; step < MAX_NEWTON_STEPS; step++) {
    const determinant = at.aa * at.bb - at.ab ** 2;
    const da = (at.ab * at.b - at.bb * at.a) / determinant;
    const db = (at.ab * at.a - at.aa * at.b) / determinant;
    if (!(-(at.a * da + at.b * db) > LOSS_TOLERANCE)) break;
    let [length, next] = [1, yield* measure(a + da, b + db)];
    for (let halvings = 0; !(next.loss < at.loss) && halvings < MAX_HALVINGS; halvings++) {
      length /= 2;
      next = yield* measure(a + length * da, b + length * db);
    }
    if (!(next.loss < at.loss)) break;
    [a, b, at] = [a + length * da, b + length * db, next];
  }
  return { slope: a / deviation, intercept: b - (a * mean) / deviation };
}

/** Rows with scores from `low` to `high`. `hits` and `weight` are their sums. */
type Pool = { low: number; high: number; hits: number; weight: number };

/** Pools adjacent violators. The curve is flat within a pool, and linear between two. */
function* fitIsotonic({ scores, hits, weights }: ScoredRows): Steps<CalibrationCurve> {
  const order = yield* sortListInSteps(upTo(scores.length), (a, b) => scores[a]! - scores[b]!);
  const pools: Pool[] = [];
  let tied: Pool | undefined;
  yield* forEachInSteps(order.length, cellCost, (i) => {
    const [row, score] = [order[i]!, scores[order[i]!]!];
    const pool = (tied ??= { low: score, high: score, hits: 0, weight: 0 });
    pool.hits += weights[row]! * hits[row]!;
    pool.weight += weights[row]!;
    if (scores[order[i + 1]!] === score) return;
    tied = undefined;
    while (
      pools.length > 0 &&
      pools.at(-1)!.hits * pool.weight >= pool.hits * pools.at(-1)!.weight
    ) {
      const lower = pools.pop()!;
      pool.low = lower.low;
      pool.hits += lower.hits;
      pool.weight += lower.weight;
    }
    pools.push(pool);
  });
  const points = pools.flatMap((pool) =>
    [...new Set([pool.low, pool.high])].map((x) => ({ x, y: pool.hits / pool.weight })),
  );
  return { x: points.map(({ x }) => x), y: points.map(({ y }) => y) };
}

export const calibrationMethods = ['sigmoid', 'isotonic'] as const;

/**
 * Rows of positive weight that a classifier has not been trained on. `columns`: its output for each. `targets`: the index
 * of each row's class among the classifier's, or −1.
 */
type HeldOutRows = {
  readonly columns: readonly ArrayLike<number>[];
  readonly targets: ArrayLike<number>;
  readonly weights: ArrayLike<number>;
};

/** A curve for each column of the output. A single column is that of the second of two classes. */
export function* fitCurves(
  method: (typeof calibrationMethods)[number],
  { columns, targets, weights }: HeldOutRows,
): Steps<CalibrationCurve[]> {
  const [rows, width] = [columns.length, columns[0]!.length];
  const [scores, hits] = [new Float32Array(rows), new Uint8Array(rows)];
  const curves: CalibrationCurve[] = [];
  for (let k = 0; k < width; k++) {
    yield* forEachInSteps(rows, cellCost, (row) => {
      scores[row] = Math.max(-MAX_SCORE, Math.min(MAX_SCORE, columns[row]![k]!));
      hits[row] = Number(targets[row] === (width === 1 ? 1 : k));
    });
    curves.push(
      yield* (method === 'sigmoid' ? fitSigmoid : fitIsotonic)({ scores, hits, weights }),
    );
  }
  return curves;
}

/** The output that is calibrated: the decision function, or else the probabilities. Undefined if there is neither. */
export function chooseCalibratedOutput(
  saved: Omit<ModelWith<never>, 'tensors'>,
): Calibration['output'] | undefined {
  const { combiner, members } = saved.facts as EnsembleFacts;
  if (isEnsemble(saved) && combiner === 'final') return chooseCalibratedOutput(members.at(-1)!);
  // The scores of these models have an arbitrary level in each row, so one class's score says little by itself.
  const isUnanchored = isInFamily(saved, 'bayes', 'network');
  if (hasOutput(saved, 'scores') && !isUnanchored) return 'scores';
  return hasOutput(saved, 'probabilities') ? 'probabilities' : undefined;
}
