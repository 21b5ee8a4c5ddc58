// The leading eigenvectors of the covariance matrix C = Yᵀ Y (operator.ts), by band Lanczos with full
// reorthogonalization and thick restarts (Wu and Simon 2000).
//
//   basis   │ multiplied: m │ pending: band │      a step multiplies a block of pending vectors, and appends the products
//
// A pass multiplies about as many vectors as were requested, and ends with a Rayleigh-Ritz step. A random start has a
// band of one narrow block. Wide data iterates on Y Yᵀ, whose eigenvectors u are shorter, and ends with v = Yᵀ u.
//
// Products are f32, and those of a random vector are off by a share of the largest eigenvalue. That hides much smaller
// ones, as when columns have other units. The search then refines: it starts again from its Ritz vectors, which hardly
// touch the large directions.
import { walkPasses } from '../../../../engine/program/passes.ts';
import { countEntries } from '../../../core/train/run.ts';
import { estimateBufferBytes, type SizeEstimate } from '../../../core/train/size-estimate.ts';
import type { TaskSteps, TaskCall } from '../../../core/solver/solver.ts';
import type { Eigen } from '../../tall.ts';
import {
  appendBlock,
  appendProducts,
  describeEmptyBasis,
  fillBand,
  listBlocks,
  loadBlock,
  openBasis,
  shrinkBasis,
  type Basis,
} from './basis.ts';
import { computeGram } from './gram.ts';
import {
  multiplyCovariance,
  multiplyGram,
  multiplyTransposed,
  prepareOperator,
} from './operator.ts';
import { computeRitzPairs, mayHideCopies, type RitzPairs } from './ritz.ts';
import { solver, type Driver, type LanczosOptions, type State } from './solver.ts';

function createState(ctx: Driver): State {
  const { d, k, blockSize, passSize, hasRowSide } = ctx.shape;
  const { initialVectors, initialPasses = 0 } = ctx.options;
  const isWarm = initialVectors > 0;
  const state: State = {
    pass: initialPasses,
    gap: 0,
    seed: ctx.prng.below(2 ** 30),
    side: hasRowSide && !isWarm ? 'rowBasis' : 'columnBasis',
    isRefining: initialPasses > 0,
    ...describeEmptyBasis(ctx, isWarm ? passSize : blockSize),
  };
  const basis = openBasis(ctx, state);
  for (const { first, count } of listBlocks(ctx, isWarm ? k : 0)) {
    const widened = ctx.buffers.sums.byteOffset;
    ctx.kernels.f32_widen(count * d, initialVectors + first * d * 4, widened);
    ctx.kernels.basis_transpose(count, d, d * 8, widened, basis.block.rowBytes, basis.block.at);
    appendBlock(basis, count);
  }
  fillBand(basis);
  return state;
}

/** Runs a pass. It may end early if a Rayleigh-Ritz step, of about m³ operations, costs less than a scan. */
function* expandBasis(basis: Basis): TaskSteps<RitzPairs> {
  const { ctx, state, length } = basis;
  const { k, blockSize, passSize, hasGram } = ctx.shape;
  const end = Math.min(length, state.m + passSize);
  for (;;) {
    const count = Math.min(blockSize, state.band, end - state.m);
    loadBlock(basis, state.m, count);
    yield* state.side === 'rowBasis' ? multiplyGram(ctx) : multiplyCovariance(ctx);
    appendProducts(basis, count);
    if (state.m === end) return computeRitzPairs(basis);
    if (hasGram || state.m < Math.max(2 * k, passSize) || state.m ** 3 > countEntries(ctx.data))
      continue;
    const pairs = computeRitzPairs(basis);
    if (pairs.gap <= ctx.options.tol) return pairs;
  }
}

/** Replaces the basis by one on the column side, whose pending vectors are the leading `band` Ritz vectors. */
function* extractRitzVectors(
  old: Basis,
  { vectors }: Eigen,
  empty: ReturnType<typeof describeEmptyBasis>,
): TaskSteps<Basis> {
  const { ctx, state, tall, Q } = old;
  const { m, side } = state;
  const size = Math.min(m, empty.band);
  tall.multiply(Q, m, vectors, Q, size);
  const basis = openBasis(ctx, Object.assign(state, empty, { side: 'columnBasis' }));
  if (side === 'columnBasis') {
    tall.copy(Q, size, basis.Q);
    state.size = size;
    return basis;
  }
  for (const { first, count } of listBlocks(ctx, size)) {
    loadBlock(old, first, count);
    yield* multiplyTransposed(ctx);
    appendBlock(basis, count);
  }
  fillBand(basis);
  return basis;
}

/** Makes room for the next pass, or starts a refinement. */
function* restartIfNeeded(basis: Basis, pairs: RitzPairs): TaskSteps<void> {
  const { ctx, state, length } = basis;
  const { passSize } = ctx.shape;
  const isFull = Math.min(length, state.size + passSize) > state.capacity;
  if (pairs.needsRefinement || (isFull && state.isRefining)) {
    yield* extractRitzVectors(basis, pairs, describeEmptyBasis(ctx, passSize));
    state.isRefining = true;
  } else if (isFull) shrinkBasis(basis, pairs);
}

/** Results: the buffer `vectors` (f32), and `values` (f64): the gap, the number of passes, and the eigenvalues. */
export const lanczosProgram = solver.program(['vectors', 'values'], function* (ctx) {
  const { options, buffers } = ctx;
  const { d, k, passSize } = ctx.shape;
  prepareOperator(ctx);
  let needsGram = ctx.shape.hasGram;
  let pairs!: RitzPairs;
  const end = yield* walkPasses<LanczosOptions, TaskCall, unknown, State>(ctx, {
    // oxlint-disable-next-line require-yield
    *begin() {
      return createState(ctx);
    },
    *pass(state) {
      if (needsGram && state.side === 'rowBasis') yield* computeGram(ctx);
      needsGram = false;
      const basis = openBasis(ctx, state);
      pairs = yield* expandBasis(basis);
      const hasSettled = pairs.needsRefinement || pairs.gap <= options.tol;
      const needsWiderBand =
        options.magnitudes !== undefined && hasSettled && mayHideCopies(basis, pairs);
      state.pass += 1;
      state.gap = needsWiderBand ? 1 : pairs.gap;
      const explained = pairs.values.slice(0, k).reduce((a, b) => a + b, 0);
      ctx.report({ iteration: state.pass, gap: state.gap, explained });
      if (!(state.gap > options.tol) || state.pass >= options.maxIter || ctx.ending) return true;
      if (needsWiderBand)
        fillBand(openBasis(ctx, Object.assign(state, describeEmptyBasis(ctx, passSize))));
      else yield* restartIfNeeded(basis, pairs);
      return false;
    },
    checkpoint: (state) => ({
      [state.side]: openBasis(ctx, state).length * state.capacity * 8,
      projected: state.m * state.capacity * 8,
    }),
  });
  const result = { ...describeEmptyBasis(ctx, k), capacity: k };
  const { Q } = yield* extractRitzVectors(openBasis(ctx, end), pairs, result);
  ctx.kernels.basis_columns(d, k, Q.rowBytes, Q.at, buffers.vectors.byteOffset);
  buffers.values.set([end.gap, end.pass, ...pairs.values.slice(0, k)]);
});

/** Bytes that a run allocates beside its data. */
export const lanczosBytes = (
  sizeEstimate: SizeEstimate,
  { nComponents, partitions }: Readonly<Record<'nComponents' | 'partitions', number>>,
): number =>
  estimateBufferBytes(lanczosProgram, sizeEstimate, { options: { nComponents }, partitions });
