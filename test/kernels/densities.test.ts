// assembly/models/bayes.ts, mixture.ts and mixture-sparse.ts: the sums and scores of naive Bayes, and both steps of EM.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../src/base/lists.ts';
import { align } from '../../src/engine/memory/address.ts';
import { rowWorkBytes, STORAGE_F32 } from '../../src/engine/memory/bindings/data.ts';
import { countClassCells } from '../../src/engine/memory/bindings/models/bayes.ts';
import {
  countMomentCells,
  mixtureResultBytes,
  mixtureScratchBytes,
} from '../../src/engine/memory/bindings/models/mixture.ts';
import { callKernel } from '../../src/models/core/solver/buffers.ts';
import { invertFactor } from '../../src/models/mixture/components.ts';
import { allClose, close, noise, onEveryBuild, same, type Lab } from '../helpers/lab.ts';
import { estimate, expect } from '../oracle/mixture.ts';

/** Eight classes are scored at a time, and then two. */
const K = 11;

/** Rows with some zeros. The class of row i is i mod `classes`. */
function placeRows(lab: Lab, count: number, d: number, classes = K) {
  const X = upTo(count).map((i) =>
    Array.from(noise(d, i + d), (x) => (x > 0.6 ? 0 : Math.fround(x))),
  );
  const x = lab.input(Float32Array.from([...X.flat(), 0, 0, 0]));
  const directory = lab.input(
    Int32Array.from(upTo(count).flatMap((i) => [x + 4 * d * i, 0, d, i % classes])),
  );
  const w = upTo(count).map((i) => 1 + (i % 4));
  const weights = lab.input(Float64Array.from(w));
  return {
    X,
    w,
    chunk: {
      storage: STORAGE_F32,
      count,
      directory,
      d,
      scale: 1,
      weights,
      work: lab.output(rowWorkBytes(d)),
    },
  };
}

const readings = [
  { threshold: NaN, hasSquares: 1 },
  { threshold: NaN, hasSquares: 0 },
  { threshold: 0.25, hasSquares: 0 },
];

onEveryBuild('bayes_sums and bayes_scores are the sums of their definitions', (lab) => {
  // With up to four classes, four rows are scored at a time.
  for (const [d, classes] of [
    [1, K],
    [4, K],
    [9, K],
    [1, 2],
    [9, 3],
  ] as const) {
    const width = align(classes, 2);
    for (const { threshold, hasSquares } of readings) {
      const { X, w, chunk } = placeRows(lab, 25, d, classes);
      const rows = X.map((x) =>
        x.map((value) => (Number.isNaN(threshold) ? value : Number(value > threshold))),
      );
      const cells = classes * countClassCells(d, hasSquares);
      const sums = lab.output(new Float64Array(cells));
      const negative = callKernel(lab, 'bayes_sums', { threshold, hasSquares, sums }, chunk);
      assert.is(
        rows.some((x) => x[negative]! < 0),
        !hasSquares && Number.isNaN(threshold),
      );
      const terms = rows.map((x) => [1, ...x, ...(hasSquares ? x.map((value) => value ** 2) : [])]);
      const expected = upTo(classes).flatMap((k) =>
        terms[0]!.map((_, j) =>
          sumBy(upTo(25), (i) => (i % classes === k ? w[i]! * terms[i]![j]! : 0)),
        ),
      );
      allClose(lab.f64(sums, cells), expected, 1e-13, 'sums');
      const table = noise(width * (1 + (1 + hasSquares) * d), 5);
      const scores = lab.output(4 * 25 * (classes + 1));
      const operands = {
        K: classes,
        threshold,
        hasSquares,
        table: lab.input(table),
        totals: lab.output(8 * width),
        scores,
      };
      callKernel(lab, 'bayes_scores', operands, chunk);
      const wanted = rows.flatMap((x) => {
        const coefficient = (j: number, line: number, k: number) =>
          table[width * (1 + (1 + hasSquares) * j + line) + k]!;
        const own = upTo(classes).map(
          (k) =>
            table[k]! +
            sumBy(
              upTo(d),
              (j) => x[j]! * (coefficient(j, 0, k) + (hasSquares && x[j]! * coefficient(j, 1, k))),
            ),
        );
        return [...own.map((score) => score - Math.max(...own)), 1];
      });
      allClose(lab.f32(scores, wanted.length), wanted, 1e-6, 'scores');
      lab.check(`d=${d}`);
    }
  }
});

