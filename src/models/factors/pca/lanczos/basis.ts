// The orthonormal Lanczos basis Q, and the projected matrix: row j of `projected` has the coordinates of C q_j in Q.
import { computeNorm } from '../../../../base/lists.ts';
import { createPrng } from '../../../../base/prng.ts';
import { viewRecord } from '../../../core/solver/buffers.ts';
import { axpy, clear, dot } from '../../../core/solver/vectors.ts';
import { createTallOps, skipColumns, viewTall, type Eigen } from '../../tall.ts';
import { countCapacity, type Driver, type State } from './solver.ts';

/** Views of the basis that `state` describes. They are valid until its side or capacity changes. */
export function openBasis(ctx: Driver, state: State) {
  const { buffers, shape } = ctx;
  const length = state.side === 'rowBasis' ? shape.n : shape.d;
  const maxColumns = state.capacity + shape.blockSize;
  return {
    ctx,
    state,
    length,
    tall: createTallOps(ctx, { d: length, maxColumns, work: buffers.small.byteOffset }),
    Q: viewTall(buffers[state.side], state.capacity),
    block: viewTall(buffers.block, shape.blockSize),
    coordinates: (j: number) => viewRecord(buffers.projected, j, state.capacity),
  };
}
export type Basis = ReturnType<typeof openBasis>;

export const describeEmptyBasis = ({ shape }: Driver, band: number) => ({
  band,
  capacity: countCapacity(shape, band),
  size: 0,
  m: 0,
  kept: 0,
});

/** Splits `count` vectors into blocks. */
export const listBlocks = ({ shape: { blockSize } }: Driver, count: number) =>
  Array.from({ length: Math.ceil(count / blockSize) }, (_, i) => ({
    first: i * blockSize,
    count: Math.min(blockSize, count - i * blockSize),
  }));

/** A vector is dependent if orthogonalization leaves less than this share of its norm. */
const dependentShare = 1e-12;
/** Orthogonalization within a block is repeated if it leaves less than this share of a norm. */
const stableShare = 1e-3;

/**
 * Vectors on their way into the basis. `coordinates` expresses each of them in the basis, followed by the `count`
 * columns of the block.
 */
type Candidates = { count: number; readonly coordinates: readonly Float64Array[] };

/** Orthogonalizes the block against the basis from vector `first` on. Returns the norm that each column has lost. */
function projectOut(
  { tall, Q, block, state }: Basis,
  candidates: Candidates,
  first: number,
): number[] {
  const { count, coordinates } = candidates;
  const [part, width] = [skipColumns(Q, first), state.size - first];
  const squares = new Array<number>(count).fill(0);
  if (width === 0) return squares;
  const overlap = tall.cross(part, width, block, count);
  tall.multiply(part, width, (i, t) => -overlap(i, t), block, count, true);
  for (let t = 0; t < count; t++) {
    for (let i = 0; i < width; i++) squares[t]! += overlap(i, t) ** 2;
    for (const x of coordinates) {
      const weight = x[state.size + t]!;
      for (let i = 0; i < width && weight !== 0; i++) x[first + i]! += weight * overlap(i, t);
    }
  }
  return squares.map(Math.sqrt);
}

/** Modified Gram-Schmidt within the block, which drops dependent columns. Returns false if it must be repeated. */
function orthonormalizeBlock(
  basis: Basis,
  candidates: Candidates,
  lost: readonly number[],
): boolean {
  const { ctx, length, block, state } = basis;
  const { kernels, buffers } = ctx;
  const [columns, columnBytes] = [buffers.sums.byteOffset, length * 8];
  kernels.basis_transpose(length, candidates.count, block.rowBytes, block.at, columnBytes, columns);
  let [rank, isStable] = [0, true];
  for (let t = 0; t < candidates.count; t++) {
    const column = viewRecord(buffers.sums, t, length);
    const overlaps = Array.from({ length: rank }, (_, s) => {
      const other = viewRecord(buffers.sums, s, length);
      const overlap = dot(ctx, other, column);
      axpy(ctx, -overlap, other, column);
      return overlap;
    });
    const [norm, removed] = [Math.sqrt(dot(ctx, column, column)), computeNorm(overlaps)];
    if (norm > dependentShare * (removed + lost[t]!) && state.size + rank < length) {
      isStable &&= norm > Math.max(lost[t]!, stableShare * removed);
      kernels.f64_scale(length, 1 / norm, column.byteOffset);
      if (rank < t) ctx.arena.copy(columns + rank * columnBytes, column.byteOffset, columnBytes);
      rank = overlaps.push(norm);
    }
    for (const x of candidates.coordinates) {
      const weight = x[state.size + t]!;
      x[state.size + t] = 0;
      for (let s = 0; s < rank; s++) x[state.size + s]! += weight * overlaps[s]!;
    }
  }
  const to = isStable ? skipColumns(basis.Q, state.size) : block;
  kernels.basis_transpose(rank, length, columnBytes, columns, to.rowBytes, to.at);
  candidates.count = rank;
  return isStable;
}

