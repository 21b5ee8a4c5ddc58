// A preconditioner for a smoothed loss on dense rows: low rank plus a diagonal. Correlated columns give the Hessian a few
// eigenvalues far above the rest. Rounding makes conjugate gradients find them again and again, in each of dozens of directions.
//
//   C ≈ L Lᵀ + diag(ρ C_jj)      C: the Gram matrix of all centred rows; L: from Lanczos steps (a Nyström approximation)
//   M = h L Lᵀ + D               h: the rows' mean curvature; D: ρ times the Hessian's diagonal, plus the penalty
//
// L depends on the rows alone. So it serves every direction, and a resumed run computes the same.
import { createPrng } from '../../../../base/prng.ts';
import { callKernel, viewRecord } from '../../../core/solver/buffers.ts';
import type { TaskSteps } from '../../../core/solver/solver.ts';
import { axpy, clear, copy, dot } from '../../../core/solver/vectors.ts';
import { vectors, type Driver } from './layout.ts';
import { getMemory } from './row-state.ts';
import { getPenalty, isSmoothed, type Run } from './state.ts';

/** Relative to its diagonal entry, the pivot at which the rows have no further direction. */
const rankTolerance = 1e-10;

/** `product` ← Xᵀ X `search`, or the same with the squares of Xᵀ. */
const multiplyRows = vectors.rowTask(
  'low-rank',
  { reads: 'search', sums: ['product'] },
  (ctx, rows, { d, input, terms }, squared: number) => {
    const { Z } = getMemory(ctx);
    const operands = { d, width: 1, V: input, Z, squared, U: Z, G: terms[0]! };
    rows.scan((chunk) => {
      callKernel(ctx, 'rows_multiply', operands, chunk);
      callKernel(ctx, 'rows_multiply_transposed', operands, chunk);
    });
  },
);

/** The columns of L, and after them three vectors. `shares`: ρ. */
function viewParts({ buffers, shape: { columns, lowRank } }: Driver) {
  const view = (k: number) => viewRecord(buffers.lowRank, k, columns);
  return { view, spare: view(lowRank), shares: view(lowRank + 1), scales: view(lowRank + 2) };
}

/** y ← y + a w x, element by element. */
const addScaled = (ctx: Driver, a: number, [w, x, y]: readonly Float64Array[]): void =>
  void ctx.kernels.f64_weighted_axpy(x!.length, a, w!.byteOffset, x!.byteOffset, y!.byteOffset);

/** Writes the means of the columns to `shares`, and C_jj^−½ to `scales`. */
function* measureColumns(ctx: Driver): TaskSteps<void> {
  const { search, product, columns } = vectors.view(ctx);
  const { shares: means, scales } = viewParts(ctx);
  clear(ctx, search)[columns] = 1;
  for (const [squared, to] of [means, scales].entries()) {
    yield* multiplyRows(ctx, squared);
    copy(ctx, product.subarray(0, columns), to);
  }
  const inverse = ctx.buffers.lowRankCore.fill(Number(ctx.options.fitIntercept) / ctx.shape.rows);
  ctx.kernels.moments_centre(columns, 1, inverse.byteOffset, means.byteOffset, scales.byteOffset);
  scales.set(scales.map((square) => (square > 0 ? square ** -0.5 : 0)));
}

/** Lanczos steps on C, scaled to a unit diagonal. Leaves the basis in the columns of L, and returns the Cholesky factor of the tridiagonal matrix. */
function* runLanczos(ctx: Driver): TaskSteps<readonly (readonly [number, number])[]> {
  const { search, product, columns } = vectors.view(ctx);
  const { view, shares: means, scales } = viewParts(ctx);
  const [input, prng] = [search.subarray(0, columns), createPrng(1)];
  const normalize = (x: Float64Array) => {
    const norm = Math.sqrt(dot(ctx, x, x));
    ctx.kernels.f64_scale(columns, norm && 1 / norm, x.byteOffset);
    return norm;
  };
  view(0).set(scales.map(() => prng.uniform() - 0.5));
  normalize(view(0));
  const factor: (readonly [number, number])[] = [];
  for (let k = 0, below = 0; k < ctx.shape.lowRank; k++) {
    addScaled(ctx, 1, [scales, view(k), clear(ctx, input)]);
    search[columns] = -dot(ctx, input, means);
    yield* multiplyRows(ctx, 0);
    const next = clear(ctx, view(k + 1));
    addScaled(ctx, 1, [scales, product.subarray(0, columns), next]);
    const entry = dot(ctx, view(k), next);
    if (!(entry - below ** 2 > rankTolerance * entry)) break;
    // Gram–Schmidt is accurate if it is applied twice.
    for (let i = 0; i < 2 * (k + 1); i++)
      axpy(ctx, -dot(ctx, view(i % (k + 1)), next), view(i % (k + 1)), next);
    const pivot = Math.sqrt(entry - below ** 2);
    factor.push([pivot, (below = normalize(next) / pivot)]);
  }
  return factor;
}

