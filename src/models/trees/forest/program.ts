// Grows a forest: every host has all rows, and every worker grows trees of its own. A tree depends on the data, the
// seed and its number alone.
//
//   worker    grows tree after tree in its own memory (assembly/trees/forest.ts)
//   schedule  assigns each tree its offset in the forest, in tree order
//   worker    copies them there; in the end the schedule shares all trees with the hosts
import { SystemError } from '../../../base/errors.ts';
import { createPrng } from '../../../base/prng.ts';
import { rangeOf, type Range } from '../../../base/ranges.ts';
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
import type { Stepping } from '../../core/parallel/phases.ts';
import type { Binned } from '../bins.ts';
import { bagBytes } from '../score.ts';
import type { FirstTrees } from '../table.ts';
import type { Draws } from './draws.ts';
import type { SeveralTargets } from './several.ts';
import {
  countOf,
  fitting,
  openRoom,
  parts,
  sizes,
  type Budget,
  type Count,
  type Room,
} from './room.ts';

export type GrowOptions = Binned & {
  /** Number of trees of the finished forest. */
  readonly trees: number;
  readonly depth: number;
  readonly minLeaf: number;
  readonly tries: number;
  /** True if splits may be sets of categories. */
  readonly hasSets: boolean;
  /** Columns that splits choose from. */
  readonly columns: readonly number[];
  readonly first: FirstTrees | undefined;
  readonly room: Budget;
  /** How rows are drawn, if they have weights. */
  readonly draws: Draws | undefined;
  /** Set if the forest predicts several targets instead of one label. */
  readonly several: SeveralTargets | undefined;
};

/** `classes`: number of classes over all targets. `outputs`: length of a leaf's list of numbers or class shares. */
function outputsOf({ data, options }: Pick<Setup<GrowOptions>, 'data' | 'options'>) {
  const { several } = options;
  if (several === undefined) {
    const { length } = (data as Samples).classes;
    return { classes: length, outputs: length };
  }
  return { classes: several.areNumbers ? 0 : several.outputs, outputs: several.outputs };
}

type Work =
  | ({ readonly kind: 'grow' } & Range)
  /** Copies the worker's trees into the forest, at the node and word offsets in `behind`. */
  | { readonly kind: 'place'; readonly behind: Count };
/** Nodes and words of each tree. */
type Grown = readonly Count[];
/** State of a worker that grows trees; it is allocated with the first tree. */
type Growing = { readonly job: number; readonly counts: number; readonly room: Room };
type State = { growing: Growing | undefined };

/** Cells that a kernel processes between two calls of `poll`. They take a few milliseconds. */
const budget = 2_000_000;
/** Memory budget for the trees that a worker grows in one phase, assuming worst-case tree sizes. */
const roomBytes = 64 * 2 ** 20;
/** Maximum size of a forest. */
const forestMost: Count = { nodes: 40_000_000, words: 80_000_000 };
/** A forest is grown in at least this many phases, because training can stop early only between phases. */
const phasesMin = 8;

/** Largest possible numbers of nodes and words of a tree. */
function largestTree({ data, options }: Pick<Setup<GrowOptions>, 'data' | 'options'>): Count {
  const { rows } = data as Samples;
  const { depth, hasSets, several } = options;
  const { outputs } = outputsOf({ data, options });
  const leaves = depth === 0 ? rows : Math.min(rows, 2 ** Math.min(depth, 30));
  const most = several === undefined ? 3 * rows : leaves + 2 * several.count * rows;
  const mixtures = outputs === 0 ? 0 : Math.min(most, leaves * (1 + 2 * outputs));
  return {
    nodes: 2 * leaves,
    words: mixtures + (hasSets ? 8 * leaves : 0) + 16,
  };
}

/** Number of trees that a worker grows in a phase. */
function treesAtOnce(setup: Setup<GrowOptions>, growers: number): number {
  const { nodes, words } = largestTree(setup);
  const bytes = nodes * (sizes.nodes + sizes.notes) + words * sizes.words;
  const fair = Math.ceil(setup.options.trees / (growers * phasesMin));
  return Math.max(1, Math.min(Math.floor(roomBytes / bytes), fair));
}

/** Capacity of the whole forest, in nodes and words. */
function forestSize(setup: Setup<GrowOptions>): Count {
  const { trees, first, room } = setup.options;
  const tree = largestTree(setup);
  return fitting(room.forest, tree, {
    nodes: Math.min(trees * tree.nodes + (first?.nodes ?? 0), forestMost.nodes),
    words: Math.min(trees * tree.words + (first?.words ?? 0), forestMost.words),
  });
}

