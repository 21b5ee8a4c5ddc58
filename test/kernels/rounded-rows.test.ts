// Products with rows that are rounded to 7 bits, against float64.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../src/base/lists.ts';
import {
  roundedRowBytes,
  roundedVectorBytes,
  roundedWorkBytes,
} from '../../src/engine/memory/bindings/linalg/rounded-rows.ts';
import { noise, onEveryTile } from '../helpers/lab.ts';

onEveryTile('rounded rows give Yᵀ Y v within 2 %, for any number of rows and columns', (lab) => {
  const { kernels } = lab;
  for (const [n, d, width] of [
    [1, 1, 4],
    [13, 7, 4],
    [24, 70, 8],
    [256, 133, 20],
  ] as const) {
    lab.reset();
    const [stride, padded] = [(d + 3) & ~3, (n + 7) & ~7];
    const x = Float32Array.from(noise(n * stride, 1), (value) => 5 + value);
    const means = new Float32Array(stride).fill(10);
    const factors = Float32Array.from(noise(stride, 2), (value) => 2 + value);
    const [weights, units] = [noise(n, 3).map((w) => 2 + w), noise(d, 4).map((u) => 3 + u)];
    const v = noise(d * width, 5);
    const directory = lab.output(16 * n);
    kernels.directory_dense(n, 4 * stride, lab.input(x), lab.input(new Int32Array(n)), directory);
    const [panels, steps] = [lab.output(padded * roundedRowBytes(d)), lab.output(4 * padded)];
    const work = lab.output(roundedWorkBytes(d, width));
    const target = [lab.input(means), lab.input(factors), panels, steps, work] as const;
    const [w, half] = [lab.input(weights), n >> 1];
    kernels.rounded_store(1, half, directory, d, 2, w, 0, ...target);
    kernels.rounded_store(1, n - half, directory + 16 * half, d, 2, w + 8 * half, half, ...target);
    const [vectors, unitsAt] = [lab.output(width * roundedVectorBytes(d)), lab.input(units)];
    kernels.rounded_vectors(d, width, unitsAt, 8 * width, lab.input(v), vectors, work);
    const sums = lab.output(new Float32Array(width * roundedRowBytes(d)));
    kernels.rounded_multiply(n, d, width, vectors, panels, steps, sums, work);
    const block = lab.output(8 * d * width);
    kernels.rounded_products(d, width, 0.5, unitsAt, sums, 8 * width, block);
    lab.check(`${n} × ${d}`);
    const y = (i: number, j: number) => (2 * x[i * stride + j]! - 10) * factors[j]! * units[j]!;
    const found = lab.f64(block, d * width);
    const [errors, sizes] = [[] as number[], [] as number[]];
    for (const t of upTo(width)) {
      const z = upTo(n).map(
        (i) => weights[i]! * sumBy(upTo(d), (j) => y(i, j) * v[j * width + t]!),
      );
      const want = upTo(d).map((j) => 0.5 * sumBy(upTo(n), (i) => y(i, j) * z[i]!));
      errors.push(Math.hypot(...want.map((value, j) => value - found[j * width + t]!)));
      sizes.push(Math.hypot(...want));
    }
    assert.ok(
      Math.max(...errors) <= 0.02 * Math.max(...sizes),
      `${n} × ${d}: ${errors.join()}; ${sizes.join()}`,
    );
  }
});

test.run();
