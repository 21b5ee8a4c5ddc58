// The directions in which rows vary most: eigenvectors of the largest eigenvalues θ of
//
//   C = Σ_i y_i y_iᵀ / (n − 1)        y = s (x − m), s and m of each column; m = 0: not centred
//
// A pass over the rows multiplies a block of directions by C. All directions so far span a basis, in which the
// Rayleigh-Ritz method finds the best vectors v; their residuals, C v − θ v, are the next block. This is a block
// Lanczos method, which restarts with its best vectors when the basis is full (Wu and Simon 2000). Sparse rows and
// bytes keep their zeros: m is subtracted from the products instead.
//
// Products are f32, and those of a random direction are off by a share of the largest θ. That hides much smaller ones,
// as when columns have other units. The search then restarts with new products of its best vectors, which hardly touch
// the large directions.
import { SystemError } from '../../../base/errors.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { align } from '../../../engine/memory/address.ts';
import { walkPasses } from '../../../engine/program/passes.ts';
import type { Setup } from '../../../engine/program/program.ts';
import { estimateBufferBytes, type SizeEstimate } from '../../core/size-estimate.ts';
import {
  forEachRowBlock,
  factorBuffers,
  factorExtents,
  packFactor,
  productBytes,
  paddedWidth,
} from '../products.ts';
import { createTallOps, tallWorkBytes, type Eigen, type TallMatrix } from '../tall.ts';
import { solveGradedEigen } from './graded.ts';
import { f32, f64, u8 } from '../../core/solver/buffers.ts';
import { Solver, type TaskCall } from '../../core/solver/solver.ts';

export type SubspaceOptions = {
  readonly components: number;
  /** Addresses of d f32 each: the scales s, the means m, and the origin, which is subtracted from dense rows. */
  readonly scales: number;
  readonly means: number;
  readonly origin: number;
  /** Address of the initial vectors, components × d f32. 0 means a random start. */
  readonly initialVectors: number;
  readonly passes: number;
  readonly tolerance: number;
  /** Missing numbers (NaN) of dense rows count as 0. */
  readonly gaps?: boolean;
  /** Address of d f64, the root mean square of each scaled column. Without it small eigenvalues stay inexact. */
  readonly magnitudes?: number;
};

/** Extra directions, which make the last requested ones converge sooner. */
const oversampling = 4;

const computeShape = ({ data, options }: Setup<SubspaceOptions>) => {
  const { columns: d, rows, weights, storage } = data as Samples;
  const n = weights?.total ?? rows;
  const { components: k } = options;
  const W = paddedWidth(k + oversampling);
  return { d, n, k, W, M: 4 * W, data: { storage, columns: d } };
};

const solver = new Solver({
  name: 'subspace',
  shape: computeShape,
  buffers: ({ d, k, W, M, data }) => ({
    ...factorBuffers(data, W),
    shift: f32(W),
    sums: f64((d + 1) * W),
    scales: f64(d),
    means: f64(d),
    small: u8(tallWorkBytes(M + W)),
    basis: f64(d * M + W),
    images: f64(d * M + W),
    block: f64(d * W),
    vectors: f32(k * d),
    values: f64(k + 2),
  }),
  workBytes: ({ data, W }) => productBytes(data, W),
});

/** `m`: columns of the basis B; `projected`: Bᵀ C B; `count`: directions that the next pass adds to B. */
type State = {
  pass: number;
  gap: number;
  m: number;
  projected: Float64Array;
  count: number;
  /** True after the first restart. */
  isRefining?: boolean;
};

/**
 * Creates the basis B, its product C B (`images`), and the block of directions that will be added next: d rows each,
 * f64. The functions below add directions, keep them orthonormal, and drop the worst ones when the basis is full.
 */
