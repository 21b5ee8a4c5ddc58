// Boosting with losses other than squared error: agreement with XGBoost, exposures, baselines and invalid input.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { mean } from '../../../bench/quality/losses.ts';
import { createPrng } from '../../../src/base/prng.ts';
import {
  GradientBoostingRegressor,
  close,
  ElasticNet,
  GradientBoostingClassifier,
  MLPRegressor,
} from '../../../src/index.ts';
import { trainOn } from '../../helpers/models.ts';
import { captureWarnings } from '../../helpers/warnings.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-losses-'));
test.after(async () => {
  rmSync(folder, { recursive: true });
  await close();
});

/** Rows by a formula, so that another program can have the same ones. */
const rows = Array.from({ length: 1200 }, (_, i) => {
  const [a, b, c] = [(37 * i) % 101, (61 * i) % 53, i % 7];
  const [level, noise] = [1 + a / 10 + (b > 26 ? 5 : 0), ((i * 7919) % 997) / 997];
  const paid = level * (0.2 + noise);
  const cost = (31 * i) % 5 < 2 ? 0 : paid;
  return { a, b, c, time: (1 + (i % 4)) / 4, count: Math.floor(level * noise), paid, cost };
});
type Row = (typeof rows)[number];
const pickColumns = (...names: readonly (keyof Row)[]) =>
  rows.map((row) => Object.fromEntries(names.map((name) => [name, row[name]])));

/** Half the mean deviance after ten trees of depth 4, by XGBoost 1.7.4 with tree_method exact and max_delta_step 0. */
const known = [
  ['count', { loss: 'poisson' }, 1.0785420781544748],
  ['count', { loss: 'poisson', exposure: 'time' }, 1.3910813091126872],
  ['paid', { loss: 'gamma' }, 0.11150537190181202],
  ['cost', { loss: 'tweedie', power: 1.5 }, 1.7421498280952907],
] as const;

for (const [label, loss, half] of known) {
  test(`boosting: ${JSON.stringify(loss)} matches XGBoost`, async () => {
    const data = pickColumns(
      'a',
      'b',
      'c',
      ...('exposure' in loss ? ['time' as const] : []),
      label,
    );
    // XGBoost's λ and minimum leaf weight are 1 in any unit of the labels.
    const options = {
      threads: 2,
      nEstimators: 10,
      maxDepth: 4,
      regLambda: 1,
      minChildWeight: 1,
      ...loss,
    };
    const model = await new GradientBoostingRegressor(options).fit(data, label);
    const { objective } = model.summary;
    assert.ok(Math.abs(objective - half) < 1e-4 * half, `${objective}, not ${half}`);
    const { loss: found } = await model.report(data);
    assert.is(found?.name, 'deviance');
    assert.ok(Math.abs(found!.value - 2 * half) < 1e-4 * half, `deviance ${found!.value}`);
    assert.ok(found!.baseline > found!.value);
    const all = await model.predict(data);
    data.slice(0, 50).forEach((row, i) => {
      assert.ok(Math.abs(model.predictOne(row) / all[i]! - 1) < 1e-5, `row ${i}`);
    });
  });
}

test('boosting: predicts a rate for a row without an exposure', async () => {
  const options = { threads: 1, nEstimators: 5, loss: 'poisson', exposure: 'time' } as const;
  const model = await new GradientBoostingRegressor(options).fit(
    pickColumns('a', 'b', 'time', 'count'),
    'count',
  );
  const [counts, rates] = [await model.predict(rows), await model.predict(pickColumns('a', 'b'))];
  rows.slice(0, 20).forEach(({ a, b, time }, i) => {
    assert.ok(Math.abs(counts[i]! / time / rates[i]! - 1) < 1e-6, `row ${i}`);
    assert.ok(Math.abs(model.predictOne({ a, b }) / rates[i]! - 1) < 1e-5, `row ${i} alone`);
  });
});

