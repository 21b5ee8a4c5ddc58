// Splitters, named pipelines, scalers, result columns and metrics, against the values that selection.py stored.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { FactorModel } from '../../../src/apps/api/estimators/factors.ts';
import { openFolder } from '../../../src/apps/api/fitted/model-source.ts';
import * as library from '../../../src/index.ts';
import { packageFolder, withFolder } from '../../helpers/command.ts';

const { GridSearchCV, KFold, PCA, Pipeline, Ridge, StandardScaler, crossValScore, makePipeline } =
  library;
const stored = JSON.parse(
  readFileSync(join(packageFolder, 'test/testdata/scikit-learn/selection.json'), 'utf8'),
) as {
  data: { X: number[][] } & Record<'two' | 'three' | 'target' | 'groups' | 'scores', number[]>;
  calls: ['maxError', 'two'[], object, unknown][];
  splits: ['KFold', object, unknown][];
  scalers: ['StandardScaler', object, unknown][];
  folds: object;
  search: object;
};
const { X, two, three, target, groups, scores } = stored.data;
const one = { threads: 1 };
const ridge = new Ridge(one);
const scaled = makePipeline(new StandardScaler(), ridge);

const flatten = (value: unknown): number[] =>
  typeof value === 'number' ? [value] : [...(value as unknown[])].flatMap(flatten);

function assertClose(actual: unknown, expected: unknown, { name = '', tolerance = 1e-10 } = {}) {
  const [a, b] = [flatten(actual), flatten(expected)];
  assert.ok(
    a.length === b.length && a.every((x, i) => x === b[i] || Math.abs(x - b[i]!) < tolerance),
    `${name}: ${a.join()} is not ${b.join()}`,
  );
}

test.after(library.close);

test('metrics match scikit-learn', () => {
  for (const [name, inputs, options, expected] of stored.calls)
    assertClose(
      library[name](stored.data[inputs[0]!], stored.data[inputs[1]!], options),
      expected,
      { name },
    );
  const { fpr, tpr } = library.rocCurve(two, scores);
  assertClose(library.auc(fpr, tpr), library.rocAucScore(two, scores));
});

test('unshuffled splits match scikit-learn, and groups stay intact', async () => {
  for (const [name, options, expected] of stored.splits)
    assert.equal(new library[name](options).split(X, three), expected, name);
  assert.not.equal(new KFold({ shuffle: true }).split(X), new KFold().split(X));
  for (const cv of [new library.GroupKFold(2), new library.StratifiedGroupKFold(2)]) {
    const pairs = cv.split(X, two, groups);
    for (const [train, held] of pairs)
      assert.not(train.some((a) => held.some((b) => groups[a] === groups[b])));
    assert.equal(
      await crossValScore(ridge, X, two, { cv, groups }),
      await crossValScore(ridge, X, two, { cv: pairs }),
    );
  }
});

test('scalers match scikit-learn, also when their files are read as a projection', async () => {
  for (const [name, options, expected] of stored.scalers) {
    const model = await new library[name](options).fit(X);
    const rows = await model.transform(X);
    assertClose([model.scale, rows.slice(0, 3)], expected, { name });
    assertClose(await model.inverseTransform(rows), X);
    await withFolder(async (folder) => {
      await model.save(folder);
      assert.equal(await (await library.load(folder, library[name])).transform(X), rows);
      assertClose(
        await new FactorModel(await openFolder(folder).readFitted(), one).transform(X),
        rows,
        {
          tolerance: 1e-5,
        },
      );
    });
  }
  assert.equal(await new StandardScaler().fitTransform([{ a: 1 }, { a: null }, { a: 3 }]), [
    [-1],
    [NaN],
    [1],
  ]);
});

