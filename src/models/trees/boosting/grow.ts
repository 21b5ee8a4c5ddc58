// Grows some trees of a round: splits their roots and leaves, and adds the values of the leaves to the scores. Leaves
// are split best first; all splits that are certain to be needed are made at once (tree.ts).
import type { Range } from '../../../base/ranges.ts';
import { createChildren, selectSplits, newNode, type Node, leafValue } from './tree.ts';
import { writeTree } from './forest.ts';
import type { HistogramPool } from './histograms.ts';
import type { PhaseSteps, Query, RoundParams } from './phases.ts';
import type { Schedule, Search, SplitOrder } from './phases.ts';
import { computeLeafQuantiles } from './quantiles.ts';
import { leafBounds, leafLimit, type GroupContext } from './worker-group.ts';

/** A growing tree: its index in the round, its root, and its number of nodes. */
export type Tree = { readonly k: number; readonly root: Node; nodes: number };
type SplitTask = { readonly tree: Tree; readonly node: Node };

/** Gives a node its children, and returns the order for the workers. */
function orderSplit(
  { options }: GroupContext,
  histograms: HistogramPool,
  { tree, node }: SplitTask,
): SplitOrder {
  const split = node.split!;
  const { column, bin, missingLeft, set = [] } = split;
  const id = tree.nodes;
  const children = createChildren(
    node,
    { split, id, sign: histograms.monotoneSign(column) },
    options,
  );
  const [a, b] = [children[0].sums.H, children[1].sums.H];
  const canSplitFurther = node.depth + 1 < options.depth && Math.max(a, b) >= 2 * options.minLeaf;
  // Fill only the smaller child's histogram, or both if the parent's histogram was released.
  const fills = !canSplitFurther ? 0 : node.histogram < 0 ? 3 : a <= b ? 1 : 2;
  tree.nodes += 2;
  node.children = children;
  return [tree.k, node.id, id, fills, column, bin, Number(missingLeft), ...set];
}

/** Splits nodes on all workers, and finds the next splits below them. */
function* splitNodes(
  ctx: Schedule,
  histograms: HistogramPool,
  { tasks, round }: { readonly tasks: readonly SplitTask[]; readonly round: RoundParams },
): PhaseSteps<void> {
  const splits = tasks.map((task) => orderSplit(ctx, histograms, task));
  const [searches, children, queried]: [Search[], Node[], Node[]] = [[], [], []];
  const ask = (k: number, child: Node): Query[] => {
    children.push(child);
    if (child.sums.H < 2 * ctx.options.minLeaf) return [];
    queried.push(child);
    return [[k, child.histogram, ...child.bounds, ...(child.groups ?? [])]];
  };
  tasks.forEach(({ tree: { k }, node }, i) => {
    const fills = splits[i]![3];
    if (fills === 0) return histograms.release(node);
    const [filled, sibling] = [
      node.children![fills === 2 ? 1 : 0],
      node.children![fills === 2 ? 0 : 1],
    ];
    filled.histogram = histograms.take();
    sibling.histogram = fills === 3 ? histograms.take() : node.histogram;
    node.histogram = -1;
    if (fills === 3) {
      for (const child of [filled, sibling]) searches.push([child.histogram, -1, ...ask(k, child)]);
    } else
      searches.push([filled.histogram, sibling.histogram, ...ask(k, filled), ...ask(k, sibling)]);
  });
  ctx.deferred.push({ kind: 'grow', splits });
  if (searches.length === 0) return;
  const results = yield* histograms.search(round, searches);
  queried.forEach((child, i) => (child.split = results[i]!.split));
  for (const child of children) if (child.split === undefined) histograms.release(child);
}

/** The next splits that fit into memory: each needs one more histogram, or two if the node's histogram was released. */
function selectFittingTasks(
  { options }: GroupContext,
  { free, budget }: HistogramPool,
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

function releaseAll(histograms: HistogramPool, node: Node): void {
  histograms.release(node);
  node.children?.forEach((child) => releaseAll(histograms, child));
}

/** Begins trees, and finds their first splits. A deferred phase must fill the histograms of their roots. */
export function* searchRoots(
  ctx: Schedule,
  histograms: HistogramPool,
  { trees: { first, last }, round }: { readonly trees: Range; readonly round: RoundParams },
): PhaseSteps<readonly Tree[]> {
  const bounds = leafBounds(ctx.options);
  const searches = Array.from({ length: last - first }, (_, i): Search => {
    const histogram = histograms.take();
    return [histogram, -1, [first + i, histogram, ...bounds]];
  });
  return (yield* histograms.search(round, searches)).map(({ sums, split }, i): Tree => {
    const root = newNode({ id: 0, depth: 0, sums, bounds, groups: undefined });
    root.split = split;
    root.histogram = searches[i]![0];
    return { k: first + i, root, nodes: 1 };
  });
}

type Growth = { readonly trees: readonly Tree[]; readonly round: RoundParams };

/** Splits trees until none can be split further. */
function* splitTrees(
  ctx: Schedule,
  histograms: HistogramPool,
  { trees, round }: Growth,
): PhaseSteps<void> {
  const leaves = leafLimit(ctx);
  while (true) {
    const next = trees.flatMap((tree) =>
      selectSplits(tree.root, leaves).next.map((node) => ({ tree, node })),
    );
    if (next.length === 0) break;
    const tasks = selectFittingTasks(ctx, histograms, next);
    if (tasks.length > 0) yield* splitNodes(ctx, histograms, { tasks, round });
    // No split fits into memory, so free all histograms. Workers can refill them from the rows.
    else for (const { root } of trees) releaseAll(histograms, root);
  }
  for (const { root } of trees) releaseAll(histograms, root);
}

/** Grows trees from their roots; writes the trees, and defers adding them to the scores. */
export function* growTrees(
  ctx: Schedule,
  histograms: HistogramPool,
  { trees, round }: Growth,
): PhaseSteps<void> {
  const { arena, options } = ctx;
  const leaves: (readonly [number, number, number])[] = [];
  yield* splitTrees(ctx, histograms, { trees, round });
  for (const { k, root } of trees) {
    const quantiles =
      options.loss.kind === 'quantile'
        ? yield* computeLeafQuantiles(ctx, selectSplits(root, leafLimit(ctx)).leaves, round.offset)
        : undefined;
    const values = writeTree(ctx, root, {
      k,
      prior: round.turn === 0 ? arena.f32[ctx.buffer('prior') / 4 + k]! : 0,
      leafValue: (leaf) => quantiles?.get(leaf) ?? leafValue(leaf, options.lambda),
    });
    for (const [node, value] of values) leaves.push([k, node, value]);
  }
  ctx.deferred.push({ kind: 'settle', leaves });
}

/** Fills the roots of some trees of a round whose gradients are computed, and grows the trees. */
export function* growNewTrees(
  ctx: Schedule,
  histograms: HistogramPool,
  { trees, round }: { readonly trees: Range; readonly round: RoundParams },
): PhaseSteps<void> {
  ctx.deferred.push({ kind: 'roots', trees });
  yield* growTrees(ctx, histograms, {
    trees: yield* searchRoots(ctx, histograms, { trees, round }),
    round,
  });
}
