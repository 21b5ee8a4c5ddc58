// Grows the trees of a round, and adds the values of their leaves to the scores. Leaves are split best first; all splits
// that are certain to be needed are made at once (tree.ts).
//
// Every worker of the group takes these steps on its own rows, which it keeps sorted by leaf. All workers learn the same
// splits, so they build the same trees without a schedule.
import { upTo } from '../../../base/lists.ts';
import type { Range } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { orderAddress } from './fill.ts';
import { writeTree } from './forest.ts';
import type { GrowSteps, RoundParams } from './phases.ts';
import { computeLeafQuantiles } from './quantiles.ts';
import { createSplitSearch, type Search } from './search.ts';
import type { Segment } from './segments.ts';
import { createChildren, selectSplits, newNode, leafValue } from './tree.ts';
import type { Node, Split } from './tree.ts';
import { leafBounds, leafLimit, planHistograms } from './worker-group.ts';
import type { WorkerContext } from './worker.ts';

/** A growing tree: its index in the round, its root, and this worker's rows of each node, by id. */
type Tree = { readonly k: number; readonly root: Node; readonly segments: Segment[] };
type SplitTask = { readonly tree: Tree; readonly node: Node };
type Growth = { readonly trees: readonly Tree[]; readonly round: RoundParams };

type NodeSearch = Omit<Search, 'nodes'> & { readonly nodes: readonly Node[] };

export type Grower = ReturnType<typeof createGrower>;

/** `rows`: those of this worker. */
export function createGrower(ctx: WorkerContext, rows: Range) {
  const budget = planHistograms(ctx);
  return {
    ctx,
    rows,
    budget,
    /** The places in the pool of histograms that no node has. */
    free: upTo(budget.poolSize),
    signs: new Map(ctx.options.signs),
    search: createSplitSearch(ctx),
    /** Address of the categories that go left at a split. */
    set: ctx.arena.allocate(32),
  };
}

function releaseHistogram({ free }: Grower, node: Node): void {
  if (node.histogram >= 0) free.push(node.histogram);
  node.histogram = -1;
}

/** Address and row stride of a column's bins. For sparse rows, first unpacks the bins of the given rows. */
function locateBins(ctx: WorkerContext, column: number, count: number, rows: number) {
  const { width, bins, columnBins } = ctx.options;
  const isBlock = column >= (ctx.data as Samples).columns;
  const sparse = isBlock ? ctx.options.blockRows : ctx.options.sparse;
  const n = ctx.state.rows;
  if (columnBins !== 0 && !isBlock) return { bins: columnBins + column * n, stride: 1 };
  if (sparse === undefined) {
    return {
      bins: bins + Math.floor(column / width) * n * width + (column % width),
      stride: width,
    };
  }
  const { starts, entries, usual: zeroBins } = sparse;
  ctx.kernels.sparse_column(count, rows, starts, entries, column, zeroBins, ctx.state.codes);
  return { bins: ctx.state.codes, stride: 1 };
}

/** Sorts the rows of a segment by their side of a split. Returns the two sides. */
function partitionRows(grower: Grower, { k, first, last }: Segment, split: Split): Segment[] {
  const { ctx } = grower;
  const [count, rows] = [last - first, orderAddress(ctx, k, first)];
  const { bins, stride } = locateBins(ctx, split.column, count, rows);
  if (split.set !== undefined) ctx.arena.i32.set(split.set, grower.set / 4);
  const [missingLeft, set] = [Number(split.missingLeft), split.set === undefined ? 0 : grower.set];
  const { spare } = ctx.state;
  const left = ctx.kernels.boost_part(
    count,
    rows,
    bins,
    stride,
    split.bin,
    missingLeft,
    set,
    spare,
  );
  return [
    { k, first, last: first + left },
    { k, first: first + left, last },
  ];
}

/** Gives a node its children. Returns the searches for their splits. */
function splitNode(grower: Grower, { tree: { segments }, node }: SplitTask): NodeSearch[] {
  const { options } = grower.ctx;
  const split = node.split!;
  const sign = grower.signs.get(split.column) ?? 0;
  const children = createChildren(node, { split, id: segments.length, sign }, options);
  node.children = children;
  segments.push(...partitionRows(grower, segments[node.id]!, split));
  const nodes = children.filter(({ sums }) => sums.H >= 2 * options.minLeaf);
  if (node.depth + 1 >= options.depth || nodes.length === 0) {
    releaseHistogram(grower, node);
    return [];
  }
  const fill = (child: Node, parent: number, searched: readonly Node[]): NodeSearch => {
    child.histogram = grower.free.pop()!;
    return { segment: segments[child.id]!, histogram: child.histogram, parent, nodes: searched };
  };
  // Fills only the smaller child's histogram, unless the parent's histogram was released.
  if (node.histogram < 0) return nodes.map((child) => fill(child, -1, [child]));
  const smaller = children[0].sums.H <= children[1].sums.H ? 0 : 1;
  const parent = node.histogram;
  children[1 - smaller]!.histogram = parent;
  node.histogram = -1;
  return [fill(children[smaller], parent, nodes)];
}

