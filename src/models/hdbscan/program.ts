// The minimum spanning tree of mutual reachability, by Borůvka's algorithm, and the clusters that follow from it. In a
// round, every component takes its shortest edge to another one (assembly/models/span-forest.ts):
//
//   offer    the edges of the neighbour lists, and those of earlier searches
//   search   a sample of the rows that could have a shorter edge, and then those that still could
//   merge    along the shortest edges
//
// An approximate tree searches only when the lists have no more edges, and only from the sample and the rows it finds.
// A row's search does not depend on other rows of the same step, so the tree is the same on any number of threads.
import type { Range } from '../../base/ranges.ts';
import { treeWorkBytes } from '../../engine/memory/bindings/models/near-tree.ts';
import { LINK_ENTRIES, SpanningForest } from '../../engine/memory/bindings/models/span-link.ts';
import { spanCellBytes } from '../../engine/memory/bindings/models/span-tree.ts';
import { viewStruct } from '../../engine/memory/struct.ts';
import { f32, f64, i32, toAddresses, u8 } from '../core/solver/buffers.ts';
import type { Chunk } from '../core/solver/partition.ts';
import { defineState, Solver, type SolverSetup, type TaskSteps } from '../core/solver/solver.ts';
import type { NeighbourLists } from '../neighbours/graph.ts';
import { metricCodes } from '../neighbours/metric.ts';
import {
  countChunkRows,
  createScanner,
  maxTreeColumns,
  type PointSet,
} from '../neighbours/scan.ts';
import { condenseTree, sortEdges } from './hierarchy.ts';
import { labelRows, type SelectionOptions } from './selection.ts';

const treeArrays = ['cores', 'ends', 'heights', 'lengths'] as const;

/** The rows are the points. */
type TreeOptions = PointSet & {
  readonly lists: NeighbourLists;
  readonly isExact: boolean;
  readonly minSamples: number;
  readonly minClusterSize: number;
  readonly alpha: number;
  readonly selection: SelectionOptions;
  /** Addresses of a tree that has been grown already (sweep.ts). */
  readonly grown?: Readonly<Record<(typeof treeArrays)[number], number>>;
};

/** A k-d tree may have a leaf for this many rows, which leaves room for uneven splits. */
const rowsPerLeaf = 4;
/** Rows of a kernel call that reads their lists, and of one that searches the k-d tree. */
const callRows = { lists: 4096, tree: 256 } as const;

const solver = new Solver({
  name: 'hdbscan-tree',
  shape: ({ data, options }: SolverSetup<TreeOptions>) => ({
    rows: data.rows,
    d: data.columns,
    leaves:
      data.columns <= maxTreeColumns && !options.listed ? Math.ceil(data.rows / rowsPerLeaf) : 0,
    chunkRows: Math.min(data.rows, countChunkRows(data, options, LINK_ENTRIES)),
  }),
  buffers: ({ rows, d, leaves }) => ({
    forest: u8(SpanningForest.bytes),
    cores: f32(rows),
    components: i32(rows),
    bounds: f64(rows),
    targets: i32(rows),
    areOuter: u8(rows),
    keys: f64(rows),
    pairs: f64(rows),
    counts: i32(rows),
    ends: i32(2 * (rows - 1)),
    heights: f32(rows - 1),
    lengths: f32(rows - 1),
    /** The rows of the next search. */
    open: i32(rows),
    tree: u8(leaves && treeWorkBytes(leaves, d, rows)),
    cells: u8(2 * leaves * spanCellBytes(d)),
    labels: i32(rows),
    strengths: f32(rows),
    births: f32(rows >> 1),
    deaths: f32(rows >> 1),
    /** The number of clusters, or −1 if distances have overflowed. */
    clusters: i32(1),
  }),
});
type Driver = typeof solver.Driver;

function forEachCall(
  ctx: { poll(): void },
  items: Range,
  size: number,
  call: (part: Range) => void,
) {
  for (let first = items.first; first < items.last; first += size) {
    ctx.poll();
    call({ first, last: Math.min(items.last, first + size) });
  }
}

const startRows = solver.parallelFor('start', ({ kernels, buffers, options }, { first, last }) =>
  kernels.span_start(buffers.forest.byteOffset, first, last, options.minSamples),
);

const offerEdges = solver.parallelFor('offer', (ctx, rows, isNaming: boolean) =>
  forEachCall(ctx, rows, callRows.lists, ({ first, last }) =>
    ctx.kernels.span_offer(ctx.buffers.forest.byteOffset, first, last, Number(isNaming)),
  ),
);

const getTreeWork = defineState(({ arena, shape }: typeof solver.Worker) => ({
  work: arena.allocate(treeWorkBytes(0, shape.d, 0)),
  link: arena.allocate(8 * LINK_ENTRIES),
}));

const searchTree = solver.parallelFor('search tree', (ctx, items) => {
  const { forest, open, tree, cells } = toAddresses(ctx.buffers);
  const { work, link } = getTreeWork(ctx);
  forEachCall(ctx, items, callRows.tree, ({ first, last }) =>
    ctx.kernels.span_search_tree(forest, last - first, open + 4 * first, tree, cells, work, link),
  );
});

