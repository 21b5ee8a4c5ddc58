// Grows some trees of a round: splits their roots and leaves, and adds the values of the leaves to the scores. Leaves
// are split best first; all splits that are certain to be needed are made at once (tree.ts).
import {
  onEveryPartition,
  type PartitionTask,
  type ScheduleSteps,
} from '../../core/parallel/phases.ts';
import type { Range } from '../../../base/ranges.ts';
import {
  createChildren,
  sampleColumns,
  selectSplits,
  newNode,
  type Node,
  leafValue,
} from './tree.ts';
import { writeTree } from './forest.ts';
import type { HistogramPool } from './histograms.ts';
import { computeLeafQuantiles } from './quantiles.ts';
import { leafBounds, leafCells, leafLimit, taskCells, type GroupContext } from './worker-group.ts';
import type { Phase, RoundParams } from './worker.ts';

type Steps<T> = ScheduleSteps<PartitionTask<Phase>, void, T>;
/** A growing tree: its index in the round, its root, and its number of nodes. */
type Tree = { readonly k: number; readonly root: Node; nodes: number };
type SplitTask = { readonly tree: Tree; readonly node: Node };

/** Writes a split for the workers; returns a bit for each child whose histogram the workers fill. */
function writeTask(
  { arena, options }: GroupContext,
  histograms: HistogramPool,
  { tree, node }: SplitTask,
  at: number,
): number {
  const { lambda, minLeaf, depth } = options;
  const { i32 } = arena;
  const split = node.split!;
  const sign = histograms.monotoneSign(split.column);
  const children = createChildren(node, { split, id: tree.nodes, lambda, sign });
  const [a, b] = [children[0].sums.H, children[1].sums.H];
  const canSplitFurther = node.depth + 1 < depth && Math.max(a, b) >= 2 * minLeaf;
  // Fill only the smaller child's histogram, or both if the parent's histogram was released.
  const side = !canSplitFurther ? 0 : node.histogram < 0 ? 3 : a <= b ? 1 : 2;
  i32[at] = tree.k;
  i32[at + 1] = node.id;
  i32[at + 2] = tree.nodes;
  i32[at + 3] = split.column;
  i32[at + 4] = split.bin;
  i32[at + 5] = Number(split.missingLeft);
  i32[at + 6] = Number(split.set !== undefined);
  i32[at + 7] = side;
  if (split.set !== undefined) i32.set(split.set, at + 8);
  tree.nodes += 2;
  node.children = children;
  return side;
}

/** Finds the splits of a node's children. `part`: index of the first child's histogram in each worker's buffer. */
function findSplits(
  histograms: HistogramPool,
  { node, side, part }: { readonly node: Node; readonly side: number; readonly part: number },
  { turn: round, minLeaf }: { readonly turn: RoundParams; readonly minLeaf: number },
): void {
  const children = node.children!;
  const filled = children[side === 2 ? 1 : 0];
  const sibling = children[side === 2 ? 0 : 1];
  filled.histogram = histograms.take(part, node.histogram);
  sibling.histogram = side === 3 ? histograms.take(part + 1) : node.histogram;
  node.histogram = -1;
  for (const child of children) {
    if (child.sums.H >= 2 * minLeaf) {
      child.split = histograms.find(child.histogram, child, round).split;
    }
    if (child.split === undefined) histograms.release(child);
  }
}

/** Splits nodes on all workers, and finds the next splits below them. */
function* splitNodes(
  ctx: GroupContext,
  histograms: HistogramPool,
  { tasks, turn: round }: { readonly tasks: readonly SplitTask[]; readonly turn: RoundParams },
): Steps<void> {
  const at = ctx.buffer('tasks') / 4;
  const sides = tasks.map((task, i) => writeTask(ctx, histograms, task, at + i * taskCells));
  ctx.share('tasks', 0, tasks.length * taskCells * 4);
  yield* onEveryPartition<Phase>(ctx, { kind: 'grow', tasks: tasks.length });
  const params = { turn: round, minLeaf: ctx.options.minLeaf };
  let part = 0;
  tasks.forEach(({ node }, i) => {
    const side = sides[i]!;
    if (side === 0) return histograms.release(node);
    findSplits(histograms, { node, side, part }, params);
    part += side === 3 ? 2 : 1;
  });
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

/** Splits trees, starting at their roots, until none can be split further. */
function* splitTrees(
  ctx: GroupContext,
  histograms: HistogramPool,
  { trees: { first, last }, ...round }: RoundParams & { readonly trees: Range },
): Steps<readonly Tree[]> {
  const bounds = leafBounds(ctx.options);
  const trees = Array.from({ length: last - first }, (_, i): Tree => {
    const histogram = histograms.take(i);
    const choices = sampleColumns(
      ctx.options,
      ctx.seed,
      round.turn * ctx.options.outputs + first + i,
    );
    const { sums, split } = histograms.find(histogram, { bounds, choices }, round);
    const root = newNode({ id: 0, depth: 0, sums, bounds, choices });
    root.split = split;
    root.histogram = histogram;
    return { k: first + i, root, nodes: 1 };
  });
  const leaves = leafLimit(ctx);
  while (true) {
    const next = trees.flatMap((tree) =>
      selectSplits(tree.root, leaves).next.map((node) => ({ tree, node })),
    );
    if (next.length === 0) break;
    const tasks = selectFittingTasks(ctx, histograms, next);
    if (tasks.length > 0) yield* splitNodes(ctx, histograms, { tasks, turn: round });
    // No split fits into memory, so free all histograms. Workers can refill them from the rows.
    else for (const { root } of trees) releaseAll(histograms, root);
  }
  for (const { root } of trees) releaseAll(histograms, root);
  return trees;
}

/** Grows trees from roots whose histograms are filled; writes the trees, and adds them to the scores. */
export function* growTrees(
  ctx: GroupContext,
  histograms: HistogramPool,
  work: RoundParams & { readonly trees: Range },
): Steps<void> {
  const { arena, options } = ctx;
  let leaves = 0;
  for (const { k, root } of yield* splitTrees(ctx, histograms, work)) {
    const quantiles =
      options.loss.kind === 'quantile'
        ? yield* computeLeafQuantiles(ctx, selectSplits(root, leafLimit(ctx)).leaves, work.offset)
        : undefined;
    const values = writeTree(ctx, root, {
      k,
      prior: work.turn === 0 ? arena.f32[ctx.buffer('prior') / 4 + k]! : 0,
      leafValue: (leaf) => quantiles?.get(leaf) ?? leafValue(leaf, options.lambda),
    });
    for (const [node, value] of values) {
      const at = ctx.buffer('leaves') / 4 + leaves * leafCells;
      arena.i32[at] = k;
      arena.i32[at + 1] = node;
      arena.f32[at + 2] = value;
      leaves += 1;
    }
  }
  ctx.share('leaves', 0, leaves * leafCells * 4);
  yield* onEveryPartition<Phase>(ctx, { kind: 'settle', leaves });
}
