// The unit and the offset of numeric labels do not matter, and one wild label does not move a robust loss.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../src/base/prng.ts';
import { fitLabelScaling } from '../../src/data/label-scaling.ts';
import * as library from '../../src/index.ts';
import { createNpy } from '../helpers/archives.ts';
import { PlainSvr } from '../helpers/model-classes.ts';
import { runOnnx } from '../helpers/onnx-runtimes.ts';
import { parseTrainJob, trainOnSite } from '../helpers/resumed.ts';
import { runLine } from '../helpers/run-line.ts';
import { longTest } from '../helpers/long.ts';
import { formatExplanation } from '../../src/apps/cli/explanation.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-label-scaling-'));
test.after(() => rmSync(folder, { recursive: true }));
test.after(() => library.close());

const FAR = 1e9;
const { uniform } = createPrng(3);
const X = Array.from({ length: 120 }, () => [uniform(), uniform()] as const);
const y = X.map(([a, b]) => 3 + 4 * a - 2 * b + uniform() / 10);
const far = y.map((label) => label + FAR);

const measureRmse = (values: readonly number[], others: readonly number[]) =>
  Math.sqrt(values.reduce((sum, value, i) => sum + (value - others[i]!) ** 2, 0) / values.length);

function assertNear(found: number, expected: number, tolerance: number, what = ''): void {
  assert.ok(Math.abs(found - expected) <= tolerance, `${what} ${found}, not ${expected}`);
}

const { GradientBoostingRegressor, MLPRegressor, ElasticNet, Lasso } = library;
const oneThread = { threads: 1 };
const trees = { ...oneThread, nEstimators: 15 };
const robust = {
  'elastic-net huber': new ElasticNet({ ...oneThread, loss: 'huber' }),
  'svr hinge': new PlainSvr({ ...oneThread, loss: 'epsilon_insensitive' }),
  'boosting huber': new GradientBoostingRegressor({ ...trees, loss: 'huber' }),
  'dnn huber': new MLPRegressor({ ...oneThread, loss: 'huber', maxIter: 20 }),
};
const shiftable = {
  ...robust,
  lasso: new Lasso(oneThread),
  boosting: new GradientBoostingRegressor(trees),
  'random-forest': new library.RandomForestRegressor(trees),
  neighbours: new library.KNeighborsRegressor(oneThread),
};
const logLink = {
  'boosting poisson': new GradientBoostingRegressor({ ...trees, loss: 'poisson' }),
  'boosting tweedie': new GradientBoostingRegressor({ ...trees, loss: 'tweedie' }),
};

for (const [name, estimator] of Object.entries({ ...shiftable, ...logLink })) {
  test(`label scaling: ${name} is invariant to the unit of the target`, async () => {
    const expected = await (await estimator.fit(X, y)).predict(X);
    const units = [[1e-7, 0], [1e7, 0], ...(name in shiftable ? [[1, FAR]] : [])];
    for (const [factor = 1, offset = 0] of units) {
      const labels = y.map((label) => factor * label + offset);
      const model = await estimator.fit(X, labels);
      const predicted = await model.predict(X);
      const restored = predicted.map((value) => (value - offset) / factor);
      assertNear(measureRmse(restored, expected), 0, 1e-3, `× ${factor} + ${offset}`);
      assertNear(model.predictOne(X[0]!), predicted[0]!, 1e-4 * factor, 'one row');
      const { rmse = NaN } = await model.score(X, labels);
      assertNear(rmse, measureRmse(predicted, labels), 1e-9 * factor, 'score');
    }
  });
}

for (const [name, estimator] of Object.entries(robust)) {
  test(`label scaling: ${name} is robust to one outlier label`, async () => {
    const expected = await (await estimator.fit(X, y)).predict(X);
    const predicted = await (await estimator.fit(X, y.with(5, FAR))).predict(X);
    // A tenth of the labels' standard deviation.
    assertNear(measureRmse(predicted, expected), 0, 0.13);
  });
}

test('label scaling: no target dominates a multi-output forest because of its unit', async () => {
  const z = X.map(([, b]) => Math.sin(9 * b));
  const predictZ = async (factor: number) => {
    const targets = { y: y.map((label) => factor * label), z };
    return (await shiftable['random-forest'].fitTargets(X, targets)).of('z').predict(X);
  };
  assertNear(measureRmse(await predictZ(2 ** 23), await predictZ(2 ** -23)), 0, 1e-6);
});

