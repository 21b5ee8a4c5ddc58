// Preparation of the ratings: counts them, puts users and items in the order in which they are trained, cuts both into
// parts, sorts the ratings by parts, and builds the grid. The kernels and a drawing are in assembly/models/mf-grid.ts.
// The tasks of a phase write to disjoint memory, so the result does not depend on how the work is distributed.
import type { Range } from '../../../base/ranges.ts';
import type { RatingBlock } from '../../../engine/dataset/dataset.ts';
import {
  allocateRatingReader,
  baseColumns,
  type RatingReader,
} from '../../../engine/dataset/rows/rating-reader.ts';
import { createBufferPool } from '../../../engine/dataset/rows/buffer-pool.ts';
import type { Context } from '../../../engine/program/program.ts';
import { addCounts, resetCounts, sumCounts } from '../../core/parallel/host-counts.ts';
import {
  onEveryHost,
  hostOfWorker,
  hostParts,
  onParts,
  runPhase,
  firstWorkerOfPart,
  type PhaseRunner,
  type Scheduler,
  type PhaseSteps,
} from '../../core/parallel/phases.ts';
import { createArrayStore } from './array-store.ts';
import {
  countBytes,
  gridEntryBytes,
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
} from './layout.ts';
import { call } from '../../core/parallel/call.ts';
import { partRange, allocatePart } from './shards.ts';
import type { MfState, MfContext } from './context.ts';

export function startWorker(
  ctx: Context<MfOptions> & { readonly worker: number },
  shape: MfShape = mfShape(ctx),
): MfState {
  const data = getRatings(ctx);
  const largest = data.blocks.reduce((max, block) => Math.max(max, block.count), 0);
  return {
    shape,
    host: hostOfWorker(ctx, ctx.worker),
    counts: resetCounts(ctx, countBytes(ctx)),
    work: ctx.arena.allocate(largest * 12 + shape.grid * 4 + 64),
    ratings: allocateRatingReader(ctx.arena, data),
    testRatings: allocateRatingReader(ctx.arena, ctx.options.test ?? data),
    store: createArrayStore(ctx, data),
    scratchPool: createBufferPool(ctx),
  };
}

/** Counts n_u and n_i in a chunk. Also computes Σ r and Σ r², and which `ratingSteps` fit all its ratings. */
function countChunk(ctx: MfContext, index: number): void {
  const { kernels, arena, state } = ctx;
  const { blocks, users, minimum } = getRatings(ctx);
  const { count, user, item, value } = state.ratings.read(blocks[index]!);
  const sums = ctx.buffer('chunkSums') + index * 16;
  arena.f64.fill(0, sums / 8, sums / 8 + 2);
  kernels.mf_count(count, user, item, value, state.counts, state.counts + users * 4, sums);
  const steps = ratingSteps.map((step, bit) =>
    kernels.mf_codable(count, value, minimum, step) === 1 ? 1 << bit : 0,
  );
  arena.i32[ctx.buffer('chunkSteps') / 4 + index] = steps.reduce((mask, bit) => mask | bit, 0);
  ctx.share('chunkSums', index * 16, 16);
  ctx.share('chunkSteps', index * 4, 4);
}

/** Addresses of the total rating counts per user and per item, on the scheduler's host. */
export function locateCounts(ctx: Pick<Context<unknown>, 'pieces' | 'data'>) {
  const user = ctx.pieces('counts').at(0);
  return { user, item: user + countUsersOrItems(ctx, 'user') * 4 };
}

/** Fills in the row-to-part maps for the rows of one part. */
function markPart(ctx: MfContext, part: number): void {
  for (const side of sides) {
    const { first, last } = partRange(ctx, side, part);
    const parts = ctx.buffer(`${side}Part`) / 4;
    ctx.arena.i32.fill(part, parts + first, parts + last);
  }
}

