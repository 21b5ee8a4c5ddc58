// Rounds in which trees may also split on category blocks (../target-encoding/blocks.ts). Such a round has wider
// histograms, so it runs with options and buffers of its own, and costs more. While the blocks add little to the target
// statistics, they are tried less and less often.
import type { Arena } from '../../../engine/memory/arena.ts';
import { allocateIntegers } from '../../../engine/memory/integer-arrays.ts';
import type { Setup } from '../../../engine/program/program.ts';
import type { CategoryBlocks } from '../target-encoding/blocks.ts';
import { createHistogramLayout } from './layout.ts';
import {
  growerBuffers,
  growsLocally,
  type BoostOptions,
  type GroupContext,
} from './worker-group.ts';

/** Adds the options that differ in a round with blocks. */
export function addBlockOptions(
  arena: Arena,
  options: BoostOptions,
  { encodings, binCounts, rows }: CategoryBlocks,
): BoostOptions {
  const features = options.offsets.length - 1;
  const featureKinds = arena.i32.subarray(options.kinds / 4, options.kinds / 4 + features);
  const kinds = allocateIntegers(arena, [...featureKinds, ...binCounts.map((bins) => -bins)]);
  const { offsets, offsetsAt } = createHistogramLayout(arena, kinds, features + encodings.length);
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

const listGrowerBuffers = (setup: Setup<BoostOptions>) =>
  growerBuffers(applyBlockOptions(setup), growsLocally(setup));

const prefix = 'blocks.';

export const listBlockBuffers = (setup: Setup<BoostOptions>) =>
  setup.options.withBlocks === undefined
    ? []
    : listGrowerBuffers(setup).map(({ name, bytes }) => ({ name: prefix + name, bytes }));

/** Returns a function that gives the grower for a round. Each of the two is created when it is first needed. */
export function createGrowerCache<Ctx extends Setup<BoostOptions> & GroupContext, Grower>(
  ctx: Ctx,
  create: (ctx: Ctx) => Grower,
): (round: { readonly hasBlocks?: boolean }) => Grower {
  let [plain, wide]: (Grower | undefined)[] = [];
  const createWide = () => {
    const own = new Set(listGrowerBuffers(ctx).map(({ name }) => name));
    const buffer = (name: string) => ctx.buffer(own.has(name) ? prefix + name : name);
    return create(Object.create(applyBlockOptions(ctx), { buffer: { value: buffer } }) as Ctx);
  };
  return ({ hasBlocks }) =>
    hasBlocks === true ? (wide ??= createWide()) : (plain ??= create(ctx));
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
  { arena: { i32, f32 }, options, buffer }: GroupContext,
  plan: BlockPlan,
  [first, last]: readonly [number, number],
): BlockPlan {
  const [nodes, notes] = [buffer('nodes') / 4, buffer('notes') / 4];
  let [total, ofBlocks] = [0, 0];
  for (let node = first; node < last; node++) {
    const gain = f32[notes + 2 * node]!;
    total += gain;
    if (i32[nodes + 4 * node]! >= options.offsets.length - 1) ofBlocks += gain;
  }
  const credit =
    ofBlocks > minGainShare * total
      ? Math.min(maxCredit, Math.max(0, plan.credit + 1))
      : Math.max(minCredit, plan.credit - 1);
  return { round: plan.round + 2 ** Math.max(0, -credit), credit };
}
