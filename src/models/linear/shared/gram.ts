// The Gram matrix G of the columns that occupy a block's slots (assembly/linear/gram.ts), summed over all partitions
// on this host. The partitions share memory, so the host's workers divide the rows of G among them.
//
//   compactColumns  by partition   the new slots' entries by row (sparse data only)
//   computeGramRows        by row of G    this host's part of the new columns of G
//   gram_place      the scheduler  mirrors the sum of the hosts' parts
//
// Columns on disk are read a few partitions at a time, and each batch is added to running sums:
//
//   readSlots      by partition   the slots' columns, the new ones also by row
//   computeGramRows       by row of G    adds these partitions
//
// Only the new part of G is computed: a column keeps its slot until all slots are cleared.
import { align } from '../../../engine/memory/address.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { Context } from '../../../engine/program/program.ts';
import type { Range } from '../../../base/ranges.ts';
import { callKernel } from '../../core/solver/buffers.ts';
import type { Columns, DiskColumns } from './column-file.ts';
import { readListedColumns } from '#node/models/linear/shared/column-file';
import {
  BEGINS,
  ENDS,
  Places,
  gramDenseBytes,
  gramSumsBytes,
} from '../../../engine/memory/bindings/linear/gram.ts';
import { viewStruct } from '../../../engine/memory/struct.ts';

type GramContext = Pick<Context<unknown>, 'arena' | 'kernels' | 'poll' | 'scratch'>;

/** Addresses of three arrays, indexed by slot: the column (i32), its weighted mean and its scale (f64). */
export type Slots = { readonly list: number; readonly centres: number; readonly scales: number };

/** New slots: `count` of them from slot `base` on. */
export type NewSlots = { readonly base: number; readonly count: number };

/** Bytes of a partition's entry in the table of column addresses. */
export const addressEntryBytes = Places.bytes;
/** Minimum and maximum rows of G per kernel call. More rows reuse more of the data that the call packs or caches. */
const [minCallRows, maxCallRows] = [16, 64];
/** Budget of multiply-adds per kernel call, a few tenths of a second: a thread can only be stopped between calls. */
const maxCallProducts = 2 ** 29;
/** Maximum number of new slots per call: dense products keep the sums of each in scratch. */
export const maxNewGramSlots = 1024;
/** Scratch of a program that computes G. */
const scratchSums = gramSumsBytes(maxCallRows, maxNewGramSlots);
export const gramScratchBytes = scratchSums + gramDenseBytes(maxCallRows, maxNewGramSlots);

/** Writes a partition's table entry: the addresses of its columns, and of the memory allocated here for `compactColumns`. */
export function writeColumnAddresses(arena: Arena, columns: Columns, at: number): void {
  const { rows, length, dense, nonzeros, addresses } = columns;
  const rowStart = dense ? 0 : arena.allocate((rows + 1) * 8);
  const byRow = dense ? 0 : arena.allocate(Math.max(16, nonzeros * 8));
  const { place, starts, entries, x } = addresses;
  viewStruct(arena, Places, at).set({
    rows,
    stride: length,
    place,
    starts,
    entries,
    x,
    rowStart,
    byRow,
  });
}

/** Like `writeColumnAddresses`, for columns on disk: the file offset, in units, replaces the address. */
export function writeDiskColumnAddresses(
  arena: Arena,
  columns: Columns,
  unit: number,
  at: number,
): void {
  const { rows, length, dense, addresses } = columns;
  const [{ place, starts }, entries, x] = [addresses, dense ? 0 : unit, dense ? unit : 0];
  viewStruct(arena, Places, at).set({
    rows,
    stride: length,
    place,
    starts,
    entries,
    x,
    rowStart: 0,
    byRow: 0,
  });
}

/** Bytes needed to rearrange columns from disk by row. */
export const byRowBytes = ({ rows, entries }: Readonly<Record<'rows' | 'entries', number>>) =>
  (rows + 2) * 8 + entries;

/**
 * Reads a partition's columns for all slots from disk, and writes its table entry. The columns read are indexed by slot.
 * `byRow`: memory for the new columns, rearranged by row.
 */
