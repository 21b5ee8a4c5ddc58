// Products of rows X of any storage with f64 matrices of `width` columns; `width` is 1 or even. A matrix over the
// features has d + 1 rows: the last belongs to the intercept, whose feature is 1.
//
// Dense f32 rows are multiplied in register tiles. Other rows are (column, value) pairs. `work` has `rowWorkBytes`: room
// to unpack a row, or for a strip of dense ones.
//
// The functions with tiles are large, and each has two callers, so it is not inlined. V8 then compiles none of them for a
// model with one output.

import { STORAGE_F32, openRow, rowColumns, rowValues, rowWorkBytes } from '../data';
import { addRow, dotRow } from '../linalg/row64';
import { ADJACENT, multiplyRows, SEPARATE } from '../linalg/tile';
import { addGradient, computeScores } from '../models/row-products';
import { high64, hsum64, low64, madd64, mulAdd } from '../simd';
import { curvature_multiply } from './losses';

// @ts-ignore: decorator
@inline
function loadTwo(x: usize): v128 {
  return low64(v128.load64_zero(x));
}

// @ts-ignore: decorator
@inline
function loadOne(x: usize): v128 {
  return low64(v128.load32_splat(x));
}

/** z ← the products of the rows a, b, c and e with the vector v, `stride` bytes apart. */
function multiplyFour(d: i32, a: usize, b: usize, c: usize, e: usize, v: usize, stride: usize, z: usize): void {
  let s0 = f64x2.splat(0), s1 = s0, s2 = s0, s3 = s0, j: usize = 0;
  for (const end = <usize>(d & ~1) << 2; j < end; j += 8, v += 16) {
    const w = v128.load(v);
    s0 = madd64(loadTwo(a + j), w, s0);
    s1 = madd64(loadTwo(b + j), w, s1);
    s2 = madd64(loadTwo(c + j), w, s2);
    s3 = madd64(loadTwo(e + j), w, s3);
  }
  if (d & 1) {
    const w = v128.load64_zero(v);
    s0 = madd64(loadOne(a + j), w, s0);
    s1 = madd64(loadOne(b + j), w, s1);
    s2 = madd64(loadOne(c + j), w, s2);
    s3 = madd64(loadOne(e + j), w, s3);
  }
  store<f64>(z, hsum64(s0));
  store<f64>(z + stride, hsum64(s1));
  store<f64>(z + 2 * stride, hsum64(s2));
  store<f64>(z + 3 * stride, hsum64(s3));
}

/** The same for a matrix V. */
function multiplyFourByMatrix<T>(
  d: i32, rowBytes: usize, a: usize, b: usize, c: usize, e: usize, V: usize, Z: usize,
): void {
  multiplyRows<f32, T>(SEPARATE, 0, 4, rowBytes, a, b, c, e, 0, 4, <usize>d << 2, V, rowBytes, 32, rowBytes, Z);
}

/** Z ← X V. Z has room for three more rows. */
export function rows_multiply(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, width: i32, V: usize, Z: usize, work: usize,
): void {
  const rowBytes = <usize>width << 3, bias = V + <usize>d * rowBytes, end = directory + (<usize>count << 4);
  if (storage != STORAGE_F32) {
    for (; directory < end; directory += 16, Z += rowBytes) {
      const n = openRow(storage, directory, d, scale, work);
      const columns = rowColumns(storage, directory, work), values = rowValues(storage, directory, d, work);
      if (width == 1) store<f64>(Z, dotRow(n, columns, values, V) + load<f64>(bias));
      else computeScores<f64>(n, columns, values, V, rowBytes, bias, Z);
    }
    return;
  }
  const factor = f64x2.splat(<f64>scale);
  const last = end - 16;
  if (width == 1) {
    // A row from each quarter: the processor prefetches four long streams better than many short ones.
    const quarter = <usize>((count + 3) >> 2) << 4;
    for (let at: usize = 0; at < quarter; at += 16, directory += 16) {
      const b = load<usize>(min(directory + quarter, last)), c = load<usize>(min(directory + 2 * quarter, last));
      multiplyFour(d, load<usize>(directory), b, c, load<usize>(min(directory + 3 * quarter, last)), V, quarter >> 1, Z + (at >> 1));
    }
    for (const next = Z + 2 * quarter; Z < next; Z += 16) v128.store(Z, madd64(factor, v128.load(Z), v128.load64_splat(bias)));
    return;
  }
  const first = Z;
  for (; directory + 64 <= end; directory += 64, Z += rowBytes << 2) {
    const a = load<usize>(directory), b = load<usize>(directory, 16);
    multiplyFourByMatrix<f64>(d, rowBytes, a, b, load<usize>(directory, 32), load<usize>(directory, 48), V, Z);
  }
  if (directory < end) {
    const a = load<usize>(directory), b = load<usize>(min(directory + 16, last)), c = load<usize>(last);
    multiplyFourByMatrix<f64>(d, rowBytes, a, b, c, c, V, Z);
  }
  for (let i = 0, z = first; i < (count + 3 & -4); i++) {
    for (let k: usize = 0; k < rowBytes; k += 16, z += 16) v128.store(z, madd64(factor, v128.load(z), v128.load(bias + k)));
  }
}

