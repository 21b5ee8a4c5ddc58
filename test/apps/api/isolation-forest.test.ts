// IsolationForest has the members of scikit-learn's class, with its signs.
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { close, IsolationForest, IsolationForestModel, load } from '../../../src/index.ts';
import { withFolder } from '../../helpers/command.ts';

test.after(close);

const { uniform, below } = createPrng(2);
const bell = () => uniform() + uniform() + uniform();
const X = [...upTo(598).map(() => [bell(), bell(), bell()]), [9, 1, 8], [-7, -7, 1]];
const threads = 1;

test('scores, offset, decisions and labels agree', async () => {
  for (const contamination of ['auto', 0.05] as const) {
    const estimator = new IsolationForest({ threads, contamination, maxSamples: 'auto' });
    const model = await estimator.fit(X);
    const [scores, labels] = [await model.scoreSamples(X), await model.predict(X)];
    const sorted = scores.toSorted((a, b) => a - b);
    assert.equal(new Set(sorted.slice(0, 2)), new Set(scores.slice(-2)));
    // NumPy's 5th percentile of 600 numbers is at position 29.95.
    const offset = contamination === 'auto' ? -0.5 : 0.05 * sorted[29]! + 0.95 * sorted[30]!;
    assert.ok(Math.abs(model.offset - offset) < 1e-12, `offset ${model.offset}`);
    const decisions = scores.map((score) => score - model.offset);
    assert.equal(await model.decisionFunction(X), decisions);
    assert.equal(
      labels,
      decisions.map((decision) => (decision < 0 ? -1 : 1)),
    );
    assert.equal(await estimator.fitPredict(X), labels);
    const { meanScore, anomalyRate } = await model.score(X);
    assert.ok(Math.abs(meanScore + sumBy(scores, Number) / 600) < 1e-12);
    assert.is(anomalyRate, labels.filter((label) => label < 0).length / 600);
  }
});

test('maxSamples is a count, a fraction or a word, and at most the rows', async () => {
  const cases = [
    ['auto', 256],
    [50, 50],
    [0.25, 150],
    [1, 600],
    ['all', 600],
    [5000, 600],
  ] as const;
  for (const [maxSamples, rows] of cases) {
    const model = await new IsolationForest({ threads, nEstimators: 2, maxSamples }).fit(X);
    assert.is(model.maxSamples, rows, String(maxSamples));
  }
});

test('equal rows, and a single row, have the score −0.5 and are no anomalies', async () => {
  for (const count of [1, 50]) {
    const model = await new IsolationForest({ threads }).fit(upTo(count).map(() => [1, 2]));
    assert.equal([await model.scoreSamples([[1, 2]]), model.predictOne([1, 2])], [[-0.5], 1]);
  }
});

test('a table: rare and unknown categories are abnormal, and a loaded model scores single rows', () =>
  withFolder(async (folder) => {
    const rows = upTo(900).map((i) => ({
      amount: i % 9 === 0 ? null : bell(),
      city: i < 4 ? 'Oslo' : ['Paris', 'Rome'][i % 2]!,
      shop: `shop ${below(3)}`,
    }));
    const fitted = await new IsolationForest({ threads, contamination: 0.02 }).fit(rows);
    const probes = ['Paris', 'Oslo', 'Lima'].map((city) => ({ amount: 1.5, city, shop: 'shop 1' }));
    const [usual = 0, rare = 0, unknown = 0] = await fitted.scoreSamples(probes);
    assert.ok(rare < usual && unknown < usual, `${usual} ${rare} ${unknown}`);
    await fitted.save(join(folder, 'model'));
    const model = await load(join(folder, 'model'), IsolationForest);
    assert.instance(model, IsolationForestModel);
    const all = [...rows, ...probes];
    assert.equal(
      all.map((row) => model.scoreSampleOne(row)),
      await fitted.scoreSamples(all),
    );
    assert.equal(
      all.map((row) => model.predictOne(row)),
      await fitted.predict(all),
    );
    assert.equal([model.offset, model.featureNamesIn], [fitted.offset, ['amount', 'city', 'shop']]);
    assert.is((await model.clone({ threads }).fit(rows)).offset, fitted.offset);
  }));

