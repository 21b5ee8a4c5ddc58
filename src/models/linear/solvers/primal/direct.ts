// The direct solve: a Cholesky factor of the Hessian SᵀS + l2 I on the smaller side of S, the centred rows with
// curvature. Conjugate gradients use it as their preconditioner, and so correct for sampling, rounding and age.
//
//   fewer features   factor SᵀS + l2 I itself; with several outputs, its block of each
//   fewer rows       (SᵀS + l2 I)⁻¹ = (I − Sᵀ (S Sᵀ + l2 I)⁻¹ S) / l2           (Woodbury)
//
// Without a penalty, both keep their results in the row space of S. That gives the minimum-norm solution.
import { upTo } from '../../../../base/lists.ts';
import { storageCode } from '../../../../engine/dataset/rows/row-index.ts';
import { align } from '../../../../engine/memory/address.ts';
import { callKernel } from '../../../core/solver/buffers.ts';
import type { TaskSteps } from '../../../core/solver/solver.ts';
import { axpy, clear, copy, dot } from '../../../core/solver/vectors.ts';
import { factorBelow, factorInBlocks, type Matrix } from '../dense-gram.ts';
import { isQuadratic } from '../problem.ts';
import {
  computeFeatureGram,
  computeRowGram,
  estimateGramCost,
  estimateSquareCost,
} from './gram.ts';
import { solver, vectors, type Driver } from './layout.ts';
import { estimateProductCost } from './objective.ts';
import { getPenalty, type Precision, type Run } from './state.ts';

/** Relative to its diagonal entry, the pivot below which a column is collinear. */
const rankTolerance = 1e-10;

/** The fraction of the diagonal that keeps a Gram matrix positive definite despite its rounding errors. */
const computeJitter = (precision: Precision, order: number): number =>
  precision === 'f32' ? 1e-7 * Math.sqrt(order) : 1e-12;

/** A bound of the squared norm of the quantization errors, relative to the mean diagonal entry of the Gram matrix. */
const quantizationError = 1e-6;

/** Products that conjugate gradients spend on the errors of a quantized Gram matrix. */
const refinementProducts = 3;

/** The fewest dense rows that a sampled Gram matrix has for each feature. */
export const sampleRowsPerFeature = 8;

/** Such a sample leaves about a third of the residual in each product: this many gain all digits of f32. */
const sampleProducts = 16;

/** For each cell, the work of gathering the active rows, and of the solves over them. Other losses have several directions for a factor. */
const rowCellCost = { quadratic: 60, other: 200 } as const;

const runBelow = solver.parallelFor('factor', factorBelow);

/**
 * Subtracts a bound of the columns' rounding errors from the diagonal of their Gram matrix. A combination of columns that
 * varies only by those errors then has no positive pivot. Float32 rounds relative to a value's size, not to its deviation.
 */
function subtractRoundingErrors(
  { ctx, point }: Run,
  { offset, stride }: Matrix,
  output: number,
): void {
  const { columns, width } = ctx.shape;
  const { means } = vectors.view(ctx);
  const shifts = new Map(ctx.data.shifts);
  for (let j = 0; j < columns; j++) {
    const size = Math.abs(means[j * width + output]! + (shifts.get(j) ?? 0));
    ctx.buffers.gram[offset + j * (stride + 1)]! -= point.curvature * (2 ** -23 * size) ** 2;
  }
}

/** Factorizes the matrix + l2 I in place. Returns the function that solves with it. */
function* factorize(run: Run, matrix: Matrix) {
  const [{ ctx }, { l2 }] = [run, getPenalty(run)];
  const jitter = computeJitter(run.state.progress.precision, matrix.stride);
  const { gram, floors } = ctx.buffers;
  const { offset, stride } = matrix;
  for (let i = 0, cell = offset; i < stride; i++, cell += stride + 1) {
    floors[i] = l2 > 0 ? 0 : rankTolerance * Math.abs(gram[cell]!);
    if (l2 > 0) gram[cell]! += l2 + jitter * gram[cell]!;
  }
  yield* factorInBlocks(ctx, matrix, runBelow);
  return (x: Float64Array): void => {
    for (const transposed of [0, 1]) {
      ctx.kernels.factor_substitute(
        x.length,
        transposed,
        stride,
        gram.byteOffset + offset * 8,
        x.byteOffset,
      );
    }
  };
}

