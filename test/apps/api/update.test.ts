// Warm starts on a later batch, whose categories, classes, words, users and items differ from the model's.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import * as P from '../../../src/index.ts';
import { findFitted, readFloatTensor } from '../../../src/apps/api/fitted/fitted.ts';

const prng = createPrng(3);
const oneThread = { threads: 1 };
const times = <T>(count: number, make: (i: number) => T) =>
  Array.from({ length: count }, (_, i) => make(i));
const near = (found: number, wanted: number, slack: number, what: string) =>
  assert.ok(Math.abs(found - wanted) <= slack, `${what}: ${found}, expected ${wanted}`);
const tensor = (model: object, name: string) => readFloatTensor(findFitted(model)!, name)!;

const levels: Record<string, number> = { north: 100, south: 300, west: 500, east: 700 };
const regions = Object.keys(levels);
const flats = (count: number, some: readonly string[], size?: number) =>
  times(count, (i) => {
    const row = {
      size: size ?? 20 + prng.below(60),
      region: some[i % some.length]!,
      age: prng.below(10),
    };
    return { ...row, price: levels[row.region]! + row.size + 5 * row.age + prng.uniform() };
  });
const first = flats(150, ['north', 'south', 'west']);
const predictPrice = (model: P.RegressionModel, region: string) =>
  model.predictOne({ size: 50, age: 5, region });

test('linear models: absent categories and constant columns keep their effect, new ones are learned', async () => {
  const batches = [
    flats(60, ['south', 'west']),
    flats(60, ['west', 'east']),
    flats(60, ['east']),
    flats(60, ['north', 'south', 'west'], 30),
  ];
  for (const Model of [P.Lasso, P.ElasticNet]) {
    const options = { ...oneThread, alpha: 1e-3, standardize: true };
    const warmStart = await new Model(options).fit(first, 'price');
    for (const [b, batch] of batches.entries()) {
      const turned = batch.map(({ price, age, region, size }) => ({ price, age, region, size }));
      const model = await new Model({ ...options, warmStart }).fit(turned, 'price');
      const hasEast = batch.some(({ region }) => region === 'east');
      for (const region of regions.slice(0, hasEast ? 4 : 3)) {
        near(predictPrice(model, region), levels[region]! + 75.5, 2, `batch ${b}, ${region}`);
      }
    }
  }
});

test('a warm start inherits the weights, and warns of a column that needs a new offset', async () => {
  const rows = first.map((row, i) => ({ ...row, share: 1 + (i % 3) }));
  const warmStart = await new P.Lasso({ ...oneThread, sampleWeight: 'share' }).fit(rows, 'price');
  const update = async (batch: typeof rows, options: { weights?: string }) => {
    const model = await new P.Lasso({ ...oneThread, ...options, warmStart }).fit(batch, 'price');
    return model.summary.notes.filter((text) => text.includes('warm start'));
  };
  assert.equal(await update(rows, { sampleWeight: 'share' }), []);
  assert.equal(await update(rows, {}), []);
  const far = rows.map((row) => ({ ...row, age: row.age + 1.7e9 }));
  assert.match((await update(far, { sampleWeight: 'share' })).join(), /age .*1700000000/);
});

test('a step of size zero changes no prediction, also for a new category', async () => {
  const batch = flats(60, ['west', 'east']);
  const still = { learningRate: 1e-30, maxIter: 1 };
  const fits = {
    dnn: (more: object) => new P.MLPRegressor({ ...oneThread, maxIter: 5, ...more }),
    boosting: (more: object) =>
      new P.GradientBoostingRegressor({ ...oneThread, nEstimators: 10, ...more }),
    forest: (more: object) =>
      new P.RandomForestRegressor({ ...oneThread, nEstimators: 5 }).clone(
        'warmStart' in more ? { warmStart: more.warmStart as never } : {},
      ),
  };
  for (const [name, create] of Object.entries(fits)) {
    const warmStart = await create({}).fit(first, 'price');
    const model = await create({ ...still, warmStart }).fit(batch, 'price');
    for (const region of regions) {
      near(
        predictPrice(model, region),
        predictPrice(warmStart, region),
        1e-3,
        `${name}, ${region}`,
      );
    }
  }
});

