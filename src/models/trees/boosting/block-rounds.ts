// Rounds in which trees may also split on category blocks (../target-encoding/blocks.ts). Such a round has wider
// histograms, so it runs with options and a grower of its own, and costs more. While the blocks add little to the target
// statistics, they are tried less and less often.
import type { Arena } from '../../../engine/memory/arena.ts';
import { allocateIntegers } from '../../../engine/memory/integer-arrays.ts';
import type { Setup } from '../../../engine/program/program.ts';
import type { CategoryBlocks } from '../target-encoding/blocks.ts';
import type { GroupContext } from './buffers.ts';
import { createHistogramLayout } from './layout.ts';
import type { RoundParams } from './phases.ts';
import type { BoostOptions } from './worker-group.ts';

/** Adds the options that differ in a round with blocks. */
export function addBlockOptions(
  arena: Arena,
  options: BoostOptions,
  { encodings, binCounts, rows }: CategoryBlocks,
): BoostOptions {
  const features = options.offsets.length - 1;
  const featureKinds = arena.i32.subarray(options.kinds / 4, options.kinds / 4 + features);
  const kinds = allocateIntegers(arena, [...featureKinds, ...binCounts.map((bins) => -bins)]);
  const { offsets, offsetsAt } = createHistogramLayout(arena, kinds, {
    columns: features + encodings.length,
    cellBytes: options.cellBytes,
  });
  const extend = (columns: readonly number[]) => [
    ...columns,
    ...encodings.flatMap(({ column }, j) => (columns.includes(column) ? [features + j] : [])),
  ];
  const [columns, together] = [extend(options.columns), options.together?.map(extend)];
  return {
    ...options,
    withBlocks: { kinds, offsets, offsetsAt, columns, together, blockRows: rows },
  };
}

/** Inherits from a context, because a copy would freeze the values that change with the clock. */
const applyBlockOptions = <Ctx extends Setup<BoostOptions>>(ctx: Ctx): Ctx =>
  Object.create(ctx, { options: { value: { ...ctx.options, ...ctx.options.withBlocks } } }) as Ctx;

/** Returns a function that passes a round to the grower for its kind. Each of the two is created when first needed. */
export function createRoundCache<Ctx extends Setup<BoostOptions>, Round extends RoundParams>(
  ctx: Ctx,
  create: (ctx: Ctx) => (round: Round) => void,
): (round: Round) => void {
  let [plain, wide]: (((round: Round) => void) | undefined)[] = [];
  return (round) => {
    if (round.hasBlocks === true) (wide ??= create(applyBlockOptions(ctx)))(round);
    else (plain ??= create(ctx))(round);
  };
}

/** The next round with blocks. `credit` rises with each round in which they are useful, and falls with each other. */
export type BlockPlan = { readonly round: number; readonly credit: number };

export const firstBlockPlan: BlockPlan = { round: 0, credit: 0 };

/** The blocks are useful in a round if their splits have this share of its gain. */
const minGainShare = 0.1;
/** With a credit of −c, the blocks are tried again after 2^c rounds. */
const [minCredit, maxCredit] = [-4, 8];

/** Plans the next round with blocks, after one that added the nodes [first, last) to the model. */
export function planBlockRound(
  { options, buffers: { nodes, notes } }: GroupContext,
  plan: BlockPlan,
  [first, last]: readonly [number, number],
): BlockPlan {
  let [total, ofBlocks] = [0, 0];
  for (let node = first; node < last; node++) {
    const gain = notes[2 * node]!;
    total += gain;
    if (nodes[4 * node]! >= options.offsets.length - 1) ofBlocks += gain;
  }
  const credit =
    ofBlocks > minGainShare * total
      ? Math.min(maxCredit, Math.max(0, plan.credit + 1))
      : Math.max(minCredit, plan.credit - 1);
  return { round: plan.round + 2 ** Math.max(0, -credit), credit };
}
