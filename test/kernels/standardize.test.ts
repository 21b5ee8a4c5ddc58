// assembly/linear/standardize.ts against float64.
import * as assert from 'uvu/assert';
import { test } from 'uvu';
import {
  allClose,
  close,
  floats,
  integers,
  noise,
  onEveryBuild,
  createTestPrng,
  same,
} from '../helpers/lab.ts';
import { sum } from '../oracle/rounding.ts';

const drawFactors = (d: number) => noise(d, d, 3).map(Math.abs);

onEveryBuild('entries_standardize computes (value − shift) × factor with one rounding', (lab) => {
  for (const n of [0, 1, 7, 40]) {
    lab.reset();
    const [index, value] = [integers(n, 9, createTestPrng(n)), floats(n, createTestPrng(n + 1))];
    const [shifts, factors] = [noise(9, 4, 2), drawFactors(9)];
    const at = lab.output(value);
    lab.kernels.entries_standardize(
      n,
      lab.input(index),
      at,
      lab.input(shifts),
      lab.input(factors),
      at,
    );
    lab.check(`n=${n}`);
    same(
      lab.f32(at, n),
      value.map((x, i) => (x - shifts[index[i]!]!) * factors[index[i]!]!),
      `n=${n}`,
    );
  }
});

onEveryBuild('rows_standardize: pixels and numbers become padded rows of f32', (lab) => {
  for (const d of [1, 4, 15, 16, 33]) {
    const [rows, outStride] = [3, (d + 3) & ~3];
    const [shifts, factors] = [noise(d, 4, 2), drawFactors(d)];
    for (const code of [0, 1]) {
      lab.reset();
      const stride = code === 0 ? (d + 15) & ~15 : outStride;
      const pixels = integers(rows * stride, 256, createTestPrng(d));
      const scale = Math.fround(code === 0 ? 1 / 255 : 1);
      const x =
        code === 0 ? lab.input(Uint8Array.from(pixels)) : lab.output(Float32Array.from(pixels));
      // Numbers stay where they are.
      const out = code === 0 ? lab.output(rows * outStride * 4) : x;
      const given = [
        code,
        rows,
        d,
        stride,
        scale,
        x,
        lab.input(shifts),
        lab.input(factors),
        outStride,
        out,
      ] as const;
      lab.kernels.rows_standardize(...given);
      lab.check(`d=${d} storage=${code}`);
      lab.f32(out, rows * outStride).forEach((got, at) => {
        const [i, j] = [Math.floor(at / outStride), at % outStride];
        const want =
          j < d ? factors[j]! * (Math.fround(scale * pixels[i * stride + j]!) - shifts[j]!) : 0;
        assert.is(got, Math.fround(want), `d=${d} storage=${code} [${i},${j}]`);
      });
    }
  }
});

for (const storage of ['rows', 'entries'] as const) {
  onEveryBuild(
    `${storage}_standardize_reversibly stops at a value that it cannot restore exactly`,
    (lab) => {
      const [convert, restore] =
        storage === 'rows'
          ? [lab.kernels.rows_standardize_reversibly, lab.kernels.rows_unstandardize]
          : [lab.kernels.entries_standardize_reversibly, lab.kernels.entries_unstandardize];
      const [d, n] = [8, 800];
      // Column 1 is far from 0, and column 2 is constant.
      const shifts = Float64Array.of(0, 1000, 7, 0, 0, 0, 0, 0);
      const factors = drawFactors(d).map((factor, j) => (j === 2 ? 0 : factor));
      const inverses = factors.map((factor) => (factor > 0 ? 1 / factor : 0));
      const index = Int32Array.from({ length: n }, (_, i) => i % d);
      for (const end of [n, 400]) {
        lab.reset();
        const given = floats(n, createTestPrng(3)).map(
          (x, i) => (i % d === 2 ? 0 : x) + shifts[i % d]!,
        );
        given[0] = -0;
        if (end < n) given[end + 2] = 8;
        const [x, corrections] = [lab.output(given), lab.output(new Uint8Array(n / 4))];
        const [s, f, v] = [lab.input(shifts), lab.input(factors), lab.input(inverses)];
        const columns = storage === 'rows' ? d : lab.input(index);
        const done = convert(n, columns, x, s, f, v, corrections);
        assert.is(done, end < n && storage === 'entries' ? end + 2 : end);
        const want = given.map((value, i) =>
          i < done ? (value - shifts[i % d]!) * factors[i % d]! : value,
        );
        same(lab.f32(x, n), want, 'converted');
        assert.ok(lab.u8(corrections, n / 4).some(Boolean));
        restore(done, columns, x, s, v, corrections);
        lab.check(storage);
        assert.equal(lab.i32(x, n), new Int32Array(given.buffer));
      }
    },
  );
}

onEveryBuild(
  'weights_restore rescales weights and preserves the score at the feature means',
  (lab) => {
    for (const K of [1, 2, 5]) {
      for (const intercept of [false, true]) {
        lab.reset();
        const d = 11;
        const [factors, means] = [drawFactors(d), noise(d, 3, 1e5)];
        const [weights, intercepts] = [
          floats(d * K, createTestPrng(K)),
          floats(K, createTestPrng(9)),
        ];
        const [w, b, work] = [lab.output(weights), lab.output(intercepts), lab.output(K * 8)];
        const places = [lab.input(factors), lab.input(means), w, intercept ? b : 0, work] as const;
        lab.kernels.weights_restore(d, K, ...places);
        lab.check(`K=${K}`);
        const exact = Array.from(weights, (x, at) => x * factors[Math.floor(at / K)]!);
        const got = lab.f32(w, d * K);
        allClose(got, exact.map(Math.fround), 0, `K=${K}`);
        lab.f32(b, K).forEach((value, k) => {
          const terms = exact.map((x, at) =>
            at % K === k ? means[Math.floor(at / K)]! * (x - got[at]!) : 0,
          );
          const want = intercepts[k]! + (intercept ? sum(terms) : 0);
          close(value, want, 1e-7 * Math.abs(want) + 1e-9, `K=${K} intercept ${k}`);
        });
      }
    }
  },
);

test.run();
