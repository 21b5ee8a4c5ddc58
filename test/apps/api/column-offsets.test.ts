// Columns far from zero in the library: they are trained on, predicted identically on every path, and shown in their units.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import { fitOffset } from '../../../src/data/offsets/fit.ts';
import {
  GradientBoostingClassifier,
  GradientBoostingRegressor,
  close,
  DBSCAN,
  MLPClassifier,
  KMeans,
  Lasso,
  load,
  LogisticRegression,
  NMF,
  PCA,
  outOfRangeFeatures,
} from '../../../src/index.ts';
import { runJob } from '../../../src/jobs/run-job.ts';
import { withFolder } from '../../helpers/command.ts';
import { runOnnx } from '../../helpers/onnx-runtimes.ts';
import { captureRefusal } from '../../helpers/refusal.ts';

test.after(() => close());

const BASE = 1.7e9;
const { below, uniform } = createPrng(3);
const small = Array.from({ length: 120 }, () => [uniform(), below(21) - 10] as const);
const X = small.map(([noise, step]) => [noise, BASE + step]);
const y = small.map(([, step]) => step > 0);
const oneThread = { threads: 1 } as const;

const assertNear = (value: number, expected: number, margin: number) =>
  assert.ok(Math.abs(value - expected) <= margin, `${value} is not ${expected} ± ${margin}`);

const readCard = (folder: string) =>
  JSON.parse(readFileSync(join(folder, 'model.json'), 'utf8')) as {
    format: number;
    facts: { columnOffsets?: unknown };
  };

test('only ranges far from zero get an offset', () => {
  const fit = (least: number, largest: number) => fitOffset({ least, largest });
  assert.equal([fit(BASE - 10, BASE + 12), fit(-52.5219, -52.5201)], [BASE, -52.521]);
  assert.equal([fit(1.75e9, 1.752e9), fit(40.5123456, 40.9123456)], [1.751e9, 40.7]);
  for (const [least, largest] of [
    [0, 1],
    [20_000, 20_001],
    [1.5e9, 1.7e9],
    [40.51, 40.92],
    [BASE, BASE],
    [0.3, 0.1 + 0.2],
  ] as const) {
    assert.is(fit(least, largest), undefined, `${least} to ${largest}`);
  }
});

test('rows, flat, sparse and named data give one model, which predicts single rows identically', async () => {
  const data = Float64Array.from(X.flat());
  const rowStart = Array.from({ length: X.length + 1 }, (_, row) => 2 * row);
  const sparse = { columns: 2, rowStart, index: data.map((_, i) => i % 2), value: data };
  const objects = X.map(([noise, level]) => ({ noise: noise!, level: level! }));
  for (const given of [X, { data, shape: [X.length, 2] as const }, sparse, objects]) {
    const model = await new LogisticRegression(oneThread).fit(given, y);
    assert.equal(await model.predict(given), y);
    assert.equal(await model.predict(given === sparse ? sparse : X), y);
    assert.equal(
      (given === objects ? objects : X).map((row) => model.predictOne(row)),
      y,
    );
    assert.equal(
      [outOfRangeFeatures(model, X[0]!), outOfRangeFeatures(model, [0.5, BASE + 40])],
      [[], ['1']],
    );
  }
});

test('a column keeps its offset despite outliers and absent entries', async () => {
  const rows = [[0.5, 0], ...X, [0.5, 0]];
  const labels = [false, ...y, false];
  const objects = rows.map(([noise, level]) => ({ noise, level }));
  for (const given of [rows, objects]) {
    const model = await new GradientBoostingClassifier(oneThread).fit(given, labels);
    assert.equal(await model.predict(given), labels);
  }
  const model = await new Lasso({ ...oneThread, alpha: 1e-6 }).fit(
    X,
    small.map(([, step]) => step),
  );
  const [absent] = await model.predict({ columns: 2, rowStart: [0, 1], index: [0], value: [0.5] });
  assertNear(absent!, -BASE, 1e-3 * BASE);
});

