// Grows isolation trees. Each worker of each host grows its share of them, on the rows that gather.ts brings, and the
// hosts all-gather the nodes.
import type { Samples } from '../../engine/dataset/dataset.ts';
import { isolationRecordBytes, SET_WORDS } from '../../engine/memory/bindings/trees/isolation.ts';
import type { Session } from '../core/model.ts';
import { rangeItems } from '../core/parallel/phases.ts';
import { isLeader } from '../core/parallel/stages.ts';
import { callKernel, viewRecord } from '../core/solver/buffers.ts';
import type { TaskSteps } from '../core/solver/solver.ts';
import { run } from '../core/train/run.ts';
import { treeTensors } from '../trees/stored.ts';
import { gatherRows } from './gather.ts';
import {
  countNewTrees,
  solver,
  type Capacity,
  type ForestPlan,
  type GrowOptions,
} from './solver.ts';

/** Large trees have far fewer nodes than their rows allow, so the first run has room for only so many. */
const maxInitialNodes = 2 ** 18;

export function estimateCapacity(plan: ForestPlan): Capacity {
  const nodes = Math.min(maxInitialNodes, 2 * countNewTrees(plan) * plan.samples);
  const words = plan.categoryColumns.length > 0 ? (nodes / 2) * SET_WORDS : 0;
  return { nodes: nodes + (plan.saved?.nodes ?? 0), words: words + (plan.saved?.words ?? 0) };
}

/** Bytes of a host's table of drawn rows, and of about as many that it sends to other hosts. */
export function estimateTableBytes(data: Samples, plan: ForestPlan, hosts: number): number {
  const { storage, nonzeros, rows, columns } = data;
  const drawn = Math.min(rows, Math.ceil(countNewTrees(plan) / hosts) * plan.samples);
  const entries = storage === 'csr' ? Math.ceil(nonzeros / Math.max(1, rows)) : -1;
  return drawn * isolationRecordBytes(entries, columns) * (2 - 1 / hosts);
}

/** Marks the categorical columns, and copies the trees of a warm start, on every host. */
const prepareHosts = solver.distributedFor('prepare', (ctx) => {
  if (!isLeader(ctx)) return;
  const { arena, buffers } = ctx;
  const { categoryColumns, saved } = ctx.shape;
  buffers.isCategory.fill(0);
  for (const column of categoryColumns) buffers.isCategory[column] = 1;
  buffers.starts.fill(0);
  if (saved === undefined) return;
  const { trees, nodes, words } = saved;
  for (const { name, shape } of treeTensors({ trees, nodes, words }, () => 0)) {
    const key = name as keyof typeof saved.at;
    arena.copy(buffers[key].byteOffset, saved.at[key], 4 * shape[0]! * (shape[1] ?? 1));
  }
});

/** Without `writes`, it only finds the sizes of the trees, and sends them to the driver. */
const growTrees = solver.distributedFor('grow', (ctx, items, writes: boolean) => {
  const { buffers, shape, work } = ctx;
  const { starts, nodes, notes, words } = buffers;
  for (const item of rangeItems(items)) {
    ctx.poll();
    const tree = item + (shape.saved?.trees ?? 0);
    const [node = 0, word = 0] = writes ? viewRecord(starts, tree, 2) : [];
    const outputs = {
      sizes: viewRecord(buffers.sizes, tree, 2),
      nodes: writes ? nodes.subarray(4 * node) : null,
      notes: notes.subarray(2 * node),
      words: words.subarray(word),
    };
    const drawnCount = buffers.drawnCount[0]!;
    callKernel(ctx, 'isolation_grow', { ...buffers, ...outputs, tree, drawnCount, work }, shape);
    if (!writes) ctx.shareArray(outputs.sizes);
  }
  if (!writes) return;
  /** `field` of a tree's `starts` counts items of `bytes` bytes. */
  const gather = ({ byteOffset }: ArrayBufferView, field: number, bytes: number) => {
    const findByte = (tree: number) => bytes * starts[2 * tree + field]!;
    const saved = findByte(shape.hostTrees[0]!.first);
    const ends = shape.hostTrees.map(({ last }) => findByte(last) - saved);
    ctx.allGather({ at: byteOffset + saved, shards: [0, ...ends] });
  };
  gather(nodes, 0, 16);
  gather(notes, 0, 8);
  gather(words, 1, 4);
});

/** The nodes and words of all trees, once the driver has written `starts`. */
function countUsed(starts: Int32Array): Capacity {
  const [nodes = 0, words = 0] = starts.subarray(-2);
  return { nodes, words };
}

const fits = (used: Capacity, capacity: Capacity) =>
  used.nodes <= capacity.nodes && used.words <= capacity.words;

/** Ends early if the trees do not fit. */
function* growForest(ctx: typeof solver.Driver): TaskSteps<void> {
  const { sizes, starts } = ctx.buffers;
  const { capacity, trees } = ctx.shape;
  const added = countNewTrees(ctx.shape);
  yield* prepareHosts(ctx, 0);
  yield* gatherRows(ctx);
  // Growing the trees twice costs less than room for the largest that they could be.
  yield* growTrees(ctx, added, false);
  // A count that saturates is too large for any memory, and fails as such.
  for (let i = 2 * (trees - added); i < 2 * trees; i++)
    starts[i + 2] = Math.min(starts[i]! + sizes[i]!, 2 ** 31 - 1);
  ctx.shareArray(starts);
  if (fits(countUsed(starts), capacity)) yield* growTrees(ctx, added, true);
}

export const isolationGrow = solver.program([], growForest);

/** Single-thread cost in ns of a row in a tree. */
const rowNs = 300;

/** Returns the trees on every host. A run whose buffers were too short is repeated with longer ones. */
export async function growIsolationForest(
  session: Session,
  request: { readonly data: Samples; readonly randomState: number; readonly partitions: number },
  plan: ForestPlan,
) {
  const { arena } = session.host;
  const stepNs = rowNs * countNewTrees(plan) * plan.samples;
  for (let capacity = estimateCapacity(plan); ;) {
    const mark = arena.mark();
    const options: GrowOptions = { ...plan, capacity };
    const result = await run(session, isolationGrow, { ...request, options, stepNs, steps: 1 });
    const used = countUsed(result.buffers.starts);
    if (fits(used, capacity)) {
      const counts = { trees: plan.trees, ...used };
      return {
        run: result,
        tensors: treeTensors(counts, (name) => result.buffers[name].byteOffset),
      };
    }
    arena.release(mark);
    capacity = used;
  }
}
