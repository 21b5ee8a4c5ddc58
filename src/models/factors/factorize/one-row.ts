// Computes the codes of one row in the caller's thread; program.ts does the same for many rows with a fixed H.
//
//   min_w ½ ‖x − Hᵀw‖² + l1 Σ |w| + l2/2 Σ w²      or with the Kullback-Leibler divergence Σ x log(x / y) − x + y, y = Hᵀw
import type { Tensors } from '../../store/tensors.ts';
import { effort, settling, type FactorizeOptions } from './layout.ts';

/** Relative ridge added to the diagonal, large enough to cover the rounding errors of G. */
const ridge = 1e-5;

type Place = {
  /** G, the Gram matrix of the vectors. */
  readonly gram: readonly Float64Array[];
  readonly chosen: readonly number[];
  readonly g: Float64Array;
  readonly w: Float64Array;
  readonly l1: number;
  readonly l2: number;
};

/** The rows of the Cholesky factor L of the chosen vectors' Gram matrix, and the solution of L y = a. */
type System = { readonly L: (readonly number[])[]; readonly y: number[] };

/** sum − a·b */
const less = (sum: number, a: readonly number[], b: readonly number[]) =>
  a.reduce((rest, x, j) => rest - x * b[j]!, sum);

/**
 * Adds a vector to the system. `across`: its products with the vectors of the system; `square` and `right`: its
 * diagonal element and right-hand side. Returns false if it is nearly dependent: the squared pivot is ≤ `without`.
 */
function extend(
  { L, y }: System,
  across: readonly number[],
  { square, right, without }: Readonly<Record<'square' | 'right' | 'without', number>>,
): boolean {
  const own: number[] = [];
  for (const [i, row] of L.entries()) own.push(less(across[i]!, own, row) / row[i]!);
  const rest = less(square, own, own);
  if (rest <= without) return false;
  const pivot = Math.sqrt(rest);
  y.push(less(right, own, y) / pivot);
  L.push([...own, pivot]);
  return true;
}

