// The work of the lasso's solver: what its schedule asks of the workers, and how they carry it out. A worker's share
// is some partitions of the rows, or for second moments some rows of the Gram matrix. On several hosts, a phase that
// computes sums over the rows ends with an all-reduce of them.
import { splitRange, type Range } from '../../../../base/ranges.ts';
import { writeAddress } from '../../../../engine/memory/address.ts';
import { ranges } from '../../../../engine/scheduler/rotation.ts';
import type { Setup } from '../../../../engine/program/program.ts';
import {
  addColumns,
  computeColumnDots,
  computeColumnMoments,
  loadColumns,
} from '../../shared/columns.ts';
import type { ColumnList } from '../../shared/column-file.ts';
import {
  compactColumns,
  computeGramRows,
  assignGramRows,
  addressEntryBytes,
  readSlots,
  writeDiskColumnAddresses,
  writeColumnAddresses,
} from '../../shared/gram.ts';
import { call } from '../../../core/parallel/call.ts';
import { assert } from '../../../../base/assert.ts';
import { computeActiveDots, hasActiveRows, selectActiveRows } from './active-rows.ts';
import { leasedChunks, writePartition } from './disk-columns.ts';
import { buildRowIndex, partitionRows, weightsAddress } from '../../../core/parallel/rows.ts';
import {
  cell,
  readPartitionColumns,
  maskAddress,
  locateColumnSums,
  partAddress,
  survivorList,
  rowOffset,
  locateSlots,
  sumsRecordBytes,
  type Workspace,
  type VectorName,
  type Survivors,
} from './layout.ts';
import { writeFoldMask } from '../../../core/inner-splits.ts';

/** Steps that all workers carry out together. */
export type LassoPhase =
  /**
   * Sets the residuals to the labels, masks the rows of `fold` (−1: none), and sums labels and columns. With `open`,
   * builds the columns first.
   */
  | { readonly kind: 'start'; readonly fold: number; readonly open: boolean }
  /** Writes the columns into a file. */
  | { readonly kind: 'write' }
  /** Divides the sums of the columns by the total weight n, on every host. */
  | { readonly kind: 'means'; readonly n: number }
  /** Computes Σ (x − mean)² of every column. */
  | { readonly kind: 'squares' }
  /** Adds Σ changes · x + shift to the residuals r. Then computes x · r for the surviving columns, or for all. */
  | {
      readonly kind: 'gradient';
      readonly changes: number;
      readonly shift: number;
      readonly survivors: Survivors;
    }
  /** Like `gradient`, with a change for each of the first `count` survivors: the active set of quasi-newton.ts. */
  | { readonly kind: 'move'; readonly count: number; readonly shift: number }
  /** For sparse data: copies the entries of the active set by row. */
  | { readonly kind: 'select'; readonly count: number }
  | { readonly kind: 'compact'; readonly base: number; readonly count: number }
  /** `gram` computes the new slots' columns of G. For spilled data, `read` first loads a few partitions per turn. */
  | { readonly kind: 'read'; readonly base: number; readonly count: number; readonly turn: number }
  | { readonly kind: 'gram'; readonly base: number; readonly count: number; readonly turn?: number }
  /** Brings the residuals to the scheduler. */
  | { readonly kind: 'gather' };

/** A worker's partitions, and its index among the workers of its host. */
export type Assignment = {
  readonly partitions: Range;
  /** All partitions of the worker's host. */
  readonly host: Range;
  readonly index: number;
  readonly workers: number;
};

/** Work of a push: a phase of the solve, or folds that a worker solves alone. */
export type LassoWork =
  | (LassoPhase & Assignment & { readonly masked: boolean })
  | { readonly kind: 'folds'; readonly folds: readonly number[]; readonly from: number };

/** All of the work, for one worker alone. */
export function assignAll(partitions: number): Assignment {
  const all = { first: 0, last: partitions };
  return { partitions: all, host: all, index: 0, workers: 1 };
}

/** Divides the work among the workers of all hosts. */
export function assignWork({ partitions, workers, hosts }: Setup<unknown>): readonly Assignment[] {
  const activeWorkers = hosts.length > 1 ? workers : Math.min(workers, partitions);
  const shares = ranges(partitions, activeWorkers);
  return shares.map((range, worker) => {
    const { first, last } = hosts.find((host) => host.first <= worker && worker < host.last)!;
    const end = Math.min(last, activeWorkers) - 1;
    const host = { first: shares[first]?.first ?? 0, last: shares[end]?.last ?? partitions };
    return { partitions: range, host, index: worker - first, workers: end + 1 - first };
  });
}

