// The directory of a row cache (src/engine/parameter-server/row-cache.ts).
//
//   map     for each row of the table: its slot + 1, or 0
//   words   for each slot: { row + 1 or 0, pins, used since the hand's last round, 0 }
//   gone    { hand, count }, then the evicted rows that their owners must be told about
import { item, setItem } from './lists';

/** Frees a slot by the CLOCK algorithm, and returns it; −1 if all are pinned or have unsent deltas. */
// @ts-ignore: decorator
@inline
function evict(slots: i32, map: usize, words: usize, gone: usize, marks: usize, clocks: usize): i32 {
  for (let step = 0; step <= 2 * slots; step++) {
    const slot = load<i32>(gone), word = words + (<usize>slot << 4), row = load<i32>(word) - 1;
    store<i32>(gone, slot + 1 < slots ? slot + 1 : 0);
    if (row < 0) return slot;
    if (load<i32>(word, 4) || load<u8>(marks + row)) continue;
    if (load<i32>(word, 8)) {
      store<i32>(word, 0, 8);
      continue;
    }
    setItem(map, row, 0);
    if (item(clocks, row)) {
      const count = load<i32>(gone, 4);
      if (count >= slots) unreachable(); // a row arrives only after earlier evictions were reported
      setItem(clocks, row, 0);
      setItem(gone + 8, count, row);
      store<i32>(gone, count + 1, 4);
    }
    return slot;
  }
  return -1;
}

/**
 * Gives each row a slot. The slots are pinned and listed in `pinned`; if that is 0, the rows are marked as having deltas.
 * Returns the number of rows that got one before the cache was full.
 */
@binding
export function cache_claim(
  count: i32, slots: i32, rows: usize, pinned: usize, map: usize, words: usize, gone: usize, marks: usize, clocks: usize,
): i32 {
  for (let i = 0; i < count; i++) {
    const row = item(rows, i);
    let slot = item(map, row) - 1;
    if (slot < 0) {
      slot = evict(slots, map, words, gone, marks, clocks);
      if (slot < 0) return i;
      store<i32>(words + (<usize>slot << 4), row + 1);
      setItem(map, row, slot + 1);
    }
    const word = words + (<usize>slot << 4);
    store<i32>(word, 1, 8);
    if (pinned) {
      store<i32>(word, load<i32>(word, 4) + 1, 4);
      setItem(pinned, i, slot);
    } else store<u8>(marks + row, 1);
  }
  return count;
}

export function cache_unpin(count: i32, pinned: usize, words: usize): void {
  for (let i = 0; i < count; i++) {
    const word = words + (<usize>item(pinned, i) << 4);
    store<i32>(word, load<i32>(word, 4) - 1, 4);
  }
}

/**
 * out[i] ← the slot of rows[i], or `slots` if it has none. Without a `map`, the slots hold all rows outside [first, last) in
 * order. `out` may be `rows`.
 */
export function cache_locate(count: i32, slots: i32, first: i32, last: i32, rows: usize, map: usize, out: usize): void {
  if (map) for (let i = 0; i < count; i++) setItem(out, i, min<u32>(item(map, item(rows, i)) - 1, slots));
  else for (let i = 0; i < count; i++) setItem(out, i, item(rows, i) - select<i32>(0, last - first, item(rows, i) < first));
}

/** Copies the rows outside [first, last) with clocks[row] ≤ `newest` to `out`, and returns their count. */
export function rows_stale(count: i32, first: i32, last: i32, newest: i32, rows: usize, clocks: usize, out: usize): i32 {
  let n = 0;
  for (let i = 0; i < count; i++) {
    const row = item(rows, i);
    setItem(out, n, row);
    if (row < first || row >= last) n += i32(newest == i32.MAX_VALUE || item(clocks, row) <= newest);
  }
  return n;
}

/** clocks[rows[i]] ← clock */
export function rows_stamp(count: i32, clock: i32, rows: usize, clocks: usize): void {
  for (let i = 0; i < count; i++) setItem(clocks, item(rows, i), clock);
}
