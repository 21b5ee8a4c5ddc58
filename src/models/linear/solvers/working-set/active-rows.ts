// A partition's sparse rows, restricted to the active set of quasi-newton.ts (assembly/linear/active-rows.ts). In memory
// they take the place of the row-major copy that Gram matrices use. For spilled data they go into the host's cache. If
// they do not fit there, or the data is dense, the solver reads the columns instead.
import { align, readAddress } from '../../../../engine/memory/address.ts';
import { callKernel } from '../../../core/solver/buffers.ts';
import { clear } from '../../../core/solver/vectors.ts';
import type { ColumnList } from '../../shared/column-file.ts';
import { readChunks } from '../../shared/columns.ts';
import type { Worker } from './layout.ts';
import { locateAddresses, maskAddress, readPartitionColumns, viewRows } from './partitions.ts';
import { Places } from '../../../../engine/memory/bindings/linear/gram.ts';

/** Rows per kernel call. */
const chunkRows = 4096;

function locateActiveRows(ctx: Worker, p: number) {
  const { arena, shape, buffers } = ctx;
  const { rows, nonzeros } = readPartitionColumns(ctx, p);
  if (shape.loaders === 0) {
    const addresses = locateAddresses(ctx, p);
    const entries = readAddress(arena, addresses + Places.fields.byRow.offset);
    return {
      rows,
      ends: readAddress(arena, addresses + Places.fields.rowStart.offset),
      entries,
      limit: entries + 8 * nonzeros,
    };
  }
  const bytes = 16 * Math.floor(buffers.cache.length / (16 * shape.hostPartitions));
  const ends = buffers.cache.byteOffset + (p % shape.hostPartitions) * bytes;
  return { rows, ends, entries: ends + align(4 * rows, 16), limit: ends + bytes };
}

/** Copies the entries of the listed columns. Returns false if they do not fit. */
export function selectActiveRows(ctx: Worker, p: number, list: ColumnList): boolean {
  const { arena, kernels } = ctx;
  const { ends, entries, limit } = locateActiveRows(ctx, p);
  const offsets = clear(ctx, ctx.work).byteOffset;
  kernels.active_number(list.count, list.at, offsets);
  let fits = entries < limit;
  for (const [rows, first, directory] of readChunks(ctx, ctx.partition(p))) {
    if (!fits) continue;
    const out = first === 0 ? entries : readAddress(arena, ends + 4 * (first - 1));
    fits = kernels.active_select(rows, directory, offsets, out, limit, ends + 4 * first) === 1;
  }
  return fits;
}

/** Adds `a` times the active columns and `shift` to the residuals, and multiplies these with the same columns. */
export function computeActiveDots(
  ctx: Worker,
  p: number,
  {
    a,
    shift,
    out,
  }: { readonly a: Float64Array; readonly out: Float64Array; readonly shift: number },
): void {
  const { arena } = ctx;
  const { rows, ends, entries } = locateActiveRows(ctx, p);
  const [mask, { v }] = [maskAddress(ctx, p), viewRows(ctx, p)];
  for (let first = 0; first < rows; first += chunkRows) {
    ctx.poll();
    callKernel(ctx, 'active_gradient', {
      count: Math.min(chunkRows, rows - first),
      entries: first === 0 ? entries : readAddress(arena, ends + 4 * (first - 1)),
      ends: ends + 4 * first,
      a,
      shift,
      w: mask && mask + 8 * first,
      v: v.subarray(first),
      out,
    });
  }
}
