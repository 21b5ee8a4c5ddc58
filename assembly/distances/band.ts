// A band of the matrix product W V in f64. Each sum is taken in order, so it is bit-identical to that of a plain loop.
import { madd64 } from '../simd';

/**
 * out[i][j] ← Σ_k W[i][k] V[k][j] for i < m, j < n and k < K. Rows of V and out have rowBytes bytes. Tiles have 2 rows and
 * 8 columns, so m and n are rounded up to whole tiles.
 */
export function multiplyBand(m: i32, n: i32, K: i32, W: usize, V: usize, rowBytes: usize, out: usize): void {
  const bytes = <usize>K << 3;
  for (; n > 0; n -= 8, V += 64, out += 64) {
    for (let i = 0, w = W, to = out; i < m; i += 2, w += bytes, to += rowBytes << 1) {
      let a0 = f64x2.splat(0), a1 = a0, a2 = a0, a3 = a0, b0 = a0, b1 = a0, b2 = a0, b3 = a0;
      for (let v = V, end = w + bytes; w < end; w += 8, v += rowBytes) {
        const a = v128.load64_splat(w), b = v128.load64_splat(w + bytes);
        const v0 = v128.load(v), v1 = v128.load(v, 16);
        a0 = madd64(a, v0, a0);
        b0 = madd64(b, v0, b0);
        a1 = madd64(a, v1, a1);
        b1 = madd64(b, v1, b1);
        const v2 = v128.load(v, 32), v3 = v128.load(v, 48);
        a2 = madd64(a, v2, a2);
        b2 = madd64(b, v2, b2);
        a3 = madd64(a, v3, a3);
        b3 = madd64(b, v3, b3);
      }
      v128.store(to, a0);
      v128.store(to, a1, 16);
      v128.store(to, a2, 32);
      v128.store(to, a3, 48);
      v128.store(to + rowBytes, b0);
      v128.store(to + rowBytes, b1, 16);
      v128.store(to + rowBytes, b2, 32);
      v128.store(to + rowBytes, b3, 48);
    }
  }
}