function createBasis(ctx: typeof solver.Driver) {
  const { options, shape, buffers, arena } = ctx;
  const { d, n, W, M } = shape;
  const tall = createTallOps(ctx, { d, maxColumns: M + W, work: buffers.small.byteOffset });
  const viewMatrix = (array: Float64Array, columns: number) => ({
    at: array.byteOffset,
    rowBytes: columns * 8,
  });
  const [by, means] = [buffers.scales.byteOffset, viewMatrix(buffers.means, 1)];
  for (let j = 0; j < d; j++) {
    buffers.scales[j] = arena.f32[options.scales / 4 + j]! / Math.sqrt(Math.max(1, n - 1));
    buffers.means[j] = arena.f32[options.means / 4 + j]! - arena.f32[options.origin / 4 + j]!;
  }
  const matrices = {
    basis: viewMatrix(buffers.basis, M),
    images: viewMatrix(buffers.images, M),
    block: viewMatrix(buffers.block, W),
  };
  return { ctx, shape, tall, by, means, ...matrices };
}
type Basis = ReturnType<typeof createBasis>;

/**
 * Makes the first `count` columns of the block orthonormal, to each other and to the m columns of the basis. Returns
 * the number of columns that remain: dependent ones are dropped.
 */
function orthonormalize({ tall, basis, block }: Basis, m: number, count: number): number {
  let remaining = count;
  for (let round = 0; round < 2 && remaining > 0; round++) {
    if (m > 0) {
      const overlap = tall.cross(basis, m, block, remaining);
      tall.multiply(basis, m, (i, j) => -overlap(i, j), block, remaining, true);
    }
    const gram = tall.cross(block, remaining, block, remaining);
    const lengths = Array.from({ length: remaining }, (_, i) => Math.sqrt(gram(i, i)));
    const nonzero = lengths.flatMap((length, i) => (length > 1e-10 ? [i] : []));
    const eigen = tall.eigen(nonzero.length, (i, j) => {
      return gram(nonzero[i]!, nonzero[j]!) / (lengths[nonzero[i]!]! * lengths[nonzero[j]!]!);
    });
    const rank = eigen.values.filter((value) => value > 1e-12).length;
    const indexByColumn = new Map(nonzero.map((i, at) => [i, at]));
    const U = (i: number, t: number) => {
      const at = indexByColumn.get(i);
      if (at === undefined || t >= rank) return 0;
      return eigen.vectors(at, t) / (lengths[i]! * Math.sqrt(eigen.values[t]!));
    };
    tall.multiply(block, remaining, U, block, paddedWidth(rank));
    remaining = rank;
  }
  return remaining;
}

/** Fills the block with the initial directions, given or random, and returns their number. */
function initializeBlock(space: Basis): number {
  const { options, prng, arena } = space.ctx;
  const { d, k, W } = space.shape;
  const count = Math.min(W, d);
  for (let j = 0; j < d; j++) {
    for (let t = 0; t < W; t++) {
      const hasInitial = options.initialVectors > 0 && t < k;
      const value = hasInitial
        ? arena.f32[options.initialVectors / 4 + t * d + j]!
        : prng.uniform() - 0.5;
      arena.f64[space.block.at / 8 + j * W + t] = t < count ? value : 0;
    }
  }
  return orthonormalize(space, 0, count);
}

const skipColumns = ({ at, rowBytes }: TallMatrix, columns: number) => ({
  at: at + columns * 8,
  rowBytes,
});

/** Multiplies the rows of `from` by the scales of the columns. */
function scaleRows(
  { ctx, shape, by }: Basis,
  count: number,
  from: TallMatrix,
  to: TallMatrix,
): void {
  const width = align(count, 2);
  ctx.kernels.basis_scale(shape.d, width, by, from.rowBytes, from.at, to.rowBytes, to.at);
}

/** Copies the block to the buffer `V`, which the next pass over the rows reads. Returns its padded width. */
function prepareBlock(space: Basis, { m, count }: State): number {
  const { ctx, shape, tall, by, block } = space;
  const width = paddedWidth(count);
  const V = ctx.buffers.V.byteOffset;
  ctx.kernels.basis_floats(shape.d, width, by, block.rowBytes, block.at, V);
  // Scale the block again, in f64, to compute its product with the column means.
  const scaled = skipColumns(space.images, m);
  scaleRows(space, count, block, scaled);
  const shift = tall.cross(space.means, 1, scaled, count);
  for (let t = 0; t < width; t++) ctx.buffers.shift[t] = t < count ? shift(0, t) : 0;
  packFactor(ctx, width);
  return width;
}

