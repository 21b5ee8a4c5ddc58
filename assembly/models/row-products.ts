// Products of sparse rows, given as (column, value) pairs, with a matrix of d rows of Kp numbers of type T, f32 or
// f64.
//
//   z ← bias + Σ_j x_j W_j         scores: accumulated in registers, four vectors at a time
//   G_j += x_j r                   gradient: for each pair one broadcast, then one load and one
//                                  multiply-add for each vector
import { madd } from '../simd';

/** x · y + sum, for vectors of type T. */
// @ts-ignore: decorator
@inline
function multiplyAdd<T>(x: v128, y: v128, sum: v128): v128 {
  return sizeof<T>() == 4 ? madd(x, y, sum) : f64x2.add(sum, f64x2.mul(x, y));
}

// @ts-ignore: decorator
@inline
function splat<T>(values: usize): v128 {
  return sizeof<T>() == 4 ? v128.load32_splat(values) : f64x2.splat(<f64>load<f32>(values));
}

/** Like splat, for values[1]. The offset is encoded in the load instruction, which saves an addition. */
// @ts-ignore: decorator
@inline
function splatNext<T>(values: usize): v128 {
  return sizeof<T>() == 4 ? v128.load32_splat(values, 4) : f64x2.splat(<f64>load<f32>(values, 4));
}

/**
 * z[v…v+V) ← bias + Σ x_j W_j for one group of V ≤ 4 vectors. `w` already points at vector v. Two sets of accumulators
 * alternate, to hide the latency of the additions.
 */
// @ts-ignore: decorator
@inline
function scoreGroup<T>(
  V: i32, n: i32, columns: usize, values: usize, w: usize, rowBytes: usize, bias: usize, z: usize,
): void {
  let a = v128.splat<T>(<T>0), b = a, c = a, e = a;
  let a2 = a, b2 = a, c2 = a, e2 = a;
  if (bias) {
    a = v128.load(bias);
    if (V > 1) b = v128.load(bias, 16);
    if (V > 2) c = v128.load(bias, 32);
    if (V > 3) e = v128.load(bias, 48);
  }
  const end = columns + (<usize>(n & ~1) << 2);
  while (columns < end) {
    let row = w + <usize>load<u32>(columns) * rowBytes;
    let x = splat<T>(values);
    a = multiplyAdd<T>(x, v128.load(row), a);
    if (V > 1) b = multiplyAdd<T>(x, v128.load(row, 16), b);
    if (V > 2) c = multiplyAdd<T>(x, v128.load(row, 32), c);
    if (V > 3) e = multiplyAdd<T>(x, v128.load(row, 48), e);
    row = w + <usize>load<u32>(columns, 4) * rowBytes;
    x = splatNext<T>(values);
    a2 = multiplyAdd<T>(x, v128.load(row), a2);
    if (V > 1) b2 = multiplyAdd<T>(x, v128.load(row, 16), b2);
    if (V > 2) c2 = multiplyAdd<T>(x, v128.load(row, 32), c2);
    if (V > 3) e2 = multiplyAdd<T>(x, v128.load(row, 48), e2);
    columns += 8;
    values += 8;
  }
  if (n & 1) {
    const row = w + <usize>load<u32>(columns) * rowBytes;
    const x = splat<T>(values);
    a = multiplyAdd<T>(x, v128.load(row), a);
    if (V > 1) b = multiplyAdd<T>(x, v128.load(row, 16), b);
    if (V > 2) c = multiplyAdd<T>(x, v128.load(row, 32), c);
    if (V > 3) e = multiplyAdd<T>(x, v128.load(row, 48), e);
  }
  v128.store(z, v128.add<T>(a, a2));
  if (V > 1) v128.store(z, v128.add<T>(b, b2), 16);
  if (V > 2) v128.store(z, v128.add<T>(c, c2), 32);
  if (V > 3) v128.store(z, v128.add<T>(e, e2), 48);
}

/** z ← bias + Σ_j x_j W_j. */
// @ts-ignore: decorator
@inline
export function computeScores<T>(
  n: i32, columns: usize, values: usize, w: usize, rowBytes: usize, bias: usize, z: usize,
): void {
  let at: usize = 0;
  for (; at + 64 <= rowBytes; at += 64) {
    scoreGroup<T>(4, n, columns, values, w + at, rowBytes, bias ? bias + at : 0, z + at);
  }
  const remaining = rowBytes - at;
  const tailBias = bias ? bias + at : 0;
  if (remaining == 48) scoreGroup<T>(3, n, columns, values, w + at, rowBytes, tailBias, z + at);
  else if (remaining == 32) scoreGroup<T>(2, n, columns, values, w + at, rowBytes, tailBias, z + at);
  else if (remaining == 16) scoreGroup<T>(1, n, columns, values, w + at, rowBytes, tailBias, z + at);
}

/** G_j += x_j r for one group of V vectors. */
// @ts-ignore: decorator
@inline
function gradientGroup<T>(
  V: i32, n: i32, columns: usize, values: usize, r: usize, g: usize, rowBytes: usize,
): void {
  const a = v128.load(r);
  let b = a, c = a, e = a;
  if (V > 1) b = v128.load(r, 16);
  if (V > 2) c = v128.load(r, 32);
  if (V > 3) e = v128.load(r, 48);
  const end = columns + (<usize>n << 2);
  while (columns < end) {
    const row = g + <usize>load<u32>(columns) * rowBytes;
    const x = splat<T>(values);
    v128.store(row, multiplyAdd<T>(x, a, v128.load(row)));
    if (V > 1) v128.store(row, multiplyAdd<T>(x, b, v128.load(row, 16)), 16);
    if (V > 2) v128.store(row, multiplyAdd<T>(x, c, v128.load(row, 32)), 32);
    if (V > 3) v128.store(row, multiplyAdd<T>(x, e, v128.load(row, 48)), 48);
    columns += 4;
    values += 4;
  }
}

/** G_j += x_j r for the columns j of a row. */
// @ts-ignore: decorator
@inline
export function addGradient<T>(
  n: i32, columns: usize, values: usize, r: usize, g: usize, rowBytes: usize,
): void {
  let at: usize = 0;
  for (; at + 64 <= rowBytes; at += 64) {
    gradientGroup<T>(4, n, columns, values, r + at, g + at, rowBytes);
  }
  const remaining = rowBytes - at;
  if (remaining == 48) gradientGroup<T>(3, n, columns, values, r + at, g + at, rowBytes);
  else if (remaining == 32) gradientGroup<T>(2, n, columns, values, r + at, g + at, rowBytes);
  else if (remaining == 16) gradientGroup<T>(1, n, columns, values, r + at, g + at, rowBytes);
}
