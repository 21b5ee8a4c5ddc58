// Renumbers the columns that occur in sparse rows as 0, 1, …, keeping their order. `marks` has a bit for each column.
// `before` holds, for each 32-bit word of `marks`, the number of marked columns before it.

/** Sets a column's bit. Thread-safe. */
// @ts-ignore: decorator
@inline
function mark(column: u32, marks: usize): void {
  const word = marks + (<usize>(column >>> 5) << 2);
  const bit: u32 = 1 << (column & 31);
  if (!(load<u32>(word) & bit)) atomic.or<u32>(word, bit);
}

/** Marks the columns of n entries. */
export function occurring_mark(n: i32, index: usize, marks: usize): void {
  for (let i: usize = 0; i < <usize>n << 2; i += 4) mark(load<u32>(index + i), marks);
}

/** Marks the columns j < d whose K weights (f32) are not all 0. */
export function occurring_weighed(d: i32, K: i32, weights: usize, marks: usize): void {
  for (let j = 0; j < d; j++) {
    let any = false;
    for (let k = 0; k < K; k++, weights += 4) any = any || load<f32>(weights) != 0;
    if (any) mark(j, marks);
  }
}

/** Fills `before`. Returns the number of marked columns. */
export function occurring_count(words: i32, marks: usize, before: usize): i32 {
  let count = 0;
  for (let i: usize = 0; i < <usize>words << 2; i += 4) {
    store<i32>(before + i, count);
    count += popcnt(load<i32>(marks + i));
  }
  return count;
}

/** Replaces the column of each of n entries by its number among the columns that occur. */
export function occurring_number(n: i32, index: usize, marks: usize, before: usize): void {
  for (let i: usize = 0; i < <usize>n << 2; i += 4) {
    const column = load<u32>(index + i);
    const word = <usize>(column >>> 5) << 2;
    const below = load<u32>(marks + word) & ((1 << (column & 31)) - 1);
    store<i32>(index + i, load<i32>(before + word) + popcnt(below));
  }
}

/** Lists the marked columns in `words` 32-bit words of `marks`. The first bit stands for column `first`. */
export function occurring_list(words: i32, first: i32, marks: usize, out: usize): void {
  for (let i = 0; i < words; i++) {
    for (let left = load<u32>(marks + (<usize>i << 2)); left; left &= left - 1) {
      store<i32>(out, first + (i << 5) + ctz(left));
      out += 4;
    }
  }
}
