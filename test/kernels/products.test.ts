// assembly/linalg/products.ts, gemm-strided.ts, basis.ts and eigen.ts against float64.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { GEMM_WORK_BYTES, panelBytes } from '../../src/engine/memory/bindings/linalg/gemm.ts';
import { gemm64WorkBytes } from '../../src/engine/memory/bindings/linalg/gemm64.ts';
import {
  allClose,
  close,
  floats,
  noise,
  onEveryTile,
  createTestPrng,
  same,
} from '../helpers/lab.ts';
import { listRowPairs, placeRows, randomRows } from '../helpers/samples.ts';
import { eigenpairs } from '../oracle/eigen.ts';
import { gamma } from '../oracle/rounding.ts';

const [count, columns, width] = [9, 21, 28];
const rows = randomRows({ count, columns, classes: 2, seed: 4 });
const X = Array.from({ length: count }, (_, i) => {
  const row = new Float64Array(columns);
  for (const [j, x] of listRowPairs(rows, i)) row[j] = x;
  return row;
});

/** Σ of terms in float64, and how far f32 may be off. */
function summed(terms: readonly number[]) {
  const size = terms.reduce((sum, x) => sum + Math.abs(x), 0);
  return { value: terms.reduce((sum, x) => sum + x, 0), bound: gamma(terms.length + 2) * size };
}

for (const storage of ['u8', 'f32'] as const) {
  onEveryTile(`rows_floats converts rows to f32 and subtracts the origin, ${storage}`, (lab) => {
    const { code, directory, scale } = placeRows(lab, rows, storage);
    const origin = new Float32Array(24);
    origin.set(floats(columns, createTestPrng(2)));
    const to = lab.output(count * 24 * 4);
    lab.kernels.rows_floats(code, count, directory, columns, scale, lab.input(origin), to);
    X.forEach((row, i) => {
      const want = Float32Array.from(row, (x, j) => x - origin[j]!);
      same(lab.f32(to + i * 96, columns), want, `row ${i}`);
    });
    lab.check(storage);
  });
}

onEveryTile('sparse_times computes X V, and sparse_outer computes G + Xᵀ Z', (lab) => {
  const { directory } = placeRows(lab, rows, 'csr');
  const V = floats(columns * width, createTestPrng(3));
  const Z = lab.output(count * width * 4);
  lab.kernels.sparse_times(count, directory, width, lab.input(V), Z);
  X.forEach((row, i) => {
    for (let t = 0; t < width; t++) {
      const { value, bound } = summed(Array.from(row, (x, j) => x * V[j * width + t]!));
      close(lab.f32(Z + (i * width + t) * 4, 1)[0]!, value, bound, `z ${i}, ${t}`);
    }
  });
  const before = noise(columns * width, 5);
  const G = lab.output(before);
  lab.kernels.sparse_outer(count, directory, width, Z, G);
  const z = lab.f32(Z, count * width);
  const want = before.map((value, at) => {
    const [j, t] = [Math.floor(at / width), at % width];
    return X.reduce((sum, row, i) => sum + row[j]! * z[i * width + t]!, value);
  });
  allClose(lab.f64(G, columns * width), want, 1e-13, 'G');
  lab.check('sparse');
});

