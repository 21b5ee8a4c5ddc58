// Converts parsed blocks: copies, renumbers, widens, and sorts entries into rows.

/** Copies n bytes. The ranges may overlap. */
export function bytes_copy(n: u32, from: usize, to: usize): void {
  memory.copy(to, from, n);
}

export function bytes_zero(n: u32, at: usize): void {
  memory.fill(at, 0, n);
}

/** x[i] ← x[i] + delta */
export function i32_shift(n: i32, delta: i32, x: usize): void {
  const shift = i32x4.splat(delta);
  const body = x + (<usize>(n & ~3) << 2);
  while (x < body) {
    v128.store(x, i32x4.add(v128.load(x), shift));
    x += 16;
  }
  for (let i = 0; i < (n & 3); i++) {
    store<i32>(x, load<i32>(x) + delta);
    x += 4;
  }
}

/** x[i] ← x[i] − base if this is in [0, count). Other x[i] get the sign bit, so that they stay distinct. */
export function i32_rebase(n: i32, base: i32, count: i32, x: usize): void {
  for (let i = 0; i < n; i++) {
    const id = load<i32>(x) - base;
    store<i32>(x, <u32>id < <u32>count ? id : load<i32>(x) | i32.MIN_VALUE);
    x += 4;
  }
}

/** to[i] ← map[from[i]], for from[i] ≥ 0. `to` may be `from` itself. */
export function i32_remap(n: i32, map: usize, from: usize, to: usize): void {
  for (let i = 0; i < n; i++) {
    store<i32>(to, load<i32>(map + (<usize>load<i32>(from) << 2)));
    from += 4;
    to += 4;
  }
}

/** Copies rows of `columns` u8 to rows of `stride` u8, padded with zeros. */
export function u8_rows_pad(rows: i32, columns: i32, stride: i32, from: usize, to: usize): void {
  for (let r = 0; r < rows; r++) {
    memory.copy(to, from, columns);
    memory.fill(to + columns, 0, stride - columns);
    from += columns;
    to += stride;
  }
}

/** Converts rows of fromStride f32, which are integers in 0..255, to rows of toStride u8, padded with zeros. */
export function f32_to_u8_rows(
  rows: i32, columns: i32, fromStride: i32, toStride: i32, from: usize, to: usize,
): void {
  for (let r = 0; r < rows; r++) {
    for (let c = 0; c < columns; c++) {
      store<u8>(to + c, <u8><i32>load<f32>(from + (<usize>c << 2)));
    }
    memory.fill(to + columns, 0, toStride - columns);
    from += <usize>fromStride << 2;
    to += toStride;
  }
}

/** Converts rows of fromStride u8 to rows of toStride f32, padded with zeros. */
export function u8_to_f32_rows(
  rows: i32, columns: i32, fromStride: i32, toStride: i32, from: usize, to: usize,
): void {
  for (let r = 0; r < rows; r++) {
    for (let c = 0; c < columns; c++) {
      store<f32>(to + (<usize>c << 2), <f32>(<i32>load<u8>(from + c)));
    }
    for (let c = columns; c < toStride; c++) store<f32>(to + (<usize>c << 2), 0);
    from += fromStride;
    to += <usize>toStride << 2;
  }
}

/**
 * Copies n values of a column-major matrix, from index `first` on, into the row-major x. x is f32, or u8 if `bytes` is
 * set. Columns from index `columns` on are skipped.
 */
export function f32_columns_to_rows(
  n: i32, first: f64, rows: i32, columns: i32, stride: i32, bytes: i32, from: usize, x: usize,
): void {
  let column = <i32>Math.floor(first / <f64>rows);
  let row = <i32>(first - <f64>column * <f64>rows);
  for (let i = 0; i < n && column < columns; i++) {
    const value = load<f32>(from + (<usize>i << 2));
    const at = <usize>row * <usize>stride + <usize>column;
    if (bytes != 0) store<u8>(x + at, <u8><i32>value);
    else store<f32>(x + (at << 2), value);
    if (++row == rows) {
      row = 0;
      column++;
    }
  }
}

/**
 * Writes the prefix sums of a block's entry counts, counts[0 … rows − 1], to rowStart[0 … rows]. Replaces counts[r]
 * with first + rowStart[r], the global index of row r's first entry. Returns the next block's `first`.
 */
export function csr_row_starts(rows: i32, first: i32, counts: usize, rowStart: usize): i32 {
  let sum = 0;
  for (let r = 0; r < rows; r++) {
    const offset = <usize>r << 2, count = load<i32>(counts + offset);
    store<i32>(rowStart + offset, sum);
    store<i32>(counts + offset, first + sum);
    sum += count;
  }
  store<i32>(rowStart + (<usize>rows << 2), sum);
  return first + sum;
}

/** Returns how many leading rows of `counts` fit into `entriesMax` entries: at least 1, at most `rowsMax`. */
export function csr_take_rows(rowsMax: i32, entriesMax: i32, counts: usize): i32 {
  let sum: i64 = 0;
  for (let r = 0; r < rowsMax; r++) {
    sum += load<i32>(counts + (<usize>r << 2));
    if (sum > entriesMax && r > 0) return r;
  }
  return rowsMax;
}

