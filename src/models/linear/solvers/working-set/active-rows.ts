// A partition's sparse rows, restricted to the active set of quasi-newton.ts (assembly/linear/active-rows.ts). In memory
// they take the place of the row-major copy that Gram matrices use. For spilled data they go into the host's cache. If
// they do not fit there, or the data is dense, the solver reads the columns instead.
import { align, readAddress } from '../../../../engine/memory/address.ts';
import { call } from '../../../core/parallel/call.ts';
import { partitionRows } from '../../../core/parallel/rows.ts';
import { chunkRowIndex, type RowChunks } from '../../shared/columns.ts';
import { addressEntryBytes } from '../../shared/gram.ts';
import { leasedChunks } from './disk-columns.ts';
import {
  maskAddress,
  partAddress,
  readPartitionColumns,
  rowOffset,
  workspaceSizes,
  type Workspace,
} from './layout.ts';

/** Rows per kernel call. */
const chunkRows = 4096;

function locateActiveRows(workspace: Workspace, p: number) {
  const { arena, shape, at } = workspace;
  const { rows, nonzeros } = readPartitionColumns(workspace, p);
  if (shape.loaders === 0) {
    const places = at('places') + p * addressEntryBytes;
    const entries = readAddress(arena, places + 28);
    return { rows, ends: readAddress(arena, places + 24), entries, limit: entries + 8 * nonzeros };
  }
  const bytes = 16 * Math.floor(workspaceSizes(shape).cache / (16 * shape.hostPartitions));
  const ends = at('cache') + (p % shape.hostPartitions) * bytes;
  return { rows, ends, entries: ends + align(4 * rows, 16), limit: ends + bytes };
}

function readRows(workspace: Workspace, p: number): RowChunks {
  const { arena, data, shape, filed } = workspace;
  const range = partitionRows(shape.rows, shape.partitions, p);
  if (filed !== undefined) return leasedChunks(workspace, filed.reader, range);
  const at = readAddress(arena, workspace.at('rowIndexes') + 4 * p);
  return chunkRowIndex(workspace, data, { at, count: range.last - range.first });
}

/** Copies the entries of the first `count` survivors, and notes whether they fit. */
export function selectActiveRows(workspace: Workspace, p: number, count: number): void {
  const { arena, kernels, shape } = workspace;
  const { ends, entries, limit } = locateActiveRows(workspace, p);
  // The partition's column sums are not in use between two gradients.
  const offsets = partAddress(workspace, p);
  arena.wipe(offsets, shape.columns * 4);
  kernels.active_number(count, workspace.at('survivors'), offsets);
  let fits = entries < limit;
  for (const [rows, first, directory] of readRows(workspace, p)) {
    if (!fits) continue;
    const out = first === 0 ? entries : readAddress(arena, ends + 4 * (first - 1));
    fits = kernels.active_select(rows, directory, offsets, out, limit, ends + 4 * first) === 1;
  }
  arena.u8[workspace.at('hasActiveRows') + p] = fits ? 1 : 0;
}

export const hasActiveRows = ({ arena, data, at }: Workspace, p: number): boolean =>
  data.storage === 'csr' && arena.u8[at('hasActiveRows') + p] === 1;

/** Adds `changes` times the active columns and `shift` to the residuals, and multiplies these with the same columns. */
export function computeActiveDots(
  workspace: Workspace,
  p: number,
  { count, shift }: { readonly count: number; readonly shift: number },
): void {
  const { arena } = workspace;
  const { rows, ends, entries } = locateActiveRows(workspace, p);
  const [mask, out] = [maskAddress(workspace, p), partAddress(workspace, p)];
  arena.wipe(out, count * 8);
  for (let first = 0; first < rows; first += chunkRows) {
    workspace.poll();
    call(workspace, 'active_gradient', {
      count: Math.min(chunkRows, rows - first),
      entries: first === 0 ? entries : readAddress(arena, ends + 4 * (first - 1)),
      ends: ends + 4 * first,
      a: workspace.at('changes'),
      shift,
      w: mask && mask + 8 * first,
      v: workspace.at('residuals') + rowOffset(workspace, p) + 8 * first,
      out,
    });
  }
}
