// Codes of some rows for given vectors.
import { align } from '../../../engine/memory/address.ts';
import { callKernel } from '../../core/solver/buffers.ts';
import { selectBatch, type Batch } from '../../core/solver/partition.ts';
import { denseBlockBytes, factorExtents, forEachRowBlock, type RowBlock } from '../products.ts';
import {
  chooseSweeps,
  encodingLimits,
  locateSums,
  solverLimits,
  type FactorizeShape,
} from './layout.ts';
import { extrapolate, type Momentum } from './momentum.ts';
import { solver, type Encoder } from './solver.ts';
import { addSparseLossSums } from './sparse-loss.ts';

/** Weighted Σ ‖x‖² over rows of `length` f32 each. `weights`: address of f64 row weights, or 0 if all are 1. */
function sumWeightedSquares(
  { kernels, arena }: Encoder,
  { count, length, x, weights }: Readonly<Record<'count' | 'length' | 'x' | 'weights', number>>,
): number {
  if (weights === 0) return kernels.f32_sum_squares(count * length, x);
  let sum = 0;
  for (let i = 0; i < count; i++) {
    const weight = arena.f64[weights / 8 + i]!;
    sum += weight * kernels.f32_sum_squares(length, x + i * length * 4);
  }
  return sum;
}

type EncodeArgs = Readonly<Record<'count' | 'weights' | 'z' | 'w' | 'work', number>>;

/** Updates the codes w of some rows, given z = H x. Returns these rows' part of the objective. */
function updateCodes(
  ctx: Encoder,
  { count, weights, z, w, work }: EncodeArgs,
  isFinal: boolean,
): number {
  const { kernels, options, shape } = ctx;
  const { k, width } = shape;
  const { l1, l2, coder, nonzeros } = options;
  const nonnegative = options.signed ? 0 : 1;
  const G = ctx.buffers.gram.byteOffset;
  const problem = { count, k, width, G, nonnegative, l1, l2, weights, A: z, W: w, work };
  if (coder === 'omp') callKernel(ctx, 'codes_pursue', { most: nonzeros }, problem);
  else if (coder === 'threshold') kernels.codes_threshold(count * width, nonnegative, l1, z, w);
  if (options.solver !== 'coordinate' && !isFinal) return callKernel(ctx, 'codes_scale', problem);
  const limits = isFinal ? solverLimits.final : chooseSweeps(shape, 'codes');
  // Omp and threshold have computed the codes already: here they are only evaluated.
  const sweeps = coder === 'lasso' ? limits.sweeps : 0;
  const bounds = { sweeps, tolerance: limits.tolerance, most: Math.min(k, solverLimits.newton) };
  const kernel = isFinal && coder === 'lasso' ? 'codes_settle' : 'codes_descend';
  return callKernel(ctx, kernel, bounds, problem);
}

export type PassArgs = Batch & {
  /** Initial value of every w. If undefined, w continues from the previous pass. */
  readonly begin: number | undefined;
  readonly isFinal: boolean;
  /** A pass that is not final computes the squared loss like one that is. */
  readonly isPrecise?: boolean;
  /** Applied to the codes before they are updated. */
  readonly momentum?: Momentum | undefined;
  /** True if H has not changed since the previous pass. */
  readonly isRepeat?: boolean;
  /** True if the data has missing values. */
  readonly gaps: boolean;
};

/** A block of rows with the addresses of their codes and weights, of a scratch matrix like x, and the sums of the pass. */
type CodedBlock = Readonly<Record<'w' | 'weights' | 'y', number>> & {
  readonly block: RowBlock;
  readonly term: Float64Array;
};

/** Writes the codes times their row weights to z, and adds them to Σ w. */
function applyWeights(
  { arena, kernels, work, shape: { width } }: Encoder,
  { block: { count, z }, w, weights, term }: CodedBlock,
): number {
  arena.wipe(work.byteOffset, width * 4);
  arena.copy(z, w, count * width * 4);
  kernels.rows_shift(
    count,
    width,
    work.byteOffset,
    weights,
    z,
    locateSums(term.byteOffset, width).sizes,
  );
  return z;
}

function computePenalty(
  { kernels, shape, options: { l1, l2 } }: Encoder,
  count: number,
  { w, weights }: Pick<CodedBlock, 'w' | 'weights'>,
): number {
  return l1 + l2 > 0 ? kernels.codes_penalty(count, shape.width, l1, l2, weights, w) : 0;
}

/** y ← W H */
function reconstruct(ctx: Encoder, { block: { count, rowBytes }, w, y }: CodedBlock): void {
  const { k, width } = ctx.shape;
  const left = { add: 0, m: count, k, across: width * 4, along: 4, A: w };
  const right = {
    n: rowBytes / 4,
    bBytes: rowBytes,
    B: ctx.buffers.transposed,
    cBytes: rowBytes,
    C: y,
  };
  callKernel(ctx, 'f32_gemm_strided', left, right);
}

