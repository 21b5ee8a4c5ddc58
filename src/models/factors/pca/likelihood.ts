// The normal distribution that a PCA describes (Tipping and Bishop 1999), in the units of the data.
//
//   y = s (x − mean)  ~  N(0, Vᵀ Λ V + σ² (I − Vᵀ V))        V: the components; Λ: their variances; σ²: the noise variance
import { SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { sumBy } from '../../../base/lists.ts';
import { createSparseSummer, type EncodedRow } from '../../core/predict/sparse-row.ts';
import type { Tensors } from '../../store/tensors.ts';

export type PcaDistribution = {
  readonly variances: readonly number[];
  readonly noiseVariance: number;
  readonly tensors: Tensors;
};

function readAxes({ variances, tensors: { floats } }: PcaDistribution) {
  // A constant column has the scale 0.
  const scales = Array.from(floats('scales'), (scale) => scale || 1);
  const [all, d] = [floats('components'), scales.length];
  const components = variances.map((_, k) => all.subarray(k * d, (k + 1) * d));
  return { scales, components, others: d - components.length };
}

/** True if a direction has no variance, so that there is neither a density nor a precision matrix. */
export const isSingular = (pca: PcaDistribution): boolean =>
  pca.variances.includes(0) || (readAxes(pca).others > 0 && !(pca.noiseVariance > 0));

/** Returns a function for row i of Σ_k w_k v_k v_kᵀ, up to its diagonal. */
const sumWithoutKernel =
  (vectors: readonly Float32Array[], weights: readonly number[]) =>
  (i: number): Float64Array => {
    const sums = new Float64Array(i + 1);
    vectors.forEach((vector, k) => {
      const weight = weights[k]! * vector[i]!;
      for (let j = 0; j <= i; j++) sums[j]! += weight * vector[j]!;
    });
    return sums;
  };

/** The covariance matrix for the power 1, and its inverse for −1. @throws ERR_LIMIT */
export function raiseCovariance(
  pca: PcaDistribution,
  power: 1 | -1,
  sumOuterProducts = sumWithoutKernel,
): number[][] {
  const { scales, components, others } = readAxes(pca);
  if (scales.length > limits.covarianceColumns) {
    const rule = `the matrix may have at most ${limits.covarianceColumns} columns, got ${scales.length}`;
    throw new SystemError('ERR_LIMIT', `${rule}: use components and explainedVariance`);
  }
  const noise = others > 0 ? pca.noiseVariance ** power : 0;
  const excess = pca.variances.map((variance) => variance ** power - noise);
  const sumRow = sumOuterProducts(components, excess);
  const blank = scales.map(() => NaN);
  const matrix = scales.map(() => blank.slice());
  matrix.forEach((row, i) => {
    const sums = sumRow(i);
    sums[i]! += noise;
    for (let j = 0; j <= i; j++) {
      const scale = scales[i]! * scales[j]!;
      row[j] = matrix[j]![i] = power > 0 ? sums[j]! / scale : sums[j]! * scale;
    }
  });
  return matrix;
}

/** Returns a function for the codes of a sparse row, and for the squared length of its residual. Undefined for a dense row. */
function createSparseProjector(pca: PcaDistribution) {
  const [{ scales, components }, means] = [readAxes(pca), pca.tensors.floats('means')];
  const sumTerms = createSparseSummer(components.length + 1, scales.length, (k, j, x) => {
    const y = scales[j]! * (x - means[j]!);
    return y * (components[k]?.[j] ?? y);
  });
  let gram: number[][] | undefined;
  return (row: EncodedRow) => {
    const sums = sumTerms(row);
    if (sums === undefined) return undefined;
    // The components are orthonormal only in float32, so each step of the dense form is followed exactly.
    gram ??= components.map((a, k) =>
      components.slice(0, k + 1).map((b) => a.reduce((sum, v, j) => sum + v * b[j]!, 0)),
    );
    const codes: number[] = [];
    let residual = sums.at(-1)!;
    gram.forEach((products, k) => {
      codes.push(codes.reduce((code, earlier, l) => code - earlier * products[l]!, sums[k]!));
      residual -= (2 - products[k]!) * codes[k]! ** 2;
    });
    return { codes, residual };
  };
}

/** Subtracts from y its projection on a unit vector, and returns the coordinate. */
function removeComponent(axis: Float32Array, y: Float64Array): number {
  let code = 0;
  for (let j = 0; j < y.length; j++) code += axis[j]! * y[j]!;
  for (let j = 0; j < y.length; j++) y[j]! -= code * axis[j]!;
  return code;
}

/** Returns a function for the log density of a loaded row. */
export function createDensityScorer(pca: PcaDistribution): (row: ArrayLike<number>) => number {
  const { variances, noiseVariance, tensors } = pca;
  const [{ scales, components, others }, means] = [readAxes(pca), tensors.floats('means')];
  const logDeterminant =
    sumBy(variances, Math.log) +
    (others && others * Math.log(noiseVariance)) -
    2 * sumBy(scales, Math.log);
  const constant = scales.length * Math.log(2 * Math.PI) + logDeterminant;
  const rest = new Float64Array(scales.length);
  const projectSparse = createSparseProjector(pca);
  const project = (row: ArrayLike<number>) => {
    for (let j = 0; j < rest.length; j++) rest[j] = scales[j]! * (row[j]! - means[j]!);
    // The residual is formed, since ‖y‖² − ‖V y‖² would cancel where the noise is small.
    const codes = components.map((axis) => removeComponent(axis, rest));
    let residual = 0;
    for (let j = 0; j < rest.length; j++) residual += rest[j]! * rest[j]!;
    return { codes, residual };
  };
  return (row) => {
    const { codes, residual } = projectSparse(row) ?? project(row);
    const squares = codes.reduce((sum, code, k) => sum + code ** 2 / variances[k]!, 0);
    return -(constant + (squares + (others > 0 ? residual / noiseVariance : 0))) / 2;
  };
}
