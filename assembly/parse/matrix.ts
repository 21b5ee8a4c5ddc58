// Expands symmetric matrices, whose files store only one triangle.
import { stateAt } from './state';

/**
 * Goes through n entries, and appends the mirror image of each off-diagonal one, with its value multiplied by `sign`.
 * `row` and `column` are i32 arrays; x is an f32 array. Updates the sum, the minimum and the maximum in the state.
 * Returns the new number of entries.
 */
export function triples_mirror(
  n: i32, sign: f32, state: usize, row: usize, column: usize, x: usize,
): i32 {
  let to = n;
  let sum = stateAt(state).sum, lowest = stateAt(state).minimum, highest = stateAt(state).maximum;
  for (let i = 0; i < n; i++) {
    const from = <usize>i << 2, offset = <usize>to << 2;
    const r = load<i32>(row + from), c = load<i32>(column + from);
    if (r == c) continue;
    store<i32>(row + offset, c);
    store<i32>(column + offset, r);
    const value = sign * load<f32>(x + from);
    store<f32>(x + offset, value);
    sum += value;
    lowest = min(lowest, value);
    highest = max(highest, value);
    to++;
  }
  stateAt(state).sum = sum;
  stateAt(state).minimum = lowest;
  stateAt(state).maximum = highest;
  return to;
}

function storeCell(x: usize, at: usize, bytes: i32, value: f32): void {
  if (bytes != 0) store<u8>(x + at, <u8><i32>value);
  else store<f32>(x + (at << 2), value);
}

/**
 * Copies n values of the lower triangle of a size × size matrix, from index `first` on, to both triangles of the
 * row-major x. They come column by column; skip = 1 means without the diagonal. The upper triangle is multiplied by
 * `sign`. x is u8 if `bytes` is set, else f32. Columns from index `columns` on are skipped.
 */
export function f32_half_to_rows(
  n: i32, first: f64, size: i32, skip: i32, sign: f32, columns: i32, stride: i32, bytes: i32,
  from: usize, x: usize,
): void {
  let column = 0, before = first;
  while (column < size && before >= <f64>(size - skip - column)) before -= <f64>(size - skip - column++);
  let row = column + skip + <i32>before;
  for (let i = 0; i < n && column < size; i++) {
    const value = load<f32>(from + (<usize>i << 2));
    if (row < columns) {
      storeCell(x, <usize>column * <usize>stride + <usize>row, bytes, row == column ? value : sign * value);
    }
    if (column < columns) storeCell(x, <usize>row * <usize>stride + <usize>column, bytes, value);
    if (++row < size) continue;
    column++;
    row = column + skip;
  }
}