function removeComponents(ctx: Driver, basis: readonly Float64Array[], x: Float64Array): void {
  for (const unit of basis) {
    const head = x.subarray(0, unit.length);
    axpy(ctx, -dot(ctx, unit, head), unit, head);
  }
}

/** An orthonormal basis of the factor's null space. */
function findNullSpace(ctx: Driver): readonly Float64Array[] {
  const { gram } = ctx.buffers;
  const stride = align(ctx.shape.columns, 4);
  const basis: Float64Array[] = [];
  for (let j = 0; j < ctx.shape.columns; j++) {
    if (gram[j * (stride + 1)] !== 0) continue;
    ctx.poll();
    // Row j has j + 1 values, which fit above the diagonal in the row that mirrors it.
    const end = (stride - 1 - j) * stride;
    const x = end > 0 ? gram.subarray(end - j - 1, end) : ctx.buffers.floors.subarray(0, j + 1);
    copy(ctx, gram.subarray(j * stride, j * stride + j + 1), x);
    ctx.kernels.factor_substitute(j, 1, stride, gram.byteOffset, x.byteOffset);
    x[j] = -1;
    // Gram–Schmidt is accurate if it is applied twice.
    removeComponents(ctx, basis, x);
    removeComponents(ctx, basis, x);
    const norm = Math.sqrt(dot(ctx, x, x));
    x.set(x.map((value) => value / norm));
    basis.push(x);
  }
  return basis;
}

/** Rows of the sample: enough for each feature, and more while they cost less than a Hessian-vector product. */
function countSampleRows(run: Run): number {
  const { rows, columns, rowEntries } = run.ctx.shape;
  if (getPenalty(run).l2 === 0) return Infinity;
  const whole = estimateGramCost(run.ctx, { order: columns, rows, isQuantized: false });
  if (whole <= estimateProductCost(run)) return Infinity;
  // A sparse row tells about few of the features.
  const sample = Math.max(
    (sampleRowsPerFeature * columns ** 2) / rowEntries,
    (8 * rows) / (rowEntries + 16),
  );
  return sample < run.point.active ? sample : Infinity;
}

function* factorFeatures(run: Run, isQuantized: boolean): TaskSteps<(x: Float64Array) => void> {
  const { ctx } = run;
  const { columns, classes, width } = ctx.shape;
  const { l2 } = getPenalty(run);
  const [stride, features, rows] = [align(columns, 4), upTo(columns), countSampleRows(run)];
  const { precision } = run.state.progress;
  const solvers: ((x: Float64Array) => void)[] = [];
  for (let output = 0; output < classes; output++) {
    const offset = output * stride ** 2;
    yield* computeFeatureGram(ctx, ctx.buffers.gram.subarray(offset), {
      features,
      output,
      rows,
      isQuantized,
    });
    if (l2 === 0) subtractRoundingErrors(run, { offset, stride }, output);
    solvers.push(yield* factorize(run, { offset, stride }));
    // With a penalty, only the range or the rounding of f32 can lose a pivot.
    if (
      (isQuantized || precision === 'f32') &&
      features.some((j) => ctx.buffers.gram[offset + j * (stride + 1)] === 0)
    ) {
      run.state.progress.precision = 'f64';
      return yield* factorFeatures(run, false);
    }
  }
  const nullSpace = l2 > 0 ? [] : findNullSpace(ctx);
  const column = ctx.buffers.column.subarray(0, columns);
  return (x) =>
    solvers.forEach((solve, output) => {
      for (let j = 0; j < columns; j++) column[j] = x[j * width + output]!;
      removeComponents(ctx, nullSpace, column);
      solve(column);
      removeComponents(ctx, nullSpace, column);
      for (let j = 0; j < columns; j++) x[j * width + output] = column[j]!;
    });
}

