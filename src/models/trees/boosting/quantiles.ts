// Leaf values for quantile regression: the quantile of the residuals in each leaf. Workers count the residuals in 256
// buckets. The bucket that holds the quantile is then split into 256 buckets, and so on. Counts are integers, so
// their sums do not depend on the workers.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { onEveryPartition, type Shared, type Stepping } from '../../core/parallel/phases.ts';
import { leafCells, spreadCells, type Team } from './team.ts';
import type { Node } from './tree.ts';
import { sumCells, type Phase } from './worker.ts';

/** Number of refinement passes. Three reach float32 precision, unless outliers have widened the initial range. */
function passesFor(range: number, [least, most]: readonly [least: number, most: number]): number {
  const wider = range / (1024 * (most - least));
  return 3 + (wider > 1 && wider < Infinity ? Math.ceil(Math.log2(wider) / 8) : 0);
}

/** The bucket that contains the quantile; −1 or 256 if it lies below or above all buckets. */
function stepOf(counts: Float64Array, quantile: number): number {
  const all = counts.reduce((sum, count) => sum + count, 0);
  let before = 0;
  for (let i = 0; i < counts.length; i++) {
    before += counts[i]!;
    if (before > 0 && before >= quantile * all) return i - 1;
  }
  return 0;
}

/** The minimum and maximum residual over all rows. */
function leftOf(ctx: Team): { readonly least: number; readonly most: number } {
  const cells = sumCells(ctx.data as Samples);
  const of = (cell: number) =>
    Array.from({ length: ctx.partitions }, (_, p) => {
      return ctx.arena.f64[ctx.buffer('sums') / 8 + p * cells + cell]!;
    });
  return { least: Math.min(...of(4)), most: Math.max(...of(5)) };
}

/** The quantile of the residuals in each leaf. */
export function* quantilesOf(
  ctx: Team,
  leaves: readonly Node[],
  offset: number,
): Stepping<Shared<Phase>, void, ReadonlyMap<Node, number>> {
  const { arena, options, workers } = ctx;
  const { least, most } = leftOf(ctx);
  const step = (most - least) / 255 || Number.MIN_VALUE;
  const ranges = leaves.map(() => ({ from: least, step }));
  leaves.forEach(({ id }, i) => arena.i32.set([0, id], ctx.buffer('leaves') / 4 + i * leafCells));
  ctx.share('leaves', 0, leaves.length * leafCells * 4);
  const cells = new BigUint64Array(arena.memory.buffer);
  const passes = passesFor(most - least, options.loss.usual!);
  for (let pass = 0; pass < passes; pass++) {
    const cuts = ranges.flatMap((range) => [range.from, range.step]);
    arena.f64.set(cuts, ctx.buffer('ranges') / 8);
    ctx.share('ranges', 0, cuts.length * 8);
    yield* onEveryPartition<Phase>(ctx, { kind: 'spread', leaves: leaves.length, offset });
    const most = ctx.hosts.length > 1 ? workers : Math.min(workers, ctx.partitions);
    ranges.forEach((range, leaf) => {
      const counts = new Float64Array(spreadCells);
      for (let worker = 0; worker < most; worker++) {
        const at = ctx.buffer('spread') / 8 + (worker * options.leaves + leaf) * spreadCells;
        for (let i = 0; i < spreadCells; i++) counts[i]! += Number(cells[at + i]!);
      }
      const found = Math.min(Math.max(stepOf(counts, options.loss.shape), 0), 255);
      range.from += found * range.step;
      range.step /= 256;
    });
  }
  return new Map(leaves.map((leaf, i) => [leaf, ranges[i]!.from]));
}