const centres: Record<string, readonly [number, number]> = {
  a: [0, 0],
  b: [4, 0],
  c: [0, 4],
  d: [4, 4],
};
const points = (count: number, kinds: string) =>
  times(count, (i) => {
    const kind = kinds[i % kinds.length]!;
    const [x, y] = centres[kind]!.map((value) => value + prng.uniform());
    return { x: x!, y: y!, kind };
  });

test('classifiers keep absent classes, add new ones, and are not taken over by a single class', async () => {
  const predictKinds = (model: P.ClassificationModel<P.AnyLabel>, kinds: string) =>
    points(kinds.length, kinds)
      .map((row) => model.predictOne(row))
      .join('');
  for (const Model of [
    P.LogisticRegression,
    P.LinearSVC,
    P.MLPClassifier,
    P.KNeighborsClassifier,
  ]) {
    const warmStart = await new Model(oneThread).fit(points(90, 'abc'), 'kind');
    const update = (kinds: string) =>
      new Model({ ...oneThread, warmStart }).fit(points(60, kinds), 'kind');
    assert.is(predictKinds(await update('cb'), 'abc'), 'abc', Model.name);
    assert.is(predictKinds(await update('b'), 'abc'), 'abc', Model.name);
    assert.is(predictKinds(await update('dcba'), 'abcd'), 'abcd', Model.name);
  }
});

test('a warm start on a matrix keeps label types, and sparse rows may add columns', async () => {
  const sparse = (columns: number, index: readonly number[]) => {
    return {
      columns,
      index,
      value: index.map(() => 1),
      rowStart: times(index.length + 1, (i) => i),
    };
  };
  const warmStart = await new P.LogisticRegression(oneThread).fit(
    sparse(3, [0, 1, 2, 0, 1, 2]),
    [7, 8, 9, 7, 8, 9],
  );
  const model = await new P.LogisticRegression({ ...oneThread, warmStart }).fit(
    sparse(4, [1, 2, 3, 1, 2, 3]),
    [8, 9, 5, 8, 9, 5],
  );
  assert.equal(await model.predict(sparse(4, [0, 1, 2, 3])), [7, 8, 9, 5]);
});

test('text features keep the weights and IDF of absent words; later columns stay aligned', async () => {
  const reviews = (good: string, bad: string) =>
    times(40, (i) => ({
      text: `${i % 2 ? good : bad} film`,
      year: prng.below(9),
      liked: i % 2 === 1,
    }));
  const options = { ...oneThread, table: { text: ['text'], tfIdf: true } };
  const warmStart = await new P.LogisticRegression(options).fit(reviews('great', 'awful'), 'liked');
  const model = await new P.LogisticRegression({ ...oneThread, warmStart }).fit(
    reviews('superb', 'dull'),
    'liked',
  );
  const said = ['great', 'awful', 'superb', 'dull'].map((text) =>
    model.predictOne({ text, year: 4 }),
  );
  assert.equal(said, [true, false, true, false]);
  // The words are awful, film, great.
  for (const word of [0, 2])
    assert.is(tensor(model, 'weights')[word], tensor(warmStart, 'weights')[word]);
});

test('unsupervised models keep their scaling and the parameters of absent categories', async () => {
  const batch = flats(40, ['west', 'east']).map((row) => ({ ...row, size: 3 * row.size }));
  const kmeans = new P.KMeans({ ...oneThread, nClusters: 3, standardize: true });
  const pca = new P.PCA({ ...oneThread, nComponents: 2, standardize: true });
  const nmf = new P.NMF({ ...oneThread, nComponents: 2, maxIter: 5 });
  for (const [estimator, name] of [
    [kmeans, 'centres'],
    [pca, 'scales'],
    [nmf, 'parts'],
  ] as const) {
    const warmStart = await estimator.fit(first);
    const model = await estimator.clone({ warmStart }).fit(batch);
    // The columns are size, north, south, west, (east,) age, price.
    const [before, after] = [tensor(warmStart, name), tensor(model, name)];
    assert.is(after.length / 7, before.length / 6);
    assert.equal(after.subarray(1, 3), before.subarray(1, 3), name);
    if (estimator !== nmf) assert.is(tensor(model, 'scales')[0], tensor(warmStart, 'scales')[0]);
  }
});

const tastes = times(60, () => 2 * prng.uniform() - 1);
const truth = (user: number, item: number) => 3 + 2 * tastes[user]! * tastes[40 + item]!;
const ratings = (id: (row: number) => P.Id, [u0, u1]: number[], [i0, i1]: number[]) =>
  times(u1! - u0!, (u) => times(i1! - i0!, (i) => [u0! + u, i0! + i] as const))
    .flat()
    .map(([user, item]) => ({ user: id(user), item: id(item), rating: truth(user, item) }));

