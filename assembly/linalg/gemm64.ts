// The product of dense f64 matrices.
//
//   C ← A B, or C + A B        A: m × k, with element (i, j) at A + i · across + j · along; B, C: row-major
//
// A block of B is packed into panels of 4 columns, which stay in the L2 cache. Strips of 4 rows of A then pass over
// them. Each element of C is summed in the order of k, one block at a time.
import { gemm_pack_rows } from './gemm';
import { multiplyStrided } from './gemm-strided';
import { ADJACENT, multiplyRows } from './tile';

/** The rows and columns of a block of B. */
const BLOCK_ROWS: i32 = 128;
const BLOCK_COLUMNS: i32 = 256;
const STRIP_BYTES: i32 = 32 * BLOCK_ROWS;

/** Bytes of work memory for a B of up to n columns: a strip, then the panels. */
@binding
@inline
export function gemm64WorkBytes(n: i32): i32 {
  return STRIP_BYTES * (1 + ((min(n, BLOCK_COLUMNS) + 3) >> 2));
}

/** Packs up to 4 rows of A, column by column. The last row stands in for missing ones. */
function packStrip(rows: i32, depth: i32, across: usize, along: usize, a: usize, to: usize): void {
  const b = rows > 1 ? a + across : a, c = rows > 2 ? b + across : b, d = rows > 3 ? c + across : c;
  for (let at: usize = 0, end = to + (depth << 5); to < end; to += 32, at += along) {
    v128.store(to, v128.load_lane<f64>(b + at, v128.load64_zero(a + at), 1));
    v128.store(to, v128.load_lane<f64>(d + at, v128.load64_zero(c + at), 1), 16);
  }
}

/** Multiplies `depth` columns of A by the panels in `work`. `bytes`: of a row of the result. */
function multiplyBlock(
  add: i32, m: i32, bytes: usize, depth: i32, across: usize, along: usize, A: usize, cBytes: usize, C: usize, work: usize,
): void {
  for (; m > 0; m -= 4, A += across << 2, C += cBytes << 2) {
    // The strips of a transposed A need no packing.
    const isStrip = across == 8 && m >= 4, first = isStrip ? A : work, step = isStrip ? along : 32;
    if (!isStrip) packStrip(m, depth, across, along, A, work);
    const end = first + step * depth;
    multiplyRows<f64, f64>(ADJACENT, add, m, bytes, 0, 0, 0, 0, first, step, end, work + STRIP_BYTES, 32, depth << 5, cBytes, C);
  }
}

/** n is even, and k > 0. */
export function f64_gemm(
  add: i32, m: i32, n: i32, k: i32, across: i32, along: i32, A: usize, bBytes: i32, B: usize, cBytes: i32, C: usize,
  work: usize,
): void {
  for (; k > 0; k -= BLOCK_ROWS, A += BLOCK_ROWS * along, B += BLOCK_ROWS * bBytes, add = 1) {
    const depth = min(k, BLOCK_ROWS);
    // A strip that serves a single wide tile is not worth packing.
    if (n <= 8) {
      multiplyStrided<f64>(add, m, n << 3, depth, across, along, A, bBytes, B, cBytes, C);
      continue;
    }
    for (let j = 0; j < n; j += BLOCK_COLUMNS) {
      const columns = min(n - j, BLOCK_COLUMNS);
      // Packing only copies bits, so an f64 passes as two f32.
      gemm_pack_rows(depth, depth, columns << 1, bBytes, B + (j << 3), work + STRIP_BYTES);
      multiplyBlock(add, m, columns << 3, depth, across, along, A, cBytes, C + (j << 3), work);
    }
  }
}