/** The ratings of this host's parts in a sorted chunk. `ends`: address of the parts' end offsets in the chunk. */
export function findLocalRatings(ctx: MfContext, ends: number): Range {
  const { first, last } = hostParts(ctx, ctx.state.shape.grid, ctx.state.host);
  const partEnd = (part: number) => (part < 0 ? 0 : ctx.arena.i32[ends / 4 + part]!);
  return { first: partEnd(first - 1), last: partEnd(last - 1) };
}

/**
 * Rewrites a chunk in place: ids become row indices in training order, and ratings are sorted by the parts of `side`.
 * `isLast`: only the ratings of this host's parts are kept.
 */
function partitionChunk(
  ctx: MfContext,
  index: number,
  { side, isLast }: { readonly side: Side; readonly isLast: boolean },
): void {
  const { state } = ctx;
  const other = otherSide(side);
  const { grid } = state.shape;
  const block = getRatings(ctx).blocks[index]!;
  const chunk = state.ratings.read(block);
  const ends = ctx.buffer('chunkEnds') + index * grid * 4;
  const parts = isLast ? hostParts(ctx, grid, state.host) : { first: 0, last: grid };
  const starts = ctx.buffer(`${side}Starts`) / 4;
  call(ctx, 'mf_partition', {
    count: chunk.count,
    G: grid,
    firstUser: ctx.arena.i32[starts + parts.first]!,
    lastUser: ctx.arena.i32[starts + parts.last]!,
    user: chunk[side],
    item: chunk[other],
    value: chunk.value,
    userRank: ctx.buffer(`${side}Rank`),
    itemRank: ctx.buffer(`${other}Rank`),
    userPart: ctx.buffer(`${side}Part`),
    ends,
    work: state.work,
  });
  state.ratings.write(block, chunk, isLast ? findLocalRatings(ctx, ends) : undefined);
}

export const commonPhases = {
  count: countChunk,
  addCounts: (ctx: MfContext, host: number) => addCounts(ctx, host, countBytes(ctx)),
  place: allocatePart,
  mark: markPart,
  partition: partitionChunk,
};

export function* countRatings(ctx: Scheduler<MfOptions>): PhaseSteps<void> {
  const run: PhaseRunner<typeof commonPhases> = runPhase;
  yield* run('count', onParts(ctx, getRatings(ctx).blocks.length));
  yield* sumCounts(ctx);
}

type OrderOptions = {
  readonly grid: number;
  /** Seed of the shuffle of each side; 0: ids stay in their order. */
  readonly seeds: Readonly<Record<Side, number>>;
  /** Fixed cost per row for load balancing, in units of one rating. */
  readonly rowCost: number;
  readonly maxItems?: number;
};

/**
 * Sorts users and items into the order in which they are trained, and cuts them into parts, after their ratings have
 * been counted. Each host gets the ids of its parts, and their numbers of ratings.
 */
export function* orderSides(
  ctx: Scheduler<MfOptions>,
  { grid, seeds, rowCost, maxItems = Infinity }: OrderOptions,
): PhaseSteps<void> {
  const run: PhaseRunner<typeof commonPhases> = runPhase;
  // Reuse this buffer as scratch: the workers' counts are already summed, and the parts are not marked yet.
  const scratch = ctx.buffer('workerCounts');
  const orders = { user: scratch, item: scratch + countUsersOrItems(ctx, 'user') * 4 };
  for (const side of sides) {
    const at = (name: string) => ctx.buffer(side + name);
    const [size, seed, counts] = [
      countUsersOrItems(ctx, side),
      seeds[side],
      locateCounts(ctx)[side],
    ];
    const [order, rank, sorted, starts] = [orders[side], at('Rank'), at('Part'), at('Starts')];
    const partition = (cost: number) =>
      call(ctx, 'mf_order', {
        n: size,
        G: grid,
        seed,
        each: cost,
        counts,
        order,
        rank,
        sorted,
        starts,
      });
    partition(rowCost);
    const sizes = Array.from({ length: grid }, (_, part) => {
      const { first, last } = partRange(ctx, side, part);
      return last - first;
    });
    // If a few items have most of the ratings, balance the parts by item count instead of rating count.
    if (side === 'item' && Math.max(...sizes) > maxItems) {
      partition(4 * Math.ceil(getRatings(ctx).count / size));
    }
    ctx.share(`${side}Rank`, 0, size * 4);
    ctx.share(`${side}Starts`, 0, (grid + 1) * 4);
  }
  yield* run('place', onParts(ctx, grid));
  for (const side of sides) {
    for (let part = 0; part < grid; part++) {
      const { first, last } = partRange(ctx, side, part);
      const bytes = (last - first) * 4;
      [orders[side], ctx.buffer(`${side}Part`)].forEach((list, i) => {
        const into = { name: `${side}Ids`, piece: part, first: i * bytes };
        ctx.send(firstWorkerOfPart(ctx, grid, part), { at: list + first * 4, bytes }, into);
      });
    }
  }
  yield* run('mark', onEveryHost(ctx, grid));
}