test('a column with more categories than a split has bits keeps the most frequent', async () => {
  const rows = upTo(3000).map((i) => ({ x: bell(), code: `c${i % 2 ? 0 : i % 600}` }));
  const model = await new IsolationForest({ threads }).fit(rows);
  const probes = ['c0', 'c2', 'c598'].map((code) => ({ x: 1.5, code }));
  const [usual = 0, ...rare] = await model.scoreSamples(probes);
  assert.ok(
    rare.every((score) => score < usual),
    `${usual} ${rare.join()}`,
  );
});

for (const [what, drawShop] of Object.entries({
  'a long tail of categories': () => `shop ${Math.floor(900 ** uniform())}`,
  'mostly missing cells': () => (uniform() < 0.6 ? null : `shop ${below(4)}`),
})) {
  test(`an unknown category is abnormal beside ${what}, also after an update`, async () => {
    const drawRows = (count: number) => upTo(count).map(() => ({ x: bell(), shop: drawShop() }));
    const first = await new IsolationForest({ threads }).fit(drawRows(5000));
    const batch = [...drawRows(300), { x: 1, shop: 'added' }];
    const more = new IsolationForest({ threads, nEstimators: 101, warmStart: first });
    const usual = drawRows(200);
    const unknown = usual.map(({ x }) => ({ x, shop: 'never seen' }));
    const gaps = [];
    for (const model of [first, await more.fit(batch)]) {
      const scores = await model.scoreSamples(unknown);
      gaps.push((sumBy(await model.scoreSamples(usual)) - sumBy(scores)) / usual.length);
      for (const row of [unknown[0]!, { x: 1, shop: null }, { x: 1, shop: 'NA' }])
        assert.equal([model.scoreSampleOne(row)], await model.scoreSamples([row]));
    }
    assert.ok(gaps[0]! > 0.02 && Math.abs(gaps[1]! - gaps[0]!) < 0.005, gaps.join());
  });
}

test('sparse rows give the model of dense ones, also if the drawn rows are unusually long', async () => {
  // One row in 40 is full, so some seeds draw far more entries than the mean suggests.
  const dense = upTo(400).map((i) => upTo(50).map((j) => (i % 40 && j !== i % 50 ? 0 : bell())));
  const entries = dense.map((row) => [...row.entries()].filter(([, x]) => x !== 0));
  const sparse = {
    columns: 50,
    rowStart: upTo(401).map((i) => entries.slice(0, i).flat().length),
    index: entries.flat().map(([j]) => j),
    value: entries.flat().map(([, x]) => x),
  };
  for (const randomState of upTo(8)) {
    const estimator = new IsolationForest({ threads, nEstimators: 3, maxSamples: 9, randomState });
    const [a, b] = [await estimator.fit(dense), await estimator.fit(sparse)];
    assert.equal(await b.scoreSamples(sparse), await a.scoreSamples(dense));
  }
});

test('a warm start gives the forest of one fit, also if that outgrows its first buffers', async () => {
  // These trees have about 230 nodes each, and the first run has room for 2^18.
  const options = { threads, nEstimators: 1600, maxSamples: 'all' } as const;
  const warmStart = await new IsolationForest({ ...options, nEstimators: 800 }).fit(X);
  const warm = await new IsolationForest({ ...options, warmStart }).fit(X);
  const cold = await new IsolationForest(options).fit(X);
  assert.equal(await warm.scoreSamples(X), await cold.scoreSamples(X));
});

test('invalid options are refused, and sample weights are reported', async () => {
  const fit = async (options: object, ...rest: unknown[]) =>
    new IsolationForest({ threads, ...options }).fit(X, ...rest);
  for (const [options, message] of [
    [{ contamination: 0.6 }, /contamination must be .* at most 0.5, or auto/],
    [{ maxSamples: 2.5 }, /maxSamples must be an integer/],
    [{ maxFeatures: 4 }, /maxFeatures must be at most the number of features, 3/],
  ] as const) {
    const error = await fit(options).catch((thrown) => thrown);
    assert.is(error.code, 'ERR_CONFIG');
    assert.match(error.message, message);
  }
  const weighted = fit({}, null, { sampleWeight: X.map(() => 2) });
  assert.match(await weighted.then(() => 'accepted', String), 'does not support sample weights');
});

test.run();
