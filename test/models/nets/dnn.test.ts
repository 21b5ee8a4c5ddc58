// Neural networks: accuracy, bit-identical results on any number of threads, and training with stale reads.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import { Autoencoder, close, MLPClassifier, MLPRegressor, load } from '../../../src/index.ts';
import type { ModelOptions } from '../../../src/models/core/options/options.ts';
import { learningRateAt } from '../../../src/models/nets/optimizer.ts';
import {
  findBestPass,
  findPlateauPass,
  meanLoss,
  lossRow,
  toLossUnits,
} from '../../../src/models/nets/pass-loss.ts';
import { noFaults } from '../../../src/engine/simulator/faults.ts';
import { createPolicy } from '../../../src/engine/parameter-server/freshness.ts';
import { packageFolder } from '../../helpers/command.ts';
import { all, some } from '../../helpers/long.ts';
import { trainOn } from '../../helpers/models.ts';
import { a9aJob, trainSimulated } from '../../helpers/simulate.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-dnn-'));
test.after(() => rmSync(folder, { recursive: true }));
test.after(() => close());

const prng = createPrng(5);
/** Two arms of a spiral, of columns whose scales differ by a million; no line divides them. */
const spiral = (count: number) =>
  Array.from({ length: count }, (_, i) => {
    const [turn, arm] = [0.5 + 2.5 * prng.uniform(), i % 2];
    const angle = Math.PI * (turn + arm);
    const [x, y] = [turn * Math.cos(angle), turn * Math.sin(angle)];
    return { x: 1e6 * x + 4e6, y, city: arm === 1 ? 'Oslo' : 'Rome' };
  });
const [known, fresh] = [spiral(800), spiral(200)];

const lines = (rows: readonly object[]) =>
  rows.map((row) => Object.values(row).join()).join('\n') + '\n';
let files = 0;
const put = (text: string) => {
  const path = join(folder, `data${files++}.csv`);
  writeFileSync(path, text);
  return path;
};
const spirals = put(`x,y,city\n${lines(known)}`);

/** The rows of one corner. */
const corner = put(
  Array.from({ length: 600 }, () => {
    const [x, y] = [prng.uniform(), prng.uniform()];
    return `${x},${y},${x > 0.5 && y > 0.5 ? 'in' : 'out'}\n`;
  }).join(''),
);

test('dnn: pixel columns share one scale, whichever value represents black', async () => {
  const draw = createPrng(9);
  const drawings = Array.from({ length: 200 }, (_, i) => {
    const ink = (j: number) => (j % 6 === i % 2 || draw.below(20) === 0 ? 51 * draw.below(6) : 0);
    return Array.from({ length: 36 }, (__, j) => ink(j));
  });
  const kinds = drawings.map((_, i) => `${i % 2}`);
  const probabilities = async (black: number, white: number) => {
    const rows = drawings.map((row) => row.map((x) => black + ((white - black) * x) / 255));
    const model = await new MLPClassifier({ threads: 1, maxIter: 2 }).fit(rows, kinds);
    return (await model.predictProba(rows)).map(([p = 0]) => p);
  };
  const [bright, signed] = [await probabilities(0, 255), await probabilities(-1, 1)];
  bright.forEach((p, i) => assert.ok(Math.abs(p - signed[i]!) < 1e-3, `${p}, ${signed[i]}`));
});

test('dnn: does not overfit a small, noisy data set', async () => {
  const rows = Array.from({ length: 600 }, () => {
    const values = Array.from({ length: 8 }, (_, j) => [`x${j}`, prng.uniform()] as const);
    const side = values[0]![1] + prng.uniform() > 1 ? 'over' : 'under';
    return { ...Object.fromEntries(values), side };
  });
  const model = await new MLPClassifier({ threads: 1 }).fit(rows.slice(0, 300), 'side');
  // The rule itself has a log loss of 0.5, a probability of one half for all rows 0.69.
  const { logLoss = Infinity } = await model.score(rows.slice(300));
  assert.ok(logLoss < 0.66, `${logLoss}`);
});