/** Carries out one worker's share of a phase. */
export function runPhase(workspace: Workspace, phase: LassoPhase, assignment: Assignment): void {
  const { first, last } = assignment.partitions;
  const partitions = Array.from({ length: last - first }, (_, k) => first + k);
  const { columns } = workspace.shape;
  switch (phase.kind) {
    case 'write':
      return writeColumns(workspace, assignment);
    case 'start':
      for (const p of partitions) {
        if (phase.open) loadPartition(workspace, p);
        startPartition(workspace, p, phase.fold);
      }
      return reduceSums(workspace, partitions, columns);
    case 'means':
      return computeMeans(workspace, phase.n, assignment);
    case 'squares':
      for (const p of partitions) measureSquares(workspace, p);
      return reduceSums(workspace, partitions, columns);
    case 'gradient':
      for (const p of partitions) measureGradient(workspace, p, phase);
      return reduceSums(workspace, partitions, survivorList(workspace, phase.survivors).count);
    case 'select':
      for (const p of partitions) selectActiveRows(workspace, p, phase.count);
      return;
    case 'move':
      for (const p of partitions) measureActiveGradient(workspace, p, phase);
      return reduceSums(workspace, partitions, phase.count);
    case 'compact':
      for (const p of partitions) {
        const slots = locateSlots(workspace);
        compactColumns(workspace, locatePartition(workspace, p), { ...phase, slots });
      }
      return;
    case 'read':
      return readPartition(workspace, phase, assignment);
    case 'gram':
      computeGram(workspace, phase, assignment);
      return reduceGram(workspace, phase, assignment);
    case 'gather':
      for (const p of partitions) {
        const bytes = readPartitionColumns(workspace, p).length * 8;
        workspace.share('residuals', rowOffset(workspace, p), bytes);
      }
  }
}

/** Adds up the first `length` column sums of all partitions, and sends the scheduler their records of scalars. */
function reduceSums(workspace: Workspace, partitions: readonly number[], length: number): void {
  if (workspace.allReduce === undefined) return;
  const terms = partitions.map((p) => ({ first: p, last: p + 1, at: partAddress(workspace, p) }));
  // A host's rows may lack many of all columns, but few of those that screening leaves.
  const sparse = length === workspace.shape.columns;
  workspace.allReduce({ type: 'f64', length, terms, into: workspace.at('totals'), sparse });
  const [first] = partitions;
  if (first === undefined) return;
  workspace.share('sums', first * sumsRecordBytes, partitions.length * sumsRecordBytes);
}

/** Computes this worker's share of its host's copy of the means. Without an intercept, columns are not centred. */
function computeMeans(workspace: Workspace, n: number, { index, workers }: Assignment): void {
  const { first, last } = splitRange(workspace.shape.columns, workers, index);
  const out = workspace.at('means') + first * 8;
  if (!workspace.options.intercept) return workspace.arena.wipe(out, (last - first) * 8);
  const { parts, partBytes, part } = locateColumnSums(workspace);
  workspace.kernels.parts_mean(last - first, parts, partBytes, n, part + first * 8, out);
}

/** Number of batches ("turns") needed to load each of a host's partitions once. */
export const countLoadBatches = ({ hostPartitions, loaders }: Workspace['shape']): number =>
  Math.ceil(hostPartitions / loaders);

/** Writes this worker's share of the host's partitions. */
function writeColumns(workspace: Workspace, { host, index }: Assignment): void {
  const { arena, kernels, data, shape, filed } = workspace;
  assert(filed !== undefined, 'the rows lie in a file');
  if (index >= shape.loaders) return;
  for (let p = host.first + index; p < host.last; p += shape.loaders) {
    const { columns, unit } = writePartition({ ...workspace, ...shape }, data, filed, p);
    writeDiskColumnAddresses(arena, columns, unit, workspace.at('places') + p * addressEntryBytes);
    const y = workspace.at('labels') + rowOffset(workspace, p);
    arena.f64.fill(0, y / 8, y / 8 + columns.length);
    for (const [count, first, at] of leasedChunks(
      workspace,
      filed.reader,
      partitionRows(shape.rows, shape.partitions, p),
    )) {
      kernels.targets_widen(count, at, y + first * 8);
    }
  }
}

