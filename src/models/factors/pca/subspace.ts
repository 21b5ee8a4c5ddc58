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
import type { ScheduleContext, Setup } from '../../../engine/program/program.ts';
import { bufferBytes, type Sketched } from '../../core/needs.ts';
import { mapRows, type Call } from '../../core/parallel/map-rows.ts';
import {
  eachBlock,
  factorBytes,
  packFactor,
  productBytes,
  widthFor,
  type Factor,
} from '../products.ts';
import { openTall, tallBytes, type Eigen, type Tall } from '../tall.ts';
import { solveGraded } from './graded.ts';

export type SubspaceOptions = {
  readonly components: number;
  /** Addresses of d f32 each: the scales s, the means m, and the origin, which is subtracted from dense rows. */
  readonly scales: number;
  readonly means: number;
  readonly origin: number;
  /** Address of the initial vectors, components × d f32. 0 means a random start. */
  readonly first: number;
  readonly passes: number;
  readonly tolerance: number;
  /** Missing numbers (NaN) of dense rows count as 0. */
  readonly gaps?: boolean;
  /** Address of d f64, the root mean square of each scaled column. Without it small eigenvalues stay inexact. */
  readonly magnitudes?: number;
};

/** Oversampling: extra directions, which make the last wanted ones converge sooner. */
const spare = 4;

const shapeOf = ({ data, options }: Setup<SubspaceOptions>) => {
  const { columns: d, rows: n, storage } = data as Samples;
  const { components: k } = options;
  const W = widthFor(k + spare);
  return { d, n, k, W, M: 4 * W, data: { storage, columns: d } };
};
type Shape = ReturnType<typeof shapeOf>;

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
 * Opens the basis B, its product C B (`images`), and the block of directions that will be added next: d rows each,
 * f64. The functions below add directions, keep them orthonormal, and drop the worst ones when the basis is full.
 */
function openBasis(ctx: ScheduleContext<SubspaceOptions, unknown>, shape: Shape) {
  const { f32, f64 } = ctx.arena;
  const { options } = ctx;
  const { d, n, W, M } = shape;
  const tall = openTall(ctx, { d, most: M + W, work: ctx.buffer('small') });
  const of = (name: string, columns: number) => ({ at: ctx.buffer(name), rowBytes: columns * 8 });
  const [by, means] = [ctx.buffer('by'), of('means', 1)];
  for (let j = 0; j < d; j++) {
    f64[by / 8 + j] = f32[options.scales / 4 + j]! / Math.sqrt(Math.max(1, n - 1));
    f64[means.at / 8 + j] = f32[options.means / 4 + j]! - f32[options.origin / 4 + j]!;
  }
  const sides = { basis: of('basis', M), images: of('images', M), block: of('block', W) };
  return { ctx, shape, tall, by, means, ...sides };
}
type Basis = ReturnType<typeof openBasis>;

/**
 * Makes the first `count` columns of the block orthonormal, to each other and to the m columns of the basis. Returns
 * the number of columns that remain: dependent ones are dropped.
 */
function straighten({ tall, basis, block }: Basis, m: number, count: number): number {
  let left = count;
  for (let turn = 0; turn < 2 && left > 0; turn++) {
    if (m > 0) {
      const shared = tall.cross(basis, m, block, left);
      tall.turn(basis, m, (i, j) => -shared(i, j), block, left, true);
    }
    const gram = tall.cross(block, left, block, left);
    const lengths = Array.from({ length: left }, (_, i) => Math.sqrt(gram(i, i)));
    const own = lengths.flatMap((length, i) => (length > 1e-10 ? [i] : []));
    const found = tall.eigen(own.length, (i, j) => {
      return gram(own[i]!, own[j]!) / (lengths[own[i]!]! * lengths[own[j]!]!);
    });
    const kept = found.values.filter((value) => value > 1e-12).length;
    const place = new Map(own.map((i, at) => [i, at]));
    const U = (i: number, t: number) => {
      const at = place.get(i);
      if (at === undefined || t >= kept) return 0;
      return found.vectors(at, t) / (lengths[i]! * Math.sqrt(found.values[t]!));
    };
    tall.turn(block, left, U, block, widthFor(kept));
    left = kept;
  }
  return left;
}

