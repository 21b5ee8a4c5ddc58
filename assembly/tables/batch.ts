// A mini-batch as one sparse matrix, whose column indices become positions in the list of its distinct columns.
import { item, setItem } from './lists';

/**
 * Appends the nonzeros of dense rows, u8 or f32, multiplied by `scale`. starts[0] is the number of entries so far, and
 * starts[1 … rows] are written. `index` and `value` must hold rows · columns more entries.
 */
@binding
export function batch_append_dense(
  isBytes: i32, rows: i32, columns: i32, stride: i32, scale: f32, x: usize, starts: usize, index: usize, value: usize,
): void {
  let n = item(starts, 0);
  for (let i = 0; i < rows; i++, x += <usize>stride << (isBytes ? 0 : 2)) {
    for (let j = 0; j < columns; j++) {
      const v = isBytes ? <f32>load<u8>(x + j) : load<f32>(x + (<usize>j << 2));
      setItem(index, n, j);
      store<f32>(value + (<usize>n << 2), v * scale);
      n += i32(v != 0);
    }
    setItem(starts, i + 1, n);
  }
}

/**
 * Lists the distinct columns of `index` in ascending order, and replaces each with its position in that list. Returns
 * their count. No loop over entries has a branch. Both work arrays must be zero, and are left so:
 *
 *   cells   for every 32 columns: { a bit for each that occurs, the number of lower columns that occur }
 *   used    a byte for every 8 cells, `lines` in all, a multiple of 16: whether any of them has a bit
 */
export function batch_localize(entries: i32, lines: i32, index: usize, cells: usize, used: usize, distinct: usize): i32 {
  const end = index + (<usize>entries << 2);
  for (let at = index; at < end; at += 4) {
    const column = load<u32>(at), cell = cells + ((column >> 5) << 3);
    store<u32>(cell, load<u32>(cell) | (1 << column));
    store<u8>(used + (column >> 8), 255);
  }
  let n = 0;
  for (let line = 0; line < lines; line += 16) {
    for (let mask = i8x16.bitmask(v128.load(used + line)); mask; mask &= mask - 1) {
      const first = (line + ctz(mask)) << 3;
      for (let filled = findFilledCells(cells + (<usize>first << 3)); filled; filled &= filled - 1) {
        const number = first + ctz(filled), cell = cells + (<usize>number << 3);
        store<i32>(cell, n, 4);
        for (let bits = load<i32>(cell); bits; bits &= bits - 1) setItem(distinct, n++, (number << 5) + ctz(bits));
      }
    }
    v128.store(used + line, i32x4.splat(0));
  }
  for (let at = index; at < end; at += 4) {
    const column = load<u32>(at), cell = cells + ((column >> 5) << 3);
    store<u32>(at, load<u32>(cell, 4) + popcnt(load<u32>(cell) & ((1 << column) - 1)));
  }
  for (let i = 0; i < n; i++) store<u64>(cells + (<usize>(item(distinct, i) >> 5) << 3), 0);
  return n;
}

/** A mask of the nonzero cells among eight. */
// @ts-ignore: decorator
@inline
function findFilledCells(at: usize): i32 {
  const low = v128.shuffle<i32>(v128.load(at), v128.load(at, 16), 0, 2, 4, 6);
  const high = v128.shuffle<i32>(v128.load(at, 32), v128.load(at, 48), 0, 2, 4, 6);
  return i16x8.bitmask(i16x8.ne(i16x8.narrow_i32x4_s(low, high), i16x8.splat(0)));
}
