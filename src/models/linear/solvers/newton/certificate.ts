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
import type { Step } from '../../shared/steps.ts';
import { cell, isMargin, shapeOf, type Phases } from './layout.ts';
import { evaluate, goOn, valueAt } from './point.ts';
import { largestCell, sumCell } from '../../shared/sums.ts';
import { penalties, type Found, type Solver } from './state.ts';
import { interceptsOf, largest, over } from './vectors.ts';

type Balanced = {
  /** `steps` compute −v of the balanced duals. `vector` names where the result is. */
  readonly steps: readonly Step[];
  readonly vector: 'g' | 'curved';
  /** The factor by which the heavier class is scaled down. */
  readonly factor: number;
  /** True if the scaled class is the second one. For other losses, that means the rows with negative slopes. */
  readonly isSecond: boolean;
};

function balanced({ ctx, v }: Solver): Balanced {
  const { arena, options } = ctx;
  const { last } = shapeOf(ctx);
  const off = options.intercept ? arena.f64[v.g / 8 + last]! : 0;
  if (off === 0) return { steps: [], vector: 'g', factor: 1, isSecond: false };
  const mass1 = -arena.f64[v.positive / 8 + last]!;
  const mass0 = mass1 + off;
  const isSecond = mass1 > mass0;
  const factor = Math.min(mass1, mass0) / Math.max(mass1, mass0);
  // s (g₀ + g₁) + (1 − s) g₀, or the same with g₁: scales down the heavier class.
  const shrink: readonly Step[] = isSecond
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
function entropyOf({ ctx }: Solver, { factor, isSecond }: Balanced): number {
  const all = sumCell(ctx, cell.entropy);
  if (ctx.options.loss === undefined) return factor * all;
  const scaled = (whole: number, below: number) =>
    isSecond ? sumCell(ctx, below) : sumCell(ctx, whole) - sumCell(ctx, below);
  // H of a squared margin loss is a parabola: H(s a) = s H(a) + s (1 − s) loss.
  const bulge = isMargin(ctx.options.loss) ? factor * scaled(cell.loss, cell.lossBelow) : 0;
  return all - (1 - factor) * (scaled(cell.entropy, cell.entropyBelow) - bulge);
}

const spanOf = (values: ArrayLike<number>): number =>
  Math.max(...Array.from(values)) - Math.min(...Array.from(values));

/**
 * For a softmax: an upper bound on u, the distance of n F(w) from the optimum. Let r be the largest difference between
 * two scores of a row, without intercepts, and r* its value at the optimum. The optimal intercepts differ by at most
 * odds + r*, where odds is the largest log ratio of class weights, or a class would get too much probability. The
 * step V from W to the optimum has l2/2 ‖V‖² ≤ u, and r* ≤ r + √2 ‖x‖ ‖V‖. So u is at most the root of
 *
 *   u = ‖G + l2 W‖²/2 l2 + ε·b + ‖ε‖₁/2 (odds + r) + ‖ε‖₁ ‖x‖ √(u / l2)
 */
function* distanceOf(solver: Solver): Phases<number> {
  const { ctx, v, logs } = solver;
  const { l2 } = penalties(solver);
  const [squares = 0] = yield* over(
    ctx,
    ['copy', 'g', 'curved'],
    ['f64_axpy', 'columns', l2, 'w', 'curved'],
    ['f64_dot', 'columns', 'curved', 'curved'],
  );
  if (!ctx.options.intercept) return squares / (2 * l2);
  const off = interceptsOf(ctx, v.g);
  const intercepts = interceptsOf(ctx, v.w).subarray(0, ctx.options.classes);
  const size = off.reduce((sum, value) => sum + Math.abs(value), 0);
  const pull = off.reduce((sum, value, k) => sum + value * (intercepts[k] ?? 0), 0);
  const range = largestCell(ctx, cell.range) + spanOf(intercepts) + spanOf(logs);
  const fixed = squares / (2 * l2) + pull + (size / 2) * range;
  const rising = (size * largestCell(ctx, cell.longest)) / Math.sqrt(l2);
  return ((rising + Math.sqrt(rising ** 2 + 4 * fixed)) / 2) ** 2;
}

/** n D of the duals at w. */
function* dualAt(solver: Solver): Phases<number> {
  const { ctx } = solver;
  const { l1, l2 } = penalties(solver);
  if (ctx.options.classes !== undefined) {
    return valueAt(solver) - (yield* distanceOf(solver));
  }
  const own = balanced(solver);
  const { steps, vector } = own;
  const entropy = entropyOf(solver, own);
  if (l2 > 0) {
    const [excess = 0] = yield* over(ctx, ...steps, ['f64_excess_squares', 'columns', l1, vector]);
    return entropy - excess / (2 * l2);
  }
  const most = yield* largest(ctx, vector, ...steps);
  return most > l1 ? (entropy * l1) / most : entropy;
}

/** The objective at w and its duality gap, both times n. */
export function* gapAt(solver: Solver): Phases<{ readonly value: number; readonly gap: number }> {
  const value = valueAt(solver);
  return { value, gap: Math.max(0, value - (yield* dualAt(solver))) };
}

/** Rounds w to f32, as it will be saved, and returns the objective and gap of the rounded weights. */
export function* round(solver: Solver): Phases<Found> {
  const { ctx, state } = solver;
  const { n } = shapeOf(ctx);
  // Compute the dual before rounding w. With L2, a column of large values would amplify the rounding errors in the
  // dual by the square of its scale.
  const dual = yield* dualAt(solver);
  if (ctx.options.classes !== undefined) {
    yield* evaluate(solver, ['weights_round', 'all', 'w', 'w']);
    const value = valueAt(solver);
    return {
      lambda: state.lambdas[0]!,
      objective: value / n,
      gap: Math.max(0, value - dual) / n,
      nonzeros: 0,
    };
  }
  const [moved = 0] = yield* over(
    ctx,
    ['clear', 'direction'],
    ['f64_round_step', 'all', 'w', 'direction'],
    ['f64_sum_abs', 'all', 'direction'],
  );
  if (moved > 0) yield* goOn(solver);
  const value = valueAt(solver);
  const [nonzeros = 0] = yield* over(ctx, ['lasso_support', 'columns', 'w', 'search']);
  return {
    lambda: state.lambdas[state.found.length]!,
    objective: value / n,
    gap: Math.max(0, value - dual) / n,
    nonzeros,
  };
}