test('DBSCAN resolves the seconds of a month, and of years', async () => {
  const listTimes = (gap: number) =>
    Array.from({ length: 480 }, (_, i) => {
      const burst = Math.floor(i / 6);
      return BASE + gap * burst + (i % 6) * (burst % 2 ? 25 : 4);
    });
  const dbscan = new DBSCAN({ ...oneThread, eps: 10, minSamples: 3 });
  const times = listTimes(32_003);
  const forms = [
    times.map((at) => [at]),
    times.map((x) => ({ x })),
    times.map((x) => ({ x, one: 1 })).reverse(),
    listTimes(3_200_003).map((at) => [at]),
  ];
  for (const rows of forms) {
    const { nClusters, labels, summary } = await dbscan.fit(rows);
    assert.equal([nClusters, labels.filter((k) => k < 0).length, summary.notes], [40, 240, []]);
  }
});

test('coordinates get an offset only in a model that compares close rows', () =>
  withFolder(async (folder) => {
    const X = Array.from({ length: 60 }, (_, i) => [40.5123456 + i / 150]);
    await (await new DBSCAN({ ...oneThread, eps: 0.01 }).fit(X)).save(join(folder, 'close'));
    await (await new Lasso(oneThread).fit(X, X.flat())).save(join(folder, 'plain'));
    const hasOffsets = (name) => JSON.stringify(readCard(join(folder, name))).includes('Offsets');
    assert.equal(['close', 'plain'].map(hasOffsets), [true, false]);
  }));

test('integers of 19 digits stay distinct, as numbers or as categories', async () => {
  const first = 1_234_567_890_123_456_789n;
  const numbers = Array.from({ length: 120 }, (_, i) => ({
    level: first + BigInt((i * 37) % 120),
  }));
  const codes = numbers.map((_, i) => ({
    level: String(first * BigInt(1 + (i % 2)) + BigInt(i % 3)),
  }));
  const cases = [
    [numbers, numbers.map(({ level }) => level >= first + 60n)],
    [codes, codes.map((_, i) => i % 3 === 1)],
  ] as const;
  for (const [rows, labels] of cases) {
    const model = await new GradientBoostingClassifier(oneThread).fit<object, string, boolean[]>(
      rows,
      labels,
    );
    assert.equal(await model.predict<object>(rows), labels);
    assert.equal(
      rows.map((row) => model.predictOne(row)),
      labels,
    );
  }
});

test('dates keep their seconds, and missing cells get the mean', async () => {
  const rows = small.map(([, step]) => ({ sent: new Date(1000 * (BASE + step)) }));
  const steps = small.map(([, step]) => step);
  const model = await new Lasso({ ...oneThread, alpha: 1e-6, standardize: true }).fit(rows, steps);
  const mean = steps.reduce((sum, step) => sum + step) / steps.length;
  const asked = [{ sent: new Date(1000 * (BASE + 7)) }, { sent: null }];
  for (const values of [await model.predict(asked), asked.map((row) => model.predictOne(row))]) {
    values.forEach((value, i) => assertNear(value, [7, mean][i]!, 0.01));
  }
});

test('intercepts, explanations, centres and restored rows are in the units of the data', async () => {
  const line = await new Lasso({ ...oneThread, alpha: 1e-6 }).fit(
    X,
    small.map(([, step]) => 5 + 2 * step),
  );
  const { intercept, columns } = await line.explain(X);
  assertNear(line.intercept + line.coef[1]! * (BASE + 3), 11, 0.05);
  assertNear(intercept!, line.intercept, 1e-3);
  assert.is(columns[0]!.effect!.change, '10 more');
  for (const { value, x } of columns[0]!.partialDependence)
    assert.ok(value === String(x) && Math.abs(x! - BASE) <= 10, value);

  const classes = await new LogisticRegression(oneThread).fit(X, y);
  const score = (level: number) => classes.interceptFloat64[0]! + classes.coef[0]![1]! * level;
  assert.equal(
    [BASE - 5, BASE + 5].map((level) => score(level) > 0),
    [false, true],
  );

  const { clusterCenters } = await new KMeans({ ...oneThread, nClusters: 2 }).fit(
    y.map((is) => [BASE + (is ? 7 : -2)]),
  );
  assert.equal(
    clusterCenters.flatMap((center) => [...center]).sort((a, b) => a - b),
    [BASE - 2, BASE + 7],
  );

  const pca = await new PCA({ ...oneThread, nComponents: 2 }).fit(X);
  const restored = await pca.inverseTransform(await pca.transform(X), { dtype: 'float64' });
  restored.forEach((row, i) => assertNear(row[1]!, X[i]![1]!, 1e-3));
});

