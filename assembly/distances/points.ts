// What the neighbours of one row are ranked by: ‖x − y‖² or ‖x − y‖₁ in f32. A lane holds a point, and adds its columns in
// order, so the sums are bit-identical to those of ../models/near-distance.ts.

// @ts-ignore: decorator
@inline
function computeTerms(isManhattan: bool, x: v128, y: usize): v128 {
  const differences = f32x4.sub(x, v128.load(y));
  return isManhattan ? f32x4.abs(differences) : f32x4.mul(differences, differences);
}

/**
 * out[i] ← the sum for x and point i, for `count` points of d numbers. `count` is rounded up to a multiple of 4, and
 * up to 3 numbers are read beyond x and the points.
 */
export function measurePoints(count: i32, d: i32, isManhattan: bool, x: usize, points: usize, out: usize): void {
  const bytes = <usize>d << 2;
  for (; count > 0; count -= 4, points += bytes << 2, out += 16) {
    let sums = f32x4.splat(0);
    for (let at: usize = 0; at < bytes; at += 16) {
      const query = v128.load(x + at), y = points + at;
      const a = computeTerms(isManhattan, query, y), b = computeTerms(isManhattan, query, y + bytes);
      const c = computeTerms(isManhattan, query, y + 2 * bytes), e = computeTerms(isManhattan, query, y + 3 * bytes);
      const abLow = v128.shuffle<f32>(a, b, 0, 4, 1, 5), ceLow = v128.shuffle<f32>(c, e, 0, 4, 1, 5);
      const abHigh = v128.shuffle<f32>(a, b, 2, 6, 3, 7), ceHigh = v128.shuffle<f32>(c, e, 2, 6, 3, 7);
      sums = f32x4.add(sums, v128.shuffle<f64>(abLow, ceLow, 0, 2));
      if (at + 4 < bytes) sums = f32x4.add(sums, v128.shuffle<f64>(abLow, ceLow, 1, 3));
      if (at + 8 < bytes) sums = f32x4.add(sums, v128.shuffle<f64>(abHigh, ceHigh, 0, 2));
      if (at + 12 < bytes) sums = f32x4.add(sums, v128.shuffle<f64>(abHigh, ceHigh, 1, 3));
    }
    v128.store(out, sums);
  }
}