// @ts-ignore: decorator
@inline
function raise(x: v128, squared: bool): v128 {
  return squared ? f64x2.mul(x, x) : x;
}

/** g += Σ u_i x_i for four dense rows. */
// @ts-ignore: decorator
@inline
function addFour(squared: bool, d: i32, factor: f64, directory: usize, u: usize, g: usize): void {
  const a = load<usize>(directory), b = load<usize>(directory, 16), c = load<usize>(directory, 32), e = load<usize>(directory, 48);
  const u0 = f64x2.splat(factor * load<f64>(u)), u1 = f64x2.splat(factor * load<f64>(u, 8));
  const u2 = f64x2.splat(factor * load<f64>(u, 16)), u3 = f64x2.splat(factor * load<f64>(u, 24));
  // An odd d also changes the intercept's cell, which the caller overwrites.
  for (let j: usize = 0; j < <usize>d << 2; j += 8, g += 16) {
    let sum = madd64(raise(loadTwo(a + j), squared), u0, v128.load(g));
    sum = madd64(raise(loadTwo(b + j), squared), u1, sum);
    sum = madd64(raise(loadTwo(c + j), squared), u2, sum);
    v128.store(g, madd64(raise(loadTwo(e + j), squared), u3, sum));
  }
}

/** Most rows whose terms are summed in registers. More would evict each other from the L1 cache if they are 2ⁿ bytes apart. */
const STRIP_ROWS: i32 = 32;

/** G += Xᵀ U for `count` dense rows. Four columns at a time are copied to `strip`, which has 4 values of T for each row. */
function addRowsToMatrix<T>(
  squared: bool, count: i32, directory: usize, d: i32, scale: T, rowBytes: usize, U: usize, G: usize, strip: usize,
): void {
  const factor = v128.splat<T>(scale), step = <usize>sizeof<T>() << 2, end = strip + <usize>count * step;
  for (let j = 0; j < d; j += 4, G += rowBytes << 2) {
    for (let entry = directory, to = strip; to < end; entry += 16, to += step) {
      const x = load<usize>(entry) + (<usize>j << 2);
      if (sizeof<T>() == 4) v128.store(to, f32x4.mul(factor, v128.load(x)));
      else {
        v128.store(to, raise(f64x2.mul(factor, loadTwo(x)), squared));
        v128.store(to, raise(f64x2.mul(factor, loadTwo(x + 8)), squared), 16);
      }
    }
    multiplyRows<T, T>(ADJACENT, 1, d - j, rowBytes, 0, 0, 0, 0, strip, step, end, U, rowBytes, 32, rowBytes, G);
  }
}

/** G_j += x_j² u for a row of pairs. Without `columns` the row is dense. */
function addScalars(n: i32, columns: usize, values: usize, factor: f64, rowBytes: usize, u: usize, G: usize): void {
  for (let i: usize = 0; i < <usize>n; i++) {
    const x = <f64>load<f32>(values + (i << 2)), by = factor * (x * x);
    const g = G + (columns ? <usize>load<u32>(columns + (i << 2)) : i) * rowBytes;
    for (let k: usize = 0; k < rowBytes; k += 8) store<f64>(g + k, load<f64>(g + k) + by * load<f64>(u + k));
  }
}

