// Rows of tables: copies the rows that a push reads, and adds its changes.

/** Copies base row rows[i] to row i of `out`, for i < count. A row has rowBytes bytes, a multiple of 16. */
export function rows_gather(count: i32, rowBytes: i32, rows: usize, base: usize, out: usize): void {
  for (let i = 0; i < count; i++) {
    const row = load<i32>(rows + (<usize>i << 2));
    const from = base + <usize>row * <usize>rowBytes;
    // memory.copy calls out of the module, which is too slow for short rows.
    if (rowBytes > 512) memory.copy(out, from, rowBytes);
    else for (let k: usize = 0; k < <usize>rowBytes; k += 16) v128.store(out + k, v128.load(from + k));
    out += rowBytes;
  }
}

/** The inverse of rows_gather: copies row i of `from` to base row rows[i]. */
export function rows_scatter(count: i32, rowBytes: i32, rows: usize, base: usize, from: usize): void {
  for (let i = 0; i < count; i++, from += <usize>rowBytes) {
    const to = base + <usize>load<i32>(rows + (<usize>i << 2)) * <usize>rowBytes;
    for (let k: usize = 0; k < <usize>rowBytes; k += 16) v128.store(to + k, v128.load(from + k));
  }
}

/** Returns the smallest clocks[r] among the listed rows r outside [first, last), or 2^31 − 1 if all rows are inside. */
export function rows_oldest(count: i32, rows: usize, clocks: usize, first: i32, last: i32): i32 {
  let oldest = i32.MAX_VALUE;
  for (let i = 0; i < count; i++) {
    const row = load<i32>(rows + (<usize>i << 2));
    if (row >= first && row < last) continue;
    oldest = min(oldest, load<i32>(clocks + (<usize>row << 2)));
  }
  return oldest;
}

/**
 * y ← y + x for n values, a multiple of 4. Returns −1, or the first i whose sum is NaN or infinite. It then stops
 * before the group of 4 that contains i.
 */
export function f32_add_checked(n: i32, x: usize, y: usize): i32 {
  const end = x + (<usize>n << 2);
  let at = x;
  while (at < end) {
    const v = v128.load(at);
    const sum = f32x4.add(v128.load(y), v);
    // s − s is 0 if s is finite, else NaN, which differs from 0.
    const zero = f32x4.sub(sum, sum);
    const bad = i32x4.bitmask(f32x4.ne(zero, f32x4.splat(0)));
    if (bad) return <i32>((at - x) >>> 2) + ctz(bad);
    v128.store(y, sum);
    at += 16;
    y += 16;
  }
  return -1;
}

/**
 * Adds row i of `values` to base row rows[i], if this row is in [first, last). Returns −1, or the first row with a
 * sum that is not finite.
 */
export function f32_rows_add(
  count: i32, rowBytes: i32, rows: usize, values: usize, base: usize, first: i32, last: i32,
): i32 {
  for (let i = 0; i < count; i++) {
    const row = load<i32>(rows + (<usize>i << 2));
    if (row >= first && row < last) {
      const target = base + <usize>row * <usize>rowBytes;
      if (f32_add_checked(rowBytes >> 2, values, target) >= 0) return row;
    }
    values += rowBytes;
  }
  return -1;
}

/** Like f32_rows_add, for 32-bit integers, which are always finite. */
export function i32_rows_add(
  count: i32, rowBytes: i32, rows: usize, values: usize, base: usize, first: i32, last: i32,
): i32 {
  for (let i = 0; i < count; i++) {
    const row = load<i32>(rows + (<usize>i << 2));
    if (row >= first && row < last) {
      let target = base + <usize>row * <usize>rowBytes;
      for (let at: i32 = 0; at < rowBytes; at += 16) {
        v128.store(target, i32x4.add(v128.load(target), v128.load(values + at)));
        target += 16;
      }
    }
    values += rowBytes;
  }
  return -1;
}

/** Copies rows of `bytes` bytes to rows with another stride, which adds or removes padding. */
export function rows_repack(
  rows: i32, bytes: i32, fromStride: i32, toStride: i32, from: usize, to: usize,
): void {
  for (let i = 0; i < rows; i++) {
    memory.copy(to, from, bytes);
    from += fromStride;
    to += toStride;
  }
}
