// Principal directions of tall, dense data, in one pass over the rows: the eigenvectors of the covariance matrix
//
//   C = Σ_i w_i y_i y_iᵀ / (n − 1)        y = s (x − m)
//
// Rows are centred before they are multiplied, so large offsets cost no accuracy. The products are f32 or 16-bit
// integers (assembly/linalg/covariance.ts), exact for bytes. `gap` estimates ‖C v − θ v‖ / θ from their rounding. It is
// large only for a direction with a tiny share of the variance; Lanczos can then refine the result.
import { maxBy } from '../../../base/lists.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import {
  covarianceCells,
  covarianceWorkBytes,
} from '../../../engine/memory/bindings/linalg/covariance.ts';
import type { Setup } from '../../../engine/program/program.ts';
import { callKernel, f32, f64, i32 } from '../../core/solver/buffers.ts';
import { Solver } from '../../core/solver/solver.ts';

export type CovarianceOptions = {
  /** Number of directions. With `share`: their largest number. */
  readonly nComponents: number;
  /** If set, only the directions that explain this share of the variance are computed. */
  readonly share?: number | undefined;
  /** True for f32 products, false for integer ones. */
  readonly usesFloats: boolean;
  /** Addresses of d f32 each: the arguments of covariance_add. */
  readonly origin: number;
  readonly factors: number;
  /** Addresses of d f64 each: the arguments of covariance_matrix. */
  readonly scales: number;
  readonly means: number;
};

/** With more columns, the matrix of each partition takes too much memory, and its eigenvalues too long. */
const maxColumns = 1024;
/** With fewer rows, the passes of Lanczos cost little, and too few rounding errors would average out. */
export const [minRows, minRowsPerColumn] = [10_000, 10];
/** One covariance product is faster than the usual passes of Lanczos up to this many columns per direction. */
export const maxColumnsPerDirection = 64;
/** Directions that Lanczos multiplies at least. */
export const minDirections = 8;

/** Rounding error of a quantized column, as a share of its norm, and the number of rows that are quantized together. */
const [quantizationError, blockRows] = [2e-4, 512];
/** Rounding error of the eigenvalues in f64, as a share of the total variance. */
const eigenError = 1e-13;
/** The least `gap`: the directions are stored as f32. */
const minGap = 1e-7;

/** True if the covariance matrix is the faster way to `components` directions. */
export const suitsCovariance = (
  { storage, rows, columns }: Samples,
  { nComponents, tol }: Readonly<Record<'nComponents' | 'tol', number>>,
): boolean =>
  storage !== 'csr' &&
  tol >= minGap &&
  rows >= Math.max(minRows, minRowsPerColumn * columns) &&
  columns <= Math.min(maxColumns, maxColumnsPerDirection * Math.max(minDirections, nComponents));

const hasExactProducts = ({ storage, weights }: Samples) =>
  storage === 'u8' && weights === undefined;

/** Up to this many columns, quantizing floats saves little time, and its error often requires a refinement. */
export const maxFloatColumns = 384;
/** Rounding error of a sum of f32 products, as a share of the columns' norms. */
const floatError = 1e-7;

/** Up to this many columns per direction, a refinement takes longer than quantizing has saved. */
export const refinedColumnsPerDirection = 8;

const estimateIntegerError = (data: Samples) =>
  hasExactProducts(data) ? 0 : quantizationError * Math.sqrt(blockRows / data.rows);

/** True if f32 products are the faster way. The last of many directions varies about as much as one column. */
export function suitsFloats(
  data: Samples,
  { nComponents, tol }: Readonly<Record<'nComponents' | 'tol', number>>,
): boolean {
  const { columns } = data;
  const needsRefinement = 2 * estimateIntegerError(data) * Math.sqrt(columns) > tol;
  return (
    !hasExactProducts(data) &&
    (columns <= maxFloatColumns ||
      (needsRefinement && columns <= refinedColumnsPerDirection * nComponents))
  );
}

export type ColumnStats = Readonly<Record<'means' | 'deviations' | 'scales', Float64Array>>;

/** The values of the four vectors in CovarianceOptions. The kernel reads values as stored, without `data.scale`. */
export function computeCovarianceVectors(
  data: Samples,
  { means, deviations, scales }: ColumnStats,
) {
  const isExact = hasExactProducts(data);
  const scale = Math.fround(data.scale);
  const origin = means.map((mean) => (isExact ? Math.round : Math.fround)(mean / scale));
  // Columns of variance 1 cannot overflow f32. Constant columns become 0.
  const factors = deviations.map((x) => (x === 0 ? 0 : isExact ? 1 : Math.fround(scale / x)));
  const unit = scale / Math.sqrt(data.rows - 1);
  return {
    origin,
    factors,
    scales: factors.map((factor, j) => (factor === 0 ? 0 : (unit * scales[j]!) / factor)),
    means: factors.map((factor, j) => factor * (means[j]! / scale - origin[j]!)),
  };
}

