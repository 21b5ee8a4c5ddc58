// fm learns planted interactions, stops early, and gives the same model and predictions when its table is sharded or on disk.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { findFitted } from '../../src/apps/api/fitted/fitted.ts';
import { upTo } from '../../src/base/lists.ts';
import { close, FMClassifier, FMRegressor, load } from '../../src/index.ts';
import { factorRule } from '../../src/models/factors/fm/layout.ts';
import { allClose, createTestPrng, noise } from '../helpers/lab.ts';
import { some } from '../helpers/long.ts';
import {
  parseTrainJob,
  resumeTraining,
  takeAllCheckpoints,
  trainOnSite,
} from '../helpers/resumed.ts';
import { scoreByPairs } from '../oracle/fm.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-fm-'));
test.after(async () => {
  await close();
  rmSync(folder, { recursive: true });
});

const prng = createTestPrng(1);
const truth = { rank: 2, width: 3, table: noise(180, 2, 1.3), intercept: [-0.5] };

/** Four one-hot fields of 15 values each. */
function drawClick() {
  const indices = upTo(4).map((field) => 15 * field + prng.below(15));
  const [score = 0] = scoreByPairs(
    truth,
    indices.map((j) => [j, 1]),
  );
  const label = Number(prng.uniform() < 1 / (1 + Math.exp(-score)));
  return { indices, label, loss: Math.log1p(Math.exp(label ? -score : score)) };
}

function writeClicks(name: string, rows: readonly ReturnType<typeof drawClick>[]): string {
  const lines = rows.map(
    ({ label, indices }) => `${label} ${indices.map((j) => `${j + 1}:1`).join(' ')}\n`,
  );
  writeFileSync(join(folder, name), lines.join(''));
  return join(folder, name);
}

const [clicks, later] = [upTo(8000).map(drawClick), upTo(2000).map(drawClick)];
const [trainFile, testFile] = [writeClicks('train.svm', clicks), writeClicks('test.svm', later)];

const train = (options: string, threads = [1], model = 'fm') =>
  trainOnSite(
    parseTrainJob(`${model} ${trainFile} --test ${testFile} ${options}`),
    { threads },
    () => ({}),
  );

test('fm: closes most of the gap between logistic and the true model, on one host and with stale reads', async () => {
  const best = later.reduce((sum, { loss }) => sum + loss, 0) / later.length;
  const linear = (await train('', [1], 'logistic')).metrics['logLoss']!;
  for (const { metrics } of [
    await train(''),
    await train('--max-iter 10 --batch-size 400', [1, 1]),
  ]) {
    assert.ok(
      metrics['logLoss']! - best < (linear - best) / 3,
      `${best} ${metrics['logLoss']} ${linear}`,
    );
  }
});

test('fm: early stopping retrains on all rows for the best number of epochs', async () => {
  const overfitted = await train('--lambda 0 --max-iter 30');
  for (const option of ['', `--validation ${testFile}`]) {
    const { nIter, metrics, modelHash } = await train(`--lambda 0 ${option}`);
    assert.ok(metrics['logLoss']! < overfitted.metrics['logLoss']!);
    assert.is(modelHash, (await train(`--lambda 0 --max-iter ${nIter}`)).modelHash);
  }
});

test('fm: under bsp, threads, hosts and sharding change neither the model nor its test loss', async () => {
  const options = `--consistency bsp --max-iter 3 --batch-size 1000 --validation ${testFile}`;
  const { modelHash, metrics } = await train(options);
  for (const other of [
    await train(options, [2, 1]),
    await train(`${options} --cache-rows 50`, [1, 1, 1]),
  ]) {
    assert.equal([other.modelHash, other.metrics['logLoss']], [modelHash, metrics['logLoss']]);
  }
});

test('fm: under bsp, two hosts save the same model of several targets as one', async () => {
  const path = join(folder, 'targets.csv');
  const lines = upTo(200).map((i) => `${i % 7},${i % 11},${(i % 7) * (i % 11)},${i % 77}\n`);
  writeFileSync(path, `x,y,a,b\n${lines.join('')}`);
  const options = '--task regression --lambda 1 --consistency bsp --max-iter 2 --partitions 2';
  const job = parseTrainJob(`fm ${path} --label a,b ${options}`);
  const trainOn = (threads: number[]) => trainOnSite(job, { threads }, () => ({}));
  const [one, two] = [await trainOn([1]), await trainOn([1, 1])];
  assert.equal([two.hosts, two.modelHash], [2, one.modelHash]);
});

test('fm: with a part of its table sharded, it is as accurate, and passes the audit', async () => {
  const options = '--max-iter 6 --batch-size 200';
  const { metrics } = await train(options);
  const sharded = await train(`${options} --audit --cache-rows 20`, [1, 2]);
  assert.ok(sharded.metrics['logLoss']! < 1.03 * metrics['logLoss']!);
});

