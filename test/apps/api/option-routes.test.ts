// Every option, alias and word of every model gives that model the same values from the command line, from `train` and from
// its class. test/models/invariance/option-effects.test.ts shows that the values then have an effect.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { findLoadSpec } from '../../../src/apps/api/estimators/estimator-class.ts';
import { resolveModelOptions } from '../../../src/apps/api/estimators/estimator.ts';
import { createParamRules } from '../../../src/apps/api/options/estimator-params.ts';
import { createLibraryJob } from '../../../src/apps/api/train/train-job.ts';
import { parseCommandLine } from '../../../src/apps/cli/arguments/parse.ts';
import { toOptionText } from '../../../src/base/option-text.ts';
import * as library from '../../../src/index.ts';
import { catalogue } from '../../../src/models/catalogue.ts';
import { listAliasSpecs, omitLibraryAliases } from '../../../src/models/core/options/aliases.ts';
import { parseForm } from '../../../src/models/core/options/forms.ts';
import { camelCase, resolveOptions } from '../../../src/models/core/options/options.ts';
import { packageFolder } from '../../helpers/command.ts';
import { formatFlag, listValues, listWords } from '../../helpers/option-values.ts';
import { models } from '../../helpers/registry.ts';

/** What an option needs beside it. */
const prerequisites = { 'boosting alpha': { loss: 'quantile' } };

function listRoutes(model, spec, written) {
  const others = prerequisites[`${model.name} ${spec.name}`] ?? {};
  const params = { ...others, [camelCase(spec.name)]: written.value };
  const { task, ...classParams } = params;
  const flags = [
    ...Object.entries(others).map(([name, value]) => `--${name}=${String(value)}`),
    formatFlag(spec, written),
  ];
  return {
    'command line': () =>
      parseCommandLine(['train', model.name, 'rows.csv', ...flags], catalogue).job.options,
    train: async () =>
      (await createLibraryJob({ model: model.name, data: 'rows.csv', options: params })).options,
    // The task is a property of the class.
    class: () =>
      resolveModelOptions(
        model,
        createParamRules(model, { name: 'Class', task }).resolve(classParams),
      ),
  };
}

for (const model of models) {
  test(`${model.name}: every option has the same value by each route`, async () => {
    const specs = [...model.options, ...listAliasSpecs(omitLibraryAliases(model.options))];
    const defaults = resolveOptions(model.table, {});
    for (const spec of specs) {
      let hasChanged = false;
      for (const written of [...listValues(spec), ...listWords(spec)]) {
        let first;
        for (const [route, read] of Object.entries(listRoutes(model, spec, written))) {
          const values = resolveOptions(model.table, await read());
          assert.equal(values, (first ??= values), `${formatFlag(spec, written)} by ${route}`);
          hasChanged ||= JSON.stringify(values) !== JSON.stringify(defaults);
        }
      }
      assert.ok(hasChanged, `--${spec.name} reaches the model`);
    }
  });
}

test('every model but medlda has a class', () => {
  const classes = Object.values(library).flatMap((type) => {
    const { of = '', spec } = findLoadSpec(type) ?? {};
    return [of.split(' ')[0], ...(spec?.otherModels ?? [])];
  });
  assert.equal(
    models.map(({ name }) => name).filter((name) => !classes.includes(name)),
    ['medlda'],
  );
});

test('a class and train() fit the same model with aliases', async () => {
  const data = `${packageFolder}/examples/data/diamonds-later.csv`;
  const table = await library.readTable(data);
  for (const [type, model, options] of [
    [
      library.XGBRegressor,
      'boosting',
      { nEstimators: 2, eta: 0.9, maxLeafNodes: 3, objective: 'reg:gamma' },
    ],
    [
      library.XGBRegressor,
      'boosting',
      { nEstimators: 2, minSamplesLeaf: 60, monotoneConstraints: { carat: -1 } },
    ],
    [
      library.MLPRegressor,
      'dnn',
      { maxIter: 2, hiddenLayerSizes: [4], alpha: 5, solver: 'sgd', learningRateInit: 0.01 },
    ],
  ]) {
    const common = { threads: 1, consistency: 'bsp' };
    const { summary } = await new type({ ...common, ...options }).fit(table, 'price');
    const result = await library.train({ ...common, model, data, label: 'price', options });
    assert.is(result.objective, summary.objective, JSON.stringify(options));
  }
});

test('an alias that cannot be used is an error in a class and in train()', async () => {
  for (const [options, message] of [
    [{ eta: 0.5, learningRate: 0.1 }, /learningRate and eta set the same option/],
    [{ eta: 7 }, /at most 1/],
    [{ objective: 'binary:logitraw' }, /objective must be one of .*reg:gamma/],
    [{ alpha: 2 }, /regAlpha/],
  ]) {
    assert.throws(() => new library.XGBRegressor(options), message);
    const job = createLibraryJob({ model: 'boosting', data: 'a', options });
    assert.match(await job.then(() => 'accepted', String), message);
  }
});

test('the stored text of a structured value reads back as that value', () => {
  const names = ['area, m2', 'a;b', '"quoted", twice', '>=50,000', 'x=1,y', 'back\\slash,:+'];
  for (const value of [
    { weights: names.map((name, i) => [name, i + 0.5]) },
    { signs: names.map((name, i) => [name, i % 2 ? 1 : -1]) },
    { groups: [names, ['b']] },
    { points: [[1e-9, -2]] },
  ])
    assert.equal(parseForm(Object.keys(value)[0], 'option', toOptionText(value)), value);
});

test.after(library.close);
test.run();
