// The Rayleigh-Ritz step: the best approximations to eigenvectors in the basis, and their errors.
import { computeNorm, maxBy } from '../../../../base/lists.ts';
import type { Eigen } from '../../tall.ts';
import { computeResidual, listBlocks, type Basis } from './basis.ts';
import { solveGradedEigen } from './graded.ts';

/** Rounding error of the product of a random vector, as a share of the largest eigenvalue. */
const productError = 2 ** -23;
/** Bound on the rounding error of a product, as a share of the variance along its own vector. */
const roundingError = 2e-6;
/** An error below this share of the vector's eigenvalue is attributed to rounding, whatever the tolerance. */
const minError = 1e-4;
/** A direction has no variance if it varies by less than this share of its columns' values, or of the first direction. */
const constantShare = { values: 1e-6, first: 1e-13 } as const;

export type RitzPairs = Eigen & {
  /** The largest error of a requested vector, as a share of its eigenvalue. */
  readonly gap: number;
  /** The gap is due to rounding: only new products of the Ritz vectors can lower it. */
  readonly needsRefinement: boolean;
};

/** Qᵀ C Q. Of two mirrored cells, that of the later product is the more accurate. */
function readProjected({ ctx, state: { m, capacity } }: Basis): Float64Array {
  const { projected } = ctx.buffers;
  const matrix = new Float64Array(m * m);
  for (let j = 0; j < m; j++) {
    for (let i = 0; i <= j; i++)
      matrix[i * m + j] = matrix[j * m + i] = projected[j * capacity + i]!;
  }
  return matrix;
}

const measureResiduals = (basis: Basis, eigen: Eigen) =>
  Array.from({ length: basis.ctx.shape.k }, (_, t) =>
    computeNorm(computeResidual(basis, eigen, t)),
  );

function computeInitialPairs(basis: Basis): RitzPairs {
  const { tol, magnitudes } = basis.ctx.options;
  const { m } = basis.state;
  const matrix = readProjected(basis);
  const eigen = basis.tall.eigen(m, (i, j) => matrix[i * m + j]!);
  const { values } = eigen;
  const noise = productError * Math.abs(values[0]!);
  const relative = (error: number, t: number) => error / Math.max(noise, values[t]!);
  const residuals = measureResiduals(basis, eigen);
  const gap = maxBy(residuals.map((norm, t) => (norm > noise ? relative(norm, t) : 0)));
  const floor = relative(noise, residuals.length - 1);
  const needsRefinement = magnitudes !== undefined && gap <= tol && floor > Math.max(tol, minError);
  return { ...eigen, gap: needsRefinement ? floor : gap, needsRefinement };
}

/** The requested eigenvalues, with 0 for those that are no more than the rounding of the rows. */
function zeroNoiseEigenvalues(basis: Basis, { values, vectors }: Eigen): number[] {
  const { ctx, state, tall, Q, block } = basis;
  const { d, k, blockSize } = ctx.shape;
  const { at, rowBytes } = block;
  return listBlocks(ctx, k).flatMap(({ first, count }) => {
    tall.multiply(Q, state.m, (i, t) => vectors(i, first + t), block, count);
    ctx.kernels.basis_scale(d, blockSize, ctx.options.magnitudes!, rowBytes, at, rowBytes, at);
    const squares = tall.cross(block, count, block, count);
    const noiseFloor = (t: number) =>
      constantShare.values ** 2 * squares(t, t) + constantShare.first ** 2 * values[0]!;
    return values
      .slice(first, first + count)
      .map((value, t) => (value <= noiseFloor(t) ? 0 : value));
  });
}

/** Each product is accurate relative to its own variance, so the error of a Ritz vector depends on its coordinates. */
function computeRefinedPairs(basis: Basis): RitzPairs {
  const { m } = basis.state;
  const matrix = readProjected(basis);
  const graded = solveGradedEigen(basis.tall, m, matrix);
  const values = zeroNoiseEigenvalues(basis, graded);
  const estimateNoise = (t: number) => {
    let deviation = 0;
    for (let i = 0; i < m; i++) {
      deviation += Math.abs(graded.vectors(i, t)) * Math.sqrt(Math.abs(matrix[i * m + i]!));
    }
    return roundingError * deviation ** 2;
  };
  const relative = (error: number, t: number) =>
    values[t]! > 0 && error > minError * values[t]! ? Math.min(1, error / values[t]!) : 0;
  const noise = maxBy(values.map((_, t) => relative(estimateNoise(t), t)));
  return {
    values,
    vectors: graded.vectors,
    gap: Math.max(noise, maxBy(measureResiduals(basis, graded).map(relative))),
    needsRefinement: noise > basis.ctx.options.tol,
  };
}

export const computeRitzPairs = (basis: Basis): RitzPairs =>
  basis.state.isRefining ? computeRefinedPairs(basis) : computeInitialPairs(basis);

/** Eigenvalues that differ by twice this share count as copies even if their vectors are exact, unless the tolerance is smaller. */
export const copyShare = 1e-3;

/**
 * A Krylov space has at most `band` eigenvectors of a multiple eigenvalue, as of balanced categories. True if that many
 * agree within their errors, so that further copies could displace the last requested value by more than the tolerance.
 * `noise`: the share by which estimated products may set copies apart.
 */
export function mayHideCopies(basis: Basis, eigen: Eigen, noise = 0): boolean {
  const [{ ctx, state, length }, { values }] = [basis, eigen];
  const { k } = ctx.shape;
  const tol = Math.max(ctx.options.tol, minError);
  const last = Math.max(values[k - 1]!, productError * values[0]!);
  const endsCluster = (value: number, t: number) => {
    if (!(value > (1 + 2 * tol) * last)) return false;
    const error = computeNorm(computeResidual(basis, eigen, t + state.band - 1)) / value;
    return (
      values[t]! <= (1 + 2 * Math.max(noise, Math.min(tol, Math.max(copyShare, error)))) * value
    );
  };
  return state.m < length && values.slice(state.band - 1, k).some(endsCluster);
}