function addSquares(n: i32, columns: usize, values: usize, u: f64, g: usize): void {
  for (const end = columns + (<usize>n << 2); columns < end; columns += 4, values += 4) {
    const x = f64x2.extract_lane(low64(v128.load32_zero(values)), 0), cell = g + (<usize>load<u32>(columns) << 3);
    store<f64>(cell, load<f64>(cell) + u * x * x);
  }
}

/** G += Xᵀ U. If `squared`, the elements of X are squared first. */
export function rows_multiply_transposed(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, width: i32, squared: i32, U: usize, G: usize, work: usize,
): void {
  const rowBytes = <usize>width << 3, bias = G + <usize>d * rowBytes, end = directory + (<usize>count << 4);
  let u = U;
  const before = load<f64>(bias);
  if (storage == STORAGE_F32 && width > 1) {
    for (const most = min(STRIP_ROWS, <i32>(rowWorkBytes(d) >> 5)); directory < end; ) {
      const rows = min(most, <i32>((end - directory) >> 4));
      if (squared) addRowsToMatrix<f64>(true, rows, directory, d, <f64>scale, rowBytes, u, G, work);
      else addRowsToMatrix<f64>(false, rows, directory, d, <f64>scale, rowBytes, u, G, work);
      directory += <usize>rows << 4;
      u += <usize>rows * rowBytes;
    }
  } else if (storage == STORAGE_F32) {
    const factor = squared ? <f64>scale * <f64>scale : <f64>scale;
    for (; directory + 64 <= end; directory += 64, u += 4 * rowBytes) {
      if (squared) addFour(true, d, factor, directory, u, G);
      else addFour(false, d, factor, directory, u, G);
    }
    for (; directory < end; directory += 16, u += rowBytes) {
      if (!squared) addRow(-1, load<usize>(directory), 0, d, scale, load<f64>(u), G);
      else addScalars(d, 0, load<usize>(directory), factor, rowBytes, u, G);
    }
  }
  for (; directory < end; directory += 16, u += rowBytes) {
    const n = openRow(storage, directory, d, scale, work);
    const columns = rowColumns(storage, directory, work), values = rowValues(storage, directory, d, work);
    if (squared && width == 1) addSquares(n, columns, values, load<f64>(u), G);
    else if (squared) addScalars(n, columns, values, 1, rowBytes, u, G);
    else if (width == 1) addRow(max(0, n), columns, values, d, 1, load<f64>(u), G);
    else addGradient<f64>(n, columns, values, u, G, rowBytes);
  }
  if (width == 1) {
    let sum = count & 1 ? v128.load64_zero(u - 8) : f64x2.splat(0);
    for (; U + 16 <= u; U += 16) sum = f64x2.add(sum, v128.load(U));
    store<f64>(bias, before + hsum64(sum));
  } else addToIntercepts(count, rowBytes, U, bias);
}

function addToIntercepts(count: i32, rowBytes: usize, U: usize, bias: usize): void {
  for (let i = 0; i < count; i++) {
    for (let k: usize = 0; k < rowBytes; k += 16, U += 16) v128.store(bias + k, f64x2.add(v128.load(bias + k), v128.load(U)));
  }
}

/** The sums of the lanes of four vectors. */
// @ts-ignore: decorator
@inline
function sumLanes(a: v128, b: v128, c: v128, e: v128): v128 {
  const ab = f32x4.add(v128.shuffle<f32>(a, b, 0, 4, 1, 5), v128.shuffle<f32>(a, b, 2, 6, 3, 7));
  const ce = f32x4.add(v128.shuffle<f32>(c, e, 0, 4, 1, 5), v128.shuffle<f32>(c, e, 2, 6, 3, 7));
  return f32x4.add(v128.shuffle<f64>(ab, ce, 0, 2), v128.shuffle<f64>(ab, ce, 1, 3));
}

