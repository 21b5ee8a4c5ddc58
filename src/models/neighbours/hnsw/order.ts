// Lists the points that become nodes of the graph index: those that equal no earlier point. assembly/hnsw/copies.ts chains the others.
import { createPrng, shuffle } from '../../../base/prng.ts';
import { splitRange, type Range } from '../../../base/ranges.ts';
import type { PartitionWork, Setup } from '../../../engine/program/program.ts';
import { callKernel, i32 } from '../../core/solver/buffers.ts';
import { defineTypedProgram, type TypedPushContext } from '../../core/solver/typed-program.ts';
import { createSearcher, type Searcher, type Space } from './searcher.ts';

/** Values that a kernel call hashes or compares: a few milliseconds. */
const callValues = 2 ** 20;

/** `before`: the points that the graph has already. */
type OrderOptions = { readonly space: Space; readonly before: number };

const layOut = ({ options: { space, before } }: Setup<OrderOptions>) => ({
  hashes: i32(space.count),
  table: i32(2 ** Math.ceil(Math.log2(1.5 * space.count))),
  order: i32(space.count - before),
  added: i32(1),
});

type Worker = TypedPushContext<OrderOptions, Searcher, ReturnType<typeof layOut>>;

function forEachCall(ctx: Worker, range: Range, call: (first: number, last: number) => void) {
  const points = Math.ceil(callValues / ctx.options.space.d);
  for (let from = range.first; from < range.last; from += points) {
    ctx.poll();
    call(from, Math.min(range.last, from + points));
  }
}

function hashPoints(ctx: Worker, partition: number): void {
  forEachCall(ctx, splitRange(ctx.options.space.count, ctx.partitions, partition), (from, to) =>
    ctx.kernels.hnsw_hash(from, to, ctx.buffers.hashes.byteOffset, ctx.state.at),
  );
}

/** The order is random, because sorted rows would give a worse graph. */
function orderNodes(ctx: Worker): void {
  const [{ space, before }, { table, hashes, order }] = [ctx.options, ctx.buffers];
  const common = { before, slots: table.fill(-1).length, table, hashes, search: ctx.state.at };
  let added = 0;
  forEachCall(ctx, { first: 0, last: space.count }, (first, last) => {
    added += callKernel(ctx, 'hnsw_chain', { first, last, nodes: order.subarray(added) }, common);
  });
  shuffle(createPrng(ctx.seed, 2 * before), order.subarray(0, added));
  ctx.buffers.added[0] = added;
}

export const hnswOrder = defineTypedProgram({
  name: 'hnsw-order',
  tables: () => [],
  buffers: layOut,
  clocks: () => 2,
  hostLockstep: () => true,
  // It never walks the graph, so it needs no memory for that.
  start: ({ arena, options }) =>
    createSearcher(arena, { ...options.space, m: 0 }, { found: 0, nearest: 0 }),
  push(ctx: Worker, { clock, partition }: PartitionWork) {
    if (clock === 0) hashPoints(ctx, partition);
    else if (partition === 0) orderNodes(ctx);
  },
});
