// Grows isolation trees. Every host sends rank 0 the rows that some tree draws, and the threads of rank 0 grow the trees:
// by default they see 25,600 rows at most. assembly/trees/isolation.ts has the table of these rows.
import type { Samples } from '../../engine/dataset/dataset.ts';
import { isolationWorkBytes, SET_WORDS } from '../../engine/memory/bindings/trees/isolation.ts';
import type { Session } from '../core/model.ts';
import { rangeItems } from '../core/parallel/phases.ts';
import { unpackBytes } from '../core/parallel/rows.ts';
import { callKernel, f32, f64, i32, u8, viewRecord } from '../core/solver/buffers.ts';
import { Solver, type SolverSetup, type Steps } from '../core/solver/solver.ts';
import { run } from '../core/train/run.ts';
import { treeTensors } from '../trees/stored.ts';
import type { WarmStartTrees } from '../trees/table.ts';

export type ForestPlan = {
  /** Trees after the training, including those of a warm start. */
  readonly trees: number;
  readonly saved: WarmStartTrees | undefined;
  /** Rows and columns of each tree. */
  readonly samples: number;
  readonly features: number;
  readonly bootstrap: boolean;
  readonly categoryColumns: readonly number[];
};

/** The lengths of the buffers that depend on the rows that are drawn. */
type Capacity = Readonly<Record<'entries' | 'nodes' | 'words', number>>;
type GrowOptions = ForestPlan & { readonly capacity: Capacity };

const countNewTrees = ({ trees, saved }: ForestPlan) => trees - (saved?.trees ?? 0);

const countMaxDrawn = ({ rows }: Samples, plan: ForestPlan) =>
  Math.min(rows, countNewTrees(plan) * plan.samples);

/** Large trees have far fewer nodes than their rows allow, so the first run has room for only so many. */
const maxInitialNodes = 2 ** 18;

export function estimateCapacity(data: Samples, plan: ForestPlan): Capacity {
  const { storage, nonzeros, rows, columns } = data;
  const rowEntries = storage === 'csr' ? Math.min(columns, (1.25 * nonzeros) / rows) : columns;
  const nodes = Math.min(maxInitialNodes, 2 * countNewTrees(plan) * plan.samples);
  const words = plan.categoryColumns.length > 0 ? (nodes / 2) * SET_WORDS : 0;
  return {
    entries: Math.ceil(rowEntries * countMaxDrawn(data, plan)),
    nodes: nodes + (plan.saved?.nodes ?? 0),
    words: words + (plan.saved?.words ?? 0),
  };
}

const solver = new Solver({
  name: 'isolation-grow',
  shape: ({ data, options, seed }: SolverSetup<GrowOptions>) => ({
    ...options,
    data,
    seed,
    rows: data.rows,
    d: data.columns,
  }),
  buffers: (shape) => ({
    marks: u8(Math.ceil(shape.rows / 8)),
    drawn: i32(countMaxDrawn(shape.data, shape)),
    isCategory: u8(shape.d),
    sizes: i32(2 * shape.trees),
    starts: i32(2 * (shape.trees + 1)),
    nodes: i32(4 * shape.capacity.nodes),
    notes: f32(2 * shape.capacity.nodes),
    words: i32(shape.capacity.words),
    /** The entries, nodes and words that the run needs, as far as it got. */
    needed: f64(3),
  }),
  constants: ['drawn'],
  local: (shape) => ({
    ends: i32(countMaxDrawn(shape.data, shape) + 1),
    entries: i32(2 * shape.capacity.entries),
  }),
  workBytes: ({ data, samples, d }) =>
    Math.max(unpackBytes(data, 0), isolationWorkBytes(samples, d)),
});
type Driver = typeof solver.Driver;

/** `offsets`: the first entry of each partition in the table. Without them the task only counts. */
type GatherRequest = { readonly drawnCount: number; readonly offsets?: readonly number[] };

const gatherRows = solver.task(
  'gather',
  { reads: ['drawn'] },
  (ctx, { first, last, index, scan }, { drawnCount, offsets }: GatherRequest) => {
    const { drawn, ends, entries } = ctx.buffers;
    const start = offsets?.[index] ?? 0;
    const table = { drawnCount, drawn, ends, entries: offsets ? entries : null };
    let end = start;
    scan((chunk) => (end = callKernel(ctx, 'isolation_gather', { ...table, end }, chunk)));
    if (offsets) {
      const find = (row: number) => ctx.kernels.isolation_find(drawnCount, drawn.byteOffset, row);
      ctx.shareArray(ends.subarray(1 + find(first), 1 + find(last)));
      ctx.shareArray(entries.subarray(2 * start, 2 * end));
    }
    return { count: end - start };
  },
);

