// Links new nodes into the graph index, batch by batch. assembly/hnsw/insert.ts has the algorithm.
//
//   step 2b       link        the nodes of batch b choose their links: most of the work, which the hosts divide
//                 gather      every host gets all choices
//   step 2b + 1   link back   every host adds them to its graph
import { collective } from '../../../base/collective.ts';
import type { Range } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { choiceBytes } from '../../../engine/memory/bindings/hnsw/insert.ts';
import { allocateIntegers } from '../../../engine/memory/integer-arrays.ts';
import {
  defineProgram,
  type PartitionWork,
  type PushContext,
  type Setup,
} from '../../../engine/program/program.ts';
import type { Session } from '../../core/model.ts';
import { runLocal } from '../../core/train/run.ts';
import { findHostShare } from '../host-share.ts';
import { batchNodes } from './plan.ts';
import { countSearcherBytes, createSearcher, type Searcher, type Space } from './searcher.ts';

type LinkOptions = {
  readonly space: Space;
  readonly ef: number;
  /** The steps of this run. */
  readonly steps: Range;
  /** This host's nodes of a whole batch. */
  readonly share: Range;
  /** The number of new nodes, and their address. */
  readonly count: number;
  readonly nodes: number;
  readonly choices: number;
  /** Address of the number of nodes that workers have claimed, and of the graph's entry. */
  readonly progress: number;
};
const [CLAIMED, ENTRY] = [0, 1];

type Worker = PushContext<LinkOptions, Searcher>;

const sizeSearcher = (ef: number) => ({ found: 0, nearest: ef, next: batchNodes });

function link(ctx: Worker, batch: Int32Array, progress: Int32Array): void {
  const [{ kernels, state: search }, { ef, share, choices }] = [ctx, ctx.options];
  const last = Math.min(batch.length, share.last);
  search.set({ entry: progress[ENTRY]!, ef });
  for (let i; (i = share.first + Atomics.add(progress, CLAIMED, 1)) < last; ctx.poll())
    kernels.hnsw_link(i, batch.byteOffset, choices, search.at);
}

function linkBack(ctx: Worker, batch: Int32Array, progress: Int32Array, part: number): void {
  const { choices, space } = ctx.options;
  for (let i = 0; i < batch.length; i++, ctx.poll()) {
    const at = choices + i * choiceBytes(space.m);
    ctx.kernels.hnsw_link_back(batch[i]!, part, ctx.partitions, at, ctx.state.at);
  }
  if (part > 0) return;
  const starts = ctx.arena.i32.subarray(space.upperStarts / 4);
  const findTop = (node: number) => (node < 0 ? -1 : starts[node + 1]! - starts[node]!);
  for (const node of batch) if (findTop(node) > findTop(progress[ENTRY]!)) progress[ENTRY] = node;
  progress[CLAIMED] = 0;
}

export const hnswLink = defineProgram({
  name: 'hnsw-link',
  tables: () => [],
  clocks: ({ options: { steps } }: Setup<LinkOptions>) => steps.last - steps.first,
  hostLockstep: () => true,
  start: ({ arena, options }) => createSearcher(arena, options.space, sizeSearcher(options.ef)),
  push(ctx: Worker, { clock, partition }: PartitionWork) {
    const [{ i32 }, { steps, count, nodes }] = [ctx.arena, ctx.options];
    const step = steps.first + clock;
    const first = (step >> 1) * batchNodes;
    const batch = i32.subarray(nodes / 4 + first, nodes / 4 + Math.min(count, first + batchNodes));
    const progress = i32.subarray(ctx.options.progress / 4);
    if (step % 2 === 0) link(ctx, batch, progress);
    else linkBack(ctx, batch, progress, partition);
  },
});

/** `nodes`: in the host's memory. */
type Linking = Pick<LinkOptions, 'space' | 'ef'> & {
  readonly data: Samples;
  readonly nodes: Int32Array;
};

/** Returns the entry of the graph. All hosts must call this. */
export function linkNodes(session: Session, { data, nodes, space, ef }: Linking): Promise<number> {
  const [{ world }, { arena, threads }] = [session, session.host];
  const [count, bytes] = [nodes.length, choiceBytes(space.m)];
  const shares = world.threads.map((_, rank) => findHostShare(world, batchNodes, rank));
  const [share, choices] = [shares[world.rank]!, arena.allocate(batchNodes * bytes)];
  const progress = allocateIntegers(arena, Int32Array.of(0, space.entry));
  const options = { space, ef, share, count, nodes: nodes.byteOffset, choices, progress };
  const stepNs = Math.min(batchNodes, count) * Math.min(space.count, space.m * ef) * space.d;
  const end = 2 * Math.ceil(count / batchNodes);
  return collective(world, 'graph index', async (comm) => {
    for (let first = 0, last; first < end; first = last) {
      // On several hosts, a run ends after each step that links.
      last = world.size === 1 ? end : Math.min(end, first + 1 + (first % 2));
      const [mark, run] = [arena.mark(), { ...options, steps: { first, last } }];
      const work = { stepNs, steps: last - first };
      await runLocal(session, hnswLink, { data, partitions: threads, ...work, options: run });
      arena.release(mark);
      if (last === end) break;
      const own = arena.u8.subarray(choices + share.first * bytes, choices + share.last * bytes);
      const parts = await comm.gather(own);
      parts.forEach((part, rank) => arena.u8.set(part, choices + shares[rank]!.first * bytes));
    }
    return arena.i32[progress / 4 + ENTRY]!;
  });
}

/** Bytes that `linkNodes` allocates. */
export const estimateLinkBytes = (space: Pick<Space, 'count' | 'm'>, ef: number, threads: number) =>
  batchNodes * choiceBytes(space.m) + threads * countSearcherBytes(space, sizeSearcher(ef));