/** Splits nodes, and finds the next splits below them. */
function* splitNodes(
  grower: Grower,
  tasks: readonly SplitTask[],
  round: RoundParams,
): GrowSteps<void> {
  const searches = tasks.flatMap((task) => splitNode(grower, task));
  if (searches.length === 0) return;
  const results = yield* grower.search(round, searches);
  searches.flatMap(({ nodes }) => nodes).forEach((node, i) => (node.split = results[i]!.split));
  for (const child of tasks.flatMap(({ node }) => node.children!)) {
    if (child.split === undefined) releaseHistogram(grower, child);
  }
}

/** The next splits that fit into memory: each needs one more histogram, or two if the node's histogram was released. */
function selectFittingTasks(
  { ctx: { options }, free, budget }: Grower,
  next: readonly SplitTask[],
): readonly SplitTask[] {
  let available = Math.min(free.length, budget.parts);
  const tasks = next.filter(({ node: { depth, histogram } }) => {
    // Children at the maximum depth are not split, and need no histogram.
    const need = depth + 1 >= options.depth ? 0 : histogram < 0 ? 2 : 1;
    if (need > available) return false;
    available -= need;
    return true;
  });
  return tasks.slice(0, budget.poolSize);
}

function releaseAll(grower: Grower, node: Node): void {
  releaseHistogram(grower, node);
  node.children?.forEach((child) => releaseAll(grower, child));
}

/** Begins some trees, and finds their first splits. */
function* beginTrees(grower: Grower, trees: Range, round: RoundParams): GrowSteps<readonly Tree[]> {
  const { ctx, free } = grower;
  const { first, last } = grower.rows;
  const bounds = leafBounds(ctx.options);
  const searches = upTo(trees.last - trees.first).map((i): Search => {
    const [k, histogram] = [trees.first + i, free.pop()!];
    ctx.kernels.boost_rows(first, last, orderAddress(ctx, k, first));
    const nodes = [{ histogram, bounds, groups: undefined }];
    return { segment: { k, first, last }, histogram, parent: -1, nodes };
  });
  return (yield* grower.search(round, searches)).map(({ sums, split }, i): Tree => {
    const { segment, histogram } = searches[i]!;
    const root = newNode({ id: 0, depth: 0, sums, bounds, groups: undefined });
    root.split = split;
    root.histogram = histogram;
    return { k: segment.k, root, segments: [segment] };
  });
}

/** Splits trees until none can be split further. */
function* splitTrees(grower: Grower, { trees, round }: Growth): GrowSteps<void> {
  const leaves = leafLimit(grower.ctx);
  while (true) {
    const next = trees.flatMap((tree) =>
      selectSplits(tree.root, leaves).next.map((node) => ({ tree, node })),
    );
    if (next.length === 0) break;
    const tasks = selectFittingTasks(grower, next);
    if (tasks.length > 0) yield* splitNodes(grower, tasks, round);
    // No split fits into memory, so free all histograms. Workers can refill them from the rows.
    else for (const { root } of trees) releaseAll(grower, root);
  }
  for (const { root } of trees) releaseAll(grower, root);
}

/** Adds the values of a tree's leaves to the scores. The group's first worker also writes the tree. */
function* finishTree(
  ctx: WorkerContext,
  { k, root, segments }: Tree,
  round: RoundParams,
): GrowSteps<void> {
  const { arena, kernels, options } = ctx;
  const { leaves } = selectSplits(root, leafLimit(ctx));
  const rows = leaves.map(({ id }) => segments[id]!);
  const fitted =
    options.loss.kind === 'quantile'
      ? yield* computeLeafQuantiles(ctx, rows, round)
      : leaves.map((leaf) => leafValue(leaf, options.lambda));
  const [values, scores] = [new Map<Node, number>(), ctx.buffer('scores')];
  rows.forEach(({ first, last }, i) => {
    const value = Math.fround(options.rate * fitted[i]!);
    values.set(leaves[i]!, value);
    kernels.boost_add(last - first, orderAddress(ctx, k, first), value, options.outputs, k, scores);
  });
  if (ctx.worker > 0) return;
  const prior = round.turn === 0 ? arena.f32[ctx.buffer('prior') / 4 + k]! : 0;
  writeTree(ctx, root, { k, prior, values });
}

/** Grows the trees [first, last) of a round whose gradients are computed, as many at once as the memory allows. */
export function* growTrees(
  grower: Grower,
  { first, last }: Range,
  round: RoundParams,
): GrowSteps<void> {
  for (let k = first; k < last; k += grower.budget.trees) {
    const batch = { first: k, last: Math.min(last, k + grower.budget.trees) };
    const trees = yield* beginTrees(grower, batch, round);
    yield* splitTrees(grower, { trees, round });
    for (const tree of trees) yield* finishTree(grower.ctx, tree, round);
  }
}
