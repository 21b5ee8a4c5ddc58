// The partitions of the lasso's solver: their columns, in memory or in a file, and their vectors over the rows.
import { splitRange } from '../../../../base/ranges.ts';
import { readAddress, readInteger } from '../../../../engine/memory/address.ts';
import { hostOfWorker, hostParts } from '../../../core/parallel/phases.ts';
import { viewRecord } from '../../../core/solver/buffers.ts';
import { describeRowPieces, registerPieces } from '../../../core/solver/row-pieces.ts';
import { defineState } from '../../../core/solver/solver.ts';
import { fileUnitBytes, type Columns } from '../../shared/column-file.ts';
import { writeToSpill } from '#node/models/linear/shared/column-file';
import { buildColumns, readChunks } from '../../shared/columns.ts';
import {
  addressEntryBytes,
  writeColumnAddresses,
  writeDiskColumnAddresses,
} from '../../shared/gram.ts';
import { getDiskColumnState } from './disk-columns.ts';
import { lassoSolver, sumCells, type Driver, type Worker } from './layout.ts';
import { Places } from '../../../../engine/memory/bindings/linear/gram.ts';
import { viewStruct } from '../../../../engine/memory/struct.ts';

/** The partitions of this worker's host, and its index among the workers there that get tasks. */
export function describeHost(ctx: Worker) {
  const rank = hostOfWorker(ctx, ctx.worker);
  const { first, last } = ctx.hosts[rank]!;
  const workers = ctx.hosts.length > 1 ? last - first : Math.min(ctx.workers, ctx.partitions);
  return { host: hostParts(ctx, ctx.partitions, rank), index: ctx.worker - first, workers };
}

/** Address of a partition's entry in the table of column addresses. */
export const locateAddresses = ({ buffers }: Driver | Worker, partition: number): number =>
  buffers.addresses.byteOffset + partition * addressEntryBytes;

export function readPartitionColumns(ctx: Worker, partition: number): Columns {
  const {
    arena,
    data: { spill, columns, storage },
  } = ctx;
  const entry = viewStruct(arena, Places, locateAddresses(ctx, partition));
  const [rows, length] = [entry.get('rows'), entry.get('stride')];
  const unit = spill === undefined ? 1 : fileUnitBytes;
  const addresses = {
    place: entry.get('place'),
    starts: entry.get('starts'),
    entries: entry.get('entries') * unit,
    x: entry.get('x') * unit,
  };
  const dense = storage !== 'csr';
  const nonzeros = dense ? rows * columns : readInteger(arena, addresses.starts + 4 * columns);
  const inMemory = { rows, columns, nonzeros, dense, length, addresses };
  return spill ? { ...inMemory, file: { spill, room: getDiskColumnState(ctx).buffer } } : inMemory;
}

const getViews = defineState(({ buffers, data, partitions }: Worker) =>
  Array.from({ length: partitions }, (_, p) => {
    const { first, last } = splitRange(data.rows, partitions, p);
    const view = (vector: Float64Array) =>
      vector.subarray(first - data.first + 4 * p, last - data.first + 4 * (p + 1));
    const sums = viewRecord(buffers.sums, p, sumCells);
    return {
      first,
      rows: last - first,
      sums,
      y: view(buffers.labels),
      mask: view(buffers.mask),
      v: view(buffers.v),
      z: view(buffers.z),
    };
  }),
);

/** A partition's sums, and its padded vectors over the rows. */
export const viewRows = (ctx: Worker, partition: number) => getViews(ctx)[partition]!;

/** The residuals in a checkpoint, with their padding. */
export const describeResiduals = (ctx: Driver) =>
  describeRowPieces(ctx, { v: (rows) => 8 * (rows + 4) });

/** Address of a partition's row weights; 0 if all are 1. */
export const maskAddress = ({ arena, buffers }: Worker, partition: number): number =>
  readAddress(arena, buffers.masks.byteOffset + 4 * partition);

function buildPartition(ctx: Worker, p: number): void {
  const {
    arena,
    data: { spill },
  } = ctx;
  const disk = spill && getDiskColumnState(ctx);
  const { y, v, rows } = viewRows(ctx, p);
  registerPieces(ctx, p, { v });
  y.fill(0, rows);
  // Labels are copied on the way, which saves a pass over a file.
  function* readWithLabels() {
    for (const chunk of readChunks(ctx, ctx.partition(p))) {
      const [count, first, directory] = chunk;
      ctx.kernels.targets_widen(count, directory, y.subarray(first).byteOffset);
      yield chunk;
    }
  }
  const columns = buildColumns(ctx, ctx.data, {
    rows,
    chunks: { [Symbol.iterator]: readWithLabels },
    allocateEntries: (bytes) => disk?.buffer.entries ?? arena.allocate(bytes),
  });
  if (disk === undefined) return writeColumnAddresses(arena, columns, locateAddresses(ctx, p));
  const unit = disk.units.get(p)!;
  const bytes = columns.dense ? 4 * columns.length * columns.columns : 8 * columns.nonzeros;
  writeToSpill(ctx, spill!, {
    fileOffset: unit * fileUnitBytes,
    address: disk.buffer.entries,
    bytes,
  });
  writeDiskColumnAddresses(arena, columns, unit, locateAddresses(ctx, p));
}

/** Builds the columns and labels. For spilled data only the loaders have the memory for that. */
export const buildPartitions = lassoSolver.workerTask('build', {}, (ctx, own) => {
  const { loaders } = ctx.shape;
  const { host, index } = describeHost(ctx);
  if (loaders === 0) for (let p = own.first; p < own.last; p++) buildPartition(ctx, p);
  else if (index < loaders)
    for (let p = host.first + index; p < host.last; p += loaders) buildPartition(ctx, p);
});
