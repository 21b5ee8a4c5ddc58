// The point w of the solver, with scores, loss, gradient and curvature of the rows. All sums are over the rows, not
// divided by their number n:
//
//   n F(w) = Σ c_i loss_i + l1 ‖w‖₁ + l2/2 ‖w‖²        l1 = n λα, l2 = n λ(1 − α)
import { cell, countGradients, type Phases } from './layout.ts';
import type { VectorOp } from '../../shared/vector-ops.ts';
import { sumCell } from '../../shared/sums.ts';
import { currentMachine, getPenalties, type Solver } from './state.ts';
import { applyOps, runAndReduce } from './vectors.ts';

/** After the steps `before`: loss, gradient and curvature at w, into the workers' memory and v.g, and the norms of w. */
function* measure(solver: Solver, ...before: readonly VectorOp[]): Phases<void> {
  const { ctx, c0, c1, norms } = solver;
  const { alpha } = ctx.options;
  const count = countGradients(ctx.options);
  const steps: VectorOp[] = [];
  if (count === 2) steps.push(['f64_axpy', 'all', 1, 'positive', 'g']);
  if (!ctx.options.intercept) steps.push(['put', 'g', 0]);
  if (alpha > 0) steps.push(['f64_sum_abs', 'columns', 'w']);
  if (alpha < 1) steps.push(['f64_dot', 'columns', 'w', 'w']);
  yield* applyOps(ctx, ...before, ['show', 'w']);
  const machine = currentMachine(solver);
  const phase = { kind: 'evaluate', c0, c1, machine } as const;
  const results = yield* runAndReduce(ctx, phase, { count, vector: 'g' }, ...steps);
  norms.sizes = alpha > 0 ? results[0]! : 0;
  norms.l2Squared = alpha < 1 ? results.at(-1)! : 0;
}

/** Recomputes the per-row state from the saved weights, when a new process resumes the run. */
export function* restoreRowState(solver: Solver): Phases<void> {
  if (solver.ctx.options.classes !== undefined) return yield* measure(solver);
  yield* measure(solver, ['copy', 'w', 'start'], ['copy', 'before', 'w']);
  yield* measure(solver, ['copy', 'start', 'w']);
}

/**
 * Carries out `steps`, and evaluates all rows at w, which counts as one pass. v.before holds the weights of the previous
 * evaluation.
 */
export function* evaluatePoint(solver: Solver, ...steps: readonly VectorOp[]): Phases<void> {
  yield* measure(solver, ...steps);
  solver.state.passes += 1;
}

/** w ← v.start + t·v.direction, after the steps `before`. */
function moveTo(solver: Solver, t: number, ...before: readonly VectorOp[]): Phases<void> {
  const { ctx } = solver;
  const keep: readonly VectorOp[] =
    ctx.options.classes === undefined ? [['copy', 'w', 'before']] : [];
  const move: VectorOp = ['f64_axpy', 'all', t, 'direction', 'w'];
  return evaluatePoint(solver, ...before, ...keep, ['copy', 'start', 'w'], move);
}

export const takeFullStep = (solver: Solver): Phases<void> =>
  moveTo(solver, 1, ['copy', 'w', 'start']);

/** n F(w), where the rows were last evaluated. */
export function computeObjective(solver: Solver): number {
  const { ctx, norms } = solver;
  const { l1, l2 } = getPenalties(solver);
  return sumCell(ctx, cell.loss) + l1 * norms.sizes + (l2 / 2) * norms.l2Squared;
}

const armijoFactor = 0.01;
const maxHalvings = 40;

/**
 * Backtracking line search along v.direction (Armijo rule). `slope` < 0 is the predicted change of n F for a full step.
 * Returns false, and leaves w unchanged, if no step lowers n F by more than rounding.
 */
export function* searchLine(solver: Solver, slope: number): Phases<boolean> {
  const { state } = solver;
  const initial = computeObjective(solver);
  yield* takeFullStep(solver);
  let t = 1;
  for (let halvings = 0; halvings < maxHalvings; halvings++) {
    const value = computeObjective(solver);
    if (value <= initial + armijoFactor * t * slope + 1e-14 * Math.abs(initial)) {
      state.fall = (initial - value) / value;
      return true;
    }
    t /= 2;
    yield* moveTo(solver, t);
  }
  yield* moveTo(solver, 0);
  return false;
}
