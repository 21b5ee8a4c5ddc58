// Computes the codes of one row in the caller's thread; program.ts does the same for many rows with a fixed H.
//
//   min_w ½ ‖x − Hᵀw‖² + l1 Σ |w| + l2/2 Σ w²      or with the Kullback-Leibler divergence Σ x log(x / y) − x + y, y = Hᵀw
import { maxBy, minBy } from '../../../base/lists.ts';
import { createSparseSummer } from '../../core/predict/sparse-row.ts';
import type { Tensors } from '../../store/tensors.ts';
import { multiplyRows } from '../row-products.ts';
import { solverLimits, encodingLimits, type FactorizeOptions } from './layout.ts';

/** Relative ridge added to the diagonal, large enough to cover the rounding errors of G. */
const ridge = 1e-5;

type NewtonStepInput = {
  /** G, the Gram matrix of the vectors. */
  readonly gram: readonly Float64Array[];
  readonly chosen: readonly number[];
  readonly g: Float64Array;
  readonly w: Float64Array;
  readonly l1: number;
  readonly l2: number;
};

/** The rows of the Cholesky factor L of the chosen vectors' Gram matrix, and the solution of L y = a. */
type CholeskySystem = { readonly L: (readonly number[])[]; readonly y: number[] };

/** sum − a·b */
function subtractDot(sum: number, a: readonly number[], b: readonly number[]): number {
  let rest = sum;
  for (let j = 0; j < a.length; j++) rest -= a[j]! * b[j]!;
  return rest;
}

/**
 * Adds a vector to the system. `crossProducts`: its products with the vectors of the system; `square` and `right`: its
 * diagonal element and right-hand side. Returns false if it is nearly dependent: the squared pivot is ≤ `without`.
 */
function extendCholesky(
  { L, y }: CholeskySystem,
  crossProducts: readonly number[],
  { square, right, without }: Readonly<Record<'square' | 'right' | 'without', number>>,
): boolean {
  const newRow: number[] = [];
  for (const [i, row] of L.entries())
    newRow.push(subtractDot(crossProducts[i]!, newRow, row) / row[i]!);
  const rest = subtractDot(square, newRow, newRow);
  if (rest <= without) return false;
  const pivot = Math.sqrt(rest);
  y.push(subtractDot(right, newRow, y) / pivot);
  L.push([...newRow, pivot]);
  return true;
}

/** The solution s of Lᵀ s = y. */
function backSubstitute({ L, y }: CholeskySystem): number[] {
  const s = [...y];
  for (let i = s.length - 1; i >= 0; i--) {
    s[i]! /= L[i]![i]!;
    for (let j = 0; j < i; j++) s[j]! -= L[i]![j]! * s[i]!;
  }
  return s;
}

/**
 * Takes the Newton step for the nonzero codes of a row, up to the first code that becomes 0:
 *
 *   (G_SS + l2 + ridge) s = −(g_S + l2 w_S + l1 sign w_S)
 *
 * Returns the codes that are still nonzero. If no code became 0, the step has reached the minimum.
 */
function takeNewtonStep(input: NewtonStepInput): number[] {
  const { gram, chosen, g, w, l1, l2 } = input;
  const system: CholeskySystem = { L: [], y: [] };
  for (const [i, t] of chosen.entries()) {
    const gramRow = gram[t]!;
    const right = -g[t]! - l2 * w[t]! - (w[t]! > 0 ? l1 : -l1);
    const square = (gramRow[t]! + l2) * (1 + ridge);
    extendCholesky(
      system,
      chosen.slice(0, i).map((other) => gramRow[other]!),
      { square, right, without: 0 },
    );
  }
  const s = backSubstitute(system);
  const stepLimits = chosen.map((t, i) => (w[t]! * (w[t]! + s[i]!) < 0 ? -w[t]! / s[i]! : 1));
  const stepSize = Math.min(1, minBy(stepLimits));
  return chosen.filter((t, i) => {
    const to = w[t]! + stepSize * s[i]!;
    // The code that ends the step must become exactly 0 despite rounding.
    const isNonzero = w[t]! * to > 1e-9 * w[t]! ** 2;
    w[t] = isNonzero ? to : 0;
    return isNonzero;
  });
}

type Vector = Float64Array;
type CodingOptions = Pick<FactorizeOptions, 'loss' | 'signed' | 'l1' | 'l2' | 'coder' | 'nonzeros'>;
/** The k vectors of length d (`H`), their Gram matrix, and the sum of each vector (`totals`). */
type Factors = {
  readonly H: Float32Array;
  readonly d: number;
  readonly k: number;
  readonly gram: readonly Vector[];
  readonly totals: Vector;
};

