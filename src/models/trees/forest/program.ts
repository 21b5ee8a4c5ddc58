// Grows a forest: every host has all binned rows, and every worker grows trees of its own. A tree depends on the data, the
// seed and its number alone.
//
//   worker    grows tree after tree in its own memory (assembly/trees/forest.ts)
//   schedule  assigns each tree its offset in the forest, in tree order
//   worker    copies them there, and the hosts all-gather them
import { SystemError } from '../../../base/errors.ts';
import { createPrng } from '../../../base/prng.ts';
import { splitRange, type Range } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { readAddress, writeAddress } from '../../../engine/memory/address.ts';
import { walkPasses } from '../../../engine/program/passes.ts';
import {
  defineProgram,
  type PushContext,
  type ScheduleContext,
  type Setup,
} from '../../../engine/program/program.ts';
import { stepwise, type StepState } from '../../../engine/program/steps.ts';
import type { ScheduleSteps } from '../../core/parallel/phases.ts';
import type { BinnedRows } from '../bins.ts';
import { bagBytes } from '../score.ts';
import type { WarmStartTrees } from '../table.ts';
import type { BootstrapPlan } from './draws.ts';
import type { MultiTarget } from './multi-target.ts';
import {
  countItems,
  countTreeBytes,
  phasesMin,
  fitForestSize,
  createTreeBuffer,
  treeParts,
  itemBytes,
  type ForestBudget,
  type TreeSize,
  type TreeBuffer,
} from './memory.ts';
import { fillGroupBag, type GroupBags } from './group-bags.ts';

export type GrowOptions = BinnedRows & {
  /** Number of trees of the finished forest. */
  readonly trees: number;
  readonly depth: number;
  readonly minLeaf: number;
  readonly minSplit?: number;
  readonly tries: number;
  /** True if splits may be sets of categories. */
  readonly hasSets: boolean;
  /** For checkpoints of earlier versions: see rankCategories in assembly/trees/split.ts. */
  readonly ranksByTopClass?: true;
  /** Columns that splits choose from. */
  readonly columns: readonly number[];
  readonly first: WarmStartTrees | undefined;
  readonly room: ForestBudget;
  /** How rows are drawn, if they have weights. */
  readonly bootstrap: BootstrapPlan | undefined;
  readonly groupBags?: GroupBags | undefined;
  /** Set if the forest predicts several targets instead of one label. */
  readonly several: MultiTarget | undefined;
};

type Sizing = Pick<Setup<Omit<GrowOptions, 'room'>>, 'data' | 'options'>;

/** `classes`: number of classes over all targets. `outputs`: length of a leaf's list of numbers or class shares. */
function countOutputs({ data, options }: Sizing) {
  const { several } = options;
  if (several === undefined) {
    const { length } = (data as Samples).classes;
    return { classes: length, outputs: length };
  }
  return { classes: several.areNumbers ? 0 : several.outputs, outputs: several.outputs };
}

type Work =
  | ({ readonly kind: 'grow' } & Range)
  /** Copies the worker's trees into the forest, at `offsets`. `shards`: where each host's trees begin, then their end. */
  | {
      readonly kind: 'place';
      readonly offsets: TreeSize;
      readonly shards: readonly ForestProgress[];
    };
/** Nodes and words of each tree. */
type TreeSizes = readonly TreeSize[];
/** State of a worker that grows trees; it is allocated with the first tree. */
type Grower = {
  readonly job: number;
  readonly counts: number;
  /** Address of the unshuffled columns. */
  readonly columns: number;
  readonly room: TreeBuffer;
};
type State = { grower: Grower | undefined };

/** Cells that a kernel processes between two calls of `poll`. They take a few milliseconds. */
const budget = 2_000_000;
/** Memory budget for the trees that a worker grows in one phase, assuming worst-case tree sizes. */
const phaseBudgetBytes = 64 * 2 ** 20;
/** Maximum size of a forest. */
const maxForestSize: TreeSize = { nodes: 40_000_000, words: 80_000_000 };

/** Largest possible numbers of nodes and words of a tree. */
function largestTree({ data, options }: Sizing): TreeSize {
  const { rows } = data as Samples;
  const { depth, hasSets, several } = options;
  const { outputs } = countOutputs({ data, options });
  const leaves = depth === 0 ? rows : Math.min(rows, 2 ** Math.min(depth, 30));
  const maxWords = several === undefined ? 3 * rows : leaves + 2 * several.count * rows;
  const mixtures = outputs === 0 ? 0 : Math.min(maxWords, leaves * (1 + 2 * outputs));
  return {
    nodes: 2 * leaves,
    words: mixtures + (hasSets ? 8 * leaves : 0) + 16,
  };
}

