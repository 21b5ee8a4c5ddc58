// For supports that are too large for a Gram matrix: OWL-QN on the active variables (Andrew and Gao 2007, "Scalable
// training of L1-regularized log-linear models"; kernels in assembly/linear/orthant.ts).
//
//   schedule   L-BFGS direction of the free variables ─▶ trial point, projected onto the orthant
//   workers    update their residuals, and multiply them with the active columns: the gradient at the trial point
//   schedule   line search
//
// An iteration is one clock, with one all-reduce of the active set's length. All work on the data is divided by rows,
// so the iterations are the same on any number of threads and hosts. Within an orthant the objective is quadratic:
// the gradients at both ends of a step determine it along the step, and the line search needs no further pass.
import { call } from '../../../core/parallel/call.ts';
import { moveActiveVariables, recordChanges, type Changes } from './gradient.ts';
import { columnVectors, survivorList, type Survivors, type Workspace } from './layout.ts';
import type { Penalty, Phases, Solver } from './solver-state.ts';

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
const maxHalvings = 30;

export type QuasiNewtonTask = Penalty & {
  /** The variables whose gradient is up to date. */
  readonly survivors: Survivors;
  readonly nonzeros: number;
  readonly maxSlope: number;
  /** The violation that is small enough for the final gap, given the number of active variables. */
  finalTolerance(count: number): number;
};

/** Overwrites `survivors` with the variables that are nonzero, violate optimality, or nearly do. Returns their number. */
function selectActiveSet(workspace: Workspace, task: QuasiNewtonTask): number {
  const args = { ...columnVectors(workspace), ...survivorList(workspace, task.survivors) };
  const list = (threshold: number, out: number) =>
    call(workspace, 'lasso_active', { ...args, l1: threshold, out });
  const limit = Math.max(minActiveLimit, 2 * task.nonzeros);
  const isTooMany = (threshold: number) => list(threshold, workspace.at('violators')) > limit;
  let [low, high] = [activeFraction * task.l1, task.maxSlope];
  // Bisection for the threshold that leaves only the worst violators.
  for (let left = isTooMany(low) ? 5 : 0; left > 0; left--) {
    const middle = Math.sqrt(low) * Math.sqrt(high);
    if (isTooMany(middle)) low = middle;
    else high = middle;
  }
  const count = list(low, workspace.at('survivors'));
  workspace.share('survivors', 0, count * 4);
  return count;
}

/** A step s, and the change y of the gradient along it. */
type CurvaturePair = { readonly s: number; readonly y: number };

/** Addresses of the vectors over the active variables. u and g: the current point and its gradient. */
function layOutVectors(workspace: Workspace, count: number) {
  const bytes = count * 8;
  const named = 11;
  const first = workspace.reserve((named + 2 * historyLength) * bytes);
  const vector = (index: number) => first + index * bytes;
  return {
    count,
    u: vector(0),
    g: vector(1),
    l1: vector(2),
    l2: vector(3),
    units: vector(4),
    pseudo: vector(5),
    mask: vector(6),
    preconditioner: vector(7),
    remainder: vector(8),
    direction: vector(9),
    next: vector(10),
    pairs: Array.from({ length: historyLength }, (_, k): CurvaturePair => {
      return { s: vector(named + 2 * k), y: vector(named + 2 * k + 1) };
    }),
  };
}
type Vectors = ReturnType<typeof layOutVectors>;

