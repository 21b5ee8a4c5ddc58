// Helpers for recommendations: marks items with too few ratings, and scores items by popularity for unknown users.

/**
 * marks[i] ← 1 for items with fewer than `least` ratings, else 0. counts: u32 for each item. If counts are unknown,
 * pass the items' biases with least = 1: items without ratings have the bias 0.
 */
export function mf_rare(n: i32, least: u32, counts: usize, marks: usize): void {
  for (let i = 0; i < n; i++) {
    store<u8>(marks + <usize>i, u8(load<u32>(counts + (<usize>i << 2)) < least));
  }
}

/**
 * scores[i] ← n_i / (n_i + prior) · (b_i + p̄·q_i), where p̄ is the mean of all users' factors. This is how far item
 * i is above the mean for an average user, reduced if the item has few ratings.
 *
 *   counts               n_i (i32), or 0 for no reduction
 *   itemBias             b_i, or 0 without biases
 *   userRows, itemRows   rows of `nComponents` f32
 *   mean                 scratch for rank × f64
 *   scores               rows of 16 bytes: the score (f32), then zeros
 */
export function mf_liked(
  users: i32, items: i32, nComponents: i32, prior: f64, counts: usize, userRows: usize, itemRows: usize,
  itemBias: usize, mean: usize, scores: usize,
): void {
  const factors = <usize>nComponents;
  for (let k: usize = 0; k < factors; k++) store<f64>(mean + (k << 3), 0);
  for (let u = 0; u < users; u++, userRows += factors << 2) {
    for (let k: usize = 0; k < factors; k++) {
      store<f64>(mean + (k << 3), load<f64>(mean + (k << 3)) + <f64>load<f32>(userRows + (k << 2)));
    }
  }
  for (let i = 0; i < items; i++, itemRows += factors << 2, scores += 16) {
    let score: f64 = 0;
    for (let k: usize = 0; k < factors; k++) {
      score += load<f64>(mean + (k << 3)) * <f64>load<f32>(itemRows + (k << 2));
    }
    score /= <f64>max(users, 1);
    if (itemBias != 0) score += <f64>load<f32>(itemBias + (<usize>i << 2));
    if (counts != 0) {
      const n = <f64>load<i32>(counts + (<usize>i << 2));
      score *= n / (n + prior);
    }
    v128.store(scores, f32x4.replace_lane(f32x4.splat(0), 0, <f32>score));
  }
}
