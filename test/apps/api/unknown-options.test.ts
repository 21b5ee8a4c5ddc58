// Every released function and method warns about an option that it does not know, and still does its work.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { findLoadSpec } from '../../../src/apps/api/estimators/estimator-class.ts';
import * as library from '../../../src/index.ts';
import { withFolder } from '../../helpers/command.ts';
import { captureWarnings } from '../../helpers/warnings.ts';

const { Autoencoder, Boosting, Dml, Kmeans, Lasso, Lda, Logistic, Mf, Pca, train } = library;
const one = { threads: 1 };
const X = Array.from({ length: 60 }, (_, i) => [i % 7, i % 4]);
const y = X.map(([a = 0]) => Number(a > 3));
const texts = ['rivers boats water', 'money banks trade', 'rivers water', 'money trade'];
const ratings = X.map(([user = 0, item = 0]) => ({ user, item, rating: user + item }));
const program = library.defineSamples({
  labels: 'number',
  passes: 1,
  tables: ({ data }) => [{ name: 'w', rows: 1, columns: data.columns }],
  push: () => undefined,
  predict: () => 1,
});

let count = 0;
/** Each warning is given once, so each call gets a key of its own. */
async function assertWarns(name: string, call: (options: never) => unknown, prefix = '') {
  const key = `unheardOf${count++}`;
  const all = await captureWarnings(() => call({ [key]: 1 } as never));
  const warnings = all.filter((text) => !text.includes('did not converge'));
  assert.is(warnings.length, 1, `${name}: ${warnings.join('\n')}`);
  assert.match(warnings[0]!, `has no option ${prefix}${key},`, name);
}

const withFile = (use: (data: string, folder: string) => Promise<void>) =>
  withFolder((folder) => {
    const lines = X.map(([a, b], i) => `${y[i]},${a},${1 + (i % 3)},g${i % 10},${b}`);
    writeFileSync(join(folder, 'data.csv'), ['y,a,w,shop,b', ...lines].join('\n'));
    return use(join(folder, 'data.csv'), folder);
  });

test.before(() => void process.removeAllListeners('warning'));
test.after(library.close);

test('every estimator constructor reports unknown options, including nested ones', async () => {
  const classes = Object.entries(library).filter(([, value]) => findLoadSpec(value));
  assert.ok(classes.length > 20);
  for (const [name, Estimator] of classes as [string, typeof Pca][]) {
    if (findLoadSpec(Estimator)!.spec.status === undefined || name.endsWith('CV')) {
      assert.throws(() => new Estimator({ odd: 1 } as never), /has no option odd:/);
      if (name.endsWith('CV')) continue;
      assert.throws(
        () => new Estimator({ table: { odd: 1 } } as never),
        /has no option table.odd:/,
      );
      continue;
    }
    await assertWarns(name, (options) => new Estimator(options));
    await assertWarns(name, (table) => new Estimator({ table }), 'table.');
  }
  await assertWarns('costs', (costs) => new Logistic({ costs }), 'costs.');
});

/** The names of an object's methods, its own and those of its class. */
const listMethods = (model: object) =>
  [model, Object.getPrototypeOf(model) as object]
    .flatMap((owner) => Object.entries(Object.getOwnPropertyDescriptors(owner)))
    .flatMap(([name, { value }]) => (typeof value === 'function' ? [name] : []));

const coin = library.defineSamples({
  passes: 1,
  tables: () => [{ name: 'w', rows: 1, columns: 1 }],
  push: () => undefined,
  probabilities: true,
  predict: () => [0.5, 0.5],
});

/** Methods that only look something up. */
const lookups = [
  'constructor',
  'getParams',
  'evalsResult',
  'weightOf',
  'rowOf',
  'tensor',
  'of',
  'getFeatureNamesOut',
  'getCovariance',
  'getPrecision',
];

