// RBF kernel values of rows, and the inverse of a triangle, against float64.
import { test } from 'uvu';
import { allClose, noise, onEveryBuild } from '../helpers/lab.ts';

onEveryBuild(
  'rows_likeness computes the RBF kernel from dot products and zeroes the padding',
  (lab) => {
    for (const [d, m, offset] of [
      [1, 3, 0],
      [5, 4, 0],
      [7, 9, 0],
      // Far from 0, the products cancel.
      [2, 5, 100],
      [9, 6, 10_000],
    ] as const) {
      lab.reset();
      const [count, gamma] = [6, 0.7];
      const rows = Float32Array.from(noise(count * d, 1), (x) => x + offset);
      const points = Float32Array.from(noise(m * d, 2), (x) => x + offset);
      const of = (all: Float32Array, i: number) => all.subarray(i * d, (i + 1) * d);
      const stride = (m + 3) & ~3;
      const products = new Float32Array(count * stride).fill(NaN);
      const want = new Float64Array(count * stride);
      for (let i = 0; i < count; i++) {
        for (let j = 0; j < m; j++) {
          const [x, l] = [of(rows, i), of(points, j)];
          products[i * stride + j] = x.reduce((sum, value, k) => sum + value * l[k]!, 0);
          const apart = x.reduce((sum, value, k) => sum + (value - l[k]!) ** 2, 0);
          want[i * stride + j] = Math.exp(-gamma * apart);
        }
      }
      const norms = lab.output(stride * 4);
      lab.kernels.rows_squares(m, d, lab.input(points), norms);
      const z = lab.output(products);
      lab.kernels.rows_likeness(
        count,
        d,
        m,
        gamma,
        lab.input(rows),
        lab.input(points),
        norms,
        stride * 4,
        z,
      );
      lab.check(`${d} columns, ${m} points`);
      allClose(lab.f32(z, count * stride), want, 1e-5, `${d} columns, ${m} points`);
    }
  },
);

onEveryBuild('triangle_inverse inverts a lower triangular matrix', (lab) => {
  const n = 7;
  const L = noise(n * n, 3).map((x, at) => (at % (n + 1) === 0 ? 2 + x : x));
  const [out, work] = [lab.output(n * 8 * 4), lab.output(n * 8)];
  lab.kernels.triangle_inverse(n, lab.input(L), 32, out, work);
  lab.check('inverse');
  const inverse = lab.f32(out, n * 8);
  const product = Array.from({ length: n * n }, (_, at) => {
    const [i, j] = [Math.floor(at / n), at % n];
    let sum = 0;
    for (let k = j; k <= i; k++) sum += inverse[i * 8 + k]! * L[k * n + j]!;
    return sum;
  });
  const one = product.map((_, at) => (at % (n + 1) === 0 ? 1 : 0));
  allClose(product, one, 1e-5, 'L⁻¹ L');
});

test.run();
