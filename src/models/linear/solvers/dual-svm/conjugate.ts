// Newton directions for many columns: conjugate gradients, which need only Hessian-vector products, preconditioned as
// in assembly/logistic/centre.ts. All problems compute their products in the same phases.
import { getShape, locateVectors, type Phases, type Scheduler, type Vectors } from './layout.ts';
import { runSecondOrderPhase, rhsAddress, type ProblemRef } from './interior.ts';
import { penaltyFactor } from './problem.ts';

const maxProducts = 200;
/** Relative tolerance of the preconditioned residual. It is loose: the active rows change with each step anyway. */
const residualTolerance = 0.1;

type CgState = ProblemRef & {
  readonly v: Vectors;
  /** `rho` is residual · M⁻¹ residual. The search ends when it falls to `minRho`. */
  rho: number;
  minRho: number;
};

/** Has the workers compute the Hessian times `point`, or its diagonal. The totals are stored at `rhsAddress`. */
function* runProductPhase(
  ctx: Scheduler,
  problems: readonly ProblemRef[],
  part: 'product' | 'diagonal',
): Phases<void> {
  const { bytes } = getShape(ctx);
  for (const { number } of problems) ctx.share('point', number * bytes, bytes);
  yield* runSecondOrderPhase(ctx, problems, () => ({ part }));
}

/** Preconditioners: the diagonals of the matrices, and the means of the columns. */
function* buildPreconditioners(ctx: Scheduler, searches: readonly CgState[]): Phases<void> {
  const { kernels, arena, options } = ctx;
  const { d, bytes } = getShape(ctx);
  const { f64 } = arena;
  yield* runProductPhase(ctx, searches, 'diagonal');
  for (const { number, v } of searches) {
    const sums = rhsAddress(ctx, number);
    arena.copy(v.diagonal, sums, bytes);
    kernels.f64_shift(d, penaltyFactor(ctx), v.diagonal);
    const point = ctx.buffer('point') + number * bytes;
    arena.wipe(point, bytes);
    f64[point / 8 + d] = 1;
  }
  yield* runProductPhase(ctx, searches, 'product');
  for (const { number, v } of searches) {
    const sums = rhsAddress(ctx, number);
    arena.copy(v.means, sums, bytes);
    // Centre the columns only if there is an intercept and some row has nonzero curvature.
    if (options.intercept && f64[v.means / 8 + d]! > 0) {
      kernels.logistic_centre(d, v.means, v.diagonal);
    } else {
      arena.wipe(v.means, bytes);
      f64[v.means / 8 + d] = 1;
    }
  }
}

/** v.solved ← M⁻¹ v.residual; returns their product. */
function precondition(ctx: Scheduler, { v }: CgState): number {
  const { d, length } = getShape(ctx);
  ctx.kernels.logistic_precondition(d, v.means, v.diagonal, v.residual, v.solved);
  return ctx.kernels.f64_dot(length, v.residual, v.solved);
}

/** One conjugate-gradient step, once the problem's product has arrived. Returns false when the search is done. */
function stepConjugateGradient(ctx: Scheduler, search: CgState): boolean {
  const { kernels, arena, options } = ctx;
  const { d, length } = getShape(ctx);
  const { v, rho } = search;
  const curved = rhsAddress(ctx, search.number);
  kernels.f64_axpy(d, penaltyFactor(ctx), v.search, curved);
  if (!options.intercept) arena.f64[curved / 8 + d] = 0;
  const alpha = rho / kernels.f64_dot(length, v.search, curved);
  if (!Number.isFinite(alpha)) return false;
  kernels.f64_axpy(length, alpha, v.search, v.found);
  kernels.f64_axpy(length, -alpha, curved, v.residual);
  search.rho = precondition(ctx, search);
  if (search.rho <= search.minRho) return false;
  kernels.f64_xpay(length, search.rho / rho, v.solved, v.search);
  return true;
}

/** Solves the problems' systems and shares the solutions in `point`. The right-hand sides are preserved. */
export function* solveByConjugateGradients(
  ctx: Scheduler,
  problems: readonly ProblemRef[],
): Phases<void> {
  const { arena, options } = ctx;
  const shape = getShape(ctx);
  const { d, bytes } = shape;
  const { f64 } = arena;
  const searches = problems.map(({ number }): CgState => {
    const v = locateVectors(ctx, shape, number);
    const rhs = rhsAddress(ctx, number);
    for (const copy of [v.right, v.residual]) arena.copy(copy, rhs, bytes);
    if (!options.intercept) f64[v.residual / 8 + d] = 0;
    arena.wipe(v.found, bytes);
    return { number, v, rho: 0, minRho: 0 };
  });
  yield* buildPreconditioners(ctx, searches);
  for (const search of searches) {
    search.rho = precondition(ctx, search);
    search.minRho = residualTolerance ** 2 * search.rho;
    arena.copy(search.v.search, search.v.solved, bytes);
  }
  let live = searches.filter(({ rho }) => rho > 0);
  for (let products = 0; live.length > 0 && products < maxProducts; products++) {
    for (const { number, v } of live) {
      arena.copy(ctx.buffer('point') + number * bytes, v.search, bytes);
    }
    yield* runProductPhase(ctx, live, 'product');
    live = live.filter((search) => stepConjugateGradient(ctx, search));
  }
  for (const { number, v } of searches) {
    const rhs = rhsAddress(ctx, number);
    arena.copy(rhs, v.right, bytes);
    arena.copy(ctx.buffer('point') + number * bytes, v.found, bytes);
    ctx.share('point', number * bytes, bytes);
  }
}
