// Standard errors of the weights of a linear model: how much they would vary on another sample of rows. This is the
// sandwich estimator, which stays valid if the rows have unequal variances (Huber 1967, White 1980):
//
//   V = H⁻¹ (Σ g_i² x_i x_iᵀ) H⁻¹      H = Σ h_i x_i x_iᵀ
//
// g_i and h_i are the first and the second derivative of a row's loss by its score, both times its weight. With
// several classes, each class is compared with all others. A penalty shrinks the weights; the errors do not include
// this bias.
import { isLogarithmic, computeRowLoss, type RegressionLoss } from '../../metrics/losses.ts';
import { toDisplayValue } from '../../explain/units.ts';

/** Derivatives of a row's loss by its score. */
export type Derivatives = { readonly gradient: number; readonly hessian: number };

export function computeClassDerivatives(logOdds: number, isTarget: boolean): Derivatives {
  const p = toDisplayValue('log odds', logOdds);
  return { gradient: p - Number(isTarget), hessian: p * (1 - p) };
}

/** First and second derivative of a regression loss at `score`. `loss` is undefined for squared errors. */
export function computeRegressionDerivatives(
  loss: RegressionLoss | undefined,
  y: number,
  score: number,
): Derivatives {
  if (loss === undefined) return { gradient: score - y, hessian: 1 };
  const isScore = !isLogarithmic(loss);
  const step = 1e-3 * ('delta' in loss ? loss.delta : 1);
  const [lossBelow, lossAt, lossAbove] = [-step, 0, step].map((by) =>
    computeRowLoss(loss, y, isScore ? score + by : Math.exp(score + by)),
  ) as [number, number, number];
  return {
    gradient: (lossAbove - lossBelow) / (2 * step),
    hessian: (lossAbove - 2 * lossAt + lossBelow) / step ** 2,
  };
}

/** Symmetric matrices: only the cells with row ≥ column are kept. The last column belongs to the intercept. */
export type SandwichMoments = {
  readonly size: number;
  /** Σ h x xᵀ and Σ g² x xᵀ. */
  readonly hessians: Float64Array;
  readonly gradientSquares: Float64Array;
};

export const createSandwichMoments = (size: number): SandwichMoments => ({
  size,
  hessians: new Float64Array(size * size),
  gradientSquares: new Float64Array(size * size),
});

export function addSandwichMoments(
  { size, hessians, gradientSquares }: SandwichMoments,
  x: Float64Array,
  derivatives: Derivatives,
): void {
  const [hessian, square] = [derivatives.hessian, derivatives.gradient ** 2];
  for (let a = 0; a < size; a++) {
    const [h, g] = [hessian * x[a]!, square * x[a]!];
    if (x[a] === 0) continue;
    for (let b = 0, at = a * size; b <= a; b++, at++) {
      hessians[at]! += h * x[b]!;
      gradientSquares[at]! += g * x[b]!;
    }
  }
}

type Matrix = readonly Float64Array[];

const createMatrix = (size: number, at: (a: number, b: number) => number): Matrix =>
  Array.from({ length: size }, (_, a) =>
    Float64Array.from({ length: size }, (_cell, b) => at(a, b)),
  );

function multiply(left: Matrix, right: Matrix): Matrix {
  return left.map((row) => {
    const sums = new Float64Array(row.length);
    row.forEach((x, k) => {
      const cells = right[k]!;
      for (let j = 0; j < sums.length; j++) sums[j]! += x * cells[j]!;
    });
    return sums;
  });
}

/** The inverse of a positive definite matrix, by Gauss–Jordan elimination. */
function invert(matrix: Matrix): Matrix {
  const rows = matrix.map((row) => row.slice());
  for (const [k, pivotRow] of rows.entries()) {
    const pivot = 1 / pivotRow[k]!;
    pivotRow[k] = 1;
    for (let j = 0; j < pivotRow.length; j++) pivotRow[j]! *= pivot;
    for (const [i, row] of rows.entries()) {
      if (i === k) continue;
      const factor = row[k]!;
      row[k] = 0;
      for (let j = 0; j < row.length; j++) row[j]! -= factor * pivotRow[j]!;
    }
  }
  return rows;
}

/** Added to the unit diagonal: columns that sum to a constant, such as one-hot categories, make H singular. */
const ridge = 1e-6;

/** Covariances of the weights, without the intercept; 0 for columns that do not vary. */
export function computeCovariances({ size, hessians, gradientSquares }: SandwichMoments): Matrix {
  const last = size - 1;
  const cell = (values: Float64Array, a: number, b: number) =>
    values[Math.max(a, b) * size + Math.min(a, b)]!;
  const rows = cell(hessians, last, last);
  const means = Float64Array.from({ length: last }, (_, a) => cell(hessians, a, last) / rows);
  /** Second moments centred on the column means. The intercept absorbs the shift. */
  const centredCell = (values: Float64Array, a: number, b: number) =>
    cell(values, a, b) -
    means[a]! * cell(values, b, last) -
    means[b]! * cell(values, a, last) +
    means[a]! * means[b]! * cell(values, last, last);
  const scales = means.map((_, a) => {
    const variance = centredCell(hessians, a, a);
    return variance > 1e-10 * cell(hessians, a, a) ? 1 / Math.sqrt(variance) : 0;
  });
  const scaled = (values: Float64Array) =>
    createMatrix(last, (a, b) => scales[a]! * scales[b]! * centredCell(values, a, b));
  const inverse = invert(
    scaled(hessians).map((row, a) => row.with(a, scales[a] === 0 ? 1 : row[a]! + ridge)),
  );
  const sandwich = multiply(multiply(inverse, scaled(gradientSquares)), inverse);
  return createMatrix(last, (a, b) => scales[a]! * scales[b]! * sandwich[a]![b]!);
}

/**
 * Errors of a column's categories, such that error(a − b)² ≈ error(a)² + error(b)² for any two (quasi-variances, Firth
 * and de Menezes 2004). The plain error of one category's weight would depend on the other categories.
 */
export function computeQuasiErrors(
  covariances: Matrix,
  indices: readonly number[],
): readonly number[] {
  const contrastVariance = (a: number, b: number) =>
    covariances[a]![a]! + covariances[b]![b]! - 2 * covariances[a]![b]!;
  const sums = indices.map((a) => indices.reduce((sum, b) => sum + contrastVariance(a, b), 0));
  const total = sums.reduce((sum, x) => sum + x, 0) / (2 * (indices.length - 1));
  return sums.map((sum) =>
    Math.sqrt(Math.max(0, indices.length > 2 ? (sum - total) / (indices.length - 2) : sum / 2)),
  );
}
