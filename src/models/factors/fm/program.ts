// Trains a factorization machine on replicated tables. A push turns its rows' features into addresses, a thousand at a time, and
// takes an AdaGrad step in place after every row. The arithmetic is in assembly/models/fm-update.ts.
import { SystemError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { createReusableBuffer, type BufferAllocator } from '../../../engine/memory/arena.ts';
import type { Context, PartitionWork, Reads } from '../../../engine/program/program.ts';
import { encodeHoldout, type Holdout } from '../../core/holdout/inner-splits.ts';
import type { CsrBlock } from '../../custom/csr-blocks.ts';
import { defineSamples, type CustomProgram, type LearningContext } from '../../custom/define.ts';
import { createPushReader, readPassTotals, type Sums } from '../../custom/sums.ts';
import { addEpoch, findBestEpoch, noStandings } from './best-epoch.ts';
import { countOutputs, type FmFacts } from './stored.ts';
import { declareTables, type TableSettings } from './tables.ts';
import {
  fm_split,
  fm_update,
  updateWorkBytes,
} from '../../../engine/memory/bindings/models/fm-update.ts';

export type FmSettings = TableSettings &
  Pick<FmFacts, 'mean' | 'deviation'> & {
    readonly maxIter: number;
    /** The rows of a clock, over all partitions. */
    readonly batchSize: number;
    readonly interceptRate: number;
    /** See `fm_update`. */
    readonly outlierSquare: number;
    readonly holdout: Holdout;
    /** Set if the run carries its best epoch. */
    readonly patience?: number;
  };

type FmContext = LearningContext<object, BufferAllocator, Samples, {}>;

const getSettings = ({ options }: { readonly options: unknown }) => options as FmSettings;

const countPushRows = (setup: { readonly options: unknown; readonly partitions: number }) =>
  getSettings(setup).batchSize / setup.partitions;

const countPassClocks = (ctx: FmContext) =>
  Math.ceil(ctx.data.rows / ctx.partitions / countPushRows(ctx));

/** The parameters of a block should fit into the CPU's second-level cache many times. */
const blockBytes = 2 ** 16;

/** Replaces the positions of frequent features by their addresses. `spare` has room for three such lists. */
function locateFrequent(ctx: FmContext, list: number, count: number, spare: number): void {
  const { frequent, replicated } = getSettings(ctx).layout;
  if (count === 0) return;
  if (replicated === frequent) return ctx.table('frequent').locate(list, count, list);
  const { arena, kernels } = ctx;
  const [positions, rows, picks] = [spare, spare + 4 * count, spare + 8 * count];
  arena.copy(positions, list, 4 * count);
  for (const [name, first, last] of [
    ['frequent', 0, replicated],
    ['sharded', replicated, frequent],
  ] as const) {
    const found = kernels.rows_within(count, first, last, positions, rows, picks);
    kernels.i32_shift(found, -first, rows);
    ctx.table(name).locate(rows, found, rows);
    kernels.i32_scatter(found, 0, count, 0, picks, rows, list);
  }
}

/** Splits a block's entries by table, and finds their addresses. Returns the lists for `fm_update`. */
function locateEntries(ctx: FmContext, block: CsrBlock) {
  const { arena } = ctx;
  const { rows, rowStart, feature, value } = block;
  const bytes = 4 * block.entries + 16;
  const ends = ctx.state(8 * rows + 7 * bytes);
  const frequent = ends + 8 * rows;
  const [frequentValues, rare, rareValues] = [
    frequent + bytes,
    frequent + 2 * bytes,
    frequent + 3 * bytes,
  ];
  const { map } = getSettings(ctx).layout;
  const lists = {
    rows,
    rowStart,
    feature,
    value,
    map,
    frequent,
    frequentValues,
    rare,
    rareValues,
    ends,
    work: frequent + 4 * bytes,
  };
  fm_split(ctx.kernels, lists);
  locateFrequent(ctx, frequent, arena.i32[frequent / 4 - 2]! >> 2, lists.work);
  ctx.table('rare').locate(rare, arena.i32[frequent / 4 - 1]! >> 2, rare);
  return lists;
}

/**
 * The factor on the learning rates. With outliers it falls linearly to 0 in the second half of the last epoch, or else the model
 * would depend on which of them come last. Other data learns more at the full rate.
 */
function computeCooldown(ctx: FmContext): number {
  const { maxIter, outlierSquare } = getSettings(ctx);
  if (outlierSquare === 0) return 1;
  const passClocks = countPassClocks(ctx);
  return Math.min(1, (2 * (maxIter * passClocks - ctx.clock) - 1) / passClocks);
}

/** The standings after the previous epoch. The first push of an epoch adds them to its sums, and the others add zeros. */
function carryStandings(ctx: FmContext, { partition, clock }: PartitionWork): Sums {
  const { patience } = getSettings(ctx);
  if (patience === undefined) return {};
  const epochs = clock / countPassClocks(ctx);
  if (partition > 0 || !Number.isInteger(epochs)) return noStandings;
  const last = epochs > 0 ? readPassTotals(createPushReader(ctx), epochs) : undefined;
  const isLogLoss = Number(ctx.data.classes.length > 0);
  return last ? addEpoch(last) : { ...noStandings, patience, isLogLoss, allRows: ctx.data.rows };
}

function push(ctx: FmContext, task: PartitionWork): void {
  const { nComponents, mean, deviation, rate, interceptRate, outlierSquare, holdout } =
    getSettings(ctx);
  const cooldown = computeCooldown(ctx);
  const outputs = countOutputs(ctx.data);
  const totals = ctx.array('f64', 6);
  const work = ctx.array('u8', updateWorkBytes(outputs, nComponents)).byteOffset;
  const [classes, intercept] = [ctx.data.classes.length, ctx.table('rare').edit(0).byteOffset];
  for (const block of ctx.csrBlocks(Math.ceil(blockBytes / (4 * outputs * nComponents)))) {
    const { rows, first, target, weight } = block;
    const { seed, held } = encodeHoldout(holdout, ctx.seed, first);
    const { frequent, frequentValues, rare, rareValues, ends } = locateEntries(ctx, block);
    fm_update(ctx.kernels, {
      rows,
      nComponents,
      classes,
      mean,
      deviation,
      seed,
      held,
      rate: cooldown * rate,
      interceptRate: cooldown * interceptRate,
      outlierSquare,
      frequent,
      frequentValues,
      rare,
      rareValues,
      ends,
      target,
      weight,
      intercept,
      totals: totals.byteOffset,
      work,
    });
    ctx.poll();
  }
  const [loss = 0, rows = 0, heldOutLoss = 0, heldOutRows = 0] = totals;
  if (!Number.isFinite(loss)) {
    const remedy = msg`training diverged: reduce --learning-rate, or use --standardize`;
    throw new SystemError(
      'ERR_NOT_FINITE',
      msg`clock ${ctx.clock}: the loss is ${loss}; ${remedy}`,
    );
  }
  // Checkpoints store the sums by these names.
  ctx.sum({ loss, rows, heldOutLoss, heldOutRows, ...carryStandings(ctx, task) });
}

const byFeatures = defineSamples({
  name: 'fm-sgd',
  batch: countPushRows,
  tables: (setup) => declareTables({ ...setup, options: getSettings(setup) }),
  start: ({ arena }) => createReusableBuffer(arena),
  reads: 'features',
  push,
  stop: (now, before) => findBestEpoch(now, before).stops,
});

/** Translates a batch's features to the rows of the sharded table. */
function toShardedRows(ctx: Context<unknown>, { sharded }: Reads): Reads {
  if (sharded === undefined) return {};
  const { map, replicated, frequent } = getSettings(ctx).layout;
  const { arena, kernels } = ctx;
  const at = ctx.array('i32', 2 * sharded.count).byteOffset;
  arena.copy(at, sharded.at, 4 * sharded.count);
  kernels.i32_look_up(sharded.count, map, at);
  const picks = at + 4 * sharded.count;
  const count = kernels.rows_within(sharded.count, replicated + 1, frequent + 1, at, at, picks);
  kernels.i32_shift(count, -replicated - 1, at);
  return { sharded: { at, count } };
}

export const fmProgram: CustomProgram = {
  ...byFeatures,
  reads: (ctx, work) => toShardedRows(ctx, byFeatures.reads!(ctx, work)),
  prefetch: (ctx, work) => toShardedRows(ctx, byFeatures.prefetch!(ctx, work)),
};