/** Fills the block with the initial directions, given or random, and returns their number. */
function beginBlock(own: Basis): number {
  const { options, prng, arena } = own.ctx;
  const { d, k, W } = own.shape;
  const begin = Math.min(W, d);
  for (let j = 0; j < d; j++) {
    for (let t = 0; t < W; t++) {
      const isGiven = options.first > 0 && t < k;
      const value = isGiven ? arena.f32[options.first / 4 + t * d + j]! : prng.uniform() - 0.5;
      arena.f64[own.block.at / 8 + j * W + t] = t < begin ? value : 0;
    }
  }
  return straighten(own, 0, begin);
}

const right = ({ at, rowBytes }: Tall, columns: number) => ({ at: at + columns * 8, rowBytes });

/** Multiplies the rows of `from` by the scales of the columns. */
function scale({ ctx, shape, by }: Basis, count: number, from: Tall, to: Tall): void {
  const width = align(count, 2);
  ctx.kernels.basis_scale(shape.d, width, by, from.rowBytes, from.at, to.rowBytes, to.at);
}

/** Copies the block to the buffer `V`, which the next pass over the rows reads. Returns its padded width. */
function publishBlock(own: Basis, { m, count }: State): number {
  const { ctx, shape, tall, by, block } = own;
  const width = widthFor(count);
  const V = ctx.buffer('V');
  ctx.kernels.basis_floats(shape.d, width, by, block.rowBytes, block.at, V);
  // Scale the block again, in f64, to compute its product with the column means.
  const scaled = right(own.images, m);
  scale(own, count, block, scaled);
  const shift = tall.cross(own.means, 1, scaled, count);
  const c = ctx.buffer('c') / 4;
  for (let t = 0; t < width; t++) ctx.arena.f32[c + t] = t < count ? shift(0, t) : 0;
  const packed = packFactor(ctx, shape.data, { V, panels: ctx.buffer('panels'), width });
  ctx.share(packed, 0, factorBytes(shape.data, width)[packed]);
  ctx.share('c', 0, width * 4);
  return width;
}

/** Appends the block to the basis, and C × block to the images. The pass over the rows left that product at `sums`. */
function joinBlock(own: Basis, state: State, sums: number): void {
  const { ctx, shape, tall, basis, images, block } = own;
  const { d } = shape;
  const { m: before, count, projected: old } = state;
  const width = widthFor(count);
  const product = { at: sums, rowBytes: width * 8 };
  const totals = ctx.arena.f64.slice(sums / 8 + d * width, sums / 8 + (d + 1) * width);
  tall.turn(own.means, 1, (_, t) => -totals[t]!, product, width, true);
  const { at } = right(basis, before);
  ctx.kernels.rows_repack(d, count * 8, block.rowBytes, basis.rowBytes, block.at, at);
  const scaled = right(images, before);
  scale(own, count, product, scaled);
  const m = before + count;
  const fresh = tall.cross(basis, m, scaled, count);
  const projected = new Float64Array(m * m);
  for (let i = 0; i < m; i++) {
    for (let j = 0; j <= i; j++) {
      const value = i < before ? old[i * before + j]! : fresh(j, i - before);
      projected[i * m + j] = projected[j * m + i] = value;
    }
  }
  Object.assign(state, { m, projected });
}

/** Sets the block to the residuals C v − θ v of the first `count` vectors; returns their lengths. */
function residuals(
  { tall, basis, images, block }: Basis,
  m: number,
  { values, vectors }: Eigen,
  count: number,
): number[] {
  tall.turn(images, m, vectors, block, count);
  tall.turn(basis, m, (i, t) => -values[t]! * vectors(i, t), block, count, true);
  const gram = tall.cross(block, count, block, count);
  return Array.from({ length: count }, (_, t) => Math.sqrt(gram(t, t)));
}

/** Reduces the basis to its best `count` vectors. */
function shrink(
  { tall, basis, images }: Basis,
  state: State,
  { values, vectors }: Eigen,
  count: number,
): Eigen {
  for (const side of [basis, images]) tall.turn(side, state.m, vectors, side, count);
  const projected = new Float64Array(count * count);
  for (let t = 0; t < count; t++) projected[t * count + t] = values[t]!;
  Object.assign(state, { m: count, projected });
  return { values, vectors: (i, t) => (i === t ? 1 : 0) };
}

/** Rounding error of f32 in an eigenvector, as a share of the largest eigenvalue. */
const rounding = 2e-6;
/** A smaller error, as a share of the vector's own eigenvalue, is put down to rounding whatever the tolerance. */
const errorMin = 1e-4;
/** The least error of a product, as a share of the largest eigenvalue: a smaller residual is luck. */
const productError = 2 ** -24;
/** A direction has no variance if it varies by less than this share of its columns' values, or of the first direction. */
const constantShare = { values: 1e-6, first: 1e-13 } as const;