function computeShape({ data, options }: Setup<CovarianceOptions>) {
  const { columns: d } = data as Samples;
  // The eigenvalues take about d² rotations.
  return { d, k: options.nComponents, maxRotations: 2 * d * d + 256 };
}

const solver = new Solver({
  name: 'covariance',
  shape: computeShape,
  buffers: ({ d, k, maxRotations }) => ({
    sums: f64(covarianceCells(d)),
    matrix: f64(d * d),
    log: f64(3 * maxRotations),
    work: f64(3 * d),
    eigenvalues: f64(d),
    indices: i32(d),
    block: f64(d * k),
    vectors: f32(k * d),
    values: f64(k + 2),
  }),
  hasPlainTasks: () => true,
  indexesOnScan: true,
  workBytes: ({ d }) => covarianceWorkBytes(d),
  hasReplicableDriver: () => true,
});
type Driver = typeof solver.Driver;

const sumProducts = solver.task(
  'multiply',
  { sums: 'sums', sparse: true },
  (ctx, { scan, term }) => {
    const { origin, factors, usesFloats } = ctx.options;
    const kernel = usesFloats ? 'covariance_add_floats' : 'covariance_add';
    scan((rows) => callKernel(ctx, kernel, { origin, factors, sums: term }, rows));
  },
);

/** Number of leading eigenvalues that the options ask for. */
function countDirections(sorted: readonly number[], { nComponents, share }: CovarianceOptions) {
  if (share === undefined) return nComponents;
  const total = sorted.reduce((sum, value) => sum + value, 0);
  let [explained, count] = [0, 0];
  while (count < nComponents && explained < share * total) explained += sorted[count++]!;
  return Math.max(1, count);
}

/**
 * The largest estimate of ‖C v − θ v‖ / θ. Columns with few distinct values repeat their rounding errors within a
 * block, so only blocks count as independent.
 */
function estimateGap(
  ctx: Driver,
  values: readonly number[],
  columnVariances: Float64Array,
): number {
  const { data } = ctx;
  const total = columnVariances.reduce((sum, variance) => sum + variance, 0);
  const noise =
    (ctx.options.usesFloats ? floatError : estimateIntegerError(data)) * Math.sqrt(total);
  const { vectors } = ctx.buffers;
  const gaps = values.map((value, t) => {
    const first = t * data.columns;
    const mixed = columnVariances.reduce((sum, x, j) => sum + x * vectors[first + j]! ** 2, 0);
    const residual = noise * (Math.sqrt(mixed) + Math.sqrt(Math.abs(value))) + eigenError * total;
    return residual < value ? residual / value : 1;
  });
  return Math.max(minGap, maxBy(gaps));
}

/** Writes the directions to the buffer `vectors`. Returns their variances; none if the eigenvalues were not found. */
function findEigenvectors(ctx: Driver) {
  const { kernels, buffers } = ctx;
  const { d, maxRotations } = ctx.shape;
  const { eigenvalues: values, indices } = buffers;
  const [A, V] = [buffers.matrix.byteOffset, buffers.block.byteOffset];
  const [log, work] = [buffers.log.byteOffset, buffers.work.byteOffset];
  const rotations = kernels.symmetric_values(d, maxRotations, A, values.byteOffset, log, work);
  if (rotations < 0) return [];
  const order = Array.from(values.keys()).sort((a, b) => values[b]! - values[a]!);
  const sorted = order.map((index) => values[index]!);
  const k = countDirections(sorted, ctx.options);
  indices.set(order);
  kernels.symmetric_rotate(d, k, rotations, indices.byteOffset, log, V);
  for (let index = d - 2; index >= 0; index--) kernels.symmetric_reflect(d, k, index, A, V, work);
  kernels.basis_columns(d, k, k * 8, V, ctx.buffers.vectors.byteOffset);
  return sorted.slice(0, k);
}

/** Results: the buffer `vectors` (f32), and `values` (f64): the gap, the number of directions, and their variances. */
export const covarianceProgram = solver.program([], function* (ctx) {
  const { kernels, options, data, buffers } = ctx;
  const { d } = ctx.shape;
  const { sums, matrix } = buffers;
  yield* sumProducts(ctx);
  const weight = data.weights?.total ?? data.rows;
  kernels.covariance_matrix(
    d,
    weight,
    options.scales,
    options.means,
    sums.byteOffset,
    matrix.byteOffset,
  );
  const diagonal = Float64Array.from({ length: d }, (_, j) => matrix[j * (d + 1)]!);
  const values = findEigenvectors(ctx);
  const gap = values.length === 0 ? 1 : estimateGap(ctx, values, diagonal);
  ctx.report({ iteration: 1, gap, explained: values.reduce((sum, value) => sum + value, 0) });
  buffers.values.set([gap, values.length, ...values]);
  ctx.shareArray(buffers.vectors.subarray(0, values.length * d));
  ctx.shareArray(buffers.values.subarray(0, values.length + 2));
});
