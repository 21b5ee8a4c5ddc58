// Subspace iteration with the normalized adjacency matrix N = D^−½ W D^−½ of a graph in CSR form, where D has W's row sums.
// A block has `width` f32 for each row of the graph, a multiple of 4. A call works on the `count` rows that `rows` lists.
import { item } from '../tables/lists';
import { float, setFloat } from './umap-graph';

/** Writes the diagonal of D^−½ for the rows [first, last); 0 for a row without edges. */
@binding
export function umap_degrees(first: i32, last: i32, starts: usize, frequencies: usize, scales: usize): void {
  for (let row = first; row < last; row++) {
    let sum: f32 = 0;
    for (let edge = item(starts, row), end = item(starts, row + 1); edge < end; edge++) sum += float(frequencies, edge);
    setFloat(scales, row, sum > 0 ? 1 / sqrt(sum) : 0);
  }
}

/** Writes the entries of N for the rows [first, last). */
@binding
export function umap_normalize(first: i32, last: i32, starts: usize, tails: usize, frequencies: usize, scales: usize, entries: usize): void {
  for (let row = first; row < last; row++) {
    for (let edge = item(starts, row), end = item(starts, row + 1); edge < end; edge++)
      setFloat(entries, edge, float(frequencies, edge) * (float(scales, row) * float(scales, item(tails, edge))));
  }
}

// @ts-ignore: decorator
@inline
function finishGroup(product: v128, scale: f32, shift: f32, keep: f32, x: usize, z: usize): void {
  const shifted = f32x4.add(f32x4.mul(f32x4.splat(scale), product), f32x4.mul(f32x4.splat(shift), v128.load(x)));
  v128.store(z, f32x4.add(shifted, f32x4.mul(f32x4.splat(keep), v128.load(z))));
}

/** Z ← scale · N X + shift · X + keep · Z, a step of Chebyshev's recurrence. */
@binding
export function umap_multiply(
  count: i32, width: i32, scale: f32, shift: f32, keep: f32, rows: usize, starts: usize, tails: usize, entries: usize, X: usize, Z: usize,
): void {
  const bytes = <usize>width << 2;
  for (let i = 0; i < count; i++) {
    const row = item(rows, i), first = <usize>item(starts, row) << 2, end = <usize>item(starts, row + 1) << 2, own = <usize>row * bytes;
    // Eight columns at a time. The last four of a row may be read twice.
    for (let at: usize = 0; at < bytes; at += 32) {
      const second = min(at + 16, bytes - 16);
      let low = f32x4.splat(0), high = low;
      for (let edge = first; edge < end; edge += 4) {
        const entry = v128.load32_splat(entries + edge), x = X + load<usize>(tails + edge) * bytes;
        low = f32x4.add(low, f32x4.mul(entry, v128.load(x + at)));
        high = f32x4.add(high, f32x4.mul(entry, v128.load(x + second)));
      }
      finishGroup(low, scale, shift, keep, X + own + at, Z + own + at);
      if (second > at) finishGroup(high, scale, shift, keep, X + own + second, Z + own + second);
    }
  }
}

/** G (width × width f64) ← G + Xᵀ Z */
@binding
export function umap_gram(count: i32, width: i32, rows: usize, X: usize, Z: usize, G: usize): void {
  const bytes = <usize>width << 2;
  for (let i = 0; i < count; i++) {
    const own = <usize>item(rows, i) * bytes;
    for (let j = 0, out = G; j < width; j++) {
      const x = f64x2.splat(<f64>float(X + own, j));
      for (let at = Z + own; at < Z + own + bytes; at += 8, out += 16)
        v128.store(out, f64x2.add(v128.load(out), f64x2.mul(x, f64x2.promote_low_f32x4(v128.load64_zero(at)))));
    }
  }
}

/** Z ← X M, with M of width × width f32. */
@binding
export function umap_rotate(count: i32, width: i32, rows: usize, X: usize, M: usize, Z: usize): void {
  const bytes = <usize>width << 2;
  for (let i = 0; i < count; i++) {
    const own = <usize>item(rows, i) * bytes;
    for (let at: usize = 0; at < bytes; at += 16) {
      let sum = f32x4.splat(0);
      for (let j = 0; j < width; j++) sum = f32x4.add(sum, f32x4.mul(f32x4.splat(float(X + own, j)), v128.load(M + <usize>j * bytes + at)));
      v128.store(Z + own + at, sum);
    }
  }
}