test('mf keeps absent users and items, and its mean; new ones are learned', async () => {
  const cases = [
    ['sgd', (row: number) => `n${row}`],
    ['als', (row: number) => row + 1],
    ['ccd', (row: number) => row * 10_000_000],
  ] as const;
  for (const [solver, id] of cases) {
    const options = { ...oneThread, nComponents: 2, solver };
    const warmStart = await new P.MatrixFactorization(options).fit(ratings(id, [0, 30], [0, 15]));
    const model = await new P.MatrixFactorization({ ...options, warmStart }).fit(
      ratings(id, [20, 40], [5, 20]),
    );
    const absent = ratings(id, [0, 20], [0, 5]);
    assert.equal(await model.predict(absent), await warmStart.predict(absent), solver);
    const { rmse = NaN } = await model.score(ratings(id, [0, 40], [0, 20]));
    const { rmse: onBatch = NaN } = await model.score(ratings(id, [20, 40], [5, 20]));
    near(model.summary.metrics['trainRmse']!, onBatch, 1e-6, 'reported RMSE');
    assert.ok(rmse < 0.15, `${solver}: ${rmse}`);
    const exclude = times(5, (i) => id(15 + i));
    const best = async (one: typeof model) =>
      (await one.recommend(id(3), { exclude })).map(({ item }) => item);
    assert.equal(await best(model), await best(warmStart), solver);
  }
});

test('sparse coding: atoms keep absent categories and a norm of at most 1', async () => {
  const rows = (some: readonly string[]) =>
    flats(40, some).map(({ region, age }) => ({ region, age: age / 9 }));
  const estimator = new P.DictionaryLearning({
    ...oneThread,
    nComponents: 2,
    alpha: 0.1,
    maxIter: 5,
  });
  const warmStart = await estimator.fit(rows(['north', 'south', 'west']));
  const atoms = tensor(
    await estimator.clone({ warmStart }).fit(rows(['south', 'west'])),
    'dictionary',
  );
  for (const at of [0, 4]) {
    assert.is(atoms[at], tensor(warmStart, 'dictionary')[at]);
    assert.ok(Math.hypot(...atoms.subarray(at, at + 4)) <= 1 + 1e-6);
  }
});

test('mf: a step of size zero on higher ratings changes no prediction', async () => {
  const all = ratings(String, [0, 30], [0, 15]);
  const higher = all.slice(0, 90).filter(({ rating }) => rating > 3);
  for (const bias of [true, false]) {
    const warmStart = await new P.MatrixFactorization({ ...oneThread, nComponents: 2, bias }).fit(
      all,
    );
    const model = await new P.MatrixFactorization({
      ...oneThread,
      bias,
      warmStart,
      learningRate: 1e-30,
    }).fit(higher);
    const pairs = [...all, { user: 'stranger', item: '3' }];
    const before = await warmStart.predict(pairs);
    (await model.predict(pairs)).forEach((value, i) => near(value, before[i]!, 1e-5, `pair ${i}`));
  }
});

test('lda keeps absent words and topics, and learns new words', async () => {
  const texts = (count: number, topics: readonly string[], letters: string) =>
    times(count, (d) =>
      times(20, () => topics[d % topics.length]! + letters[prng.below(letters.length)]!).join(' '),
    );
  const options = { ...oneThread, nComponents: 2, docTopicPrior: 0.1, maxIter: 30 };
  const warmStart = await new P.LatentDirichletAllocation(options).fit(
    texts(40, ['river', 'money'], 'abcdef'),
  );
  const model = await new P.LatentDirichletAllocation({ ...options, warmStart }).fit(
    texts(10, ['river'], 'defgh'),
  );
  const asked = [...texts(2, ['river', 'money'], 'abc'), ...texts(1, ['river'], 'gh')];
  const [river, money] = await warmStart.transform(asked);
  const after = await model.transform(asked);
  [river!, money!, river!].forEach(([share], i) => near(after[i]![0]!, share!, 0.05, `text ${i}`));
});

test.after(P.close);

const toWord = (k: number) =>
  `w${Array.from(String(1000 + k), (digit) => 'abcdefghik'[Number(digit)]).join('')}`;
