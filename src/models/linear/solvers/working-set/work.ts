// The work of the lasso's solver: what its schedule asks of the workers, and how they carry it out. A worker's share
// is some partitions of the rows, or for second moments some rows of the Gram matrix.
import type { Range } from '../../../../base/ranges.ts';
import { writeAddress } from '../../../../engine/memory/address.ts';
import { ranges } from '../../../../engine/scheduler/rotation.ts';
import type { Setup } from '../../../../engine/program/program.ts';
import { addColumns, dots, moments, openColumns } from '../../shared/columns.ts';
import {
  compactColumns,
  gramRows,
  gramShare,
  placesBytes,
  readSlots,
  writeFiled,
  writePlaces,
} from '../../shared/gram.ts';
import { call } from '../../../core/parallel/call.ts';
import { assert } from '../../../../base/assert.ts';
import { leasedChunks, writePartition } from './filed.ts';
import { openRows, partitionRows, weightsAt } from '../../../core/parallel/rows.ts';
import {
  cell,
  columnsAt,
  gramPartBytes,
  rowOffset,
  slotsOf,
  sumsLine,
  type Lane,
  type LaneName,
  type Survivors,
} from './layout.ts';

/** Steps that all workers carry out together. */
export type LassoPhase =
  /**
   * Sets the residuals to the labels, masks the rows of `fold` (−1: none), and sums labels and columns. With `open`,
   * builds the columns first.
   */
  | { readonly kind: 'start'; readonly fold: number; readonly open: boolean }
  /** Writes the columns into a file. */
  | { readonly kind: 'write' }
  /** Computes Σ (x − mean)² of every column. */
  | { readonly kind: 'squares' }
  /** Adds Σ changes · x + shift to the residuals r. Then computes x · r for the surviving columns, or for all. */
  | {
      readonly kind: 'gradient';
      readonly changes: number;
      readonly shift: number;
      readonly survivors: Survivors;
    }
  | { readonly kind: 'compact'; readonly base: number; readonly count: number }
  /** `gram` computes the new slots' columns of G. For spilled data, `read` first loads a few partitions per turn. */
  | { readonly kind: 'read'; readonly base: number; readonly count: number; readonly turn: number }
  | { readonly kind: 'gram'; readonly base: number; readonly count: number; readonly turn?: number }
  /** Brings the residuals to the scheduler. */
  | { readonly kind: 'gather' };

/** A worker's partitions, and its index among the workers of its host. */
export type Own = {
  readonly own: Range;
  readonly rank: number;
  /** All partitions of the worker's host. */
  readonly host: Range;
  readonly index: number;
  readonly workers: number;
};

/** Work of a push: a phase of the solve, or folds that a worker solves alone. */
export type LassoWork =
  | (LassoPhase & Own & { readonly masked: boolean })
  | { readonly kind: 'folds'; readonly folds: readonly number[]; readonly from: number };

/** All of the work, for one worker alone. */
export function wholeOwn(partitions: number): Own {
  const all = { first: 0, last: partitions };
  return { own: all, rank: 0, host: all, index: 0, workers: 1 };
}

/** Divides the work among the workers of all hosts. */
export function shareOut({ partitions, workers, hosts }: Setup<unknown>): readonly Own[] {
  const most = hosts.length > 1 ? workers : Math.min(workers, partitions);
  const shares = ranges(partitions, most);
  return shares.map((own, worker) => {
    const rank = hosts.findIndex(({ first, last }) => first <= worker && worker < last);
    const { first = 0, last = most } = hosts[rank] ?? {};
    const end = Math.min(last, most) - 1;
    const host = { first: shares[first]?.first ?? 0, last: shares[end]?.last ?? partitions };
    return { own, rank, host, index: worker - first, workers: end + 1 - first };
  });
}

/** Carries out one worker's share of a phase. */
export function perform(lane: Lane, phase: LassoPhase, own: Own): void {
  if (phase.kind === 'gram') {
    computeGram(lane, phase, own);
    return;
  }
  if (phase.kind === 'write') return writeColumns(lane, own);
  if (phase.kind === 'read') return readPartition(lane, phase, own);
  for (let p = own.own.first; p < own.own.last; p++) {
    switch (phase.kind) {
      case 'start':
        if (phase.open) openPartition(lane, p);
        startPartition(lane, p, phase.fold);
        break;
      case 'squares':
        measureSquares(lane, p);
        break;
      case 'gradient':
        measureGradient(lane, p, phase);
        break;
      case 'compact':
        compactColumns(lane, compactPlace(lane, p), { ...phase, slots: slotsOf(lane) });
        break;
      case 'gather':
        lane.share('residuals', rowOffset(lane, p), columnsAt(lane, p).length * 8);
        break;
    }
  }
}

