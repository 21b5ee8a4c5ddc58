// The certificate: a feasible dual point bounds the distance of the objective from the optimum.
//
//   D(a) = Σ c_i H(a_i) − 1/(2 l2) Σ_j max(0, |v_j| − l1)²,   v = Σ c_i y_i a_i x_i,  a_i ∈ [0, 1]
//
// H is the entropy −a ln a − (1 − a) ln(1 − a), and a = σ(−y z), for which v is minus the gradient of the loss.
// Without l2 (lasso's penalty alone) all |v_j| must be at most l1; with an intercept Σ c_i y_i a_i has to be 0.
// The duals are made feasible by scaling each class with a factor s ≤ 1. Then H(s a) ≥ s H(a), because H is concave and
// H(0) = 0. That also holds for the losses of assembly/logistic/losses.ts, whose H is inf_z f(z) − u z for slopes u.
//
// A softmax has D(α) = Σ c_i H(α_i) − ‖G‖²/2 l2 at its probabilities α, with the gradient G, so that n F − D is
// ‖G + l2 W‖²/2 l2 + ε·b. Here b are the intercepts, and ε = Σ c_i (α_i − e_y) are per-class sums, which are 0 at the
// optimal b. Any remaining ε is bounded using the largest intercepts that the optimum can have.
import type { VectorOp } from '../../shared/vector-ops.ts';
import { cell, isMarginLoss, getShape, type Phases } from './layout.ts';
import { evaluatePoint, takeFullStep, computeObjective } from './point.ts';
import { maxCell, sumCell } from '../../shared/sums.ts';
import { getPenalties, type Solution, type Solver } from './state.ts';
import { viewIntercepts, computeMaxAbs, applyOps } from './vectors.ts';

type BalancedDuals = {
  /** `steps` compute −v of the balanced duals. `vector` names where the result is. */
  readonly steps: readonly VectorOp[];
  readonly vector: 'g' | 'curved';
  /** The factor by which the heavier class is scaled down. */
  readonly factor: number;
  /** True if the scaled class is the second one. For other losses, that means the rows with negative slopes. */
  readonly isSecond: boolean;
};

function balanceDuals({ ctx, v }: Solver): BalancedDuals {
  const { arena, options } = ctx;
  const { last } = getShape(ctx);
  const imbalance = options.intercept ? arena.f64[v.g / 8 + last]! : 0;
  if (imbalance === 0) return { steps: [], vector: 'g', factor: 1, isSecond: false };
  const mass1 = -arena.f64[v.positive / 8 + last]!;
  const mass0 = mass1 + imbalance;
  const isSecond = mass1 > mass0;
  const factor = Math.min(mass1, mass0) / Math.max(mass1, mass0);
  // s (g₀ + g₁) + (1 − s) g₀, or the same with g₁: scales down the heavier class.
  const shrink: readonly VectorOp[] = isSecond
    ? [['f64_axpy', 'all', factor - 1, 'positive', 'curved']]
    : [
        ['f64_axpy', 'all', factor - 1, 'g', 'curved'],
        ['f64_axpy', 'all', 1 - factor, 'positive', 'curved'],
      ];
  return { steps: [['copy', 'g', 'curved'], ...shrink], vector: 'curved', factor, isSecond };
}

/**
 * A lower bound on Σ c H(a) of the balanced duals. Entropies are never negative, so the factor can safely be applied to
 * the whole sum. With other losses the terms can be negative, so it is applied only to the scaled class.
 */
function boundEntropy({ ctx }: Solver, { factor, isSecond }: BalancedDuals): number {
  const total = sumCell(ctx, cell.entropy);
  if (ctx.options.loss === undefined) return factor * total;
  const scaled = (totalCell: number, belowCell: number) =>
    isSecond ? sumCell(ctx, belowCell) : sumCell(ctx, totalCell) - sumCell(ctx, belowCell);
  // H of a squared margin loss is a parabola: H(s a) = s H(a) + s (1 − s) loss.
  const quadraticTerm = isMarginLoss(ctx.options.loss)
    ? factor * scaled(cell.loss, cell.lossBelow)
    : 0;
  return total - (1 - factor) * (scaled(cell.entropy, cell.entropyBelow) - quadraticTerm);
}

const computeRange = (values: ArrayLike<number>): number =>
  Math.max(...Array.from(values)) - Math.min(...Array.from(values));

