// Products of one data row with f64 vectors. A row is n (column, value) pairs, or dense f32.
import { high64, low64 } from '../simd';

/** x·v for a row of n pairs. Four separate sums hide the latency of the additions. */
// @ts-ignore: decorator
@inline
export function dotRow(n: i32, columns: usize, values: usize, v: usize): f64 {
  let a: f64 = 0, b: f64 = 0, c: f64 = 0, e: f64 = 0;
  const body = columns + (<usize>(n & ~3) << 2), end = columns + (<usize>n << 2);
  while (columns < body) {
    a += <f64>load<f32>(values) * load<f64>(v + (<usize>load<u32>(columns) << 3));
    b += <f64>load<f32>(values, 4) * load<f64>(v + (<usize>load<u32>(columns, 4) << 3));
    c += <f64>load<f32>(values, 8) * load<f64>(v + (<usize>load<u32>(columns, 8) << 3));
    e += <f64>load<f32>(values, 12) * load<f64>(v + (<usize>load<u32>(columns, 12) << 3));
    columns += 16;
    values += 16;
  }
  while (columns < end) {
    a += <f64>load<f32>(values) * load<f64>(v + (<usize>load<u32>(columns) << 3));
    columns += 4;
    values += 4;
  }
  return a + b + (c + e);
}

/** out += a·x for a row of n pairs, or of d f32 if n < 0. */
// @ts-ignore: decorator
@inline
export function addRow(
  n: i32, columns: usize, values: usize, d: i32, scale: f32, a: f64, out: usize,
): void {
  if (n < 0) {
    const s = a * <f64>scale, av = f64x2.splat(s);
    const body = columns + (<usize>(d & ~3) << 2);
    while (columns < body) {
      const four = v128.load(columns);
      v128.store(out, f64x2.add(v128.load(out), f64x2.mul(av, low64(four))));
      v128.store(out, f64x2.add(v128.load(out, 16), f64x2.mul(av, high64(four))), 16);
      columns += 16;
      out += 32;
    }
    for (let i = 0; i < (d & 3); i++) {
      store<f64>(out, load<f64>(out) + s * <f64>load<f32>(columns));
      columns += 4;
      out += 8;
    }
    return;
  }
  const body = columns + (<usize>(n & ~3) << 2), end = columns + (<usize>n << 2);
  while (columns < body) {
    let cell = out + (<usize>load<u32>(columns) << 3);
    store<f64>(cell, load<f64>(cell) + a * <f64>load<f32>(values));
    cell = out + (<usize>load<u32>(columns, 4) << 3);
    store<f64>(cell, load<f64>(cell) + a * <f64>load<f32>(values, 4));
    cell = out + (<usize>load<u32>(columns, 8) << 3);
    store<f64>(cell, load<f64>(cell) + a * <f64>load<f32>(values, 8));
    cell = out + (<usize>load<u32>(columns, 12) << 3);
    store<f64>(cell, load<f64>(cell) + a * <f64>load<f32>(values, 12));
    columns += 16;
    values += 16;
  }
  while (columns < end) {
    const cell = out + (<usize>load<u32>(columns) << 3);
    store<f64>(cell, load<f64>(cell) + a * <f64>load<f32>(values));
    columns += 4;
    values += 4;
  }
}