function* factorActiveRows(run: Run, isQuantized: boolean): TaskSteps<(x: Float64Array) => void> {
  const { ctx } = run;
  const { l2 } = getPenalty(run);
  const count = yield* computeRowGram(ctx, isQuantized);
  const solve = yield* factorize(run, { offset: 0, stride: align(count, 4) });
  const [d, y] = [ctx.shape.columns, ctx.buffers.column.subarray(0, count)];
  const rows = {
    storage: storageCode.f32,
    count,
    directory: ctx.buffers.activeIndex,
    d,
    width: 1,
    work: 0,
  };
  return (x) => {
    x[d] = 0;
    callKernel(ctx, 'rows_multiply', { scale: 1, V: x, Z: y }, rows);
    solve(y);
    // The pseudoinverse is Sᵀ (S Sᵀ)⁻² S.
    if (l2 === 0) solve(y);
    const [scale, G] = l2 > 0 ? [-1, x] : [1, clear(ctx, x)];
    callKernel(ctx, 'rows_multiply_transposed', { scale, squared: 0, U: y, G }, rows);
    if (l2 > 0) ctx.kernels.f64_scale(d, 1 / l2, x.byteOffset);
  };
}

/** True if the penalty outweighs the errors of quantizing a Gram matrix of this order. */
function hidesQuantization(run: Run, order: number): boolean {
  const { ctx } = run;
  const { cells, diagonal } = vectors.view(ctx);
  const trace = ctx.kernels.f64_sum_abs(cells, diagonal.byteOffset) / ctx.shape.classes;
  return quantizationError * trace < order * getPenalty(run).l2;
}

/**
 * The cheapest side and precision, and their cost in multiply-adds: Infinity if no side fits into memory. `products`: those
 * that conjugate gradients spend on the errors of a sample, which also hide the errors of quantization.
 */
export function planFactor(run: Run) {
  const { ctx, point } = run;
  const { columns: d, classes, maxFeatures, maxRows } = ctx.shape;
  const { precision } = run.state.progress;
  const m = point.active;
  const rows = Math.min(m, countSampleRows(run));
  const products = rows < m ? sampleProducts : 0;
  const planFeatures = (isQuantized: boolean) => {
    const fits =
      maxFeatures > 0 && (!isQuantized || precision === 'f32' || hidesQuantization(run, d));
    const factors = classes * (estimateGramCost(ctx, { order: d, rows, isQuantized }) + d ** 3 / 6);
    const refinement =
      isQuantized && products === 0 ? refinementProducts * estimateProductCost(run) : 0;
    return {
      cost: fits ? factors + refinement : Infinity,
      products,
      precision: isQuantized ? precision : ('f64' as const),
      build: () => factorFeatures(run, isQuantized),
    };
  };
  const planRows = (isQuantized: boolean) => {
    const fits = m > 0 && m <= maxRows && (!isQuantized || hidesQuantization(run, Math.min(m, d)));
    const perCell = rowCellCost[isQuadratic(ctx.options.loss) ? 'quadratic' : 'other'];
    const factor = m * d * ((m * estimateSquareCost(isQuantized)) / 2 + perCell) + m ** 3 / 6;
    const refinement = isQuantized ? refinementProducts * estimateProductCost(run, 'f64') : 0;
    return {
      cost: fits ? factor + refinement : Infinity,
      products: 0,
      // Woodbury's formula divides the rounding errors by l2.
      precision: 'f64' as const,
      build: () => factorActiveRows(run, isQuantized),
    };
  };
  return [planFeatures(false), planFeatures(true), planRows(false), planRows(true)].reduce(
    (best, plan) => (plan.cost < best.cost ? plan : best),
  );
}