test('boosting: the Huber loss is robust to outliers', async () => {
  const wild = rows.map(({ a, b }, i) => ({ a, b, y: i % 20 === 0 ? 1e4 : a + (i % 3) }));
  const options = { threads: 1, nEstimators: 100, minChildWeight: 20 };
  const fitError = async (loss: 'huber' | 'squared_error') => {
    const model = await new GradientBoostingRegressor({ ...options, loss }).fit(wild, 'y');
    return (await model.report(wild)).medianAbsoluteError;
  };
  assert.ok((await fitError('huber')) < 5);
  assert.ok((await fitError('squared_error')) > 50);
});

const hubers = { GradientBoostingRegressor, ElasticNet, MLPRegressor };

for (const [name, Estimator] of Object.entries(hubers)) {
  test(`${name}: Huber's δ follows the residuals, not the range of the target`, async () => {
    const { uniform } = createPrng(1);
    const clean = rows.map(({ a, b }) => ({ a, b, y: 10 * a + uniform() }));
    const wild = clean.map((row) => ({ ...row, y: row.y + (uniform() < 0.1 ? 100 : 0) }));
    const model = await new Estimator({ threads: 1, loss: 'huber' }).fit(wild, 'y');
    const bias = mean(Array.from(await model.predict(clean), (value, i) => value - clean[i]!.y));
    // The mean moves by 10.
    assert.ok(Math.abs(bias) < 4, `bias ${bias}`);
  });
}

test('boosting: the default leaves of the Huber loss memorize fewer outliers than leaves of one row', async () => {
  const { uniform } = createPrng(2);
  const clean = rows.map(() => ({ a: uniform(), b: uniform() }));
  const wild = clean.map((row, i) => ({ ...row, y: 300 * row.a + (i % 10 === 0 ? 50 : 0) }));
  const measurePull = async (options) => {
    const fixed = { threads: 1, nEstimators: 100, earlyStopping: false, loss: 'huber', ...options };
    const model = await new GradientBoostingRegressor(fixed).fit(wild, 'y');
    const outliers = clean.filter((_, i) => i % 10 === 0);
    return mean(outliers.map((row) => model.predictOne(row) - 300 * row.a));
  };
  const [usual, single] = [await measurePull({}), await measurePull({ minSamplesLeaf: 1 })];
  assert.ok(usual < 0.75 * single, `${usual} against ${single}`);
});

test('boosting: the Huber loss reaches a minority after the other rows are fitted exactly', async () => {
  const sparse = rows.map(({ a, b }) => ({ a, b, y: a < 5 ? 100 + b : 0 }));
  const options = { threads: 1, nEstimators: 100, loss: 'huber' } as const;
  const { rmse } = await (
    await new GradientBoostingRegressor(options).fit(sparse, 'y')
  ).report(sparse);
  assert.ok(rmse < 1, `RMSE ${rmse}`);
});

test('boosting: a quantile fit starts from the quantile, and also moves from the largest label', async () => {
  const options = { threads: 1, quantile: 0.9 };
  const line = rows.map((_, i) => ({ a: 1, y: i }));
  const start = await new GradientBoostingRegressor({ ...options, nEstimators: 1 }).fit(line, 'y');
  assert.ok(Math.abs(start.predictOne({ a: 1 }) - 1079) < 1);
  const capped = rows.map(({ a }) => ({ a, y: Math.min(a, 60) }));
  const model = await new GradientBoostingRegressor({ ...options, nEstimators: 100 }).fit(
    capped,
    'y',
  );
  // A model without splits predicts 60.
  assert.ok(model.predictOne({ a: 10 }) < 30, `${model.predictOne({ a: 10 })}`);
});

test('boosting: maxDeltaStep bounds a leaf before the learning rate, for every loss', async () => {
  const step = rows.map(({ a }) => ({ a, y: a < 50 ? 1 : 1000 }));
  for (const loss of ['squared_error', 'huber', 'quantile', 'poisson', 'gamma'] as const) {
    const options = { threads: 1, nEstimators: 1, learningRate: 0.5, maxDeltaStep: 0.25, loss };
    const model = await new GradientBoostingRegressor(options).fit(step, 'y');
    const [low, high] = [model.predictOne({ a: 0 }), model.predictOne({ a: 99 })];
    const distance = loss === 'poisson' || loss === 'gamma' ? Math.log(high / low) : high - low;
    // From the median, the rows of one side have no residual.
    const expected = loss === 'huber' || loss === 'quantile' ? 0.125 : 0.25;
    assert.ok(distance > expected - 1e-3 && distance < 0.251, `${loss}: ${distance}`);
  }
});