const drawMessages = (count: number) =>
  times(count, (i) => ({
    text: times(8, () => toWord(100 * (i % 2) + prng.below(100))).join(' '),
    kind: i % 2 ? 'sales' : 'support',
  }));
const drawMachines = (count: number) =>
  times(count, (i) => ({
    load: prng.uniform(),
    vibration: 1000 + 4 * (i % 2) + prng.uniform(),
    state: i % 2 ? 'worn' : 'sound',
  }));

test('partialFit adds the words of single messages, and a saved model continues in the same way', async () => {
  const [rows, classes] = [drawMessages(16), ['sales', 'support']];
  const fitEach = async (some: typeof rows, warmStart?: P.ClassificationModel) => {
    const estimator = new P.MultinomialNB({ ...oneThread, ...(warmStart && { warmStart }) });
    return (
      await Promise.all(some.map((row) => estimator.partialFit([row], 'kind', { classes })))
    ).at(-1);
  };
  const model = await fitEach(rows);
  assert.is(model.columns.length, new Set(rows.flatMap(({ text }) => text.split(' '))).size);
  const whole = await new P.MultinomialNB(oneThread).fit(rows, 'kind');
  const expected = (await whole.predictProba(rows)).flat();
  (await model.predictProba(rows))
    .flat()
    .forEach((p, i) => near(p, expected[i]!, 1e-6, `probability ${i}`));
  const folder = await mkdtemp(join(tmpdir(), 'update-'));
  await (await fitEach(rows.slice(0, 12))).save(folder);
  const continued = await fitEach(rows.slice(12), await P.load(folder));
  await rm(folder, { recursive: true });
  assert.equal(await continued.predictProba(rows), await model.predictProba(rows));
});

test('a warm start learns a column that was empty, absent or constant, but none that was excluded', async () => {
  const [early, later] = [drawMachines(20), drawMachines(100)];
  const starts = {
    empty: early.map((row) => ({ ...row, vibration: null })),
    absent: early.map(({ vibration: _, ...row }) => row),
    constant: early.map((row) => ({ ...row, vibration: 1002 })),
  };
  const network = { hiddenLayerSizes: [4], maxIter: 20, learningRateInit: 0.05 };
  const makers = [
    (options: object) => new P.GaussianNB(options),
    (options: object) => new P.KNeighborsClassifier({ ...options, standardize: true }),
    (options: object) => new P.MLPClassifier({ ...options, ...network }),
  ];
  for (const [lack, rows] of Object.entries(starts)) {
    for (const [m, make] of makers.entries()) {
      const warmStart = await make(oneThread).fit(rows, 'state');
      const table = lack === 'absent' ? { numeric: ['vibration'] } : {};
      const model = await make({ ...oneThread, warmStart, table }).fit(later, 'state');
      near((await model.score(drawMachines(50))).accuracy, 1, 0.05, `${lack}, model ${m}`);
    }
  }
  const listFeatures = async (rows: readonly object[], table: object) => {
    const warmStart = await new P.GaussianNB({ ...oneThread, table }).fit(rows, 'state');
    const batch = later.map((row) => ({ ...row, vibration: Math.floor(row.vibration) }));
    return (await new P.GaussianNB({ ...oneThread, warmStart }).fit(batch, 'state')).columns;
  };
  assert.equal(await listFeatures(starts.empty, { drop: ['vibration'] }), ['load']);
  assert.equal(await listFeatures(starts.absent, {}), ['load']);
  assert.equal(await listFeatures(early, { columns: ['load'] }), ['load']);
  assert.equal(await listFeatures(starts.empty, { categorical: ['vibration'] }), [
    'load',
    'vibration=1000',
    'vibration=1004',
  ]);
});

test('naive Bayes learns a late column from the rows that have it, in batches of any size', async () => {
  const normal = () => times(12, prng.uniform).reduce((sum, x) => sum + x) - 6;
  const draw = (count: number, effect?: number, classes = 3) =>
    times(count, (i) => ({
      size: normal() + 1.5 * (i % classes),
      ...(effect !== undefined && { late: 100 + 10 * normal() + effect * (i % classes) }),
      kind: 'abc'[i % classes]!,
    }));
  for (const [effect, least] of [
    [0, 0.66],
    [50, 0.95],
  ] as const) {
    const [estimator, later] = [new P.GaussianNB(oneThread), draw(600, effect)];
    await estimator.partialFit(draw(6000), 'kind');
    // The first batch with the column lacks a class.
    const early = await estimator.partialFit(draw(12, effect, 2), 'kind');
    if (effect === 0) assert.ok((await early.score(later)).accuracy > least);
    const next = new P.GaussianNB({
      ...oneThread,
      warmStart: await P.load(await P.toBytes(early)),
    });
    for (const count of [3, 30]) await next.partialFit(draw(count, effect), 'kind');
    const { accuracy } = await (await next.partialFit(draw(900, effect), 'kind')).score(later);
    assert.ok(accuracy > least, `${accuracy} with an effect of ${effect}`);
  }
});

