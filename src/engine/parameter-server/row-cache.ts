// The cache of a table with `cacheRows`. It holds rows of other hosts in a fixed number of slots, which follow the
// host's own rows in memory. So a host needs memory only for its own rows and the slots, and the table may be larger
// than any host's memory.
//
//   base     own rows, from the first on │ slot 0, slot 1, …        row → slot + 1: map
//
// Slots are evicted by the CLOCK algorithm. The hand skips pinned slots, and gives recently used slots a second chance.
// A slot is pinned while a push waits for its row or reads it, or while the row has local deltas that are not yet in a
// batch. Deltas that are in a batch but not yet in the owner's values need no pin: they are added again when the row is
// fetched again. Claiming and unpinning need the write lock up to `directoryPosition`. The loops are in assembly/tables/cache.ts.
import { SystemError } from '../../base/errors.ts';
import { allocateCleared, type Arena } from '../memory/arena.ts';
import { cache_claim } from '../memory/bindings/tables/cache.ts';
import type {
  DeclaredRows,
  KernelAccess,
  TablePlan,
  TableSpec,
  RowRange,
  CachePlan,
} from './types.ts';

/** The directories of all caches are locked along with the first position of a sweep. */
export const directoryPosition = 1;

/** The reason why a table cannot have its `cacheRows`, or undefined. */
export function findCacheProblem(
  { cacheRows, layout = 'dense', access, columns }: TableSpec,
  columnsMax: number,
): string | undefined {
  if (cacheRows === undefined) return undefined;
  if (!Number.isInteger(cacheRows) || cacheRows < 1) return 'cacheRows must be an integer >= 1';
  if (layout !== 'dense' || access !== 'rows') {
    return 'cacheRows requires a dense table with access "rows"';
  }
  return columns <= columnsMax ? undefined : `cacheRows supports at most ${columnsMax} columns`;
}

/** Allocates own rows and slots. */
export function planCache(
  arena: Arena,
  spec: TableSpec,
  ownedRows: RowRange,
  rowBytes: number,
): CachePlan | undefined {
  const { rows, cacheRows } = spec;
  const remoteRows = rows - (ownedRows.last - ownedRows.first);
  if (cacheRows === undefined || remoteRows === 0) return undefined;
  const slots = Math.min(cacheRows, remoteRows);
  const allocate = (bytes: number) => allocateCleared(arena, bytes);
  const ownedBytes = (ownedRows.last - ownedRows.first) * rowBytes;
  const base = allocate(ownedBytes + (slots + 1) * rowBytes);
  const evicts = slots < remoteRows;
  const [map, slotWords] = evicts ? [allocate(rows * 4), allocate(slots * 16)] : [0, 0];
  const gone = allocate(evicts ? 8 + slots * 4 : 8);
  return { own: ownedRows, base, slots, at: base + ownedBytes, map, slotWords, gone };
}

/** Per-row bookkeeping for the rows of other hosts: see RemoteRowsPlan. */
type CacheMarks = { readonly touched: number; readonly rowClocks: number };

/** Writes the slots of remote rows to `out`; the spare slot for a row without one. */
export function locateSlots(
  kernels: KernelAccess['kernels'],
  { slots, own, map }: CachePlan,
  { at, count }: DeclaredRows,
  out: number,
): void {
  kernels.cache_locate(count, slots, own.first, own.last, at, map, out);
}

export type RowCache = ReturnType<typeof createRowCache>;

export function createRowCache(
  { arena: { i32 }, kernels }: KernelAccess,
  table: TablePlan,
  cache: CachePlan,
  marks: CacheMarks,
) {
  const { own, slots, map, slotWords, gone } = cache;
  const tryClaim = ({ at, count }: DeclaredRows, pinned: number): number =>
    cache_claim(kernels, {
      count,
      slots,
      rows: at,
      pinned,
      map,
      words: slotWords,
      gone,
      marks: marks.touched,
      clocks: marks.rowClocks,
    });
  const slotTable: TablePlan = {
    ...table,
    rows: slots + 1,
    at: cache.at,
    cache: undefined,
    reducer: undefined,
  };
  return {
    table,
    /** The slots, as a table of their own. */
    slotTable,
    /** If false, rows are neither claimed nor pinned. */
    evicts: map !== 0,
    findRow(slot: number): number {
      if (map !== 0) return i32[slotWords / 4 + 4 * slot]! - 1;
      return slot < own.first ? slot : slot + own.last - own.first;
    },
    locate: (rows: DeclaredRows, out: number) => locateSlots(kernels, cache, rows, out),
    /**
     * Gives slots to remote rows until all slots are pinned, and returns how many got one. The slots are pinned, and listed
     * at `pinned`; if that is 0, they are held until their deltas are sent. A new slot is not cleared, since no push reads the
     * row before the owner's values have arrived.
     */
    tryClaim,
    /** @throws ERR_LIMIT when all slots are pinned. */
    claim(rows: DeclaredRows, pinned: number): void {
      if (tryClaim(rows, pinned) === rows.count) return;
      const rule = `table "${table.name}" keeps ${slots} remote rows at a time (cacheRows)`;
      const actual = 'pushes read and write more rows than that';
      throw new SystemError('ERR_LIMIT', `${rule}, ${actual}: raise cacheRows`);
    },
    unpin: ({ at, count }: DeclaredRows) => kernels.cache_unpin(count, at, slotWords),
    hasEvicted: () => Atomics.load(i32, gone / 4 + 1) > 0,
    /** Rows that were evicted since the last call. */
    takeEvicted(): Int32Array {
      const count = i32[gone / 4 + 1] ?? 0;
      i32[gone / 4 + 1] = 0;
      return i32.slice(gone / 4 + 2, gone / 4 + 2 + count);
    },
  };
}