test('fm: a checkpoint resumes on any number of workers, also with a sharded table', async () => {
  const line = `fm ${trainFile} --test ${testFile} --max-iter 5 --batch-size 800 --cache-rows 20`;
  for (const [before, after] of [
    [[2], [2, 2]],
    [[3, 3], [1]],
  ]) {
    const { done, states } = await takeAllCheckpoints(line, { threads: before! });
    const resumed = await resumeTraining(line, { threads: after! }, states.at(-2));
    assert.equal([resumed.nIter, resumed.hosts], [5, after!.length]);
    assert.ok(resumed.stalenessHistogram.reduce((a, b) => a + b) < 3 * 10 * 16);
    assert.ok(Math.abs(resumed.objective / done.objective - 1) < 0.03);
  }
});

test('fm: on a large table, rare features get a weight but no factors', async () => {
  // Each row has one of two frequent features, and a feature of its own.
  const y = upTo(factorRule.features + 100).map((i) => i % 2);
  const X = {
    columns: y.length + 2,
    rowStart: upTo(y.length + 1).map((i) => 2 * i),
    index: y.flatMap((label, i) => [label, 2 + i]),
    value: y.flatMap(() => [1, 1]),
  };
  const countWithFactors = async (options: object) => {
    const model = await new FMClassifier({ maxIter: 1, nComponents: 2, ...options }).fit(X, y);
    return model.factors.filter((row) => row.some(Boolean)).length;
  };
  assert.is(await countWithFactors({}), 2);
  assert.is(await countWithFactors({ minFactorCount: 1 }), X.columns);
});

test('fm: long-tailed columns leave it as accurate as the linear model, for every seed', async () => {
  const rows = upTo(6000).map(() => {
    const [a, b, households] = [prng.uniform(), prng.uniform(), prng.uniform() ** 0.8];
    const [rooms, beds] = [(1 + prng.uniform()) / households, (1 + prng.uniform()) / households];
    return { a, b, rooms, beds, y: 4 * a - 2 * b + prng.uniform() };
  });
  for (const randomState of some([1, 2, 3, 4], 2)) {
    const model = await new FMRegressor({ threads: 1, randomState }).fit(rows, 'y');
    const errors = rows.map((row) => (model.predictOne(row) - row.y) ** 2);
    // The noise has a variance of 1/12.
    assert.ok(errors.reduce((a, b) => a + b) / rows.length < 1.1 / 12, `seed ${randomState}`);
  }
});

test('fm: far beyond the range of the training rows, a score grows only linearly', async () => {
  const draw = (size) => upTo(2000).map(() => [size * prng.uniform(), size * prng.uniform()]);
  const fit = (X, more) =>
    new FMRegressor({ threads: 1, maxIter: 5, ...more }).fit(
      X,
      X.map(([a, b]) => a * b),
    );
  const measureInteraction = async (model, x) => {
    const corners = [
      [x, x],
      [-x, -x],
      [x, -x],
      [-x, x],
    ];
    const scores = corners.map((row) => model.predictOne(row));
    allClose(await model.predict(corners), scores, 1e-5 * x, 'one row and many');
    return (scores[0] + scores[1] - scores[2] - scores[3]) / 4;
  };
  const narrow = await fit(draw(1));
  // The columns have a variance of 1/12, so they are clipped at a square of √2000 / 12.
  const found = [];
  for (const x of [1, 3, 100]) found.push(await measureInteraction(narrow, x));
  allClose(found, [1, 3.73, 3.73], 0.3, 'the product of the columns');
  const wide = await fit(draw(4), { warmStart: narrow });
  assert.ok((await measureInteraction(wide, 100)) > 7, 'a warm start widens the range');
  const again = await fit(draw(1), { warmStart: wide, maxIter: 1 });
  assert.ok((await measureInteraction(again, 100)) > 7, 'and never narrows it');
});

test('fm: large data is shuffled only if it is sorted, here by a feature', async () => {
  const random = upTo(2 ** 16).map(drawClick);
  const sorted = random.toSorted((a, b) => a.indices[0]! - b.indices[0]!);
  for (const [rows, option] of [
    [random, '--no-shuffle'],
    [sorted, '--shuffle'],
  ] as const) {
    const line = `fm ${writeClicks('many.svm', rows)} --max-iter 1 --batch-size 20000 --consistency bsp`;
    const hash = async (more: string, threads: number[]) =>
      (await trainOnSite(parseTrainJob(`${line} ${more}`), { threads }, () => ({}))).modelHash;
    assert.is(await hash('', [1, 1]), await hash(option, [1]));
  }
});

test('fm: regression learns a product of columns of any scale', async () => {
  const rows = upTo(1500).map(() => {
    const [a, b] = [prng.uniform() - 0.5, prng.uniform() - 0.5];
    return { a: 2000 + 30 * a, b: b / 1000, y: 500 + 1200 * a * b };
  });
  const model = await new FMRegressor({ threads: 1 }).fit(rows, 'y');
  // The labels have a standard deviation of 100, of which a linear model explains nothing.
  allClose(
    rows.map((row) => model.predictOne(row)),
    rows.map(({ y }) => y),
    10,
    'y',
  );
  const [u, v] = model.factors;
  const product = u!.reduce((sum, factor, f) => sum + factor * v![f]!, 0);
  allClose([product / ((1200 * 1000) / 30)], [1], 0.05, 'the coefficient of a · b');
});

