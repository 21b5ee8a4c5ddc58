// Optimality violations per feature. The schedule uses them to choose features.

/**
 * out_j ← the distance of −(g_j + l2 w_j) from the subdifferential of l1 |w_j|, for d features, f64. For w_j = 0 the
 * threshold is `near` ≤ l1 instead of l1, so that almost violating features count too. If w_j = 0 and the distance is
 * positive, it is also appended to `fresh` (f64). Returns the length of `fresh`.
 */
export function logistic_violations(
  d: i32, l1: f64, l2: f64, near: f64, w: usize, g: usize, out: usize, fresh: usize,
): i32 {
  let count: usize = 0;
  for (let j: usize = 0; j < <usize>d << 3; j += 8) {
    const value = load<f64>(w + j);
    const slope = load<f64>(g + j) + l2 * value;
    let violation = max<f64>(0, abs(slope) - near);
    if (value != 0) {
      violation = abs(value > 0 ? slope + l1 : slope - l1);
    } else if (violation > 0) {
      store<f64>(fresh + count, violation);
      count += 8;
    }
    store<f64>(out + j, violation);
  }
  return <i32>(count >>> 3);
}

/**
 * Turns violations in `out` into priorities for the schedule. Features in use (w_j ≠ 0) get `ahead` added. For other
 * features, violations below `least` become 0. Returns the number of features in use.
 */
export function logistic_priorities(d: i32, ahead: f64, least: f64, w: usize, out: usize): i32 {
  let used = 0;
  for (let j: usize = 0; j < <usize>d << 3; j += 8) {
    const violation = load<f64>(out + j);
    if (load<f64>(w + j) != 0) {
      used++;
      store<f64>(out + j, violation + ahead);
    } else if (violation < least) {
      store<f64>(out + j, 0);
    }
  }
  return used;
}

/**
 * Lists (i32) all features with w_j ≠ 0, plus up to `most` others whose violation in `off` is positive and at least
 * `least`. Returns the length of the list.
 */
export function logistic_pick(d: i32, least: f64, most: i32, w: usize, off: usize, list: usize): i32 {
  let count: usize = 0;
  for (let j: usize = 0; j < <usize>d << 3; j += 8) {
    const violation = load<f64>(off + j);
    if (load<f64>(w + j) == 0 && (violation == 0 || violation < least || --most < 0)) continue;
    store<i32>(list + count, <i32>(j >>> 3));
    count += 4;
  }
  return <i32>(count >>> 2);
}

/**
 * residual_j ← −(g_j + l2 w_j ± l1) for features that are free to move. ± is the sign of w_j; for w_j = 0, the sign
 * that w_j would take. All other residuals are 0.
 */
export function logistic_free(d: i32, l1: f64, l2: f64, w: usize, g: usize, residual: usize): void {
  for (let j: usize = 0; j < <usize>d << 3; j += 8) {
    const value = load<f64>(w + j);
    const slope = load<f64>(g + j) + l2 * value;
    let descent: f64 = 0;
    if (value != 0) descent = value > 0 ? -slope - l1 : -slope + l1;
    else if (abs(slope) > l1) descent = slope > 0 ? -slope + l1 : -slope - l1;
    store<f64>(residual + j, descent);
  }
}

/** x_i ← 0 for every i with mask_i = 0. */
export function f64_mask(n: i32, mask: usize, x: usize): void {
  for (let i: usize = 0; i < <usize>n << 3; i += 8) if (load<f64>(mask + i) == 0) store<f64>(x + i, 0);
}

/**
 * Clips a step so that no weight changes sign. A weight that would cross 0 stops at 0, and is cleared in `free`. For
 * w_j = 0 the allowed sign is taken from `free`. Returns the number of clipped weights.
 */
export function logistic_project(d: i32, free: usize, w: usize, step: usize): i32 {
  let count = 0;
  for (let j: usize = 0; j < <usize>d << 3; j += 8) {
    const value = load<f64>(w + j);
    const sign = value == 0 ? load<f64>(free + j) : value;
    if ((value + load<f64>(step + j)) * sign >= 0) continue;
    store<f64>(step + j, -value);
    store<f64>(free + j, 0);
    count++;
  }
  return count;
}

/**
 * step_j ← S(w_j − s_j/m_j, l1/m_j) − w_j with s_j = g_j + l2 w_j. This is the best step if the curvature matrix is
 * diagonal, with m_j on the diagonal.
 */
export function logistic_shrink(
  d: i32, l1: f64, l2: f64, w: usize, g: usize, m: usize, step: usize,
): void {
  for (let j: usize = 0; j < <usize>d << 3; j += 8) {
    const value = load<f64>(w + j), curvature = load<f64>(m + j);
    const target = curvature * value - load<f64>(g + j) - l2 * value;
    const size = max<f64>(0, abs(target) - l1) / curvature;
    store<f64>(step + j, curvature > 0 ? (target < 0 ? -size : size) - value : 0);
  }
}
