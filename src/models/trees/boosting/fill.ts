// Fills the histogram of a node from its rows.
import type { Range } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { call } from '../../core/parallel/call.ts';
import type { SparseBins } from '../bins.ts';
import type { ColumnSlice } from './layout.ts';
import { chunkRows, type Segment } from './segments.ts';
import type { GroupContext } from './worker-group.ts';

/** `state`: the number of rows on this host, the worker's work memory, and its padded histogram. */
export type FillContext = GroupContext & {
  readonly worker: number;
  readonly state: Readonly<Record<'rows' | 'spare' | 'padded', number>>;
  poll(): void;
};

/** Address of position `at` in tree k's row order. */
export const orderAddress = (ctx: FillContext, k: number, at: number): number =>
  ctx.buffer('order') + (k * ctx.state.rows + at) * 4;

type Chunk = readonly [count: number, rows: number, gradients: number];

function forEachChunk(
  ctx: FillContext,
  { k, first, last }: Segment,
  add: (...chunk: Chunk) => void,
): void {
  const gradients = ctx.buffer('gradients') + k * ctx.state.rows * 8;
  for (let at = first; at < last; at += chunkRows) {
    ctx.poll();
    add(Math.min(chunkRows, last - at), orderAddress(ctx, k, at), gradients);
  }
}

type Destination = { readonly columns: Range; readonly cells: number };

function fillFromEntries(
  ctx: FillContext,
  segments: readonly Segment[],
  { columns: { first, last }, cells, starts, entries, usual }: Destination & SparseBins,
): void {
  const { arena, kernels, options } = ctx;
  if (first >= last) return;
  const bytes = options.offsets[last]! - options.offsets[first]!;
  const [offsets, total] = [options.offsetsAt, ctx.state.spare];
  arena.wipe(cells, bytes);
  arena.wipe(total, 8);
  for (const segment of segments) {
    forEachChunk(ctx, segment, (count, rows, gradients) => {
      call(ctx, 'sparse_fill', {
        count,
        rows,
        gradients,
        starts,
        entries,
        first,
        last,
        offsets,
        cells,
        total,
      });
    });
  }
  kernels.sparse_rest(last - first, offsets + 4 * first, usual + first, cells, total);
}

/** Writes those of some columns of a histogram that are stored as sparse rows. `cells`: the address of the first column. */
export function fillSparseColumns(
  ctx: FillContext,
  segments: readonly Segment[],
  { columns: { first, last }, cells }: Destination,
): void {
  const { sparse, blockRows, offsets } = ctx.options;
  const middle = Math.max(first, Math.min(last, (ctx.data as Samples).columns));
  if (sparse)
    fillFromEntries(ctx, segments, { ...sparse, columns: { first, last: middle }, cells });
  if (blockRows === undefined) return;
  const to = cells + offsets[middle]! - offsets[first]!;
  fillFromEntries(ctx, segments, { ...blockRows, columns: { first: middle, last }, cells: to });
}

/** Adds dense rows to the worker's padded histogram. */
export function addDenseRows(ctx: FillContext, segment: Segment): void {
  const { columns } = ctx.data as Samples;
  const { rows: n, padded, spare } = ctx.state;
  const { width, bins, paddedCells } = ctx.options;
  forEachChunk(ctx, segment, (count, rows, gradients) =>
    ctx.kernels.boost_fill(
      count,
      rows,
      gradients,
      columns,
      n,
      width,
      bins,
      paddedCells,
      padded,
      spare,
    ),
  );
}

/** Moves some columns of the worker's padded histogram to `cells`. */
export function packColumns(ctx: FillContext, { first, last }: ColumnSlice, cells: number): void {
  const { offsetsAt, paddedCells } = ctx.options;
  const padded = ctx.state.padded + first * paddedCells * 8;
  const count = Math.min(last, (ctx.data as Samples).columns) - first;
  if (count > 0) ctx.kernels.boost_pack(count, offsetsAt + 4 * first, paddedCells, padded, cells);
}
