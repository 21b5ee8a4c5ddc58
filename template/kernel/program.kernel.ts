// AssemblyScript: a TypeScript dialect for WebAssembly. A kernel takes sizes and byte offsets into the
// memory that all threads share, and is stateless: no mutable globals, no `new`.

/**
 * For `rows` rows of f32 values, `stride` values apart: where y · w·x < 1, change += y · x.
 * Returns the sum of max(0, 1 − y · w·x). y is 1 for class 1, and −1 for others.
 */
export function hinge(
  rows: i32,
  columns: i32,
  stride: i32,
  x: usize,
  target: usize,
  w: usize,
  change: usize,
): f64 {
  assert(columns <= stride); // enabled by --check
  let loss: f64 = 0;
  for (let i = 0; i < rows; i++) {
    const row = x + 4 * <usize>i * <usize>stride;
    const y: f32 = load<i32>(target + 4 * <usize>i) == 1 ? 1 : -1;
    let score: f32 = 0;
    for (let j: usize = 0; j < <usize>columns; j++) {
      score += load<f32>(row + 4 * j) * load<f32>(w + 4 * j);
    }
    const slack: f32 = 1 - y * score;
    if (slack <= 0) continue;
    loss += slack;
    for (let j: usize = 0; j < <usize>columns; j++) {
      store<f32>(change + 4 * j, load<f32>(change + 4 * j) + y * load<f32>(row + 4 * j));
    }
  }
  return loss;
}
