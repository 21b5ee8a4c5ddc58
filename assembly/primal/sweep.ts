// Coordinate descent on the columns of a working set, for the quadratic model of a loss with an L1 penalty. The columns
// hold √h x, and are centred implicitly. Column k has the entries [starts[k], starts[k + 1]) of `rows` (i32) and
// `values` (f32). A column with an entry for every row needs no row numbers.

import { STORAGE_F32, openRow, rowColumns, rowValues } from '../data';
import { addRow, dotRow } from '../linalg/row64';
import { hsum64, low64, madd64 } from '../simd';

/**
 * Appends `count` rows, numbered from `row` on, to the columns that have `slots` (i32, else −1). `cursors` has each
 * slot's next position. Without `values`, only the cursors advance. Dense f32 rows keep their zeros.
 */
export function sweep_append(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, row: i32, H: usize, slots: usize, cursors: usize,
  rows: usize, values: usize, work: usize,
): void {
  if (storage == STORAGE_F32) {
    for (let j: usize = 0; j < <usize>d << 2; j += 4) {
      if (load<i32>(slots + j) < 0) continue;
      const cursor = cursors + (load<usize>(slots + j) << 2), to = values + (load<usize>(cursor) << 2);
      store<i32>(cursor, load<i32>(cursor) + count);
      for (let i: usize = 0; values && i < <usize>count << 2; i += 4) {
        store<f32>(to + i, scale * sqrt(load<f32>(H + i)) * load<f32>(load<usize>(directory + (i << 2)) + j));
      }
    }
    return;
  }
  for (const last = row + count; row < last; row++, directory += 16, H += 4) {
    const n = openRow(storage, directory, d, scale, work), root = sqrt(load<f32>(H));
    const columns = rowColumns(storage, directory, work), x = rowValues(storage, directory, d, work);
    for (let i: usize = 0; i < <usize>n << 2; i += 4) {
      const slot = load<i32>(slots + (load<usize>(columns + i) << 2));
      if (slot < 0) continue;
      const cursor = cursors + (<usize>slot << 2), at = load<usize>(cursor) << 2;
      store<i32>(cursor, load<i32>(cursor) + 1);
      if (!values) continue;
      store<i32>(rows + at, row);
      store<f32>(values + at, root * load<f32>(x + i));
    }
  }
}

function dotDense(n: i32, x: usize, y: usize): f64 {
  let a = f64x2.splat(0), b = a, rest: f64 = 0;
  for (; n >= 4; n -= 4, x += 16, y += 32) {
    a = madd64(low64(v128.load64_zero(x)), v128.load(y), a);
    b = madd64(low64(v128.load64_zero(x, 8)), v128.load(y, 16), b);
  }
  for (; n > 0; n--, x += 4, y += 8) rest += <f64>load<f32>(x) * load<f64>(y);
  return hsum64(f64x2.add(a, b)) + rest;
}

/**
 * Updates the `count` features in `order` (i32) one after the other. Returns the sum of their optimality violations.
 *
 *   w, g, means, diagonal, step   f64 for each feature: g and diagonal are centred, and g includes the L2 penalty
 *   total                         Σ h
 *   scores                        n + 1 f64: the columns times `step`, then means · step
 */
export function sweep_update(
  count: i32, order: usize, slots: usize, starts: usize, rows: usize, values: usize, n: i32, l1: f64, l2: f64, total: f64,
  w: usize, g: usize, means: usize, diagonal: usize, step: usize, scores: usize,
): f64 {
  const shift = scores + (<usize>n << 3);
  let violations: f64 = 0;
  for (const end = order + (<usize>count << 2); order < end; order += 4) {
    const j = load<usize>(order) << 3, start = starts + (load<usize>(slots + (j >> 1)) << 2);
    const at = load<usize>(start) << 2, length = load<i32>(start, 4) - load<i32>(start);
    const pairs = length == n ? -1 : length, first = (length == n ? values : rows) + at;
    const mean = load<f64>(means + j), moved = load<f64>(step + j), weight = load<f64>(w + j) + moved;
    const curvature = load<f64>(diagonal + j) + l2;
    const product = length == n ? dotDense(n, first, scores) : dotRow(length, first, values + at, scores);
    const slope = load<f64>(g + j) + l2 * moved + product - total * mean * load<f64>(shift);
    const target = curvature * weight - slope, size = abs(target) - l1;
    const next = size > 0 && curvature > 0 ? copysign(size, target) / curvature : 0, change = next - weight;
    if (change == 0) continue;
    violations += curvature * abs(change);
    store<f64>(step + j, next - load<f64>(w + j));
    store<f64>(shift, load<f64>(shift) + mean * change);
    addRow(pairs, first, values + at, n, 1, change, scores);
  }
  return violations;
}
