// Kernels around the encoding of tables (encode.ts): the table of a plan's known texts, and steps over encoded rows.
import { hashText, isSameText } from './cells';
import { log64 } from '../math';

/** Hash table of the plan's known texts: 0 i32 count   4 i32 slots − 1   64 … slots */
@binding const KNOWN_SLOTS: usize = 64;
@binding const KNOWN: usize = 32;

/**
 * Registers the text [at, at + bytes) for a column of the file: a cell with this text sets output column `to` to
 * `value`. The table's slots must start at 0.
 */
export function table_know(
  table: usize, column: i32, at: usize, bytes: i32, to: i32, value: f64,
): void {
  const mask: u64 = load<u32>(table, 4), entries = table + KNOWN_SLOTS + (<usize>(mask + 1) << 2);
  const hash = hashText(at, at + bytes, column), entryCount = load<i32>(table);
  let slot = hash & mask;
  while (load<i32>(table + KNOWN_SLOTS + (<usize>slot << 2)) != 0) slot = (slot + 1) & mask;
  const record = entries + <usize>entryCount * KNOWN;
  store<u32>(record, <u32>at);
  store<i32>(record, bytes, 4);
  store<u64>(record, hash, 8);
  store<i32>(record, column, 16);
  store<i32>(record, to, 20);
  store<f64>(record, value, 24);
  store<i32>(table + KNOWN_SLOTS + (<usize>slot << 2), entryCount + 1);
  store<i32>(table, entryCount + 1);
}

/** Returns the entry of a text of a column, or 0 if it is unknown. */
export function findKnownText(table: usize, column: i32, at: usize, end: usize): usize {
  const mask: u64 = load<u32>(table, 4), entries = table + KNOWN_SLOTS + (<usize>(mask + 1) << 2);
  const hash = hashText(at, end, column), bytes = end - at;
  let slot = hash & mask, entry = load<i32>(table + KNOWN_SLOTS + (<usize>slot << 2));
  while (entry != 0) {
    const record = entries + <usize>(entry - 1) * KNOWN;
    if (load<u64>(record, 8) == hash && load<i32>(record, 4) == <i32>bytes) {
      if (load<i32>(record, 16) == column && isSameText(load<u32>(record), at, bytes)) return record;
    }
    slot = (slot + 1) & mask;
    entry = load<i32>(table + KNOWN_SLOTS + (<usize>slot << 2));
  }
  return 0;
}

/**
 * Reads what `findKnownText` will need for `count` texts, which are pairs of u32 at `texts`. A lookup in a large table waits for
 * three cache misses in a row. In loops this short, those of different texts overlap. `scratch`: count × u32.
 */
export function prefetchKnownTexts(table: usize, column: i32, count: i32, texts: usize, scratch: usize): void {
  if (load<i32>(table) == 0) return;
  const mask: u64 = load<u32>(table, 4), entries = table + KNOWN_SLOTS + (<usize>(mask + 1) << 2), end = scratch + (<usize>count << 2);
  for (let at = scratch; at < end; at += 4, texts += 8) store<u32>(at, <u32>(hashText(load<u32>(texts), load<u32>(texts, 4), column) & mask));
  for (let at = scratch; at < end; at += 4) store<i32>(at, load<i32>(table + KNOWN_SLOTS + (load<usize>(at) << 2)));
  for (let at = scratch; at < end; at += 4) store<u32>(at, load<u32>(entries + <usize>max(load<i32>(at) - 1, 0) * KNOWN));
  for (let at = scratch; at < end; at += 4) store<u32>(at, load<u8>(load<usize>(at)));
}

/** Looks up the text [at, end) under column 0, and writes its value (f64) to `to`. Returns false if it is unknown. */
export function readKnownValue(table: usize, at: usize, end: usize, to: usize): bool {
  const entry = findKnownText(table, 0, at, end);
  if (entry != 0) store<f64>(to, load<f64>(entry, 24));
  return entry != 0;
}

/** Replaces NaN in dense rows by the mean of the column. means: an f32 for each column. */
export function table_fill_rows(rows: i32, columns: i32, stride: i32, means: usize, x: usize): void {
  for (let i = 0; i < rows; i++) {
    const row = x + (<usize>i * stride << 2);
    for (let j = 0; j < columns; j += 4) {
      const cells = row + (<usize>j << 2), v = v128.load(cells), gaps = f32x4.ne(v, v);
      if (!v128.any_true(gaps)) continue;
      v128.store(cells, v128.bitselect(v128.load(means + (<usize>j << 2)), v, gaps));
    }
  }
}

/** Like table_fill_rows, for n entries of sparse rows. */
export function table_fill_entries(n: i32, means: usize, index: usize, value: usize): void {
  for (let i = 0; i < n; i++) {
    const cell = value + (<usize>i << 2), v = load<f32>(cell);
    if (v != v) store<f32>(cell, load<f32>(means + (<usize>load<i32>(index + (<usize>i << 2)) << 2)));
  }
}

