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

/**
 * The bucket that contains the quantile; −1 or 256 if it lies below or above all buckets. The counts begin at word `at`.
 * They have 64 bits, but they add up hessians, whose sum fits into the lower word.
 */
function findQuantileBucket(words: Uint32Array, at: number, quantile: number): number {
  let total = 0;
  for (let i = 0; i < residualCells; i++) total += words[at + 2 * i]!;
  for (let i = 0, before = 0; i < residualCells; i++) {
    before += words[at + 2 * i]!;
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
  const [gradients, scores] = [ctx.buffer('gradients'), ctx.buffer('scores')];
  const step = (max - min) / 255 || Number.MIN_VALUE;
  const ranges = leaves.map(() => ({ from: min, step }));
  const passes = countRefinements(max - min, options.loss.usual!);
  for (let pass = 0; pass < passes; pass++) {
    for (let leaf = 0; leaf < leaves.length; leaf++) {
      ctx.poll();
      const { first, last } = leaves[leaf]!;
      const { from, step: width } = ranges[leaf]!;
      const rows = orderAddress(ctx, 0, first);
      kernels.boost_spread(
        last - first,
        rows,
        gradients,
        options.directory,
        scores,
        offset,
        from,
        width,
        terms + leaf * leafBytes,
      );
    }
    yield ctx.allReduce({
      type: 'i64',
      length,
      terms,
      into: ctx.buffer('residuals'),
      sparse: true,
    });
    ranges.forEach((range, leaf) => {
      const at = ctx.buffer('residuals') / 4 + 2 * leaf * residualCells;
      const bucket = Math.min(
        Math.max(findQuantileBucket(arena.u32, at, options.loss.shape), 0),
        255,
      );
      range.from += bucket * range.step;
      range.step /= 256;
    });
  }
  return ranges.map(({ from }) => from);
}