test('a warm start keeps the offsets of its model', async () => {
  const steps = small.map(([, step]) => step);
  const later = X.map(([noise, level]) => [noise!, level! + 30]);
  const name = (rows: typeof X) => rows.map(([noise, level]) => ({ noise, level }));
  for (const form of [(rows: typeof X) => rows, name]) {
    const first = await new GradientBoostingRegressor(oneThread).fit<object, string, number[]>(
      form(X),
      steps,
    );
    const before = await first.predict<object>(form(X));
    const options = { ...oneThread, warmStart: first, nEstimators: 1, learningRate: 1e-9 };
    const next = await new GradientBoostingRegressor(options).fit<object, string, number[]>(
      form(later),
      steps,
    );
    (await next.predict<object>(form(X))).forEach((value, row) =>
      assertNear(value, before[row]!, 1e-4),
    );
  }
});

test('models that are not shift-invariant get a warning instead of an offset', async () => {
  const models = [
    await new LogisticRegression({ ...oneThread, fitIntercept: false, maxIter: 2 }).fit(X, y),
    await new NMF({ ...oneThread, nComponents: 1, maxIter: 2 }).fit(
      X.map(([noise, level]) => ({ noise, level })),
    ),
  ];
  for (const model of models) {
    assert.is(model.summary.notes.filter((note) => /32-bit/.test(note)).length, 1);
    await withFolder(async (folder) => {
      await model.save(folder);
      assert.is(readCard(folder).format, 1);
    });
  }
});

test('a model with offsets has format 4 and loads again; other models keep format 1', () =>
  withFolder(async (folder) => {
    await (await new LogisticRegression(oneThread).fit(small, y)).save(folder);
    assert.equal([readCard(folder).format, readCard(folder).facts.columnOffsets], [1, undefined]);
    await (await new LogisticRegression(oneThread).fit(X, y)).save(folder);
    const { format, facts } = readCard(folder);
    assert.equal([format, facts.columnOffsets], [4, [{ column: 1, offset: BASE }]]);
    assert.equal(await (await load(folder, LogisticRegression)).predict(X), y);
  }));

test('ONNX takes such a column as float64, and XGBoost, which would round it, is refused', () =>
  withFolder(async (folder) => {
    const convert = async (model: { save(to: string): Promise<void> }, name: string) => {
      const [from, to] = [join(folder, 'model'), join(folder, name)];
      await model.save(from);
      await runJob(
        { command: 'convert', from, to },
        {
          signal: new AbortController().signal,
          onEvent: () => undefined,
        },
      );
      return readFileSync(to);
    };
    const columns = [Float64Array.from(X.flat()), X.length, 2] as const;
    const level = [Float64Array.from(X, (row) => row[1]!), X.length, 1] as const;
    const trees = await new GradientBoostingClassifier(oneThread).fit(
      X.map((row) => ({ level: row[1] })),
      y,
    );
    const cases = [
      [trees, { level }],
      [await new LogisticRegression(oneThread).fit(X, y), { columns }],
      [await new MLPClassifier({ ...oneThread, hiddenLayerSizes: '8' }).fit(X, y), { columns }],
    ] as const;
    for (const [model, inputs] of cases) {
      const { probabilities = [] } = await runOnnx(await convert(model, 'model.onnx'), inputs);
      const right = y.filter((label, row) => Number(probabilities[2 * row + 1]) > 0.5 === label);
      assert.ok(right.length > 0.9 * y.length, `${right.length} rows are right`);
    }
    for (const [model, rows] of [
      [trees, X.map((row) => ({ level: row[1] }))],
      [cases[1][0], X],
    ] as const) {
      await convert(model, 'model.onnx');
      const [from, to] = [join(folder, 'model.onnx'), join(folder, 'back')];
      const hooks = { signal: new AbortController().signal, onEvent: () => undefined };
      await runJob({ command: 'convert', from, to }, hooks);
      const back: typeof trees = await load(to);
      assert.equal(
        rows.map((row) => String(back.predictOne(row))),
        y.map(String),
      );
    }
    assert.match(
      await captureRefusal(() => convert(trees, 'model.json')),
      /round the column "level"/,
    );
  }));

test.run();