test('label scaling: respects weights, handles ties, and gives ordinary labels no offset', () => {
  const fit = (labels: number[], weights?: number[]) =>
    fitLabelScaling({
      labels: Float64Array.from(labels),
      weights: weights && Float64Array.from(weights),
    });
  assert.equal(fit([1, 2, 4, 8, 1e12], [3, 1, 1, 2, 0]), fit([1, 1, 1, 2, 4, 8, 8]));
  assert.equal(fit([1990, 2000, 2010, 2020, 2030]), { labelScale: 10, labelMedian: 2010 });
  assert.is(fit([...new Array<number>(20).fill(0), 0.25, 0.5, 9999]).labelScale, 0.5);
  assert.is(fit(far).labelOffset, FAR);
});

function write(name: string, lines: readonly string[]): void {
  writeFileSync(join(folder, name), `${lines.join('\n')}\n`);
}
write('plain.csv', ['a,b,y', ...X.map((row, i) => `${row.join()},${far[i]}`)]);
write('mixed.csv', ['a,b,c,y', ...X.map((row, i) => `${row.join()},${'uv'[i % 2]},${far[i]}`)]);
write('two.csv', ['a,b,y,z', ...X.map((row, i) => `${row.join()},${far[i]},${-2 * far[i]!}`)]);
write(
  'rows.svm',
  X.map(([a, b], i) => `${far[i]} 1:${a} 2:${b}`),
);
write('x.mtx', [
  '%%MatrixMarket matrix array real general\n120 2',
  ...[0, 1].flatMap((j) => X.map((row) => String(row[j]))),
]);
write('y.mtx', ['%%MatrixMarket matrix array real general\n120 1', ...far.map(String)]);
writeFileSync(join(folder, 'x.npy'), createNpy("'<f4'", [120, 2], Float32Array.from(X.flat())));
writeFileSync(join(folder, 'y.npy'), createNpy("'<f8'", [120], Float64Array.from(far)));

async function evaluateRmse(files: string): Promise<number> {
  const { done } = await runLine(folder, `evaluate @model ${files}`);
  return done.command === 'evaluate' ? (done.metrics['rmse'] ?? NaN) : NaN;
}

const readCard = () =>
  JSON.parse(readFileSync(join(folder, 'model', 'model.json'), 'utf8')) as { format: number };

test('label scaling: large labels keep their precision in every format, also multi-output', async () => {
  for (const [model, files] of [
    ['lasso', '@plain.csv'],
    ['lasso', '@mixed.csv'],
    ['lasso', '@rows.svm'],
    ['lasso', '@x.mtx @y.mtx'],
    ['lasso', '@x.npy @y.npy'],
    ['lasso --label y,z', '@two.csv'],
    ['random-forest --n-estimators 5 --min-samples-leaf 1 --label y,z', '@two.csv'],
  ] as const) {
    await runLine(folder, `train ${model} ${files} --out @model`);
    const rmse = await evaluateRmse(files);
    // The noise is 0.03. Rounded labels would give 0, or their standard deviation, 1.3.
    assert.ok(rmse > 0.02 && rmse < 0.5, `${model} ${files}: ${rmse}`);
    assert.is(readCard().format, 4);
  }
});

test('label scaling: a model without an offset is scored with the labels as given', async () => {
  const model = await new Lasso(oneThread).fit(
    X,
    y.map((label) => label * FAR),
  );
  const predicted = await model.predict(X);
  const { rmse = NaN } = await model.score(
    X,
    predicted.map((value) => value + 5),
  );
  assertNear(rmse, 5, 1e-4);
});

test('label scaling: is the same on several hosts as on one, and applies to test rows', async () => {
  const file = join(folder, 'plain.csv');
  const job = parseTrainJob(`svr ${file} --loss epsilon_insensitive --test ${file} --partitions 4`);
  const alone = await trainOnSite(job, { threads: [1] }, () => ({}));
  const both = await trainOnSite(job, { threads: [1, 1] }, () => ({}));
  assertNear(both.objective, alone.objective, 2e-3 * alone.objective);
  assertNear(both.metrics['rmse']!, alone.metrics['rmse']!, 0.01);
});

