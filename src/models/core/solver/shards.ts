// The memory of feature vectors (feature-vectors.ts): whole on the driver, or a shard for each partition.
import { lowerBound } from '../../../base/lists.ts';
import type { Range } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { viewArray } from '../../../engine/memory/arrays.ts';
import type { PushContext } from '../../../engine/program/program.ts';
import { rangeItems } from '../parallel/phases.ts';
import { f64 } from './buffers.ts';
import type { Partition } from './partition.ts';
import { findUsedColumns, localizeColumns, type ColumnContext } from './local-columns.ts';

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

export function requestPattern(ctx: Worker, partitions: Range) {
  const { columns: length, width } = ctx.shape;
  const used = rangeItems(partitions).map((index) => findUsedColumns(ctx, ctx.partition(index)));
  const indices = used.map(({ positions }) => positions);
  return { used, pattern: ctx.createSparsePattern({ length, indices, width, spare: 1 }) };
}

/** `input` and `term` cover the `d` columns of a partition's rows, and the intercepts. */
export function openShards<Name extends string>(
  ctx: Worker,
  { pattern, used }: ReturnType<typeof requestPattern>,
  names: readonly Name[],
) {
  const { arena, shape } = ctx;
  const parts = pattern.parts.map((part, i) => {
    const { partition, used: d, owned: columns, ...addresses } = part;
    const rows = localizeColumns(ctx, ctx.partition(partition), { used: used[i]!, part });
    const bytes = names.length * (columns + 1) * shape.width * 8;
    const ids = viewArray(arena, 'i32', { at: addresses.ownedIndices, length: columns });
    const shard = createShard(ctx, names, {
      at: ctx.pieces('shards').make(partition, bytes),
      columns,
      ids,
    });
    const view = (at: number) => viewArray(arena, 'f64', { at, length: (d + 1) * shape.width });
    return { rows, shard, d, input: view(addresses.values), term: view(addresses.terms) };
  });
  return { pattern, used, parts };
}
export type WorkerShards<Name extends string> = ReturnType<typeof openShards<Name>>;

/** Approximate bytes of the shards on one of `hosts`. */
export function estimateShardBytes(
  { columns, nonzeros }: Samples,
  {
    vectors,
    width,
    partitions,
    hosts,
  }: Readonly<Record<'vectors' | 'width' | 'partitions' | 'hosts', number>>,
): number {
  const cells = Math.ceil(partitions / hosts) * columns;
  const used = Math.min(nonzeros, cells);
  return (
    Math.ceil(columns / hosts) * (vectors * width * 8 + 4) + cells / 8 + used * (4 + width * 24)
  );
}