/** Number of trees that a worker grows in a phase. */
function treesPerPhase(setup: Setup<GrowOptions>, growers: number): number {
  const bytes = countTreeBytes(largestTree(setup));
  const fair = Math.ceil(setup.options.trees / (growers * phasesMin));
  return Math.max(1, Math.min(Math.floor(phaseBudgetBytes / bytes), fair));
}

/** Largest possible size of the whole forest. */
export function largestForest(setup: Sizing) {
  const { trees, first } = setup.options;
  const tree = largestTree(setup);
  return {
    trees,
    nodes: Math.min(trees * tree.nodes + (first?.nodes ?? 0), maxForestSize.nodes),
    words: Math.min(trees * tree.words + (first?.words ?? 0), maxForestSize.words),
  };
}

/** Capacity of the whole forest, in nodes and words. */
const forestSize = (setup: Pick<Setup<GrowOptions>, 'data' | 'options'>): TreeSize =>
  fitForestSize(setup.options.room.forest, largestTree(setup), largestForest(setup));

/** The part of the budgeted forest's capacity that falls to some trees. */
function shareOfForest({ data, options }: Setup<GrowOptions>, trees: number): TreeSize {
  const { nodes, words } = forestSize({ data, options: { ...options, trees: options.room.trees } });
  const share = trees / options.room.trees;
  return { nodes: Math.ceil(share * nodes), words: Math.ceil(share * words) };
}

/** Writes the fields of assembly/trees/job.ts, in their order, and allocates the worker's memory for `trees` trees. */
function createGrower(ctx: PushContext<GrowOptions, State>, trees: number): Grower {
  const { arena, data, options } = ctx;
  const { rows } = data as Samples;
  const { bins, kinds, cuts, directory, weights, columns, tries, depth, minLeaf, several } =
    options;
  const { classes: K, outputs } = countOutputs(ctx);
  const allocate = (bytes: number) => arena.allocate(bytes + 16);
  const list = () => allocate(rows * 4);
  const order = allocate(columns.length * 4);
  const unshuffled = allocate(columns.length * 4);
  arena.i32.set(Int32Array.from(columns), unshuffled / 4);
  const job = allocate(256);
  arena.wipe(job, 256);
  arena.i32.set(
    [
      rows,
      columns.length,
      K,
      tries,
      depth === 0 ? -1 : depth,
      bins,
      kinds,
      cuts,
      directory,
      weights,
      list(),
      list(),
      list(),
      allocate(rows * 12),
      allocate(64 * 16),
      0,
      order,
      allocate(Math.max(12_288, 1024 * K)),
      allocate(rows),
      list(),
      allocate(outputs * 8),
      allocate(outputs * 8),
    ],
    job / 4,
  );
  arena.f32[job / 4 + 27] = minLeaf;
  arena.i32[job / 4 + 35] = options.minSplit ?? 0;
  writeAddress(arena, job + 168, several?.place ?? 0);
  arena.i32[job / 4 + 43] = several?.count ?? 0;
  if (options.hasSets) {
    writeAddress(arena, job + 164, allocate((data as Samples).columns * 256));
  }
  initSparseFields(ctx, job);
  return {
    job,
    counts: list(),
    columns: unshuffled,
    room: createTreeBuffer(
      arena,
      { tree: largestTree(ctx), expected: shareOfForest(ctx, trees) },
      outputs,
    ),
  };
}

/** For sparse rows: builds a column-major copy of the entries, and writes the job's fields from STARTS on. */
function initSparseFields(
  { arena, kernels, options, data }: PushContext<GrowOptions, State>,
  job: number,
) {
  const { sparse } = options;
  if (sparse === undefined) return;
  const { rows, columns, nonzeros } = data as Samples;
  const { starts, entries, usual: zeroBins } = sparse;
  const allocate = (bytes: number) => arena.allocate(bytes + 16);
  const [columnStarts, columnRows, columnBins] = [
    allocate(4 * (columns + 2)),
    allocate(4 * nonzeros),
    allocate(nonzeros),
  ];
  kernels.sparse_turn(rows, starts, entries, columns, columnStarts, columnRows, columnBins);
  const tallies = allocate(8 * columns);
  arena.wipe(tallies, 8 * columns);
  for (const column of options.columns) arena.u8[tallies + 8 * column + 6] = 1;
  arena.i32.set(
    [
      starts,
      entries,
      zeroBins,
      columnStarts,
      columnRows,
      columnBins,
      allocate(4 * rows),
      0,
      tallies,
      allocate(4 * columns),
      allocate(4 * nonzeros),
    ],
    job / 4 + 44,
  );
}

