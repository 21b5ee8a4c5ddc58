// assembly/linalg/cholesky.ts, and the kernels that repack and shift rows, against float64: every n = 0…67.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { close, floats, lengths, onEveryBuild, createTestPrng, same } from '../helpers/lab.ts';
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

onEveryBuild(
  'cholesky factors A, and cholesky_solve_vector solves A x = b, up to rounding',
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
      const B = doubles(n, n);
      const X = lab.output(B);
      lab.kernels.cholesky_solve_vector(n, lab.input(L), X);
      lab.check(`solve n=${n}`);
      checkSolution(n, { A, L, B, X: lab.f64(X, n) });
    }
  },
);

/** |B − A X| ≤ γ_{3n+1} |L| |Lᵀ| |X| (Higham, theorem 10.4). */
function checkSolution(
  n: number,
  solved: { A: Float64Array; L: Float64Array; B: Float64Array; X: Float64Array },
): void {
  const { A, L, B, X } = solved;
  const whole = oracle.mirrored(A, n);
  for (let i = 0; i < n; i++) {
    const sizes = Array.from({ length: n }, (_, j) => oracle.product(L, n, i, j).size);
    let bound = 0;
    const terms = sizes.map((size, j) => {
      const x = X[j]!;
      bound += gamma(3 * n + 4, U64) * size * Math.abs(x);
      return whole[i * n + j]! * x;
    });
    close(sum(terms), B[i]!, bound, `n=${n} [${i}]`);
  }
}

onEveryBuild('cholesky returns the 1-based row of a non-positive pivot', (lab) => {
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

onEveryBuild('rows_repack copies between any strides and leaves the gaps untouched', (lab) => {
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
});

test.run();