test('boosting: a rare class does not make it overshoot; without a bound it does, and says so', async () => {
  // The class has 0.5% of all rows, and 10% of one group.
  const rare = Array.from({ length: 10_000 }, (_, i) => ({
    a: Number(i < 400),
    y: Number(i < 400 ? i % 10 === 0 : i % 1000 === 0),
  }));
  const fit = async (changes: object) => {
    let logLoss = NaN;
    const options = { threads: 1, nEstimators: 1, learningRate: 1, ...changes };
    const warnings = await captureWarnings(async () => {
      const model = await new GradientBoostingClassifier(options).fit(rare, 'y');
      logLoss = (await model.report(rare)).logLoss!;
    });
    return { logLoss, said: warnings.join() };
  };
  const [bounded, free] = [await fit({}), await fit({ maxDeltaStep: 0 })];
  assert.ok(bounded.logLoss < 0.026, `${bounded.logLoss}; a constant has 0.031`);
  assert.is(bounded.said, '');
  assert.match(
    free.said,
    /worse than a constant on its training rows: log loss 0\.\d+ against 0\.0309/,
  );
  // Class weights move the best constant too.
  assert.is((await fit({ classWeight: 'balanced' })).said, '');
  assert.is((await fit({ scalePosWeight: 50 })).said, '');
});

test('boosting: the Poisson loss takes larger steps than by default, if asked to', async () => {
  const counts = rows.map(({ a }) => ({ a, y: a < 10 ? 20 : 1 }));
  const options = { threads: 1, nEstimators: 30, learningRate: 0.8, maxDeltaStep: 0 };
  const model = await new GradientBoostingRegressor({ ...options, loss: 'poisson' }).fit(
    counts,
    'y',
  );
  assert.ok(Math.abs(model.predictOne({ a: 0 }) - 20) < 0.01);
});

test('boosting: the quantile loss is robust to outliers', async () => {
  const options = { threads: 1, nEstimators: 100, quantile: 0.5 };
  const wild = rows.map(({ a, b }, i) => ({ a, b, y: i % 100 === 7 ? 1e9 : a + (i % 3) }));
  const model = await new GradientBoostingRegressor(options).fit(wild, 'y');
  assert.ok((await model.report(wild)).medianAbsoluteError < 5);
  // The column says nothing, so no tree has a split.
  const rare = rows.map((_, i) => ({ a: 1, y: i % 10 === 0 ? 100 : 0 }));
  const most = await new GradientBoostingRegressor(options).fit(rare, 'y');
  const own = most.predictOne({ a: 1 });
  assert.ok(Math.abs(own) < 0.01, `${own}, not 0`);
});

test('boosting: a heavy-tailed target is fitted on a log scale', async () => {
  const options = { threads: 1, nEstimators: 60, earlyStopping: false } as const;
  const fit = (data: readonly { y: number }[], loss?: 'squared_error') =>
    new GradientBoostingRegressor({ ...options, ...(loss && { loss }) }).fit(data, 'y');
  const compareLosses = async (data: readonly { y: number }[]) => {
    const [usual, squared] = [await fit(data), await fit(data, 'squared_error')];
    return { said: await usual.predict(data), bySquares: await squared.predict(data) };
  };
  const heavy = rows.map(({ a, b }, i) => ({ a, b, y: Math.exp((a + b) / 20) * (1 + (i % 3)) }));
  const { said, bySquares } = await compareLosses(heavy);
  const farOff = (values: ArrayLike<number>) =>
    heavy.filter(({ y }, i) => Math.abs(Math.log(y / Math.max(values[i]!, 1e-9))) > 1).length;
  assert.ok(3 * farOff(said) < farOff(bySquares), `${farOff(said)}, ${farOff(bySquares)}`);
  // The mean is what squared errors ask for, so evaluations do not change.
  assert.is((await (await fit(heavy)).report(heavy)).loss, undefined);
  for (const others of [
    heavy.map((row) => ({ ...row, y: Math.log(row.y) })),
    heavy.map((row) => ({ ...row, y: row.y - 2 })),
  ]) {
    const both = await compareLosses(others);
    assert.equal(both.said, both.bySquares);
  }
});