/** Grows tree `tree` after the worker's earlier trees in memory; returns its numbers of nodes and words. */
function growTree(ctx: PushContext<GrowOptions, State>, grower: Grower, tree: number): TreeSize {
  const { arena, kernels, seed, options } = ctx;
  const { job, counts, room } = grower;
  const { i32 } = arena;
  const bytes = bagBytes((ctx.data as Samples).rows);
  const bag = ctx.buffer('bags') + tree * bytes;
  arena.wipe(bag, bytes);
  let grown: TreeSize = { nodes: 0, words: 0 };
  const cells = () => {
    const next = room.cells(grown);
    i32.set(room.addresses(), job / 4 + 22);
    return Math.min(budget, next);
  };
  let cellBudget = cells();
  const prng = createPrng(seed, tree);
  i32.set([prng.uint32(), prng.uint32()], job / 4 + 28);
  // Restores the order of the columns, which the previous tree has shuffled: a tree must depend on its number alone.
  arena.copy(readAddress(arena, job + 64), grower.columns, 4 * options.columns.length);
  const { bootstrap, groupBags } = options;
  const ends = groupBags ? fillGroupBag(arena, groupBags, { tree, bag }) : (bootstrap?.ends ?? 0);
  const classSeed = options.ranksByTopClass ? 0 : prng.uint32();
  kernels.forest_begin(job, counts, bag, ends, bootstrap?.count ?? groupBags?.rows ?? 0, classSeed);
  for (;;) {
    const open = kernels.forest_grow(job, cellBudget);
    grown = { nodes: i32[job / 4 + 25]!, words: i32[job / 4 + 26]! };
    ctx.poll();
    if (open === 0) break;
    cellBudget = cells();
  }
  room.commit(grown);
  return grown;
}

/** Copies the worker's trees to their place in the forest. */
function copyTrees(ctx: PushContext<GrowOptions, State>, { room }: Grower, behind: TreeSize): void {
  for (const { part, at, bytes } of room.take()) {
    const from = countItems(behind, part) * itemBytes[part];
    ctx.arena.copy(ctx.buffer(part) + from, at, bytes);
  }
}

/** Gives every host the trees of a phase, and their bags. */
function gatherTrees(
  ctx: PushContext<GrowOptions, State>,
  shards: readonly ForestProgress[],
): void {
  if (ctx.hosts.length === 1) return;
  for (const name of [...treeParts, 'bags'] as const) {
    const ends = shards.map((progress) => forestBytes(ctx, progress)[name]!);
    ctx.allGather({ at: ctx.buffer(name) + ends[0]!, shards: ends.map((end) => end - ends[0]!) });
  }
}

/** Distributes trees to the workers that grow them: the first workers of each host. */
function* assignTrees(ctx: Setup<GrowOptions>, done: number): Generator<Work> {
  const { trees, room } = ctx.options;
  const countGrowers = ({ first, last }: Range, host: number) =>
    Math.min(last - first, room.growers[host] ?? 1);
  const growers = ctx.hosts.reduce((sum, workers, host) => sum + countGrowers(workers, host), 0);
  const count = Math.min(trees - done, growers * treesPerPhase(ctx, growers));
  let grower = 0;
  for (const [host, workers] of ctx.hosts.entries()) {
    for (let worker = workers.first; worker < workers.last; worker++) {
      const isGrower = worker - workers.first < countGrowers(workers, host);
      const { first, last } = isGrower
        ? splitRange(count, growers, grower++)
        : { first: 0, last: 0 };
      yield { kind: 'grow', first: done + first, last: done + last };
    }
  }
}

function throwTooLarge({ nodes }: TreeSize): never {
  const rule = `the trees are too large: there is room for ${nodes} nodes`;
  throw new SystemError(
    'ERR_LIMIT',
    `${rule}; use fewer --n-estimators, a --max-depth or a larger --min-samples-leaf`,
  );
}

type Ctx = ScheduleContext<GrowOptions, StepState<Work, TreeSizes>>;
/** Size of the forest so far. */
type ForestProgress = { trees: number; nodes: number; words: number };

