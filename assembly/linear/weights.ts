// Conversions of a model's weights: from f64 to f32, and through an affine map of the scores.

/** out ← x rounded to f32 precision. Both arrays are f64. */
export function weights_round(n: i32, x: usize, out: usize): void {
  let i: usize = 0;
  for (; i + 16 <= <usize>n << 3; i += 16) v128.store(out + i, f64x2.promote_low_f32x4(f32x4.demote_f64x2_zero(v128.load(x + i))));
  if (n & 1) store<f64>(out + i, <f64><f32>load<f64>(x + i));
}

/** Converts the first `count` values of each row from f64 to f32. Strides are in bytes. */
export function weights_narrow(
  rows: i32, count: i32, xStride: i32, x: usize, outStride: i32, out: usize,
): void {
  for (let i = 0; i < rows; i++) {
    let k: usize = 0;
    for (; k + 2 <= <usize>count; k += 2) {
      v128.store64_lane(out + (k << 2), f32x4.demote_f64x2_zero(v128.load(x + (k << 3))), 0);
    }
    if (k < <usize>count) store<f32>(out + (k << 2), <f32>load<f64>(x + (k << 3)));
    x += xStride;
    out += outStride;
  }
}

/**
 * Folds the affine map z → zᵀM + m of the scores into the weights W (d × K f32) and intercepts b (K f32, or 0). `map`
 * holds M and then m, (K + 1) × K f32. `out` gets the new W and then b, (d + 1) × K f32.
 */
export function weights_map(d: i32, K: i32, w: usize, b: usize, map: usize, out: usize): void {
  const bytes = <usize>K << 2;
  for (let j = 0; j <= d; j++) {
    const row = j < d ? w + <usize>j * bytes : b;
    for (let k: usize = 0; k < bytes; k += 4) {
      let sum: f64 = j < d ? 0 : <f64>load<f32>(map + <usize>K * bytes + k);
      for (let i: usize = 0; row && i < <usize>K; i++) {
        sum += <f64>load<f32>(row + (i << 2)) * <f64>load<f32>(map + i * bytes + k);
      }
      store<f32>(out + k, <f32>sum);
    }
    out += bytes;
  }
}