test('fit and all fitted-model methods report unknown options', () =>
  withFolder(async (folder) => {
    const lasso = new Lasso({ ...one, lambda: 0.01 });
    const fits: readonly (readonly [owner: object, method: string, ...data: unknown[]])[] = [
      [new Logistic(one), 'fit', X, y],
      [lasso.clone({ interval: 80 }), 'fit', X, y],
      [lasso, 'fitTargets', X, { y, z: y }],
      [new Kmeans({ ...one, clusters: 2 }), 'fit', X],
      [new Pca(one), 'fit', X, undefined],
      [new Autoencoder({ ...one, layers: '2', passes: 1 }), 'fit', X],
      [new Lda({ ...one, topics: 2, passes: 2 }), 'fit', texts],
      [new Mf({ ...one, rank: 2, passes: 2 }), 'fit', ratings],
      [library.pipeline(new Dml({ ...one, passes: 2 }), new Logistic(one)), 'fit', X, y],
      [
        {
          run: (data: never, target: never, options: object) =>
            library.run(program, { data, target, ...options }),
        },
        'run',
        X,
        y,
      ],
    ];
    const invoke = (owner: object, name: string, args: readonly unknown[]) =>
      (owner as Record<string, (...args: unknown[]) => Promise<object>>)[name]!(...args);
    for (const [index, [owner, fit, ...data]] of fits.entries()) {
      let model = {};
      await assertWarns(`${index} ${fit}`, async (options) => {
        model = await invoke(owner, fit, [...data, options]);
      });
      const argumentsByMethod: Readonly<Record<string, readonly unknown[]>> = {
        score: data,
        report: data,
        save: [join(folder, `${index}`)],
        clone: [],
        truncate: [1],
        recommend: [1],
        recommendAll: [],
        similarItems: [1],
        ...(data[0] === ratings && { predictOne: [ratings[0]] }),
      };
      for (const name of listMethods(model).filter((method) => !lookups.includes(method))) {
        // The options of a pipeline must have the prefix of a part, and this one ends in a classifier.
        if (/^(clone|transform)$/.test(name) && model instanceof library.PipelineModel) continue;
        // A regressor has these only to refuse them.
        if (model instanceof library.RegressionModel && /Proba|decision/.test(name)) continue;
        // The program is a regressor, so a classifier stands in for it.
        const isRegressor = fit === 'run' && name.startsWith('predictProba');
        let target = isRegressor ? await library.run(coin, { data: X, target: y }) : model;
        if (fit === 'run' && name === 'recommend') {
          const scores = library.defineRatings({ tables: () => [], push() {}, predict: () => 1 });
          target = await library.run(scores, { data: ratings });
        }
        // Only trees have leaves.
        if (name === 'apply') target = await new library.DecisionTreeRegressor(one).fit(X, y);
        if (/^(staged|truncate)/.test(name))
          target = await new library.GradientBoostingClassifier({ ...one, nEstimators: 2 }).fit(
            X,
            y,
          );
        // Only a PCA has a density.
        if (name === 'scoreSamples' && !(owner instanceof Pca)) continue;
        const args = argumentsByMethod[name] ?? [/(One|Of)$/.test(name) ? X[0] : data[0]];
        await assertWarns(`${index} ${name}`, (options) =>
          invoke(target, name, [...args, options]),
        );
      }
    }
  }));

test('train, load, convert, explain and pipeline report unknown options', () =>
  withFile(async (data, folder) => {
    const out = join(folder, 'model');
    const request = { ...one, model: 'logistic', data, label: 'y', out };
    await assertWarns('train', (options: object) => train({ ...request, ...options }));
    await assertWarns('options', (options) => train({ ...request, options }));
    const nested = {
      table: {},
      texts: {},
      ratings: {},
      imageSize: { width: 2, height: 2 },
      checkpoint: { directory: join(folder, 'state') },
      costs: { falseNegative: 2, falsePositive: 1 },
      search: { space: { lambda: [1, 2] }, folds: 2 },
    };
    for (const [name, valid] of Object.entries(nested)) {
      const call = (options: object) => train({ ...request, [name]: { ...valid, ...options } });
      await assertWarns(name, call, name === 'search' ? '' : `${name}.`);
    }
    const calls = [
      [library.load, out],
      [library.load, out, Logistic],
      [library.convert, out, `${out}.onnx`],
      [library.pipeline, new Pca(), new Logistic()],
    ] as const;
    for (const [call, ...args] of calls) {
      await assertWarns(call.name, (options) => Reflect.apply(call, undefined, [...args, options]));
    }
    const model = await library.load(out);
    const explain = (options: object) =>
      model.explain(undefined, { page: { file: `${out}.html`, ...options } });
    await assertWarns('page', explain, 'page.');
  }));

