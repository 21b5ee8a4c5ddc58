// The library's splits keep the copies of a row on one side, and leave all other tables as they are.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng, shuffle, type Prng } from '../../../src/base/prng.ts';
import {
  AutoClassifier,
  CalibratedClassifierCV,
  close,
  crossValidate,
  DummyClassifier,
  KFold,
  RandomForestClassifier,
  trainTestSplit,
} from '../../../src/index.ts';
import { createHoldoutSplit } from '../../../src/models/splits/splitter.ts';
import { runToCompletion } from '../../../src/base/steps.ts';

test.after(() => close());

type Draw = (prng: Prng) => object;
const oneHot = (index: number, length: number) => upTo(length).map((i) => Number(i === index));

/** Rows that are hardly ever equal by chance. */
const spacious: Record<string, Draw> = {
  'two numbers': ({ uniform }) => ({ a: uniform(), b: uniform() }),
  'one number': ({ uniform }) => ({ a: uniform() }),
  'a price and a flag': ({ below }) => ({ price: 1000 + below(900_000), isNew: below(2) }),
  integers: ({ below }) => ({
    age: below(60),
    sex: below(2),
    area: `r${below(9)}`,
    pay: below(99),
  }),
  'numbers as strings': ({ uniform }) => ({ a: `${uniform()}`, b: `${uniform()}` }),
  nested: ({ uniform }) => ({ size: { width: uniform() }, vector: [uniform(), uniform()] }),
  text: ({ below }) => ({
    text: upTo(9)
      .map(() => `w${below(300)}`)
      .join(' '),
  }),
  matrix: ({ uniform }) => [uniform(), uniform(), uniform()],
};

/** Rows that are often equal by chance. */
const crowded: Record<string, Draw> = {
  categories: ({ below }) => ({ a: `a${below(5)}`, b: `b${below(6)}`, c: `c${below(7)}` }),
  'one column': ({ below }) => ({ city: `c${below(60)}` }),
  'one count': ({ below }) => ({ floor: below(200) }),
  'tenths of degrees': ({ below }) => ({ heat: below(100) / 10 }),
  'one-hot': ({ below }) => upTo(5).flatMap(() => oneHot(below(3), 3)),
  'names and their codes': ({ below }) => {
    const [city, shop] = [below(25), below(8)];
    return { city: `c${city}`, zip: 1000 + city, shop: `s${shop}`, floor: shop };
  },
  'a few cases': ({ below }) => oneHot(0, 6).fill(below(6)),
};

/** For each row, the original that it is a copy of. */
const repeats: Record<string, (prng: Prng) => number[]> = {
  joined: () => upTo(900).map((row) => Math.floor(row / 3)),
  appended: () => upTo(600).map((row) => row % 300),
  'a tenth': (prng) => [
    ...shuffle(
      prng,
      Int32Array.from(upTo(550), (row) => row % 500),
    ),
  ],
  oversampled: () => upTo(6000).map((row) => (row < 3000 ? row : row % 5)),
};

const countShared = (origins: readonly number[], train: readonly number[], held: number[]) => {
  const trained = new Set(train.map((row) => origins[row]));
  return held.filter((row) => trained.has(origins[row])).length;
};

function splitRows(X: readonly object[], y: readonly number[], options = {}) {
  const parts = trainTestSplit(X, y, upTo(X.length), options);
  return { train: parts[4], held: parts[5] };
}

for (const [kind, draw] of Object.entries(spacious)) {
  test(`trainTestSplit keeps copies together, whatever their ids: ${kind}`, () => {
    for (const [seed, [how, repeat]] of Object.entries(repeats).entries()) {
      const prng = createPrng(seed + 1);
      const origins = repeat(prng);
      const originals = upTo(3000).map(() => [draw(prng), prng.below(2)] as const);
      const ids = [{}, { id: 7 }, { key: 'x' }, { position: 0 }][seed]!;
      const X = origins.map((origin, row) => {
        const own = { id: (row * 7919) % 10007, key: `k${row}`, position: row + 1 };
        const named = Object.entries(own).filter(([name]) => name in ids);
        const [cells] = originals[origin]!;
        return Array.isArray(cells) ? cells : { ...cells, ...Object.fromEntries(named) };
      });
      // Thousands of such integers are often equal by chance.
      if (kind === 'integers' && how === 'oversampled') continue;
      const { train, held } = splitRows(
        X,
        origins.map((origin) => originals[origin]![1]),
      );
      assert.is(countShared(origins, train, held), 0, how);
      assert.ok(Math.abs(held.length / X.length - 0.2) < 0.06, `${how}: ${held.length}`);
    }
  });
}