/** Computes L and ρ. */
function* approximateGram(ctx: Driver): TaskSteps<void> {
  yield* measureColumns(ctx);
  const factor = yield* runLanczos(ctx);
  const { view, shares, scales } = viewParts(ctx);
  shares.fill(1);
  scales.set(scales.map((scale) => scale && 1 / scale));
  for (let k = 0; k < ctx.shape.lowRank; k++) {
    const [column, [pivot, below] = [0, 0]] = [view(k), factor[k]];
    const scaled = clear(ctx, vectors.view(ctx).search.subarray(0, column.length));
    if (pivot > 0) {
      axpy(ctx, pivot, column, scaled);
      axpy(ctx, below, view(k + 1), scaled);
    }
    addScaled(ctx, -1, [scaled, scaled, shares]);
    addScaled(ctx, 1, [scales, scaled, clear(ctx, column)]);
  }
}

/** True once the products so far have cost half of what L does: a smoothed loss then takes many more. */
export function isLowRankDue(run: Run): boolean {
  const { lowRank, rows } = run.ctx.shape;
  return (
    lowRank > 0 &&
    isSmoothed(run) &&
    getPenalty(run).l2 > 0 &&
    run.state.products * run.point.active >= (lowRank * rows) / 2
  );
}

/** Writes D⁻¹ to `scales`. The floor of the diagonal falls with it. */
function invertDiagonal(run: Run): void {
  const { ctx } = run;
  const [{ l2 }, { shares, scales }] = [getPenalty(run), viewParts(ctx)];
  const { diagonal, columns } = vectors.view(ctx);
  const meanShare = Math.max(0, ctx.kernels.f64_sum(columns, shares.byteOffset) / columns);
  const floor = meanShare * (run.state.progress.floor - l2);
  scales.set(shares.map((share, j) => 1 / (l2 + Math.max(share * diagonal[j]!, floor))));
}

/** Returns the function that solves with M by Woodbury's formula, if M is worth its cost. The diagonal must be up to date. */
export function* planLowRank(run: Run): TaskSteps<Run['solveLowRank']> {
  const { ctx, point } = run;
  if (!isLowRankDue(run)) return undefined;
  if (!run.hasLowRank) yield* approximateGram(ctx);
  run.hasLowRank = true;
  invertDiagonal(run);
  const { lowRank: rank, columns, rows } = ctx.shape;
  const { view, spare, scales: inverses } = viewParts(ctx);
  // I / h + Lᵀ D⁻¹ L, then a vector.
  const core = clear(ctx, ctx.buffers.lowRankCore);
  const y = viewRecord(core, rank, rank);
  for (let i = 0; i < rank; i++) {
    addScaled(ctx, 1, [inverses, view(i), clear(ctx, spare)]);
    for (let k = 0; k <= i; k++) core[i * rank + k] = dot(ctx, spare, view(k));
    core[i * (rank + 1)]! += rows / point.curvature;
  }
  ctx.kernels.factor_block(0, rank, 0, rank, y.byteOffset, rank, core.byteOffset);
  return (vector) => {
    const x = vector.subarray(0, columns);
    addScaled(ctx, 1, [inverses, x, clear(ctx, spare)]);
    for (let k = 0; k < rank; k++) y[k] = dot(ctx, spare, view(k));
    for (const transposed of [0, 1])
      ctx.kernels.factor_substitute(rank, transposed, rank, core.byteOffset, y.byteOffset);
    for (let k = 0; k < rank; k++) axpy(ctx, -y[k]!, view(k), x);
    copy(ctx, x, spare);
    addScaled(ctx, 1, [inverses, spare, clear(ctx, x)]);
  };
}