test("train: scikit-learn's option names give the same results as their aliases", () =>
  withFile(async (data) => {
    const request = { ...one, model: 'random-forest', data };
    const summarize = async (options: Partial<library.TrainFilesOptions>) => {
      const { modelHash, test: holdout } = await train({ ...request, ...options });
      return { modelHash, holdout };
    };
    const warnings = await captureWarnings(async () => {
      assert.equal(
        await summarize({
          target: 'y',
          groups: 'shop',
          cv: 3,
          posLabel: 0,
          randomState: 5,
          sampleWeight: 'w',
          options: { trees: 3 },
        }),
        await summarize({
          label: 'y',
          group: 'shop',
          crossValidate: 3,
          positive: 0,
          seed: 5,
          options: { trees: 3, weights: 'w' },
        }),
      );
    });
    assert.equal(warnings, []);
    const unusable = {
      label: 'y',
      target: 'b',
      groups: y,
      cv: {},
      method: 'newton',
      sampleWeight: y,
      options: { trees: 3 },
    };
    assert.is((await captureWarnings(() => summarize(unusable as never))).length, 5);
  }));

test('fit: a third argument that cannot be used is ignored', async () => {
  const fit = async (third: unknown) => (await new Logistic(one).fit(X, y, third as never)).weights;
  const expected = await fit(undefined);
  for (const third of [null, 5, 'fast', { sampleWeight: null }])
    assert.equal(await fit(third), expected);
  for (const third of [y, { threads: 1 }, { validation: { X, y } }, { validation: [X, y] }]) {
    const warnings = await captureWarnings(async () => assert.equal(await fit(third), expected));
    assert.is(warnings.length, 1);
  }
  const trees = new Boosting({ ...one, trees: 2 });
  const [warning = ''] = await captureWarnings(() => trees.fit(X, y, { validation: 0.2 as never }));
  assert.match(warning, 'fit ignores validation');
});

test('sampleWeight: unsupervised and multi-output fits use it', async () => {
  const options = { sampleWeight: y.map((label) => (label === 1 ? 9 : 1)) };
  const positives = y.filter(Boolean).length;
  const mean = (9 * positives) / (8 * positives + y.length);
  const [kmeans, rows] = [new Kmeans({ ...one, clusters: 1 }), y.map((label) => [label])];
  const both = await new Lasso({ ...one, lambda: 100 }).fitTargets(X, { y, z: y }, options);
  const means = [
    (await kmeans.fit(rows, options)).centres[0]!,
    (await kmeans.fit(rows, undefined, options)).centres[0]!,
    both.of('z').intercept,
  ];
  for (const found of means) assert.ok(Math.abs(found - mean) < 1e-5, `${found}, not ${mean}`);
});

test('splits, searches and metrics report unknown options; every export is covered', async () => {
  const [model, space] = [new Logistic(one), { lambda: [1] }];
  const elsewhere = /^(train|readTable|load|convert|run|pipeline|makePipeline|crossValScore)$/;
  // These reject unknown options, pass them on, or have none.
  const unreleased =
    /^(clone|permutationImportance|partialDependence|(learning|validation)Curve|make\w+|exportText|toBytes|readCsv|auc|(silhouette|calinskiHarabasz|daviesBouldin|adjustedRand|normalizedMutualInfo|vMeasure|homogeneity|completeness)Score)$/;
  // Parts of custom algorithms, whose arguments are definitions, and lookups.
  const withoutOptions =
    /^([A-Z]|define|create|sparse|sum|stepwise|walkPasses|evenShards|close|outOfRangeFeatures|unusualCells)|Of$/;
  for (const [name, call] of Object.entries(library)) {
    if ('unavailable' in call) continue;
    if (elsewhere.test(name) || unreleased.test(name) || withoutOptions.test(name)) continue;
    const args = name.endsWith('Search')
      ? [model, space, X, y]
      : name.startsWith('crossVal')
        ? [model, X, y]
        : name === 'trainTestSplit'
          ? [X, y]
          : [y, name === 'meanPoissonDeviance' ? y.map(Math.exp) : y];
    const required = name === 'fbetaScore' && { beta: 2 };
    await assertWarns(name, (options: object) =>
      Reflect.apply(call, undefined, [...args, { ...options, ...required }]),
    );
  }
});

test('run: the table option selects the columns', async () => {
  const data = X.map(([a, b], i) => ({ a, b, y: y[i] }));
  const { tables } = await library.run(program, { data, target: 'y', table: { drop: ['b'] } });
  assert.is(tables['w']![0]!.length, 1);
});

test.run();