/** Without `writes`, it only finds the sizes of the trees. */
const growTrees = solver.parallelFor(
  'grow',
  (ctx, items, { drawnCount, writes }: { drawnCount: number; writes: boolean }) => {
    const { buffers, shape, work } = ctx;
    for (const item of rangeItems(items)) {
      ctx.poll();
      const tree = item + (shape.saved?.trees ?? 0);
      const [node = 0, word = 0] = writes ? viewRecord(buffers.starts, tree, 2) : [];
      const outputs = {
        sizes: viewRecord(buffers.sizes, tree, 2),
        nodes: writes ? buffers.nodes.subarray(4 * node) : null,
        notes: buffers.notes.subarray(2 * node),
        words: buffers.words.subarray(word),
      };
      callKernel(ctx, 'isolation_grow', { ...buffers, ...outputs, tree, drawnCount, work }, shape);
    }
  },
);

/** Lists the rows of the table, and returns their number. With as many draws as rows, it takes all rows. */
function drawRows(ctx: Driver): number {
  const { marks, drawn } = ctx.buffers;
  const { seed, rows, samples, bootstrap, trees, saved } = ctx.shape;
  const takesAll = drawn.length === rows;
  marks.fill(takesAll ? 255 : 0);
  for (let tree = saved?.trees ?? 0; tree < trees && !takesAll; tree++) {
    ctx.poll();
    ctx.kernels.isolation_mark(seed, tree, rows, samples, Number(bootstrap), marks.byteOffset);
  }
  return ctx.kernels.isolation_list(rows, marks.byteOffset, drawn.byteOffset);
}

function copySavedTrees({ arena, buffers }: Driver, saved: WarmStartTrees): void {
  const { trees, nodes, words } = saved;
  for (const { name, shape } of treeTensors({ trees, nodes, words }, () => 0)) {
    const key = name as keyof typeof saved.at;
    arena.copy(buffers[key].byteOffset, saved.at[key], 4 * shape[0]! * (shape[1] ?? 1));
  }
}

/** Ends early if a buffer is too short. */
function* growForest(ctx: Driver): Steps<void> {
  const { needed, ends, isCategory, sizes, starts, nodes, notes, words } = ctx.buffers;
  const { capacity, saved, trees, categoryColumns } = ctx.shape;
  const drawnCount = drawRows(ctx);
  const offsets = [0];
  for (const { count } of yield* gatherRows.byPartition(ctx, { drawnCount }))
    offsets.push(offsets.at(-1)! + count);
  needed.set([offsets.at(-1)!, 0, 0]);
  if (needed[0]! > capacity.entries) return;
  ends[0] = 0;
  yield* gatherRows(ctx, { drawnCount, offsets });

  isCategory.fill(0);
  for (const column of categoryColumns) isCategory[column] = 1;
  starts.fill(0);
  if (saved) copySavedTrees(ctx, saved);
  // Growing the trees twice costs less than room for the largest that they could be.
  const added = countNewTrees(ctx.shape);
  yield* growTrees(ctx, added, { drawnCount, writes: false });
  let [nodeCount, wordCount] = [saved?.nodes ?? 0, saved?.words ?? 0];
  for (let tree = trees - added; tree < trees; tree++) {
    nodeCount += sizes[2 * tree]!;
    wordCount += sizes[2 * tree + 1]!;
    starts.set([nodeCount, wordCount], 2 * tree + 2);
  }
  needed.set([nodeCount, wordCount], 1);
  if (nodeCount > capacity.nodes || wordCount > capacity.words) return;
  yield* growTrees(ctx, added, { drawnCount, writes: true });
  ctx.shareArray(nodes.subarray(0, 4 * nodeCount));
  ctx.shareArray(notes.subarray(0, 2 * nodeCount));
  ctx.shareArray(words.subarray(0, wordCount));
}

export const isolationGrow = solver.program(['needed', 'starts'], growForest);

/** Single-thread cost in ns of a row in a tree. */
const rowNs = 300;

/** Returns the trees on every host. A run whose buffers were too short is repeated with longer ones. */
export async function growIsolationForest(
  session: Session,
  request: { readonly data: Samples; readonly seed: number; readonly partitions: number },
  plan: ForestPlan,
) {
  const { arena } = session.host;
  const stepNs = rowNs * countNewTrees(plan) * plan.samples;
  for (let capacity = estimateCapacity(request.data, plan); ;) {
    const mark = arena.mark();
    const options: GrowOptions = { ...plan, capacity };
    const result = await run(session, isolationGrow, { ...request, options, stepNs });
    const [entries = 0, nodes = 0, words = 0] = result.buffers.needed;
    if (entries <= capacity.entries && nodes <= capacity.nodes && words <= capacity.words) {
      const counts = { trees: plan.trees, nodes, words };
      return {
        run: result,
        tensors: treeTensors(counts, (name) => result.buffers[name].byteOffset),
      };
    }
    arena.release(mark);
    capacity = entries > capacity.entries ? { ...capacity, entries } : { entries, nodes, words };
  }
}
