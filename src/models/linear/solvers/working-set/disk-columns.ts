// Column access for data that is spilled to a file. Some workers append a column-major copy to the file, and all
// workers read the columns that they need. For Gram matrices, a few whole partitions are loaded at a time.
import { minBy } from '../../../../base/lists.ts';
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import type { Context, Setup } from '../../../../engine/program/program.ts';
import { align } from '../../../../engine/memory/address.ts';
import {
  allocateColumnBuffer,
  estimatePartitionBytes,
  planColumnFile,
  columnBufferBytes,
  type ColumnBuffer,
} from '../../shared/column-file.ts';
import { maxReadBytes } from '../../shared/columns.ts';
import { byRowBytes } from '../../shared/gram.ts';
import { defineState } from '../../../core/solver/solver.ts';

/** A worker's memory for columns in a file. */
type DiskColumnState = {
  readonly buffer: ColumnBuffer;
  /** Address of a row-major copy of a partition's entries. */
  readonly byRow: number;
  /** File offset of each of this host's partitions, in units of `fileUnitBytes`. */
  readonly units: ReadonlyMap<number, number>;
};

type Sizes = Pick<Samples, 'rows' | 'columns' | 'nonzeros' | 'storage'>;

/** Limit of the memory for all partitions that are loaded at once. A single partition may exceed it. */
const maxResidentBytes = 2 ** 30;
/** Largest number of columns in one read; a working set never has more. */
const maxReadColumns = 1 << 16;

/** Number of workers of a host that have memory for a whole partition. */
export function countLoaders(
  data: Sizes,
  { partitions, hosts }: Pick<Setup<unknown>, 'partitions' | 'hosts'>,
): number {
  const workers = Math.min(
    partitions,
    minBy(hosts, ({ first, last }) => last - first),
  );
  const capacity = Math.floor(maxResidentBytes / (2 * estimatePartitionBytes(data, partitions)));
  return Math.max(1, Math.min(workers, capacity));
}

const countBufferColumns = ({ columns }: Sizes) => Math.min(columns, maxReadColumns);

/** Bytes that a worker needs to read a partition's columns in chunks. A single column may be longer than a chunk. */
function chunkBufferBytes({ rows, storage }: Sizes, partitions: number): number {
  const longest = (storage === 'csr' ? 8 : 4) * align(Math.ceil(rows / partitions), 4);
  return Math.max(maxReadBytes, longest);
}

export const estimateColumnFileBytes = (data: Sizes): number => estimatePartitionBytes(data, 1);

/** Total bytes that all workers need for spilled columns, including the per-column metadata. */
export function estimateDiskColumnBytes(
  data: Sizes,
  setup: Pick<Setup<unknown>, 'partitions' | 'hosts' | 'workers'>,
): number {
  const { partitions, workers } = setup;
  const { storage, columns, rows } = data;
  const loaders = countLoaders(data, setup);
  const partitionSize = estimatePartitionBytes(data, partitions);
  const bufferBytes = (bytes: number) =>
    columnBufferBytes({ columns: countBufferColumns(data), bytes }, columns);
  const chunk = Math.min(partitionSize, chunkBufferBytes(data, partitions));
  const isSparse = storage === 'csr';
  const byRow = isSparse ? byRowBytes({ rows: rows / partitions, entries: partitionSize }) : 0;
  const indexBytes = isSparse ? 12 * columns * partitions : 0;
  return (
    loaders * (bufferBytes(partitionSize) + byRow) +
    (workers - loaders) * bufferBytes(chunk) +
    indexBytes
  );
}

function createDiskColumnState(
  ctx: Omit<Context<unknown>, 'buffer'> & { readonly data: Samples; readonly worker: number },
): DiskColumnState {
  const { data, worker, partitions, hosts } = ctx;
  const { units, bytes } = planColumnFile(ctx, data, partitions);
  const { first = 0 } = hosts.find((host) => host.first <= worker && worker < host.last) ?? {};
  const isLoader = worker - first < countLoaders(data, ctx);
  const chunk = Math.min(bytes, chunkBufferBytes(data, partitions));
  const bufferSize = { columns: countBufferColumns(data), bytes: isLoader ? bytes : chunk };
  const rows = Math.ceil(data.rows / partitions);
  const isNeeded = isLoader && data.storage === 'csr';
  return {
    buffer: allocateColumnBuffer(ctx, bufferSize, data.columns),
    byRow: isNeeded ? ctx.arena.allocate(byRowBytes({ rows, entries: bytes })) : 0,
    units,
  };
}

export const getDiskColumnState = defineState(createDiskColumnState);