test('a network whose first batch was one row learns, also if the next batch adds words', async () => {
  const words = ['red', 'green', 'blue', 'black', 'white', 'pink'];
  const rows = times(41, (i) => {
    const [a, b] = [Math.sin(i), Math.cos(3 * i)];
    return { note: `${words[i % 6]} ${words[(i >> 1) % 6]}`, a, b, y: Number(a > b) };
  });
  const estimator = new P.MLPClassifier({ ...oneThread, table: { text: ['note'] } });
  let model = await estimator.partialFit(rows.slice(0, 1), 'y', { classes: [0, 1] });
  for (let i = 0; i < 20; i++) model = await estimator.partialFit(rows.slice(1), 'y');
  near((await model.score(rows)).logLoss, 0, 0.5, 'log loss');
});

test('partialFit fills missing cells with the mean of all batches, unless settings have left the column out', async () => {
  const rows = [10, 20, 60, null].map((x, i) => ({ a: i, x, y: i % 2 }));
  const estimator = new P.GaussianNB(oneThread);
  const models = await Promise.all(
    rows.map((row) => estimator.partialFit([row], 'y', { classes: [0, 1] })),
  );
  assert.equal([...tensor(models[3]!, 'sums')], [2, 70, 4, 50]);
  const settings = await new P.GaussianNB(oneThread).fit(
    rows.map((row) => ({ ...row, x: null })),
    'y',
  );
  const replay = new P.GaussianNB({ ...oneThread, settings });
  await replay.partialFit(rows, 'y');
  assert.equal((await replay.partialFit(rows, 'y')).columns, ['a']);
});

test('a network learns from single rows, in any unit, and converges to the share of a class', async () => {
  const options = { ...oneThread, hiddenLayerSizes: [8], learningRateInit: 0.03 };
  const [classifier, regressor] = [new P.MLPClassifier(options), new P.MLPRegressor(options)];
  const X = times(120, () => [500 + 100 * prng.uniform()]);
  const y = X.map(([x]) => 1e-4 * x!);
  const numbers = await Promise.all(X.map((row, i) => regressor.partialFit([row], [y[i]!])));
  near((await numbers.at(-1).score(X, y)).r2, 1, 0.15, 'R²');
  const classes = await Promise.all(
    X.map((_, i) => classifier.partialFit([[1]], [Number(i % 4 === 0)], { classes: [0, 1] })),
  );
  near((await classes.at(-1).predictProba([[1]]))[0]![1]!, 0.25, 0.07, 'probability');
});

test('neighbours: the tags of a single row do not move new rows away from the queries', async () => {
  const draw = (batch: number, y: number) =>
    times(60, (i) => ({ x: prng.uniform(), tags: `t${i % 2},r${batch}n${i},s${batch}n${i}`, y }));
  const options = { ...oneThread, nNeighbors: 3, table: { tags: ['tags'] } };
  const warmStart = await new P.KNeighborsRegressor(options).fit(
    draw(0, 0).with(0, { x: 0, tags: 't0', y: 0.1 }),
    'y',
  );
  const model = await new P.KNeighborsRegressor({ ...options, warmStart }).fit(draw(1, 1), 'y');
  near(
    (await model.predict(draw(2, 0))).reduce((a, b) => a + b) / 60,
    0.5,
    0.2,
    'share of new rows',
  );
});

test('k-means gives a scale to a column that was constant', async () => {
  const rows = drawMachines(40).map(({ state: _, ...row }) => row);
  const options = { ...oneThread, nClusters: 2, standardize: true };
  const warmStart = await new P.KMeans(options).fit(rows.map((row) => ({ ...row, vibration: 7 })));
  const model = await new P.KMeans({ ...options, warmStart }).fit(rows);
  near(tensor(model, 'scales')[1]!, 0.5, 0.05, 'scale');
});

test.run();