/** Appends the block to the basis, and C × block to the images. The pass over the rows left that product in `sums`. */
function appendBlock(space: Basis, state: State): void {
  const { ctx, shape, tall, basis, images, block } = space;
  const { d } = shape;
  const { m: before, count, projected: old } = state;
  const width = paddedWidth(count);
  const product = { at: ctx.buffers.sums.byteOffset, rowBytes: width * 8 };
  const totals = ctx.buffers.sums.slice(d * width, (d + 1) * width);
  tall.multiply(space.means, 1, (_, t) => -totals[t]!, product, width, true);
  const { at } = skipColumns(basis, before);
  ctx.kernels.rows_repack(d, count * 8, block.rowBytes, basis.rowBytes, block.at, at);
  const scaled = skipColumns(images, before);
  scaleRows(space, count, product, scaled);
  const m = before + count;
  const newCells = tall.cross(basis, m, scaled, count);
  const projected = new Float64Array(m * m);
  for (let i = 0; i < m; i++) {
    for (let j = 0; j <= i; j++) {
      const value = i < before ? old[i * before + j]! : newCells(j, i - before);
      projected[i * m + j] = projected[j * m + i] = value;
    }
  }
  Object.assign(state, { m, projected });
}

/** Sets the block to the residuals C v − θ v of the first `count` vectors; returns their lengths. */
function computeResiduals(
  { tall, basis, images, block }: Basis,
  m: number,
  { values, vectors }: Eigen,
  count: number,
): number[] {
  tall.multiply(images, m, vectors, block, count);
  tall.multiply(basis, m, (i, t) => -values[t]! * vectors(i, t), block, count, true);
  const gram = tall.cross(block, count, block, count);
  return Array.from({ length: count }, (_, t) => Math.sqrt(gram(t, t)));
}

/** Reduces the basis to its best `count` vectors. */
function shrinkBasis(
  { tall, basis, images }: Basis,
  state: State,
  { values, vectors }: Eigen,
  count: number,
): Eigen {
  for (const side of [basis, images]) tall.multiply(side, state.m, vectors, side, count);
  const projected = new Float64Array(count * count);
  for (let t = 0; t < count; t++) projected[t * count + t] = values[t]!;
  Object.assign(state, { m: count, projected });
  return { values, vectors: (i, t) => (i === t ? 1 : 0) };
}

/** Rounding error of f32 in an eigenvector, as a share of the largest eigenvalue. */
const roundingError = 2e-6;
/** An error below this share of the vector's eigenvalue is attributed to rounding, whatever the tolerance. */
const minError = 1e-4;
/** The minimum error of a product, as a share of the largest eigenvalue: a smaller residual is coincidence. */
const productError = 2 ** -24;
/** A direction has no variance if it varies by less than this share of its columns' values, or of the first direction. */
const constantShare = { values: 1e-6, first: 1e-13 } as const;

/** The best vectors after a pass. The block has their residuals. */
type RitzResult = {
  readonly eigen: Eigen;
  readonly lengths: readonly number[];
  /** Error of each vector as a share of its eigenvalue; 0 where the basis cannot improve it. */
  readonly errors: readonly number[];
  /** Only new products can lower the errors. */
  readonly needsRestart: boolean;
};

function computeRitzVectors(space: Basis, { m, projected }: State): RitzResult {
  const { k, W } = space.shape;
  const { tolerance, magnitudes } = space.ctx.options;
  const eigen = space.tall.eigen(m, (i, j) => projected[i * m + j]!);
  const { values } = eigen;
  const lengths = computeResiduals(space, m, eigen, Math.min(W, m));
  const largest = Math.abs(values[0]!);
  const noise = roundingError * largest;
  const errors = lengths.map((length, t) =>
    length > noise ? length / Math.max(noise, values[t]!) : 0,
  );
  const step = { eigen, lengths, errors, needsRestart: false };
  if (magnitudes === undefined || errors.some((error, t) => t < k && error > tolerance))
    return step;
  // Residuals within the noise of the largest eigenvalue say nothing about a much smaller one.
  const bounds = lengths.map((length, t) => {
    const error = Math.max(length, productError * largest);
    return error > 0 ? error / Math.max(error, values[t]!) : 0;
  });
  const isUnresolved = bounds.some((bound, t) => t < k && bound > Math.max(tolerance, minError));
  return isUnresolved ? { ...step, errors: bounds, needsRestart: true } : step;
}

