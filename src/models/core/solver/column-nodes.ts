// With sharded vectors, rows are multiplied with local vectors over the columns that they use. Partitions grow in number
// with the rows, so vectors of their own would take tens of bytes per row. Where a worker's partitions use much the same
// columns, those of a node of the reduction tree share their vectors, and add up their terms on a stack. Sums keep their
// order, so the choice of nodes changes no result.
import { sumBy } from '../../../base/lists.ts';
import type { Range } from '../../../base/ranges.ts';
import { foldTree } from '../../../engine/collectives/reduction-tree.ts';
import type { SparseNode } from '../../../engine/collectives/sparse-operations.ts';
import { rangeItems } from '../parallel/phases.ts';
import {
  findUsedColumns,
  markColumns,
  uniteMarks,
  type ColumnContext,
  type UsedColumns,
} from './local-columns.ts';
import type { Partition } from './partition.ts';

/** A node has at most this many times the columns of its mean partition, since each of these pays for all of them. */
export const maxColumnSpread = 4;

/** Bytes of a column in local vectors: value, term, undo log, and a step of the reduction. */
export const localColumnBytes = 28;

/** Vectors on the stack, besides the node's own. */
export const countStackLevels = ({ first, last }: Range): number =>
  Math.ceil(Math.log2(last - first));

export type ColumnNode = SparseNode & { readonly used: UsedColumns };

/** The largest nodes that gain from shared vectors. `stacks`: the number of sums that are taken at once. */
export function chooseNodes(
  ctx: ColumnContext & { partition(index: number): Partition<unknown> },
  own: Range,
  stacks: number,
): readonly ColumnNode[] {
  const words = Math.ceil(ctx.data.columns / 32);
  const bitmaps = ctx.arena.allocate(4 * words * (own.last - own.first));
  const locate = ({ first, last }: Range): SparseNode => {
    return { first, last, marks: bitmaps + 4 * words * (first - own.first) };
  };
  const counts = rangeItems(own).map((first) =>
    markColumns(ctx, ctx.partition(first), locate({ first, last: first + 1 }).marks),
  );
  const shouldShare = (node: SparseNode) => {
    const apart = sumBy(counts.slice(node.first - own.first, node.last - own.first));
    const { count: united } = uniteMarks(ctx, node);
    const bytes = localColumnBytes + 8 * stacks * countStackLevels(node);
    const isDense = united * (node.last - node.first) <= maxColumnSpread * apart;
    return isDense && united * bytes <= apart * localColumnBytes;
  };
  const nodes: SparseNode[] = [];
  foldTree(ctx.partitions, own, {
    find: (range) => (shouldShare(locate(range)) ? nodes.push(locate(range)) : undefined),
    add: () => undefined,
  });
  return nodes.map((node) => ({ ...node, used: findUsedColumns(ctx, node) }));
}

type NodeSum = {
  readonly node: Range;
  /** By level, a vector for each sum. The first level gets the results. The others are 0 before and after. */
  readonly stack: readonly (readonly Float64Array[])[];
  readonly precision: 'f32' | 'f64';
};

/** Calls `fill` for each partition of a node with zeroed terms, and adds these up as a sparse reduction would. */
export function sumNode(
  { arena, kernels, partitions, poll }: ColumnContext,
  { node, stack, precision }: NodeSum,
  fill: (partition: number, terms: readonly Float64Array[]) => void,
): void {
  let height = 0;
  for (const { byteOffset, byteLength } of stack[0]!) arena.wipe(byteOffset, byteLength);
  foldTree(partitions, node, {
    find({ first, last }) {
      if (last - first > 1) return undefined;
      fill(first, stack[height]!);
      return height++;
    },
    add(left, right) {
      height -= 1;
      stack[left]!.forEach(({ length, byteOffset }, i) => {
        poll();
        const isF32 = Number(precision === 'f32');
        kernels.scatter_drain(length, isF32, stack[right]![i]!.byteOffset, byteOffset);
      });
    },
  });
}
