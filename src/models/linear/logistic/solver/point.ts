// The point w of the solver, with scores, loss, gradient and curvature of the rows. All sums are over the rows, not
// divided by their number n:
//
//   n F(w) = Σ c_i loss_i + l1 ‖w‖₁ + l2/2 ‖w‖²        l1 = n λα, l2 = n λ(1 − α)
import { cell, gradients, type Phases } from './layout.ts';
import type { Step } from '../../shared/steps.ts';
import { sumCell } from '../../shared/sums.ts';
import { machineOf, penalties, type Solver } from './state.ts';
import { over, summed } from './vectors.ts';

/** Loss, gradient and curvature at w, into the workers' memory and v.g. */
function* measure(solver: Solver): Phases<void> {
  const { ctx, c0, c1 } = solver;
  const count = gradients(ctx.options);
  const steps: Step[] = [];
  if (count === 2) steps.push(['f64_axpy', 'all', 1, 'positive', 'g']);
  if (!ctx.options.intercept) steps.push(['put', 'g', 0]);
  yield* over(ctx, ['show', 'w']);
  const machine = machineOf(solver);
  yield* summed(ctx, { kind: 'evaluate', c0, c1, machine }, { count, vector: 'g' }, ...steps);
}

/** Recomputes the per-row state from the saved weights, when a new process resumes the run. */
export function* comeBack(solver: Solver): Phases<void> {
  if (solver.ctx.options.classes !== undefined) return yield* measure(solver);
  yield* over(solver.ctx, ['copy', 'w', 'start'], ['copy', 'before', 'w']);
  yield* measure(solver);
  yield* over(solver.ctx, ['copy', 'start', 'w']);
  yield* measure(solver);
}

/** Evaluates all rows at w, which counts as one pass. v.before holds the weights of the previous evaluation. */
export function* evaluate(solver: Solver): Phases<void> {
  yield* measure(solver);
  solver.state.passes += 1;
}

/** w ← v.start + t·v.direction */
function* goTo(solver: Solver, t: number): Phases<void> {
  const { ctx } = solver;
  const keep: readonly Step[] = ctx.options.classes === undefined ? [['copy', 'w', 'before']] : [];
  yield* over(ctx, ...keep, ['copy', 'start', 'w'], ['f64_axpy', 'all', t, 'direction', 'w']);
  yield* evaluate(solver);
}

/** Takes a full step along v.direction. */
export function* goOn(solver: Solver): Phases<void> {
  yield* over(solver.ctx, ['copy', 'w', 'start']);
  yield* goTo(solver, 1);
}

/** n F(w) */
export function* valueAt(solver: Solver): Phases<number> {
  const { ctx } = solver;
  const { l1, l2 } = penalties(solver);
  const [sizes = 0] = l1 > 0 ? yield* over(ctx, ['f64_sum_abs', 'columns', 'w']) : [];
  const [squares = 0] = l2 > 0 ? yield* over(ctx, ['f64_dot', 'columns', 'w', 'w']) : [];
  return sumCell(ctx, cell.loss) + l1 * sizes + (l2 / 2) * squares;
}

const decrease = 0.01;
const halvingsMax = 40;

/**
 * Backtracking line search along v.direction (Armijo rule). `slope` < 0 is the predicted change of n F for a full step.
 * Returns false, and leaves w unchanged, if no step lowers n F by more than rounding.
 */
export function* search(solver: Solver, slope: number): Phases<boolean> {
  const { state } = solver;
  const from = yield* valueAt(solver);
  yield* goOn(solver);
  let t = 1;
  for (let halvings = 0; halvings < halvingsMax; halvings++) {
    const value = yield* valueAt(solver);
    if (value <= from + decrease * t * slope + 1e-14 * Math.abs(from)) {
      state.fall = (from - value) / value;
      return true;
    }
    t /= 2;
    yield* goTo(solver, t);
  }
  yield* goTo(solver, 0);
  return false;
}