/**
 * Applies TF-IDF to the word columns [first, first + count) of sparse rows: each count n becomes (1 + ln n) · rarity,
 * and each row's word values are then scaled to unit L2 norm.
 */
export function table_weigh(
  rows: i32, rowStart: usize, index: usize, value: usize, first: i32, count: i32, rarity: usize,
): void {
  for (let i = 0; i < rows; i++) {
    const from = <usize>load<i32>(rowStart + (<usize>i << 2)) << 2, end = <usize>load<i32>(rowStart + (<usize>i << 2), 4) << 2;
    let squares: f64 = 0;
    for (let at = from; at < end; at += 4) {
      const word = load<i32>(index + at) - first;
      if (word < 0 || word >= count) continue;
      const tfIdf = (1 + log64(<f64>load<f32>(value + at))) * <f64>load<f32>(rarity + (<usize>word << 2));
      store<f32>(value + at, <f32>tfIdf);
      squares += tfIdf * tfIdf;
    }
    const inverse = squares > 0 ? 1 / sqrt(squares) : 0;
    for (let at = from; at < end; at += 4) {
      const word = load<i32>(index + at) - first;
      if (word >= 0 && word < count) store<f32>(value + at, <f32>(inverse * <f64>load<f32>(value + at)));
    }
  }
}

/** Loads values [j, j + 4) of a row of f32 or u8, as f32. */
@inline
function loadFour(row: usize, j: i32, bytes: bool): v128 {
  if (!bytes) return v128.load(row + (<usize>j << 2));
  const four = i16x8.extend_low_i8x16_u(v128.load32_zero(row + j));
  return f32x4.convert_i32x4_s(i32x4.extend_low_i16x8_u(four));
}

/** Adds up the columns of dense rows, which have `stride` numbers, in `sums` (f64). bytes = 1: rows of u8. */
export function table_sums(rows: i32, stride: i32, bytes: i32, x: usize, sums: usize): void {
  for (let i = 0; i < rows; i++) {
    const row = x + <usize>i * stride * (bytes != 0 ? 1 : 4);
    for (let j = 0; j < stride; j += 4) {
      const v = loadFour(row, j, bytes != 0), sum = sums + (<usize>j << 3);
      const low = f64x2.promote_low_f32x4(v);
      const high = f64x2.promote_low_f32x4(i32x4.shuffle(v, v, 2, 3, 2, 3));
      v128.store(sum, f64x2.add(v128.load(sum), low));
      v128.store(sum, f64x2.add(v128.load(sum, 16), high), 16);
    }
  }
}

/** Adds a number to its column's sums: Σ weight · number, and the sum of the weights of missing numbers. */
@inline
function addWeighted(sum: usize, weight: f64, v: f64): void {
  if (v == v) store<f64>(sum, load<f64>(sum) + weight * v);
  else store<f64>(sum, load<f64>(sum, 8) + weight, 8);
}

/**
 * Computes the sums for weighted means of dense rows. A row's weight is its value in column `weight`; rows without a
 * positive weight are skipped. sums: two f64 per column, as in `addWeighted`, then Σ weight. bytes = 1: rows of u8.
 */
export function table_weighted_rows(
  rows: i32, columns: i32, stride: i32, bytes: i32, x: usize, weight: i32, sums: usize,
): void {
  const weightSum = sums + (<usize>columns << 4);
  for (let i = 0; i < rows; i++) {
    const row = x + <usize>i * stride * (bytes != 0 ? 1 : 4);
    const rowWeight: f64 = bytes != 0 ? load<u8>(row + weight) : load<f32>(row + (<usize>weight << 2));
    if (!(rowWeight > 0)) continue;
    store<f64>(weightSum, load<f64>(weightSum) + rowWeight);
    for (let j = 0; j < columns; j++) {
      const v: f64 = bytes != 0 ? load<u8>(row + j) : load<f32>(row + (<usize>j << 2));
      addWeighted(sums + (<usize>j << 4), rowWeight, v);
    }
  }
}

/** Like table_weighted_rows, for sparse rows. */
export function table_weighted_entries(
  rows: i32, columns: i32, rowStart: usize, index: usize, value: usize, weight: i32, sums: usize,
): void {
  const weightSum = sums + (<usize>columns << 4);
  for (let i = 0; i < rows; i++) {
    const from = load<i32>(rowStart + (<usize>i << 2)), end = load<i32>(rowStart + (<usize>i << 2), 4);
    let rowWeight: f64 = 0;
    for (let at = from; at < end; at++) {
      if (load<i32>(index + (<usize>at << 2)) == weight) rowWeight = load<f32>(value + (<usize>at << 2));
    }
    if (!(rowWeight > 0)) continue;
    store<f64>(weightSum, load<f64>(weightSum) + rowWeight);
    for (let at = from; at < end; at++) {
      const column = <usize>load<i32>(index + (<usize>at << 2));
      addWeighted(sums + (column << 4), rowWeight, load<f32>(value + (<usize>at << 2)));
    }
  }
}
