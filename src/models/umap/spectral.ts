// The leading eigenvectors of a connected component's normalized adjacency matrix N, by Chebyshev-filtered subspace iteration
// (Zhou, Saad, Tiago and Chelikowsky 2006). The first is trivial, and the next ones are the spectral embedding.
//
//   round   X ← T(N) X, where the polynomial T is small from −1 to the block's least Ritz value; X ← its Ritz vectors
import { upTo } from '../../base/lists.ts';
import type { Prng } from '../../base/prng.ts';
import { forEachInSteps, forEachRange, type Steps } from '../../base/steps.ts';
import { align } from '../../engine/memory/address.ts';
import { allocateCleared } from '../../engine/memory/arena.ts';
import {
  umap_degrees,
  umap_gram,
  umap_multiply,
  umap_normalize,
  umap_rotate,
} from '../../engine/memory/bindings/models/umap-spectral.ts';
import type { KernelContext } from '../../engine/dataset/rows/row-index.ts';
import { allocateArray, f32, f64 } from '../core/solver/buffers.ts';
import type { FuzzyGraph } from './fuzzy-graph.ts';

const [maxRounds, maxDegree] = [20, 50];
/** A round magnifies no vector more than this, so that the others survive in f32. */
const maxGain = 300;
/** The iteration ends when no wanted eigenvalue of the Laplacian, 1 − θ, changes by more than this share. */
const tol = 0.01;
/** Rounding errors of θ. */
const valueError = 1e-6;

/** The trivial vector, the wanted ones, and at least two that speed these up. */
export const countBlockColumns = (dimensions: number): number => align(dimensions + 3, 4);

/** Allocates what all components share. */
export function* prepareSpectral(memory: KernelContext, graph: FuzzyGraph, dimensions: number) {
  const { arena, kernels } = memory;
  const { rows, starts, tails, frequencies } = graph;
  const [width, edges] = [countBlockColumns(dimensions), arena.i32[starts / 4 + rows]!];
  const [scales, entries] = [arena.allocate(4 * rows), arena.allocate(4 * edges)];
  yield* forEachRange(rows, edges / rows, (first, last) =>
    umap_degrees(kernels, { first, last, starts, frequencies, scales }),
  );
  yield* forEachRange(rows, edges / rows, (first, last) =>
    umap_normalize(kernels, { first, last, starts, tails, frequencies, scales, entries }),
  );
  return {
    arena,
    kernels,
    dimensions,
    width,
    starts,
    tails,
    scales,
    entries,
    rowCost: (edges / rows + width) * (width / 4),
    /** The current block, and a spare one. */
    blocks: upTo(2).map(() => allocateCleared(arena, 4 * rows * width)) as [number, number],
    square: allocateArray(memory, f64(width * width)),
    rotation: allocateArray(memory, f32(width * width)),
    values: allocateArray(memory, f64(width)),
    work: arena.allocate(24 * width),
  };
}

type Spectral = ReturnType<typeof prepareSpectral> extends Steps<infer T> ? T : never;
type Search = Spectral & { readonly rows: Int32Array };
type Matrix = readonly (readonly number[])[];

const forEachPart = ({ rows, rowCost }: Search, call: (count: number, rows: number) => void) =>
  forEachRange(rows.length, rowCost, (first, last) =>
    call(last - first, rows.byteOffset + 4 * first),
  );

/** The spare block ← scale · N X + shift · X + keep · itself. */
function multiply(search: Search, scale: number, shift: number, keep: number): Steps {
  const { kernels, width, starts, tails, entries } = search;
  const [X, Z] = search.blocks;
  return forEachPart(search, (count, rows) =>
    umap_multiply(kernels, {
      count,
      width,
      scale,
      shift,
      keep,
      rows,
      starts,
      tails,
      entries,
      X,
      Z,
    }),
  );
}

function* applyFilter(search: Search, cut: number): Steps {
  // Maps [−1, cut] to [−1, 1].
  const [scale, shift] = [2 / (cut + 1), (1 - cut) / (cut + 1)];
  const degree = Math.min(maxDegree, Math.acosh(maxGain) / Math.acosh(scale + shift));
  for (let step = 0; step < degree; step++) {
    const factor = step === 0 ? 1 : 2;
    yield* multiply(search, factor * scale, factor * shift, 1 - factor);
    search.blocks.reverse();
  }
}

