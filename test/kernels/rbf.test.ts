// RBF kernel values of rows, and the inverse of a triangle, against float64.
import { test } from 'uvu';
import { sumBy, upTo } from '../../src/base/lists.ts';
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

onEveryBuild(
  'sparse landmarks are listed by column, and give the RBF kernel of sparse rows',
  (lab) => {
    const { kernels } = lab;
    const [d, m, count, gamma, stride] = [9, 6, 8, 0.7, 8];
    // The first m rows are the landmarks. Row 2 is empty, and the last column is far from 0 in the others.
    const cells = Float32Array.from(noise(count * d, 4), (x, at) => {
      if (Math.floor(at / d) === 2) return 0;
      return at % d === d - 1 ? 1000 + x : x * Number(at % 4 === 0);
    });
    const [scales, centres] = [noise(d, 5), noise(d, 6)].map((x) => Float32Array.from(x));
    const scaled = (i: number) => scales!.map((scale, j) => scale * cells[i * d + j]!);
    const sumSquares = (a: Float32Array, b: Float32Array) =>
      a.reduce((sum, x, j) => sum + (x - b[j]!) ** 2, 0);
    const listed = Array.from(cells.keys()).filter((at) => cells[at] !== 0);
    const rowStart = Int32Array.from(
      upTo(count + 1),
      (i) => listed.filter((at) => at < i * d).length,
    );
    const [directory, entries] = [lab.output(count * 16), rowStart[m]!];
    kernels.directory_csr(
      count,
      lab.input(rowStart),
      lab.input(Int32Array.from(listed, (at) => at % d)),
      lab.input(Float32Array.from(listed, (at) => cells[at]!)),
      lab.input(new Int32Array(count)),
      directory,
    );
    const [starts, norms] = [
      lab.output(new Int32Array(d + 2)),
      lab.output(new Float64Array(stride)),
    ];
    const [owners, points, by] = [
      lab.output(entries * 4),
      lab.output(entries * 4),
      lab.input(scales!),
    ];
    kernels.landmarks_count(m, directory, starts);
    let total = 0;
    const next = lab.output(Int32Array.from(lab.i32(starts, d + 2), (size) => (total += size)));
    kernels.landmarks_fill(0, 2, directory, by, next, owners, points);
    kernels.landmarks_fill(2, m - 2, directory + 32, by, next, owners, points);
    kernels.landmarks_norms(entries, owners, points, norms);
    const [products, z] = [lab.output(stride * 8), lab.output(count * stride * 4)];
    const lists = [by, next, owners, points, norms, products] as const;
    kernels.rows_likeness_sparse(2, count, directory, d, 1, m, gamma, ...lists, stride * 4, z, 0);
    const spread = kernels.landmarks_spread(m, d, lab.input(centres!), by, next, points);
    lab.check('sparse landmarks');
    const want = upTo(count * stride).map((at) => {
      const [i, l] = [Math.floor(at / stride), at % stride];
      return l < m ? Math.exp(-gamma * sumSquares(scaled(i), scaled(l))) : 0;
    });
    allClose(lab.f32(z, count * stride), want, 1e-5, 'kernel values');
    const centre = centres!.map((x, j) => x * scales![j]!);
    allClose([spread / sumBy(upTo(m), (l) => sumSquares(scaled(l), centre))], [1], 1e-9, 'spread');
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