/**
 * For a softmax: an upper bound on u, the distance of n F(w) from the optimum. Let r be the largest difference between
 * two scores of a row, without intercepts, and r* its value at the optimum. The optimal intercepts differ by at most
 * odds + r*, where odds is the largest log ratio of class weights, or a class would get too much probability. The
 * step V from W to the optimum has l2/2 ‖V‖² ≤ u, and r* ≤ r + √2 ‖x‖ ‖V‖. So u is at most the root of
 *
 *   u = ‖G + l2 W‖²/2 l2 + ε·b + ‖ε‖₁/2 (odds + r) + ‖ε‖₁ ‖x‖ √(u / l2)
 */
function* boundSoftmaxGap(solver: Solver): Phases<number> {
  const { ctx, v, logs } = solver;
  const { l2 } = getPenalties(solver);
  const [squares = 0] = yield* applyOps(
    ctx,
    ['copy', 'g', 'curved'],
    ['f64_axpy', 'columns', l2, 'w', 'curved'],
    ['f64_dot', 'columns', 'curved', 'curved'],
  );
  if (!ctx.options.intercept) return squares / (2 * l2);
  const imbalance = viewIntercepts(ctx, v.g);
  const intercepts = viewIntercepts(ctx, v.w).subarray(0, ctx.options.classes);
  const size = imbalance.reduce((sum, value) => sum + Math.abs(value), 0);
  const pull = imbalance.reduce((sum, value, k) => sum + value * (intercepts[k] ?? 0), 0);
  const range = maxCell(ctx, cell.range) + computeRange(intercepts) + computeRange(logs);
  const fixed = squares / (2 * l2) + pull + (size / 2) * range;
  const rising = (size * maxCell(ctx, cell.maxNorm)) / Math.sqrt(l2);
  return ((rising + Math.sqrt(rising ** 2 + 4 * fixed)) / 2) ** 2;
}

/** n D of the duals at w. */
function* computeDual(solver: Solver): Phases<number> {
  const { ctx } = solver;
  const { l1, l2 } = getPenalties(solver);
  if (ctx.options.classes !== undefined) {
    return computeObjective(solver) - (yield* boundSoftmaxGap(solver));
  }
  const duals = balanceDuals(solver);
  const { steps, vector } = duals;
  const entropy = boundEntropy(solver, duals);
  if (l2 > 0) {
    const [excess = 0] = yield* applyOps(ctx, ...steps, [
      'f64_excess_squares',
      'columns',
      l1,
      vector,
    ]);
    return entropy - excess / (2 * l2);
  }
  const maxGradient = yield* computeMaxAbs(ctx, vector, ...steps);
  return maxGradient > l1 ? (entropy * l1) / maxGradient : entropy;
}

/** The objective at w and its duality gap, both times n. */
export function* computeGap(
  solver: Solver,
): Phases<{ readonly value: number; readonly gap: number }> {
  const value = computeObjective(solver);
  return { value, gap: Math.max(0, value - (yield* computeDual(solver))) };
}

/** Rounds w to f32, as it will be saved, and returns the objective and gap of the rounded weights. */
export function* roundWeights(solver: Solver): Phases<Solution> {
  const { ctx, state } = solver;
  const { n } = getShape(ctx);
  // Compute the dual before rounding w. With L2, a column of large values would amplify the rounding errors in the
  // dual by the square of its scale.
  const dual = yield* computeDual(solver);
  if (ctx.options.classes !== undefined) {
    yield* evaluatePoint(solver, ['weights_round', 'all', 'w', 'w']);
    const value = computeObjective(solver);
    return {
      lambda: state.lambdas[0]!,
      objective: value / n,
      gap: Math.max(0, value - dual) / n,
      nonzeros: 0,
    };
  }
  const [moved = 0] = yield* applyOps(
    ctx,
    ['clear', 'direction'],
    ['f64_round_step', 'all', 'w', 'direction'],
    ['f64_sum_abs', 'all', 'direction'],
  );
  if (moved > 0) yield* takeFullStep(solver);
  const value = computeObjective(solver);
  const [nonzeros = 0] = yield* applyOps(ctx, ['lasso_support', 'columns', 'w', 'search']);
  return {
    lambda: state.lambdas[state.found.length]!,
    objective: value / n,
    gap: Math.max(0, value - dual) / n,
    nonzeros,
  };
}