/** Gathers the active variables' penalties, and the point that the workers last evaluated with its gradient. */
function gatherPoint(
  workspace: Workspace,
  { l1, l2 }: Penalty,
  to: Pick<Vectors, 'count' | 'l1' | 'l2' | 'units' | 'u' | 'g'>,
): void {
  call(workspace, 'lasso_block', {
    ...columnVectors(workspace),
    ...survivorList(workspace, to.count),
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

/** The two-loop recursion of L-BFGS, restricted to the free variables. `history` has the newest pair first. */
function computeDirection(
  { arena, kernels }: Workspace,
  { count, pseudo, mask, preconditioner, remainder, direction }: Vectors,
  history: readonly CurvaturePair[],
): void {
  const pairs = history
    .map(({ s, y }) => ({ s, y, curvature: kernels.f64_weighted_dot(count, mask, s, y), alpha: 0 }))
    .filter(({ curvature }) => curvature > 0);
  arena.copy(remainder, pseudo, count * 8);
  for (const pair of pairs) {
    pair.alpha = kernels.f64_dot(count, pair.s, remainder) / pair.curvature;
    kernels.f64_weighted_axpy(count, -pair.alpha, mask, pair.y, remainder);
  }
  const [newest] = pairs;
  const scale = newest
    ? newest.curvature / kernels.f64_weighted_dot(count, preconditioner, newest.y, newest.y)
    : 1;
  arena.wipe(direction, count * 8);
  kernels.f64_weighted_axpy(count, -scale, preconditioner, remainder, direction);
  for (const { s, y, curvature, alpha } of pairs.reverse()) {
    const beta = kernels.f64_dot(count, y, direction) / curvature;
    kernels.f64_weighted_axpy(count, -alpha - beta, mask, s, direction);
  }
}

/**
 * Writes the trial point to `next`, and the step to it to `step`. Returns the slope along the step; 0 if no step descends.
 * The projection can turn a descent direction uphill, so the step is halved until it descends.
 */
function proposePoint(workspace: Workspace, vectors: Vectors, step: number): number {
  for (let halvings = 0; halvings <= maxHalvings; halvings++) {
    const slope = call(workspace, 'orthant_project', { ...vectors, scale: 2 ** -halvings, step });
    if (slope < 0) return slope;
  }
  return 0;
}

/** Moves u and g to the trial point, or to the minimum before it. `y` has the gradient at the trial point on entry. */
function searchLine(
  { arena, kernels }: Workspace,
  { count, u, g, next }: Vectors,
  { s, y, slope }: CurvaturePair & { readonly slope: number },
): void {
  kernels.f64_axpy(count, -1, g, y);
  const curvature = kernels.f64_dot(count, s, y);
  const length = minFullStep * curvature > -slope ? -slope / curvature : 1;
  if (length === 1) arena.copy(u, next, count * 8);
  else kernels.f64_axpy(count, length, s, u);
  kernels.f64_axpy(count, length, y, g);
}

/** Iterates on the active variables. Returns the changes that the residuals still lack. Overwrites `survivors`. */
export function* takeQuasiNewtonStep(solver: Solver, task: QuasiNewtonTask): Phases<Changes> {
  const { workspace } = solver;
  const count = selectActiveSet(workspace, task);
  if (workspace.data.storage === 'csr') yield { kind: 'select', count };
  const vectors = layOutVectors(workspace, count);
  const { u, next, pairs } = vectors;
  gatherPoint(workspace, task, vectors);
  const first = call(workspace, 'orthant_gradient', vectors);
  let violation = first;
  const final = Math.min(task.finalTolerance(count), first / 2);
  for (let i = 0; i < iterations.max && !workspace.ending(); i++) {
    const tolerance = i < iterations.min ? final : Math.max(final, violationFraction * first);
    if (violation <= tolerance) break;
    computeDirection(workspace, vectors, pairs.slice(0, i));
    // The new pair takes the memory of the oldest.
    const pair = pairs.pop()!;
    pairs.unshift(pair);
    const slope = proposePoint(workspace, vectors, pair.s);
    if (slope === 0) break;
    yield* moveActiveVariables(solver, count, next);
    gatherPoint(workspace, task, { ...vectors, u: next, g: pair.y });
    searchLine(workspace, vectors, { ...pair, slope });
    violation = call(workspace, 'orthant_gradient', vectors);
    solver.updates += count;
  }
  return recordChanges(workspace, { count, list: workspace.at('survivors'), next: u });
}
