// assembly/linalg/covariance.ts and leading-eigen.ts, against sums and residuals in double precision.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../src/base/prng.ts';
import {
  covarianceCells,
  covarianceWorkBytes,
} from '../../src/engine/memory/bindings/linalg/covariance.ts';
import { close, onEveryTile } from '../helpers/lab.ts';

for (const [isBytes, isWeighted, usesFloats] of [
  [true, false],
  [true, true],
  [false, false],
  [false, true],
  [true, true, true],
  [false, false, true],
]) {
  const name = `${isBytes ? 'bytes' : 'floats far from 0'}${isWeighted ? ', weighted' : ''}`;
  onEveryTile(
    `covariance${usesFloats ? ' in f32' : ''} matches the float64 reference (${name})`,
    (lab) => {
      const prng = createPrng(7);
      for (const [count, d] of [[1, 1] as const, [13, 8] as const, [512, 19] as const]) {
        lab.reset();
        const offset = isBytes ? 0 : 1e5;
        // Bytes are as far from their origin as they can be, which must not overflow. One float is an outlier.
        const draw = (i: number) =>
          isBytes
            ? 255 - prng.below(3)
            : offset + (i === 5 ? 1e4 : prng.uniform() + (Math.floor(i / d) % 2));
        const x = isBytes ? new Uint8Array(count * d) : new Float32Array(count * d);
        for (let i = 0; i < x.length; i++) x[i] = draw(i);
        const at = lab.input(x);
        const rowBytes = d * x.BYTES_PER_ELEMENT;
        const directory = lab.input(
          Int32Array.from({ length: 4 * count }, (_, i) => at + (i >> 2) * rowBytes),
        );
        const w = Float64Array.from({ length: count }, () =>
          isWeighted ? 0.1 + prng.uniform() : 1,
        );
        const factors = Float32Array.from({ length: d }, (_, j) => Number(j !== 3));
        const vectors = [lab.input(new Float32Array(d).fill(offset)), lab.input(factors)] as const;
        const sums = lab.output(new Float64Array(covarianceCells(d)));
        const rows = [
          isBytes ? 0 : 1,
          count,
          directory,
          d,
          ...vectors,
          isWeighted ? lab.input(w) : 0,
        ] as const;
        const work = lab.output(covarianceWorkBytes(d));
        const add = usesFloats ? lab.kernels.covariance_add_floats : lab.kernels.covariance_add;
        for (let call = 0; call < 2; call++) add(...rows, sums, work);
        assert.ok(
          lab.f64(sums, covarianceCells(d)).every(Number.isFinite),
          'the padding is finite',
        );
        const [scales, means] = [(j: number) => j + 1, (j: number) => j / 2].map((value) =>
          lab.input(Float64Array.from({ length: d }, (_, j) => value(j))),
        );
        const A = lab.output(d * d * 8);
        lab.kernels.covariance_matrix(d, 3, scales!, means!, sums, A);
        lab.check(name);
        const matrix = lab.f64(A, d * d);
        const product = (i: number, j: number) =>
          2 *
          factors[i]! *
          factors[j]! *
          w.reduce((sum, c, r) => sum + c * (x[r * d + i]! - offset) * (x[r * d + j]! - offset), 0);
        for (let i = 0; i < d; i++) {
          for (let j = i; j < d; j++) {
            // Each of two columns is off by at most √count / 2 in a norm of 32,000; the errors are uncorrelated.
            const quantized =
              isBytes && !isWeighted ? 0 : i === j ? 1e-6 : Math.sqrt(count) / 32_000;
            const share = usesFloats ? (128 + 6) * 2 ** -24 : quantized;
            const scale = (i + 1) * (j + 1);
            const bound = scale * (share * Math.sqrt(product(i, i) * product(j, j)) + 1e-12);
            close(
              matrix[i * d + j]!,
              scale * (product(i, j) - (3 * i * j) / 4),
              bound,
              `${count} rows, cell ${i}, ${j}`,
            );
          }
        }
      }
    },
  );
}

const matrices: Readonly<Record<string, (i: number, j: number) => number>> = {
  full: (i, j) => Math.sin((i + 1) * (j + 1)),
  'equal eigenvalues': (i, j) => (i === j ? 2 : 1),
  'rank 2 with constant columns': (i, j) => (i % 3 === 0 || j % 3 === 0 ? 0 : 1 + i * j),
  diagonal: (i, j) => (i === j ? i % 4 : 0),
  zero: () => 0,
};

for (const [name, cell] of Object.entries(matrices)) {
  onEveryTile(`leading eigenvectors are orthonormal and satisfy A v = λ v (${name})`, (lab) => {
    for (const n of [1, 2, 7, 40]) {
      lab.reset();
      const k = Math.ceil(0.6 * n);
      const upper = Float64Array.from({ length: n * n }, (_, at) =>
        at % n >= Math.floor(at / n) ? cell(Math.floor(at / n), at % n) : NaN,
      );
      const capacity = 2 * n * n + 256;
      const [A, all, log] = [lab.output(upper), lab.output(n * 8), lab.output(capacity * 24)];
      const [V, work] = [lab.output(n * k * 8), lab.output(n * 24)];
      const rotations = lab.kernels.symmetric_values(n, capacity, A, all, log, work);
      assert.ok(rotations >= 0);
      const values = lab.f64(all, n);
      const order = Int32Array.from(values.keys()).sort((a, b) => values[b]! - values[a]!);
      lab.kernels.symmetric_rotate(n, k, rotations, lab.input(order), log, V);
      for (let index = n - 2; index >= 0; index--)
        lab.kernels.symmetric_reflect(n, k, index, A, V, work);
      lab.check(name);
      const vectors = lab.f64(V, n * k);
      const sum = (term: (i: number) => number) =>
        values.reduce((total, _, i) => total + term(i), 0);
      const bound = 20 * n * 2 ** -52 * Math.max(...values.map(Math.abs));
      close(
        sum((i) => values[i]!),
        sum((i) => cell(i, i)),
        bound,
        'trace',
      );
      for (let t = 0; t < k; t++) {
        for (let i = 0; i < n; i++) {
          const image = sum((j) => cell(i, j) * vectors[j * k + t]!);
          close(image, values[order[t]!]! * vectors[i * k + t]!, bound, `A v of ${n} rows`);
        }
        for (let u = 0; u <= t; u++) {
          close(
            sum((i) => vectors[i * k + t]! * vectors[i * k + u]!),
            Number(t === u),
            20 * n * 2 ** -52,
            'VᵀV',
          );
        }
      }
    }
  });
}

onEveryTile('symmetric_values returns −1 instead of overflowing its rotation log', (lab) => {
  const n = 7;
  const A = lab.output(
    Float64Array.from({ length: n * n }, (_, at) => matrices['full']!(Math.floor(at / n), at % n)),
  );
  const rotations = lab.kernels.symmetric_values(
    n,
    10,
    A,
    lab.output(n * 8),
    lab.output(240),
    lab.output(n * 24),
  );
  assert.is(rotations, -1);
  lab.check('log');
});

test.run();