test('label scaling: a warm start keeps the offset', async () => {
  write('later.csv', ['a,b,y', ...X.map((row, i) => `${row.join()},${far[i]! + 70}`)]);
  await runLine(
    folder,
    'train boosting @plain.csv --n-estimators 15 --early-stopping=auto --out @first',
  );
  const more = '--n-estimators 1 --early-stopping=auto --learning-rate 1e-9 --warm-start @first';
  await runLine(folder, `train boosting @later.csv ${more} --out @model`);
  assertNear(await evaluateRmse('@plain.csv'), 0, 0.5);
});

test('label scaling: printed predictions, intervals and explanations have the offset', async () => {
  const model = await new Lasso({ ...oneThread, interval: 80 }).fit(X, far);
  assertNear(model.intercept, FAR + 3.05, 0.1);
  const { value, low, high } = (await model.predictIntervals(X))[0]!;
  assert.ok(low < value && value < high && high - low < 0.2, `${low} ${value} ${high}`);
  assertNear(model.intervalOf(X[0]!).low, low, 1e-4);
  const { row, baseValue = NaN } = await model.explain(X, { row: 1 });
  assertNear(row!.score, value, 1e-3);
  assertNear(Number(row!.prediction), value, 1e-2);
  assertNear(baseValue, FAR + 4, 0.3);
  await model.save(join(folder, 'model'));
  const text = formatExplanation(await model.explain(X, { row: 1 }), { width: 200, all: false });
  assertNear(Number(/Row 1: predicted ([\d.]+)/.exec(text)?.[1]), value, 0.1);
  await runLine(folder, 'predict @model @plain.csv --out @said.txt');
  const printed = readFileSync(join(folder, 'said.txt'), 'utf8').split(/\s/, 3).map(Number);
  [value, low, high].forEach((expected, i) => assertNear(printed[i]!, expected, 1e-4));
});

longTest(
  'label scaling: ONNX adds the offset in float64, and XGBoost as its last tree, if float32 holds the sum',
  async () => {
    const columns = [Float32Array.from(X.flat()), 120, 2] as const;
    for (const estimator of [robust['dnn huber'], shiftable.lasso, shiftable.boosting]) {
      const model = await estimator.fit(X, far);
      await model.save(join(folder, 'model'));
      await runLine(folder, 'convert @model @model.onnx');
      const { prediction } = await runOnnx(readFileSync(join(folder, 'model.onnx')), { columns });
      assertNear(measureRmse(prediction as number[], await model.predict(X)), 0, 1e-4);
    }
    await (
      await shiftable.boosting.fit(
        X,
        y.map((label) => 2e4 + label),
      )
    ).save(join(folder, 'model'));
    await runLine(folder, 'convert @model @trees.json');
    assert.match(
      readFileSync(join(folder, 'trees.json'), 'utf8'),
      /"split_conditions":\[2e\+4\][^\]]*\]/,
    );
  },
);

test('label scaling: skewed labels far from 0 get no log link, which would apply to the offset too', async () => {
  const skewed = y.map((label, i) => FAR + (i % 40 === 0 ? 50 : 1) * label);
  const model = await shiftable.boosting.fit(X, skewed);
  const { row } = await model.explain(X, { row: 1 });
  assertNear(row!.score, model.predictOne(X[0]!), 1e-3);
});

test('label scaling: a log link, which allows no offset, warns of lost precision', async () => {
  const { said } = await runLine(
    folder,
    'train boosting @plain.csv --loss gamma --n-estimators 1 --early-stopping=auto',
  );
  assert.match(said, '32-bit');
});

test('label scaling: mf saves an offset for ratings far from 0, and warns if the format allows none', async () => {
  write('ratings.csv', [
    'user,item,rating',
    ...far.map((r, i) => `${i % 10},${Math.floor(i / 10)},${r}`),
  ]);
  const { said } = await runLine(folder, 'train mf @ratings.csv --max-iter 1 --out @model');
  assert.not.match(said, '32-bit');
  assert.is(readCard().format, 4);
  write('ratings.mtx', [
    '%%MatrixMarket matrix coordinate real general\n10 12 120',
    ...far.map((r, i) => `${1 + (i % 10)} ${1 + Math.floor(i / 10)} ${r}`),
  ]);
  const rounded = await runLine(folder, 'train mf @ratings.mtx --max-iter 1 --out @mf');
  assert.match(rounded.said, '32-bit');
});

test.run();
