// Principal directions of tall, dense data, in one pass over the rows: the eigenvectors of the covariance matrix
//
//   C = Σ_i w_i y_i y_iᵀ / (n − 1)        y = s (x − m)
//
// Rows are centred before they are multiplied, so large offsets cost no accuracy. The products are 16-bit integers
// (assembly/linalg/covariance.ts), exact for bytes. `gap` estimates ‖C v − θ v‖ / θ from their rounding. It is large only
// for a direction with a tiny share of the variance; subspace.ts can then refine the result.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { ScheduleContext, Setup } from '../../../engine/program/program.ts';
import { call } from '../../core/parallel/call.ts';
import { mapRows } from '../../core/parallel/map-rows.ts';
import { covarianceCells, covarianceWorkBytes } from '../../core/work-sizes.ts';

export type CovarianceOptions = {
  /** Number of directions. With `share`: their largest number. */
  readonly components: number;
  /** If set, only the directions that explain this share of the variance are computed. */
  readonly share?: number | undefined;
  /** Addresses of d f32 each: the arguments of covariance_add. */
  readonly origin: number;
  readonly factors: number;
  /** Addresses of d f64 each: the arguments of covariance_matrix. */
  readonly scales: number;
  readonly means: number;
};

/** With more columns, the matrix of each partition takes too much memory, and its eigenvalues too long. */
const maxColumns = 1024;
/** With fewer rows, the passes of subspace.ts cost little, and too few rounding errors would average out. */
export const [minRows, minRowsPerColumn] = [10_000, 10];
/** One covariance product is faster than the usual passes of subspace.ts up to this many columns per direction. */
export const maxColumnsPerDirection = 64;
/** Directions that subspace.ts multiplies at least. */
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
  { components, tolerance }: Readonly<Record<'components' | 'tolerance', number>>,
): boolean =>
  storage !== 'csr' &&
  tolerance >= minGap &&
  rows >= Math.max(minRows, minRowsPerColumn * columns) &&
  columns <= Math.min(maxColumns, maxColumnsPerDirection * Math.max(minDirections, components));

const hasExactProducts = ({ storage, weights }: Samples) =>
  storage === 'u8' && weights === undefined;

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
  return { d, k: options.components, maxRotations: 2 * d * d + 256 };
}

type Ctx = ScheduleContext<CovarianceOptions, unknown>;

/** Number of leading eigenvalues that the options ask for. */
function countDirections(sorted: readonly number[], { components, share }: CovarianceOptions) {
  if (share === undefined) return components;
  const total = sorted.reduce((sum, value) => sum + value, 0);
  let [explained, count] = [0, 0];
  while (count < components && explained < share * total) explained += sorted[count++]!;
  return Math.max(1, count);
}

/**
 * The largest estimate of ‖C v − θ v‖ / θ. Columns with few distinct values repeat their rounding errors within a
 * block, so only blocks count as independent.
 */
function estimateGap(ctx: Ctx, values: readonly number[], columnVariances: Float64Array): number {
  const data = ctx.data as Samples;
  const total = columnVariances.reduce((sum, variance) => sum + variance, 0);
  const error = hasExactProducts(data) ? 0 : quantizationError;
  const noise = error * Math.sqrt((total * blockRows) / data.rows);
  const vectors = ctx.arena.f32.subarray(ctx.buffer('vectors') / 4);
  const gaps = values.map((value, t) => {
    const first = t * data.columns;
    const mixed = columnVariances.reduce((sum, x, j) => sum + x * vectors[first + j]! ** 2, 0);
    const residual = noise * (Math.sqrt(mixed) + Math.sqrt(Math.abs(value))) + eigenError * total;
    return residual < value ? residual / value : 1;
  });
  return Math.max(minGap, ...gaps);
}

/** Writes the directions to the buffer `vectors`. Returns their variances; none if the eigenvalues were not found. */
function findEigenvectors(ctx: Ctx, { d, maxRotations }: ReturnType<typeof computeShape>) {
  const { arena, kernels } = ctx;
  const [A, log, work] = [ctx.buffer('matrix'), ctx.buffer('log'), ctx.buffer('work')];
  const [all, indices, V] = [ctx.buffer('eigenvalues'), ctx.buffer('indices'), ctx.buffer('block')];
  const rotations = kernels.symmetric_values(d, maxRotations, A, all, log, work);
  if (rotations < 0) return [];
  const values = arena.f64.slice(all / 8, all / 8 + d);
  const order = Array.from(values.keys()).sort((a, b) => values[b]! - values[a]!);
  const sorted = order.map((index) => values[index]!);
  const k = countDirections(sorted, ctx.options);
  arena.i32.set(order, indices / 4);
  kernels.symmetric_rotate(d, k, rotations, indices, log, V);
  for (let index = d - 2; index >= 0; index--) kernels.symmetric_reflect(d, k, index, A, V, work);
  kernels.basis_columns(d, k, k * 8, V, ctx.buffer('vectors'));
  return sorted.slice(0, k);
}

/** Results: the buffer `vectors` (f32), and `values` (f64): the gap, the number of directions, and their variances. */
export const covarianceProgram = mapRows({
  name: 'covariance',
  shape: computeShape,
  perRow: () => ({}),
  buffers: ({ d, k, maxRotations }) => ({
    matrix: d * d * 8,
    log: maxRotations * 24,
    work: d * 24,
    eigenvalues: d * 8,
    indices: d * 4,
    block: d * k * 8,
    vectors: k * d * 4,
    values: (k + 2) * 8,
  }),
  sums: ({ d }) => covarianceCells(d),
  work: ({ d }) => covarianceWorkBytes(d),
  maps: {
    multiply(ctx, { each, sums, work }) {
      const { origin, factors } = ctx.options;
      each({}, ([storage, count, directory, d], _, weights) => {
        const args = { storage, count, directory, d, origin, factors, weights, sums, work };
        call(ctx, 'covariance_add', args);
      });
    },
  },
  *steps(ctx, rows, shape) {
    const { arena, kernels, options } = ctx;
    const { d } = shape;
    const data = ctx.data as Samples;
    const sums = yield* rows.map('multiply', covarianceCells(d));
    const [matrix, weight] = [ctx.buffer('matrix'), data.weights?.total ?? data.rows];
    kernels.covariance_matrix(d, weight, options.scales, options.means, sums, matrix);
    const diagonal = Float64Array.from(
      { length: d },
      (_, j) => arena.f64[matrix / 8 + j * (d + 1)]!,
    );
    const values = findEigenvectors(ctx, shape);
    const gap = values.length === 0 ? 1 : estimateGap(ctx, values, diagonal);
    ctx.report({ pass: 1, gap, explained: values.reduce((sum, value) => sum + value, 0) });
    arena.f64.set([gap, values.length, ...values], ctx.buffer('values') / 8);
    ctx.share('vectors', 0, values.length * d * 4);
    ctx.share('values', 0, (values.length + 2) * 8);
  },
});