/**
 * Extends the basis to span the first `count` columns of the block, and returns their coordinates. `coupled`: they are
 * already orthogonal, up to rounding, to the vectors before this one.
 */
export function appendBlock(basis: Basis, count: number, coupled = basis.state.size) {
  const { state } = basis;
  const coordinates = Array.from({ length: count }, (_, t) =>
    new Float64Array(state.size + count).fill(1, state.size + t, state.size + t + 1),
  );
  const candidates = { count, coordinates };
  projectOut(basis, candidates, coupled);
  while (!orthonormalizeBlock(basis, candidates, projectOut(basis, candidates, 0)));
  state.size += candidates.count;
  return coordinates.map((x) => x.subarray(0, state.size));
}

/** Appends random vectors until the band is full, or the basis spans the whole space. */
export function fillBand(basis: Basis): void {
  const { ctx, state, length } = basis;
  const { buffers, shape } = ctx;
  const size = Math.min(length, state.m + state.band);
  while (state.size < size) {
    const prng = createPrng(state.seed++);
    for (let i = 0; i < length * shape.blockSize; i++) buffers.block[i] = prng.uniform() - 0.5;
    appendBlock(basis, Math.min(shape.blockSize, size - state.size));
  }
}

/** The first vector whose product can have coordinates in the pending vectors. */
const findFirstCoupled = ({ m, band, kept }: State): number => (m - band < kept ? 0 : m - band);

/** Records the products of the next `count` pending vectors, which are in the block. */
export function appendProducts(basis: Basis, count: number): void {
  const { ctx, state } = basis;
  for (const x of appendBlock(basis, count, findFirstCoupled(state))) {
    clear(ctx, basis.coordinates(state.m++)).set(x);
  }
  fillBand(basis);
}

/**
 * Makes the coordinates of later products along the first `count` vectors agree with those vectors' own products. The
 * later products may then come from an estimate of C: it acts only outside the span of the first vectors.
 */
export function adoptFirstProducts({ state, coordinates }: Basis, count: number): void {
  for (let i = 0; i < count; i++) {
    const exact = coordinates(i);
    for (let j = count; j < state.m; j++) coordinates(j)[i] = exact[j]!;
  }
}

/** The residual C v − θ v of Ritz vector t, as coordinates in the pending vectors. */
export function computeResidual(basis: Basis, { vectors }: Eigen, t: number): Float64Array {
  const { m, size, capacity } = basis.state;
  const { projected } = basis.ctx.buffers;
  const residual = new Float64Array(size - m);
  for (let j = findFirstCoupled(basis.state); j < m; j++) {
    const weight = vectors(j, t);
    for (let i = m; i < size; i++) residual[i - m]! += weight * projected[j * capacity + i]!;
  }
  return residual;
}

/** Thick restart: keeps the leading Ritz vectors and the pending vectors. */
export function shrinkBasis(basis: Basis, eigen: Eigen): void {
  const { ctx, state, tall, Q } = basis;
  const [kept, pending] = [ctx.shape.restartSize, state.size - state.m];
  const residuals = Array.from({ length: kept }, (_, t) => computeResidual(basis, eigen, t));
  tall.multiply(Q, state.m, eigen.vectors, Q, kept);
  tall.copy(skipColumns(Q, state.m), pending, skipColumns(Q, kept));
  residuals.forEach((residual, t) => {
    const x = clear(ctx, basis.coordinates(t));
    x[t] = eigen.values[t]!;
    x.set(residual, kept);
  });
  Object.assign(state, { kept, m: kept, size: kept + pending });
}

/** Copies `count` vectors of the basis to the block, whose other columns become 0. */
export function loadBlock(
  { ctx, tall, Q, block, length }: Basis,
  first: number,
  count: number,
): void {
  if (count < ctx.shape.blockSize) ctx.arena.wipe(block.at, length * block.rowBytes);
  tall.copy(skipColumns(Q, first), count, block);
}