/** The best vectors after a pass. The block has their residuals. */
type Step = {
  readonly eigen: Eigen;
  readonly lengths: readonly number[];
  /** Error of each vector as a share of its eigenvalue; 0 where the basis cannot improve it. */
  readonly errors: readonly number[];
  /** Only new products can lower the errors. */
  readonly needsRestart: boolean;
};

function measure(own: Basis, { m, projected }: State): Step {
  const { k, W } = own.shape;
  const { tolerance, magnitudes } = own.ctx.options;
  const eigen = own.tall.eigen(m, (i, j) => projected[i * m + j]!);
  const { values } = eigen;
  const lengths = residuals(own, m, eigen, Math.min(W, m));
  const largest = Math.abs(values[0]!);
  const noise = rounding * largest;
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
  const isUnresolved = bounds.some((bound, t) => t < k && bound > Math.max(tolerance, errorMin));
  return isUnresolved ? { ...step, errors: bounds, needsRestart: true } : step;
}

/** The eigenvalues, with 0 for those of the first `count` that are no more than the rounding of the rows. */
function dropRounding(own: Basis, m: number, { values, vectors }: Eigen, count: number): number[] {
  const { ctx, shape, tall, basis, block } = own;
  const { at, rowBytes } = block;
  tall.turn(basis, m, vectors, block, count);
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
  const floorOf = (t: number) =>
    constantShare.values ** 2 * squares(t, t) + constantShare.first ** 2 * values[0]!;
  return values.map((value, t) => (t < count && value <= floorOf(t) ? 0 : value));
}

/**
 * Like `measure`, after a restart. The product of a direction is then exact up to a share of its own variance, so the
 * error of a vector depends on the directions that it is made of.
 */
function measureRefined(own: Basis, { m, projected }: State): Step {
  const { ctx, shape, tall, basis, block } = own;
  const count = Math.min(shape.W, m);
  const graded = solveGraded(tall, m, projected);
  const values = dropRounding(own, m, graded, count);
  residuals(own, m, graded, count);
  // An exact residual is orthogonal to the basis. The rest is rounding in the directions of large variance.
  const shared = tall.cross(basis, m, block, count);
  tall.turn(basis, m, (i, t) => -shared(i, t), block, count, true);
  const gram = tall.cross(block, count, block, count);
  const lengths = Array.from({ length: count }, (_, t) => Math.sqrt(gram(t, t)));
  const noiseOf = (t: number) => {
    let deviation = 0;
    for (let i = 0; i < m; i++) {
      deviation += Math.abs(graded.vectors(i, t)) * Math.sqrt(Math.abs(projected[i * m + i]!));
    }
    return rounding * deviation ** 2;
  };
  const relative = (error: number, t: number) =>
    values[t]! > 0 && error > errorMin * values[t]! ? Math.min(1, error / values[t]!) : 0;
  const noises = lengths.map((_, t) => relative(noiseOf(t), t));
  return {
    eigen: { values, vectors: graded.vectors },
    lengths,
    errors: lengths.map((length, t) => Math.max(relative(length, t), noises[t]!)),
    needsRestart:
      m + shape.W > shape.M ||
      noises.some((noise, t) => t < shape.k && noise > ctx.options.tolerance),
  };
}

/** Makes the next block of the residuals. Returns the best vectors, in the basis as it is then. */
function expand(own: Basis, state: State, { eigen, lengths, errors }: Step): Eigen {
  const { ctx, shape, tall, block } = own;
  // The block starts with the residuals of the top k vectors that have not converged. Others fill its width.
  const open = errors.flatMap((error, t) => (error > 0 ? [t] : []));
  const wanted = open.filter((t) => t < shape.k && errors[t]! > ctx.options.tolerance);
  const next = [...wanted, ...open.filter((t) => !wanted.includes(t))];
  next.length = Math.min(next.length, widthFor(wanted.length));
  const U = (i: number, t: number) => (i === next[t] && lengths[i]! > 0 ? 1 / lengths[i]! : 0);
  tall.turn(block, lengths.length, U, block, widthFor(next.length));
  const isFull = state.m + widthFor(next.length) > shape.M;
  const best = isFull ? shrink(own, state, eigen, lengths.length) : eigen;
  state.count = straighten(own, state.m, next.length);
  return best;
}

