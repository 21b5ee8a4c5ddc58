// The variables of a linear model's update. A step v has `width` f64 for each of `count` listed columns, and moves the weights by
//
//   δw_jk = s_jk v_jk        δb_k = s_dk v_dk − Σ_j m_j δw_jk
//
// The last listed column is d, that of the intercepts, and its centre m is 0. Weights and gradients have d + 1 rows of `width` f64.

/** s_jk ← 1 / √(curvature · squares_jk + penalty_j). Infinite `squares` fix a weight. */
export function update_scales(count: i32, width: i32, curvature: f64, squares: usize, penalties: usize, scales: usize): void {
  for (let i: usize = 0, cell: usize = 0; i < <usize>count; i++) {
    const penalty = load<f64>(penalties + (i << 3));
    for (let k = 0; k < width; k++, cell += 8) {
      store<f64>(scales + cell, 1 / sqrt(curvature * load<f64>(squares + cell) + penalty));
    }
  }
}

/** The listed rows of `weights` ← `saved`, which has only those rows, plus the change by the step. */
export function update_apply(
  count: i32, width: i32, list: usize, centres: usize, scales: usize, saved: usize, step: usize, weights: usize,
): void {
  const rowBytes = <usize>width << 3;
  for (let k: usize = 0; k < rowBytes; k += 8) {
    let shift: f64 = 0, to: usize = 0;
    for (let i: usize = 0, cell = k; i < <usize>count; i++, cell += rowBytes) {
      const change = load<f64>(scales + cell) * load<f64>(step + cell);
      to = weights + <usize>load<i32>(list + (i << 2)) * rowBytes + k;
      store<f64>(to, load<f64>(saved + cell) + change);
      shift += load<f64>(centres + (i << 3)) * change;
    }
    store<f64>(to, load<f64>(to) - shift);
  }
}

/** `out` ← the gradient by the step, from the `gradient` by the weights. */
export function update_gradient(
  count: i32, width: i32, list: usize, centres: usize, scales: usize, gradient: usize, out: usize,
): void {
  const rowBytes = <usize>width << 3;
  const intercepts = gradient + <usize>load<i32>(list + (<usize>(count - 1) << 2)) * rowBytes;
  for (let i: usize = 0, cell: usize = 0; i < <usize>count; i++) {
    const row = gradient + <usize>load<i32>(list + (i << 2)) * rowBytes, centre = load<f64>(centres + (i << 3));
    for (let k: usize = 0; k < rowBytes; k += 8, cell += 8) {
      store<f64>(out + cell, load<f64>(scales + cell) * (load<f64>(row + k) - centre * load<f64>(intercepts + k)));
    }
  }
}