/** Bytes of the forest so far in each buffer. */
const forestBytes = (
  { data }: Pick<Ctx, 'data'>,
  done: ForestProgress,
): Readonly<Record<string, number>> => ({
  ...Object.fromEntries(treeParts.map((part) => [part, countItems(done, part) * itemBytes[part]])),
  starts: (done.trees + 1) * 8,
  bags: done.trees * bagBytes((data as Samples).rows),
});

/** Records the next tree's node and word offsets in `starts`. */
function writeTreeStart(
  { arena, buffer }: Ctx,
  capacity: TreeSize,
  { trees, nodes, words }: ForestProgress,
): void {
  if (nodes > capacity.nodes || words > capacity.words) throwTooLarge(capacity);
  arena.i32.set([nodes, words], buffer('starts') / 4 + 2 * trees);
}

/** In a warm start, copies the trees of the earlier model. */
function beginForest(ctx: Ctx, capacity: TreeSize): ForestProgress {
  const { first } = ctx.options;
  const done = { trees: first?.trees ?? 0, nodes: first?.nodes ?? 0, words: first?.words ?? 0 };
  writeTreeStart(ctx, capacity, done);
  if (first === undefined) return done;
  const { bags = 0, ...treeBytes } = forestBytes(ctx, done);
  for (const [name, bytes] of Object.entries(treeBytes)) {
    ctx.arena.copy(ctx.buffer(name), first.at[name]!, bytes);
  }
  // The training rows of these trees are unknown. Mark every row as in the bag, so out-of-bag scores skip them.
  ctx.arena.u8.fill(255, ctx.buffer('bags'), ctx.buffer('bags') + bags);
  for (const [name, bytes] of Object.entries(forestBytes(ctx, done))) ctx.share(name, 0, bytes);
  return done;
}

/** Lets each worker grow some trees. Returns true if the forest is complete. */
function* growPhase(
  ctx: Ctx,
  capacity: TreeSize,
  done: ForestProgress,
): ScheduleSteps<Work, TreeSizes, boolean> {
  if (done.trees >= ctx.options.trees || (done.trees > 0 && ctx.ending)) return true;
  const grown = yield [...assignTrees(ctx, done.trees)];
  const starts = grown.map((list) => {
    const start = { ...done };
    for (const { nodes, words } of list) {
      done.trees += 1;
      done.nodes += nodes;
      done.words += words;
      writeTreeStart(ctx, capacity, done);
    }
    return start;
  });
  const shards = [...ctx.hosts.map(({ first }) => starts[first]!), { ...done }];
  yield starts.map((offsets): Work => ({ kind: 'place', offsets, shards }));
  ctx.report({ pass: done.trees, passes: ctx.options.trees, nodes: done.nodes });
  return false;
}

export const forestGrow = defineProgram({
  name: 'forest-grow',
  canStopEarly: true,
  tables: () => [],
  buffers(setup: Setup<GrowOptions>) {
    const { trees } = setup.options;
    const capacity = forestSize(setup);
    return [
      { name: 'bags', bytes: trees * bagBytes((setup.data as Samples).rows) },
      ...treeParts.map((part) => ({
        name: part,
        bytes: countItems(capacity, part) * itemBytes[part],
      })),
      { name: 'starts', bytes: (trees + 1) * 8 },
      { name: 'results', bytes: 24 },
    ];
  },
  start: (): State => ({ grower: undefined }),
  push(ctx: PushContext<GrowOptions, State>, work: Work): TreeSizes {
    if (work.kind === 'place') {
      if (ctx.state.grower) copyTrees(ctx, ctx.state.grower, work.offsets);
      gatherTrees(ctx, work.shards);
      return [];
    }
    const grown: TreeSize[] = [];
    for (let tree = work.first; tree < work.last; tree++) {
      ctx.state.grower ??= createGrower(ctx, work.last - work.first);
      grown.push(growTree(ctx, ctx.state.grower, tree));
    }
    return grown;
  },
  ...stepwise<GrowOptions, Work, TreeSizes>(function* (ctx) {
    const capacity = forestSize(ctx);
    const done = yield* walkPasses<GrowOptions, Work, TreeSizes, ForestProgress>(ctx, {
      // oxlint-disable-next-line require-yield -- no worker has to do with it
      *begin() {
        return beginForest(ctx, capacity);
      },
      pass: (state) => growPhase(ctx, capacity, state),
      checkpoint: (state) => forestBytes(ctx, state),
    });
    ctx.arena.f64.set([done.trees, done.nodes, done.words], ctx.buffer('results') / 8);
    ctx.share('starts', 0, forestBytes(ctx, done)['starts']!);
    ctx.share('results', 0, 24);
  }),
});