/** The eigenvalues, with 0 for those of the first `count` that are no more than the rounding of the rows. */
function zeroNoiseEigenvalues(
  space: Basis,
  m: number,
  { values, vectors }: Eigen,
  count: number,
): number[] {
  const { ctx, shape, tall, basis, block } = space;
  const { at, rowBytes } = block;
  tall.multiply(basis, m, vectors, block, count);
  ctx.kernels.basis_scale(
    shape.d,
    align(count, 2),
    ctx.options.magnitudes!,
    rowBytes,
    at,
    rowBytes,
    at,
  );
  const squares = tall.cross(block, count, block, count);
  const noiseFloor = (t: number) =>
    constantShare.values ** 2 * squares(t, t) + constantShare.first ** 2 * values[0]!;
  return values.map((value, t) => (t < count && value <= noiseFloor(t) ? 0 : value));
}

/**
 * Like `computeRitzVectors`, after a restart. The product of a direction is then exact up to a share of its own variance, so the
 * error of a vector depends on the directions that it is made of.
 */
function computeRefinedRitzVectors(space: Basis, { m, projected }: State): RitzResult {
  const { ctx, shape, tall, basis, block } = space;
  const count = Math.min(shape.W, m);
  const graded = solveGradedEigen(tall, m, projected);
  const values = zeroNoiseEigenvalues(space, m, graded, count);
  computeResiduals(space, m, graded, count);
  // An exact residual is orthogonal to the basis. The rest is rounding in the directions of large variance.
  const overlap = tall.cross(basis, m, block, count);
  tall.multiply(basis, m, (i, t) => -overlap(i, t), block, count, true);
  const gram = tall.cross(block, count, block, count);
  const lengths = Array.from({ length: count }, (_, t) => Math.sqrt(gram(t, t)));
  const estimateNoise = (t: number) => {
    let deviation = 0;
    for (let i = 0; i < m; i++) {
      deviation += Math.abs(graded.vectors(i, t)) * Math.sqrt(Math.abs(projected[i * m + i]!));
    }
    return roundingError * deviation ** 2;
  };
  const relative = (error: number, t: number) =>
    values[t]! > 0 && error > minError * values[t]! ? Math.min(1, error / values[t]!) : 0;
  const noises = lengths.map((_, t) => relative(estimateNoise(t), t));
  return {
    eigen: { values, vectors: graded.vectors },
    lengths,
    errors: lengths.map((length, t) => Math.max(relative(length, t), noises[t]!)),
    needsRestart:
      m + shape.W > shape.M ||
      noises.some((noise, t) => t < shape.k && noise > ctx.options.tolerance),
  };
}

/** Builds the next block from the residuals. Returns the best vectors, in the updated basis. */
function expandBlock(space: Basis, state: State, { eigen, lengths, errors }: RitzResult): Eigen {
  const { ctx, shape, tall, block } = space;
  // The block starts with the residuals of the top k vectors that have not converged. Others fill its width.
  const improvable = errors.flatMap((error, t) => (error > 0 ? [t] : []));
  const unconverged = improvable.filter((t) => t < shape.k && errors[t]! > ctx.options.tolerance);
  const next = [...unconverged, ...improvable.filter((t) => !unconverged.includes(t))];
  next.length = Math.min(next.length, paddedWidth(unconverged.length));
  const U = (i: number, t: number) => (i === next[t] && lengths[i]! > 0 ? 1 / lengths[i]! : 0);
  tall.multiply(block, lengths.length, U, block, paddedWidth(next.length));
  const isFull = state.m + paddedWidth(next.length) > shape.M;
  const best = isFull ? shrinkBasis(space, state, eigen, lengths.length) : eigen;
  state.count = orthonormalize(space, state.m, next.length);
  return best;
}

/** Empties the basis, and makes the best vectors the next block: their products are computed anew. */
function restart({ shape, tall, basis, block }: Basis, state: State, { vectors }: Eigen): void {
  const count = Math.min(shape.W, state.m);
  tall.multiply(
    basis,
    state.m,
    (i, t) => (t < count ? vectors(i, t) : 0),
    block,
    paddedWidth(count),
  );
  Object.assign(state, { m: 0, projected: new Float64Array(0), count, isRefining: true });
}

