// Grows a forest: every host has all binned rows or the samples of its trees, and every worker grows trees of its own.
// A tree depends on the data, the seed and its number alone.
//
//   worker    grows tree after tree in its own memory (assembly/trees/forest.ts)
//   schedule  assigns each tree its offset in the forest, in tree order
//   worker    copies them there, and the hosts all-gather them
import { SystemError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import { splitRange, type Range } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { ForestJob, histogramBytes } from '../../../engine/memory/bindings/trees/job.ts';
import { SplitRows } from '../../../engine/memory/bindings/trees/prune.ts';
import { ColumnTally } from '../../../engine/memory/bindings/trees/sparse-split.ts';
import {
  allocateStruct,
  viewStruct,
  type FieldValues,
  type StructView,
} from '../../../engine/memory/struct.ts';
import { withReplicableSchedule } from '../../../engine/program/internals.ts';
import { walkPasses } from '../../../engine/program/passes.ts';
import type { Setup } from '../../../engine/program/program.ts';
import type { StepState } from '../../../engine/program/steps.ts';
import type { ScheduleSteps } from '../../core/parallel/phases.ts';
import { f64, u8 } from '../../core/solver/buffers.ts';
import {
  defineTypedProgram,
  toParts,
  type TypedPushContext,
  type TypedScheduleContext,
} from '../../core/solver/typed-program.ts';
import { bagBytes } from '../score.ts';
import type { WarmStartTrees } from '../table.ts';
import { copyFirstTrees, treeBuffers, viewTrees, writeTreeStart } from '../tree-buffers.ts';
import { drawSample, seedTree, type GatheredSamples, type Sampling } from './draws.ts';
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

export type GrowOptions = Sampling & {
  /** Number of trees of the finished forest. */
  readonly trees: number;
  readonly maxDepth: number;
  readonly minWeight: number;
  /** With class weights, which are at this address: the minimum of a leaf's weight without them. */
  readonly leafSize?: Readonly<Record<'classWeights' | 'minSize', number>>;
  readonly minWeightFraction: number | undefined;
  readonly minSplit: number | undefined;
  readonly maxLeaves: number | undefined;
  readonly minDecrease: number | undefined;
  readonly ccpAlpha: number | undefined;
  /** For numbers, it selects the Poisson deviance. */
  readonly isEntropy: boolean;
  readonly isRandom: boolean;
  readonly maxFeatures: number;
  /** How categories are ranked: see assembly/trees/job.ts. */
  readonly ranking: Readonly<Record<'minCategoryWeight' | 'scoringRounds', number>>;
  /** See `keepExactValues`. */
  readonly values: number;
  /** True if splits may be sets of categories. */
  readonly hasSets: boolean;
  /** Columns that splits choose from. */
  readonly columns: readonly number[];
  readonly first: WarmStartTrees | undefined;
  /** True if the trees `first` were grown on samples of these same rows. */
  readonly hasSameRows: boolean;
  readonly room: ForestBudget;
  /** If set, the binned rows are only this host's. */
  readonly gathered?: GatheredSamples | undefined;
  /** Set if the forest predicts several targets instead of one label. */
  readonly several: MultiTarget | undefined;
};

type Sizing = Pick<
  Setup<Omit<GrowOptions, 'room' | 'maxFeatures' | 'minWeight'>>,
  'data' | 'options'
>;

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
  readonly job: StructView<typeof ForestJob>;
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
  const { maxDepth, hasSets, several, maxLeaves } = options;
  const { outputs } = countOutputs({ data, options });
  const leaves = Math.min(rows, 2 ** Math.min(maxDepth || 30, 30), maxLeaves ?? rows);
  // Best first, a leaf may have had a split too.
  const sets = hasSets ? (maxLeaves ? 2 : 1) * leaves : 0;
  const maxWords = several === undefined ? 3 * rows : leaves + 2 * several.count * rows;
  const mixtures = outputs === 0 ? 0 : Math.min(maxWords, leaves * (1 + 2 * outputs));
  return {
    nodes: 2 * leaves,
    words: mixtures + 8 * sets + 16,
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

function forestBuffers(setup: Setup<GrowOptions>) {
  const { trees, gathered } = setup.options;
  return {
    bags: u8(gathered?.restoresBags === false ? 0 : trees * bagBytes((setup.data as Samples).rows)),
    ...treeBuffers({ ...forestSize(setup), trees }),
    /** The forest's trees, nodes and words. */
    results: f64(3),
  };
}
type Buffers = ReturnType<typeof forestBuffers>;
type Worker = TypedPushContext<GrowOptions, State, Buffers>;

/** The part of the budgeted forest's capacity that falls to some trees. */
function shareOfForest({ data, options }: Setup<GrowOptions>, trees: number): TreeSize {
  const { nodes, words } = forestSize({ data, options: { ...options, trees: options.room.trees } });
  const share = trees / options.room.trees;
  return { nodes: Math.ceil(share * nodes), words: Math.ceil(share * words) };
}

/** The job's fields that decide which splits a tree takes. */
function describeLimits({ arena, options }: Worker, rows: number): FieldValues<typeof ForestJob> {
  const {
    maxFeatures,
    maxDepth,
    minWeight,
    minSplit = 0,
    minDecrease = 0,
    isEntropy,
    isRandom,
  } = options;
  const { ccpAlpha = 0 } = options;
  const maxLeaves = Math.min(options.maxLeaves ?? 0, rows);
  return {
    maxFeatures,
    depth: maxDepth === 0 ? -1 : maxDepth,
    minWeight,
    ...(options.leafSize && { ...options.leafSize, leftSizes: arena.allocate(256 * 8) }),
    minWeightFraction: options.minWeightFraction ?? 0,
    minSplit,
    minDecrease,
    isEntropy,
    isRandom,
    maxLeaves,
    queue: maxLeaves && arena.allocate(16 * maxLeaves),
    ccpAlpha,
    splits: ccpAlpha && arena.allocate(SplitRows.bytes * rows),
  };
}

/** Creates the kernels' job, and allocates the worker's memory for `trees` trees. */
function createGrower(ctx: Worker, trees: number): Grower {
  const { arena, data, options } = ctx;
  const rows = options.gathered ? options.draws : (data as Samples).rows;
  const { bins, kinds, cuts, labels, weights, columns, several } = options;
  const { classes: K, outputs } = countOutputs(ctx);
  const allocate = (bytes: number) => arena.allocate(bytes + 16);
  const list = () => allocate(rows * 4);
  const order = allocate(columns.length * 4);
  const unshuffled = allocate(columns.length * 4);
  arena.i32.set(Int32Array.from(columns), unshuffled / 4);
  const at = allocateStruct(arena, ForestJob, {
    rows,
    columns: columns.length,
    classes: K,
    ...describeLimits(ctx, rows),
    bins,
    kinds,
    cuts,
    labels,
    weights,
    treeRows: list(),
    treeTargets: list(),
    treeWeights: list(),
    spare: allocate(rows * 12),
    stack: allocate(64 * 16),
    order,
    cells: allocate(histogramBytes(K)),
    codes: allocate(rows),
    sorted: list(),
    left: allocate(outputs * 8),
    totals: allocate(outputs * 8),
    targets: several?.place ?? 0,
    targetCount: several?.count ?? 0,
    ranks: options.hasSets ? allocate((data as Samples).columns * 256) : 0,
    ...options.ranking,
    values: options.values,
    ...describeSparseRows(ctx),
  });
  const job = viewStruct(arena, ForestJob, at);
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

/** For sparse rows: builds a column-major copy of the entries, and returns the job's fields for them. */
function describeSparseRows({
  arena,
  kernels,
  options,
  data,
}: Worker): FieldValues<typeof ForestJob> {
  const { sparse } = options;
  if (sparse === undefined) return {};
  const { rows, columns, nonzeros } = data as Samples;
  const { starts, entries, usual: zeroBins } = sparse;
  const allocate = (bytes: number) => arena.allocate(bytes + 16);
  const [columnStarts, columnRows, columnBins] = [
    allocate(4 * (columns + 2)),
    allocate(4 * nonzeros),
    allocate(nonzeros),
  ];
  kernels.sparse_turn(rows, starts, entries, columns, columnStarts, columnRows, columnBins);
  const tallies = allocate(ColumnTally.bytes * columns);
  arena.wipe(tallies, ColumnTally.bytes * columns);
  for (const column of options.columns)
    arena.u8[tallies + ColumnTally.bytes * column + ColumnTally.fields.isUsable.offset] = 1;
  return {
    starts,
    entries,
    zeroBins,
    columnStarts,
    columnRows,
    columnBins,
    positions: allocate(4 * rows),
    tallies,
    varying: allocate(4 * columns),
    listed: allocate(4 * nonzeros),
  };
}

/** Draws a tree's rows, or points the job to those that were gathered. */
function openSample(ctx: Worker, { job, counts }: Grower, tree: number) {
  const [{ arena, seed, buffers }, { gathered }] = [ctx, ctx.options];
  const random = job.at + ForestJob.fields.randomLow.offset;
  if (gathered === undefined)
    return {
      counts,
      prng: drawSample(ctx, { tree, bags: buffers.bags.byteOffset, random, counts }),
    };
  const prng = seedTree(arena, { seed, tree, random });
  const { counts: drawn, ...fields } = gathered.samples[tree]!;
  job.set(fields);
  return { counts: drawn, prng };
}

/** Grows tree `tree` after the worker's earlier trees in memory; returns its numbers of nodes and words. */
function growTree(ctx: Worker, grower: Grower, tree: number): TreeSize {
  const { arena, kernels, options } = ctx;
  const { job, room } = grower;
  let grown: TreeSize = { nodes: 0, words: 0 };
  const cells = () => {
    const next = room.cells(grown);
    const [nodes = 0, nodeStats = 0, words = 0] = room.addresses();
    job.set({ nodes, nodeStats, words });
    return Math.min(budget, next);
  };
  let cellBudget = cells();
  const { prng, counts } = openSample(ctx, grower, tree);
  // Restores the order of the columns, which the previous tree has shuffled: a tree must depend on its number alone.
  arena.copy(job.get('order'), grower.columns, 4 * options.columns.length);
  kernels.forest_begin(job.at, counts, prng.uint32());
  for (;;) {
    const open = kernels.forest_grow(job.at, cellBudget);
    grown = { nodes: job.get('nodeCount'), words: job.get('wordCount') };
    ctx.poll();
    if (open === 0) break;
    cellBudget = cells();
  }
  room.commit(grown);
  return grown;
}

/** Copies the worker's trees to their place in the forest. */
function copyTrees(ctx: Worker, { room }: Grower, behind: TreeSize): void {
  for (const { part, at, bytes } of room.take()) {
    const from = countItems(behind, part) * itemBytes[part];
    ctx.arena.copy(ctx.buffers[part].byteOffset + from, at, bytes);
  }
}

/** Gives every host the trees of a phase, and their bags. */
function gatherTrees(ctx: Worker, shards: readonly ForestProgress[]): void {
  if (ctx.hosts.length === 1) return;
  const views = shards.map((progress) => viewForest(ctx, progress));
  for (const name of ctx.options.gathered ? treeParts : ([...treeParts, 'bags'] as const)) {
    const ends = views.map((view) => view[name].byteLength);
    ctx.allGather({
      at: ctx.buffers[name].byteOffset + ends[0]!,
      shards: ends.map((end) => end - ends[0]!),
    });
  }
}

/** Distributes trees to the workers that grow them: the first workers of each host. */
function* assignTrees(ctx: Setup<GrowOptions>, done: number): Generator<Work> {
  const { trees, room, gathered } = ctx.options;
  const countGrowers = ({ first, last }: Range, host: number) =>
    Math.min(last - first, room.growers[host] ?? 1);
  const growers = ctx.hosts.reduce((sum, workers, host) => sum + countGrowers(workers, host), 0);
  const count = Math.min(trees - done, growers * treesPerPhase(ctx, growers));
  let [grower, end] = [0, done];
  for (const [host, workers] of ctx.hosts.entries()) {
    const [start, own] = [end, countGrowers(workers, host)];
    grower += own;
    if (gathered) while (gathered.owners[end] === host) end++;
    else end = done + splitRange(count, growers, grower - 1).last;
    for (let i = 0; i < workers.last - workers.first; i++) {
      const { first, last } = i < own ? splitRange(end - start, own, i) : { first: 0, last: 0 };
      yield { kind: 'grow', first: start + first, last: start + last };
    }
  }
}

function throwTooLarge({ nodes }: TreeSize): never {
  const rule = `the trees are too large: there is room for ${nodes} nodes`;
  throw new SystemError(
    'ERR_LIMIT',
    msg`${rule}; use fewer --n-estimators, a --max-depth or a larger --min-samples-leaf`,
  );
}

type Ctx = TypedScheduleContext<GrowOptions, StepState<Work, TreeSizes>, Buffers>;
/** Size of the forest so far. */
type ForestProgress = {
  trees: number;
  nodes: number;
  words: number;
  /** Set in a checkpoint without bags. */
  lacksBags?: boolean;
};

/** The parts of the buffers that hold the forest so far. */
const viewForest = ({ data, buffers }: Pick<Ctx, 'data' | 'buffers'>, done: ForestProgress) => ({
  ...viewTrees(buffers, done),
  bags: buffers.bags.subarray(0, done.trees * bagBytes((data as Samples).rows)),
});

/** Records where the next tree begins. @throws ERR_LIMIT if the trees so far exceed the capacity */
function recordProgress({ buffers }: Ctx, capacity: TreeSize, done: ForestProgress): void {
  if (done.nodes > capacity.nodes || done.words > capacity.words) throwTooLarge(capacity);
  writeTreeStart(buffers, done);
}

/** Fills the bags of trees that this run has not grown. */
function redrawBags(ctx: Ctx, done: ForestProgress): void {
  const { arena, data, options } = ctx;
  if (options.gathered) return;
  const [random, counts] = [arena.allocate(8), arena.allocate(4 * (data as Samples).rows)];
  // Any of other rows may have been among the training rows of a warm start's trees.
  const bags = viewForest(ctx, done).bags.fill(255);
  for (let tree = options.hasSameRows ? 0 : options.first!.trees; tree < done.trees; tree++) {
    ctx.poll();
    drawSample(ctx, { tree, bags: bags.byteOffset, random, counts });
  }
  ctx.shareArray(bags);
}

/** In a warm start, copies the trees of the earlier model. */
function beginForest(ctx: Ctx, capacity: TreeSize): ForestProgress {
  const { first } = ctx.options;
  const done = { trees: first?.trees ?? 0, nodes: first?.nodes ?? 0, words: first?.words ?? 0 };
  recordProgress(ctx, capacity, done);
  if (first === undefined) return done;
  copyFirstTrees(ctx, first);
  for (const view of Object.values(viewTrees(ctx.buffers, done))) ctx.shareArray(view);
  redrawBags(ctx, done);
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
      recordProgress(ctx, capacity, done);
    }
    return start;
  });
  const shards = [...ctx.hosts.map(({ first }) => starts[first]!), { ...done }];
  yield starts.map((offsets): Work => ({ kind: 'place', offsets, shards }));
  if (ctx.options.gathered) done.lacksBags = true;
  ctx.report({ iteration: done.trees, maxIter: ctx.options.trees, nodes: done.nodes });
  return false;
}

export const forestGrow = defineTypedProgram({
  name: 'forest-grow',
  canStopEarly: true,
  ...withReplicableSchedule(() => true),
  tables: () => [],
  buffers: forestBuffers,
  start: (): State => ({ grower: undefined }),
  push(ctx: Worker, work: Work): TreeSizes {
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
  *steps(ctx: Ctx) {
    const capacity = forestSize(ctx);
    const done = yield* walkPasses<GrowOptions, Work, TreeSizes, ForestProgress>(ctx, {
      // oxlint-disable-next-line require-yield -- no worker has to do with it
      *begin() {
        return beginForest(ctx, capacity);
      },
      restored(state) {
        if (state.lacksBags) redrawBags(ctx, state);
        delete state.lacksBags;
      },
      pass: (state) => growPhase(ctx, capacity, state),
      checkpoint: (state) =>
        toParts(state.lacksBags ? viewTrees(ctx.buffers, state) : viewForest(ctx, state)),
    });
    ctx.buffers.results.set([done.trees, done.nodes, done.words]);
    ctx.shareArray(viewForest(ctx, done).starts);
    ctx.shareArray(ctx.buffers.results);
  },
});
