// The duality gap of a problem, for weights w and duals β that imply the weights u.
//
//   gap = Σ_i gap_i(β_i, w) + l2/2 ‖w − u‖²          if Σ β = 0, or there is no intercept
//
// Otherwise the gap is that of feasible duals: those of the heavier sign, scaled by 1 − t. gap_i is convex in β_i and
// equals the row's loss at 0, so the first term grows by at most t Σ loss_i; u moves by at most t Σ |β_i| ‖x_i‖ / l2.
// Several classes have no such scaling. Their gap gets ‖Σ β‖₁, which covers intercepts within 1 of their optimum.
import { sumBy } from '../../../../base/lists.ts';
import type { TaskSteps } from '../../../core/solver/solver.ts';
import { computePenalty, viewWeights, type Driver } from './layout.ts';
import { shortenLocalSteps } from './replicated.ts';
import type { ProblemState } from './state.ts';
import { gatherWeights, keepWeights, sumRows } from './tasks.ts';

/** Allows for the rounding errors that u accumulates in f32. They enter the gap squared. */
export const minRelativeGap = 1e-8;

/** The gap besides the rows' terms. `loss`, `norm`: Σ loss_i and Σ |β_i| ‖x_i‖ of the heavier sign, over its Σ |β_i|. */
export function computeCoupling(
  { shape: { l2, classes } }: Driver,
  { cursor, distance }: ProblemState,
  { loss, norm }: Readonly<Record<'loss' | 'norm', number>>,
): number {
  const imbalance = sumBy(cursor.imbalance, Math.abs);
  if (classes > 1 || imbalance === 0) return imbalance + (l2 / 2) * distance ** 2;
  return imbalance * loss + (l2 / 2) * (distance + (imbalance * norm) / l2) ** 2;
}

/** Measures the objective, and keeps the weights if they are the best so far. `atZero`: weights of 0 instead. */
export function* measurePrimal(ctx: Driver, problems: readonly ProblemState[], atZero = false) {
  if (problems.length === 0) return [];
  const all = problems.map(({ cursor: { problem, limit } }) => ({ problem, limit, atZero }));
  yield* gatherWeights(ctx);
  const measured = (yield* sumRows(ctx, all)).map((sums, i) => {
    const penalty = atZero ? 0 : computePenalty(ctx, viewWeights(ctx, all[i]!.problem));
    return { ...sums, state: problems[i]!, primal: sums.loss + penalty };
  });
  const improved = measured.filter(({ primal, state }) => primal < state.primal);
  for (const { state, primal, wrong } of improved) Object.assign(state, { primal, wrong });
  yield* keepWeights(ctx, { atZero, problems: improved.map(({ state }) => state.cursor.problem) });
  return measured;
}

/** An inset adds at most inset · Σ |β| to the gap, and may use a quarter of the tolerance. `unit`: the dual over Σ |β|. */
function chooseInset({ shape, options }: Driver, unit: number): number {
  const max = shape.isRegression ? (options.loss.parameter ?? 0) : Infinity;
  return shape.isSmooth ? 0 : Math.min(max, (options.tol * unit) / 4);
}

/** Measures both bounds, and marks the problems that are solved. */
export function* measureGaps(ctx: Driver, problems: readonly ProblemState[]): TaskSteps<void> {
  const { fitIntercept, tol } = ctx.options;
  for (const { state, primal, rowGaps, ...sums } of yield* measurePrimal(ctx, problems)) {
    if (fitIntercept) state.cursor.imbalance = sums.imbalance;
    const [mass = 0, loss = 0, norm = 0] = sums.imbalance[0]! > 0 ? sums.positive : sums.negative;
    const coupling = computeCoupling(ctx, state, { loss: loss / mass, norm: norm / mass });
    const dual = primal * (1 - minRelativeGap) - Math.max(0, rowGaps) - coupling;
    // A bound that assumes nearly optimal intercepts counts only while it is the latest.
    state.dual = Math.max(dual || 0, isBoundStrict(ctx) ? state.dual : 0);
    const gap = state.primal - state.dual;
    if (gap / (state.primal || 1) <= tol) state.status = 'solved';
    state.cursor.inset = chooseInset(
      ctx,
      state.dual / (sums.positive[0]! + sums.negative[0]! || Infinity),
    );
    const wasExpected = state.estimate <= state.cursor.threshold;
    if (state.merge && wasExpected && rowGaps > coupling) shortenLocalSteps(state.merge);
    if (state.dual > 0) state.calibration = Math.max(0.1, (0.9 * state.estimate) / gap);
  }
}

export const isBoundStrict = ({ shape, options }: Driver): boolean =>
  shape.classes === 1 || !options.fitIntercept;
