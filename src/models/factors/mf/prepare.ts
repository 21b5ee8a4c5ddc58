// Preparation of the ratings: counts them, puts users and items in the order in which they are trained, cuts both into
// parts, sorts the ratings by parts, and builds the grid. The kernels and a drawing are in assembly/models/mf-grid.ts.
// The tasks of a phase write to disjoint memory, so the result does not depend on how the work is distributed.
import { maxBy, upTo } from '../../../base/lists.ts';
import { allocateRatingReader } from '../../../engine/dataset/rows/rating-reader.ts';
import { createBufferPool } from '../../../engine/dataset/rows/buffer-pool.ts';
import { allocateCleared } from '../../../engine/memory/arena.ts';
import { partitionWorkBytes } from '../../../engine/memory/bindings/models/mf-grid.ts';
import {
  onHosts,
  hostOfWorker,
  hostParts,
  onParts,
  runPhase,
  rangeItems,
  type PhaseRunner,
  type PhaseSteps,
} from '../../core/parallel/phases.ts';
import { viewRecord, callKernel } from '../../core/solver/buffers.ts';
import type { TypedStartContext } from '../../core/solver/typed-program.ts';
import { createArrayStore } from './array-store.ts';
import {
  findHostRatings,
  forEachSegment,
  getChunkBlock,
  onChunks,
  viewChunkEnds,
} from './chunks.ts';
import { shareChunkEnds } from './redistribute.ts';
import { redistributeRatings, redistributionPhases } from '#node/models/factors/mf/redistribute';
import {
  countBytes,
  mfShape,
  otherSide,
  getRatings,
  ratingSteps,
  readResult,
  sides,
  countUsersOrItems,
  type MfOptions,
  type MfShape,
  type Side,
  gridEntryWords,
} from './layout.ts';
import { partRange, allocatePart, getPartIds } from './shards.ts';
import type { MfState, MfContext, MfScheduler, SgdContext } from './context.ts';
import { viewGridEntry } from './grid.ts';
import type { MfBuffers } from './buffers.ts';

export function startWorker(
  ctx: TypedStartContext<MfOptions, MfBuffers>,
  shape: MfShape = mfShape(ctx),
): MfState {
  const data = getRatings(ctx);
  const largest = data.blocks.reduce((max, block) => Math.max(max, block.count), 0);
  return {
    shape,
    host: hostOfWorker(ctx, ctx.worker),
    counts: allocateCleared(ctx.arena, countBytes(ctx)),
    work: ctx.arena.allocate(partitionWorkBytes(largest, shape.grid)),
    readers: {
      train: allocateRatingReader(ctx.arena, data),
      test: allocateRatingReader(ctx.arena, ctx.options.test ?? data),
    },
    store: createArrayStore(ctx, data),
    scratchPool: createBufferPool(ctx),
  };
}

/** Counts n_u and n_i in a chunk. Also computes Σ r and Σ r², and which `ratingSteps` fit all its ratings. */
function countChunk(ctx: MfContext, index: number): void {
  const { kernels, buffers, state } = ctx;
  const data = getRatings(ctx);
  const { users, minimum } = data;
  const { count, user, item, value } = state.readers.train.read(getChunkBlock(ctx, data, index));
  const sums = viewRecord(buffers.chunkSums, index, 2).fill(0);
  kernels.mf_count(
    count,
    user,
    item,
    value,
    state.counts,
    state.counts + users * 4,
    sums.byteOffset,
  );
  const steps = ratingSteps.map((step, bit) =>
    kernels.mf_codable(count, value, minimum, step) === 1 ? 1 << bit : 0,
  );
  buffers.chunkSteps[index] = steps.reduce((mask, bit) => mask | bit, 0);
  ctx.shareArray(sums);
  ctx.shareArray(viewRecord(buffers.chunkSteps, index, 1));
}

/** Adds up the counts of all workers, on every host. */
function sumCounts(ctx: MfContext): void {
  const { length, byteOffset: into } = ctx.buffers.counts;
  ctx.allReduce({ type: 'i32', length, terms: ctx.state.counts, into });
}