/** The solution s of Lᵀ s = y. */
function solutionOf({ L, y }: System): number[] {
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
function stepTogether(place: Place): number[] {
  const { gram, chosen, g, w, l1, l2 } = place;
  const system: System = { L: [], y: [] };
  for (const [i, t] of chosen.entries()) {
    const own = gram[t]!;
    const right = -g[t]! - l2 * w[t]! - (w[t]! > 0 ? l1 : -l1);
    const square = (own[t]! + l2) * (1 + ridge);
    extend(
      system,
      chosen.slice(0, i).map((other) => own[other]!),
      { square, right, without: 0 },
    );
  }
  const s = solutionOf(system);
  const shares = chosen.map((t, i) => (w[t]! * (w[t]! + s[i]!) < 0 ? -w[t]! / s[i]! : 1));
  const share = Math.min(1, ...shares);
  return chosen.filter((t, i) => {
    const to = w[t]! + share * s[i]!;
    // The code that ends the step must become exactly 0 despite rounding.
    const isLeft = w[t]! * to > 1e-9 * w[t]! ** 2;
    w[t] = isLeft ? to : 0;
    return isLeft;
  });
}

type Numbers = Float64Array;
type Coding = Pick<FactorizeOptions, 'loss' | 'signed' | 'l1' | 'l2' | 'coder' | 'nonzeros'>;
/** The k vectors of length d (`H`), their Gram matrix, and the sum of each vector (`totals`). */
type Factors = {
  readonly H: Float32Array;
  readonly d: number;
  readonly k: number;
  readonly gram: readonly Numbers[];
  readonly totals: Numbers;
};

function factorsOf(H: Float32Array, d: number): Factors {
  const k = H.length / d;
  const vectors = Array.from({ length: k }, (_, t) => H.subarray(t * d, (t + 1) * d));
  const dot = (a: Float32Array, b: Float32Array) => a.reduce((sum, x, j) => sum + x * b[j]!, 0);
  const gram = vectors.map((a) => Float64Array.from(vectors, (b) => dot(a, b)));
  const totals = Float64Array.from(vectors, (own) => own.reduce((sum, x) => sum + x, 0));
  return { H, d, k, gram, totals };
}

/** Products of a row with each vector. */
const products = ({ H, d, k }: Factors, x: Numbers): Numbers =>
  Float64Array.from({ length: k }, (_, t) =>
    x.reduce((sum, own, j) => sum + own * H[t * d + j]!, 0),
  );

/** The approximation of column j by the codes w. */
function madeOf({ H, d, k }: Factors, w: Numbers, j: number): number {
  let sum = 0;
  for (let t = 0; t < k; t++) sum += w[t]! * H[t * d + j]!;
  return sum;
}

/** Floor for divisors. */
const LEAST = 1e-30;

/** Soft threshold: moves a number towards 0 by l1. */
const shrunk = (a: number, { l1, signed }: Coding) =>
  Math.max(a - l1, 0) + (signed ? Math.min(a + l1, 0) : 0);

/** Gradient of the squared loss with respect to the codes: G w − a, where a = H x. */
const gradientOf = ({ gram }: Factors, a: Numbers, w: Numbers): Numbers =>
  a.map((own, t) => w.reduce((sum, x, s) => (x === 0 ? sum : sum + x * gram[t]![s]!), -own));

/** Coordinate descent: sets w to the minimum, like codes_settle of assembly/models/settle.ts. */
function descend(factors: Factors, coding: Coding, a: Numbers, w: Numbers): void {
  const { gram, k } = factors;
  const { newton } = effort;
  const { sweeps, tolerance } = effort.final;
  let g = gradientOf(factors, a, w);
  for (let sweep = 0; sweep < sweeps; sweep++) {
    const chosen: number[] = [];
    let [moved, all, isSame] = [0, 0, true];
    for (let t = 0; t < k; t++) {
      const size = gram[t]![t]! + coding.l2;
      if (!(size > 0)) continue;
      const to = shrunk(gram[t]![t]! * w[t]! - g[t]!, coding) / size;
      if (to !== 0) chosen.push(t);
      all += size * to * to;
      const step = to - w[t]!;
      if (step === 0) continue;
      isSame &&= w[t]! * to > 0;
      w[t] = to;
      for (let s = 0; s < k; s++) g[s]! += step * gram[t]![s]!;
      moved += size * step * step;
    }
    if (moved <= tolerance * all) return;
    if (!isSame || chosen.length > newton) continue;
    let [left, before] = [chosen, Infinity];
    while (left.length > 0 && left.length < before) {
      before = left.length;
      left = stepTogether({ gram, chosen: left, g, w, ...coding });
      g = gradientOf(factors, a, w);
    }
  }
}

/** Orthogonal matching pursuit, like codes_pursue of assembly/models/atoms.ts. */
function pursue({ gram, k }: Factors, { signed, nonzeros }: Coding, a: Numbers): Numbers {
  const w = new Float64Array(k);
  const size = Math.max(...a.map(Math.abs));
  const chosen: number[] = [];
  const system: System = { L: [], y: [] };
  while (chosen.length < nonzeros) {
    const left = a.map((own, t) => w.reduce((sum, x, s) => sum - x * gram[t]![s]!, own));
    const likeness = left.map((own, t) => (w[t] !== 0 ? 0 : signed ? Math.abs(own) : own));
    const best = likeness.indexOf(Math.max(...likeness));
    if (!(likeness[best]! > 1e-5 * size)) break;
    const across = chosen.map((other) => gram[best]![other]!);
    const square = gram[best]![best]!;
    // An atom that is a combination of the chosen ones would improve nothing.
    if (!extend(system, across, { square, right: a[best]!, without: 1e-6 * square })) break;
    chosen.push(best);
    solutionOf(system).forEach((code, i) => (w[chosen[i]!] = code));
  }
  return signed ? w : w.map((code) => Math.max(code, 0));
}

/** A multiplicative step for the divergence, like divergence_rows of assembly/models/divergence.ts. */
function scale(factors: Factors, { l1, l2 }: Coding, x: Numbers, w: Numbers): void {
  const shares = x.map((own, j) =>
    own === own ? own / Math.max(madeOf(factors, w, j), LEAST) : 1,
  );
  const over = products(factors, shares);
  for (let t = 0; t < w.length; t++) {
    const under = factors.totals[t]! + l1 + l2 * w[t]!;
    w[t] = under > 0 ? (w[t]! * over[t]!) / under : 0;
  }
}

function lossOf(factors: Factors, { loss, l1, l2 }: Coding, x: Numbers, w: Numbers): number {
  const penalty = w.reduce((sum, own) => sum + l1 * Math.abs(own) + (l2 / 2) * own * own, 0);
  return x.reduce((sum, own, j) => {
    const made = madeOf(factors, w, j);
    if (loss === 'frobenius') return sum + (own - made) ** 2 / 2;
    const likeness = own > 0 ? own * Math.log(own / Math.max(made, LEAST)) - own : 0;
    return sum + likeness + (own === own ? made : 0);
  }, penalty);
}

/** Iterates until the loss converges. Used for the divergence, and for rows with missing values, which it imputes. */
function settle(factors: Factors, coding: Coding, x: Numbers): Numbers {
  const known = x.filter((own) => own === own);
  const sum = known.reduce((all, own) => all + own, 0);
  const total = factors.totals.reduce((all, own) => all + own, 0);
  const even = (sum / Math.max(1, known.length)) * x.length;
  const w = new Float64Array(factors.k).fill(even / Math.max(total, LEAST));
  let before = Infinity;
  for (let turn = 0; turn < settling.passes; turn++) {
    let row = x;
    if (coding.loss === 'frobenius') {
      row = x.map((own, j) => (own === own ? own : madeOf(factors, w, j)));
      descend(factors, coding, products(factors, row), w);
    } else for (let step = 0; step < settling.steps; step++) scale(factors, coding, x, w);
    const now = lossOf(factors, coding, row, w);
    if (turn > 0 && before - now <= settling.tolerance * Math.abs(before)) break;
    before = now;
  }
  return w;
}

function openCodes(
  { features, scale: by }: Readonly<Record<'features' | 'scale', number>>,
  vectors: Float32Array,
  coding: Coding,
): (row: ArrayLike<number>) => number[] {
  const factors = factorsOf(vectors, features);
  return (row) => {
    const x = Float64Array.from(row, (own) => own * by);
    if (coding.loss !== 'frobenius' || x.some(Number.isNaN)) return [...settle(factors, coding, x)];
    const a = products(factors, x);
    if (coding.coder === 'omp') return [...pursue(factors, coding, a)];
    if (coding.coder === 'threshold') return Array.from(a, (own) => shrunk(own, coding));
    const w = new Float64Array(factors.k);
    descend(factors, coding, a, w);
    return [...w];
  };
}

type Facts = Parameters<typeof openCodes>[0] &
  Pick<Coding, 'loss' | 'nonzeros'> & {
    readonly lambda: number;
    readonly l1Ratio: number;
    readonly nonNegative: boolean;
    readonly transform: Coding['coder'];
  };

/** Returns a function that encodes a row with the parts of an NMF model. */
export function openParts(facts: Facts, { floats }: Tensors) {
  const { loss, lambda, l1Ratio, features } = facts;
  const penalty = { l1: lambda * l1Ratio, l2: lambda * (1 - l1Ratio) };
  const coding = { loss, signed: false, ...penalty, coder: 'lasso', nonzeros: 0 } as const;
  return openCodes(facts, floats('parts', features), coding);
}

/** Returns a function that encodes a row with the atoms of a dictionary. */
export function openAtoms(facts: Facts, { floats }: Tensors) {
  const { lambda: l1, nonNegative, transform: coder, nonzeros, features } = facts;
  const coding = { loss: 'frobenius', signed: !nonNegative, l1, l2: 0, coder, nonzeros } as const;
  return openCodes(facts, floats('dictionary', features), coding);
}
