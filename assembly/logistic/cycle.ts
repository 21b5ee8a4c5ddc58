// Coordinate descent on the quadratic model of the loss, with the penalty, on the columns of sparse data:
//
//   min_Δ  g'Δ + ½ Δ' (Σ h x xᵀ + l2 I) Δ + l1 ‖w + Δ‖₁ + l2 w'Δ
//
// It takes one feature after the other, and keeps the products t = X·Δ up to date (Yuan, Ho and Lin 2012, newGLMNET).
// A cycle visits each entry of a listed feature twice at most.
//
// `places` has 16 bytes per partition: the addresses of place, starts, entries (assembly/linear/columns.ts) and of the
// row records, {t, h} in f64.

/**
 * One cycle over the `count` features in `list`. A feature leaves the list if its weight is 0 and 0 is optimal. w, g,
 * diagonal (Σ h x²) and step (Δ) have an f64 for each feature. Adds the features' optimality violations to the f64 at
 * `sum`. Returns the number of features left in the list.
 */
export function logistic_cycle(
  count: i32, list: usize, partitions: i32, places: usize, l1: f64, l2: f64, w: usize, g: usize, diagonal: usize,
  step: usize, sum: usize,
): i32 {
  let activeBytes: usize = 0;
  let violations: f64 = 0;
  for (let k: usize = 0; k < <usize>count << 2; k += 4) {
    const j = <usize>load<u32>(list + k);
    const at = j << 3;
    const start = load<f64>(w + at), moved = load<f64>(step + at), value = start + moved;
    let slope = load<f64>(g + at) + l2 * value;
    for (let p: usize = 0; p < <usize>partitions << 4; p += 16) {
      const cell = load<usize>(places + p, 4) + (<usize>load<u32>(load<usize>(places + p) + (j << 2)) << 2);
      const entries = load<usize>(places + p, 8), records = load<usize>(places + p, 12);
      const end = entries + (<usize>load<u32>(cell, 4) << 3);
      let a: f64 = 0, b: f64 = 0;
      let entry = entries + (<usize>load<u32>(cell) << 3);
      for (; entry + 16 <= end; entry += 16) {
        const one = records + (<usize>load<u32>(entry) << 4), two = records + (<usize>load<u32>(entry, 8) << 4);
        a += <f64>load<f32>(entry, 4) * load<f64>(one) * load<f64>(one, 8);
        b += <f64>load<f32>(entry, 12) * load<f64>(two) * load<f64>(two, 8);
      }
      if (entry < end) {
        const one = records + (<usize>load<u32>(entry) << 4);
        a += <f64>load<f32>(entry, 4) * load<f64>(one) * load<f64>(one, 8);
      }
      slope += a + b;
    }
    if (value == 0 && abs(slope) <= l1) continue;
    violations += value > 0 ? abs(slope + l1) : value < 0 ? abs(slope - l1) : abs(slope) - l1;
    store<i32>(list + activeBytes, <i32>j);
    activeBytes += 4;
    // 1e-12 avoids dividing by a curvature of 0. The next quadratic model corrects the resulting step.
    const curvature = load<f64>(diagonal + at) + l2 + 1e-12;
    const target = curvature * value - slope;
    const size = max<f64>(0, abs(target) - l1) / curvature;
    const change = (target < 0 ? -size : size) - value;
    if (change == 0) continue;
    store<f64>(step + at, moved + change);
    for (let p: usize = 0; p < <usize>partitions << 4; p += 16) {
      const cell = load<usize>(places + p, 4) + (<usize>load<u32>(load<usize>(places + p) + (j << 2)) << 2);
      const entries = load<usize>(places + p, 8), records = load<usize>(places + p, 12);
      const end = entries + (<usize>load<u32>(cell, 4) << 3);
      for (let entry = entries + (<usize>load<u32>(cell) << 3); entry < end; entry += 8) {
        const record = records + (<usize>load<u32>(entry) << 4);
        store<f64>(record, load<f64>(record) + change * <f64>load<f32>(entry, 4));
      }
    }
  }
  store<f64>(sum, load<f64>(sum) + violations);
  return <i32>(activeBytes >>> 2);
}

/** records_i ← {0, h_i} for n rows. */
export function logistic_records(n: i32, h: usize, records: usize): void {
  for (let i: usize = 0; i < <usize>n; i++) {
    store<f64>(records + (i << 4), 0);
    store<f64>(records + (i << 4), load<f64>(h + (i << 3)), 8);
  }
}

/** Σ h t over n rows, which is the change of the intercept's slope. */
export function logistic_drift(n: i32, records: usize): f64 {
  let sum: f64 = 0;
  for (let i: usize = 0; i < <usize>n << 4; i += 16) {
    sum += load<f64>(records + i) * load<f64>(records + i, 8);
  }
  return sum;
}

/** t_i += change for n rows. */
export function logistic_shift(n: i32, change: f64, records: usize): void {
  for (let i: usize = 0; i < <usize>n << 4; i += 16) {
    store<f64>(records + i, load<f64>(records + i) + change);
  }
}