/** Writes the fields of assembly/trees/job.ts, in their order, and allocates the worker's memory. */
function openJob(ctx: PushContext<GrowOptions, State>): Growing {
  const { arena, data, options } = ctx;
  const { rows } = data as Samples;
  const { bins, kinds, cuts, directory, weights, columns, tries, depth, minLeaf, several } =
    options;
  const { classes: K, outputs } = outputsOf(ctx);
  const room = (bytes: number) => arena.allocate(bytes + 16);
  const list = () => room(rows * 4);
  const order = room(columns.length * 4);
  arena.i32.set(columns, order / 4);
  const job = room(256);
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
      room(rows * 12),
      room(64 * 16),
      0,
      order,
      room(Math.max(12_288, 1024 * K)),
      room(rows),
      list(),
      room(outputs * 8),
      room(outputs * 8),
    ],
    job / 4,
  );
  arena.f32[job / 4 + 27] = minLeaf;
  writeAddress(arena, job + 168, several?.place ?? 0);
  arena.i32[job / 4 + 43] = several?.count ?? 0;
  if (options.hasSets) {
    writeAddress(arena, job + 164, room((data as Samples).columns * 256));
  }
  openListed(ctx, job);
  return { job, counts: list(), room: openRoom(arena, largestTree(ctx), outputs) };
}

/** For sparse rows: builds a column-major copy of the entries, and writes the job's fields from STARTS on. */
function openListed(
  { arena, kernels, options, data }: PushContext<GrowOptions, State>,
  job: number,
) {
  const { sparse } = options;
  if (sparse === undefined) return;
  const { rows, columns, nonzeros } = data as Samples;
  const { starts, entries, usual } = sparse;
  const room = (bytes: number) => arena.allocate(bytes + 16);
  const [columnStarts, columnRows, columnBins] = [
    room(4 * (columns + 2)),
    room(4 * nonzeros),
    room(nonzeros),
  ];
  kernels.sparse_turn(rows, starts, entries, columns, columnStarts, columnRows, columnBins);
  const tallies = room(8 * columns);
  arena.wipe(tallies, 8 * columns);
  for (const column of options.columns) arena.u8[tallies + 8 * column + 6] = 1;
  arena.i32.set(
    [
      starts,
      entries,
      usual,
      columnStarts,
      columnRows,
      columnBins,
      room(4 * rows),
      0,
      tallies,
      room(4 * columns),
      room(4 * nonzeros),
    ],
    job / 4 + 44,
  );
}

/** Grows tree `tree` after the worker's earlier trees in memory; returns its numbers of nodes and words. */
function growTree(ctx: PushContext<GrowOptions, State>, growing: Growing, tree: number): Count {
  const { arena, kernels, seed, options } = ctx;
  const { job, counts, room } = growing;
  const { i32 } = arena;
  const bytes = bagBytes((ctx.data as Samples).rows);
  const bag = ctx.buffer('bags') + tree * bytes;
  arena.wipe(bag, bytes);
  let grown: Count = { nodes: 0, words: 0 };
  const cells = () => {
    const next = room.cells(grown);
    i32.set(room.places(), job / 4 + 22);
    return Math.min(budget, next);
  };
  let most = cells();
  const prng = createPrng(seed, tree);
  i32.set([prng.uint32(), prng.uint32()], job / 4 + 28);
  // Restores the order of the columns, which the previous tree has shuffled: a tree must depend on its number alone.
  i32.set(options.columns, readAddress(arena, job + 64) / 4);
  const { ends, count } = options.draws ?? { ends: 0, count: 0 };
  kernels.forest_begin(job, counts, bag, ends, count);
  for (;;) {
    const open = kernels.forest_grow(job, most);
    grown = { nodes: i32[job / 4 + 25]!, words: i32[job / 4 + 26]! };
    ctx.poll();
    if (open === 0) break;
    most = cells();
  }
  room.keep(grown);
  ctx.share('bags', tree * bytes, bytes);
  return grown;
}

/** Copies the worker's trees to their place in the forest. */
function placeTrees(ctx: PushContext<GrowOptions, State>, { room }: Growing, behind: Count): void {
  for (const { part, at, bytes } of room.take()) {
    const from = countOf(behind, part) * sizes[part];
    ctx.arena.copy(ctx.buffer(part) + from, at, bytes);
    ctx.share(part, from, bytes);
  }
}

/** Distributes trees to the workers that grow them: the first workers of each host. */
function* worksFor(ctx: Setup<GrowOptions>, done: number): Generator<Work> {
  const { trees, room } = ctx.options;
  const growersOf = ({ first, last }: Range, host: number) =>
    Math.min(last - first, room.growers[host] ?? 1);
  const growers = ctx.hosts.reduce((sum, own, host) => sum + growersOf(own, host), 0);
  const count = Math.min(trees - done, growers * treesAtOnce(ctx, growers));
  let grower = 0;
  for (const [host, own] of ctx.hosts.entries()) {
    for (let worker = own.first; worker < own.last; worker++) {
      const isGrower = worker - own.first < growersOf(own, host);
      const { first, last } = isGrower ? rangeOf(count, growers, grower++) : { first: 0, last: 0 };
      yield { kind: 'grow', first: done + first, last: done + last };
    }
  }
}

