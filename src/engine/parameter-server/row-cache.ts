// The cache of a table with `cacheRows`. It holds rows of other hosts in a fixed number of slots, which follow the
// host's own rows in memory. So a host needs memory only for its own rows and the slots, and the table may be larger
// than any host's memory.
//
//   base     own rows, from the first on │ slot 0, slot 1, …        row → slot + 1: map
//
// Slots are evicted by the CLOCK algorithm. The hand skips pinned slots, and gives recently used slots a second chance.
// A slot is pinned while a push waits for its row or reads it, or while the row has local deltas that are not yet in a
// batch. Deltas that are in a batch but not yet in the owner's values need no pin: they are added again when the row is
// fetched again. Everything except `findSlot`, `unpin` and `hasEvicted` needs the write lock.
import { assert } from '../../base/assert.ts';
import { SystemError } from '../../base/errors.ts';
import { allocateCleared, type Arena } from '../memory/arena.ts';
import type { TablePlan, TableSpec, RowRange, CachePlan } from './types.ts';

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
  const { rows, cacheRows: slots } = spec;
  if (slots === undefined || ownedRows.last - ownedRows.first === rows) return undefined;
  const allocate = (bytes: number) => allocateCleared(arena, bytes);
  const ownedBytes = (ownedRows.last - ownedRows.first) * rowBytes;
  const base = allocate(ownedBytes + slots * rowBytes);
  const map = allocate(rows * 4);
  const slotWords = allocate(slots * 16);
  const gone = allocate(8 + slots * 4);
  return { own: ownedRows, base, slots, at: base + ownedBytes, map, slotWords, gone };
}

/** Per-row bookkeeping for the rows of other hosts: see ReplicaPlan. */
type CacheMarks = { readonly touched: number; readonly rowClocks: number };

/** The hand of the CLOCK algorithm: returns the next free slot, or undefined if all are pinned. */
function createClockHand({ i32, u8 }: Arena, cache: CachePlan, marks: CacheMarks) {
  const { slots, map, slotWords, gone } = cache;
  const word = (slot: number, index: number) => slotWords / 4 + 4 * slot + index;
  const clockIndex = (row: number) => marks.rowClocks / 4 + row;
  const isPinned = (slot: number, row: number) =>
    Atomics.load(i32, word(slot, 1)) > 0 || u8[marks.touched + row] !== 0;

  /** Evicts a row. A row that receives updates is listed in `gone`, so that its owner is told to stop sending them. */
  const evict = (row: number): void => {
    i32[map / 4 + row] = 0;
    if (i32[clockIndex(row)] === 0) return;
    i32[clockIndex(row)] = 0;
    const count = i32[gone / 4 + 1] ?? 0;
    assert(count < slots, 'rows are given up once each between two reports');
    i32[gone / 4 + 2 + count] = row;
    i32[gone / 4 + 1] = count + 1;
  };
  return (): number | undefined => {
    for (let step = 0; step < 2 * slots + 1; step++) {
      const slot = i32[gone / 4] ?? 0;
      i32[gone / 4] = (slot + 1) % slots;
      const row = (i32[word(slot, 0)] ?? 0) - 1;
      if (row < 0) return slot;
      if (isPinned(slot, row)) continue;
      if (i32[word(slot, 2)] === 0) {
        evict(row);
        return slot;
      }
      i32[word(slot, 2)] = 0;
    }
    return undefined;
  };
}

export type RowCache = ReturnType<typeof createRowCache>;

export function createRowCache(
  arena: Arena,
  table: TablePlan,
  cache: CachePlan,
  marks: CacheMarks,
) {
  const { i32 } = arena;
  const { own: ownedRows, slots, map, slotWords, gone } = cache;
  const { rowBytes } = table;
  const word = (slot: number, index: number) => slotWords / 4 + 4 * slot + index;
  const freeSlot = createClockHand(arena, cache, marks);
  const findSlot = (row: number): number => (i32[map / 4 + row] ?? 0) - 1;

  return {
    table,
    findSlot,
    isOwned: (row: number) => row >= ownedRows.first && row < ownedRows.last,
    slotAddress: (slot: number) => cache.at + slot * rowBytes,
    /**
     * The slot of a row; undefined when all slots are pinned. A new slot is not cleared, since no push reads the row
     * before the owner's values have arrived.
     */
    tryClaim(row: number): number | undefined {
      const existing = findSlot(row);
      const slot = existing >= 0 ? existing : freeSlot();
      if (slot === undefined) return undefined;
      i32[word(slot, 2)] = 1;
      if (existing >= 0) return slot;
      i32[word(slot, 0)] = row + 1;
      i32[map / 4 + row] = slot + 1;
      return slot;
    },
    /** @throws ERR_LIMIT when all slots are pinned. */
    claim(row: number): number {
      const slot = this.tryClaim(row);
      if (slot !== undefined) return slot;
      const rule = `table "${table.name}" keeps ${slots} remote rows at a time (cacheRows)`;
      const actual = 'pushes read and write more rows than that';
      throw new SystemError('ERR_LIMIT', `${rule}, ${actual}: raise cacheRows`);
    },
    pin(row: number): void {
      const slot = findSlot(row);
      assert(slot >= 0, 'a row is pinned where it is');
      Atomics.add(i32, word(slot, 1), 1);
    },
    unpin(row: number): void {
      const slot = findSlot(row);
      assert(slot >= 0, 'a pinned row stays where it is');
      Atomics.sub(i32, word(slot, 1), 1);
    },
    hasEvicted: () => Atomics.load(i32, gone / 4 + 1) > 0,
    /** Rows that were evicted since the last call. */
    takeEvicted(): Int32Array {
      const count = i32[gone / 4 + 1] ?? 0;
      i32[gone / 4 + 1] = 0;
      return i32.slice(gone / 4 + 2, gone / 4 + 2 + count);
    },
  };
}

/** Writes the position of each listed row to `out`, counted in rows from `base`. */
export function locateRows(
  arena: Arena,
  cache: CachePlan,
  rows: { readonly at: number; readonly count: number },
  out: number,
): void {
  const { i32 } = arena;
  const { own: ownedRows, map } = cache;
  const ownedCount = ownedRows.last - ownedRows.first;
  for (let i = 0; i < rows.count; i++) {
    const row = i32[rows.at / 4 + i] ?? 0;
    const isOwned = row >= ownedRows.first && row < ownedRows.last;
    const slot = (i32[map / 4 + row] ?? 0) - 1;
    assert(isOwned || slot >= 0, 'a row that a push reads is in the cache');
    i32[out / 4 + i] = isOwned ? row - ownedRows.first : ownedCount + slot;
  }
}
