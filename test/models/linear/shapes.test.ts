// The linear solvers on tall, square and wide data, judged by optimality conditions computed here.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import { ElasticNet, LogisticRegression } from '../../../src/index.ts';
import { PlainSvm, PlainSvr } from '../../helpers/model-classes.ts';
import { decodeSnapshot } from '../../../src/jobs/checkpoint/snapshot-codec.ts';
import { chooseMethod } from '../../../src/models/linear/solvers/choose.ts';
import type { State } from '../../../src/models/linear/solvers/primal/state.ts';
import { resumeTraining, takeAllCheckpoints } from '../../helpers/resumed.ts';

function dot(x: ArrayLike<number>, y: ArrayLike<number>) {
  let sum = 0;
  for (let i = 0; i < x.length; i++) sum += x[i]! * y[i]!;
  return sum;
}

/** Correlated columns, whose scales span `decades`. */
function draw(rows: number, columns: number, decades = 0) {
  const { uniform } = createPrng(rows + columns);
  const noise = (length: number) => Array.from({ length }, () => uniform() - 0.5);
  const scales = noise(columns).map((x) => 10 ** (decades * (x + 0.5)));
  const [loadings, truth] = [scales.map(() => noise(12)), noise(columns)];
  const plain = Array.from({ length: rows }, () => {
    const factors = noise(12);
    return noise(columns).map((x, j) => 0.2 * x + dot(factors, loadings[j]!));
  });
  const X = plain.map((row) => row.map((x, j) => Math.fround((x + 0.5) * scales[j]!)));
  return { X, y: plain.map((row) => Math.fround(dot(row, truth) + uniform() - 0.5)) };
}

const toSparse = (X: number[][]) => ({
  columns: X[0]!.length,
  rowStart: Int32Array.from({ length: X.length + 1 }, (_, i) => i * X[0]!.length),
  index: Int32Array.from(X.flatMap((row) => [...row.keys()])),
  value: Float32Array.from(X.flat()),
});

/** Ridge by Gaussian elimination on the n × n system of the centred rows. A tiny λ gives the minimum-norm solution. */
function solveRidge(X: number[][], y: number[], lambda: number) {
  const n = X.length;
  const mean = (values: number[]) => values.reduce((sum, value) => sum + value) / n;
  const means = X[0]!.map((_, j) => mean(X.map((row) => row[j]!)));
  const C = X.map((row) => row.map((x, j) => x - means[j]!));
  const A = C.map((a, i) => [
    ...C.map((b, k) => dot(a, b) + (i === k ? n * lambda : 0)),
    y[i]! - mean(y),
  ]);
  for (const [i, pivot] of A.entries()) {
    for (const row of A.filter((other) => other !== pivot)) {
      const factor = row[i]! / pivot[i]!;
      pivot.forEach((value, k) => (row[k]! -= factor * value));
    }
  }
  const duals = A.map((row, i) => row[n]! / row[i]!);
  return means.map((_, j) =>
    dot(
      duals,
      C.map((row) => row[j]!),
    ),
  );
}

function assertClose(actual: ArrayLike<number>, expected: number[], tolerance: number) {
  const errors = expected.map((value, j) => actual[j]! - value);
  const relative = Math.sqrt(dot(errors, errors) / dot(expected, expected));
  assert.ok(relative < tolerance, `relative error ${relative}`);
}

for (const [rows, columns] of [
  [90, 7],
  [70, 71],
  [25, 4200],
] as const) {
  for (const lambda of [1e-3, 0]) {
    test(`${lambda ? 'ridge' : 'least squares'} on ${rows} × ${columns} with collinear columns has the minimum norm`, async () => {
      const drawn = draw(rows, columns);
      const X = drawn.X.map((row, i) => [4 * row[1]!, i % 2, 1 - (i % 2), 3, ...row]);
      const expected = solveRidge(X, drawn.y, lambda || (rows > columns ? 1e-7 : 1e-11));
      for (const matrix of [X, toSparse(X)]) {
        const model = await new ElasticNet({
          l1Ratio: 0,
          alpha: lambda,
          tol: 1e-11,
          threads: 2,
        }).fit(matrix, drawn.y);
        assert.ok(model.summary.converged);
        assertClose(model.coef, expected, 1e-3);
      }
    });
  }
}

for (const intercept of [true, false]) {
  test(`ridge standardizes columns as the elastic net does (intercept: ${intercept})`, async () => {
    const { X, y } = draw(60, 5, 3);
    const fit = (l1Ratio: number) =>
      new ElasticNet({
        l1Ratio,
        alpha: 0.5,
        standardize: true,
        fitIntercept: intercept,
        tol: 1e-12,
        threads: 2,
      }).fit(X, y);
    assertClose((await fit(0)).coef, Array.from((await fit(1e-9)).coef), 1e-4);
  });
}