export function readSlots(
  ctx: GramContext,
  columns: DiskColumns,
  {
    base,
    count,
    slots,
    line,
    byRow,
  }: NewSlots & Record<'line' | 'byRow', number> & { readonly slots: Slots },
): void {
  const { rows, length, dense, file } = columns;
  const { numbers, starts, entries, bytes } = file.room;
  ctx.poll();
  readListedColumns(ctx, columns, {
    list: { at: slots.list, count: base + count },
    first: 0,
    maxBytes: bytes,
  });
  const x = dense ? entries : 0;
  const lists = align((rows + 1) * 8, 16);
  viewStruct(ctx.arena, Places, line).set({
    rows,
    stride: length,
    place: numbers,
    starts,
    entries,
    x,
    rowStart: byRow,
    byRow: byRow + lists,
  });
  if (dense) return;
  ctx.poll();
  ctx.kernels.gram_compact(count, numbers + base * 4, line, byRow + (rows + 1) * 4);
}

/** Rearranges one partition's entries of the new slots by row. */
export function compactColumns(
  ctx: GramContext,
  { places, columns }: { readonly places: number; readonly columns: Columns },
  { base, count, slots }: NewSlots & { readonly slots: Slots },
): void {
  if (columns.dense) return;
  const cursor = viewStruct(ctx.arena, Places, places).get('rowStart') + (columns.rows + 1) * 4;
  ctx.poll();
  ctx.kernels.gram_compact(count, slots.list + base * 4, places, cursor);
}

export type GramRowsArgs = NewSlots & {
  /** Address and count of this host's entries in the table of column addresses, one per partition. */
  readonly places: number;
  readonly partitions: number;
  /** Address of an i32 array that points to each partition's row weights (f64). 0 if all weights are 1. */
  readonly weights: number;
  readonly dense: boolean;
  /** Σ of the weights of these partitions' rows. */
  readonly total: number;
  readonly slots: Slots;
  /** Rows of G. */
  readonly rows: Range;
  /** (base + count) × count f32, row k at k · count: this host's part. */
  readonly part: number;
  /**
   * Set if the partitions come in several batches. `sums` is the address of the running sums: for each row of G, one
   * f64 per new slot, padded to a multiple of 4.
   */
  readonly batch?: { readonly sums: number; readonly isFirst: boolean; readonly isLast: boolean };
};

/** Multiply-adds for a row of G. For sparse columns it is an estimate that assumes evenly spread entries. */
function estimateRowProducts(
  { arena }: GramContext,
  { places, partitions, dense, total, count }: GramRowsArgs,
): number {
  if (dense) return total * count;
  let entries = 0;
  for (let at = places; at < places + partitions * addressEntryBytes; at += addressEntryBytes) {
    const partition = viewStruct(arena, Places, at);
    entries += arena.i32[partition.get('rowStart') / 4 + partition.get('rows')]!;
  }
  return entries ** 2 / (total * count);
}

/** Rows of the new columns of G, summed over this host's partitions. */
export function computeGramRows(ctx: GramContext, args: GramRowsArgs): void {
  const { base, count, places, partitions, weights, slots, rows, dense } = args;
  const { at: scratch } = ctx.scratch;
  const { sums, isFirst, isLast } = args.batch ?? { sums: 0, isFirst: true, isLast: true };
  const stageFlags = (isFirst ? BEGINS : 0) + (isLast ? ENDS : 0);
  const maxRows = Math.max(minCallRows, maxCallProducts / (estimateRowProducts(ctx, args) + 1));
  const step = Math.min(maxCallRows, 4 * Math.floor(maxRows / 4));
  for (let k = rows.first; k < rows.last; k += step) {
    ctx.poll();
    const callArgs = {
      ...slots,
      partitions,
      places,
      weights,
      first: k,
      last: Math.min(k + step, rows.last),
      base,
      count,
      out: args.part + k * count * 4,
      sums: sums === 0 ? scratch : sums + k * gramSumsBytes(1, count),
      stage: stageFlags,
    };
    if (dense) callKernel(ctx, 'gram_dense', { ...callArgs, work: scratch + scratchSums });
    else callKernel(ctx, 'gram_sparse', { ...callArgs, total: args.total });
  }
}

/** The groups of rows of G that a worker computes. Groups are dealt round-robin because their costs differ. */
export function* assignGramRows(size: number, worker: number, workers: number): Generator<Range> {
  const group = Math.min(maxCallRows, 4 * Math.ceil(size / (16 * workers)));
  for (let first = worker * group; first < size; first += workers * group) {
    yield { first, last: Math.min(first + group, size) };
  }
}
