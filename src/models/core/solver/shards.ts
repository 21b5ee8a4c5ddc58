// The memory of feature vectors (feature-vectors.ts): whole on the driver, or a shard for each partition.
import { lowerBound, maxBy, upTo } from '../../../base/lists.ts';
import type { Range } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { allocateCleared } from '../../../engine/memory/arena.ts';
import { viewArray } from '../../../engine/memory/arrays.ts';
import type { PushContext } from '../../../engine/program/program.ts';
import { f64 } from './buffers.ts';
import type { Partition } from './partition.ts';
import {
  chooseNodes,
  countStackLevels,
  localColumnBytes,
  maxColumnSpread,
} from './column-nodes.ts';
import { localizeColumns, type ColumnContext } from './local-columns.ts';

export type VectorShape = {
  readonly columns: number;
  readonly width: number;
  /** Only sparse rows can have sharded vectors. */
  readonly isSharded: boolean;
  /** From `withUndoLog`. */
  readonly undoLog: number;
};

export const listVectorBuffers = ({ columns, width, isSharded }: VectorShape, vectors: number) => ({
  vectors: f64(vectors * ((isSharded ? 0 : columns) + 1) * width),
});
export type VectorBuffers = ReturnType<typeof listVectorBuffers>;

/** A checkpoint saves `shards` without their features, so another rule for owners needs another name. */
export const shardPieces = ['shards'] as const;

/** The vectors over some features. Those of the driver end with the intercepts. */
export type Shard<Name extends string> = Readonly<Record<Name, Float64Array>> & {
  readonly columns: number;
  readonly width: number;
  /** Values without the intercepts. */
  readonly cells: number;
  /** The features' columns in the data, ascending; null on the driver. */
  readonly ids: Int32Array | null;
  /** Scratch for kernels: `width` values, and `width` + 2. */
  readonly operands: Float64Array;
  readonly results: Float64Array;
};

type Worker = ColumnContext &
  Pick<PushContext<unknown, unknown>, 'createSparsePattern' | 'pieces'> & {
    readonly shape: VectorShape;
    partition(index: number): Partition<unknown>;
  };

export function createShard<Name extends string>(
  { arena, shape: { width } }: Pick<Worker, 'arena' | 'shape'>,
  names: readonly Name[],
  { at, columns, ids }: Pick<Shard<never>, 'columns' | 'ids'> & { readonly at: number },
): Shard<Name> {
  const cells = columns * width;
  const view = (length: number, from = arena.allocate(length * 8)) =>
    viewArray(arena, 'f64', { at: from, length });
  const vectors = names.map((name, i) => [
    name,
    view(ids ? cells : cells + width, at + i * (cells + width) * 8),
  ]);
  const named = Object.fromEntries(vectors) as Record<Name, Float64Array>;
  return { ...named, columns, width, cells, ids, operands: view(width), results: view(width + 2) };
}

/** The positions in a shard of the features in a range of columns. */
export function locateColumns({ ids, columns }: Shard<never>, { first, last }: Range): Range {
  const locate = (column: number) => (ids ? lowerBound(ids, column) : Math.min(column, columns));
  return { first: locate(first), last: locate(last) };
}

/** Sums that a node takes in one visit of its rows. Each needs a stack, so rows in memory are rather visited twice. */
const countStacks = ({ spill }: Samples): number => (spill ? 2 : 1);

export function requestPattern(ctx: Worker, partitions: Range) {
  const { columns: length, width } = ctx.shape;
  const nodes = chooseNodes(ctx, partitions, countStacks(ctx.data));
  const indices = nodes.map(({ used }) => used.positions);
  return { nodes, pattern: ctx.createSparsePattern({ length, indices, nodes, width, spare: 1 }) };
}

/** `input`, `term` and the vectors of `stack` cover the `d` columns of a node's rows, and the intercepts. */
export function openShards<Name extends string>(
  ctx: Worker,
  { pattern, nodes }: ReturnType<typeof requestPattern>,
  names: readonly Name[],
) {
  const [{ arena, shape }, stacks] = [ctx, countStacks(ctx.data)];
  const countCells = (columns: number) => (columns + 1) * shape.width;
  const countStackCells = (node: (typeof nodes)[number]) =>
    stacks * countStackLevels(node) * countCells(node.used.positions.count);
  const stackAt = allocateCleared(arena, 8 * Math.max(0, maxBy(nodes.map(countStackCells))));
  const locals = nodes.map((node) => {
    const { used: d, values, terms } = pattern.parts[node.first - nodes[0]!.first]!;
    const view = (at: number) => viewArray(arena, 'f64', { at, length: countCells(d) });
    const stack = upTo(countStackLevels(node)).map((level) =>
      upTo(stacks).map((i) => view(stackAt + 8 * (level * stacks + i) * countCells(d))),
    );
    const rows = localizeColumns(ctx, { ...node, terms });
    return { node, rows, d, input: view(values), term: view(terms), stack };
  });
  const shards = pattern.parts.map(({ partition, owned: columns, ownedIndices }) => {
    const at = ctx.pieces('shards').make(partition, names.length * countCells(columns) * 8);
    const ids = viewArray(arena, 'i32', { at: ownedIndices, length: columns });
    return createShard(ctx, names, { at, columns, ids });
  });
  return { pattern, nodes, locals, shards };
}
export type WorkerShards<Name extends string> = ReturnType<typeof openShards<Name>>;

/** Approximate bytes of the shards on one of `hosts`. */
export function estimateShardBytes(
  { columns, nonzeros }: Samples,
  sizes: Readonly<Record<'vectors' | 'width' | 'partitions' | 'hosts' | 'threads', number>>,
): number {
  const { vectors, width, hosts, threads } = sizes;
  const partitions = Math.ceil(sizes.partitions / hosts);
  // Partitions that use most columns share vectors, and a small node with its stack takes up to three times their bytes.
  const locals = Math.min(partitions, Math.max(partitions / maxColumnSpread, 3 * threads));
  const used = Math.min(nonzeros, locals * columns);
  return (
    Math.ceil(columns / hosts) * (vectors * width * 8 + 4) +
    (partitions * columns) / 2 +
    used * (localColumnBytes + (width - 1) * 24)
  );
}