for (const [rows, columns] of [
  [400, 30],
  [120, 121],
  [40, 600],
] as const) {
  test(`every loss converges on ${rows} × ${columns} correlated columns of very different scales`, async () => {
    const { X, y } = draw(rows, columns, 4);
    const [two, three] = [
      y.map((value) => Number(value > 0)),
      y.map((value) => Number(value > -0.2) + Number(value > 0.2)),
    ];
    const options = { lambda: 1 / rows, threads: 2, maxIter: 120 };
    const fits = {
      logistic: () => new LogisticRegression(options).fit(X, two),
      l1: () => new LogisticRegression({ ...options, l1Ratio: 1 }).fit(X, two),
      softmax: () => new LogisticRegression(options).fit(X, three),
      'squared hinge': () => new PlainSvm(options).fit(X, two),
      hinge: () => new PlainSvm({ ...options, loss: 'hinge' }).fit(X, two),
      'Crammer–Singer': () =>
        new PlainSvm({ ...options, multiClass: 'crammer-singer' }).fit(X, three),
      'ε-insensitive': () => new PlainSvr({ ...options, epsilon: 0.1 }).fit(X, y),
    };
    for (const [name, fit] of Object.entries(fits)) {
      const { converged, gap, nIter: passes } = (await fit()).summary;
      assert.ok(converged, `${name}: gap ${gap} after ${passes} iterations`);
    }
  });
}

for (const exponent of [-75, 65]) {
  test(`weak ridge recovers planted weights beyond the range of an f32 Gram matrix (values of about 2^${exponent})`, async () => {
    const [{ X }, scale] = [draw(320, 280, 1), 2 ** exponent];
    const planted = X[0]!.map((_, j) => Math.sin(j));
    const y = X.map((row) => dot(row, planted));
    const lambda = Math.min(1e15, 2e-9 * scale ** 2);
    const scaled = X.map((row) => row.map((x) => x * scale));
    const model = await new PlainSvr({ lambda, tol: 1e-9, maxIter: 6, threads: 2 }).fit(scaled, y);
    assertClose(
      Array.from(model.coef, (w) => w * scale),
      planted,
      1e-3,
    );
  });
}

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-shapes-'));
test.after(() => rmSync(folder, { recursive: true }));

/** Trains on nearly separable classes. Returns the states of Newton's method beside the checkpoints. */
async function traceNewton(model: string, rows: number, columns: number, options: string) {
  const { X, y } = draw(rows, columns);
  const toClass = (value: number) => Number(value > 0) + Number(model === 'mlr' && value > 2);
  const file = join(folder, `${model}.csv`);
  const header = `y,${X[0]!.map((_, j) => `x${j}`).join()}`;
  writeFileSync(file, [header, ...X.map((row, i) => [toClass(y[i]!), ...row].join())].join('\n'));
  const line = `${model} ${file} --label y --no-standardize ${options}`;
  const { done, states } = await takeAllCheckpoints(line, { threads: [1] });
  assert.ok(done.converged);
  return {
    line,
    done,
    states,
    trace: states.map(({ bytes }) => decodeSnapshot(bytes).state as State),
  };
}

for (const [model, rows, columns] of [
  ['mlr', 1500, 100],
  ['logistic', 300, 400],
] as const) {
  test(`${model} resumes bit-identically with a factor of thinned and quantized rows`, async () => {
    const { line, done, states, trace } = await traceNewton(
      model,
      rows,
      columns,
      '--lambda 1e-6 --tol 1e-8',
    );
    const factored = states.filter((_, i) => {
      const { preconditioner, anchorSpacing = 0 } = trace[i]!.progress;
      return preconditioner === 'factor' && anchorSpacing > 0;
    });
    assert.ok(factored.length > 1);
    for (const state of [factored[0], factored.at(-2)])
      assert.is((await resumeTraining(line, { threads: [3] }, state!)).modelHash, done.modelHash);
    // After a step of another length, the last quadratic model says nothing about the next.
    trace.slice(1).forEach(({ progress: { accuracy = 0 } }, i) => {
      const { step, accuracy: last = 0 } = trace[i]!.progress;
      assert.ok(accuracy >= (step === 1 ? last ** 2 : 0.1), `iteration ${i + 1}`);
    });
  });
}

test('svm and svr need no iteration when they start from their solution', async () => {
  const { X, y } = draw(400, 30);
  const classes = y.map((value) => Number(value > 0));
  const [svm, svr] = [
    await new PlainSvm({ threads: 2 }).fit(X, classes),
    await new PlainSvr({ threads: 2 }).fit(X, y),
  ];
  assert.ok(svm.summary.nIter > 0 && svr.summary.nIter > 0);
  assert.is((await new PlainSvm({ threads: 2, warmStart: svm }).fit(X, classes)).summary.nIter, 0);
  assert.is((await new PlainSvr({ threads: 2, warmStart: svr }).fit(X, y)).summary.nIter, 0);
});

test('dual ascent is preferred for text, and Newton’s method for tall or small data', () => {
  const choose = (storage: string, rows: number, columns: number, nonzeros = rows * columns) =>
    chooseMethod(
      { kind: 'samples', storage, rows, columns, nonzeros, classes: ['a', 'b'] } as never,
      { loss: { kind: 'squared-hinge' }, l1Ratio: 0 },
      1,
    );
  assert.equal(
    [
      choose('csr', 2e4, 5e4, 2e6),
      choose('csr', 1e6, 300, 1e7),
      choose('f32', 1e5, 100),
      choose('csr', 100, 5e3, 5e3),
    ],
    ['dual', 'primal', 'primal', 'primal'],
  );
});

test.run();