/** Number of batches ("turns") needed to load each of a host's partitions once. */
export const turnsOf = ({ partitions, openers }: Lane['shape']): number =>
  Math.ceil(partitions / openers);

/** Writes this worker's share of the host's partitions. */
function writeColumns(lane: Lane, { host, index }: Own): void {
  const { arena, kernels, data, shape, filed } = lane;
  assert(filed !== undefined, 'the rows lie in a file');
  if (index >= shape.openers) return;
  for (let p = host.first + index; p < host.last; p += shape.openers) {
    const { columns, unit } = writePartition({ ...lane, ...shape }, data, filed, p);
    writeFiled(arena, columns, unit, lane.at('places') + p * placesBytes);
    const y = lane.at('labels') + rowOffset(lane, p);
    arena.f64.fill(0, y / 8, y / 8 + columns.length);
    for (const [count, first, at] of leasedChunks(
      lane,
      filed.reader,
      partitionRows(shape.rows, shape.partitions, p),
    )) {
      kernels.targets_widen(count, at, y + first * 8);
    }
  }
}

/** Reads the working set's columns from disk, for this worker's partition in the given turn. */
function readPartition(
  lane: Lane,
  { base, count, turn }: LassoPhase & { readonly kind: 'read' },
  { host, index }: Own,
): void {
  const { filed, shape } = lane;
  const p = host.first + turn * shape.openers + index;
  if (index >= shape.openers || p >= host.last) return;
  const { file, ...columns } = columnsAt(lane, p);
  assert(file !== undefined && filed !== undefined, 'the columns lie in a file');
  const line = lane.at('opened') + index * placesBytes;
  const places = { base, count, slots: slotsOf(lane), line, byRow: filed.byRow };
  readSlots(lane, { ...columns, file }, places);
}

function openPartition(lane: Lane, p: number): void {
  const { arena, kernels, data, shape } = lane;
  const range = partitionRows(shape.rows, shape.partitions, p);
  const columns = openColumns(lane, data, range);
  writePlaces(arena, columns, lane.at('places') + p * placesBytes);
  const rows = openRows(lane, data, range);
  const y = lane.at('labels') + rowOffset(lane, p);
  arena.f64.fill(0, y / 8, y / 8 + columns.length);
  kernels.targets_widen(rows.count, rows.at, y);
}

function maskAt(lane: Lane, p: number): number {
  return lane.masked ? lane.at('mask') + rowOffset(lane, p) : 0;
}

/** Address of the vector that columns are multiplied with: the residuals themselves if no row is masked. */
function usedAt(lane: Lane, p: number): number {
  return lane.at(lane.masked ? 'maskedResiduals' : 'residuals') + rowOffset(lane, p);
}

function startPartition(lane: Lane, p: number, fold: number): void {
  const { arena, kernels, shape, options } = lane;
  const { first, last } = partitionRows(shape.rows, shape.partitions, p);
  const columns = columnsAt(lane, p);
  const offset = rowOffset(lane, p);
  const vector = (name: LaneName | 'labels') => lane.at(name) + offset;
  arena.copy(vector('residuals'), vector('labels'), columns.length * 8);
  const sums = lane.at('sums') + p * sumsLine;
  let kept = columns.rows;
  if (lane.masked) {
    const masked = vector('maskedResiduals');
    arena.f64.fill(0, masked / 8, masked / 8 + columns.length);
    const { folds } = options;
    const mask = vector('mask');
    if (fold < 0) arena.f64.fill(1, mask / 8, mask / 8 + last - first);
    else kept = kernels.folds_mask(last - first, first, fold, folds, lane.seed, mask);
    const weights = weightsAt(lane.data, first);
    if (weights > 0) kept = kernels.mask_weigh(last - first, weights, mask);
    writeAddress(arena, lane.at('masks') + 4 * p, vector('mask'));
  }
  finish(lane, p, 0);
  arena.f64[sums / 8 + cell.kept] = kept;
  const { columns: width } = shape;
  const parts = lane.at('parts') + p * width * 8;
  moments(lane, columns, { weights: maskAt(lane, p), total: kept, sums: parts, squares: 0 });
  lane.share('parts', p * width * 8, width * 8);
  lane.share('sums', p * sumsLine, sumsLine);
}