test('fm: training starts from the class frequencies, in any unit of the sample weights', async () => {
  const X = upTo(200).map(() => [prng.uniform()]);
  for (const shares of [
    [0.99, 0.01],
    [0.9, 0.09, 0.01],
  ]) {
    const y = shares.flatMap((share, k) => upTo(Math.round(200 * share)).map(() => k));
    for (const weight of [1, 1 / 200]) {
      const estimator = new FMClassifier({ learningRate: 1e-9, maxIter: 1, lambda: 1, threads: 1 });
      const model = await estimator.fit(X, y, { sampleWeight: X.map(() => weight) });
      const [probabilities] = await model.predictProba([[0.5]]);
      allClose(probabilities, shares, 1e-5, `weight ${weight}`);
    }
  }
});

test('fm: a warm start does not overfit a small batch', async () => {
  const draw = (rows) => {
    const X = upTo(rows).map(() => upTo(30).map(() => prng.uniform() - 0.5));
    return [X, X.map(([a, b]) => a + b + prng.uniform())];
  };
  const [earlier, batch, testSet] = [400, 40, 1000].map(draw);
  const warmStart = await new FMRegressor({ threads: 1 }).fit(...earlier);
  const updated = await new FMRegressor({ threads: 1, warmStart }).fit(...batch);
  const [before, after] = await Promise.all(
    [warmStart, updated].map((model) => model.score(...testSet)),
  );
  // With the whole update, the loss doubles.
  assert.ok(after.rmse ** 2 < 1.02 * before.rmse ** 2, `${before.rmse}, then ${after.rmse}`);
});

test('fm: a warm start learns a column that was almost constant', async () => {
  const { uniform } = createTestPrng(2);
  const draw = (rows: number, spread: number) => {
    const X = upTo(rows).map(() => [5 + spread * (uniform() - 0.5), uniform()]);
    return [X, X.map(([a, b]) => a! + b! + 0.1 * uniform())] as const;
  };
  const warmStart = await new FMRegressor({ threads: 1 }).fit(...draw(50, 0.001));
  const updated = await new FMRegressor({ threads: 1, warmStart }).fit(...draw(400, 4));
  const { r2 } = await updated.score(...draw(400, 4));
  assert.ok(r2 > 0.9, `${r2}`);
});

test('fm: a warm start learns a new category from a small batch', async () => {
  const draw = (shop, y) => ({ shop, x: prng.uniform(), y: y + prng.uniform() - 0.5 });
  const earlier = upTo(600).map((i) => draw(`shop ${'abc'[i % 3]}`, i % 3));
  const batch = [...earlier.slice(0, 30), ...upTo(30).map(() => draw('shop d', 3))];
  const warmStart = await new FMRegressor({ threads: 1 }).fit(earlier, 'y');
  const updated = await new FMRegressor({ threads: 1, warmStart }).fit(batch, 'y');
  allClose([updated.predictOne({ shop: 'shop d', x: 0.5 })], [3], 0.4);
});

test('fm: a large table stays on disk, and serves sparse rows, batches and warm starts', async () => {
  const rows = clicks
    .slice(0, 300)
    .map(({ indices }) => ({ indices: indices.map((j) => 16_001 * j), values: [1, 1, 1, 1] }));
  const X = {
    columns: 1_000_000,
    rowStart: upTo(rows.length + 1).map((i) => 4 * i),
    index: rows.flatMap(({ indices }) => indices),
    value: rows.flatMap(({ values }) => values),
  };
  const y = rows.map((_, i) => clicks[i]!.label);
  const fit = (more = {}) => new FMClassifier({ threads: 1, maxIter: 2, ...more }).fit(X, y);
  const fitted = await fit();
  await fitted.save(join(folder, 'large'));
  const served = await load(join(folder, 'large'), FMClassifier);
  assert.ok(findFitted(served)!.tensors.some(({ files }) => files));
  const want = await fitted.predictProba(X);
  assert.equal(await served.predictProba(X), want);
  allClose(
    rows.flatMap((row) => served.predictProbaOne(row)),
    want.flat(),
    1e-6,
    'one row',
  );
  const withUnseen = served.predictProbaOne({ indices: [0, 7, 2_000_000], values: [1, 1, 1] });
  assert.equal(withUnseen, served.predictProbaOne({ indices: [0], values: [1] }));
  for (const indices of [[1], [1, 1], [-1, 2], [0.5, 2]])
    assert.throws(() => served.predictOne({ indices, values: [1, 1] }), /row\.indices/);
  const resume = async (warmStart: object) => (await fit({ warmStart })).predictProba(X);
  assert.equal(await resume(served), await resume(fitted));
});

test.run();