test('tables without copies are split row by row, even if the features decide the label', () => {
  for (const [kind, draw] of Object.entries({ ...spacious, ...crowded })) {
    for (const rows of [60, 400, 2500]) {
      const prng = createPrng(rows);
      const X = upTo(rows).map(() => draw(prng));
      const labels = X.map((row) => Buffer.from(JSON.stringify(row)).reduce((a, b) => a + b) % 2);
      const plain = runToCompletion(
        createHoldoutSplit({ rows, labels }, { share: 0.2, randomState: 1 }),
      );
      assert.equal(splitRows(X, labels).held, [...plain.holdout], `${kind}, ${rows} rows`);
    }
  }
});

const prng = createPrng(6);
const drawFlips = (count: number) =>
  upTo(count).map(() => ({ a: prng.uniform(), b: prng.uniform(), y: `${prng.below(2)}x` }));
const origins = upTo(300).map((row) => row % 100);
const flips = drawFlips(100);
const tripled = origins.map((origin) => ({ ...flips[origin]!, noise: prng.uniform() }));

test('cross-validation ignores dropped columns, and obeys a splitter and shuffle: false', async () => {
  const model = new RandomForestClassifier({
    nEstimators: 1,
    threads: 1,
    table: { drop: ['noise'] },
  });
  const count = async (options: object) => {
    const { indices } = await crossValidate(model, tripled, 'y', {
      ...options,
      returnIndices: true,
    });
    return indices.test.map((held, fold) => countShared(origins, indices.train[fold]!, held));
  };
  assert.equal(await count({}), [0, 0, 0, 0, 0]);
  assert.equal(await count({ cv: new KFold({ nSplits: 3 }) }), [100, 100, 100]);
  assert.ok((await count({ shuffle: false })).every((shared) => shared > 0));
});

test('cross-validation ignores columns that are dropped by number, and the weights in a matrix', async () => {
  const matrix = tripled.map(({ a, b, noise }) => [a, 2 + noise, b]);
  const labels = tripled.map(({ y }) => y);
  for (const [X, y, options] of [
    [tripled, 'y', { table: { drop: ['3'] } }],
    [tripled, 'y', { table: { columns: ['0', '1'] } }],
    [matrix, labels, { sampleWeight: '1' }],
  ] as const) {
    const model = new RandomForestClassifier({ nEstimators: 1, threads: 1, ...options });
    const { indices, estimator } = await crossValidate(model, X, y, {
      cv: 2,
      returnIndices: true,
      returnEstimator: true,
    });
    assert.is(countShared(origins, indices.train[0]!, indices.test[0]!), 0);
    const other =
      X === matrix
        ? matrix.map(([a, , b]) => [a, 9, b])
        : tripled.map((row) => ({ ...row, noise: 9 }));
    assert.equal(
      await estimator[0].predict(other),
      await estimator[0].predict(X),
      'the fit ignores it too',
    );
  }
});

const copied = origins.map((origin) => flips[origin]!);

test('more folds than distinct rows leave one of these out', async () => {
  assert.is((await crossValidate(new DummyClassifier(), copied, 'y', { cv: 300 })).length, 100);
});

test('out-of-bag scores, calibration and auto reward no memorizing', async () => {
  const options = { nEstimators: 30, threads: 1 };
  const forest = new RandomForestClassifier({ ...options, oobScore: true });
  const [once, thrice] = [await forest.fit(flips, 'y'), await forest.fit(copied, 'y')];
  // An accuracy on 100 rows has a standard error of 0.05.
  assert.ok(thrice.oobScore < once.oobScore + 0.15, `${thrice.oobScore}, ${once.oobScore}`);
  const fresh = drawFlips(1000);
  for (const estimator of [
    new CalibratedClassifierCV(new RandomForestClassifier(options)),
    new AutoClassifier({ ensemble: true, threads: 1 }),
  ]) {
    // A constant has 0.69.
    const { logLoss } = await (await estimator.fit(copied, 'y')).score(fresh);
    assert.ok(logLoss < 0.76, `${estimator.constructor.name}: ${logLoss}`);
  }
});

test.run();
