// Builds the graph index of stored points, or adds the latest points to it. assembly/hnsw/insert.ts has the algorithm.
//
//   hash all points ─▶ chain the equal ones ─▶ for each batch of the others, in random order: link ─▶ link back
//
// The graph depends on the points, the options and the seed, not on the threads. Every host builds all of it.
import { createPrng, shuffle } from '../../../base/prng.ts';
import { splitRange } from '../../../base/ranges.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { forEachInSteps, forEachRange, type Steps } from '../../../base/steps.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { choiceBytes, MAX_LAYERS } from '../../../engine/memory/bindings/hnsw/insert.ts';
import type { PartitionWork, Setup } from '../../../engine/program/program.ts';
import type { Session, Tensor } from '../../core/model.ts';
import { callKernel, i32, u8 } from '../../core/solver/buffers.ts';
import { defineTypedProgram, type TypedPushContext } from '../../core/solver/typed-program.ts';
import { runLocal } from '../../core/train/run.ts';
import { estimateBufferBytes, type SizeEstimate } from '../../core/train/size-estimate.ts';
import { findTensor } from '../../core/warm-start/axes.ts';
import type { PointModel } from '../stored.ts';
import { countSearcherBytes, createSearcher, describeSpace, type Space } from './searcher.ts';
import { countLists, type HnswOptions } from './stored.ts';

/** Nodes of a batch. Each is compared with the batch's earlier ones, which adds a few percent to its walk. */
const batchNodes = 256;
/** Values that a kernel call hashes or compares: a few milliseconds. */
const callValues = 2 ** 20;

/** `before`: the points that the graph has already. */
type BuildOptions = Readonly<Record<'before' | 'ef', number>> & { readonly space: Space };

const layOut = ({ options: { space, before } }: Setup<BuildOptions>) => ({
  hashes: i32(space.count),
  table: i32(2 ** Math.ceil(Math.log2(1.5 * space.count))),
  order: i32(space.count - before),
  choices: u8(batchNodes * choiceBytes(space.m)),
  // The number of new nodes, the number of those that workers have claimed, and the entry.
  progress: i32(3),
});
const [ADDED, CLAIMED, ENTRY] = [0, 1, 2];

type Searcher = ReturnType<typeof createSearcher>;
type Worker = TypedPushContext<BuildOptions, Searcher, ReturnType<typeof layOut>>;

const sizeSearcher = (ef: number) => ({ found: 0, nearest: ef, next: batchNodes });

function forEachCall(
  ctx: Worker,
  [first, last]: number[],
  call: (first: number, last: number) => void,
) {
  const points = Math.ceil(callValues / ctx.options.space.d);
  for (let from = first!; from < last!; from += points) {
    ctx.poll();
    call(from, Math.min(last!, from + points));
  }
}

function hashPoints(ctx: Worker, partition: number): void {
  const { first, last } = splitRange(ctx.options.space.count, ctx.partitions, partition);
  forEachCall(ctx, [first, last], (from, to) =>
    ctx.kernels.hnsw_hash(from, to, ctx.buffers.hashes.byteOffset, ctx.state.at),
  );
}

/** Lists the new nodes. Their order is random, because sorted rows would give a worse graph. */
function orderNodes(ctx: Worker): void {
  const [{ space, before }, { table, hashes, order, progress }] = [ctx.options, ctx.buffers];
  const common = { before, slots: table.fill(-1).length, table, hashes, search: ctx.state.at };
  let added = 0;
  forEachCall(ctx, [0, space.count], (first, last) => {
    added += callKernel(ctx, 'hnsw_chain', { first, last, nodes: order.subarray(added) }, common);
  });
  shuffle(createPrng(ctx.seed, 2 * before), order.subarray(0, added));
  progress.set([added, 0, space.entry]);
}

function link(ctx: Worker, batch: Int32Array): void {
  const { kernels, state: search, buffers } = ctx;
  search.set({ entry: buffers.progress[ENTRY]!, ef: ctx.options.ef });
  for (let i; (i = Atomics.add(buffers.progress, CLAIMED, 1)) < batch.length; ctx.poll()) {
    kernels.hnsw_link(i, batch.byteOffset, buffers.choices.byteOffset, search.at);
  }
}

function linkBack(ctx: Worker, batch: Int32Array, part: number): void {
  const { choices, progress } = ctx.buffers;
  const [parts, search] = [ctx.partitions, ctx.state.at];
  for (let i = 0; i < batch.length; i++, ctx.poll()) {
    const at = choices.byteOffset + i * choiceBytes(ctx.options.space.m);
    ctx.kernels.hnsw_link_back(batch[i]!, part, parts, at, search);
  }
  if (part > 0) return;
  const starts = ctx.arena.i32.subarray(ctx.options.space.upperStarts / 4);
  const findTop = (node: number) => (node < 0 ? -1 : starts[node + 1]! - starts[node]!);
  for (const node of batch) if (findTop(node) > findTop(progress[ENTRY]!)) progress[ENTRY] = node;
  progress[CLAIMED] = 0;
}

