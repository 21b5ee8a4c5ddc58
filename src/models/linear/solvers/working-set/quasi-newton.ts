// For supports that are too large for a Gram matrix: OWL-QN on the active variables (core/optimizers/lbfgs.ts).
//
//   schedule   L-BFGS direction of the free variables ─▶ trial point, projected onto the orthant
//   workers    update their residuals, and multiply them with the active columns: the gradient at the trial point
//   schedule   line search
//
// An iteration is one clock, with one all-reduce of the active set's length. All work on the data is divided by rows,
// so the iterations are the same on any number of threads and hosts. Within an orthant the objective is quadratic:
// the gradients at both ends of a step determine it along the step, and the line search needs no further pass.
import {
  createOwlQn,
  proposeOrthantStep,
  updateOrthant,
  type CurvaturePair,
  type OwlQn,
} from '../../../core/optimizers/lbfgs.ts';
import { allocateArray, callKernel, f64 } from '../../../core/solver/buffers.ts';
import { defineState, type TaskSteps } from '../../../core/solver/solver.ts';
import { axpy, copy, dot } from '../../../core/solver/vectors.ts';
import { moveActiveVariables, recordChanges } from './gradient.ts';
import { survivorVectors, type Driver, type Survivors } from './layout.ts';
import type { Changes } from './residuals.ts';
import type { Penalty, SolverState } from './solver-state.ts';

/** Number of curvature pairs that L-BFGS keeps. Twice as many saved no iterations. */
const historyLength = 5;
/**
 * A step ends when its violation has fallen to this fraction, and then the active set is renewed. That takes a gradient
 * of all variables, so a step goes on for `iterations.min` unless it has reached the final tolerance.
 */
const violationFraction = 0.01;
const iterations = { min: 10, max: 100 } as const;
/** A variable is active if |c| is above this fraction of its penalty: it may well violate optimality during the step. */
const activeFraction = 0.9;
/** The active set is limited to about twice the support, or to this size if that is larger. */
const minActiveLimit = 1 << 15;
/** The full step, which keeps the zeros of the projection, is taken if the minimum lies beyond this fraction of it. */
const minFullStep = 0.6;

export type QuasiNewtonTask = Penalty & {
  /** The variables whose gradient is up to date. */
  readonly survivors: Survivors;
  readonly nonzeros: number;
  readonly maxSlope: number;
  /** The value of `solver.updates` at which blocks take over. */
  readonly maxUpdates: number;
  /** The violation that is small enough for the final gap, given the number of active variables. */
  finalTolerance(count: number): number;
};

/** Costs in visits of an entry: a product in the Gram matrix, and solving blocks for each cell of that matrix. */
const blockCosts = { product: 0.2, cell: 50 } as const;

/**
 * The updates that a warm start may spend here. It often needs few, but far more on correlated columns. So if all
 * columns fit the working set, blocks take over once the iterations have cost half as much as blocks would.
 */
export function budgetWarmStart({ data, shape }: Driver, nonzeros: number): number {
  if (shape.columns > shape.slots) return Infinity;
  const entries = nonzeros * (data.storage === 'csr' ? data.nonzeros / data.columns : data.rows);
  const cost =
    (blockCosts.product * entries ** 2) / (2 * data.rows) + blockCosts.cell * nonzeros ** 2;
  // An iteration visits each entry twice.
  const affordable = cost / (4 * entries);
  return affordable >= iterations.min ? affordable * nonzeros : 0;
}

/** Overwrites `survivors` with the variables that are nonzero, violate optimality, or nearly do. Returns their number. */
function selectActiveSet(ctx: Driver, task: QuasiNewtonTask): number {
  const args = survivorVectors(ctx, task.survivors);
  const list = (threshold: number, out: Int32Array) =>
    callKernel(ctx, 'lasso_active', { ...args, l1: threshold, out });
  const limit = Math.max(minActiveLimit, 2 * task.nonzeros);
  const isTooMany = (threshold: number) => list(threshold, ctx.buffers.violators) > limit;
  let [low, high] = [activeFraction * task.l1, task.maxSlope];
  // Bisection for the threshold that leaves only the worst violators.
  for (let left = isTooMany(low) ? 5 : 0; left > 0; left--) {
    const middle = Math.sqrt(low) * Math.sqrt(high);
    if (isTooMany(middle)) low = middle;
    else high = middle;
  }
  return list(low, ctx.buffers.survivors);
}

/** Memory that is allocated on demand, since most solves need none. It at least doubles when it grows. */
const getAllocator = defineState((ctx: Driver) => {
  let memory = new Float64Array(0);
  return (length: number) => {
    if (length > memory.length)
      memory = allocateArray(ctx, f64(Math.max(length, 2 * memory.length)));
    return memory;
  };
});

/** Gathers the active variables' penalties, and the point that the workers last evaluated with its gradient. */
function gatherPoint(
  ctx: Driver,
  { l1, l2 }: Penalty,
  to: Pick<OwlQn, 'count' | 'l1' | 'l2' | 'units' | 'u' | 'g'>,
): void {
  callKernel(ctx, 'lasso_block', {
    ...survivorVectors(ctx, to.count),
    l1,
    l2,
    damping: 0,
    outL1: to.l1,
    outL2: to.l2,
    outG: to.g,
    outU: to.u,
    outUnits: to.units,
  });
}

/** Moves u and g to the trial point, or to the minimum before it. `y` has the gradient at the trial point on entry. */
function searchLine(
  ctx: Driver,
  { u, g, next }: OwlQn,
  { s, y, slope }: CurvaturePair & { readonly slope: number },
): void {
  axpy(ctx, -1, g, y);
  const curvature = dot(ctx, s, y);
  const length = minFullStep * curvature > -slope ? -slope / curvature : 1;
  if (length === 1) copy(ctx, next, u);
  else axpy(ctx, length, s, u);
  axpy(ctx, length, y, g);
}

/** Iterates on the active variables. Returns the changes that the residuals still lack. Overwrites `survivors`. */
export function* takeQuasiNewtonStep(
  solver: SolverState,
  task: QuasiNewtonTask,
): TaskSteps<Changes> {
  const { ctx } = solver;
  const count = selectActiveSet(ctx, task);
  const vectors = createOwlQn(count, historyLength, getAllocator(ctx));
  const { u, next } = vectors;
  gatherPoint(ctx, task, vectors);
  const first = updateOrthant(ctx, vectors, ctx.options.nonNegative);
  let violation = first;
  const final = Math.min(task.finalTolerance(count), first / 2);
  for (let i = 0; i < iterations.max && !ctx.ending; i++) {
    const tol = i < iterations.min ? final : Math.max(final, violationFraction * first);
    if (violation <= tol || solver.updates >= task.maxUpdates) break;
    const step = proposeOrthantStep(ctx, vectors);
    if (step === undefined) break;
    yield* moveActiveVariables(solver, next, i === 0);
    gatherPoint(ctx, task, { ...vectors, u: next, g: step.y });
    searchLine(ctx, vectors, step);
    violation = updateOrthant(ctx, vectors, ctx.options.nonNegative);
    solver.updates += count;
  }
  return recordChanges(ctx, { count, list: ctx.buffers.survivors, next: u });
}
