// An option name from before version 1.0 is an error that names its successor, and `load` never offers one.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { findLoadSpec } from '../../../src/apps/api/estimators/estimator-class.ts';
import { listRenamedOptions, renamedOptions } from '../../../src/base/stored-names/options.ts';
import * as library from '../../../src/index.ts';
import { packageFolder, withFolder } from '../../helpers/command.ts';
import { assertRefused } from '../../helpers/refused-calls.ts';
import { captureWarnings } from '../../helpers/warnings.ts';

test.after(library.close);

const one = { threads: 1 };
const X = Array.from({ length: 30 }, (_, i) => [i % 7, i % 4]);
const y = X.map(([a]) => Number(a > 3));
const folder = mkdtempSync(join(tmpdir(), 'perpetuum-old-options-'));
const data = join(folder, 'customers.csv');
const lines = readFileSync(join(packageFolder, 'examples/data/customers.csv'), 'utf8').split('\n');
writeFileSync(data, lines.slice(0, 201).join('\n'));
test.after(() => rmSync(folder, { recursive: true }));

test('every class names the successor of an old hyperparameter', async () => {
  let count = 0;
  for (const Type of Object.values(library)) {
    const { of = '', listKeys, spec } = findLoadSpec(Type) ?? {};
    // LassoCV and its like choose the penalty themselves.
    if (spec?.name !== Type.name) continue;
    for (const [old, name] of Object.entries(listRenamedOptions(of.split(' ')[0]))) {
      if (listKeys().includes(old) || !listKeys().includes(name)) continue;
      await assertRefused(() => new Type({ [old]: 2 }), `did you mean ${name}?`);
      count++;
    }
  }
  assert.ok(count > 300, `${count} options`);
});

test('train names the successor of an old hyperparameter, of any model', async () => {
  for (const model of Object.keys(renamedOptions)) {
    for (const [old, name] of Object.entries(listRenamedOptions(model))) {
      // `weights` is a current option of neighbours.
      if (model === 'neighbours' && old === 'weights') continue;
      const call = () => library.train({ ...one, model, data, options: { [old]: 2 } });
      await assertRefused(call, `did you mean ${name}?`);
    }
  }
});

test('functions, fit and nested options name the successor of an old option', async () => {
  const tree = new library.DecisionTreeClassifier(one);
  const train = (options) => library.train({ ...one, model: 'logistic', data, ...options });
  const search = (options) => library.randomSearch(tree, { maxDepth: [2] }, X, y, options);
  const space = { C: [1] };
  const calls = [
    ['groups', () => tree.fit(X, y, { group: y })],
    ['randomState', () => library.trainTestSplit(X, y, { seed: 2 })],
    ['cv', () => library.crossValidate(tree, X, y, { folds: 2 })],
    ['scoring', () => search({ by: 'auc' })],
    ['nIter', () => search({ trials: 2 })],
    ['warmStart', () => library.run('program.mjs', { data: X, from: tree })],
    ['table.ignoreCase', () => tree.clone({ table: { joinCase: true } })],
    ['checkpoint.intervalSeconds', () => tree.clone({ checkpoint: { everySeconds: 1 } })],
    ['minDf', () => new library.LatentDirichletAllocation({ minDocuments: 1 })],
    ['maxIter', () => train({ passes: 2 })],
    ['tol', () => train({ tolerance: 1 })],
    ['fallbackOut', () => train({ outElse: 'other' })],
    ['texts.maxDf', () => train({ texts: { maxShare: 1 } })],
    ['scoring', () => train({ search: { space, by: 'auc' } })],
    ['nIter', () => train({ search: { space, trials: 2 } })],
  ];
  for (const [name, call] of calls) await assertRefused(call, `did you mean ${String(name)}?`);
});

const commandLineModels = [
  ['LogisticRegression', 'logistic', {}],
  ['LogisticRegression', 'mlr', {}],
  ['LinearSVC', 'svm', { loss: 'hinge' }],
  ['SVC', 'svm', { kernel: 'rbf', gamma: 0.1, C: 1, landmarks: 20 }],
  ['LinearSVR', 'svr', {}, 'months'],
  ['ElasticNet', 'elastic-net', { alpha: 0.1 }, 'months'],
  ['KNeighborsClassifier', 'neighbours', { nNeighbors: 4, weights: 'distance' }],
  ['RandomForestClassifier', 'random-forest', { nEstimators: 3 }],
  ['GradientBoostingClassifier', 'boosting', { nEstimators: 3 }],
  ['GradientBoostingRegressor', 'boosting', { nEstimators: 3, earlyStopping: 'auto' }, 'months'],
  ['MLPClassifier', 'dnn', { hiddenLayerSizes: [2], maxIter: 2 }],
] as const;

for (const [name, model, options, label = 'churned'] of commandLineModels) {
  test(`a model of train ${model} loads as ${name}, which takes its options and refits it`, () =>
    withFolder(async (out) => {
      await library.train({ ...one, model, data, label, options, out });
      const [loaded, rows] = [await library.load(out), await library.readTable(data)];
      assert.is(loaded.clone().constructor, library[name]);
      const warnings = await captureWarnings(async () => {
        // JSON drops the mark that tells saved options from the caller's.
        const params = JSON.parse(JSON.stringify(loaded.getParams()));
        const again = await new library[name]({ ...params, ...one }).fit(rows, label);
        const [found, expected] = [await again.score(rows), await loaded.score(rows)];
        const metric = label === 'months' ? 'r2' : 'accuracy';
        assert.ok(Math.abs(found[metric] - expected[metric]) < 0.01);
        await loaded.clone(one).fit(rows, label);
      });
      assert.not.match(warnings.join(), /no effect|ignore/);
    }));
}

test('the clone of a multinomial model of two classes is multinomial', () =>
  withFolder(async (out) => {
    const options = { lambda: 0.5, standardize: true };
    await library.train({ ...one, model: 'mlr', data, label: 'churned', options, out });
    const loaded = await library.load(out);
    const again = await loaded.clone(one).fit(await library.readTable(data), 'churned');
    assert.is(again.coef.length, 2);
    assert.ok(Math.abs(again.summary.objective / loaded.summary.objective - 1) < 1e-3);
  }));

test.run();
