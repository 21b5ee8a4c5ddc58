// The components of a Gaussian mixture as they are saved: weights, means, and factors W with WᵀW = Σ⁻¹.
// A factor is lower triangular, or only its diagonal.
import { upTo } from '../../base/lists.ts';
import { drawNormal, type Prng } from '../../base/prng.ts';

export const covarianceTypes = ['full', 'diag', 'tied', 'spherical'] as const;
export type CovarianceType = (typeof covarianceTypes)[number];

export type MixtureFacts = {
  readonly features: number;
  readonly covarianceType: CovarianceType;
  /** The weight of each component; their sum is 1. */
  readonly mixingWeights: readonly number[];
  /** Number of training rows. */
  readonly rows: number;
  /** Absent if it is the usual default. It is the default of a warm start. */
  readonly regCovar?: number;
  /** The covariances include the noise of indicators.ts. */
  readonly isDequantized?: boolean;
};

export const isFull = (type: CovarianceType): boolean => type === 'full' || type === 'tied';

export const countFactorCells = (d: number, type: CovarianceType): number =>
  isFull(type) ? d * d : d;

/** ln (π N(μ | μ, Σ)) of a component with `d` columns. */
export function computeConstant(weight: number, factor: Float32Array, d: number): number {
  const step = factor.length > d ? d + 1 : 1;
  let sum = Math.log(weight) - (d / 2) * Math.log(2 * Math.PI);
  for (let j = 0; j < d; j++) sum += Math.log(factor[j * step]!);
  return sum;
}

export function listConstants({ mixingWeights, features }: MixtureFacts, factors: Float32Array) {
  const cells = factors.length / mixingWeights.length;
  return mixingWeights.map((weight, k) =>
    computeConstant(weight, factors.subarray(k * cells, (k + 1) * cells), features),
  );
}

/** The number of free parameters, for information criteria. */
export function countParameters({ mixingWeights, features: d, covarianceType }: MixtureFacts) {
  const [K, triangle] = [mixingWeights.length, (d * (d + 1)) / 2];
  const covariances = { full: K * triangle, diag: K * d, tied: triangle, spherical: K };
  return K - 1 + K * d + covariances[covarianceType];
}

/** Σ = W⁻¹ W⁻ᵀ of a full factor. */
export function invertFactor(factor: Float32Array, d: number): number[][] {
  const lower: number[][] = [];
  for (let i = 0; i < d; i++) {
    lower.push(
      Array.from({ length: i + 1 }, (_, j) => {
        let rest = Number(i === j);
        for (let t = j; t < i; t++) rest -= factor[i * d + t]! * lower[t]![j]!;
        return rest / factor[i * d + i]!;
      }),
    );
  }
  return lower.map((a) => lower.map((b) => a.reduce((sum, x, t) => sum + x * (b[t] ?? 0), 0)));
}

/** Σ⁻¹ = Wᵀ W of a full factor. */
export function squareFactor(factor: Float32Array, d: number): number[][] {
  const multiplyColumns = (i: number, j: number) => {
    let sum = 0;
    for (let t = Math.max(i, j); t < d; t++) sum += factor[t * d + i]! * factor[t * d + j]!;
    return sum;
  };
  return upTo(d).map((i) => upTo(d).map((j) => multiplyColumns(i, j)));
}

/** A draw from N(0, Σ): the solution of W x = z, for a standard normal z. */
export function drawDeviation(prng: Prng, factor: Float32Array, d: number): number[] {
  const [x, hasRows]: [number[], boolean] = [[], factor.length > d];
  for (let i = 0; i < d; i++) {
    let rest = drawNormal(prng);
    for (let j = 0; hasRows && j < i; j++) rest -= factor[i * d + j]! * x[j]!;
    x.push(rest / factor[hasRows ? i * d + i : i]!);
  }
  return x;
}