function finish(lane: Lane, p: number, shift: number): void {
  const { first, last } = partitionRows(lane.shape.rows, lane.shape.partitions, p);
  const offset = rowOffset(lane, p);
  call(lane, 'residual_finish', {
    rows: last - first,
    shift,
    mask: maskAt(lane, p),
    weights: weightsAt(lane.data, first),
    y: lane.at('labels') + offset,
    v: lane.at('residuals') + offset,
    z: usedAt(lane, p),
    sums: lane.at('sums') + p * sumsLine,
  });
}

function measureSquares(lane: Lane, p: number): void {
  const { columns: width } = lane.shape;
  const total = lane.arena.f64[(lane.at('sums') + p * sumsLine) / 8 + cell.kept] ?? 0;
  moments(lane, columnsAt(lane, p), {
    weights: maskAt(lane, p),
    total,
    centres: lane.at('means'),
    sums: 0,
    squares: lane.at('parts') + p * width * 8,
  });
  lane.share('parts', p * width * 8, width * 8);
}

function measureGradient(
  lane: Lane,
  p: number,
  { changes, shift, survivors }: LassoPhase & { readonly kind: 'gradient' },
): void {
  const { columns: width } = lane.shape;
  const columns = columnsAt(lane, p);
  if (changes > 0) {
    const list = { at: lane.at('changed'), count: changes };
    const v = lane.at('residuals') + rowOffset(lane, p);
    addColumns(lane, columns, { list, a: lane.at('changes'), v });
  }
  finish(lane, p, shift);
  const list = survivors === 'all' ? 'all' : { at: lane.at('survivors'), count: survivors };
  const from = p * width * 8;
  dots(lane, columns, { list, v: usedAt(lane, p), out: lane.at('parts') + from });
  lane.share('parts', from, (survivors === 'all' ? width : survivors) * 8);
  lane.share('sums', p * sumsLine, sumsLine);
}

function compactPlace(lane: Lane, p: number) {
  const places = lane.at('places') + p * placesBytes;
  return { places, columns: columnsAt(lane, p) };
}

/** The partitions of a host that are in memory in a turn, with the addresses of their columns and of their sums. */
function openedIn(lane: Lane, turn: number, host: Range) {
  const { shape, filed } = lane;
  assert(filed !== undefined, 'the columns lie in a file');
  const first = Math.min(host.last, host.first + turn * shape.openers);
  const isLast = turn + 1 === turnsOf(shape);
  const gram = {
    places: lane.at('opened'),
    slots: { ...slotsOf(lane), list: filed.room.numbers },
    turn: { sums: lane.at('gramSums'), isFirst: turn === 0, isLast },
  };
  return { first, last: Math.min(host.last, first + shape.openers), gram };
}

function computeGram(
  lane: Lane,
  { base, count, turn }: LassoPhase & { readonly kind: 'gram' },
  { rank, host, index, workers }: Own,
): void {
  if (host.first >= host.last) return;
  const { f64 } = lane.arena;
  let total = 0;
  for (let p = host.first; p < host.last; p++) {
    total += f64[(lane.at('sums') + p * sumsLine) / 8 + cell.kept] ?? 0;
  }
  const from = rank * gramPartBytes(lane.shape);
  const there = turn === undefined ? undefined : openedIn(lane, turn, host);
  const { first, last } = there ?? host;
  for (const rows of gramShare(base + count, index, workers)) {
    gramRows(lane, {
      base,
      count,
      slots: slotsOf(lane),
      rows,
      dense: lane.data.storage !== 'csr',
      total,
      places: lane.at('places') + first * placesBytes,
      partitions: last - first,
      weights: lane.masked ? lane.at('masks') + first * 4 : 0,
      ...there?.gram,
      part: lane.at('gramParts') + from,
    });
    const bytes = (rows.last - rows.first) * count * 4;
    lane.share('gramParts', from + rows.first * count * 4, bytes);
  }
}
