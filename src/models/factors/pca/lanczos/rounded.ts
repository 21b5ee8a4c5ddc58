// A copy of large dense rows in 7 bits, whose products stand in for most scans of the rows (program.ts). Rows on disk
// are rounded again for each product, which gives the same result.
import { align } from '../../../../engine/memory/address.ts';
import {
  ROUNDED_BLOCK_ROWS,
  roundedRowBytes,
  roundedWorkBytes,
} from '../../../../engine/memory/bindings/linalg/rounded-rows.ts';
import { callKernel, toAddresses } from '../../../core/solver/buffers.ts';
import { defineState, type TaskSteps } from '../../../core/solver/solver.ts';
import { solver, type Driver } from './solver.ts';

/** Where the rounded rows from `row` on are, in the partition that begins with `first`. */
function locateBlock(
  { buffers, data, shape, work }: typeof solver.Worker,
  first: number,
  row: number,
) {
  const { d, blockSize, roundedBytes } = shape;
  if (roundedBytes === 0) {
    const steps = work.byteOffset + roundedWorkBytes(d, blockSize);
    return { steps, panels: steps + 4 * ROUNDED_BLOCK_ROWS };
  }
  const partition = buffers.rounded.byteOffset + (first - data.first) * roundedBytes;
  return {
    steps: buffers.steps.byteOffset + 4 * (row - data.first),
    panels: partition + (row - first) * roundedRowBytes(d),
  };
}

/** `isStored`: an earlier product has left the rounded rows in memory. */
type Product = { readonly width: number; readonly isStored: boolean };

const sumProducts = solver.task(
  'apply-rounded',
  {
    reads: ['roundedBlock', 'factors'],
    sums: 'roundedSums',
    length: ({ d }, { width }: Product) => width * roundedRowBytes(d),
  },
  (ctx, { first, last, scan, term: sums }, { width, isStored }: Product) => {
    const { roundedBlock: vectors, factors } = ctx.buffers;
    const operands = { d: ctx.shape.d, width, vectors, sums, work: ctx.work };
    for (let row = first; row < last; row += ROUNDED_BLOCK_ROWS) {
      const range = { first: row, last: Math.min(last, row + ROUNDED_BLOCK_ROWS) };
      const block = locateBlock(ctx, first, row);
      const target = { ...block, means: ctx.options.means, factors };
      if (!isStored)
        scan(
          (chunk) => callKernel(ctx, 'rounded_store', { ...target, first: chunk.row - row }, chunk),
          range,
        );
      callKernel(ctx, 'rounded_multiply', { ...block, rows: range.last - row }, operands);
      ctx.poll();
    }
  },
);

/**
 * Chooses the unit of each column. A row shares one step, so large columns are shrunk to the size of the one that is about
 * as large as the last requested direction. Smaller ones matter less, and stay. Returns that column's variance.
 */
function chooseUnits({ arena, buffers, options, shape: { d, k } }: Driver): number {
  // The last bits of the variances depend on the number of hosts.
  const at = options.variances! / 8;
  const variances = arena.f64.subarray(at, at + d).map(Math.fround);
  const positive = variances.filter((variance) => variance > 0).sort();
  const common = positive.at(-Math.min(k, positive.length)) ?? 1;
  buffers.factors.fill(0);
  variances.forEach((variance, j) => {
    const unit = Math.sqrt(Math.max(variance, common));
    buffers.units[j] = unit / Math.sqrt(common);
    if (variance > 0) buffers.factors[j] = arena.f32[options.scales / 4 + j]! / unit;
  });
  return common;
}

/** A resumed run rounds its rows again. */
const getRounding = defineState((ctx: Driver) => ({ variance: chooseUnits(ctx), isStored: false }));

/** block ← about Yᵀ Y block, in its first `count` columns */
export function* multiplyRounded(ctx: Driver, count: number): TaskSteps<void> {
  const rounding = getRounding(ctx);
  const [{ data, kernels }, { d, blockSize }] = [ctx, ctx.shape];
  const { block, units, roundedBlock, roundedSums: sums } = toAddresses(ctx.buffers);
  const [width, rowBytes] = [align(count, 4), blockSize * 8];
  kernels.rounded_vectors(d, width, units, rowBytes, block, roundedBlock, sums);
  yield* sumProducts(ctx, { width, isStored: rounding.isStored });
  rounding.isStored = ctx.shape.roundedBytes > 0;
  const factor = rounding.variance / Math.max(1, (data.weights?.total ?? data.rows) - 1);
  kernels.rounded_products(d, width, factor, units, sums, rowBytes, block);
}
