// Euclidean distances of all pairs of f64 rows. They come from differences: ‖x‖² + ‖y‖² − 2 x·y would cancel for near rows
// that are far from the origin, such as Unix times.
import { madd64 } from '../simd';

// @ts-ignore: decorator
@inline
function addSquare(sum: v128, x: v128, y: v128): v128 {
  const difference = f64x2.sub(x, y);
  return madd64(difference, difference, sum);
}

/** The square roots of the lane sums of a and of b. */
// @ts-ignore: decorator
@inline
function takeRoots(a: v128, b: v128): v128 {
  return f64x2.sqrt(f64x2.add(v128.shuffle<f64>(a, b, 0, 2), v128.shuffle<f64>(a, b, 1, 3)));
}

/**
 * out[i][j] ← ‖x_i − y_j‖ for m rows x and n rows y of d numbers; d is even. Rows of out have outBytes bytes. Tiles have 2
 * rows x and 4 rows y, so m and n are rounded up to whole tiles.
 */
export function measurePairs(m: i32, n: i32, d: i32, X: usize, Y: usize, outBytes: usize, out: usize): void {
  const bytes = <usize>d << 3;
  for (; n > 0; n -= 4, Y += bytes << 2, out += 32) {
    for (let i = 0, x = X, to = out; i < m; i += 2, x += bytes, to += outBytes << 1) {
      let a0 = f64x2.splat(0), a1 = a0, a2 = a0, a3 = a0, b0 = a0, b1 = a0, b2 = a0, b3 = a0;
      for (let y = Y, end = Y + bytes; y < end; x += 16, y += 16) {
        const a = v128.load(x), b = v128.load(x + bytes);
        const y0 = v128.load(y), y1 = v128.load(y + bytes);
        a0 = addSquare(a0, a, y0);
        b0 = addSquare(b0, b, y0);
        a1 = addSquare(a1, a, y1);
        b1 = addSquare(b1, b, y1);
        const y2 = v128.load(y + 2 * bytes), y3 = v128.load(y + 3 * bytes);
        a2 = addSquare(a2, a, y2);
        b2 = addSquare(b2, b, y2);
        a3 = addSquare(a3, a, y3);
        b3 = addSquare(b3, b, y3);
      }
      v128.store(to, takeRoots(a0, a1));
      v128.store(to, takeRoots(a2, a3), 16);
      v128.store(to + outBytes, takeRoots(b0, b1));
      v128.store(to + outBytes, takeRoots(b2, b3), 16);
    }
  }
}