function createFactors(H: Float32Array, d: number): Factors {
  const k = H.length / d;
  const vectors = Array.from({ length: k }, (_, t) => H.subarray(t * d, (t + 1) * d));
  const gram = vectors.map((a) => multiplyRows(H, new Float64Array(a), new Float64Array(k)));
  const totals = Float64Array.from(vectors, (vector) => vector.reduce((sum, x) => sum + x, 0));
  return { H, d, k, gram, totals };
}

/** Products of a row with each vector. */
const multiplyVectors = ({ H, k }: Factors, x: Vector): Vector =>
  multiplyRows(H, x, new Float64Array(k));

/** The approximation of column j by the codes w. */
function reconstructColumn({ H, d, k }: Factors, w: Vector, j: number): number {
  let sum = 0;
  for (let t = 0; t < k; t++) sum += w[t]! * H[t * d + j]!;
  return sum;
}

const MIN_DIVISOR = 1e-30;

/** The least approximation that a value of this row is divided by. It follows the scale of a tiny row. */
const findMinDivisor = (x: Vector): number =>
  MIN_DIVISOR * Math.min(1, x.reduce((max, value) => (value > max ? value : max), 0) || 1);

/** Moves a number towards 0 by l1. */
const softThreshold = (a: number, { l1, signed }: CodingOptions) =>
  Math.max(a - l1, 0) + (signed ? Math.min(a + l1, 0) : 0);

/** Gradient of the squared loss with respect to the codes: G w − a, where a = H x. */
const computeGradient = ({ gram }: Factors, a: Vector, w: Vector): Vector =>
  a.map((product, t) => {
    let sum = -product;
    for (let s = 0, row = gram[t]!; s < w.length; s++) sum += w[s]! * row[s]!;
    return sum;
  });

/** Sets w to the minimum, like codes_settle of assembly/models/codes-newton.ts. */
function runCoordinateDescent(factors: Factors, coding: CodingOptions, a: Vector, w: Vector): void {
  const { gram, k } = factors;
  const { newton } = solverLimits;
  const { sweeps, tolerance } = solverLimits.final;
  let g = computeGradient(factors, a, w);
  for (let sweep = 0; sweep < sweeps; sweep++) {
    const chosen: number[] = [];
    let [moved, squaredNorm, hasSameSigns] = [0, 0, true];
    for (let t = 0; t < k; t++) {
      const size = gram[t]![t]! + coding.l2;
      if (!(size > 0)) continue;
      const to = softThreshold(gram[t]![t]! * w[t]! - g[t]!, coding) / size;
      if (to !== 0) chosen.push(t);
      squaredNorm += size * to * to;
      const step = to - w[t]!;
      if (step === 0) continue;
      hasSameSigns &&= w[t]! * to > 0;
      w[t] = to;
      for (let s = 0, row = gram[t]!; s < k; s++) g[s]! += step * row[s]!;
      moved += size * step * step;
    }
    if (moved <= tolerance * squaredNorm) return;
    if (!hasSameSigns || chosen.length > newton) continue;
    let [active, previousCount] = [chosen, Infinity];
    while (active.length > 0 && active.length < previousCount) {
      previousCount = active.length;
      active = takeNewtonStep({ gram, chosen: active, g, w, ...coding });
      g = computeGradient(factors, a, w);
    }
  }
}

/** Orthogonal matching pursuit, like codes_pursue of assembly/models/atoms.ts. */
function runMatchingPursuit(
  { gram, k }: Factors,
  { signed, nonzeros }: CodingOptions,
  a: Vector,
): Vector {
  const w = new Float64Array(k);
  const size = maxBy(a.map(Math.abs));
  const chosen: number[] = [];
  const system: CholeskySystem = { L: [], y: [] };
  while (chosen.length < nonzeros) {
    const residuals = a.map((product, t) =>
      w.reduce((sum, x, s) => sum - x * gram[t]![s]!, product),
    );
    const correlations = residuals.map((product, t) =>
      w[t] !== 0 ? 0 : signed ? Math.abs(product) : product,
    );
    const best = correlations.indexOf(maxBy(correlations));
    if (!(correlations[best]! > 1e-5 * size)) break;
    const crossProducts = chosen.map((other) => gram[best]![other]!);
    const square = gram[best]![best]!;
    // An atom that is a combination of the chosen ones would improve nothing.
    if (!extendCholesky(system, crossProducts, { square, right: a[best]!, without: 1e-6 * square }))
      break;
    chosen.push(best);
    backSubstitute(system).forEach((code, i) => (w[chosen[i]!] = code));
  }
  return signed ? w : w.map((code) => Math.max(code, 0));
}