/** The number of ratings of each user or item. */
export function viewCounts(ctx: Pick<MfContext, 'buffers' | 'data'>, side: Side): Int32Array {
  const { users } = getRatings(ctx);
  const { counts } = ctx.buffers;
  return side === 'user' ? counts.subarray(0, users) : counts.subarray(users);
}

type OrderOptions = {
  /** Seed of the shuffle of each side; 0: ids stay in their order. */
  readonly seeds: Readonly<Record<Side, number>>;
  /** Fixed cost per row for load balancing, in units of one rating. */
  readonly rowCost: number;
  readonly maxItems?: number;
};

/** Orders one side, and cuts it into parts. Returns the addresses of the ids and of their counts, in that order. */
function orderSide(ctx: MfContext, side: Side, { seeds, rowCost, maxItems }: OrderOptions) {
  const { grid } = ctx.state.shape;
  const { buffers } = ctx;
  const size = countUsersOrItems(ctx, side);
  const counts = viewCounts(ctx, side);
  // Two arrays serve as scratch: the worker's counts are already summed, and the parts are not marked yet.
  const order = ctx.state.counts + counts.byteOffset - buffers.counts.byteOffset;
  const sorted = buffers[`${side}Part`].byteOffset;
  const [rank, starts] = [buffers[`${side}Rank`], buffers[`${side}Starts`]];
  const args = { n: size, G: grid, seed: seeds[side], counts, order, rank, sorted, starts };
  callKernel(ctx, 'mf_order', { ...args, each: rowCost });
  const largest = maxBy(upTo(grid), (part) => {
    const { first, last } = partRange(ctx, side, part);
    return last - first;
  });
  // If a few items have most of the ratings, balance the parts by item count instead of rating count.
  if (side === 'item' && largest > (maxItems ?? Infinity)) {
    callKernel(ctx, 'mf_order', { ...args, each: 4 * Math.ceil(getRatings(ctx).count / size) });
  }
  return { order, sorted };
}

/**
 * Sorts users and items into the order in which they are trained, and cuts them into parts. Every host computes the same
 * order from the counts, and keeps the ids of its parts with their numbers of ratings.
 */
function orderSides(ctx: MfContext, host: number, options: OrderOptions): void {
  const { arena } = ctx;
  const { grid } = ctx.state.shape;
  for (const side of sides) {
    ctx.poll();
    const { order, sorted } = orderSide(ctx, side, options);
    for (const part of rangeItems(hostParts(ctx, grid, host))) {
      allocatePart(ctx, side, part);
      const { first } = partRange(ctx, side, part);
      const { count, ids, counts } = getPartIds(ctx, side, part);
      arena.copy(ids, order + first * 4, count * 4);
      arena.copy(counts, sorted + first * 4, count * 4);
    }
    for (const part of upTo(grid)) {
      const { first, last } = partRange(ctx, side, part);
      ctx.buffers[`${side}Part`].fill(part, first, last);
    }
  }
}

/**
 * Rewrites a chunk in place: ids become row indices in training order, and ratings are sorted by the parts of `side`.
 * `isLast`: if every host has the chunk, only the ratings of this host's parts are kept.
 */
function partitionChunk(
  ctx: MfContext,
  index: number,
  { side, isLast }: { readonly side: Side; readonly isLast: boolean },
): void {
  const { state, buffers } = ctx;
  const other = otherSide(side);
  const { grid } = state.shape;
  const data = getRatings(ctx);
  const block = getChunkBlock(ctx, data, index);
  const chunk = state.readers.train.read(block);
  const isFiltered = isLast && data.countsByHost === undefined;
  const parts = isFiltered ? hostParts(ctx, grid, state.host) : { first: 0, last: grid };
  const starts = buffers[`${side}Starts`];
  callKernel(ctx, 'mf_partition', {
    count: chunk.count,
    G: grid,
    firstUser: starts[parts.first]!,
    lastUser: starts[parts.last]!,
    user: chunk[side],
    item: chunk[other],
    value: chunk.value,
    userRank: buffers[`${side}Rank`],
    itemRank: buffers[`${other}Rank`],
    userPart: buffers[`${side}Part`],
    ends: viewChunkEnds(ctx, 'train', index),
    work: state.work,
  });
  const kept = isFiltered ? findHostRatings(ctx, 'train', index, state.host) : undefined;
  state.readers.train.write(block, chunk, kept);
  shareChunkEnds(ctx, 'train', index);
}

