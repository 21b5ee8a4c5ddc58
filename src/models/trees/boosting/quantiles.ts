// Leaf values for quantile regression: the quantile of the residuals in each leaf. Workers count the residuals in 256
// buckets. The bucket that holds the quantile is then split into 256 buckets, and so on. Counts are integers, so
// their sums do not depend on the workers.
import { orderAddress } from './fill.ts';
import type { GrowSteps, RoundParams } from './phases.ts';
import type { Segment } from './segments.ts';
import { locateInGroup, residualCells } from './worker-group.ts';
import type { WorkerContext } from './worker.ts';

/** Number of refinement passes. Three reach float32 precision, unless outliers have widened the initial range. */
function countRefinements(
  range: number,
  [min, max]: readonly [least: number, most: number],
): number {
  const wider = range / (1024 * (max - min));
  return 3 + (wider > 1 && wider < Infinity ? Math.ceil(Math.log2(wider) / 8) : 0);
}

/** The bucket that contains the quantile; −1 or 256 if it lies below or above all buckets. */
function findQuantileBucket(counts: Float64Array, quantile: number): number {
  const total = counts.reduce((sum, count) => sum + count, 0);
  let before = 0;
  for (let i = 0; i < counts.length; i++) {
    before += counts[i]!;
    if (before > 0 && before >= quantile * total) return i - 1;
  }
  return 0;
}

/** The quantile of the residuals in each leaf. `leaves`: this worker's rows of them. */
export function* computeLeafQuantiles(
  ctx: WorkerContext,
  leaves: readonly Segment[],
  { offset, residuals }: RoundParams,
): GrowSteps<readonly number[]> {
  const { arena, kernels, options } = ctx;
  const [min, max] = residuals!;
  const [leafBytes, length] = [residualCells * 8, leaves.length * residualCells];
  const terms =
    ctx.buffer('workerResiduals') + locateInGroup(ctx).index * options.leaves * leafBytes;
  const addresses = [ctx.buffer('gradients'), options.directory, ctx.buffer('scores')] as const;
  const step = (max - min) / 255 || Number.MIN_VALUE;
  const ranges = leaves.map(() => ({ from: min, step }));
  const counts = new Float64Array(residualCells);
  const passes = countRefinements(max - min, options.loss.usual!);
  for (let pass = 0; pass < passes; pass++) {
    leaves.forEach(({ first, last }, leaf) => {
      ctx.poll();
      const rows = [last - first, orderAddress(ctx, 0, first)] as const;
      const { from, step: width } = ranges[leaf]!;
      kernels.boost_spread(...rows, ...addresses, offset, from, width, terms + leaf * leafBytes);
    });
    yield ctx.allReduce({
      type: 'i64',
      length,
      terms,
      into: ctx.buffer('residuals'),
      sparse: true,
    });
    ranges.forEach((range, leaf) => {
      // The counts have 64 bits, but they add up hessians, whose sum fits into the lower word.
      const at = ctx.buffer('residuals') / 4 + 2 * leaf * residualCells;
      for (let i = 0; i < residualCells; i++) counts[i] = arena.u32[at + 2 * i]!;
      const bucket = Math.min(Math.max(findQuantileBucket(counts, options.loss.shape), 0), 255);
      range.from += bucket * range.step;
      range.step /= 256;
    });
  }
  return ranges.map(({ from }) => from);
}