/** The ratings of a part in one chunk: their count, and the addresses of their users, items and values. */
type Segment = Readonly<Record<'chunk' | 'count' | 'user' | 'item' | 'value', number>>;

type SortedRatings = {
  readonly blocks: readonly RatingBlock[];
  readonly reader: RatingReader;
  /** Name of the buffer with the ends of the parts in each chunk. */
  readonly ends: string;
};

/** Calls `visit` with the segment of every chunk that belongs to part a, in input order. */
function forEachSegment(
  ctx: MfContext,
  { blocks, reader, ends }: SortedRatings,
  a: number,
  visit: (segment: Segment) => void,
): void {
  const { i32 } = ctx.arena;
  blocks.forEach((block, chunk) => {
    ctx.poll();
    const end = ctx.buffer(ends) / 4 + chunk * ctx.state.shape.grid + a;
    const range = { first: a === 0 ? 0 : i32[end - 1]!, last: i32[end]! };
    if (range.first < range.last) visit({ ...reader.read(block, baseColumns, range), chunk });
  });
}

/** Calls `visit` with the segments of user part a in the training data. */
export function forEachTrainSegment(
  ctx: MfContext,
  a: number,
  visit: (segment: Segment) => void,
): void {
  const { blocks } = getRatings(ctx);
  forEachSegment(ctx, { blocks, reader: ctx.state.ratings, ends: 'chunkEnds' }, a, visit);
}

/** Calls `visit` with the segments of user part a in the test set. */
export function forEachTestSegment(
  ctx: MfContext,
  a: number,
  visit: (segment: Segment) => void,
): void {
  const { blocks = [] } = ctx.options.test ?? {};
  forEachSegment(ctx, { blocks, reader: ctx.state.testRatings, ends: 'testEnds' }, a, visit);
}

/** Builds the blocks (a, 0 … G−1): counts the runs, sets their offsets, and writes the ratings. */
export function buildPart(ctx: MfContext, a: number): void {
  const { kernels, arena, state } = ctx;
  const { store, shape } = state;
  const { grid } = shape;
  const { first, last } = partRange(ctx, 'user', a);
  const users = last - first;
  const itemPart = ctx.buffer('itemPart');
  const countBuffer = state.scratchPool.acquire(users * grid * 4 + 16);
  const cells = countBuffer.at;
  arena.wipe(cells, users * grid * 4);
  let total = 0;
  forEachTrainSegment(ctx, a, ({ count, user, item }) => {
    kernels.mf_count_runs(count, grid, first, user, item, itemPart, cells);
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
  const itemStarts = ctx.buffer('itemStarts');
  forEachTrainSegment(ctx, a, ({ count, user, item, value }) => {
    call(ctx, 'mf_place', {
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
    const entry = [runsAt, runCount, ixAt, valuesAt, count, unit, bytes];
    arena.i32.set(entry, (ctx.buffer('grid') + (a * grid + b) * gridEntryBytes) / 4);
  });
  // The scheduler balances the work by these counts. The addresses in the entries are only valid on this host.
  ctx.share('grid', a * grid * gridEntryBytes, grid * gridEntryBytes);
}
