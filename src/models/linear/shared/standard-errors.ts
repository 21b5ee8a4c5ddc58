// Standard errors of the weights of a linear model: how much they would vary on another sample of rows. This is the
// sandwich estimator, which stays valid if the rows have unequal variances (Huber 1967, White 1980):
//
//   V = H⁻¹ (Σ g_i² x_i x_iᵀ) H⁻¹      H = Σ h_i x_i x_iᵀ
//
// g_i and h_i are the first and the second derivative of a row's loss by its score, both times its weight. With
// several classes, each class is compared with all others. A penalty shrinks the weights; the errors do not include
// this bias.
import { align } from '../../../engine/memory/address.ts';
import { gemm64WorkBytes } from '../../../engine/memory/bindings/linalg/gemm64.ts';
import type { Context } from '../../../engine/program/program.ts';
import { allocateArray, callKernel, f64 } from '../../core/solver/buffers.ts';
import { isLogarithmic, computeRowLoss, type RegressionLoss } from '../../metrics/losses.ts';

export type KernelHost = Pick<Context<unknown>, 'arena' | 'kernels'>;

/** Derivatives of a row's loss by its score. */
type Derivatives = { readonly gradient: number; readonly hessian: number };

/** First and second derivative of a regression loss at `score`. `loss` is undefined for squared errors. */
export function computeRegressionDerivatives(
  loss: RegressionLoss | undefined,
  y: number,
  score: number,
): Derivatives {
  if (loss === undefined) return { gradient: score - y, hessian: 1 };
  const isScore = !isLogarithmic(loss);
  const step = 1e-3 * ('delta' in loss ? loss.delta : 1);
  const evaluate = (z: number) => computeRowLoss(loss, y, isScore ? z : Math.exp(z));
  const lossBelow = evaluate(score - step);
  const lossAbove = evaluate(score + step);
  return {
    gradient: (lossAbove - lossBelow) / (2 * step),
    hessian: (lossAbove - 2 * evaluate(score) + lossBelow) / step ** 2,
  };
}

/** A row has the data's columns, then a 1 for the intercept, then a 0 if that makes their number even. */
export const countPaddedColumns = (columns: number): number => align(columns + 1, 2);

export type SandwichMoments = {
  readonly columns: number;
  /** Σ h x xᵀ and Σ g² x xᵀ, of padded rows. */
  readonly hessians: Float64Array;
  readonly gradientSquares: Float64Array;
};

type Covariances = (a: number, b: number) => number;

/** Inverts a positive definite n × n matrix in place, by Gauss–Jordan elimination. */
function invert({ kernels }: KernelHost, n: number, matrix: Float64Array): void {
  const at = matrix.byteOffset;
  for (let k = 0; k < n; k++) {
    const pivot = matrix[k * n + k]!;
    matrix[k * n + k] = 1;
    kernels.f64_scale(n, 1 / pivot, at + 8 * k * n);
    for (let i = 0; i < n; i++) {
      if (i === k) continue;
      const factor = matrix[i * n + k]!;
      matrix[i * n + k] = 0;
      kernels.f64_axpy(n, -factor, at + 8 * k * n, at + 8 * i * n);
    }
  }
}

/** Added to the unit diagonal: columns that sum to a constant, such as one-hot categories, make H singular. */
const ridge = 1e-6;

/**
 * Covariances of the weights of the columns in `active`, by position in that list; 0 for columns that do not vary. They
 * are allocated in the host's memory.
 */
export function computeCovariances(
  host: KernelHost,
  { columns, hessians, gradientSquares }: SandwichMoments,
  active: readonly number[],
): Covariances {
  const [stride, n] = [countPaddedColumns(columns), align(active.length, 2)];
  const intercept = columns * stride;
  const means = active.map((j) => hessians[intercept + j]! / hessians[intercept + columns]!);
  /** Second moments centred on the column means. The intercept absorbs the shift. */
  const centre = (values: Float64Array, a: number, b: number) =>
    values[active[a]! * stride + active[b]!]! -
    means[a]! * values[intercept + active[b]!]! -
    means[b]! * values[intercept + active[a]!]! +
    means[a]! * means[b]! * values[intercept + columns]!;
  const scales = active.map((j, a) => {
    const variance = centre(hessians, a, a);
    return variance > 1e-10 * hessians[j * stride + j]! ? 1 / Math.sqrt(variance) : 0;
  });
  const standardize = (values: Float64Array) => {
    const matrix = allocateArray(host, f64(n * n)).fill(0);
    for (let a = 0; a < active.length; a++) {
      for (let b = 0; b <= a; b++)
        matrix[a * n + b] = matrix[b * n + a] = scales[a]! * scales[b]! * centre(values, a, b);
    }
    return matrix;
  };
  const [inverse, sandwich] = [standardize(hessians), standardize(gradientSquares)];
  for (let a = 0; a < n; a++) inverse[a * n + a]! += scales[a] ? ridge : 1;
  invert(host, n, inverse);
  const [product, work] = [
    allocateArray(host, f64(n * n)),
    host.arena.allocate(gemm64WorkBytes(n)),
  ];
  const strides = { across: 8 * n, along: 8, bBytes: 8 * n, cBytes: 8 * n };
  const common = { add: false, m: n, n, k: n, work, ...strides };
  callKernel(host, 'f64_gemm', { A: inverse, B: sandwich, C: product }, common);
  callKernel(host, 'f64_gemm', { A: product, B: inverse, C: sandwich }, common);
  return (a, b) => scales[a]! * scales[b]! * sandwich[a * n + b]!;
}

/**
 * Errors of a column's categories, such that error(a − b)² ≈ error(a)² + error(b)² for any two (quasi-variances, Firth
 * and de Menezes 2004). The plain error of one category's weight would depend on the other categories.
 */
export function computeQuasiErrors(
  covariances: Covariances,
  indices: readonly number[],
): readonly number[] {
  const contrastVariance = (a: number, b: number) =>
    covariances(a, a) + covariances(b, b) - 2 * covariances(a, b);
  const sums = indices.map((a) => indices.reduce((sum, b) => sum + contrastVariance(a, b), 0));
  const total = sums.reduce((sum, x) => sum + x, 0) / (2 * (indices.length - 1));
  return sums.map((sum) =>
    Math.sqrt(Math.max(0, indices.length > 2 ? (sum - total) / (indices.length - 2) : sum / 2)),
  );
}