/** g += Σ h_i (x_i·v + bias) x_i over the rows a, b, c and e. Returns the sum of their factors. */
function addFourProducts(
  d: i32, scale: f32, h: v128, bias: f32, a: usize, b: usize, c: usize, e: usize, v: usize, g: usize,
): f64 {
  // A row's padding may hold other targets.
  const tail = <usize>((d - 1) & ~3) << 2, mask = i32x4.le_s(i32x4(0, 1, 2, 3), i32x4.splat((d - 1) & 3)), t = v128.load(v + tail);
  let s0 = v128.and(mask, f32x4.mul(v128.load(a + tail), t)), s1 = v128.and(mask, f32x4.mul(v128.load(b + tail), t));
  let s2 = v128.and(mask, f32x4.mul(v128.load(c + tail), t)), s3 = v128.and(mask, f32x4.mul(v128.load(e + tail), t));
  for (let j: usize = 0; j < tail; j += 16) {
    const w = v128.load(v + j);
    s0 = mulAdd<f32>(v128.load(a + j), w, s0);
    s1 = mulAdd<f32>(v128.load(b + j), w, s1);
    s2 = mulAdd<f32>(v128.load(c + j), w, s2);
    s3 = mulAdd<f32>(v128.load(e + j), w, s3);
  }
  const z = f32x4.mul(h, mulAdd<f32>(f32x4.splat(scale), sumLanes(s0, s1, s2, s3), f32x4.splat(bias)));
  const u = f32x4.mul(f32x4.splat(scale), z);
  const u0 = v128.shuffle<f32>(u, u, 0, 0, 0, 0), u1 = v128.shuffle<f32>(u, u, 1, 1, 1, 1);
  const u2 = v128.shuffle<f32>(u, u, 2, 2, 2, 2), u3 = v128.shuffle<f32>(u, u, 3, 3, 3, 3);
  for (let j: usize = 0; j <= tail; j += 16) {
    const first = mulAdd<f32>(v128.load(a + j), u0, f32x4.mul(v128.load(b + j), u1));
    const sum = mulAdd<f32>(v128.load(c + j), u2, mulAdd<f32>(v128.load(e + j), u3, first));
    v128.store(g + j, f32x4.add(v128.load(g + j), sum));
  }
  return hsum64(f64x2.add(low64(z), high64(z)));
}

/** hessian_multiply_f32 for one output, by quarters as in rows_multiply. Returns the intercept's product. */
function multiplyHessianVector(count: usize, directory: usize, d: i32, scale: f32, H: usize, v: usize, bias: f32, g: usize): f64 {
  let sum: f64 = 0;
  const quarter = count >> 2, step = quarter << 4;
  for (let i: usize = 0; i < quarter; i++) {
    const row = directory + (i << 4), at = H + (i << 3);
    const low = v128.load64_lane(at + (step >> 1), v128.load64_zero(at), 1);
    const high = v128.load64_lane(at + step + (step >> 1), v128.load64_zero(at + step), 1);
    const h = v128.shuffle<f64>(f32x4.demote_f64x2_zero(low), f32x4.demote_f64x2_zero(high), 0, 2);
    const b = load<usize>(row + step), c = load<usize>(row + 2 * step), e = load<usize>(row + 3 * step);
    sum += addFourProducts(d, scale, h, bias, load<usize>(row), b, c, e, v, g);
  }
  for (let i = quarter << 2; i < count; i++) {
    const a = load<usize>(directory + (i << 4));
    sum += addFourProducts(d, scale, f32x4.demote_f64x2_zero(v128.load64_zero(H + (i << 3))), bias, a, a, a, a, v, g);
  }
  return sum;
}

