// An estimator with `warmStart` keeps what its model means. test/models/invariance/inherited.test.ts has every option.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createRandom } from '../../../bench/quality/random.ts';
import { upTo } from '../../../src/base/lists.ts';
import * as library from '../../../src/index.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-inherited-'));
test.after(async () => {
  rmSync(folder, { recursive: true });
  await library.close();
});

const { normal, uniform } = createRandom(4, 0);
const drawRows = (count: number) =>
  upTo(count).map(() => {
    const [a, b, w] = [4 * uniform(), normal(), 1 + uniform()];
    const amount = Math.exp((a + 1.5 * Math.sin(3 * a) - b + 0.3 * normal()) / 3);
    return { a, b, w, amount };
  });
const toClasses = (rows: ReturnType<typeof drawRows>) =>
  rows.map(({ amount, ...row }) => ({ ...row, amount: amount > 3 ? 'high' : 'low' }));
const [early, late] = [drawRows(200), drawRows(300)];

const fit = (name: string, options: object, rows: typeof early) =>
  new library[name]({ threads: 1, ...options }).fit(
    /Class|SVC|NB|Logi/.test(name) ? toClasses(rows) : rows,
    'amount',
  );

async function reload(model) {
  await model.save(join(folder, 'model'));
  return library.load(join(folder, 'model'));
}

const cases = [
  [
    'GradientBoostingRegressor',
    { monotoneConstraints: { a: 1 }, interactionConstraints: [['a'], ['b']] },
  ],
  ['GradientBoostingRegressor', { quantile: [0.2, 0.8], sampleWeight: 'w' }],
  ['XGBRegressor', { objective: 'count:poisson', exposure: 'w' }],
  ['XGBClassifier', { scalePosWeight: 5, baseMargin: 'b', positive: 'low', threshold: 0.3 }],
  ['LogisticRegression', { classWeight: { high: 9 }, fitIntercept: false, penalty: 'l1', C: 0.1 }],
  ['Ridge', { alpha: 30, positive: true, interval: 80 }],
  ['TweedieRegressor', { power: 1, exposure: 'w' }],
  ['ElasticNet', { loss: 'huber', delta: 0.2, l1Ratio: 0.9 }],
  ['LinearSVR', { epsilon: 0.5 }],
  ['LinearSVC', { loss: 'hinge', calibrationFolds: 3 }],
  ['GaussianNB', { priors: [0.9, 0.1] }],
  ['KNeighborsRegressor', { weights: 'uniform', nNeighbors: 3 }],
  ['MLPClassifier', { hiddenLayerSizes: [4], activation: 'tanh', classWeight: 'balanced' }],
] as const;

for (const [name, options] of cases) {
  test(`${name} ${JSON.stringify(options)}: updates are the same with and without the options`, async () => {
    const length = /Boost|XGB/.test(name)
      ? { nEstimators: 5 }
      : /MLP/.test(name)
        ? { maxIter: 3 }
        : {};
    const first = await fit(name, { ...options, ...length }, early);
    const updateTwice = async (own: object, open: (model: object) => Promise<object>) => {
      const second = await fit(name, { ...own, ...length, warmStart: await open(first) }, late);
      const third = await fit(name, { ...own, ...length, warmStart: await open(second) }, [
        ...early,
        ...late,
        ...late,
      ]);
      return third.predict(early);
    };
    assert.equal(
      await updateTwice({}, reload),
      await updateTwice(options, (model) => Promise.resolve(model)),
    );
  });
}

test('the call replaces an inherited option, under any of its names, and null turns it off', async () => {
  const warmStart = await fit(
    'LogisticRegression',
    { C: 0.1, positiveWeight: 3, sampleWeight: 'w' },
    early,
  );
  const changes = { lambda: 0.01, classWeight: 'balanced', sampleWeight: null };
  const { summary } = await fit('LogisticRegression', { warmStart, ...changes }, late);
  const { C, positiveWeight, sampleWeight } = summary.settings.options;
  assert.equal([C, positiveWeight.value, sampleWeight], [undefined, 1, undefined]);
});

test('an error names the inherited options', async () => {
  const warmStart = await fit('Ridge', { sampleWeight: 'w' }, early);
  const error = await fit(
    'Ridge',
    { warmStart },
    late.map(({ w: _, ...row }) => row),
  ).catch((thrown) => thrown);
  assert.match(error.message, 'has inherited sampleWeight');
});

test('a custom objective is inherited from a fitted model, and must be passed again for a loaded one', async () => {
  const objective = ({ labels, scores, gradients, hessians }) => {
    labels.forEach((y, i) => (gradients[i] = scores[i] - 2 * y));
    hessians.fill(1);
  };
  const first = await fit('XGBRegressor', { objective, nEstimators: 3 }, early);
  const update = async (options: object) =>
    (await fit('XGBRegressor', { nEstimators: 3, ...options }, late)).predict(early);
  assert.equal(await update({ warmStart: first }), await update({ warmStart: first, objective }));
  const error = await update({ warmStart: await reload(first) }).catch((thrown) => thrown);
  assert.match(`${error.code} ${error.message}`, /^ERR_CONFIG .*custom objective/);
});

test.run();
