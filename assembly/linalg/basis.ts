// Conversions of tall matrices, such as bases of a subspace. A tall matrix has d rows of n f64. `aBytes` and `cBytes`
// are row strides.
import { f32_scale } from './vector';

/** C ← A. C may be A itself with another stride, or earlier columns of A. */
export function basis_copy(d: i32, n: i32, aBytes: i32, A: usize, cBytes: i32, C: usize): void {
  const bytes = <usize>n << 3;
  if (C == A && cBytes > aBytes) {
    for (let j = d - 1; j > 0; j--) memory.copy(C + j * cBytes, A + j * aBytes, bytes);
    return;
  }
  for (; d > 0; d--, A += aBytes, C += cBytes) {
    let c: usize = 0;
    for (; c + 16 <= bytes; c += 16) v128.store(C + c, v128.load(A + c));
    if (c < bytes) store<f64>(C + c, load<f64>(A + c));
  }
}

/** C (n × d) ← Aᵀ, in tiles that stay in the L1 cache. */
export function basis_transpose(d: i32, n: i32, aBytes: i32, A: usize, cBytes: i32, C: usize): void {
  for (let first = 0; first < n; first += 32) {
    const bytes = <usize>min(32, n - first) << 3;
    for (let j = 0; j < d; j++) {
      let from = A + j * aBytes + (first << 3), to = C + first * cBytes + (j << 3);
      for (const end = from + bytes; from < end; from += 8, to += cBytes) store<f64>(to, load<f64>(from));
    }
  }
}

/** Row j of C ← s_j times row j of A; s: d f64; n is even. C may be A itself. */
export function basis_scale(d: i32, n: i32, s: usize, aBytes: i32, A: usize, cBytes: i32, C: usize): void {
  for (; d > 0; d--, s += 8, A += aBytes, C += cBytes) {
    const by = v128.load64_splat(s);
    for (let c: usize = 0; c < <usize>n << 3; c += 16) v128.store(C + c, f64x2.mul(by, v128.load(A + c)));
  }
}

/** Like basis_scale, but C has f32 and no padding between its rows. */
export function basis_floats(d: i32, n: i32, s: usize, aBytes: i32, A: usize, C: usize): void {
  for (; d > 0; d--, s += 8, A += aBytes) {
    const by = load<f64>(s);
    for (let c: usize = 0; c < <usize>n << 3; c += 8, C += 4) store<f32>(C, <f32>(by * load<f64>(A + c)));
  }
}

/** C (n × d f32) ← Aᵀ */
function narrowRows(d: i32, n: i32, aBytes: i32, A: usize, cBytes: i32, C: usize): void {
  for (; n > 0; n--, A += 8, C += cBytes) {
    for (let j = 0; j < d; j++) store<f32>(C + (j << 2), <f32>load<f64>(A + j * aBytes));
  }
}

/** The f32 of largest magnitude. Among near ties the first wins, so that rounding cannot flip the sign. */
function findLargest(n: i32, x: usize): f32 {
  let largest: f32 = 0;
  for (; n > 0; n--, x += 4) if (abs(load<f32>(x)) > abs(largest) * 1.0001) largest = load<f32>(x);
  return largest;
}

/** Writes the columns of A as rows of `to` (n × d f32), each signed so that its largest magnitude is positive. */
export function basis_columns(d: i32, n: i32, aBytes: i32, A: usize, to: usize): void {
  for (let first = 0; first < d; first += 64) narrowRows(min(64, d - first), n, aBytes, A + first * aBytes, d << 2, to + (first << 2));
  for (; n > 0; n--, to += <usize>d << 2) if (findLargest(d, to) < 0) f32_scale(d, -1, to);
}
