// Distances between topics, and a map of them.
//
//   Hellinger   H(j, k) = √(1 − Σ_w √(φ_jw φ_kw)),  a metric in [0, 1]
//
// Computed exactly and fast, although φ is dense: with b_k = √(β / (n_k + Vβ)) and d_kw = √φ_kw − b_k, which is 0
// unless word w occurs in topic k,
//
//   Σ_w √(φ_jw φ_kw) = V b_j b_k + b_j Σ_w d_kw + b_k Σ_w d_jw + Σ_w d_jw d_kw
//
// The map is classical scaling (Torgerson 1952): the two leading eigenvectors, times √λ, of B = −½ J H² J, J = I −
// 11ᵀ/n, by power iteration from a fixed start; signs are such that the coordinate of largest magnitude is positive.
import { createPrng } from '../../../base/prng.ts';
import { overlapWorkBytes } from '../../../engine/memory/bindings/topics/words.ts';
import {
  withArenaScope,
  forEachWordPart,
  writeTopicSlots,
  allocateZeros,
  type KernelMemory,
  type ArenaTopics,
} from './arena-topics.ts';

/** n × n, symmetric, 0 on the diagonal, in the order of `chosen`. */
export type Distances = { readonly n: number; readonly values: Float64Array };

/** Hellinger distances between the n chosen topics. Takes time O(n² + Σ_w t_w²), where word w has t_w topics. */
export function computeHellingerDistances(
  memory: KernelMemory,
  placed: ArenaTopics,
  chosen: readonly number[],
): Promise<Distances> {
  const { model, inverse } = placed;
  const { words, beta } = model;
  const n = chosen.length;
  return withArenaScope(memory, async () => {
    const { arena } = memory;
    const slot = writeTopicSlots(memory, model.nComponents, chosen);
    const [work, sums] = [allocateZeros(memory, overlapWorkBytes(n)), allocateZeros(memory, n * 8)];
    const products = allocateZeros(memory, n * n * 8);
    await forEachWordPart(memory, placed, ({ plan }) => {
      memory.kernels.topics_overlap(plan, n, slot, work, sums, products);
    });
    const base = chosen.map((k) => Math.sqrt(beta * inverse(k)));
    const sum = (s: number) => arena.f64[sums / 8 + s]!;
    const values = new Float64Array(n * n);
    for (let i = 0; i < n; i++) {
      for (let j = i + 1; j < n; j++) {
        const [a = 0, b = 0] = [base[i], base[j]];
        const overlap = words * a * b + a * sum(j) + b * sum(i);
        const affinity = overlap + arena.f64[products / 8 + i * n + j]!;
        values[i * n + j] = values[j * n + i] = Math.sqrt(Math.max(0, 1 - affinity));
      }
    }
    return { n, values };
  });
}

export type Point = { readonly x: number; readonly y: number };

const iterations = 200;

/** −½ J D² J. */
function doubleCenter({ n, values }: Distances): Float64Array {
  const squares = values.map((d) => d * d);
  const rows = Array.from({ length: n }, (_, i) => {
    return squares.subarray(i * n, (i + 1) * n).reduce((sum, square) => sum + square, 0) / n;
  });
  const grandMean = rows.reduce((sum, row) => sum + row, 0) / n;
  return squares.map((square, cell) => {
    const [row, column] = [rows[Math.floor(cell / n)]!, rows[cell % n]!];
    return -0.5 * (square - row - column + grandMean);
  });
}

const dot = (a: Float64Array, b: Float64Array) =>
  a.reduce((sum, value, i) => sum + value * b[i]!, 0);

/** The eigenvector of the largest eigenvalue, times the root of this eigenvalue; zeros if no eigenvalue is positive. */
function leadingEigenvector(matrix: Float64Array, n: number, seed: number): Float64Array {
  const prng = createPrng(seed);
  let v = Float64Array.from({ length: n }, () => prng.uniform() - 0.5);
  // Shift all eigenvalues up by the matrix norm, or power iteration might converge to a large negative one.
  const shift = Math.sqrt(dot(matrix, matrix));
  let eigenvalue = 0;
  for (let step = 0; step < iterations; step++) {
    const norm = Math.sqrt(dot(v, v));
    if (norm === 0) return v;
    v = v.map((value) => value / norm);
    const next = v.map((_, i) => dot(matrix.subarray(i * n, (i + 1) * n), v));
    eigenvalue = dot(v, next);
    v = next.map((value, i) => value + shift * v[i]!);
  }
  const norm = Math.sqrt(dot(v, v)) || 1;
  const scale = Math.sqrt(Math.max(0, eigenvalue));
  const largest = v.reduce((max, value) => (Math.abs(value) > Math.abs(max) ? value : max), 0);
  return v.map((value) => (value / norm) * scale * (largest < 0 ? -1 : 1));
}

/** Places topics in the plane so that their distances approximate the given ones. */
export function embedInPlane(distances: Distances): readonly Point[] {
  const { n } = distances;
  const matrix = doubleCenter(distances);
  const x = leadingEigenvector(matrix, n, 1);
  const rest = matrix.map((value, cell) => value - x[Math.floor(cell / n)]! * x[cell % n]!);
  const y = leadingEigenvector(rest, n, 2);
  return Array.from(x, (value, i) => ({ x: value, y: y[i]! }));
}