function encodeSquared(ctx: Encoder, coded: CodedBlock, args: PassArgs): void {
  const { isFinal, gaps, isPrecise = false } = args;
  const { kernels, buffers } = ctx;
  const { d, k, width, data } = ctx.shape;
  const { block, w, weights, y, term } = coded;
  const { count, x, z } = block;
  const [work, length] = [ctx.work.byteOffset, align(d, 4)];
  const { moments } = locateSums(term.byteOffset, width);
  if (gaps) {
    kernels.rows_complete(count, d, x, width, w, buffers.V.byteOffset);
    if (!isFinal && !isPrecise)
      term[0]! += sumWeightedSquares(ctx, { count, length, x, weights }) / 2;
  }
  block.multiply(buffers);
  const value = updateCodes(ctx, { count, weights, z, w, work }, isFinal);
  const weighted = weights === 0 && !isFinal && !isPrecise ? w : applyWeights(ctx, coded);
  if (!isFinal && !(isPrecise && data.storage === 'csr')) {
    callKernel(ctx, 'codes_moments', {
      count,
      k,
      width,
      weights,
      W: w,
      Z: weighted,
      S: moments,
      work,
    });
    block.addTransposedProduct(weighted);
  }
  if (!isFinal && !isPrecise) return void (term[0]! += value);
  term[1]! += computePenalty(ctx, count, coded);
  if (data.storage === 'csr') return addSparseLossSums(ctx, block, { w, weights, moments });
  // Computes the residuals directly, which avoids cancellation when they are small.
  reconstruct(ctx, coded);
  kernels.f32_axpy(count * length, -1, x, y);
  term[0]! += sumWeightedSquares(ctx, { count, length, x: y, weights }) / 2;
}

const countSteps = ({ isFinal }: PassArgs) => (isFinal ? encodingLimits.steps : 1);

/** Multiplicative steps on dense rows. The ratios X / (W H) take the place of X in both products. */
function encodeDivergence(ctx: Encoder, coded: CodedBlock, args: PassArgs): void {
  const { kernels, buffers, options, shape } = ctx;
  const { block, w, weights, y, term } = coded;
  const { count, x, z, rowBytes } = block;
  const cells = (count * rowBytes) / 4;
  reconstruct(ctx, coded);
  for (let step = countSteps(args); step > 0; step--) {
    kernels.divergence_ratios(cells, x, y);
    block.multiply(buffers, y);
    kernels.divergence_codes(
      count,
      shape.width,
      buffers.totals.byteOffset,
      options.l1,
      options.l2,
      z,
      w,
    );
    reconstruct(ctx, coded);
  }
  const penalty = computePenalty(ctx, count, coded);
  term[0]! += kernels.divergence_dense(count, rowBytes, weights, x, y) + penalty;
  term[1]! += penalty;
  block.addTransposedProduct(applyWeights(ctx, coded), y);
}

function encodePartition(
  ctx: Encoder,
  rows: typeof solver.Partition & { readonly term: Float64Array },
  args: PassArgs,
): void {
  const { k, width, isDivergence, coding, data } = ctx.shape;
  const { l1, l2 } = ctx.options;
  const { V, totals, origin, w: codes } = ctx.buffers;
  const [{ term }, { begin, momentum, gaps }] = [rows, args];
  const { sizes, products } = locateSums(term.byteOffset, width);
  const y = ctx.work.byteOffset + width * 8 + coding;
  // Missing values are imputed in a copy of the rows, which an origin of zeros provides.
  const workspace = {
    width,
    nComponents: k,
    work: y + denseBlockBytes(data),
    origin: gaps ? origin.byteOffset : 0,
    sums: products,
  };
  const encodeChunk: Parameters<typeof rows.scan>[0] = (chunk) => {
    const [row, { count }] = [chunk.row - ctx.data.first, chunk];
    if (begin !== undefined) ctx.arena.wipe(chunk.w, count * width * 4);
    for (let i = row; i < row + count && begin !== undefined && begin > 0; i++)
      codes.fill(begin, i * width, i * width + k);
    extrapolate(ctx, momentum, { length: count * width, at: chunk.w, previous: chunk.previousW });
    if (isDivergence && data.storage === 'csr') {
      const operands = {
        k,
        width,
        H: V,
        totals,
        l1,
        l2,
        steps: countSteps(args),
        W: chunk.w,
        N: products,
        sizes,
      };
      term[0]! += callKernel(ctx, 'divergence_sparse', operands, chunk);
      term[1]! += computePenalty(ctx, count, chunk);
      return;
    }
    forEachRowBlock(ctx, chunk, workspace, (block) => {
      const w = chunk.w + block.first * width * 4;
      const weights = chunk.weights && chunk.weights + block.first * 8;
      (isDivergence ? encodeDivergence : encodeSquared)(ctx, { block, w, weights, y, term }, args);
    });
  };
  rows.scan(encodeChunk, selectBatch(rows, args));
}

function listExtents(
  { d, width, isDivergence, data }: FactorizeShape,
  { isFinal, isRepeat, isPrecise, gaps }: PassArgs,
) {
  if (isRepeat) return { V: 0, panels: 0, transposed: 0, gram: 0, totals: 0 };
  return {
    ...factorExtents(data, width),
    ...((isDivergence || gaps) && { V: d * width }),
    ...(!isFinal && !isPrecise && !isDivergence && { transposed: 0 }),
  };
}

/** Updates the codes of all rows, and computes the sums for updating H. */
export const encodeRows = solver.task(
  'update',
  {
    reads: ['V', 'panels', 'transposed', 'gram', 'totals', 'origin'],
    extents: listExtents,
    sums: 'sums',
    sparse: true,
  },
  encodePartition,
);