onEveryTile('rows_shift, f64_add_floats and factor_columns match plain loops', (lab) => {
  const [z, c] = [floats(3 * 8, createTestPrng(1)), floats(8, createTestPrng(2))];
  const [Z, totals] = [lab.output(z), lab.output(new Float64Array(8).fill(1))];
  lab.kernels.rows_shift(3, 8, lab.input(c), 0, Z, totals);
  const want = z.map((x, at) => Math.fround(x - c[at % 8]!));
  same(lab.f32(Z, 24), want, 'z − c');
  const sums = Array.from(c, (_, t) => 1 + want[t]! + want[8 + t]! + want[16 + t]!);
  allClose(lab.f64(totals, 8), sums, 1e-15, 'totals');
  const y = lab.output(Float64Array.of(1, 2, 3, 4));
  lab.kernels.f64_add_floats(4, lab.input(Float32Array.of(0.5, 1, 2, 4)), y);
  same(lab.f64(y, 4), [1.5, 3, 5, 8], 'y + x');
  const V = lab.output(3 * 8 * 4);
  const vectors = lab.input(Float32Array.of(1, 2, 3, 4, 5, 6));
  lab.kernels.factor_columns(2, 3, lab.input(Float32Array.of(1, 10, 0)), vectors, 8, V);
  const rest = [0, 0, 0, 0, 0, 0];
  same(lab.f32(V, 24), [1, 4, ...rest, 20, 50, ...rest, 0, 0, ...rest], 'V');
  const again = lab.output(24);
  lab.kernels.factor_rows(2, 3, 8, V, again);
  same(lab.f32(again, 6), [1, 20, 0, 4, 50, 0], 'the other way round');
  lab.check('vectors');
});

onEveryTile(
  'rows_extent summarizes observed values, and rows_complete imputes missing ones',
  (lab) => {
    const x = Float32Array.of(1, NaN, 2, 0, -3, 4, NaN, 0);
    const [at, target] = [lab.input(x), lab.input(new Int32Array(2))];
    const [directory, sums] = [lab.output(32), lab.output(new Float64Array(5).fill(1))];
    lab.kernels.directory_dense(2, 16, at, target, directory);
    const work = lab.output(2 * 19 * 4);
    lab.kernels.rows_extent(1, 2, directory, 3, 1, 0, sums, work);
    same(lab.f64(sums, 5), [31, 5, 2, 3, 3], 'Σ x², Σ x, below 0, missing');
    const weights = lab.input(Float64Array.of(3, 0.5));
    lab.kernels.rows_extent(1, 2, directory, 3, 1, weights, sums, work);
    same(lab.f64(sums, 5), [58.5, 14.5, 3, 5, 6.5], 'the same by the weights of rows');
    const own = lab.output(x);
    const [Z, V] = [new Float32Array(16), new Float32Array(24)];
    Z.set([2, 1]);
    Z.set([1, 3], 8);
    V.set([1, 5], 8);
    V.set([4, 2], 16);
    lab.kernels.rows_complete(2, 3, own, 8, lab.input(Z), lab.input(V));
    same(lab.f32(own, 8), [1, 7, 2, 0, -3, 4, 10, 0], 'completed');
    lab.check('missing');
  },
);

onEveryTile('basis kernels compute Aᵀ B, A U and row scaling for any number of rows', (lab) => {
  for (const [d, m, n] of [
    [1, 1, 2],
    [4, 3, 2],
    [7, 5, 10],
    [11, 9, 8],
  ] as const) {
    lab.reset();
    const [A, B, U] = [noise(d * 12, 1), noise(d * 12, 2), noise(m * n, 3)];
    const [a, b] = [lab.input(A), lab.output(B)];
    const out = lab.output(m * n * 8);
    const work = lab.output(gemm64WorkBytes(n));
    lab.kernels.f64_gemm(0, m, n, d, 8, 96, a, 96, b, n * 8, out, work);
    const cross = Array.from({ length: m * n }, (_, at) => {
      const [i, t] = [Math.floor(at / n), at % n];
      return Array.from({ length: d }, (_, j) => A[j * 12 + i]! * B[j * 12 + t]!);
    });
    allClose(
      lab.f64(out, m * n),
      cross.map((terms) => terms.reduce((x, y) => x + y, 0)),
      1e-14,
      `cross of ${d}`,
    );
    for (const add of [0, 1]) {
      const C = lab.output(B);
      lab.kernels.f64_gemm(add, d, n, m, 96, 8, a, n * 8, lab.input(U), 96, C, work);
      const want = B.map((old, at) => {
        const [j, t] = [Math.floor(at / 12), at % 12];
        if (t >= n) return old;
        let sum = add ? old : 0;
        for (let i = 0; i < m; i++) sum += A[j * 12 + i]! * U[i * n + t]!;
        return sum;
      });
      allClose(lab.f64(C, d * 12), want, 1e-14, `times of ${d}`);
    }
    const s = lab.input(Float64Array.from({ length: d }, (_, j) => j));
    const [scaled, narrow] = [lab.output(d * n * 8), lab.output(d * n * 4)];
    lab.kernels.basis_scale(d, n, s, 96, a, n * 8, scaled);
    lab.kernels.basis_floats(d, n, s, 96, a, narrow);
    const own = Array.from({ length: d * n }, (_, at) => {
      return Math.floor(at / n) * A[Math.floor(at / n) * 12 + (at % n)]!;
    });
    same(lab.f64(scaled, d * n), own, 'scaled');
    same(lab.f32(narrow, d * n), own.map(Math.fround), 'as floats');
    lab.check(`${d} rows`);
  }
});

