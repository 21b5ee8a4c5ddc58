// assembly/linalg/gram.ts, and the kernels that repack and shift rows, against float64: every n = 0…67.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  allClose,
  close,
  floats,
  lengths,
  onEveryBuild,
  createTestPrng,
  same,
} from '../helpers/lab.ts';
import {
  listRowPairs,
  placeRows,
  randomRows,
  storages,
  type SampleRows,
} from '../helpers/samples.ts';
import * as oracle from '../oracle/gram.ts';
import { gamma, sum, U64 } from '../oracle/rounding.ts';

const doubles = (n: number, seed: number) => Float64Array.from(floats(n, createTestPrng(seed)));

/** A symmetric positive definite matrix as its lower triangle; above it is NaN, which must not be read. */
function definite(n: number): Float64Array {
  const root = doubles(n * n, 300 + n);
  return Float64Array.from({ length: n * n }, (_, at) => {
    const [i, j] = [Math.floor(at / n), at % n];
    if (j > i) return NaN;
    const terms = Array.from({ length: n }, (_, k) => root[i * n + k]! * root[j * n + k]!);
    return sum(terms) + (i === j ? 1 : 0);
  });
}

const drawRows = (columns: number): SampleRows =>
  randomRows({ count: 7, columns, classes: 2, seed: 40 + columns });

onEveryBuild('gram_correlate: correlations of centred columns, the sums gone', (lab) => {
  for (const n of lengths.slice(1)) {
    for (const centred of [0, 1] as const) {
      lab.reset();
      const rows = Array.from({ length: 2 * n + 3 }, (_, i) => [...doubles(n, 7 * i + n), 1]);
      const weights = rows.map((_, i) => 0.1 + (i % 5));
      const pairs = rows.map((row) => row.map((x, j) => [j, x] as const));
      const [ridge, slack] = [0.7, 1e-3];
      const total = sum(weights);
      const mean = (j: number) => sum(rows.map((row, i) => weights[i]! * row[j]!)) / total;
      const means = Array.from({ length: n }, (_, j) => (centred ? mean(j) : 0));
      const shifted = pairs.map((row) =>
        row.slice(0, n).map(([j, x]) => [j, x - means[j]!] as const),
      );
      const { value: own } = oracle.gram(shifted, n, weights);
      const size = (j: number) => Math.sqrt(own[j * n + j]! + ridge);
      const G = lab.output(oracle.gram(pairs, n + 1, weights).value);
      lab.kernels.gram_correlate(n, centred, ridge, slack, G);
      lab.check(`n=${n}`);
      lab.f64(G, n * n).forEach((got, at) => {
        const [i, j] = [Math.floor(at / n), at % n];
        if (j > i) return;
        const want = i === j ? 1 + slack : own[at]! / (size(i) * size(j));
        close(got, want, 1e-12, `n=${n} centred=${centred} [${i},${j}]`);
      });
    }
  }
});

onEveryBuild(
  'cholesky: L Lᵀ = A within n + 1 roundings of |L| |L|ᵀ; cholesky_solve: A X = B',
  (lab) => {
    for (const n of lengths) {
      lab.reset();
      const A = definite(n);
      const at = lab.output(A);
      assert.is(lab.kernels.cholesky(n, at), 0, `n=${n}`);
      lab.check(`n=${n}`);
      const L = lab.f64(at, n * n);
      for (let i = 0; i < n; i++) {
        for (let j = 0; j < n; j++) {
          if (j > i) assert.ok(Number.isNaN(L[i * n + j]), 'above the diagonal nothing is written');
          if (j > i) continue;
          const { value, size } = oracle.product(L, n, i, j);
          // Higham, theorem 10.3.
          close(value, A[i * n + j]!, gamma(n + 3, U64) * size, `n=${n} [${i},${j}]`);
        }
      }
      const lanes = 2 * (1 + (n % 3));
      const B = doubles(n * lanes, n);
      const X = lab.output(B);
      lab.kernels.cholesky_solve(n, lab.input(L), lanes * 8, X);
      lab.check(`solve n=${n}`);
      checkSolution(n, { A, L, B, X: lab.f64(X, n * lanes), lanes });
    }
  },
);

