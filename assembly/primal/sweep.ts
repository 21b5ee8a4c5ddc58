// Coordinate descent on columns, for the quadratic model of a loss with an L1 penalty. Column j has the entries
// [starts[j], starts[j + 1]) of `rows` (i32) and `values` (f32). A column with an entry for every row needs no row
// numbers, and is centred as it is read. The others are centred implicitly.

import { STORAGE_F32, openRow, rowColumns, rowValues } from '../data';
import { addTo, dotPairs } from '../dual/batch';
import { hsum, mulAdd } from '../simd';

/**
 * Appends `count` rows, numbered from `row` on, to the columns. `cursors` (i32) has each column's next position. Without
 * `values`, only the cursors advance. Dense f32 rows keep their zeros.
 */
export function sweep_append(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, row: i32, cursors: usize, rows: usize, values: usize, work: usize,
): void {
  if (storage == STORAGE_F32) {
    for (let j: usize = 0; j < <usize>d << 2; j += 4) {
      const to = values + (load<usize>(cursors + j) << 2);
      addTo<i32>(cursors + j, count);
      for (let i: usize = 0; values && i < <usize>count << 2; i += 4) {
        store<f32>(to + i, scale * load<f32>(load<usize>(directory + (i << 2)) + j));
      }
    }
    return;
  }
  for (const last = row + count; row < last; row++, directory += 16) {
    const n = openRow(storage, directory, d, scale, work);
    const columns = rowColumns(storage, directory, work), x = rowValues(storage, directory, d, work);
    for (let i: usize = 0; i < <usize>n << 2; i += 4) {
      const cursor = cursors + (load<usize>(columns + i) << 2), at = load<usize>(cursor) << 2;
      addTo<i32>(cursor, 1);
      if (!values) continue;
      store<i32>(rows + at, row);
      store<f32>(values + at, load<f32>(x + i));
    }
  }
}

/** (x − mean) · y */
function dotCentred(n: i32, mean: f32, x: usize, y: usize): f32 {
  const centre = f32x4.splat(mean);
  let a = f32x4.splat(0), b = a, rest: f32 = 0;
  for (; n >= 8; n -= 8, x += 32, y += 32) {
    a = mulAdd<f32>(f32x4.sub(v128.load(x), centre), v128.load(y), a);
    b = mulAdd<f32>(f32x4.sub(v128.load(x, 16), centre), v128.load(y, 16), b);
  }
  for (; n > 0; n--, x += 4, y += 4) rest += (load<f32>(x) - mean) * load<f32>(y);
  return hsum(f32x4.add(a, b)) + rest;
}

/** y += a h (x − mean) */
function addCentred(n: i32, a: f32, mean: f32, x: usize, h: usize, y: usize): void {
  const centre = f32x4.splat(mean), factor = f32x4.splat(a);
  let i: usize = 0;
  for (; i < <usize>(n & ~3) << 2; i += 16) {
    v128.store(y + i, mulAdd<f32>(f32x4.mul(factor, f32x4.sub(v128.load(x + i), centre)), v128.load(h + i), v128.load(y + i)));
  }
  for (; i < <usize>n << 2; i += 4) addTo<f32>(y + i, a * (load<f32>(x + i) - mean) * load<f32>(h + i));
}

/** y += a h x, for n pairs. */
function addSparse(n: i32, a: f32, rows: usize, x: usize, h: usize, y: usize): void {
  for (const end = rows + (<usize>n << 2); rows < end; rows += 4, x += 4) {
    const i = load<usize>(rows) << 2;
    addTo<f32>(y + i, a * load<f32>(x) * load<f32>(h + i));
  }
}

/**
 * Updates the `count` features in `order` (i32) one after the other. Returns the sum of their optimality violations.
 *
 *   w, g, means, diagonal, step   f64 for each feature: g and diagonal are centred, and g includes the L2 penalty
 *   violations                    f64 for each feature: gets its violation
 *   H, total                      the rows' curvatures, f32, and their sum
 *   scores                        n f32: H times the columns times `step`
 *   shift                         one f64: means · step, over the columns that are centred implicitly
 */
export function sweep_update(
  count: i32, order: usize, starts: usize, rows: usize, values: usize, n: i32, l1: f64, l2: f64, total: f64, H: usize,
  w: usize, g: usize, means: usize, diagonal: usize, step: usize, violations: usize, scores: usize, shift: usize,
): f64 {
  let sum: f64 = 0;
  for (const end = order + (<usize>count << 2); order < end; order += 4) {
    const j = load<usize>(order) << 3, start = starts + (j >> 1);
    const at = load<usize>(start) << 2, length = load<i32>(start, 4) - load<i32>(start);
    const mean = load<f64>(means + j), moved = load<f64>(step + j), weight = load<f64>(w + j) + moved;
    const curvature = load<f64>(diagonal + j) + l2;
    const product = length == n
      ? <f64>dotCentred(n, <f32>mean, values + at, scores)
      : <f64>dotPairs<f32>(length, rows + at, values + at, scores, 4) - total * mean * load<f64>(shift);
    const target = curvature * weight - (load<f64>(g + j) + l2 * moved + product), size = abs(target) - l1;
    const next = size > 0 && curvature > 0 ? copysign(size, target) / curvature : 0, change = next - weight;
    store<f64>(violations + j, curvature * abs(change));
    if (change == 0) continue;
    sum += curvature * abs(change);
    store<f64>(step + j, next - load<f64>(w + j));
    if (length == n) addCentred(n, <f32>change, <f32>mean, values + at, H, scores);
    else {
      addTo<f64>(shift, mean * change);
      addSparse(length, <f32>change, rows + at, values + at, H, scores);
    }
  }
  return sum;
}

/**
 * Nesterov's extrapolation x ← x + β (x − last), last ← the old x. It applies to `step` at the `count` positions in
 * `order`, and to the n `scores`, which their last values follow.
 */
export function sweep_extrapolate(count: i32, order: usize, n: i32, beta: f64, step: usize, last: usize, scores: usize): void {
  for (const end = order + (<usize>count << 2); order < end; order += 4) {
    const j = load<usize>(order) << 3, x = load<f64>(step + j);
    store<f64>(step + j, x + beta * (x - load<f64>(last + j)));
    store<f64>(last + j, x);
  }
  for (const bytes = <usize>n << 2, end = scores + bytes; scores < end; scores += 4) {
    const x = load<f32>(scores);
    store<f32>(scores, x + <f32>beta * (x - load<f32>(scores + bytes)));
    store<f32>(scores + bytes, x);
  }
}
