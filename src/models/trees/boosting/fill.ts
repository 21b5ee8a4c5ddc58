// Fills the histogram of a node from its rows.
import type { Range } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { call } from '../../core/parallel/call.ts';
import type { ColumnSlice } from './layout.ts';
import type { GroupContext } from './worker-group.ts';

/** `state`: the number of rows on this host, the worker's work memory, and its padded histogram. */
export type FillContext = GroupContext & {
  readonly worker: number;
  readonly state: Readonly<Record<'rows' | 'spare' | 'padded', number>>;
  poll(): void;
};

/** Rows of a node of tree k, as a range of that tree's part of the buffer `order`. */
export type Segment = Range & { readonly k: number };

/** Address of position `at` in tree k's row order. */
export const orderAddress = (ctx: FillContext, k: number, at: number): number =>
  ctx.buffer('order') + (k * ctx.state.rows + at) * 4;

/** Rows per kernel call, which then takes a few milliseconds. */
const chunkRows = 32_768;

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

/** Writes the histogram of some rows to `cells`. */
export function fillHistogram(ctx: FillContext, segment: Segment, cells: number): void {
  const { kernels, options } = ctx;
  const d = (ctx.data as Samples).columns;
  if (options.sparse !== undefined) {
    const columns = { first: 0, last: d, offset: 0, bytes: options.offsets[d]! };
    return fillSparseColumns(ctx, [segment], { columns, cells });
  }
  const { rows: n, padded, spare } = ctx.state;
  const { width, bins, paddedCells: size } = options;
  forEachChunk(ctx, segment, (...chunk) =>
    kernels.boost_fill(...chunk, d, n, width, bins, size, padded, spare),
  );
  kernels.boost_pack(d, options.offsetsAt, size, padded, cells);
}