function placeComponents(lab: Lab, d: number, isFull: number) {
  const components = upTo(K).map((k) => {
    const entries = noise(d * d, 90 + k, 0.3);
    const W = Float32Array.from(entries, (x, at) => {
      const [i, j] = [Math.floor(at / d), at % d];
      return i === j ? 1 + x : isFull * Number(j < i) * x;
    });
    const [weight, diagonal] = [(k + 1) / 66, upTo(d).map((j) => W[j * (d + 1)]!)];
    const constant = Math.log(weight) + sumBy(diagonal, Math.log) - (d / 2) * Math.log(2 * Math.PI);
    const mean = Array.from(noise(d, 80 + k), Math.fround);
    return {
      weight,
      mean,
      covariance: invertFactor(W, d),
      factor: isFull ? [...W] : diagonal,
      constant,
    };
  });
  const operands = {
    K,
    isFull,
    means: lab.output(Float32Array.from(components.flatMap(({ mean }) => mean))),
    factors: lab.input(Float32Array.from(components.flatMap(({ factor }) => factor))),
    constants: lab.input(Float64Array.from(components, ({ constant }) => constant)),
    lines: lab.output(mixtureResultBytes(K)),
    scratch: lab.output(new Uint8Array(mixtureScratchBytes(d)).fill(255)),
  };
  return { components, operands };
}

/** Compares the second moments from f32 products with the exact ones of the first component, and checks their conditioning. */
function checkFloatMoments(lab: Lab, common, { moments, count, d }) {
  const cells = countMomentCells(d, 1);
  const rough = lab.output(new Float64Array(K * cells));
  callKernel(lab, 'mixture_add_moments', { moments: rough, usesFloats: 1 }, common);
  const read = (at: number, i: number, j: number) =>
    lab.f64(at, cells)[2 + (1 + i) * align(d, 4) + j]!;
  for (let i = 0; i < d; i++) {
    for (let j = 0; j <= i; j++) {
      // A rounding for each row and for both factors; and rows below 1e-7 are left out, with products below 100.
      const size = Math.sqrt(read(moments, i, i) * read(moments, j, j));
      const error = Math.abs(read(rough, i, j) - read(moments, i, j));
      assert.ok(error <= (count + 3) * 2 ** -24 * size + count * 1e-5, `moment ${i}, ${j}`);
    }
  }
  const [W, weight] = [lab.f32(common.factors, d * d), lab.f64(moments, 1)[0]!];
  const precision = (j: number) => sumBy(upTo(d - j), (i) => W[(j + i) * d + j]! ** 2);
  const wanted = sumBy(upTo(d), (j) => precision(j) * read(moments, j, j)) / (d * weight || 1);
  const found = callKernel(lab, 'mixture_conditioning', { d, moments, factor: common.factors });
  close(found, wanted, 1e-12 * (1 + wanted), 'conditioning');
}

