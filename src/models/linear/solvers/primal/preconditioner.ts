// The preconditioner of conjugate gradients: centred features (assembly/primal/features.ts), divided by the Hessian's
// diagonal, or solved with its factor (direct.ts) or with a low-rank approximation (low-rank.ts).
import { callKernel } from '../../../core/solver/buffers.ts';
import type { TaskSteps } from '../../../core/solver/solver.ts';
import { copy } from '../../../core/solver/vectors.ts';
import { isPiecewiseLinear } from '../problem.ts';
import { deflate, sumFields } from './deflation.ts';
import { planFactor } from './direct.ts';
import { vectors } from './layout.ts';
import { planLowRank } from './low-rank.ts';
import { evaluate, sumMoments } from './objective.ts';
import { getPenalty, type Field, type Run } from './state.ts';

/**
 * A smoothed piecewise linear loss can have a slope but no curvature along the intercepts. They also offset the means m
 * of the columns, so a ridge on them damps the weights ‖m‖² times as much. That must not exceed the penalty.
 */
export function getInterceptRidge(run: Run): number {
  const { ctx, point, state } = run;
  const { classes, data } = ctx.shape;
  if (!isPiecewiseLinear(ctx.options.loss) || (classes === 1 && point.active > 0)) return 0;
  const ridge = 0.01 * state.progress.sigma;
  if (classes === 1 || data.storage === 'csr') return ridge;
  const { cells, means } = vectors.view(ctx);
  const squares = ctx.kernels.f64_dot(cells, means.byteOffset, means.byteOffset) / classes;
  return Math.min(ridge, getPenalty(run).l2 / squares);
}

/** The inverse curvature of each intercept; 0 for one that does not move. */
export function invertIntercepts(run: Run): readonly number[] {
  const [{ ctx }, ridge] = [run, getInterceptRidge(run)];
  return Array.from(vectors.intercepts(ctx, 'means'), (total) =>
    ctx.options.fitIntercept && total + ridge > 0 ? 1 / (total + ridge) : 0,
  );
}

const centreMoments = vectors.update('centre', (ctx, shard, inverses: readonly number[]) => {
  shard.operands.set(inverses);
  callKernel(ctx, 'moments_centre', { inverses: shard.operands }, shard);
});

const sumDiagonal = vectors.reduce('trace', ({ kernels }, { cells, diagonal }, limit: number) => ({
  sum: kernels.f64_sum_capped(cells, limit, diagonal.byteOffset),
}));

/**
 * With more features than rows, most of the Hessian's eigenvalues equal l2, and dividing by its diagonal would spread
 * them out. So only the largest features are scaled: the floor τ solves Σ min(1, diagonal / τ) = effective rows.
 */
function* chooseFloor(run: Run): TaskSteps<number> {
  const { ctx, point } = run;
  const { columns, classes } = ctx.shape;
  const { l1, l2 } = getPenalty(run);
  if (l1 > 0) return 1e-300;
  // Any scaling would lead away from the minimum-norm solution.
  const rows = l2 > 0 ? point.curvature ** 2 / point.curvatureSquares : 1;
  let floor = Number.MAX_VALUE;
  if (l2 > 0 && !(rows < columns)) return l2;
  for (let i = 0; i < 8; i++) {
    const next = (yield* sumDiagonal(ctx, floor)).sum / (rows * Math.max(1, classes - 1));
    if (next <= l2) return l2 || 1;
    if (next > 0.8 * floor) break;
    floor = next;
  }
  return l2 + floor;
}

export function* updateDiagonal(run: Run): TaskSteps<void> {
  const { progress } = run.state;
  yield* sumMoments(run);
  centreMoments(run.ctx, invertIntercepts(run));
  progress.floor = yield* chooseFloor(run);
  run.solveLowRank = yield* planLowRank(run);
  progress.preconditioner = 'diagonal';
}

