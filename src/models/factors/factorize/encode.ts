// Codes of some rows for given vectors.
import { align } from '../../../engine/memory/address.ts';
import { call } from '../../core/parallel/call.ts';
import { callKernel } from '../../core/solver/buffers.ts';
import { selectBatch, type Batch } from '../../core/solver/partition.ts';
import { factorExtents, forEachRowBlock } from '../products.ts';
import { encodingLimits, locateSums, solverLimits, type FactorizeShape } from './layout.ts';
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
  const args = {
    count,
    k,
    width,
    G: ctx.buffers.gram.byteOffset,
    nonnegative,
    l1,
    l2,
    weights,
    A: z,
    W: w,
    work: work + width * 8,
  };
  if (coder === 'omp') call(ctx, 'codes_pursue', { ...args, most: nonzeros });
  else if (coder === 'threshold') kernels.codes_threshold(count * width, nonnegative, l1, z, w);
  if (options.solver !== 'coordinate' && !isFinal) return call(ctx, 'codes_scale', args);
  const { training, final, newton } = solverLimits;
  if (isFinal && coder === 'lasso') {
    return call(ctx, 'codes_settle', { ...args, ...final, most: Math.min(k, newton) });
  }
  // Omp and threshold have computed the codes already: here they are only evaluated.
  const sweeps = coder === 'lasso' ? training.sweeps : 0;
  return call(ctx, 'codes_descend', { ...args, ...training, sweeps });
}

export type PassArgs = Batch & {
  /** Initial value of every w. If undefined, w continues from the previous pass. */
  readonly begin: number | undefined;
  readonly isFinal: boolean;
  /** True if H has not changed since the previous pass. */
  readonly isRepeat?: boolean;
  /** True if the data has missing values. */
  readonly gaps: boolean;
};

function encodePartition(
  ctx: Encoder,
  rows: typeof solver.Partition & { readonly term: Float64Array },
  { begin, isFinal, gaps: hasMissing, ...batch }: PassArgs,
): void {
  const { arena, kernels, options, shape } = ctx;
  const { d, k, width, isDivergence, coding, data } = shape;
  const { l1, l2 } = options;
  const { V, totals } = ctx.buffers;
  const work = ctx.work.byteOffset;
  const { sizes, moments, products } = locateSums(rows.term.byteOffset, width);
  const add = (value: number) => (rows.term[0]! += value);
  const penalize = (count: number, weights: number, w: number) =>
    (rows.term[1]! += kernels.codes_penalty(count, width, l1, l2, weights, w));
  /** Writes the codes times their row weights to z, and adds them to `sizes`. */
  const applyWeights = (count: number, weights: number, w: number, z: number) => {
    arena.f32.fill(0, work / 4, work / 4 + width);
    arena.copy(z, w, count * width * 4);
    kernels.rows_shift(count, width, work, weights, z, sizes);
    return z;
  };
  const productWork = work + width * 8 + coding;
  const blockOptions = {
    width,
    work: productWork,
    origin: ctx.buffers.origin.byteOffset,
    sums: products,
  };
  const encodeChunk: Parameters<typeof rows.scan>[0] = (chunk) => {
    const { row, w: codeRows, weights: rowWeights } = chunk;
    const end = row + chunk.count;
    if (begin !== undefined) ctx.buffers.w.fill(0, row * width, end * width);
    for (let i = row; i < end && begin !== undefined && begin > 0; i++)
      ctx.buffers.w.fill(begin, i * width, i * width + k);
    if (isDivergence) {
      const steps = isFinal ? encodingLimits.steps : 1;
      const operands = { width, H: V, totals, l1, l2, steps, W: codeRows, N: products, sizes };
      add(callKernel(ctx, 'divergence_rows', operands, chunk));
      penalize(chunk.count, rowWeights, codeRows);
      return;
    }
    forEachRowBlock(ctx, chunk, blockOptions, (block) => {
      const { first, count, x, z } = block;
      const w = codeRows + first * width * 4;
      const weights = rowWeights === 0 ? 0 : rowWeights + first * 8;
      if (hasMissing) {
        kernels.rows_complete(count, d, x, width, w, V.byteOffset);
        if (!isFinal) add(sumWeightedSquares(ctx, { count, length: align(d, 4), x, weights }) / 2);
      }
      block.multiply(ctx.buffers);
      const value = updateCodes(ctx, { count, weights, z, w, work }, isFinal);
      if (!isFinal) {
        add(value);
        kernels.codes_gram(count, k, width, weights, w, moments);
        block.addTransposedProduct(weights === 0 ? w : applyWeights(count, weights, w, z));
        return;
      }
      applyWeights(count, weights, w, z);
      penalize(count, weights, w);
      if (data.storage === 'csr') return addSparseLossSums(ctx, block, { w, weights, moments });
      // Computes the residuals directly, which avoids cancellation when they are small.
      arena.copy(z, w, count * width * 4);
      kernels.f32_scale(count * width, -1, z);
      block.add(ctx.buffers.transposed.byteOffset);
      add(sumWeightedSquares(ctx, { count, length: align(d, 4), x, weights }) / 2);
    });
  };
  rows.scan(encodeChunk, selectBatch(rows, batch));
}

function listExtents(
  { d, width, isDivergence, data }: FactorizeShape,
  { isFinal, isRepeat, gaps }: PassArgs,
) {
  if (isRepeat) return { V: 0, panels: 0, transposed: 0, gram: 0, totals: 0 };
  return {
    ...factorExtents(data, width),
    ...((isDivergence || gaps) && { V: d * width }),
    ...(!isFinal && { transposed: 0 }),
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