/** Empties the basis, and makes the best vectors the next block: their products are computed anew. */
function restart({ shape, tall, basis, block }: Basis, state: State, { vectors }: Eigen): void {
  const count = Math.min(shape.W, state.m);
  tall.turn(basis, state.m, (i, t) => (t < count ? vectors(i, t) : 0), block, widthFor(count));
  Object.assign(state, { m: 0, projected: new Float64Array(0), count, isRefining: true });
}

export const subspaceProgram = mapRows({
  name: 'subspace',
  shape: shapeOf,
  perRow: () => ({}),
  buffers: ({ d, k, W, M, data }) => ({
    ...factorBytes(data, W),
    c: W * 4,
    by: d * 8,
    means: d * 8,
    small: tallBytes(M + W),
    basis: (d * M + W) * 8,
    images: (d * M + W) * 8,
    block: d * W * 8,
    vectors: k * d * 4,
    values: (k + 2) * 8,
  }),
  sums: ({ d, W }) => (d + 1) * W,
  work: ({ data, W }) => productBytes(data, W),
  maps: {
    apply(ctx, { each, sums, work }, { width }: { width: number }) {
      const { d } = ctx.shape;
      const factor: Factor = { V: ctx.buffer('V'), panels: ctx.buffer('panels') };
      const place = { width, work, origin: ctx.options.origin, sums };
      const totals = sums + d * width * 8;
      each({}, (rows, _, weights) =>
        eachBlock(ctx, rows, place, ({ first, count, x, z, times, collect }) => {
          if (ctx.options.gaps === true) ctx.kernels.rows_complete(count, d, x, 0, 0, 0);
          times(factor);
          const own = weights === 0 ? 0 : weights + first * 8;
          ctx.kernels.rows_shift(count, width, ctx.buffer('c'), own, z, totals);
          collect();
        }),
      );
    },
  },
  *steps(ctx, rows, shape) {
    const { options } = ctx;
    const { d, k, W, M } = shape;
    const own = openBasis(ctx, shape);
    const { tall, basis, block } = own;
    let found: Eigen = { values: [], vectors: () => 0 };
    const { m, pass, gap } = yield* walkPasses<SubspaceOptions, Call, void, State>(ctx, {
      // oxlint-disable-next-line require-yield
      *begin() {
        return { pass: 0, gap: 0, m: 0, projected: new Float64Array(0), count: beginBlock(own) };
      },
      *pass(state) {
        const width = publishBlock(own, state);
        joinBlock(own, state, yield* rows.map('apply', (d + 1) * width, { width }));
        state.pass += 1;
        const step = state.isRefining === true ? measureRefined(own, state) : measure(own, state);
        found = step.eigen;
        state.gap = Math.max(0, ...step.errors.slice(0, k));
        const explained = found.values.slice(0, k).reduce((a, b) => a + b, 0);
        ctx.report({ pass: state.pass, gap: state.gap, explained });
        const isDone = !(state.gap > options.tolerance);
        if (isDone || state.pass >= options.passes || ctx.ending) return true;
        if (!step.needsRestart) found = expand(own, state, step);
        if (!step.needsRestart && state.count > 0) return false;
        if (options.magnitudes === undefined) return true;
        restart(own, state, found);
        return false;
      },
      keeps: () => ({ basis: d * M * 8, images: d * M * 8, block: d * W * 8 }),
    });

    tall.turn(basis, m, found.vectors, block, k);
    ctx.kernels.basis_columns(d, k, block.rowBytes, block.at, ctx.buffer('vectors'));
    ctx.arena.f64.set([gap, pass, ...found.values.slice(0, k)], ctx.buffer('values') / 8);
    ctx.share('vectors', 0, k * d * 4);
    ctx.share('values', 0, (k + 2) * 8);
  },
});

/** Bytes that a run allocates beside its data. */
export const subspaceBytes = (
  sketched: Sketched,
  { components, partitions }: { readonly components: number; readonly partitions: number },
): number => bufferBytes(subspaceProgram, sketched, { options: { components }, partitions });

/** The requested number of directions, or the default. @throws ERR_CONFIG if it exceeds the number of columns */
export function atMostColumns(
  { rows, columns }: Samples,
  {
    option,
    wanted,
    usual,
  }: { readonly option: string; readonly wanted: number | undefined; readonly usual: number },
): number {
  if (wanted === undefined) return Math.min(usual, columns);
  if (wanted <= columns) return wanted;
  const rule = `--${option} must be at most the number of columns, ${columns}`;
  throw new SystemError('ERR_CONFIG', `${rule}, got ${wanted} (${rows} rows)`);
}
