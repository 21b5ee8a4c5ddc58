// An explicit option is obeyed at every size, in a warm start, and beside the saved options of a loaded model.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createRandom } from '../../../bench/quality/random.ts';
import { upTo } from '../../../src/base/lists.ts';
import * as P from '../../../src/index.ts';
import { largeRows, smallRows } from '../../../src/models/trees/boosting/options.ts';
import { captureWarnings } from '../../helpers/warnings.ts';

test.before(() => void process.removeAllListeners('warning'));
test.after(() => P.close());

const threads = 1;

function drawRows(rows: number, { seed = 0, level = 0, noise = 1 } = {}) {
  const { normal } = createRandom(31, seed);
  const X = upTo(rows).map(() => [normal(), normal(), normal()]);
  return { X, y: X.map(([a, b]) => level + 2 * a - b + noise * normal()) };
}

test('earlyStoppingRounds stops near the best round, on both sides of the sizes at which trials change', async () => {
  for (const rows of [0.9 * smallRows, 1.3 * smallRows, 2.1 * smallRows, 1.05 * largeRows]) {
    const { X, y } = drawRows(rows, { noise: 10 });
    const limit = rows < largeRows && { nEstimators: 400 };
    const options = { ...limit, earlyStoppingRounds: 3, learningRate: 0.5, maxDepth: 4, threads };
    const { nEstimators } = await new P.GradientBoostingRegressor(options).fit(X, y);
    assert.ok(nEstimators < 20, `${rows} rows: ${nEstimators} rounds`);
  }
});

test('a warm start of boosting follows a shift of the target, although its first trees have no split', async () => {
  const fit = ({ X, y }, options) =>
    new P.GradientBoostingRegressor({ threads, ...options }).fit(X, y);
  const warmStart = await fit(drawRows(1000), { nEstimators: 60 });
  const [batch, later] = [300, 500].map((rows) => drawRows(rows, { seed: rows, level: 10 }));
  for (const options of [{}, { nEstimators: 50 }]) {
    const model = await fit(batch, { warmStart, ...options });
    const { rmse } = await model.score(later.X, later.y);
    assert.ok(rmse < 1.5, `${JSON.stringify(options)}: ${rmse}`);
  }
});

test('if neither a split nor a leaf lowers the loss, only early stopping ends boosting', async () => {
  const { y: noisy } = drawRows(200);
  const X = noisy.map(() => [1]);
  for (const y of [noisy, noisy.map(() => 3)]) {
    const fit = (options) => new P.GradientBoostingRegressor({ threads, ...options }).fit(X, y);
    const [exact, stopped] = [await fit({ nEstimators: 50 }), await fit({})];
    assert.equal([exact.nEstimators, stopped.nEstimators], [50, 1]);
    assert.ok(Math.abs(exact.predictOne([1]) - stopped.predictOne([1])) < 0.01);
  }
});

test('boosting warns if its default depth caps maxLeaves', async () => {
  const { X, y } = drawRows(200);
  const countWarnings = async (options) => {
    const estimator = new P.GradientBoostingRegressor({ nEstimators: 2, threads, ...options });
    return (await captureWarnings(() => estimator.fit(X, y))).length;
  };
  assert.is(await countWarnings({ maxLeaves: 65 }), 1);
  assert.is(await countWarnings({ maxLeaves: 64 }), 0);
  assert.is(await countWarnings({ maxLeaves: 65, maxDepth: 7 }), 0);
});

const { X, y } = drawRows(120);
const classes = y.map((value) => Number(value > 0));

/** A class, its labels, the option that its model is saved with, and the values of each name that sets that option. */
const renamed = [
  [P.Lasso, y, { alpha: 0.01 }, { alpha: 0.5, alphaRatio: 0.3 }],
  [P.ElasticNet, y, { alphaRatio: 0.01 }, { alpha: 0.5, alphaRatio: 0.3 }],
  [P.RandomForestRegressor, y, { nEstimators: 3 }, { nEstimators: 7 }],
  [P.LogisticRegression, classes, { C: 10 }, { C: 0.01 }],
  [P.LogisticRegression, classes, { lambda: 0.001 }, { C: 0.01 }],
];

test('a new value replaces the saved one, under any of its names', async () => {
  for (const [Estimator, labels, saved, changes] of renamed) {
    const fit = (estimator) => estimator.fit(X, labels);
    const describe = async (estimator) => {
      const model = await fit(estimator);
      return labels === y ? model.predict(X.slice(0, 3)) : model.coef;
    };
    const bytes = await P.toBytes(await fit(new Estimator({ ...saved, threads })));
    const loaded = await P.load(bytes, Estimator);
    for (const [name, value] of Object.entries(changes)) {
      const change = { [name]: value, threads };
      const expected = await describe(new Estimator(change));
      const routes = {
        getParams: () => new Estimator({ ...loaded.getParams(), ...change }),
        params: () => new Estimator({ ...loaded.params, ...change }),
        clone: () => loaded.clone(change),
        'a clone of a copy': () => new Estimator({ ...loaded.getParams(), ...change }).clone(),
        'a copy of a clone': () => new Estimator({ ...loaded.clone().getParams(), ...change }),
      };
      for (const [route, create] of Object.entries(routes)) {
        const what = `${Estimator.name}, ${name}, ${route}`;
        const warnings = await captureWarnings(async () =>
          assert.equal(await describe(create()), expected, what),
        );
        assert.equal(warnings, [], what);
      }
    }
  }
});

test('C is the strength that a model was fitted with, however that was chosen', async () => {
  const { normal } = createRandom(31, 1);
  const rows = upTo(100).map(() => {
    const x = upTo(40).map(() => normal());
    const cells = x.map((value, j) => [`x${j}`, value]);
    return { ...Object.fromEntries(cells), y: 2 * x[0] - x[1] + 1.8 * normal() > 0 };
  });
  for (const options of [{}, { lambda: 0.2 }]) {
    const fit = (more) =>
      new P.LogisticRegression({ standardize: true, threads, ...more }).fit(rows, 'y');
    const model = await fit(options);
    assert.ok(model.C < 1, `${model.C}`);
    const again = await fit({ C: model.C });
    model.coef[0].forEach((value, j) => assert.ok(Math.abs(value - again.coef[0][j]) < 1e-4));
  }
});

test('copies of a row are no evidence for a column', async () => {
  const { normal, chance, uniform } = createRandom(31, 2);
  const drawWord = () => `w${Math.floor(800 * uniform())}x`.replace(/\d/g, (d) => 'abcdefghik'[d]);
  // With the categorical column alone, rows are also equal by chance.
  for (const drawFeature of [() => normal(), () => (chance(0.5) ? 'north' : 'south')]) {
    const rows = upTo(500).map(() => ({
      x: drawFeature(),
      note: upTo(9).map(drawWord).join(' '),
      late: chance(0.2),
    }));
    const rare = rows.filter(({ late }) => late);
    const oversampled = [...rows, ...rare, ...rare, ...rare];
    const model = await new P.LogisticRegression({ threads }).fit(oversampled, 'late');
    assert.equal(model.featureNamesIn, ['x']);
  }
});

test.run();