export const hnswBuild = defineTypedProgram({
  name: 'hnsw-build',
  tables: () => [],
  buffers: layOut,
  clocks: ({ options: { space, before } }) =>
    2 + 2 * Math.ceil((space.count - before) / batchNodes),
  hostLockstep: () => true,
  start: ({ arena, options }) => createSearcher(arena, options.space, sizeSearcher(options.ef)),
  push(ctx: Worker, { clock, partition }: PartitionWork) {
    if (clock === 0) return hashPoints(ctx, partition);
    if (clock === 1) return partition === 0 ? orderNodes(ctx) : undefined;
    const { order, progress } = ctx.buffers;
    const first = ((clock >> 1) - 1) * batchNodes;
    const batch = order.subarray(first, Math.min(progress[ADDED]!, first + batchNodes));
    return clock % 2 === 0 ? link(ctx, batch) : linkBack(ctx, batch, partition);
  },
});

type Growth = Readonly<Record<'rows' | 'm' | 'lists' | 'seed', number>> & {
  readonly from: PointModel | undefined;
};

/** The tensors of a graph with room for all rows. The new rows have their layers, and no links. */
function* growGraph(arena: Arena, { rows, m, lists, seed, from }: Growth): Steps<Tensor[]> {
  const cells = arena.i32;
  function* grow(name: string, length: number): Steps<Tensor> {
    const [at, saved] = [arena.allocate(4 * length), from && findTensor(from, name)];
    yield* forEachRange(length, 1, (first, last) => {
      const kept = Math.max(first, Math.min(last, saved?.shape[0] ?? 0));
      if (kept > first) arena.copy(at + 4 * first, saved!.at + 4 * first, 4 * (kept - first));
      cells.fill(-1, at / 4 + kept, at / 4 + last);
    });
    return { name, shape: [length], at, type: 'I32' };
  }
  const before = from?.facts.rows ?? 0;
  const upperStarts = yield* grow('upperStarts', rows + 1);
  const [starts, prng] = [cells.subarray(upperStarts.at / 4), createPrng(seed, 2 * before + 1)];
  starts[0] = 0;
  yield* forEachInSteps(rows - before, 8, (i) => {
    let top = 0;
    while (top < MAX_LAYERS - 1 && prng.below(m) === 0) top++;
    starts[before + i + 1] = starts[before + i]! + top;
  });
  const upperLinks = yield* grow('upperLinks', starts[rows]! * m * lists);
  return [
    yield* grow('links', rows * 2 * m * lists),
    upperLinks,
    upperStarts,
    yield* grow('copies', rows),
  ];
}

export type IndexOptions = HnswOptions & {
  readonly seed: number;
  /** The model whose points come first. If it has a graph, that has the same `m`, and is extended. */
  readonly from?: PointModel | undefined;
};

/** Returns the graph of the points, as the fact `hnsw` and tensors. `data`: the latest rows. */
export async function indexPoints(
  session: Session,
  { data, points }: { readonly data: Samples; readonly points: PointModel },
  { m, efConstruction, efSearch, seed, ...options }: IndexOptions,
) {
  const { arena, threads } = session.host;
  const from = options.from?.facts.hnsw && options.from;
  const [{ rows, features }, before] = [points.facts, from?.facts.rows ?? 0];
  const lists = countLists(points.facts.metric);
  const tensors = await runCooperatively(
    growGraph(arena, { rows, m, lists, seed, from }),
    session.signal,
  );
  const hnsw = { entry: -1, nodes: 0, ...from?.facts.hnsw, m, efConstruction, efSearch };
  const model = { tensors: [...points.tensors, ...tensors] };
  const space = describeSpace({ ...points.facts, hnsw }, (name) => findTensor(model, name)!.at);
  const [ef, mark] = [Math.max(m, Math.ceil(efConstruction / lists)), arena.mark()];
  const { buffers } = await runLocal(session, hnswBuild, {
    data,
    seed,
    partitions: threads,
    stepNs: Math.min(batchNodes, rows - before) * Math.min(rows, m * ef) * features,
    options: { space, before, ef },
  });
  const [entry, nodes] = [buffers.progress[ENTRY]!, hnsw.nodes + buffers.progress[ADDED]!];
  arena.release(mark);
  return { hnsw: { ...hnsw, entry, nodes }, tensors };
}

/** Bytes that `indexPoints` allocates. */
export function estimateIndexBytes(
  estimate: SizeEstimate,
  { m, efConstruction, metric }: HnswOptions & { readonly metric: unknown },
): number {
  const [{ threads }, space] = [estimate, { count: estimate.data.rows, m }];
  // A point has 1 / (m − 1) upper lists on average.
  const graph = 4 * space.count * (countLists(metric) * (2 * m + m / (m - 1)) + 2);
  const run = { options: { space, before: 0 }, partitions: threads };
  const searchers = threads * countSearcherBytes(space, sizeSearcher(efConstruction));
  return Math.ceil(graph) + estimateBufferBytes(hnswBuild, estimate, run) + searchers;
}