test('the columns of crossValidate and of a search over several grids match scikit-learn', async () => {
  const refit = 'neg_mean_absolute_percentage_error';
  const options = { cv: new KFold(3), nJobs: 1, scoring: ['r2', refit], returnTrainScore: true };
  const grids = [{ ridge__alpha: [30, 1] }, { standardscaler: ['passthrough'], ridge__alpha: [9] }];
  const folds = await library.crossValidate(scaled, X, target, options);
  const search = await new GridSearchCV(scaled, grids, { ...options, refit }).fit(X, target);
  for (const [actual, expected] of [
    [folds, stored.folds],
    [search.cvResults, stored.search],
  ] as const) {
    for (const [name, column] of Object.entries(expected))
      assertClose(Reflect.get(actual, name), column, { name, tolerance: 1e-3 });
    assert.equal(Object.keys(actual), ['0', '1', '2']);
  }
  assert.ok(folds.fitTime.every((seconds) => seconds > 0));
  assert.ok(search.bestScore < 0);
  assertClose(search.cvResults.meanTestScore[search.bestIndex], search.bestScore);
  const scoring = library.makeScorer(library.meanAbsolutePercentageError, {
    greaterIsBetter: false,
  });
  const drawn = await new library.RandomizedSearchCV(scaled, grids, {
    ...options,
    scoring,
    nIter: 2,
    refit: false,
  }).fit(X, target);
  assertClose(drawn.cvResults.meanTestScore.slice(1), search.cvResults.meanTestScore.slice(2));
  assert.throws(() => drawn.predict(X), /refit: true/);
});

test('a named pipeline can be cloned, inspected, saved and loaded', () =>
  withFolder(async (folder) => {
    const pipeline: library.Pipeline<unknown, unknown, unknown> = new Pipeline([
      ['scale', new StandardScaler()],
      ['pca', new PCA(one)],
      ['model', ridge],
    ]);
    const model = await pipeline.clone({ pca__nComponents: 1 }).fit(X, target);
    assert.is((model.namedSteps['model'] as library.RegressionModel).coef.length, 1);
    await model.save(folder);
    const loaded = await library.load(folder, Pipeline);
    assert.equal(await loaded.predict(X), await model.predict(X));
    assertClose(await (await loaded.clone().fit(X, target)).predict(X), await model.predict(X), {
      tolerance: 1e-3,
    });
    const twice = makePipeline(new PCA(one), new PCA({ ...one, nComponents: 1 }));
    assert.equal(Object.keys(twice.namedSteps), ['pca-1', 'pca-2']);
    assert.is((await twice.fitTransform(X))[0]!.length, 1);
    assert.is(Reflect.get(library.pipeline(new PCA(), ridge), 'predict'), undefined);
  }));

test('permutationImportance is the same for a matrix and a table, and positive for a loss', async () => {
  const rows = X.map(([a, b, c], i) => ({ a, b, c, y: target[i] }));
  const options = { scoring: 'rmse', nRepeats: 2 };
  const ofMatrix = await library.permutationImportance(
    await scaled.fit(X, target),
    X,
    target,
    options,
  );
  const ofTable = await library.permutationImportance(
    await scaled.fit(rows, 'y'),
    rows,
    'y',
    options,
  );
  assert.equal(ofTable, { ...ofMatrix, featureNames: ['a', 'b', 'c'] });
  assert.equal(
    ofMatrix.importancesMean.map((mean) => mean > 0.5),
    [true, false, false],
  );
});

test('invalid splits, steps and columns are reported', async () => {
  const pair = new KFold().split(X)[0]!;
  const calls = {
    'from 0 to 22, got 23': () => crossValScore(ridge, X, target, { cv: [[[0], [23]]] }),
    'needs groups': () => crossValScore(ridge, X, target, { cv: new library.GroupKFold() }),
    'needs class labels': () => new library.StratifiedKFold().split(X, target),
    'do not overlap': () => library.crossValPredict(ridge, X, target, { cv: [pair, pair] }),
    'standardscaler__ or ridge__': () => scaled.clone({ alpha: 1 }),
    'named estimators': () => new Pipeline([ridge] as never),
    'row 0, column city': () => new StandardScaler().fit([{ city: 'Paris' }]),
  };
  for (const [expected, call] of Object.entries<() => unknown>(calls))
    assert.match(
      await Promise.resolve()
        .then(call)
        .then(() => 'no error', String),
      expected,
    );
});

test.run();