/** Xᵀ Z */
function* computeGram(search: Search, Z: number): Steps<Matrix> {
  const { kernels, width, square, blocks } = search;
  const operands = { width, X: blocks[0], Z, G: square.fill(0).byteOffset };
  yield* forEachPart(search, (count, rows) => umap_gram(kernels, { ...operands, count, rows }));
  return upTo(width).map((i) => [...square.subarray(i * width, (i + 1) * width)]);
}

/** The eigenpairs of a symmetric matrix, the largest first. */
function decompose({ kernels, width, square, values, work }: Search, matrix: Matrix) {
  square.set(matrix.flatMap((row, i) => row.map((x, j) => (x + matrix[j]![i]!) / 2)));
  kernels.symmetric_eigen(width, square.byteOffset, values.byteOffset, work);
  return upTo(width)
    .map((i) => ({ value: values[i]!, vector: [...square.subarray(i * width, (i + 1) * width)] }))
    .sort((p, q) => q.value - p.value);
}

/** A Bᵀ */
const multiplyRows = (A: Matrix, B: Matrix): Matrix =>
  A.map((a) => B.map((b) => a.reduce((sum, x, j) => sum + x * b[j]!, 0)));

/** Replaces the block by its Ritz vectors, and returns their values, the largest first. */
function* extractRitzPairs(search: Search): Steps<number[]> {
  const { kernels, width, blocks, rotation } = search;
  const axes = decompose(search, yield* computeGram(search, blocks[0]));
  // The floor keeps a direction that is only rounding error from being magnified.
  const whitening = axes.map(({ value, vector }) =>
    vector.map((x) => x / Math.sqrt(Math.max(value, 1e-10 * axes[0]!.value))),
  );
  yield* multiply(search, 1, 0, 0);
  const product = yield* computeGram(search, blocks[1]);
  const pairs = decompose(search, multiplyRows(whitening, multiplyRows(whitening, product)));
  const transposed = upTo(width).map((j) => whitening.map((row) => row[j]!));
  const vectors = pairs.map(({ vector }) => vector);
  rotation.set(multiplyRows(transposed, vectors).flat());
  const operands = { width, X: blocks[0], M: rotation.byteOffset, Z: blocks[1] };
  yield* forEachPart(search, (count, rows) => umap_rotate(kernels, { ...operands, count, rows }));
  blocks.reverse();
  return pairs.map(({ value }) => value);
}

/**
 * Returns the coordinates of a component's rows, which are valid until the next call. Undefined if it has too few rows for a
 * block; SGD untangles these from any start.
 */
export function* embedSpectrally(
  spectral: Spectral,
  rows: Int32Array,
  prng: Prng,
): Steps<((row: number, axis: number) => number) | undefined> {
  const { arena, width, dimensions, blocks, scales } = spectral;
  if (rows.length <= 2 * width) return undefined;
  const [search, { f32: cells }] = [{ ...spectral, rows }, arena];
  yield* forEachInSteps(rows.length, 8 * width, (i) => {
    const at = blocks[0] / 4 + rows[i]! * width;
    cells[at] = 1 / cells[scales / 4 + rows[i]!]!;
    for (let j = 1; j < width; j++) cells[at + j] = prng.uniform() - 0.5;
  });
  let values = yield* extractRitzPairs(search);
  for (let round = 0, hasSettled = false; round < maxRounds && !hasSettled; round++) {
    yield* applyFilter(search, Math.min(Math.max(values.at(-1)!, -0.5), 1 - valueError));
    const before = values;
    values = yield* extractRitzPairs(search);
    hasSettled = values
      .slice(0, dimensions + 1)
      .every((value, j) => Math.abs(value - before[j]!) <= tol * (1 - value) + valueError);
  }
  return (row, axis) => cells[blocks[0] / 4 + row * width + 1 + axis]!;
}