/** hessian_multiply_f32 for several outputs, and up to STRIP_ROWS rows. */
function multiplyHessianStrip(
  rows: usize, directory: usize, d: i32, scale: f32, width: i32, H: usize, V: usize, bias: usize, G: usize, biasSums: usize, work: usize,
): void {
  const wide = <usize>width << 3, rowBytes = ((wide >> 1) + 8) & ~15, factor = f64x2.splat(<f64>scale);
  const Z = work + 16 * STRIP_ROWS, U = Z + (wide << 2), last = directory + ((rows - 1) << 4);
  for (let top: usize = 0; top < rows; top += 4, H += wide << 2) {
    const entry = directory + (top << 4), narrow = U + top * rowBytes, four = min<usize>(4, rows - top);
    const b = load<usize>(min(entry + 16, last)), c = load<usize>(min(entry + 32, last));
    multiplyFourByMatrix<f32>(d, rowBytes, load<usize>(entry), b, c, load<usize>(min(entry + 48, last)), V, narrow);
    for (let i: usize = 0; i < four; i++) {
      for (let k: usize = 0; k < wide; k += 16) {
        v128.store(Z + i * wide + k, madd64(factor, loadTwo(narrow + i * rowBytes + (k >> 1)), v128.load(bias + k)));
      }
    }
    curvature_multiply(<i32>four, width, H, Z);
    addToIntercepts(<i32>four, wide, Z, biasSums);
    for (let i: usize = 0; i < four; i++) {
      for (let k: usize = 0; k < wide; k += 16) {
        v128.store64_lane(narrow + i * rowBytes + (k >> 1), f32x4.demote_f64x2_zero(v128.load(Z + i * wide + k)), 0);
      }
    }
  }
  addRowsToMatrix<f32>(false, <i32>rows, directory, d, scale, rowBytes, U, G, work);
}

/** A strip, the f64 scores of four rows, and the f32 ones of the strip's rows. */
@binding
function hessianWorkBytes(width: i32): usize {
  return <usize>(32 * width + 4 * STRIP_ROWS * (width + 6));
}

/**
 * G += Xᵀ H X V for dense f32 rows, in f32 and so more than twice as fast. V and G are f32, and they or, with several
 * outputs, their rows are padded to a multiple of 4. Only their intercepts stay f64, at `bias` and `biasSums`.
 * H as in curvature_multiply. work: `hessianWorkBytes`.
 */
export function hessian_multiply_f32(
  count: i32, directory: usize, d: i32, scale: f32, width: i32, H: usize, V: usize, bias: usize, G: usize, biasSums: usize, work: usize,
): void {
  if (width == 1) {
    const sum = multiplyHessianVector(count, directory, d, scale, H, V, <f32>load<f64>(bias), G);
    store<f64>(biasSums, load<f64>(biasSums) + sum);
    return;
  }
  for (; count > STRIP_ROWS; count -= STRIP_ROWS, directory += 16 * STRIP_ROWS, H += <usize>width * (8 * STRIP_ROWS)) {
    multiplyHessianStrip(STRIP_ROWS, directory, d, scale, width, H, V, bias, G, biasSums, work);
  }
  if (count > 0) multiplyHessianStrip(count, directory, d, scale, width, H, V, bias, G, biasSums, work);
}

/** Adds the f32 `sums`, whose rows are padded to a multiple of 4, to the f64 matrix G, and clears them. */
export function sums_widen(height: i32, length: i32, sums: usize, G: usize): void {
  const rowBytes = <usize>((length + 3) & ~3) << 2;
  for (let i = 0, row = sums; i < height; i++, row += rowBytes) {
    let at = row;
    for (; at < row + (<usize>(length & ~1) << 2); at += 8, G += 16) v128.store(G, f64x2.add(v128.load(G), loadTwo(at)));
    if (length & 1) store<f64>(G, load<f64>(G) + <f64>load<f32>(at));
    G += <usize>(length & 1) << 3;
  }
  memory.fill(sums, 0, <usize>height * rowBytes);
}

/**
 * Keeps the rows whose `width` values in U are not all 0: copies their index entries to `kept`, and moves their values to
 * the front. Returns their number.
 */
export function rows_keep_nonzero(count: i32, directory: usize, width: i32, U: usize, kept: usize): i32 {
  const rowBytes = <usize>width << 3;
  let length: usize = 0;
  // Until the first zero, nothing has to move.
  for (; length < <usize>count && load<i64>(U + length * rowBytes) << 1 != 0; length++, directory += 16) {
    v128.store(kept + (length << 4), v128.load(directory));
  }
  for (let i = <i32>length, u = U + length * rowBytes; i < count; i++, directory += 16, u += rowBytes) {
    const to = U + length * rowBytes;
    let bits = load<i64>(u);
    store<i64>(to, bits);
    for (let k: usize = 8; k < rowBytes; k += 8) {
      bits |= load<i64>(u + k);
      store<i64>(to + k, load<i64>(u + k));
    }
    v128.store(kept + (length << 4), v128.load(directory));
    length += usize(bits << 1 != 0);
  }
  return <i32>length;
}