/**
 * Appends each entry at its row's cursor. base: the index of the first row and column in the file. Columns from index
 * `columns` on are skipped. Returns 1 if the entries do not match the earlier count, else 0.
 */
export function csr_scatter(
  n: i32, base: i32, rows: i32, columns: i32, total: i32, row: usize, column: usize, x: usize,
  cursor: usize, index: usize, value: usize,
): i32 {
  for (let i = 0; i < n; i++) {
    const offset = <usize>i << 2;
    const r = load<i32>(row + offset) - base, c = load<i32>(column + offset) - base;
    if (c >= columns) continue;
    if (<u32>r >= <u32>rows) return 1;
    const to = atomic.add<i32>(cursor + (<usize>r << 2), 1);
    if (<u32>to >= <u32>total) return 1;
    store<i32>(index + (<usize>to << 2), c);
    store<f32>(value + (<usize>to << 2), load<f32>(x + offset));
  }
  return 0;
}

/**
 * Adds 1 to counts[row[i] − base] for each entry whose column is below `columns`. Returns the number of entries dropped
 * because their column is too large.
 */
export function csr_count_entries(
  n: i32, base: i32, rows: i32, columns: i32, row: usize, column: usize, counts: usize,
): i32 {
  let dropped = 0;
  for (let i = 0; i < n; i++) {
    const offset = <usize>i << 2;
    const r = load<i32>(row + offset) - base, c = load<i32>(column + offset) - base;
    if (<u32>r >= <u32>rows) continue;
    if (c >= columns) dropped++;
    else atomic.add<i32>(counts + (<usize>r << 2), 1);
  }
  return dropped;
}

function swap(a: usize, b: usize): void {
  const t = load<i32>(a);
  store<i32>(a, load<i32>(b));
  store<i32>(b, t);
}

function siftDown(root: i32, n: i32, index: usize, value: usize): void {
  for (;;) {
    let child = 2 * root + 1;
    if (child >= n) return;
    const at = index + (<usize>child << 2);
    if (child + 1 < n && load<i32>(at, 4) > load<i32>(at)) child++;
    const a = <usize>root << 2, b = <usize>child << 2;
    if (load<i32>(index + a) >= load<i32>(index + b)) return;
    swap(index + a, index + b);
    swap(value + a, value + b);
    root = child;
  }
}

/** Heap sort: it needs no recursion and no memory, and n log n steps for any order. */
function sortRow(n: i32, index: usize, value: usize): void {
  for (let root = (n >> 1) - 1; root >= 0; root--) siftDown(root, n, index, value);
  for (let last = n - 1; last > 0; last--) {
    swap(index, index + (<usize>last << 2));
    swap(value, value + (<usize>last << 2));
    siftDown(0, last, index, value);
  }
}

/** Sorts the entries of each row by column. Returns the first row in which a column occurs twice, or −1. */
export function csr_sort_rows(rows: i32, rowStart: usize, index: usize, value: usize): i32 {
  for (let r = 0; r < rows; r++) {
    const rowCell = rowStart + (<usize>r << 2);
    const first = load<i32>(rowCell), n = load<i32>(rowCell, 4) - first;
    const at = index + (<usize>first << 2);
    let i = 1;
    while (i < n && load<i32>(at + (<usize>i << 2)) > load<i32>(at + (<usize>(i - 1) << 2))) i++;
    if (i >= n) continue;
    sortRow(n, at, value + (<usize>first << 2));
    for (i = 1; i < n; i++) {
      if (load<i32>(at + (<usize>i << 2)) == load<i32>(at + (<usize>(i - 1) << 2))) return r;
    }
  }
  return -1;
}

/** Returns the first column that occurs twice in a sorted row, or −1. */
export function csr_twice(n: i32, index: usize): i32 {
  for (let i = 1; i < n; i++) {
    const at = index + (<usize>i << 2);
    if (load<i32>(at) == load<i32>(at - 4)) return load<i32>(at);
  }
  return -1;
}

/**
 * to[at[i] − base] ← map[from[i]], or from[i] if `map` is 0. Entries with at[i] − base outside [0, rows) are left
 * out.
 */
export function i32_scatter(
  n: i32, base: i32, rows: i32, map: usize, at: usize, from: usize, to: usize,
): void {
  for (let i = 0; i < n; i++) {
    const offset = <usize>i << 2, r = load<i32>(at + offset) - base;
    if (<u32>r >= <u32>rows) continue;
    const x = load<i32>(from + offset);
    store<i32>(to + (<usize>r << 2), map == 0 ? x : load<i32>(map + (<usize>x << 2)));
  }
}

/** Returns the first i with x[i] = wanted, or −1. */
export function i32_find(n: i32, wanted: i32, x: usize): i32 {
  for (let i = 0; i < n; i++) if (load<i32>(x + (<usize>i << 2)) == wanted) return i;
  return -1;
}

/** x[i] ← a */
export function i32_fill(n: i32, a: i32, x: usize): void {
  for (let i = 0; i < n; i++) store<i32>(x + (<usize>i << 2), a);
}
