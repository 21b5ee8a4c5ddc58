// Tracks which user or item rows this host's ratings need, and copies these rows. Used when the rows are sharded over
// several hosts.
//
//   needs   bitmap of n rows, in records of { a bit per row, u32; number of needed rows before, i32 }

@binding
function needsBytes(n: i32): i32 {
  return (n / 32 + 1) * 8;
}

/** Index of a row among the needed rows. */
export function mf_needed(row: i32, needs: usize): i32 {
  const word = needs + (<usize>(row >>> 5) << 3);
  return load<i32>(word, 4) + popcnt<i32>(load<i32>(word) & ((1 << (row & 31)) - 1));
}

/** Marks the rows `ids` as needed. */
export function mf_need(count: i32, ids: usize, needs: usize): void {
  for (const end = ids + (<usize>count << 2); ids < end; ids += 4) {
    const row = load<u32>(ids), word = needs + (<usize>(row >>> 5) << 3);
    store<u32>(word, load<u32>(word) | (<u32>1 << (row & 31)));
  }
}

/** Fills in the running counts of `needs`, once all rows are marked. Returns the number of needed rows. */
export function mf_count_needs(n: i32, needs: usize): i32 {
  let before = 0;
  for (let row = 0; row <= n; row += 32, needs += 8) {
    store<i32>(needs, before, 4);
    before += popcnt<i32>(load<i32>(needs));
  }
  return before;
}

/** Replaces each row number in `ids` with its index among the needed rows. */
export function mf_near(count: i32, ids: usize, needs: usize): void {
  for (const end = ids + (<usize>count << 2); ids < end; ids += 4) store<i32>(ids, mf_needed(load<i32>(ids), needs));
}

/**
 * Packs `bytes` bytes of each needed row in [first, last) into `out`; of every row if `needs` is 0. rows: address of
 * row `first`. stride: bytes from one row to the next.
 */
export function mf_near_rows(
  first: i32, last: i32, bytes: i32, stride: i32, needs: usize, rows: usize, out: usize,
): void {
  for (; first < last; first++, rows += stride) {
    if (needs && !((load<u32>(needs + (<usize>(first >>> 5) << 3)) >>> (first & 31)) & 1)) continue;
    memory.copy(out, rows, bytes);
    out += bytes;
  }
}
