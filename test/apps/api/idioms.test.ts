// Idioms of scikit-learn programs: keyword arguments, setParams, single rows, and the options of metrics.
import { inspect } from 'node:util';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import * as library from '../../../src/index.ts';
import { packageFolder } from '../../helpers/command.ts';

const { LogisticRegression, PCA, Ridge, StandardScaler, makePipeline } = library;
const one = { threads: 1 };
const X = Array.from({ length: 60 }, (_, i) => [i % 7, i % 4, i % 5]);
const y = X.map(([a = 0, b = 0]) => Number(a + b > 4));
const assertNear = (actual: number, expected: number) =>
  assert.ok(Math.abs(actual - expected) < 1e-4, `${actual} is not ${expected}`);

test.after(library.close);

test('regression metrics average over outputs', () => {
  const actual: library.Outputs = [
    [0, 0],
    [2, 4],
  ];
  const predicted = [Float32Array.of(1, 3), Float32Array.of(1, 1)];
  assertNear(library.meanSquaredError(actual, predicted), 5);
  assertNear(library.rootMeanSquaredError(actual, predicted), 2);
  assertNear(library.r2Score(actual, predicted), -0.625);
  assert.throws(() => library.r2Score(actual, [[1], [1]]), /row 0 must have 2 numbers/);
});

test('classificationReport and confusionMatrix take the options of scikit-learn', () => {
  const lists = [
    [0, 0, 0, 1],
    [0, 0, 0, 0],
  ] as const;
  const options: library.ClassificationReportOptions = {
    targetNames: ['a', 'b'],
    zeroDivision: 1,
    digits: 3,
  };
  const dict = library.classificationReport(...lists, { ...options, outputDict: true });
  assert.equal(dict['b'], { precision: 1, recall: 0, 'f1-score': 0, support: 1 });
  assert.is(dict['weighted avg']!.precision, 0.8125);
  assert.match(
    inspect(library.classificationReport(...lists, options)),
    /macro avg +0.875 +0.500 +0.429 +4/,
  );
  const normalized = (['true', 'pred', 'all'] as const).map(
    (normalize) => library.confusionMatrix([0, 0, 1, 1], [0, 0, 0, 1], { normalize })[1]![0],
  );
  assert.equal(normalized, [1 / 2, 1 / 3, 1 / 4]);
});

test('setParams changes the estimator, but not its clones or running fits', async () => {
  const ridge = new Ridge({ ...one, alpha: 1 });
  const pipe = makePipeline(new StandardScaler(), ridge);
  const copy = library.clone(pipe);
  const running = Promise.all([
    ridge.fit(X, y),
    pipe.fit(X, y),
    library.crossValScore(ridge, X, y, { cv: 2 }),
  ]);
  assert.is(ridge.setParams({ alpha: 1e6 }), ridge);
  const [model, piped, scores] = await running;
  assert.equal(
    [model.params['alpha'], piped.getParams()['ridge__alpha'], copy.getParams()['ridge__alpha']],
    [1, 1, 1],
  );
  assert.ok(scores[0]! > 0.3 && (await piped.score(X, y))['r2']! > 0.3);
  assert.throws(() => ridge.setParams({ alfa: 1 } as never), /alfa/);
  assert.ok((await (await pipe.fit(X, y)).score(X, y))['r2']! < 0.01);
  assert.is(pipe.setParams({ ridge__alpha: 2 }).getParams()['ridge__alpha'], 2);
});

test('a search of a pipeline takes keywords, and predicts single rows', async () => {
  const estimator = new library.Pipeline({
    steps: [
      ['scale', new StandardScaler()],
      ['pca', new PCA({ ...one, whiten: true })],
      ['model', new LogisticRegression(one)],
    ],
  });
  const search = await new library.GridSearchCV({
    estimator,
    paramGrid: { pca__nComponents: [2] },
    cv: 2,
  }).fit(X, y);
  assert.equal(search.classes, [0, 1]);
  assert.equal(
    X.map((row) => search.predictOne(row)),
    await search.predict(X),
  );
  assertNear(search.predictProbaOne(X[9]!)[1]!, (await search.predictProba(X))[9]![1]!);
  const step = {
    fit: () => Promise.resolve({ transform: (rows: unknown) => Promise.resolve(rows) }),
  };
  const custom = await makePipeline(step, new Ridge(one)).fit(X, y);
  assert.throws(() => custom.predictOne(X[0]!), /use await model.predict\(/);
});

test('predictOne of KMeans and MatrixFactorization equals predict', async () => {
  const clusters = await new library.KMeans({ ...one, nClusters: 3 }).fit(X);
  assert.equal(
    X.map((row) => clusters.predictOne(row)),
    await clusters.predict(X),
  );
  for (const offset of [0, 1e9]) {
    const ratings = X.map(([user = 0, item, stars = 0]) => ({
      user,
      item: `i${item}`,
      rating: offset + stars,
    }));
    const model = await new library.MatrixFactorization({ ...one, nComponents: 2 }).fit(ratings);
    assertNear(model.predictOne(ratings[3]!), (await model.predict(ratings))[3]!);
  }
});

test('NMF starts from nndsvda', async () => {
  const fit = (init: 'nndsvd' | 'nndsvda', maxIter: number) =>
    new library.NMF({ ...one, nComponents: 3, init, maxIter }).fit(X);
  assert.not.equal((await fit('nndsvda', 1)).components, (await fit('nndsvd', 1)).components);
  assert.ok((await fit('nndsvda', 300)).reconstructionErr < 1);
});

test('LatentDirichletAllocation takes word counts', async () => {
  const counts = X.map((_, i) =>
    i === 2 ? [0, 0, 0, 0, 0] : i % 2 ? [i, 9, 0, 0, 0] : [0, 0, 8, 9, 0],
  );
  const model = await new library.LatentDirichletAllocation({
    ...one,
    nComponents: 2,
    maxIter: 30,
    docTopicPrior: 0.1,
  }).fit(counts);
  assert.equal(model.vocabulary, ['x0', 'x1', 'x2', 'x3', 'x4']);
  const shares = await model.transform(counts);
  assert.ok(shares.length === 60 && Math.abs(shares[4]![0]! - shares[5]![0]!) > 0.7);
  assert.is((await model.transform([counts[2]!])).length, 1);
  assert.match(String(await model.transform([[1, 2]]).catch(String)), 'fit: 5 word counts');
});

test('trainTestSplit splits further lists, and repeated folds differ', () => {
  const [, XTest, , , train, rows] = library.trainTestSplit(X, y, [...X.keys()], { testSize: 0.5 });
  assert.equal([train.length, rows.map((row) => X[row])], [30, XTest]);
  const options: library.RepeatedKFoldOptions = { nSplits: 2, nRepeats: 3 };
  for (const Type of [library.RepeatedKFold, library.RepeatedStratifiedKFold])
    assert.is(new Set(new Type(options).split(X, y).map(String)).size, 6);
});

test('a table has tail and map, and names the fix for other methods', async () => {
  const table = await library.readTable(join(packageFolder, 'examples/data/customers.csv'));
  assert.equal(
    table.tail(2).map((row) => row),
    [table.row(-2), table.row(-1)],
  );
  assert.throws(() => (table as unknown as { dropna(): void }).dropna(), /use table.toArray/);
});

test.run();