/** Sums Xᵀ z and then z, for z = X V − shift. */
const multiplyBlock = solver.task(
  'apply',
  {
    reads: ['V', 'panels', 'shift'],
    extents: ({ data }, width: number) => ({ ...factorExtents(data, width), shift: width }),
    sums: 'sums',
    length: ({ d }, width) => (d + 1) * width,
    sparse: true,
  },
  (ctx, { scan, term }, width) => {
    const { kernels, buffers, options } = ctx;
    const { d } = ctx.shape;
    const workspace = {
      width,
      work: ctx.work.byteOffset,
      origin: options.origin,
      sums: term.byteOffset,
    };
    const totals = term.subarray(d * width).byteOffset;
    scan((chunk) =>
      forEachRowBlock(ctx, chunk, workspace, (block) => {
        const { first, count, x, z } = block;
        if (options.gaps === true) kernels.rows_complete(count, d, x, 0, 0, 0);
        block.multiply(buffers);
        const weights = chunk.weights && chunk.weights + first * 8;
        kernels.rows_shift(count, width, buffers.shift.byteOffset, weights, z, totals);
        block.addTransposedProduct();
      }),
    );
  },
);

export const subspaceProgram = solver.program(['vectors', 'values'], function* (ctx) {
  const { options, shape } = ctx;
  const { d, k, W, M } = shape;
  const space = createBasis(ctx);
  const { tall, basis, block } = space;
  let eigen: Eigen = { values: [], vectors: () => 0 };
  const { m, pass, gap } = yield* walkPasses<SubspaceOptions, TaskCall, unknown, State>(ctx, {
    // oxlint-disable-next-line require-yield
    *begin() {
      return {
        pass: 0,
        gap: 0,
        m: 0,
        projected: new Float64Array(0),
        count: initializeBlock(space),
      };
    },
    *pass(state) {
      yield* multiplyBlock(ctx, prepareBlock(space, state));
      appendBlock(space, state);
      state.pass += 1;
      const step =
        state.isRefining === true
          ? computeRefinedRitzVectors(space, state)
          : computeRitzVectors(space, state);
      eigen = step.eigen;
      state.gap = Math.max(0, ...step.errors.slice(0, k));
      const explained = eigen.values.slice(0, k).reduce((a, b) => a + b, 0);
      ctx.report({ pass: state.pass, gap: state.gap, explained });
      const isDone = !(state.gap > options.tolerance);
      if (isDone || state.pass >= options.passes || ctx.ending) return true;
      if (!step.needsRestart) eigen = expandBlock(space, state, step);
      if (!step.needsRestart && state.count > 0) return false;
      if (options.magnitudes === undefined) return true;
      restart(space, state, eigen);
      return false;
    },
    keeps: () => ({ basis: d * M * 8, images: d * M * 8, block: d * W * 8 }),
  });

  tall.multiply(basis, m, eigen.vectors, block, k);
  ctx.kernels.basis_columns(d, k, block.rowBytes, block.at, ctx.buffers.vectors.byteOffset);
  ctx.buffers.values.set([gap, pass, ...eigen.values.slice(0, k)]);
});

/** Bytes that a run allocates beside its data. */
export const subspaceBytes = (
  sizeEstimate: SizeEstimate,
  { components, partitions }: { readonly components: number; readonly partitions: number },
): number =>
  estimateBufferBytes(subspaceProgram, sizeEstimate, { options: { components }, partitions });

/** The requested number of directions, or the default. @throws ERR_CONFIG if it exceeds the number of columns */
export function resolveDirectionCount(
  { rows, columns }: Samples,
  {
    option,
    requested,
    usual,
  }: { readonly option: string; readonly requested: number | undefined; readonly usual: number },
): number {
  if (requested === undefined) return Math.min(usual, columns);
  if (requested <= columns) return requested;
  const rule = `--${option} must be at most the number of columns, ${columns}`;
  throw new SystemError('ERR_CONFIG', `${rule}, got ${requested} (${rows} rows)`);
}
