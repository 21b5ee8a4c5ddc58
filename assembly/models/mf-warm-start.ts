// Warm start: initializes the rows of users or items from a trained factorization.

/**
 * Initializes n rows of `lanes` lanes from the model. Row r is copied from the model's row known[ids[r]], or is left
 * unchanged if this index is −1. The model's `nComponents` factors, times `unit`, go to the lanes from `skip` on. If `biases`
 * is given, unit² · (bias + shift) goes to lane `bias`.
 */
export function mf_begin(
  n: i32, lanes: i32, skip: i32, nComponents: i32, bias: i32, unit: f64, shift: f64,
  ids: usize, known: usize, factors: usize, biases: usize, rows: usize,
): void {
  for (let row = 0; row < n; row++) {
    const from = load<i32>(known + (<usize>load<i32>(ids + (<usize>row << 2)) << 2));
    if (from < 0) continue;
    const source = factors + <usize>from * (<usize>nComponents << 2), target = rows + <usize>row * (<usize>lanes << 2);
    for (let i: usize = 0; i < <usize>nComponents << 2; i += 4) {
      store<f32>(target + (<usize>skip << 2) + i, <f32>(unit * <f64>load<f32>(source + i)));
    }
    if (!biases) continue;
    const value = <f64>load<f32>(biases + (<usize>from << 2)) + shift;
    store<f32>(target + (<usize>bias << 2), <f32>(unit * unit * value));
  }
}