onEveryTile(
  'basis_columns transposes vectors and makes their largest component positive',
  (lab) => {
    const to = lab.output(24);
    lab.kernels.basis_columns(3, 2, 16, lab.input(Float64Array.of(1, 2, -3, 1, 2, 0)), to);
    same(lab.f32(to, 6), [-1, 3, -2, 2, 1, 0], 'rows');
    lab.check('columns');
  },
);

onEveryTile(
  'symmetric_eigen finds orthonormal eigenvectors, even for degenerate matrices',
  (lab) => {
    for (const [n, kind] of [
      [1, 'random'],
      [2, 'random'],
      [5, 'random'],
      [24, 'random'],
      [6, 'equal'],
      [7, 'zero'],
      [9, 'low rank'],
    ] as const) {
      lab.reset();
      const cells = noise(n * n, n);
      const of = (i: number, j: number) => {
        if (kind === 'random') return cells[i * n + j]! + cells[j * n + i]!;
        if (kind === 'equal') return i === j ? 3 : 0;
        return kind === 'zero' ? 0 : cells[i]! * cells[j]!;
      };
      const A = Array.from({ length: n }, (_, i) => Array.from({ length: n }, (_, j) => of(i, j)));
      const [at, values] = [lab.output(Float64Array.from(A.flat())), lab.output(n * 8)];
      lab.kernels.symmetric_eigen(n, at, values, lab.output(24 * n));
      const [V, own] = [lab.f64(at, n * n), lab.f64(values, n)];
      const want = eigenpairs(A).map(({ value }) => value);
      allClose(
        [...own].sort((a, b) => b - a),
        want,
        1e-12,
        `${kind} ${n}`,
      );
      for (let t = 0; t < n; t++) {
        const v = V.subarray(t * n, (t + 1) * n);
        const image = A.map((row) => row.reduce((sum, x, j) => sum + x * v[j]!, 0));
        allClose(
          image,
          v.map((x) => own[t]! * x),
          1e-12,
          `${kind} ${n}, vector ${t}`,
        );
        for (let u = 0; u <= t; u++) {
          const product = v.reduce((sum, x, j) => sum + x * V[u * n + j]!, 0);
          close(product, u === t ? 1 : 0, 1e-13, `${kind} ${n}: vectors ${u}, ${t}`);
        }
      }
      lab.check(`${kind} ${n}`);
    }
  },
);

onEveryTile('symmetric_eigen terminates on NaN input', (lab) => {
  const at = lab.output(Float64Array.of(1, NaN, NaN, 2));
  lab.kernels.symmetric_eigen(2, at, lab.output(16), lab.output(48));
  assert.ok(lab.f64(at, 4).some(Number.isNaN));
});

