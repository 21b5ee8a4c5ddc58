// Metric learning on pairs of rows: after a linear map, similar rows should be close, and other rows far apart.
import { hsum } from '../simd';

/**
 * The term of a pair (i, j), two u32, is weight · ‖z_i − z_j‖². If margin > 0, the pairs are dissimilar, and it is
 * weight · max(0, margin − ‖z_i − z_j‖²). Only rows in [first, last) get results: row i adds the term to its f64 in `losses`,
 * and both rows add its gradient to U. Returns the sum of the added terms. Z and U: rows of `width` f32, a multiple of 4.
 */
export function pairs_pull(
  count: i32, width: i32, pairs: usize, weight: f64, margin: f32, first: u32, last: u32, Z: usize, U: usize,
  losses: usize,
): f64 {
  const bytes = <usize>width << 2, isDissimilar = margin > 0;
  let total: f64 = 0;
  for (const end = pairs + (<usize>count << 3); pairs < end; pairs += 8) {
    const rowI = load<u32>(pairs), rowJ = load<u32>(pairs, 4);
    const hasI = rowI - first < last - first, hasJ = rowJ - first < last - first;
    if (!hasI && !hasJ) continue;
    const i = <usize>rowI * bytes, j = <usize>rowJ * bytes;
    let sum = f32x4.splat(0);
    for (let at: usize = 0; at < bytes; at += 16) {
      const difference = f32x4.sub(v128.load(Z + i + at), v128.load(Z + j + at));
      sum = f32x4.add(sum, f32x4.mul(difference, difference));
    }
    const distance = hsum(sum);
    if (isDissimilar && distance >= margin) continue;
    if (hasI) {
      const term = weight * <f64>(isDissimilar ? margin - distance : distance), loss = losses + (<usize>rowI << 3);
      store<f64>(loss, load<f64>(loss) + term);
      total += term;
    }
    const factor = f32x4.splat(<f32>(isDissimilar ? -2 * weight : 2 * weight));
    for (let at: usize = 0; at < bytes; at += 16) {
      const step = f32x4.mul(factor, f32x4.sub(v128.load(Z + i + at), v128.load(Z + j + at)));
      if (hasI) v128.store(U + i + at, f32x4.add(v128.load(U + i + at), step));
      if (hasJ) v128.store(U + j + at, f32x4.sub(v128.load(U + j + at), step));
    }
  }
  return total;
}

/** From each list { row, `choices` other rows } (u32), writes the row and the nearest of the other rows to `pairs`. */
export function pairs_nearest(count: i32, choices: i32, width: i32, lists: usize, Z: usize, pairs: usize): void {
  const bytes = <usize>width << 2;
  for (const end = pairs + (<usize>count << 3); pairs < end; pairs += 8) {
    const row = load<u32>(lists), anchor = Z + <usize>row * bytes;
    let minDistance = f32.MAX_VALUE, best = load<u32>(lists, 4);
    lists += 4;
    for (let c = 0; c < choices; c++, lists += 4) {
      const other = Z + <usize>load<u32>(lists) * bytes;
      let sum = f32x4.splat(0);
      for (let at: usize = 0; at < bytes; at += 16) {
        const difference = f32x4.sub(v128.load(anchor + at), v128.load(other + at));
        sum = f32x4.add(sum, f32x4.mul(difference, difference));
      }
      const distance = hsum(sum);
      if (distance < minDistance) minDistance = distance, best = load<u32>(lists);
    }
    store<u32>(pairs, row);
    store<u32>(pairs, best, 4);
  }
}
