// Vectors over the columns of wide sparse rows, sharded over the hosts by a sparse pattern
// (src/engine/collectives/sparse-operations.ts). A column belongs to one of the partitions whose rows have it. A
// partition has:
//
//   owned    all vectors, for the columns that belong to it
//   seen     one vector, for all columns of its rows; the intercept is last
//   summed   sums over its rows, in the same order
//
// A vector has one number for each column, or `width` numbers where a model has several outputs.
//
//   all-gather   owned ─▶ seen of every partition          reduce-scatter   summed of every partition ─▶ owned
import {
  sparseScratchBytes,
  type IndexList,
  type PartitionGroup,
  type SparsePattern,
} from '../../../engine/collectives/sparse-operations.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { PushContext, Setup } from '../../../engine/program/program.ts';
import type { VectorStore } from './vector-ops.ts';

/** The context of a push, whatever its program is. */
type ShardContext = Pick<
  PushContext<unknown, unknown>,
  | 'buffer'
  | 'createSparsePattern'
  | 'data'
  | 'kernels'
  | 'pieces'
  | 'poll'
  | 'sparseAllGather'
  | 'sparseReduceScatter'
>;

/** The columns of a partition's rows. */
export type ColumnShard = {
  readonly partition: number;
  readonly width: number;
  readonly own: number;
  readonly all: number;
  /** Addresses. `ids` holds the data's column index of each own column, i32, ascending. */
  readonly vectors: number;
  readonly seen: number;
  readonly summed: number;
  readonly ids: number;
};

/**
 * Name of the pieces with the vectors. A state saves them without their columns, so another rule for owners needs
 * another name: older states are then refused.
 */
export const ownedPieceName = 'owned';
const pieceNames = [ownedPieceName, 'entries', 'brought', 'chances'];
export const declareShardPieces = (partitions: number): Readonly<Record<string, number>> =>
  Object.fromEntries(pieceNames.map((name) => [name, partitions]));

/** `vectors`: the number of own vectors. */
type ShardSizes = { readonly vectors: number; readonly width: number };

/** Approximate bytes that the shards of one of `hosts` take, for rows with this many nonzeros. */
export function estimateShardBytes(
  { columns, nonzeros }: Samples,
  {
    vectors,
    width,
    partitions,
    hosts,
  }: ShardSizes & Readonly<Record<'partitions' | 'hosts', number>>,
): number {
  const usedColumns = Math.min(nonzeros, Math.ceil(partitions / hosts) * columns);
  return (
    Math.ceil(columns / hosts) * (vectors * width * 8 + 4) +
    nonzeros * 4 +
    usedColumns * width * 3 * 8
  );
}

/** Bytes of scratch for `createColumnPattern`: 2 for each column, with 16 partitions. */
export const patternScratchBytes = ({
  data,
  partitions,
}: Pick<Setup<unknown>, 'data' | 'partitions'>) =>
  sparseScratchBytes((data as Samples).columns, partitions);

/** A partition's rows: the address of their row index (assembly/data.ts), and their count. */
type Rows = { readonly partition: number; readonly directory: number; readonly count: number };

/** Rows per kernel call: about a millisecond of work. */
const chunkRows = 1 << 12;

/** Points the row index at a copy of the column indices, the piece `entries`. So the data is never modified. */
function copyEntries(ctx: ShardContext, { partition, directory, count }: Rows): IndexList {
  const { kernels } = ctx;
  const entries = kernels.directory_entries(count, directory);
  const at = ctx.pieces('entries').make(partition, entries * 4);
  for (let first = 0, out = at; first < count; first += chunkRows) {
    ctx.poll();
    const rows = Math.min(chunkRows, count - first);
    kernels.directory_gather(rows, directory + first * 16, out);
    out += kernels.directory_entries(rows, directory + first * 16) * 4;
  }
  return { at, count: entries };
}

/** Requests the pattern of a worker's partitions. From the next push on, their entries index `seen` and `summed`. */
export const createColumnPattern = (
  ctx: ShardContext,
  partitions: readonly Rows[],
  spec: Omit<ShardSizes, 'vectors'> & { groups: readonly PartitionGroup[]; scratch: number },
): SparsePattern =>
  ctx.createSparsePattern({
    length: (ctx.data as Samples).columns,
    indices: partitions.map((rows) => copyEntries(ctx, rows)),
    width: spec.width,
    spare: 1,
    groups: spec.groups,
    scratch: spec.scratch,
  });

/** Allocates the own vectors of a worker's partitions. */
export const allocateShards = (
  ctx: ShardContext,
  { parts }: SparsePattern,
  { vectors, width }: ShardSizes,
): readonly ColumnShard[] =>
  parts.map(({ partition, used, owned, ownedIndices, values, terms }) => ({
    partition,
    width,
    own: owned,
    all: used,
    ids: ownedIndices,
    vectors: ctx.pieces(ownedPieceName).make(partition, vectors * (owned + 1) * width * 8),
    seen: values,
    summed: terms,
  }));

/** The vectors of a partition's owned columns, by name. */
export function createShardStore(
  { width, own, vectors }: ColumnShard,
  names: readonly string[],
): VectorStore {
  const cells = own * width;
  const at = (vector: string) => vectors + names.indexOf(vector) * (cells + width) * 8;
  return { columns: cells, all: cells, width, at };
}