for (const isFull of [0, 1]) {
  onEveryBuild(
    `the kernels of a mixture do a step of EM, ${isFull ? 'full' : 'diagonal'}`,
    (lab) => {
      for (const [count, d] of [
        [1, 1],
        [13, 3],
        [64, 4],
        [41, 9],
        [30, 22],
      ] as const) {
        lab.reset();
        const { X, w, chunk } = placeRows(lab, count, d);
        const { components, operands } = placeComponents(lab, d, isFull);
        const [steps, common] = [X.map((x) => expect(x, components)), { ...chunk, ...operands }];
        callKernel(lab, 'mixture_expect', { usesFloats: 1 }, common);
        // A density is about a sum of d squares of products, each with d roundings to f32.
        steps.forEach(({ density }, i) => {
          const rough = lab.f64(operands.lines + mixtureResultBytes(K - 1), count)[i]!;
          close(rough, density, (2 * d + 2) * 2 ** -24 * (d + Math.abs(density)), 'f32 density');
        });
        callKernel(lab, 'mixture_expect', { usesFloats: 0 }, common);
        const outputs = {
          best: lab.output(4 * count),
          probabilities: lab.output(4 * count * K),
          densities: lab.output(8 * count),
        };
        callKernel(lab, 'mixture_read_lines', outputs, common);
        allClose(
          lab.f64(outputs.densities, count),
          steps.map(({ density }) => density),
          1e-11,
          'densities',
        );
        allClose(
          lab.f32(outputs.probabilities, count * K),
          steps.flatMap(({ shares }) => shares),
          1e-7,
          'shares',
        );
        const best = steps.map(({ shares }) => shares.indexOf(Math.max(...shares)));
        same(lab.i32(outputs.best, count), best, 'best');
        close(
          callKernel(lab, 'mixture_sum_densities', {}, common),
          sumBy(upTo(count), (i) => w[i]! * steps[i]!.density),
          1e-9,
          'sum',
        );
        const moments = lab.output(new Float64Array(K * countMomentCells(d, isFull)));
        callKernel(lab, 'mixture_add_moments', { moments, usesFloats: 0 }, common);
        if (isFull) checkFloatMoments(lab, common, { moments, count, d });
        const wanted = estimate(
          X,
          steps.map(({ shares }, i) => w[i]! * shares[0]!),
        );
        const cells = isFull ? d * d : d;
        const [covariance, factor] = [lab.output(8 * cells), lab.output(4 * cells)];
        const step = { weight: lab.f64(moments, 1)[0]!, moments, mean: operands.means, covariance };
        callKernel(lab, 'mixture_covariance', step, common);
        allClose(lab.f32(operands.means, d), wanted.mean, 1e-6, 'mean');
        const factorize = (added: number) => {
          const [ridge, work] = [
            lab.input(new Float64Array(d).fill(added)),
            lab.output(16 * cells),
          ];
          return callKernel(lab, 'mixture_factor', { covariance, factor, ridge, work }, common);
        };
        assert.is(factorize(0.1), 0);
        const found = lab.f32(factor, cells);
        const ridged = wanted.covariance.map((row, i) => row.with(i, row[i]! + 0.1));
        if (isFull) allClose(invertFactor(found, d).flat(), ridged.flat(), 1e-6, 'covariance');
        else
          allClose(
            found.map((x) => x ** -2),
            ridged.map((row, i) => row[i]!),
            1e-6,
            'variances',
          );
        assert.is(factorize(-9), 1);
        callKernel(lab, 'mixture_harden', {}, common);
        same(
          lab.f64(operands.lines, count),
          best.map((k) => Number(k === 0)),
          'hard',
        );
        lab.check(`${count} × ${d}`);
      }
    },
  );
}

onEveryBuild('the kernels of a diagonal mixture do a step of EM on sparse rows', (lab) => {
  for (const [count, d] of [
    [1, 1],
    [13, 3],
    [64, 22],
  ] as const) {
    lab.reset();
    const { X, w, chunk } = placeRows(lab, count, d);
    const entries = X.flatMap((x) => {
      const columns = upTo(d).filter((j) => x[j] !== 0);
      const values = Float32Array.from([...columns.map((j) => x[j]!), 0]);
      return [lab.input(Int32Array.from([...columns, 0])), lab.input(values), columns.length, 0];
    });
    const { components, operands } = placeComponents(lab, d, 0);
    const [steps, cells] = [X.map((x) => expect(x, components)), countMomentCells(d, 0)];
    const common = {
      ...chunk,
      ...operands,
      directory: lab.input(Int32Array.from(entries)),
      origins: lab.output(8 * K),
      moments: lab.output(new Float64Array(K * cells)),
    };
    callKernel(lab, 'mixture_measure_origin', common);
    callKernel(lab, 'mixture_expect_sparse', common);
    const densities = steps.map(({ density }) => density);
    allClose(lab.f64(operands.lines + mixtureResultBytes(K - 1), count), densities, 1e-11, 'E');
    callKernel(lab, 'mixture_add_sparse_moments', common);
    callKernel(lab, 'mixture_add_origin', common);
    const wanted = components.flatMap(({ mean }, k) => {
      const sum = (term: (x: number[]) => number) =>
        sumBy(upTo(count), (i) => w[i]! * steps[i]!.shares[k]! * term(X[i]!));
      const listSums = (power: number) =>
        upTo(align(d, 4)).map((j) => (j < d ? sum((x) => (x[j]! - mean[j]!) ** power) : 0));
      return [sum(() => 1), 0, ...listSums(1), ...listSums(2)];
    });
    // Each row may leave out a responsibility of 1e-12, with a weight of 4 and a square of 4.
    allClose(lab.f64(common.moments, K * cells), wanted, 2 * 16 * count * 1e-12, 'moments');
    lab.check(`${count} × ${d}`);
  }
});

test.run();