/** The diagonal must be up to date. */
export function* updateFactor(run: Run): TaskSteps<void> {
  const { progress } = run.state;
  const { weights, anchor } = vectors.view(run.ctx);

  const { precision, build } = planFactor(run);
  // An f64 factor would amplify the rounding errors of f32 products.
  progress.precision = precision;
  run.solveFactor = yield* build();
  copy(run.ctx, weights, anchor);
  progress.preconditioner = 'factor';
  progress.anchorSigma = progress.sigma;
  progress.anchorSpacing = progress.spacing ?? 0;
  progress.credit = 0;
}

/** Computes the factor of a checkpoint again. */
export function* restoreFactor(run: Run): TaskSteps<void> {
  const { ctx, state } = run;
  const { weights, anchor, previous } = vectors.view(ctx);
  const { progress } = state;
  state.progress = {
    ...progress,
    sigma: progress.anchorSigma,
    spacing: progress.anchorSpacing ?? 0,
  };
  copy(ctx, weights, previous);
  copy(ctx, anchor, weights);
  yield* evaluate(run);
  // The run may have less memory now.
  if (planFactor(run).cost < Infinity) yield* updateFactor(run);
  else progress.preconditioner = 'none';
  copy(ctx, previous, weights);
  state.progress = progress;
}

type Division = {
  readonly from: 'residual' | 'gradient';
  readonly bias: readonly number[];
  /** Absent: the vector is only centred. */
  readonly by?: {
    readonly ridge: number;
    readonly floor: number;
    readonly fields: readonly Field[];
  };
};

const divide = vectors.reduce('precondition', (ctx, shard, { from, bias, by }: Division) => {
  const { operands, results, product: z } = shard;
  const { ridge = 0, floor = 0, fields = [] } = by ?? {};
  operands.set(bias);
  const [diagonal, sums] = [by ? shard.diagonal : null, results.fill(0)];
  callKernel(
    ctx,
    'gradient_precondition',
    { ridge, floor, bias: operands, diagonal, r: shard[from], z, sums },
    shard,
  );
  const [squares = 0, product = 0, ...shifts] = results;
  return { squares, product, shifts, fieldSums: sumFields(ctx, shard, z, fields) };
});

/** `product` ← the gradient of the centred features. Returns its squared norm. */
export function* centreGradient({ ctx }: Run): TaskSteps<number> {
  const bias = Array.from(vectors.intercepts(ctx, 'gradient'));
  return (yield* divide(ctx, { from: 'gradient', bias })).squares;
}

function* divideByFactor(
  run: Run,
  bias: readonly number[],
  solve: (x: Float64Array) => void,
): ReturnType<typeof divide> {
  const { ctx } = run;
  const shard = vectors.view(ctx);
  const { cells, residual, product: z, means, results } = shard;
  const { squares } = yield* divide(ctx, { from: 'residual', bias });
  solve(z);
  callKernel(ctx, 'outputs_dot', { x: z, y: means, sums: results.fill(0) }, shard);
  const product = ctx.kernels.f64_dot(cells, residual.byteOffset, z.byteOffset);
  return {
    squares,
    product,
    shifts: Array.from(results),
    fieldSums: sumFields(ctx, shard, z, run.fields),
  };
}

/** `product` ← M⁻¹ `residual`. Returns their dot product, and the centred residual's squared norm. */
export function* precondition(run: Run): TaskSteps<Readonly<Record<'rho' | 'squares', number>>> {
  const { ctx, fields } = run;
  const { preconditioner, floor } = run.state.progress;
  const bias = Array.from(vectors.intercepts(ctx, 'residual'));
  const solve = preconditioner === 'factor' ? run.solveFactor : run.solveLowRank;
  const { squares, product, shifts, fieldSums } = yield* solve
    ? divideByFactor(run, bias, solve)
    : divide(ctx, { from: 'residual', bias, by: { ridge: getPenalty(run).l2, floor, fields } });
  const steps = invertIntercepts(run).map((inverse, k) => inverse * bias[k]! - shifts[k]!);
  vectors.intercepts(ctx, 'product').set(steps);
  deflate(run, 'product', fieldSums);
  return { squares, rho: steps.reduce((sum, step, k) => sum + step * bias[k]!, product) };
}
