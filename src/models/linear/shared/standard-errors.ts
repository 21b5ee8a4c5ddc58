// Standard errors of the weights of a linear model: how much they would vary on another sample of rows. This is the
// sandwich estimator, which stays valid if the rows have unequal variances (Huber 1967, White 1980):
//
//   V = H⁻¹ (Σ g_i² x_i x_iᵀ) H⁻¹      H = Σ h_i x_i x_iᵀ
//
// g_i and h_i are the first and the second derivative of a row's loss by its score, both times its weight. With
// several classes, each class is compared with all others. A penalty shrinks the weights; the errors do not include
// this bias.
import { isLogarithmic, lossOfNumber, type NumberLoss } from '../../metrics/losses.ts';
import { shownAs } from '../../explain/units.ts';

/** Derivatives of a row's loss by its score. */
export type Slopes = { readonly slope: number; readonly bend: number };

export function slopesOfClass(odds: number, isOwn: boolean): Slopes {
  const chance = shownAs('log odds', odds);
  return { slope: chance - Number(isOwn), bend: chance * (1 - chance) };
}

/** First and second derivative of a regression loss at `score`. `loss` is undefined for squared errors. */
export function slopesOfNumber(loss: NumberLoss | undefined, y: number, score: number): Slopes {
  if (loss === undefined) return { slope: score - y, bend: 1 };
  const isScore = !isLogarithmic(loss);
  const step = 1e-3 * ('delta' in loss ? loss.delta : 1);
  const [less, own, more] = [-step, 0, step].map((by) =>
    lossOfNumber(loss, y, isScore ? score + by : Math.exp(score + by)),
  ) as [number, number, number];
  return { slope: (more - less) / (2 * step), bend: (more - 2 * own + less) / step ** 2 };
}

/** Symmetric matrices: only the cells with row ≥ column are kept. The last column belongs to the intercept. */
export type Moments = {
  readonly size: number;
  /** Σ h x xᵀ and Σ g² x xᵀ. */
  readonly bends: Float64Array;
  readonly slopes: Float64Array;
};

export const openMoments = (size: number): Moments => ({
  size,
  bends: new Float64Array(size * size),
  slopes: new Float64Array(size * size),
});

export function addMoments({ size, bends, slopes }: Moments, x: Float64Array, own: Slopes): void {
  const [bend, square] = [own.bend, own.slope ** 2];
  for (let a = 0; a < size; a++) {
    const [h, g] = [bend * x[a]!, square * x[a]!];
    if (x[a] === 0) continue;
    for (let b = 0, at = a * size; b <= a; b++, at++) {
      bends[at]! += h * x[b]!;
      slopes[at]! += g * x[b]!;
    }
  }
}

type Matrix = readonly Float64Array[];

const matrixOf = (size: number, at: (a: number, b: number) => number): Matrix =>
  Array.from({ length: size }, (_, a) =>
    Float64Array.from({ length: size }, (_cell, b) => at(a, b)),
  );

function product(one: Matrix, other: Matrix): Matrix {
  return one.map((row) => {
    const sums = new Float64Array(row.length);
    row.forEach((x, k) => {
      const cells = other[k]!;
      for (let j = 0; j < sums.length; j++) sums[j]! += x * cells[j]!;
    });
    return sums;
  });
}

/** The inverse of a positive definite matrix, by Gauss–Jordan elimination. */
function inverseOf(matrix: Matrix): Matrix {
  const rows = matrix.map((row) => row.slice());
  for (const [k, own] of rows.entries()) {
    const pivot = 1 / own[k]!;
    own[k] = 1;
    for (let j = 0; j < own.length; j++) own[j]! *= pivot;
    for (const [i, row] of rows.entries()) {
      if (i === k) continue;
      const factor = row[k]!;
      row[k] = 0;
      for (let j = 0; j < row.length; j++) row[j]! -= factor * own[j]!;
    }
  }
  return rows;
}

/** Added to the unit diagonal: columns that sum to a constant, such as one-hot categories, make H singular. */
const ridge = 1e-6;

/** Covariances of the weights, without the intercept; 0 for columns that do not vary. */
export function covariancesOf({ size, bends, slopes }: Moments): Matrix {
  const last = size - 1;
  const cell = (of: Float64Array, a: number, b: number) =>
    of[Math.max(a, b) * size + Math.min(a, b)]!;
  const rows = cell(bends, last, last);
  const means = Float64Array.from({ length: last }, (_, a) => cell(bends, a, last) / rows);
  /** Second moments centred on the column means. The intercept absorbs the shift. */
  const around = (of: Float64Array, a: number, b: number) =>
    cell(of, a, b) -
    means[a]! * cell(of, b, last) -
    means[b]! * cell(of, a, last) +
    means[a]! * means[b]! * cell(of, last, last);
  const scales = means.map((_, a) => {
    const spread = around(bends, a, a);
    return spread > 1e-10 * cell(bends, a, a) ? 1 / Math.sqrt(spread) : 0;
  });
  const scaled = (of: Float64Array) =>
    matrixOf(last, (a, b) => scales[a]! * scales[b]! * around(of, a, b));
  const inverse = inverseOf(
    scaled(bends).map((row, a) => row.with(a, scales[a] === 0 ? 1 : row[a]! + ridge)),
  );
  const whole = product(product(inverse, scaled(slopes)), inverse);
  return matrixOf(last, (a, b) => scales[a]! * scales[b]! * whole[a]![b]!);
}

/**
 * Errors of a column's categories, such that error(a − b)² ≈ error(a)² + error(b)² for any two (quasi-variances, Firth
 * and de Menezes 2004). The plain error of one category's weight would depend on the other categories.
 */
export function errorsAmong(covariances: Matrix, own: readonly number[]): readonly number[] {
  const apart = (a: number, b: number) =>
    covariances[a]![a]! + covariances[b]![b]! - 2 * covariances[a]![b]!;
  const sums = own.map((a) => own.reduce((sum, b) => sum + apart(a, b), 0));
  const all = sums.reduce((sum, x) => sum + x, 0) / (2 * (own.length - 1));
  return sums.map((sum) =>
    Math.sqrt(Math.max(0, own.length > 2 ? (sum - all) / (own.length - 2) : sum / 2)),
  );
}
