// The leading eigenvectors of a connected component's normalized adjacency matrix N, by Chebyshev-filtered subspace iteration
// (Zhou, Saad, Tiago and Chelikowsky 2006). The first is trivial, and the next ones are the spectral embedding.
//
//   round   X ← T(N) X, where the polynomial T is small from −1 to the block's least Ritz value; X ← its Ritz vectors
//
// The iteration yields its products with N, which are nearly all of its work. spectral-program.ts divides them among workers.
import { upTo } from '../../base/lists.ts';
import { forEachRange, runToCompletion } from '../../base/steps.ts';
import { align } from '../../engine/memory/address.ts';
import { umap_gram, umap_rotate } from '../../engine/memory/bindings/models/umap-spectral.ts';
import type { KernelContext } from '../../engine/dataset/rows/row-index.ts';
import { allocateArray, f32, f64 } from '../core/solver/buffers.ts';

const [maxRounds, maxDegree] = [20, 50];
/** A round magnifies no vector more than this, so that the others survive in f32. */
const maxGain = 300;
/** The iteration ends when no wanted eigenvalue of the Laplacian, 1 − θ, changes by more than this share. */
const tol = 0.01;
/** Rounding errors of θ. */
const valueError = 1e-6;

/** The trivial vector, the wanted ones, and at least two that speed these up. */
export const countBlockColumns = (dimensions: number): number => align(dimensions + 3, 4);

/** Z ← scale · N X + shift · X + keep · Z */
export type Product = Readonly<Record<'scale' | 'shift' | 'keep' | 'X' | 'Z', number>>;

/** A thread's memory for the small matrices. `rowCost`: the numbers that a product reads for a row. */
export function createWorkspace(
  memory: KernelContext & { poll(): void },
  { dimensions, rowCost }: Readonly<Record<'dimensions' | 'rowCost', number>>,
) {
  const width = countBlockColumns(dimensions);
  return {
    kernels: memory.kernels,
    dimensions,
    width,
    square: allocateArray(memory, f64(width * width)),
    rotation: allocateArray(memory, f32(width * width)),
    values: allocateArray(memory, f64(width)),
    work: memory.arena.allocate(24 * width),
    /** Calls a kernel on short parts of a list of rows. */
    forEachPart(rows: Int32Array, call: (count: number, rows: number) => void): void {
      const visit = (first: number, last: number) => {
        call(last - first, rows.byteOffset + 4 * first);
        memory.poll();
      };
      runToCompletion(forEachRange(rows.length, rowCost, visit));
    },
  };
}

export type Workspace = ReturnType<typeof createWorkspace>;
/** `blocks`: the current block, and a spare one. */
type Search = Workspace & { readonly rows: Int32Array; readonly blocks: [number, number] };
type Matrix = readonly (readonly number[])[];

function* applyFilter({ blocks }: Search, cut: number): Generator<Product, void> {
  // Maps [−1, cut] to [−1, 1].
  const [scale, shift] = [2 / (cut + 1), (1 - cut) / (cut + 1)];
  const degree = Math.min(maxDegree, Math.acosh(maxGain) / Math.acosh(scale + shift));
  for (let step = 0; step < degree; step++) {
    const [factor, [X, Z]] = [step === 0 ? 1 : 2, blocks];
    yield { scale: factor * scale, shift: factor * shift, keep: 1 - factor, X, Z };
    blocks.reverse();
  }
}

/** Xᵀ Z */
function computeGram(search: Search, Z: number): Matrix {
  const { kernels, width, square, blocks } = search;
  const operands = { width, X: blocks[0], Z, G: square.fill(0).byteOffset };
  search.forEachPart(search.rows, (count, rows) =>
    umap_gram(kernels, { ...operands, count, rows }),
  );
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
function* extractRitzPairs(search: Search): Generator<Product, number[]> {
  const { kernels, width, blocks, rotation } = search;
  const [X, Z] = blocks;
  const axes = decompose(search, computeGram(search, X));
  // The floor keeps a direction that is only rounding error from being magnified.
  const whitening = axes.map(({ value, vector }) =>
    vector.map((x) => x / Math.sqrt(Math.max(value, 1e-10 * axes[0]!.value))),
  );
  yield { scale: 1, shift: 0, keep: 0, X, Z };
  const product = computeGram(search, Z);
  const pairs = decompose(search, multiplyRows(whitening, multiplyRows(whitening, product)));
  const transposed = upTo(width).map((j) => whitening.map((row) => row[j]!));
  const vectors = pairs.map(({ vector }) => vector);
  rotation.set(multiplyRows(transposed, vectors).flat());
  const operands = { width, X, M: rotation.byteOffset, Z };
  search.forEachPart(search.rows, (count, rows) =>
    umap_rotate(kernels, { ...operands, count, rows }),
  );
  blocks.reverse();
  return pairs.map(({ value }) => value);
}

/** Iterates from the vectors in the first block. Returns the address of the block that has the eigenvectors. */
export function* findEigenvectors(search: Search): Generator<Product, number> {
  let values = yield* extractRitzPairs(search);
  for (let round = 0, hasSettled = false; round < maxRounds && !hasSettled; round++) {
    yield* applyFilter(search, Math.min(Math.max(values.at(-1)!, -0.5), 1 - valueError));
    const before = values;
    values = yield* extractRitzPairs(search);
    hasSettled = values
      .slice(0, search.dimensions + 1)
      .every((value, j) => Math.abs(value - before[j]!) <= tol * (1 - value) + valueError);
  }
  return search.blocks[0];
}
