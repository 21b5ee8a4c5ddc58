// Validation rows in memory, loss curves, and decision thresholds.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import {
  GradientBoostingClassifier,
  GradientBoostingRegressor,
  close,
  MLPClassifier,
  load,
  LogisticRegression,
  train,
} from '../../../src/index.ts';
import { listDrawnMetrics } from '../../../src/tools/dashboard/reading/progress.ts';
import { withFolder } from '../../helpers/command.ts';

const prng = createPrng(9);
const createRows = (length: number) =>
  Array.from({ length }, () => {
    const [x, noise] = [prng.below(1000), prng.below(1000)];
    return { x, noise, city: 'abc'[prng.below(3)]!, sick: prng.below(1500) < x ? 'yes' : 'no' };
  });
const [rows, validation] = [createRows(300), createRows(150)];
const toCsv = (all: typeof rows) =>
  ['x,noise,city,sick', ...all.map((row) => Object.values(row).join())].join('\n');
const threads = { threads: 1 };
const refusal = (fit: Promise<unknown>) => fit.then(() => 'fitted', String);

test('validation: boosting keeps its best round, as with a file; the history has both losses', async () => {
  const reports: { clock: number; at: number; values: Record<string, number> }[] = [];
  const onProgress = (values: Record<string, number>) => reports.push({ clock: 0, at: 0, values });
  const estimator = new GradientBoostingClassifier({
    ...threads,
    nEstimators: 200,
    earlyStoppingRounds: 5,
  });
  const model = await estimator.clone({ onProgress }).fit(rows, 'sick', { validation });
  const { rounds, training, validation: losses } = model.history;
  const best = losses.indexOf(Math.min(...losses));
  assert.equal([model.summary.nIter, rounds.at(-1)], [best, best + 5]);
  // Losses are summed in float32.
  assert.ok(Math.abs(losses[best]! - (await model.score(validation)).logLoss) < 1e-5);
  assert.ok(Math.abs(training[best]! - (await model.score(rows)).logLoss) < 1e-5);
  assert.equal(listDrawnMetrics(reports, 'objective'), ['trainLoss', 'validationLoss']);
  await withFolder(async (folder) => {
    const file = join(folder, 'validation.csv');
    writeFileSync(file, toCsv(validation));
    const fromFile = await estimator.clone({ validation: file }).fit(rows, 'sick');
    assert.equal(fromFile.history, model.history);
    await model.save(join(folder, 'model'));
    assert.equal((await load(join(folder, 'model'))).history, model.history);
  });
});

test('validation: works with matrices and separate labels, and with neural networks', async () => {
  const [X, XTest] = [rows, validation].map((all) => all.map(({ x, noise }) => [x, noise]));
  const [y, yTest] = [rows, validation].map((all) =>
    all.map(({ x, sick }) => x + 300 * sick.length),
  );
  const trees = await new GradientBoostingRegressor({ ...threads, nEstimators: 30 }).fit(X!, y!, {
    validation: { X: XTest!, y: yTest! },
  });
  const { rmse } = await trees.score(XTest!, yTest);
  assert.ok(Math.abs(Math.min(...trees.history.validation) / (rmse ** 2 / 2) - 1) < 1e-4);
  const net = await new MLPClassifier({ ...threads, hiddenLayerSizes: '8', maxIter: 8 }).fit(
    rows,
    'sick',
    {
      validation,
    },
  );
  const { training, validation: losses } = net.history;
  assert.ok(losses.length >= 7 && losses.length === training.length);
  assert.ok(training.at(-1)! < training[0]! && training[0] !== losses[0]);
  const plain = await new GradientBoostingClassifier({ ...threads, nEstimators: 3 }).fit(
    rows,
    'sick',
  );
  assert.equal([plain.history.rounds, plain.history.validation], [[0, 1, 2, 3], []]);
});

test('validation: y may name a different column than in training', async () => {
  const estimator = new GradientBoostingClassifier({ ...threads, nEstimators: 5 });
  const expected = await estimator.fit(rows, 'sick', { validation });
  const X = validation.map((row) => ({ ...row, sick: 'no', confirmed: row.sick }));
  const model = await estimator.fit(rows, 'sick', { validation: { X, y: 'confirmed' } });
  assert.equal(model.history, expected.history);
});

test('validation: an unusable validation set is rejected', async () => {
  const trees = new GradientBoostingClassifier(threads);
  assert.match(await refusal(trees.fit(rows, 'sick', { validation: [{ x: 1 }] })), /validation: /);
});

test('threshold: applies to every prediction method, and is saved', async () => {
  const model = await new LogisticRegression({ ...threads, threshold: 0.8, positive: 'no' }).fit(
    rows,
    'sick',
  );
  const expected = (await model.predictProba(rows)).map(([no]) => (no! >= 0.8 ? 'no' : 'yes'));
  assert.equal(await model.predict(rows), expected);
  assert.equal(
    rows.map((row) => model.predictOne(row)),
    expected,
  );
  await withFolder(async (folder) => {
    await model.save(join(folder, 'model'));
    const loaded = await load(join(folder, 'model'), LogisticRegression);
    assert.equal([loaded.threshold, await loaded.predict(rows)], [0.8, expected]);
  });
  assert.match(
    await refusal(new LogisticRegression({ threshold: 2 }).fit(rows, 'sick')),
    /from 0 to 1, got 2/,
  );
  assert.match(
    await refusal(new GradientBoostingClassifier({ threshold: 0.2 }).fit(rows, 'city')),
    /binary classification/,
  );
});

test('threshold: costs select the same threshold in memory as from a file', async () => {
  const costs = { falseNegative: 4, falsePositive: 1 };
  const { threshold } = await new LogisticRegression({ ...threads, costs }).fit(rows, 'sick');
  assert.ok(threshold! < 0.4 && threshold !== 0.2, 'it is tuned, not computed from the costs');
  await withFolder(async (folder) => {
    const data = join(folder, 'rows.csv');
    writeFileSync(data, toCsv(rows));
    const { test: holdout } = await train({ ...threads, model: 'logistic', data, costs });
    assert.equal(holdout!.operatingPoint, { label: 'yes', threshold });
  });
});

test('threshold: too few rows to hold out take the threshold from the costs', async () => {
  const costs = { falseNegative: 4, falsePositive: 1 };
  const few = ['yes', 'no'].flatMap((sick) => rows.filter((row) => row.sick === sick).slice(0, 7));
  assert.is((await new LogisticRegression({ ...threads, costs }).fit(few, 'sick')).threshold, 0.2);
});

test.after(close);
test.run();
