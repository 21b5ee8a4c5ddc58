// Newton's method for squared losses, the scheduler's side: half a dozen steps end at the optimum. The formulas are
// above the kernels in assembly/margin/newton.ts.
//
//   descend   Gram matrix and duals of the rows with a nonzero loss; the gradient gives the gap.
//             With many columns, conjugate gradients find the step instead: conjugate.ts
//   score     how the step changes the scores
//   line      line search: slopes along the step, until it ends close to the minimum
import { cell, getShape, sumCell, weightsAddress, type Phases, type Scheduler } from './layout.ts';
import {
  runSecondOrderPhase,
  factorize,
  rhsAddress,
  shareWeights,
  solveSystem,
  addPenaltyToRhs,
  type ProblemRef,
} from './interior.ts';
import { penaltyFactor, shareRoundedWeights, type Problem } from './problem.ts';
import { solveByConjugateGradients } from './conjugate.ts';

const maxSteps = 100;
const maxLineSearchSteps = 30;
/** The line search ends when the slope has fallen to this fraction of the initial slope. */
const slopeFraction = 0.1;
/** Newton's method stops at this fraction of the allowed gap, which leaves room for rounding the weights to f32. */
const gapFraction = 0.01;

/** State of Newton's method for the problem with index `number`. `step`: the length of its last step. */
export type NewtonState = { readonly number: number; isLive: boolean; step: number };

/** State of a line search: the step length lies between `low` and `high`. */
type LineSearch = NewtonState & {
  low: number;
  high: number;
  /** Slope of the objective where the step begins. */
  slope: number;
};

/** True if the duality gap, computed from the gradient, is small enough. */
function hasConverged(ctx: Scheduler, { number }: ProblemRef): boolean {
  const { arena, kernels, options } = ctx;
  const shape = getShape(ctx);
  const { d } = shape;
  const [l2, w, r] = [
    penaltyFactor(ctx),
    weightsAddress(ctx, shape, number),
    rhsAddress(ctx, number),
  ];
  const value = sumCell(ctx, number, cell.loss) + (l2 / 2) * kernels.f64_dot(d, w, w);
  const balance = options.intercept ? Math.abs(arena.f64[r / 8 + d]!) : 0;
  const intercept = Math.max(1, Math.abs(arena.f64[w / 8 + d]!));
  const gap = kernels.f64_dot(d, r, r) / (2 * l2) + balance * intercept;
  return gap <= gapFraction * options.tolerance * value;
}

/** Returns true if the slope is small enough to end the search; otherwise updates the step length. */
function refineLineSearch(ctx: Scheduler, state: LineSearch): boolean {
  const { kernels } = ctx;
  const shape = getShape(ctx);
  const { d, bytes } = shape;
  const { number } = state;
  const [w, point] = [weightsAddress(ctx, shape, number), ctx.buffer('point') + number * bytes];
  const l2 = penaltyFactor(ctx);
  const squares = l2 * kernels.f64_dot(d, point, point);
  const slope =
    l2 * kernels.f64_dot(d, w, point) + state.step * squares + sumCell(ctx, number, cell.loss);
  if (Math.abs(slope) <= slopeFraction * state.slope) return true;
  if (slope > 0) state.high = state.step;
  else state.low = state.step;
  const next = state.step - slope / (squares + sumCell(ctx, number, cell.loss + 1));
  const isBetween = next > state.low && next < state.high;
  const half = state.high === Infinity ? 2 * state.step : (state.low + state.high) / 2;
  state.step = isBetween ? next : half;
  return false;
}

function beginLineSearch(ctx: Scheduler, state: NewtonState): LineSearch {
  const { number } = state;
  const { length, bytes } = getShape(ctx);
  const point = ctx.buffer('point') + number * bytes;
  const slope = ctx.kernels.f64_dot(length, rhsAddress(ctx, number), point);
  return { ...state, step: 1, low: 0, high: Infinity, slope };
}

/** Solves for each problem's Newton direction, and moves along it with a line search. */
function* moveAlongDirections(ctx: Scheduler, states: readonly NewtonState[]): Phases<void> {
  const shape = getShape(ctx);
  if (shape.products) yield* solveByConjugateGradients(ctx, states);
  else for (const state of states) solveSystem(ctx, state);
  const searches = states.map((state) => beginLineSearch(ctx, state));
  yield* runSecondOrderPhase(ctx, states, () => ({ part: 'score', first: 0 }));
  let searching = searches;
  for (let iteration = 0; searching.length > 0 && iteration < maxLineSearchSteps; iteration++) {
    yield* runSecondOrderPhase(ctx, searching, ({ step }) => ({ part: 'line', step }));
    searching = searching.filter((search) => !refineLineSearch(ctx, search));
  }
  states.forEach((state, i) => {
    state.step = searches[i]!.step;
    const point = ctx.buffer('point') + state.number * shape.bytes;
    const w = weightsAddress(ctx, shape, state.number);
    ctx.kernels.f64_axpy(shape.length, state.step, point, w);
  });
}

/** Starts Newton's method at the problems' current weights. */
export function* beginNewton(
  ctx: Scheduler,
  problems: readonly Problem[],
): Phases<readonly NewtonState[]> {
  for (const problem of problems) shareWeights(ctx, problem);
  yield* runSecondOrderPhase(ctx, problems, () => ({ part: 'score', first: 1 }));
  return problems.map(({ number }) => ({ number, isLive: true, step: 1 }));
}

/**
 * Ends Newton's method, and shares its weights for measuring: they are better than the weights implied by the duals.
 * The ascent continues from the implied weights. The two sets differ by the remaining gradient / l2.
 */
export function endNewton(ctx: Scheduler, states: readonly ProblemRef[]): void {
  const shape = getShape(ctx);
  for (const { number } of states) {
    shareRoundedWeights(ctx, number);
    const w = weightsAddress(ctx, shape, number);
    ctx.kernels.f64_axpy(shape.d, 1 / penaltyFactor(ctx), rhsAddress(ctx, number), w);
  }
}

/** Takes one Newton step. `steps`: the number of steps so far. */
export function* stepNewton(
  ctx: Scheduler,
  states: readonly NewtonState[],
  steps: number,
): Phases<void> {
  const live = states.filter((state) => state.isLive);
  yield* runSecondOrderPhase(ctx, live, ({ step }) => ({ part: 'descend', step }));
  const isLast = steps + 1 === Math.min(maxSteps, ctx.options.passes) || ctx.ending;
  const shape = getShape(ctx);
  for (const state of live) {
    addPenaltyToRhs(ctx, state);
    state.isLive =
      !isLast && !hasConverged(ctx, state) && (shape.products || factorize(ctx, state));
  }
  const unconverged = live.filter((state) => state.isLive);
  if (unconverged.length > 0) yield* moveAlongDirections(ctx, unconverged);
}
