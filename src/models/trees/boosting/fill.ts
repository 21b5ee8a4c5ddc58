// Fills the histogram of a node from its rows.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { call } from '../../core/parallel/call.ts';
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

/** Writes some columns of the histogram of sparse rows to `cells`. */
export function fillSparseColumns(
  ctx: FillContext,
  segments: readonly Segment[],
  {
    columns: { first, last, bytes },
    cells,
  }: { readonly columns: ColumnSlice; readonly cells: number },
): void {
  const { arena, kernels, options } = ctx;
  const { starts, entries, usual } = options.sparse!;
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
  ctx.kernels.boost_pack(last - first, offsetsAt + 4 * first, paddedCells, padded, cells);
}
