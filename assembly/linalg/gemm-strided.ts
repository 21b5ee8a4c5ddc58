// Matrix products that read their operands in place, for a B so narrow that packing A (gemm.ts) would not pay.
//
//   C ← A B, or C + A B        A: m × k, with element (i, j) at A + i · across + j · along; B, C: row-major
import { madd, madd64 } from '../simd';
import { DEPTH } from './gemm';

// @ts-ignore: decorator
@inline
function multiplyAdd<T>(a: v128, b: v128, c: v128): v128 {
  return sizeof<T>() == 4 ? madd(a, b, c) : madd64(a, b, c);
}

// @ts-ignore: decorator
@inline
function storeRow<T>(add: i32, isFull: bool, c: usize, low: v128, high: v128): void {
  v128.store(c, add ? v128.add<T>(v128.load(c), low) : low);
  if (isFull) v128.store(c, add ? v128.add<T>(v128.load(c, 16), high) : high, 16);
}

/** Computes up to 4 rows of C, in tiles of 32 bytes. The last row of A stands in for missing ones. k > 0. */
function multiplyRows<T>(
  add: i32, rows: i32, bytes: usize, k: i32, across: usize, along: usize, A: usize, bBytes: usize, B: usize,
  cBytes: usize, C: usize,
): void {
  const second = <usize>min(1, rows - 1) * across, third = <usize>min(2, rows - 1) * across;
  const fourth = <usize>min(3, rows - 1) * across, end = A + <usize>k * along;
  for (let j: usize = 0; j < bytes; j += 32) {
    let a0 = i32x4.splat(0), a1 = a0, b0 = a0, b1 = a0, c0 = a0, c1 = a0, d0 = a0, d1 = a0;
    let at = A, row = B + j;
    do {
      const low = v128.load(row), high = v128.load(row, 16);
      const a = v128.load_splat<T>(at), b = v128.load_splat<T>(at + second);
      const c = v128.load_splat<T>(at + third), d = v128.load_splat<T>(at + fourth);
      a0 = multiplyAdd<T>(a, low, a0);
      a1 = multiplyAdd<T>(a, high, a1);
      b0 = multiplyAdd<T>(b, low, b0);
      b1 = multiplyAdd<T>(b, high, b1);
      c0 = multiplyAdd<T>(c, low, c0);
      c1 = multiplyAdd<T>(c, high, c1);
      d0 = multiplyAdd<T>(d, low, d0);
      d1 = multiplyAdd<T>(d, high, d1);
      row += bBytes;
      at += along;
    } while (at != end);
    const isFull = j + 16 < bytes, to = C + j;
    storeRow<T>(add, isFull, to, a0, a1);
    if (rows > 1) storeRow<T>(add, isFull, to + cBytes, b0, b1);
    if (rows > 2) storeRow<T>(add, isFull, to + 2 * cBytes, c0, c1);
    if (rows > 3) storeRow<T>(add, isFull, to + 3 * cBytes, d0, d1);
  }
}

/** The product in f32, summed in the order of gemm. n is a multiple of 4, and k > 0. */
export function f32_gemm_strided(
  add: i32, m: i32, n: i32, k: i32, across: i32, along: i32, A: usize, bBytes: i32, B: usize, cBytes: i32, C: usize,
): void {
  for (; k > 0; k -= DEPTH, A += DEPTH * along, B += DEPTH * bBytes, add = 1) {
    for (let i = 0; i < m; i += 4) {
      multiplyRows<f32>(add, m - i, n << 2, min(k, DEPTH), across, along, A + i * across, bBytes, B, cBytes, C + i * cBytes);
    }
  }
}

/** Products of f64 summed at once: few enough that the rows of a transposed A stay in the L1 cache. */
const DEPTH_64: i32 = 64;

/** The product in f64. n is even, and k > 0. */
export function f64_gemm_strided(
  add: i32, m: i32, n: i32, k: i32, across: i32, along: i32, A: usize, bBytes: i32, B: usize, cBytes: i32, C: usize,
): void {
  for (; k > 0; k -= DEPTH_64, A += DEPTH_64 * along, B += DEPTH_64 * bBytes, add = 1) {
    for (let i = 0; i < m; i += 4) {
      multiplyRows<f64>(add, m - i, n << 3, min(k, DEPTH_64), across, along, A + i * across, bBytes, B, cBytes, C + i * cBytes);
    }
  }
}