/** |B − A X| ≤ γ_{3n+1} |L| |Lᵀ| |X| (Higham, theorem 10.4). */
function checkSolution(
  n: number,
  solved: { A: Float64Array; L: Float64Array; B: Float64Array; X: Float64Array; lanes: number },
): void {
  const { A, L, B, X, lanes } = solved;
  const whole = oracle.mirrored(A, n);
  for (let i = 0; i < n; i++) {
    const sizes = Array.from({ length: n }, (_, j) => oracle.product(L, n, i, j).size);
    for (let k = 0; k < lanes; k++) {
      let bound = 0;
      const terms = sizes.map((size, j) => {
        const x = X[j * lanes + k]!;
        bound += gamma(3 * n + 4, U64) * size * Math.abs(x);
        return whole[i * n + j]! * x;
      });
      close(sum(terms), B[i * lanes + k]!, bound, `n=${n} [${i}][${k}]`);
    }
  }
}

onEveryBuild('cholesky_solve_columns: each column with a matrix of its own', (lab) => {
  for (const n of lengths.slice(1, 20)) {
    lab.reset();
    const [K, lanes] = [3, 4];
    const factors = Array.from({ length: K }, (_, k) => {
      const at = lab.output(definite(n).map((value, i) => (i % (n + 1) === 0 ? value + k : value)));
      assert.is(lab.kernels.cholesky(n, at), 0);
      return lab.f64(at, n * n);
    });
    const B = doubles(n * lanes, n);
    const alone = factors.map((L, k) => {
      const x = lab.output(B.filter((_, at) => at % lanes === k));
      lab.kernels.cholesky_solve_vector(n, lab.input(L), x);
      return lab.f64(x, n);
    });
    const all = lab.input(Float64Array.from(factors.flatMap((L) => [...L])));
    const [X, work] = [lab.output(B), lab.output(n * 8)];
    lab.kernels.cholesky_solve_columns(n, K, all, lanes * 8, X, work);
    lab.check(`n=${n}`);
    const want = B.map((value, at) => alone[at % lanes]?.[Math.floor(at / lanes)] ?? value);
    same(lab.f64(X, n * lanes), want, `n=${n}`);
  }
});

onEveryBuild('cholesky: a pivot that is not positive gives 1 + its row', (lab) => {
  for (const n of lengths.slice(1)) {
    for (const [row, pivot] of [
      [n - 1, 0],
      [n >> 1, -3],
      [0, NaN],
    ] as const) {
      lab.reset();
      const A = Float64Array.from({ length: n * n }, (_, at) => (at % (n + 1) === 0 ? 4 : 0));
      A[row * n + row] = pivot;
      assert.is(lab.kernels.cholesky(n, lab.output(A)), 1 + row, `n=${n} pivot ${pivot}`);
      lab.check(`n=${n}`);
    }
  }
  // [1 2; 2 1] is indefinite although its diagonal is positive.
  assert.is(lab.kernels.cholesky(2, lab.output(Float64Array.of(1, NaN, 2, 1))), 2);
});

onEveryBuild('rows_sum_columns: sums on top of what was there', (lab) => {
  for (const d of lengths) {
    const rows = drawRows(d);
    const before = doubles(d, d);
    const { length } = rows.pixels;
    const totals = Float64Array.from(before);
    const sizes = before.map(Math.abs);
    rows.pixels.forEach((_, i) => {
      for (const [j, x] of listRowPairs(rows, i)) {
        totals[j]! += x;
        sizes[j]! += Math.abs(x);
      }
    });
    const bound = sizes.map((size) => 2 * gamma(length, U64) * size);
    for (const storage of storages) {
      lab.reset();
      const { code, directory, scale } = placeRows(lab, rows, storage);
      const [sums, work] = [lab.output(before), lab.output(2 * (d + 16) * 4)];
      lab.kernels.rows_sum_columns(code, length, directory, d, scale, sums, work);
      lab.check(`${storage} d=${d}`);
      allClose(lab.f64(sums, d), totals, bound, `${storage} d=${d}`);
    }
  }
});

onEveryBuild(
  'rows_repack: packs, pads, repeats and takes single lanes, nothing in between',
  (lab) => {
    for (const n of lengths) {
      for (const rows of [0, 1, 5]) {
        for (const [from, to] of [
          [n, n],
          [n + 3, n],
          [n, n + 5],
          [0, n + 1],
        ] as const) {
          lab.reset();
          const source = floats(rows * from + n, createTestPrng(n));
          const before = floats(rows * to + n, createTestPrng(n + 1));
          const at = lab.output(before);
          lab.kernels.rows_repack(rows, n * 4, from * 4, to * 4, lab.input(source), at);
          lab.check(`n=${n}`);
          const want = before.slice();
          for (let i = 0; i < rows; i++) want.set(source.subarray(i * from, i * from + n), i * to);
          same(lab.f32(at, want.length), want, `n=${n} rows=${rows} ${from} → ${to}`);
        }
      }
    }
  },
);

test.run();