export const commonPhases = {
  ...redistributionPhases,
  count: countChunk,
  sumCounts,
  order: orderSides,
  partition: partitionChunk,
};
const run: PhaseRunner<typeof commonPhases> = runPhase;

/** Counts the ratings of each user and item, and then orders both sides. */
export function* countAndOrder(ctx: MfScheduler, options: OrderOptions): PhaseSteps<void> {
  const data = getRatings(ctx);
  yield* run('count', data.countsByHost ? onChunks(ctx, data) : onParts(ctx, data.blocks.length));
  yield* run('sumCounts', onParts(ctx, ctx.workers));
  yield* run('order', onHosts(ctx), options);
}

/** Sorts the ratings by the parts of a side, and gives each host those of its parts. `isLast`: no other side follows. */
export function* sortRatings(
  ctx: MfScheduler,
  order: { readonly side: Side; readonly isLast: boolean },
): PhaseSteps<void> {
  yield* run('partition', onChunks(ctx, getRatings(ctx)), order);
  yield* redistributeRatings(ctx, 'train');
}

/** Builds the blocks (a, 0 … G−1): counts the runs, sets their offsets, and writes the ratings. */
export function buildPart(ctx: SgdContext, a: number): void {
  const { kernels, arena, state } = ctx;
  const { store, shape } = state;
  const { grid } = shape;
  const { first, last } = partRange(ctx, 'user', a);
  const users = last - first;
  const { itemPart, itemStarts } = ctx.buffers;
  const countBuffer = state.scratchPool.acquire(users * grid * 4 + 16);
  const cells = countBuffer.at;
  arena.wipe(cells, users * grid * 4);
  let total = 0;
  forEachSegment(ctx, 'train', a, ({ count, user, item }) => {
    kernels.mf_count_runs(count, grid, first, user, item, itemPart.byteOffset, cells);
    total += count;
  });
  // Space for 4 more ratings after each block, as a batch loads 4 values at once.
  const capacity = total + 4 * grid;
  const ix = store.allocate(capacity * 2 + 16);
  const step = readResult(ctx, 'step');
  const valueBytes = step === 0 ? 4 : 1;
  const values = store.allocate(capacity * valueBytes + 16);
  arena.wipe(values, capacity * valueBytes);
  let offset = 0;
  const blocks = Array.from({ length: grid }, (_, b) => {
    const runCount = kernels.mf_runs(users, grid, b, cells);
    const runs = store.allocate(runCount * 8 + 16);
    const begin = offset;
    const count = kernels.mf_lay_out(users, grid, b, begin, cells, runs);
    offset += count + 4;
    return { runs, runCount, begin, count };
  });
  const mean = step === 0 ? readResult(ctx, 'mean') : getRatings(ctx).minimum;
  const scale = 1 / readResult(ctx, 'scale');
  forEachSegment(ctx, 'train', a, ({ count, user, item, value }) => {
    callKernel(ctx, 'mf_place', {
      count,
      G: grid,
      firstUser: first,
      mean,
      scale,
      step,
      user,
      item,
      value,
      itemPart,
      itemStarts,
      cells,
      ix,
      values,
    });
  });
  state.scratchPool.release(countBuffer);
  const stored = store.commit(
    blocks.map(({ runs, runCount, begin, count }) => [
      { at: runs, bytes: runCount * 8 },
      { at: ix + begin * 2, bytes: (count + 4) * 2 },
      { at: values + begin * valueBytes, bytes: (count + 4) * valueBytes },
    ]),
  );
  blocks.forEach(({ runCount, count }, b) => {
    const { unit, bytes, offsets } = stored[b]!;
    const [runsAt = 0, ixAt = 0, valuesAt = 0] = offsets;
    viewGridEntry(ctx, a * grid + b).set([runsAt, runCount, ixAt, valuesAt, count, unit, bytes]);
  });
  // The scheduler balances the work by these counts. The addresses in the entries are only valid on this host.
  ctx.shareArray(viewRecord(ctx.buffers.grid, a, grid * gridEntryWords));
}