test('dnn: the defaults separate spiral arms, and predictOne matches predict', async () => {
  const model = await new MLPClassifier({ threads: 1 }).fit(known, 'city');
  const { accuracy = 0 } = await model.score(fresh);
  assert.ok(accuracy > 0.97, `${accuracy}`);
  const probabilities = await model.predictProba(fresh);
  fresh.slice(0, 50).forEach((row, i) => {
    const own = model.predictProbaOne(row);
    own.forEach((p, k) => assert.ok(Math.abs(p - probabilities[i]![k]!) < 1e-4, `row ${i}`));
  });
  const out = join(folder, 'saved');
  await model.save(out);
  const again = await load(out, MLPClassifier);
  assert.equal(await again.predictProba(fresh), probabilities);
});

test('dnn: a regressor fits large targets, and survives save and load', async () => {
  const rows = (count: number) =>
    Array.from({ length: count }, () => {
      const [x, z] = [prng.uniform(), prng.uniform()];
      return { x, z, price: 5e5 + 1e5 * Math.sin(6 * x) * z };
    });
  const options = { threads: 1, activation: 'gelu', batchSize: 32, learningRate: 0.01 } as const;
  const model = await new MLPRegressor({ ...options, maxIter: 30 }).fit(rows(600), 'price');
  const test = rows(200);
  const { r2 = 0 } = await model.score(test);
  assert.ok(r2 > 0.99, `${r2}`);
  const found = await model.predict(test);
  assert.ok(Math.abs(model.predictOne(test[0]!) / found[0]! - 1) < 1e-5);
  await model.save(join(folder, 'prices'));
  assert.equal(await (await load(join(folder, 'prices'), MLPRegressor)).predict(test), found);
});

test('dnn: an autoencoder recovers two latent factors from ten columns', async () => {
  const rows = Array.from({ length: 400 }, () => {
    const [a, b] = [prng.uniform(), prng.uniform()];
    return Array.from({ length: 10 }, (_, j) => Math.sin(a + j) + b * Math.cos(2 * j));
  });
  const options = {
    threads: 1,
    hiddenLayerSizes: '32,2,32',
    learningRate: 0.01,
    maxIter: 40,
  } as const;
  const model = await new Autoencoder(options).fit(rows);
  const { loss = 1 } = await model.score(rows);
  assert.ok(loss < 0.02, `${loss} of 0.5`);
  const codes = await model.transform(rows);
  assert.equal([codes.length, codes[0]?.length], [400, 2]);
  // The usual bend would leave nothing below 0.
  assert.ok(codes.some((code) => code.some((x) => x < 0)));
  model.transformOne(rows[3]!).forEach((x, i) => assert.ok(Math.abs(x - codes[3]![i]!) < 1e-4));
});

test('dnn: is bit-identical on 1 to 3 threads, including random draws and reductions', async () => {
  const wide = put(
    Array.from({ length: 300 }, (_, i) => {
      const word = () => `${1 + prng.below(6000)}:${prng.below(9) + 1}`;
      return `${i % 2} ${i % 2 === 0 ? '7000:1' : '7001:1'} 7002:${word().split(':')[1]}\n`;
    }).join(''),
  );
  const ways: readonly (readonly [string, ModelOptions])[] = [
    [spirals, { dropout: 0.2, 'batch-norm': true, 'hidden-layer-sizes': '24,12' }],
    [spirals, { optimizer: 'adarevision', 'learning-rate': 0.1 }],
    [wide, { optimizer: 'momentum', 'hidden-layer-sizes': '16' }],
  ];
  for (const [data, options] of some(ways, 2)) {
    const hashes = [];
    for (const threads of some([1, 2, 3], 2)) {
      const done = await trainOn('dnn', { data, threads, options, maxIter: 3 });
      hashes.push(done.modelHash);
    }
    assert.is(new Set(hashes).size, 1, `${JSON.stringify(options)} ${hashes.join(' ')}`);
  }
  const { metrics } = await trainOn('dnn', {
    data: wide,
    options: { 'hidden-layer-sizes': '16' },
    maxIter: 20,
  });
  assert.is(metrics['trainAccuracy'], 1, 'columns of sparse rows are learnt');
});