/** Reads the working set's columns from disk, for this worker's partition in the given turn. */
function readPartition(
  workspace: Workspace,
  { base, count, turn }: LassoPhase & { readonly kind: 'read' },
  { host, index }: Assignment,
): void {
  const { filed, shape } = workspace;
  const p = host.first + turn * shape.loaders + index;
  if (index >= shape.loaders || p >= host.last) return;
  const { file, ...columns } = readPartitionColumns(workspace, p);
  assert(file !== undefined && filed !== undefined, 'the columns lie in a file');
  const line = workspace.at('opened') + index * addressEntryBytes;
  const args = { base, count, slots: locateSlots(workspace), line, byRow: filed.byRow };
  readSlots(workspace, { ...columns, file }, args);
}

function loadPartition(workspace: Workspace, p: number): void {
  const { arena, kernels, data, shape } = workspace;
  const range = partitionRows(shape.rows, shape.partitions, p);
  const columns = loadColumns(workspace, data, range);
  writeColumnAddresses(arena, columns, workspace.at('places') + p * addressEntryBytes);
  const rows = buildRowIndex(workspace, data, range);
  writeAddress(arena, workspace.at('rowIndexes') + 4 * p, rows.at);
  const y = workspace.at('labels') + rowOffset(workspace, p);
  arena.f64.fill(0, y / 8, y / 8 + columns.length);
  kernels.targets_widen(rows.count, rows.at, y);
}

/** Address of the vector that columns are multiplied with: the residuals themselves if no row is masked. */
function effectiveResiduals(workspace: Workspace, p: number): number {
  return workspace.at(workspace.masked ? 'maskedResiduals' : 'residuals') + rowOffset(workspace, p);
}

function startPartition(workspace: Workspace, p: number, fold: number): void {
  const { arena, kernels, shape, options } = workspace;
  const { first, last } = partitionRows(shape.rows, shape.partitions, p);
  const columns = readPartitionColumns(workspace, p);
  const offset = rowOffset(workspace, p);
  const vector = (name: VectorName | 'labels') => workspace.at(name) + offset;
  arena.copy(vector('residuals'), vector('labels'), columns.length * 8);
  const sums = workspace.at('sums') + p * sumsRecordBytes;
  let totalWeight = columns.rows;
  if (workspace.masked) {
    const masked = vector('maskedResiduals');
    arena.f64.fill(0, masked / 8, masked / 8 + columns.length);
    const held = { index: fold, count: options.folds, table: options.foldTable };
    const mask = vector('mask');
    if (fold < 0) arena.f64.fill(1, mask / 8, mask / 8 + last - first);
    else totalWeight = writeFoldMask(workspace, held, { first, last, mask });
    const weights = weightsAddress(workspace.data, first);
    if (weights > 0) totalWeight = kernels.mask_weigh(last - first, weights, mask);
    writeAddress(arena, workspace.at('masks') + 4 * p, vector('mask'));
  }
  finishResiduals(workspace, p, 0);
  arena.f64[sums / 8 + cell.totalWeight] = totalWeight;
  computeColumnMoments(workspace, columns, {
    weights: maskAddress(workspace, p),
    total: totalWeight,
    sums: partAddress(workspace, p),
    squares: 0,
  });
}

function finishResiduals(workspace: Workspace, p: number, shift: number): void {
  const { first, last } = partitionRows(workspace.shape.rows, workspace.shape.partitions, p);
  const offset = rowOffset(workspace, p);
  call(workspace, 'residual_finish', {
    rows: last - first,
    shift,
    mask: maskAddress(workspace, p),
    weights: weightsAddress(workspace.data, first),
    y: workspace.at('labels') + offset,
    v: workspace.at('residuals') + offset,
    z: effectiveResiduals(workspace, p),
    sums: workspace.at('sums') + p * sumsRecordBytes,
  });
}

function measureSquares(workspace: Workspace, p: number): void {
  const total =
    workspace.arena.f64[(workspace.at('sums') + p * sumsRecordBytes) / 8 + cell.totalWeight] ?? 0;
  computeColumnMoments(workspace, readPartitionColumns(workspace, p), {
    weights: maskAddress(workspace, p),
    total,
    centres: workspace.at('means'),
    sums: 0,
    squares: partAddress(workspace, p),
  });
}

