// The leading eigenvectors of the covariance matrix C = Yᵀ Y (operator.ts), by band Lanczos with full
// reorthogonalization and thick restarts (Wu and Simon 2000).
//
//   basis   │ multiplied: m │ pending: band │      a step multiplies a block of pending vectors, and appends the products
//
// A pass multiplies about as many vectors as were requested, and ends with a Rayleigh-Ritz step. A random start has a
// band of one narrow block. Wide data iterates on Y Yᵀ, whose eigenvectors u are shorter, and ends with v = Yᵀ u.
//
// Large dense data starts from the leading vectors of an estimate of C: from a sample of the rows (sample.ts), or from
// all rows in 7 bits (rounded.ts). After each pass, the estimate's products extend the basis beyond the exact ones, and
// the next pass starts from the result. Rounding leaves so small an error that the result may need no further pass.
//
// Products are f32, and those of a random vector are off by a share of the largest eigenvalue. That hides much smaller
// ones, as when columns have other units. The search then refines: it starts again from its Ritz vectors, which hardly
// touch the large directions.
import { computeNorm, maxBy, upTo } from '../../../../base/lists.ts';
import { walkPasses } from '../../../../engine/program/passes.ts';
import { countEntries } from '../../../core/train/run.ts';
import { estimateBufferBytes, type SizeEstimate } from '../../../core/train/size-estimate.ts';
import type { TaskSteps, TaskCall } from '../../../core/solver/solver.ts';
import type { Eigen } from '../../tall.ts';
import {
  adoptFirstProducts,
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
import { multiplyRounded } from './rounded.ts';
import { measureUnseenVariance } from './sample.ts';
import { solver, type Driver, type LanczosOptions, type State } from './solver.ts';

function createState(ctx: Driver, band: number): State {
  const { d, k, hasRowSide, estimate } = ctx.shape;
  const { initialVectors, initialPasses = 0 } = ctx.options;
  const isWarm = initialVectors > 0;
  const state: State = {
    pass: initialPasses,
    gap: 0,
    seed: ctx.prng.below(2 ** 30),
    side: hasRowSide && !isWarm && !estimate ? 'rowBasis' : 'columnBasis',
    isRefining: initialPasses > 0,
    ...describeEmptyBasis(ctx, band),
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
    yield* state.side === 'rowBasis' ? multiplyGram(ctx) : multiplyCovariance(ctx, false);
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

const lacksRoom = ({ ctx, state, length }: Basis) =>
  Math.min(length, state.size + ctx.shape.passSize) > state.capacity;

/** A pass must divide the gap by this much, or the search goes on without the estimate. */
const minEstimateGain = 4;
/** The estimate's products divide the gap by this much at most: its own error would hide any further gain. */
const maxEstimateGain = 30;
/** The sample is used if it lacks at most this share of the last requested variance. */
const maxUnseenShare = 0.1;
/** About the error of a product with rounded rows, as a share of a requested variance. */
const roundingGap = 4e-3;
/** These do not count towards `maxIter`. A flat spectrum takes about ten. */
const maxRoundedPasses = 100;

/** Runs a pass with the estimate's products. The first `exactCount` vectors have exact ones. */
function* expandByEstimate(basis: Basis, exactCount: number): TaskSteps<RitzPairs> {
  const { ctx, state, length } = basis;
  const { blockSize, passSize, estimate } = ctx.shape;
  for (const end = Math.min(length, state.m + passSize); state.m < end;) {
    const count = Math.min(blockSize, state.band, end - state.m);
    loadBlock(basis, state.m, count);
    yield* estimate === 'rounded' ? multiplyRounded(ctx, count) : multiplyCovariance(ctx, true);
    appendProducts(basis, count);
  }
  adoptFirstProducts(basis, exactCount);
  return computeRitzPairs(basis);
}

/**
 * The gap of Ritz vectors that the rounded rows have corrected; infinite if only a pass can tell. The first `exactCount`
 * coordinates have exact products, and the error of the others' products is no larger than the gap that those have shown.
 */
function estimateGap({ ctx, state }: Basis, pairs: RitzPairs, exactCount: number): number {
  if (ctx.shape.estimate !== 'rounded' || pairs.needsRefinement) return Infinity;
  const measureCorrection = (t: number) =>
    computeNorm(upTo(state.m - exactCount).map((i) => pairs.vectors(exactCount + i, t)));
  return pairs.gap + Math.max(state.gap, roundingGap) * maxBy(upTo(ctx.shape.k), measureCorrection);
}

/** Continues the search with the estimate's products, as long as they help and the basis has room. */
function* followEstimate(basis: Basis): TaskSteps<RitzPairs> {
  const [{ tol }, { m: exactCount, gap: before }] = [basis.ctx.options, basis.state];
  const target = Math.max(tol / 2, before / maxEstimateGain);
  for (;;) {
    const pairs = yield* expandByEstimate(basis, exactCount);
    const gap = estimateGap(basis, pairs, exactCount);
    if (gap <= tol || pairs.gap <= target || pairs.needsRefinement || lacksRoom(basis))
      return { ...pairs, gap };
  }
}

const restartFrom = (basis: Basis, pairs: RitzPairs) =>
  extractRitzVectors(basis, pairs, describeEmptyBasis(basis.ctx, basis.ctx.shape.passSize));

/** The state with the sample's leading directions; undefined if the sample does not represent the rows. */
function* startFromSample(ctx: Driver): TaskSteps<State | undefined> {
  const unseen = yield* measureUnseenVariance(ctx);
  const state = { ...createState(ctx, ctx.shape.passSize), gap: 1, usesEstimate: true };
  const basis = openBasis(ctx, state);
  const pairs = yield* followEstimate(basis);
  yield* restartFrom(basis, pairs);
  return unseen <= maxUnseenShare * pairs.values[ctx.shape.k - 1]! ? state : undefined;
}

/** The state with the leading directions of the rounded rows. */
function* startFromRounded(ctx: Driver, band: number): TaskSteps<State> {
  const [{ tol }, { passSize }] = [ctx.options, ctx.shape];
  const state = { ...createState(ctx, band), gap: 1, usesEstimate: true };
  const basis = openBasis(ctx, state);
  let pairs = yield* expandByEstimate(basis, 0);
  for (let pass = 1; pass < maxRoundedPasses && !ctx.ending; pass++) {
    if (!(pairs.gap > Math.max(tol, roundingGap)) || pairs.needsRefinement) break;
    if (lacksRoom(basis)) shrinkBasis(basis, pairs);
    pairs = yield* expandByEstimate(basis, 0);
  }
  if (band < passSize && mayHideCopies(basis, pairs, roundingGap))
    return yield* startFromRounded(ctx, passSize);
  yield* restartFrom(basis, pairs);
  return state;
}

/** Returns better Ritz pairs if they meet the tolerance. Otherwise the next pass begins with them. */
function* correctByEstimate(basis: Basis): TaskSteps<RitzPairs | undefined> {
  const pairs = yield* followEstimate(basis);
  if (pairs.gap <= basis.ctx.options.tol) return pairs;
  yield* restartFrom(basis, pairs);
  return undefined;
}

/** Makes room for the next pass, or starts a refinement. */
function* restartIfNeeded(basis: Basis, pairs: RitzPairs): TaskSteps<void> {
  const { state } = basis;
  const isFull = lacksRoom(basis);
  if (pairs.needsRefinement || (isFull && state.isRefining)) {
    yield* restartFrom(basis, pairs);
    state.isRefining = true;
  } else if (isFull) shrinkBasis(basis, pairs);
}

/** Results: the buffer `vectors` (f32), and `values` (f64): the gap, the number of passes, and the eigenvalues. */
export const lanczosProgram = solver.program(['vectors', 'values'], function* (ctx) {
  const { options, buffers } = ctx;
  const { d, k, narrowSize, passSize, estimate } = ctx.shape;
  prepareOperator(ctx);
  let needsGram = ctx.shape.hasGram;
  let pairs!: RitzPairs;
  const end = yield* walkPasses<LanczosOptions, TaskCall, unknown, State>(ctx, {
    *begin() {
      if (options.initialVectors > 0) return createState(ctx, passSize);
      if (estimate === 'rounded') return yield* startFromRounded(ctx, narrowSize);
      const sampled = estimate === 'sample' ? yield* startFromSample(ctx) : undefined;
      return sampled ?? createState(ctx, narrowSize);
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
      if (!estimate || hasSettled || minEstimateGain * pairs.gap > state.gap)
        delete state.usesEstimate;
      state.gap = needsWiderBand ? 1 : pairs.gap;
      const mayContinue = state.pass < options.maxIter && !ctx.ending;
      const corrected =
        state.usesEstimate && mayContinue ? yield* correctByEstimate(basis) : undefined;
      if (corrected) [pairs, state.gap] = [corrected, corrected.gap];
      const explained = pairs.values.slice(0, k).reduce((a, b) => a + b, 0);
      ctx.report({ iteration: state.pass, gap: state.gap, explained });
      if (!(state.gap > options.tol) || !mayContinue) return true;
      if (needsWiderBand)
        fillBand(openBasis(ctx, Object.assign(state, describeEmptyBasis(ctx, passSize))));
      else if (!state.usesEstimate) yield* restartIfNeeded(basis, pairs);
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
  {
    partitions,
    ...options
  }: Pick<LanczosOptions, 'nComponents' | 'variances'> &
    Partial<Pick<LanczosOptions, 'initialVectors'>> & { readonly partitions: number },
): number => estimateBufferBytes(lanczosProgram, sizeEstimate, { options, partitions });