function tooLarge({ nodes }: Count): never {
  const rule = `the trees are too large: there is room for ${nodes} nodes`;
  throw new SystemError(
    'ERR_LIMIT',
    `${rule}; use fewer --trees, a --depth or a larger --min-leaf`,
  );
}

type Ctx = ScheduleContext<GrowOptions, StepState<Work, Grown>>;
/** Size of the forest so far. */
type Done = { trees: number; nodes: number; words: number };

/** Bytes of the forest so far in each buffer. */
const bytesOf = ({ data }: Pick<Ctx, 'data'>, done: Done) => ({
  ...Object.fromEntries(parts.map((part) => [part, countOf(done, part) * sizes[part]])),
  starts: (done.trees + 1) * 8,
  bags: done.trees * bagBytes((data as Samples).rows),
});

/** Records the next tree's node and word offsets in `starts`. */
function mark({ arena, buffer }: Ctx, most: Count, { trees, nodes, words }: Done): void {
  if (nodes > most.nodes || words > most.words) tooLarge(most);
  arena.i32.set([nodes, words], buffer('starts') / 4 + 2 * trees);
}

/** In a warm start, copies the trees of the earlier model. */
function beginForest(ctx: Ctx, most: Count): Done {
  const { first } = ctx.options;
  const done = { trees: first?.trees ?? 0, nodes: first?.nodes ?? 0, words: first?.words ?? 0 };
  mark(ctx, most, done);
  if (first === undefined) return done;
  const { bags, ...known } = bytesOf(ctx, done);
  for (const [name, bytes] of Object.entries(known)) {
    ctx.arena.copy(ctx.buffer(name), first.at[name]!, bytes);
  }
  // The training rows of these trees are unknown. Mark every row as in the bag, so out-of-bag scores skip them.
  ctx.arena.u8.fill(255, ctx.buffer('bags'), ctx.buffer('bags') + bags);
  return done;
}

/** Lets each worker grow some trees. Returns true if the forest is complete. */
function* growSome(ctx: Ctx, most: Count, done: Done): Stepping<Work, Grown, boolean> {
  if (done.trees >= ctx.options.trees || (done.trees > 0 && ctx.ending)) return true;
  const grown = yield [...worksFor(ctx, done.trees)];
  yield grown.map((list): Work => {
    const behind = { nodes: done.nodes, words: done.words };
    for (const { nodes, words } of list) {
      done.trees += 1;
      done.nodes += nodes;
      done.words += words;
      mark(ctx, most, done);
    }
    return { kind: 'place', behind };
  });
  ctx.report({ pass: done.trees, nodes: done.nodes });
  return false;
}

export const forestGrow = defineProgram({
  name: 'forest-grow',
  endsEarly: true,
  tables: () => [],
  buffers(setup: Setup<GrowOptions>) {
    const { trees } = setup.options;
    const most = forestSize(setup);
    return [
      { name: 'bags', bytes: trees * bagBytes((setup.data as Samples).rows) },
      ...parts.map((part) => ({ name: part, bytes: countOf(most, part) * sizes[part] })),
      { name: 'starts', bytes: (trees + 1) * 8 },
      { name: 'results', bytes: 24 },
    ];
  },
  start: (): State => ({ growing: undefined }),
  push(ctx: PushContext<GrowOptions, State>, work: Work): Grown {
    if (work.kind === 'place') {
      if (ctx.state.growing) placeTrees(ctx, ctx.state.growing, work.behind);
      return [];
    }
    const grown: Count[] = [];
    for (let tree = work.first; tree < work.last; tree++) {
      grown.push(growTree(ctx, (ctx.state.growing ??= openJob(ctx)), tree));
    }
    return grown;
  },
  ...stepwise<GrowOptions, Work, Grown>(function* (ctx) {
    const most = forestSize(ctx);
    const done = yield* walkPasses<GrowOptions, Work, Grown, Done>(ctx, {
      // oxlint-disable-next-line require-yield -- no worker has to do with it
      *begin() {
        return beginForest(ctx, most);
      },
      pass: (state) => growSome(ctx, most, state),
      keeps: (state) => bytesOf(ctx, state),
    });
    ctx.arena.f64.set([done.trees, done.nodes, done.words], ctx.buffer('results') / 8);
    for (const [name, bytes] of Object.entries(bytesOf(ctx, done))) ctx.share(name, 0, bytes);
    ctx.share('results', 0, 24);
  }),
});