test('boosting: a warm start keeps the automatically selected loss', async () => {
  // The numbers of both files have about the same mean, but only the first file has a heavy tail.
  const files = [[30, 1] as const, [2, 3e7] as const].map(([power, unit]) => {
    const path = join(folder, `${power}.csv`);
    const lines = rows.map(({ a, b }) => `${a},${b},${unit * (1 + a / 100) ** power}`);
    writeFileSync(path, ['a,b,y', ...lines].join('\n'));
    return path;
  });
  for (const [data, again] of [files, files.toReversed()]) {
    const out = join(folder, 'first');
    const first = await trainOn('boosting', { data: data!, out, options: { 'n-estimators': 5 } });
    for (const next of [data!, again!]) {
      const options = { 'n-estimators': 10 };
      const { nIter } = await trainOn('boosting', { data: next, warmStart: out, options });
      assert.equal([first.nIter, nIter], [5, 10]);
    }
  }
});

test('boosting: a warm start with another loss rejects a model trained with an explicit one', async () => {
  const data = join(folder, 'chosen.csv');
  const lines = rows.map(({ a, b }) => `${a},${b},${(1 + a / 100) ** 30}`);
  writeFileSync(data, ['a,b,y', ...lines].join('\n'));
  const out = join(folder, 'chosen');
  const chosen = { 'n-estimators': 5, loss: 'tweedie', power: 1.2 };
  await trainOn('boosting', { data, out, options: chosen });
  const next = trainOn('boosting', {
    data,
    warmStart: out,
    options: { 'n-estimators': 10, loss: 'squared_error' },
  });
  assert.match(await next.then(() => 'trained', String), 'the model has --loss tweedie');
});

test('boosting: predictions scale with the unit of a heavy-tailed target', async () => {
  const heavy = rows.map(({ a, b }, i) => ({ a, b, y: Math.exp((a + b) / 20) * (1 + (i % 3)) }));
  const options = { threads: 1, nEstimators: 20, earlyStopping: false } as const;
  const said = async (unit: number) => {
    const data = heavy.map((row) => ({ ...row, y: row.y * unit }));
    return (await new GradientBoostingRegressor(options).fit(data, 'y')).predict(data);
  };
  const [one, million] = [await said(1), await said(2 ** 20)];
  one.forEach((value, i) => {
    assert.ok(Math.abs(million[i]! / 2 ** 20 / value - 1) < 0.01, `row ${i}`);
  });
});

const refused = [
  [
    { loss: 'poisson' },
    { count: -2 },
    /ERR_DATA loss: 'poisson' needs non-negative targets; row 3 has -2/,
  ],
  [{ loss: 'gamma' }, { count: 0 }, /ERR_DATA loss: 'gamma' needs positive targets; row 1 has 0/],
  [
    { loss: 'poisson', exposure: 'time' },
    { time: 0 },
    /ERR_DATA exposure time: row 3 has 0; each row needs a positive number/,
  ],
  [{ loss: 'huber', exposure: 'time' }, {}, /ERR_CONFIG exposure needs loss: 'poisson' or/],
  [
    { loss: 'huber', quantile: 0.3 },
    {},
    /ERR_CONFIG quantile and loss: 'huber' are mutually exclusive/,
  ],
] as const;

for (const [options, cells, message] of refused) {
  test(`boosting: ${JSON.stringify(options)} refuses ${JSON.stringify(cells)}`, async () => {
    const data = rows.map((row, i) => (i === 2 ? { ...row, ...cells } : row));
    const found = await new GradientBoostingRegressor({ threads: 1, nEstimators: 1, ...options })
      .fit(data, 'count')
      .then(
        () => 'nothing',
        (error: Error & { code?: string }) => `${error.code} ${error.message}`,
      );
    assert.match(found, message);
  });
}

test.run();
