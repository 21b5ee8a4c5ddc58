// A custom layer: PReLU, a ReLU with a learned slope w per unit for negative inputs (He et al. 2015).
//
//   z = x for x > 0, else w x          ∂z/∂x = 1, else w          ∂z/∂w = 0, else x
//
// Rows are padded to a multiple of 4 values. This layer has as many outputs as inputs.

function stride(units: i32): usize {
  return (<usize>((units + 3) & ~3)) << 2;
}

/** z ← the output of the layer for `rows` rows of x. */
export function slope(
  rows: i32,
  inputs: i32,
  units: i32,
  x: usize,
  weights: usize,
  z: usize,
): void {
  const bytes = stride(units);
  for (; rows > 0; rows--, x += bytes, z += bytes) {
    for (let at: usize = 0; at < (<usize>units) << 2; at += 4) {
      const value = load<f32>(x + at);
      store<f32>(z + at, value > 0 ? value : value * load<f32>(weights + at));
    }
  }
}

/** D is the gradient with respect to z. Adds the input gradients to G, and the weight gradients to W. */
export function slope_back(
  rows: i32,
  inputs: i32,
  units: i32,
  x: usize,
  weights: usize,
  D: usize,
  G: usize,
  W: usize,
): void {
  const bytes = stride(units);
  for (; rows > 0; rows--, x += bytes, D += bytes, G += bytes) {
    for (let at: usize = 0; at < (<usize>units) << 2; at += 4) {
      const value = load<f32>(x + at),
        d = load<f32>(D + at);
      store<f32>(G + at, load<f32>(G + at) + d * (value > 0 ? 1 : load<f32>(weights + at)));
      if (value < 0) store<f32>(W + at, load<f32>(W + at) + d * value);
    }
  }
}