test('dnn: supports custom layers', async () => {
  const kernels = join(packageFolder, 'build/wasm/slope.kernel.wasm');
  const options = { kernels, 'hidden-layer-sizes': '16 none, own slope weights 1, 8' };
  const { metrics } = await trainOn('dnn', { data: corner, threads: 1, options, maxIter: 30 });
  assert.ok(metrics['trainAccuracy']! > 0.97, `${metrics['trainAccuracy']}`);
});

test('dnn: every optimizer, schedule, activation and loss learns', async () => {
  const ways: readonly ModelOptions[] = [
    { optimizer: 'momentum', schedule: 'linear', activation: 'tanh', 'learning-rate': 0.2 },
    { optimizer: 'adarevision', 'learning-rate': 0.3, schedule: 'constant', 'n-iter-no-change': 0 },
    { activation: 'sigmoid', 'learning-rate': 0.02, loss: 'logistic' },
    { 'batch-norm': true, activation: 'gelu', dropout: 0.05, 'learning-rate': 0.02 },
  ];
  for (const options of ways) {
    const job = {
      data: corner,
      options: { 'hidden-layer-sizes': '24,12', ...options },
      maxIter: 20,
      threads: 1,
    };
    const { trainAccuracy = 0 } = (await trainOn('dnn', job)).metrics;
    assert.ok(trainAccuracy > 0.95, `${JSON.stringify(options)}: ${trainAccuracy}`);
  }
});

test('dnn: two hosts reach a similar loss at any staleness, despite connection resets', async () => {
  const options = { 'hidden-layer-sizes': '16', 'learning-rate': 0.02, 'batch-size': 30 };
  const job = { ...a9aJob({ model: 'dnn', options }), data: [corner] };
  const found = [];
  for (const staleness of all ? [0, 1, 2, 4, 8] : [0, 8]) {
    const policy = createPolicy(staleness === 0 ? 'bsp' : 'essp', staleness);
    const faults = { ...noFaults, resets: [5, 40].map((atMs) => ({ a: 0, b: 1, atMs })) };
    const { done } = await trainSimulated({ ...job, ...policy, maxIter: 8 }, [2, 1], faults);
    assert.is(done.staleness, staleness);
    found.push(done.objective);
  }
  const [least, most] = [Math.min(...found), Math.max(...found)];
  assert.ok(most < 0.2 && most - least < 0.05, found.join(' '));
});

test('dnn: multi-host results are bit-identical for any number of threads', async () => {
  const job = {
    ...a9aJob({ model: 'dnn', options: { 'hidden-layer-sizes': '8' } }),
    data: [corner],
    maxIter: 2,
  };
  const hashes: string[] = [];
  for (const threads of [
    [1, 1],
    [2, 2],
    [3, 3],
  ]) {
    const { done } = await trainSimulated({ ...job, ...createPolicy('bsp', 0) }, threads, noFaults);
    hashes.push(done.modelHash);
  }
  assert.equal(
    hashes,
    Array.from(hashes, () => hashes[0]),
  );
});

test('dnn: stops early when the validation score stops improving', async () => {
  const noise = put(
    Array.from({ length: 400 }, () => `${prng.uniform()},${prng.below(2) ? 'a' : 'b'}\n`).join(''),
  );
  const options = { 'validation-fraction': 0.5, 'n-iter-no-change': 3, 'learning-rate': 0.05 };
  const { nIter } = await trainOn('dnn', { data: noise, options, maxIter: 400 });
  assert.ok(nIter < 100, `${nIter} passes`);
});