/** A multiplicative step for the divergence, like divergence_sparse of assembly/models/divergence.ts. */
function takeMultiplicativeStep(
  factors: Factors,
  { l1, l2 }: CodingOptions,
  x: Vector,
  w: Vector,
): void {
  const minDivisor = findMinDivisor(x);
  const ratios = x.map((value, j) =>
    value === value ? value / Math.max(reconstructColumn(factors, w, j), minDivisor) : 1,
  );
  const numerators = multiplyVectors(factors, ratios);
  for (let t = 0; t < w.length; t++) {
    const denominator = factors.totals[t]! + l1 + l2 * w[t]!;
    w[t] = denominator > 0 ? (w[t]! * numerators[t]!) / denominator : 0;
  }
}

function computeLoss(
  factors: Factors,
  { loss, l1, l2 }: CodingOptions,
  x: Vector,
  w: Vector,
): number {
  const penalty = w.reduce((sum, code) => sum + l1 * Math.abs(code) + (l2 / 2) * code * code, 0);
  const minDivisor = findMinDivisor(x);
  return x.reduce((sum, value, j) => {
    const approximation = reconstructColumn(factors, w, j);
    if (loss === 'frobenius') return sum + (value - approximation) ** 2 / 2;
    const logTerm =
      value > 0 ? value * Math.log(value / Math.max(approximation, minDivisor)) - value : 0;
    return sum + logTerm + (value === value ? approximation : 0);
  }, penalty);
}

/** Iterates until the loss converges. Used for the divergence, and for rows with missing values, which it imputes. */
function solveIteratively(factors: Factors, coding: CodingOptions, x: Vector): Vector {
  const known = x.filter((value) => value === value);
  const sum = known.reduce((subtotal, value) => subtotal + value, 0);
  const total = factors.totals.reduce((subtotal, value) => subtotal + value, 0);
  const expectedSum = (sum / Math.max(1, known.length)) * x.length;
  const w = new Float64Array(factors.k).fill(expectedSum / Math.max(total, MIN_DIVISOR));
  let previousLoss = Infinity;
  for (let iteration = 0; iteration < encodingLimits.maxIter; iteration++) {
    let row = x;
    if (coding.loss === 'frobenius') {
      row = x.map((value, j) => (value === value ? value : reconstructColumn(factors, w, j)));
      runCoordinateDescent(factors, coding, multiplyVectors(factors, row), w);
    } else
      for (let step = 0; step < encodingLimits.steps; step++)
        takeMultiplicativeStep(factors, coding, x, w);
    const loss = computeLoss(factors, coding, row, w);
    if (iteration > 0 && previousLoss - loss <= encodingLimits.tol * Math.abs(previousLoss)) break;
    previousLoss = loss;
  }
  return w;
}

function createEncoder(
  { features, scale: inputScale }: Readonly<Record<'features' | 'scale', number>>,
  vectors: Float32Array,
  coding: CodingOptions,
): (row: ArrayLike<number>) => number[] {
  const factors = createFactors(vectors, features);
  const sumProducts = createSparseSummer(
    factors.k,
    features,
    (t, j, x) => vectors[t * features + j]! * x * inputScale,
  );
  return (row) => {
    let a = coding.loss === 'frobenius' ? sumProducts(row) : undefined;
    if (a === undefined || a.some(Number.isNaN)) {
      const x = new Float64Array(row).map((value) => value * inputScale);
      if (coding.loss !== 'frobenius' || x.some(Number.isNaN))
        return [...solveIteratively(factors, coding, x)];
      a = multiplyVectors(factors, x);
    }
    if (coding.coder === 'omp') return [...runMatchingPursuit(factors, coding, a)];
    if (coding.coder === 'threshold')
      return Array.from(a, (product) => softThreshold(product, coding));
    const w = new Float64Array(factors.k);
    runCoordinateDescent(factors, coding, a, w);
    return [...w];
  };
}

type Facts = Parameters<typeof createEncoder>[0] &
  Pick<CodingOptions, 'loss' | 'nonzeros'> & {
    readonly lambda: number;
    readonly l1Ratio: number;
    readonly nonNegative: boolean;
    readonly transform: CodingOptions['coder'];
  };

/** Returns a function that encodes a row with the parts of an NMF model. */
export function createNmfEncoder(facts: Facts, { floats }: Tensors) {
  const { loss, lambda, l1Ratio, features } = facts;
  const penalty = { l1: lambda * l1Ratio, l2: lambda * (1 - l1Ratio) };
  const coding = { loss, signed: false, ...penalty, coder: 'lasso', nonzeros: 0 } as const;
  return createEncoder(facts, floats('parts', features), coding);
}

/** Returns a function that encodes a row with the atoms of a dictionary. */
export function createDictionaryEncoder(facts: Facts, { floats }: Tensors) {
  const { lambda: l1, nonNegative, transform: coder, nonzeros, features } = facts;
  const coding = { loss: 'frobenius', signed: !nonNegative, l1, l2: 0, coder, nonzeros } as const;
  return createEncoder(facts, floats('dictionary', features), coding);
}
