// Leaf values for quantile regression: the quantile of the residuals in each leaf. Workers count the residuals in 256
// buckets. The bucket that holds the quantile is then split into 256 buckets, and so on. Counts are integers, so
// their sums do not depend on the workers.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { runPhases, type PhaseSteps, type Schedule } from './phases.ts';
import { residualCells, type GroupContext } from './worker-group.ts';
import type { Node } from './tree.ts';
import { sumCells } from './worker.ts';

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

function residualRange(ctx: GroupContext): { readonly least: number; readonly most: number } {
  const cells = sumCells(ctx.data as Samples);
  const readCells = (cell: number) =>
    Array.from({ length: ctx.partitions }, (_, p) => {
      return ctx.arena.f64[ctx.buffer('sums') / 8 + p * cells + cell]!;
    });
  return { least: Math.min(...readCells(4)), most: Math.max(...readCells(5)) };
}

/** The quantile of the residuals in each leaf. */
export function* computeLeafQuantiles(
  ctx: Schedule,
  leaves: readonly Node[],
  offset: number,
): PhaseSteps<ReadonlyMap<Node, number>> {
  const { arena, options } = ctx;
  const { least: min, most: max } = residualRange(ctx);
  const step = (max - min) / 255 || Number.MIN_VALUE;
  const ranges = leaves.map(() => ({ from: min, step }));
  const counts = new Float64Array(residualCells);
  const passes = countRefinements(max - min, options.loss.usual!);
  for (let pass = 0; pass < passes; pass++) {
    const buckets = ranges.map((range, i) => [leaves[i]!.id, range.from, range.step] as const);
    yield* runPhases(ctx, { kind: 'residuals', leaves: buckets, offset });
    ranges.forEach((range, leaf) => {
      // The counts have 64 bits, but they add up hessians, whose sum fits into the lower word.
      const at = ctx.buffer('residuals') / 4 + 2 * leaf * residualCells;
      for (let i = 0; i < residualCells; i++) counts[i] = arena.u32[at + 2 * i]!;
      const bucket = Math.min(Math.max(findQuantileBucket(counts, options.loss.shape), 0), 255);
      range.from += bucket * range.step;
      range.step /= 256;
    });
  }
  return new Map(leaves.map((leaf, i) => [leaf, ranges[i]!.from]));
}