test('dnn: rejects invalid training input with a remedy', async () => {
  const refused = async (options: ModelOptions, data = spirals) =>
    trainOn('dnn', { data, options, maxIter: 1 }).then(
      () => 'trained',
      ({ message }: Error) => message,
    );
  assert.match(
    await refused({ 'hidden-layer-sizes': '64,x' }),
    /a layer is a number of units, or .*; got "x"/,
  );
  assert.match(
    await refused({ 'hidden-layer-sizes': 'conv 8' }),
    /must be layer sizes, .*; use cnn for images; got/,
  );
  assert.match(await refused({ loss: 'huber' }), /--loss huber is for numbers, got --task class/);
  assert.match(await refused({}, put('1,a\n2,a\n')), /at least 2 classes.*only "a"/);
  assert.match(
    await refused({ 'learning-rate': 1e6, optimizer: 'momentum' }),
    /decrease --learning-rate/,
  );
  const norm = { 'batch-norm': true, optimizer: 'adarevision' };
  assert.match(await refused(norm), /--batch-norm needs --optimizer adam or momentum/);
});

test('the learning rate warms up, then decays to 0 on schedule', () => {
  const rates = (schedule: 'cosine' | 'linear' | 'constant') => {
    const options = { learningRate: 1, momentum: 0, weightDecay: 0, warmUp: 0.2, schedule };
    const rate = (t: number) => learningRateAt({ ...options, optimizer: 'adam' }, t, { steps: 10 });
    return [0, 1, 2, 6, 10].map((t) => Number(rate(t).toFixed(3)));
  };
  const early = { steps: 10, cooldown: { from: 6, count: 2 } };
  const given = { learningRate: 1, momentum: 0, weightDecay: 0, warmUp: 0.2 };
  const falls = [5, 6, 7, 8, 9].map((t) => {
    return learningRateAt({ ...given, schedule: 'linear', optimizer: 'adam' }, t, early).toFixed(3);
  });
  assert.equal(falls, ['0.625', '0.500', '0.250', '0.000', '0.000'], 'early, where it has been');
  assert.equal(rates('linear'), [0.333, 0.667, 1, 0.5, 0]);
  assert.equal(rates('cosine'), [0.333, 0.667, 1, 0.5, 0]);
  assert.equal(rates('constant'), [0.333, 0.667, 1, 1, 1]);
});

test('scores: a tie goes to the earliest epoch for the loss, and the latest for a metric', () => {
  const rows = [0.75, 0.5, 0.5, NaN].map((loss) => {
    const parts = [0.3 * loss, 0.7 * loss].map((part) => lossRow(toLossUnits(100 * part), 50, 100));
    return parts[0]!.map((x, i) => x + parts[1]![i]!);
  });
  const read = (pass: number) => rows[pass]!;
  assert.ok(Math.abs(meanLoss(read, 1) - 0.5) < 1e-6);
  assert.is(findBestPass(read, 4, {}), 1);
  assert.is(findBestPass(read, 4, { evalMetric: 'accuracy' }), 2, 'the latest for a metric');
  assert.equal(
    [1, 2, 3].map((patience) => findPlateauPass(read, 4, patience)),
    [3, 4, undefined],
  );
});

test('scores: a diverged epoch ranks last, even with many rows', () => {
  const [chunks, rows] = [1000, 64];
  const passes = [0.5, NaN, 1e9].map((loss) => {
    const units = chunks * toLossUnits(rows * loss);
    const own = lossRow(units, chunks * rows, 2 * chunks * rows);
    // The table adds up the rows of two threads.
    return Int32Array.from(own, (x) => 2 * x);
  });
  const read = (pass: number) => passes[pass]!;
  assert.is(findBestPass(read, 3, {}), 0);
  assert.ok(meanLoss(read, 1) > 1e4 && meanLoss(read, 2) > 1e4, `${meanLoss(read, 1)}`);
});

test('scores: the mean loss of a billion rows is not clamped', () => {
  const half = lossRow(5e8 * toLossUnits(6.9), 5e8, 1e9);
  const mean = meanLoss(() => Int32Array.from(half, (x) => 2 * x), 0);
  assert.ok(Math.abs(mean - 6.9) < 2 ** -20, `${mean}`);
});

test.run();