onEveryTile('f64_gemm is exact on integers, across the edges of its blocks', (lab) => {
  const drawIntegers = (length, seed) => noise(length, seed).map((x) => Math.round(1e6 * x));
  for (const [m, n, k] of [
    [5, 8, 129],
    [3, 14, 128],
    [6, 258, 131],
    [9, 284, 257],
  ]) {
    const [A, B, C] = [drawIntegers(m * k, 1), drawIntegers(k * n, 2), drawIntegers(m * n, 3)];
    for (const [add, across, along] of [
      [0, k, 1],
      [1, k, 1],
      [0, 1, m],
    ]) {
      lab.reset();
      const [a, b, c] = [lab.input(A), lab.input(B), lab.output(C)];
      const work = lab.output(gemm64WorkBytes(n));
      lab.kernels.f64_gemm(add, m, n, k, 8 * across, 8 * along, a, 8 * n, b, 8 * n, c, work);
      const want = C.map((old, at) => {
        const [i, j] = [Math.floor(at / n), at % n];
        let sum = add * old;
        for (let t = 0; t < k; t++) sum += A[i * across + t * along] * B[t * n + j];
        return sum;
      });
      same(lab.f64(c, m * n), want, `${m} × ${n} × ${k}`);
      lab.check('f64_gemm');
    }
  }
});

onEveryTile('f32_gemm_strided is bit-identical to gemm, including for a transposed A', (lab) => {
  for (const [m, n, k] of [
    [1, 4, 1],
    [6, 12, 7],
    [7, 16, 515],
  ] as const) {
    for (const flag of [0, 1]) {
      lab.reset();
      const draw = (length: number) => floats(length, createTestPrng(length));
      const [A, B, panels] = [
        lab.input(draw(m * k)),
        lab.input(draw(k * n)),
        lab.output(panelBytes(k, n)),
      ];
      const [got, want] = [lab.output(draw(m * n)), lab.output(draw(m * n))];
      const [across, along] = flag ? [4, m * 4] : [k * 4, 4];
      lab.kernels.gemm_pack(0, k, n, n * 4, B, panels);
      lab.kernels.gemm(
        flag,
        flag,
        m,
        n,
        k,
        flag ? along : across,
        A,
        panels,
        n * 4,
        want,
        lab.output(GEMM_WORK_BYTES),
      );
      lab.kernels.f32_gemm_strided(flag, m, n, k, across, along, A, n * 4, B, n * 4, got);
      same(lab.f32(got, m * n), lab.f32(want, m * n), `${m} × ${n} × ${k}`);
      lab.check('strided');
    }
  }
});

onEveryTile('basis_copy changes the stride in place, and basis_transpose transposes', (lab) => {
  const [d, n, values] = [3, 35, noise(3 * 40, 1)];
  const [A, C] = [lab.output(values), lab.output(d * n * 8)];
  lab.kernels.basis_copy(d, n, n * 8, A, 320, A);
  lab.kernels.basis_transpose(d, n, 320, A, d * 8, C);
  lab.kernels.basis_copy(d, n, 320, A, n * 8, A);
  const rows = values.subarray(0, d * n);
  allClose(lab.f64(A, d * n), rows, 0, 'copied');
  allClose(
    lab.f64(C, d * n),
    rows.map((_, at) => rows[(at % d) * n + Math.floor(at / d)]!),
    0,
    'transposed',
  );
  lab.check('basis');
});

onEveryTile('rows_stride, row_scale_twice and f32_mirror match known results', (lab) => {
  const directory = lab.input(Int32Array.from([64, 96, 128, 192].flatMap((at) => [at, 0, 0, 0])));
  assert.equal(
    [1, 3, 4].map((length) => lab.kernels.rows_stride(length, directory)),
    [0, 32, 0],
  );
  const [s, x] = [Float64Array.of(2, 3, 2 ** -100), Float32Array.of(1, -1, 2 ** 100)];
  const [y, A] = [lab.output(12), lab.output(Float32Array.of(1, 2, 3, 4))];
  lab.kernels.row_scale_twice(3, 2, lab.input(s), lab.input(x), y);
  assert.equal([...lab.f32(y, 3)], [8, -18, 2 ** -99]);
  lab.kernels.f32_mirror(2, 8, A);
  assert.equal([...lab.f32(A, 4)], [1, 3, 3, 4]);
  lab.check('small kernels');
});

test.run();
