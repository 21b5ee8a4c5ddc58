// Matrix products that read their operands in place, for a B so narrow that packing A (gemm.ts) would not pay.
//
//   C ← A B, or C + A B        A: m × k, with element (i, j) at A + i · across + j · along; B, C: row-major
import { DEPTH } from './gemm';
import { multiplyRows, SEPARATE } from './tile';

/** The product, with all k terms summed at once. `bytes`: of a row of C, a multiple of 16. */
export function multiplyStrided<T>(
  add: i32, m: i32, bytes: usize, k: i32, across: usize, along: usize, A: usize, bBytes: usize, B: usize,
  cBytes: usize, C: usize,
): void {
  for (; m > 0; m -= 4, A += across << 2, C += cBytes << 2) {
    // The last row stands in for missing ones.
    const b = m > 1 ? A + across : A, c = m > 2 ? b + across : b, d = m > 3 ? c + across : c;
    multiplyRows<T, T>(SEPARATE, add, m, bytes, A, b, c, d, 0, along, <usize>k * along, B, bBytes, 32, cBytes, C);
  }
}

/** The product in f32, summed in the order of gemm. n is a multiple of 4, and k > 0. */
export function f32_gemm_strided(
  add: i32, m: i32, n: i32, k: i32, across: i32, along: i32, A: usize, bBytes: i32, B: usize, cBytes: i32, C: usize,
): void {
  // Long rows are read to their end, four at a time, so that the processor prefetches them.
  for (const rows = k > DEPTH ? 4 : m; m > 0; m -= rows, A += rows * across, C += rows * cBytes) {
    for (let j = 0; j < k; j += DEPTH) {
      multiplyStrided<f32>(add | j, min(m, rows), n << 2, min(k - j, DEPTH), across, along, A + j * along, bBytes, B + j * bBytes, cBytes, C);
    }
  }
}