const getScanner = defineState((ctx: typeof solver.Worker) => ({
  ...createScanner(ctx, { rows: ctx.shape.chunkRows, k: LINK_ENTRIES }),
  directory: ctx.arena.allocate(16 * ctx.shape.chunkRows),
}));

const scanPoints = solver.parallelFor('scan', (ctx, items) => {
  const { arena, kernels, buffers } = ctx;
  const { lists: links, scan, directory } = getScanner(ctx);
  forEachCall(ctx, items, ctx.shape.chunkRows, ({ first, last }) => {
    const rows = buffers.open.subarray(first, last);
    let chunk: Chunk | undefined;
    rows.forEach((row, i) => {
      const copyEntry = (one: Chunk) => arena.copy(directory + 16 * i, (chunk = one).directory, 16);
      ctx.partition(0).scan(copyEntry, { first: row, last: row + 1 });
    });
    kernels.span_open_links(buffers.forest.byteOffset, rows.length, rows.byteOffset, links);
    scan({ ...chunk!, directory, count: rows.length }, {});
    kernels.span_close_links(rows.length, rows.byteOffset, links);
  });
});

/** Searches the shortest edges of the first `count` open rows, and offers them. */
function* searchRows(ctx: Driver, count: number): TaskSteps<void> {
  const { forest, open } = toAddresses(ctx.buffers);
  yield* (ctx.shape.leaves > 0 ? searchTree : scanPoints)(ctx, count);
  ctx.kernels.span_offer_links(forest, count, open);
}

/** Replaces the first `count` open rows by those that they have found, unless these know their own shortest edges. */
function listTargets({ buffers: { open, targets, components } }: Driver, count: number): number {
  const hasEdge = (row: number) =>
    (components[targets[row]!] ?? components[row]) !== components[row];
  const found = new Set(open.subarray(0, count).map((row) => targets[row]!));
  const rows = [...found].filter((row) => row >= 0 && !hasEdge(row));
  open.set(rows);
  return rows.length;
}

function* searchShorterEdges(ctx: Driver, isExact: boolean): TaskSteps<void> {
  const { kernels, shape } = ctx;
  const { forest, open, tree, cells } = toAddresses(ctx.buffers);
  let count = kernels.span_list_open(forest, 1, open);
  if (count === 0) return;
  if (shape.leaves > 0) kernels.span_label_tree(forest, tree, cells);
  yield* searchRows(ctx, count);
  if (isExact) yield* searchRows(ctx, kernels.span_list_open(forest, 0, open));
  else while ((count = listTargets(ctx, count)) > 0) yield* searchRows(ctx, count);
}

function* startForest(ctx: Driver): TaskSteps<void> {
  const { arena, kernels, options, shape } = ctx;
  const { forest, tree, cells, ...at } = toAddresses(ctx.buffers);
  const { cores, components, bounds, targets, areOuter, keys, pairs, counts } = at;
  const view = viewStruct(arena, SpanningForest, forest);
  view.set({ ...options.lists, metric: metricCodes[options.metric], alpha: options.alpha });
  view.set({ cores, components, bounds, targets, areOuter, keys, pairs, counts, largest: -1 });
  view.set({ edges: 0, ends: at.ends, heights: at.heights, lengths: at.lengths });
  yield* startRows(ctx, shape.rows);
  if (shape.leaves > 0)
    kernels.span_build_tree(forest, shape.leaves, shape.d, options.points, tree, cells);
}

/** Returns false if a component has no edge, because its distances from all others overflow. */
function* growTree(ctx: Driver): TaskSteps<boolean> {
  const { rows, leaves } = ctx.shape;
  // The k-d tree makes all searches cheap.
  const isExact = ctx.options.isExact || leaves > 0;
  for (let edges = 0, isSearching = isExact; edges < rows - 1;) {
    yield* offerEdges(ctx, rows, false);
    if (isSearching) yield* searchShorterEdges(ctx, isExact);
    yield* offerEdges(ctx, rows, true);
    const before = edges;
    edges = ctx.kernels.span_merge(ctx.buffers.forest.byteOffset);
    if (edges > before) continue;
    if (isSearching) return false;
    isSearching = true;
  }
  return true;
}

export const hdbscanTree = solver.program([], function* (ctx) {
  const { buffers, options } = ctx;
  buffers.clusters[0] = -1;
  if (options.grown === undefined) {
    yield* startForest(ctx);
    if (!(yield* growTree(ctx))) return;
  } else {
    for (const name of treeArrays)
      ctx.arena.copy(buffers[name].byteOffset, options.grown[name], buffers[name].byteLength);
  }
  sortEdges(buffers, buffers.lengths);
  if (buffers.heights.at(-1) === Infinity) return;
  ctx.poll();
  const hierarchy = condenseTree(buffers, options.minClusterSize);
  const { births, deaths } = labelRows(hierarchy, options.selection, buffers);
  buffers.births.set(births);
  buffers.deaths.set(deaths);
  buffers.clusters[0] = births.length;
});