type GradientColumns = {
  /** The columns whose coefficients have changed, and those whose gradient is computed. */
  readonly changed: ColumnList;
  readonly measured: ColumnList | 'all';
  readonly shift: number;
};

function updateResidualsAndDots(
  workspace: Workspace,
  p: number,
  { changed, measured, shift }: GradientColumns,
): void {
  const columns = readPartitionColumns(workspace, p);
  const v = workspace.at('residuals') + rowOffset(workspace, p);
  addColumns(workspace, columns, { list: changed, a: workspace.at('changes'), v });
  finishResiduals(workspace, p, shift);
  computeColumnDots(workspace, columns, {
    list: measured,
    v: effectiveResiduals(workspace, p),
    out: partAddress(workspace, p),
  });
}

function measureGradient(
  workspace: Workspace,
  p: number,
  { changes, shift, survivors }: LassoPhase & { readonly kind: 'gradient' },
): void {
  updateResidualsAndDots(workspace, p, {
    changed: { at: workspace.at('changed'), count: changes },
    measured: survivors === 'all' ? 'all' : { at: workspace.at('survivors'), count: survivors },
    shift,
  });
}

function measureActiveGradient(
  workspace: Workspace,
  p: number,
  { count, shift }: LassoPhase & { readonly kind: 'move' },
): void {
  if (hasActiveRows(workspace, p)) {
    computeActiveDots(workspace, p, { count, shift });
    return finishResiduals(workspace, p, 0);
  }
  const list = { at: workspace.at('survivors'), count };
  updateResidualsAndDots(workspace, p, { changed: list, measured: list, shift });
}

function locatePartition(workspace: Workspace, p: number) {
  const places = workspace.at('places') + p * addressEntryBytes;
  return { places, columns: readPartitionColumns(workspace, p) };
}

/** The partitions of a host that are in memory in a turn, with the addresses of their columns and of their sums. */
function describeLoadedBatch(workspace: Workspace, turn: number, host: Range) {
  const { shape, filed } = workspace;
  assert(filed !== undefined, 'the columns lie in a file');
  const first = Math.min(host.last, host.first + turn * shape.loaders);
  const isLast = turn + 1 === countLoadBatches(shape);
  const gram = {
    places: workspace.at('opened'),
    slots: { ...locateSlots(workspace), list: filed.buffer.numbers },
    batch: { sums: workspace.at('gramSums'), isFirst: turn === 0, isLast },
  };
  return { first, last: Math.min(host.last, first + shape.loaders), gram };
}

function computeGram(
  workspace: Workspace,
  { base, count, turn }: LassoPhase & { readonly kind: 'gram' },
  { host, index, workers }: Assignment,
): void {
  if (host.first >= host.last) return;
  const { f64 } = workspace.arena;
  let total = 0;
  for (let p = host.first; p < host.last; p++) {
    total += f64[(workspace.at('sums') + p * sumsRecordBytes) / 8 + cell.totalWeight] ?? 0;
  }
  const loaded = turn === undefined ? undefined : describeLoadedBatch(workspace, turn, host);
  const { first, last } = loaded ?? host;
  for (const rows of assignGramRows(base + count, index, workers)) {
    computeGramRows(workspace, {
      base,
      count,
      slots: locateSlots(workspace),
      rows,
      dense: workspace.data.storage !== 'csr',
      total,
      places: workspace.at('places') + first * addressEntryBytes,
      partitions: last - first,
      weights: workspace.masked ? workspace.at('masks') + first * 4 : 0,
      ...loaded?.gram,
      part: workspace.at('gramPart'),
    });
  }
}

/** Adds up the hosts' parts of G's new columns, once they are complete. A host's first worker contributes its part. */
function reduceGram(
  workspace: Workspace,
  { base, count, turn }: LassoPhase & { readonly kind: 'gram' },
  { host, index }: Assignment,
): void {
  if (turn !== undefined && turn + 1 < countLoadBatches(workspace.shape)) return;
  workspace.allReduce?.({
    type: 'f32',
    length: (base + count) * count,
    terms: index === 0 && host.first < host.last ? workspace.at('gramPart') : undefined,
    into: workspace.at('gramTotal'),
  });
}
