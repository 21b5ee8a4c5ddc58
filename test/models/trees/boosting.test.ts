// Gradient boosting through the API: regression, multiclass classification, early stopping and constraints.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import {
  GradientBoostingClassifier,
  GradientBoostingRegressor,
  close,
  RandomForestRegressor,
} from '../../../src/index.ts';

test.after(() => close());

const cities = ['Oslo', 'Paris', 'Rome', 'Lima', 'Bonn', 'Kyiv'];

function houses(count: number, seed: number) {
  const prng = createPrng(seed);
  return Array.from({ length: count }, () => {
    const city = cities[prng.below(cities.length)]!;
    const rooms = prng.below(5) === 0 ? null : 1 + prng.below(7);
    const area = Math.round(prng.uniform() * 2000) / 10;
    const level = ['Paris', 'Rome'].includes(city) ? 3 : 1;
    const price = level * area + (rooms === null ? 150 : 10 * rooms) + 20 * prng.uniform();
    return {
      city,
      rooms,
      area,
      price,
      kind: price < 200 ? 'low' : price < 400 ? 'middle' : 'high',
    };
  });
}

const [known, fresh] = [houses(3000, 1), houses(1000, 2)];
const without = (rows: typeof known, name: 'price' | 'kind') =>
  rows.map((row) => Object.fromEntries(Object.entries(row).filter(([key]) => key !== name)));

test('regression error reaches the noise level, and predictOne matches predict', async () => {
  const model = await new GradientBoostingRegressor({ threads: 2 }).fit(
    without(known, 'kind'),
    'price',
  );
  const { rmse = 99 } = await model.score(without(fresh, 'kind'));
  // The noise alone, uniform in [0, 20), has a deviation of 5.8.
  assert.ok(rmse < 10, `rmse ${rmse} on new rows`);
  const all = await model.predict(fresh);
  fresh.slice(0, 100).forEach((row, i) => {
    assert.ok(Math.abs(model.predictOne(row) - all[i]!) < 1e-2, `row ${i}`);
  });
});

test('an uninformative high-cardinality column does little harm', async () => {
  const prng = createPrng(5);
  const normal = () => Array.from({ length: 12 }, () => prng.uniform()).reduce((a, b) => a + b) - 6;
  const visits = (count: number) =>
    Array.from({ length: count }, (_, i) => {
      const [a, b] = [normal(), normal()];
      return { a, b, shop: `shop ${i % 200}`, spent: a + b + 1.5 * normal() };
    });
  const [rows, others] = [visits(2000), visits(2000)];
  const fitError = async (drop: string[]) => {
    const model = await new GradientBoostingRegressor({ threads: 1, table: { drop } }).fit(
      rows,
      'spent',
    );
    return (await model.score(others)).rmse ?? NaN;
  };
  const [all, best] = [await fitError([]), await fitError(['shop'])];
  assert.ok(all < 1.02 * best, `${all} with the column, ${best} without`);
});

test('leaf-wise multiclass boosting reaches high accuracy and a low log loss', async () => {
  const options = { threads: 2, nEstimators: 60, maxLeaves: 12, maxDepth: 10 };
  const model = await new GradientBoostingClassifier(options).fit(without(known, 'price'), 'kind');
  const { accuracy = 0, logLoss = 9 } = await model.score(without(fresh, 'price'));
  assert.ok(accuracy > 0.93 && logLoss < 0.2, `${accuracy}, log loss ${logLoss}`);
  const all = await model.predictProba(fresh);
  fresh.slice(0, 100).forEach((row, i) => {
    model.predictProbaOne(row).forEach((p, k) => assert.ok(Math.abs(p - all[i]![k]!) < 1e-4));
  });
});

test('quantile regression has the requested coverage across the feature range', async () => {
  const prng = createPrng(9);
  const drawRows = (count: number) =>
    Array.from({ length: count }, () => {
      const [x, z] = [prng.uniform(), prng.uniform()];
      // The spread grows with x.
      return { x, z, y: 5 * x + (1 + 4 * x) * prng.uniform() };
    });
  const [rows, others] = [drawRows(4000), drawRows(4000)];
  const options = { threads: 2, nEstimators: 120, maxDepth: 3, minChildWeight: 50 };
  for (const quantile of [0.1, 0.8]) {
    const model = await new GradientBoostingRegressor({ ...options, quantile }).fit(rows, 'y');
    const found = await model.predict(others);
    for (const [from, to] of [[0, 0.3] as const, [0.7, 1] as const]) {
      const some = others.flatMap(({ x, y }, i) => (x >= from && x < to ? [y <= found[i]!] : []));
      const share = some.filter(Boolean).length / some.length;
      assert.ok(Math.abs(share - quantile) < 0.05, `${share} below the quantile ${quantile}`);
    }
  }
});

test('early stopping on a validation split prevents overfitting', async () => {
  const prng = createPrng(5);
  const rows = Array.from({ length: 800 }, () => {
    const [a, b] = [prng.uniform(), prng.uniform()];
    return { a, b, y: a + 2 * (prng.uniform() - 0.5) };
  });
  const options = { threads: 2, nEstimators: 400, learningRate: 0.3 };
  const stopped = await new GradientBoostingRegressor({ ...options, validationFraction: 0.25 }).fit(
    rows,
    'y',
  );
  assert.ok(stopped.summary.nIter < 60, `${stopped.summary.nIter} turns`);
  const all = await new GradientBoostingRegressor({ ...options, earlyStopping: false }).fit(
    rows,
    'y',
  );
  const truth = Array.from({ length: 100 }, (_, i) => ({ a: i / 100, b: 0.5, y: i / 100 }));
  const errors = await Promise.all([stopped, all].map((model) => model.score(truth)));
  assert.ok(errors[0]!['rmse'] < errors[1]!['rmse'], JSON.stringify(errors));
});

test('a monotone constraint holds everywhere', async () => {
  const prng = createPrng(6);
  const rows = Array.from({ length: 600 }, () => {
    const [x, z] = [prng.below(40), prng.uniform()];
    return { x, z, y: x / 10 + 3 * Math.sin(x) + z + prng.uniform() };
  });
  const falls = async (monotone?: string) => {
    const options = {
      threads: 1,
      nEstimators: 60,
      ...(monotone !== undefined && { monotoneConstraints: monotone }),
    };
    const model = await new GradientBoostingRegressor(options).fit(rows, 'y');
    const line = Array.from({ length: 40 }, (_, x) => model.predictOne({ x, z: 0.5 }));
    return line.filter((y, x) => x > 0 && y < line[x - 1]! - 1e-6).length;
  };
  assert.ok((await falls()) > 5);
  assert.is(await falls('x:+'), 0);
});

test('sample weights affect training, and are not needed to predict', async () => {
  const prng = createPrng(8);
  const rows = Array.from({ length: 400 }, (_, i) => {
    const [x, wrong] = [prng.uniform(), i % 2 === 0];
    return { x, w: wrong ? 0 : 1, z: prng.uniform(), y: wrong ? 9 : x > 0.5 ? 1 : 0 };
  });
  const fresh = rows.map(({ x, z }) => ({ z, x }));
  for (const Learner of [GradientBoostingRegressor, RandomForestRegressor]) {
    const model = await new Learner({ threads: 1, nEstimators: 50, sampleWeight: 'w' }).fit(
      rows,
      'y',
    );
    const found = await model.predict(fresh);
    const far = found.filter((y, i) => Math.abs(y - (rows[i]!.x > 0.5 ? 1 : 0)) > 0.2).length;
    assert.ok(far < 20, `${far} of 400 rows are wrong`);
    assert.ok(Math.abs(model.predictOne(fresh[0]!) - found[0]!) < 1e-5);
  }
});

test('on a small table, the number of trees is tuned, then refitted on all rows', async () => {
  const prng = createPrng(5);
  const rows = Array.from({ length: 500 }, () => {
    const [a, b] = [prng.uniform(), prng.uniform()];
    return { a, b, y: a + 2 * (prng.uniform() - 0.5) };
  });
  const found = await new GradientBoostingRegressor({ threads: 1 }).fit(rows, 'y');
  const trees = found.summary.nIter;
  assert.ok(trees < 60, `${trees} turns`);
  // With this much noise, the coarse trees validate best.
  const coarse = { maxDepth: 4, minChildWeight: 20 };
  const plain = { threads: 1, nEstimators: trees, earlyStopping: false, ...coarse } as const;
  const same = await new GradientBoostingRegressor(plain).fit(rows, 'y');
  assert.equal(await found.predict(rows), await same.predict(rows));
});

test('interaction constraints hold, and each tree samples its columns', async () => {
  const rows = Array.from({ length: 800 }, (_, i) => {
    const [a, b, c] = [i % 2, (i >> 1) % 2, (i >> 2) % 2];
    // The effect of a depends on b, and that of c on nothing.
    return { a, b, c, y: a * b + c };
  });
  const fitError = async (more: object) => {
    const model = await new GradientBoostingRegressor({
      threads: 1,
      nEstimators: 100,
      ...more,
    }).fit(rows, 'y');
    return (await model.score(rows))['rmse'];
  };
  assert.ok((await fitError({ interactionConstraints: 'a,b' })) < 0.01);
  // Without interactions a · b is missed by a quarter.
  assert.ok(Math.abs((await fitError({ interactionConstraints: 'a,c;b' })) - 0.25) < 0.01);
  assert.ok(
    Math.abs((await fitError({ colsampleBytree: 0.3 })) - 0.25) < 0.01,
    'one column a tree',
  );
});

test('sample weights may sum to 1', async () => {
  const rows = Array.from({ length: 500 }, (_, i) => ({ x: i / 500, share: 1 / 500, y: i }));
  const options = { threads: 1, nEstimators: 60, sampleWeight: 'share' };
  const model = await new GradientBoostingRegressor(options).fit(rows, 'y');
  const found = model.predictOne({ x: 0.1 });
  assert.ok(Math.abs(found - 50) < 10, `${found}, not 50`);
});

test('a row of weight 2 counts like two rows', async () => {
  // So few different numbers that each has a bin of its own.
  const rows = known.slice(0, 600).map((row, i) => {
    return { ...row, area: Math.round(row.area / 2), w: i % 3 };
  });
  const repeated = rows.flatMap((row) => Array.from({ length: row.w }, () => row));
  const options = { threads: 2, nEstimators: 20, maxDepth: 4 };
  const objectives = [];
  for (const more of [{ sampleWeight: 'w' }, {}]) {
    const data = 'sampleWeight' in more ? rows : repeated.map(({ w: _, ...row }) => row);
    const numbers = new GradientBoostingRegressor({ ...options, ...more });
    const classes = new GradientBoostingClassifier({ ...options, ...more, classWeight: 'none' });
    const [price, kind] = [
      await numbers.fit(without(data, 'kind'), 'price'),
      await classes.fit(without(data, 'price'), 'kind'),
    ];
    objectives.push([price.summary.objective, kind.summary.objective]);
  }
  const [[a = 0, b = 0] = [], [c = 0, d = 0] = []] = objectives;
  // Only the rounding of gradients differs.
  assert.ok(Math.abs(a / c - 1) < 1e-6 && Math.abs(b / d - 1) < 1e-6, JSON.stringify(objectives));
});

test('a tree has as many leaves as its depth allows', async () => {
  const prng = createPrng(10);
  const worth = Array.from({ length: 64 }, () => 100 * prng.uniform());
  const X = Array.from({ length: 640 }, (_, i) => [0, 1, 2, 3, 4, 5].map((bit) => (i >> bit) & 1));
  const y = X.map((_, i) => worth[i & 63]!);
  const options = { threads: 2, nEstimators: 1, learningRate: 1, regLambda: 0, maxDepth: 6 };
  const { rmse = 9 } = await (await new GradientBoostingRegressor(options).fit(X, y)).score(X, y);
  assert.ok(rmse < 0.01, `rmse ${rmse} of 64 numbers, a leaf each`);
});

test('a tree grows until its rows are separated, however many leaves are open', async () => {
  const X = Array.from({ length: 12_000 }, (_, i) => [i % 120, Math.floor(i / 120)]);
  const y = X.map((_, i) => i);
  const options = { threads: 2, nEstimators: 1, learningRate: 1, regLambda: 0, maxDepth: 30 };
  const { rmse = 9 } = await (await new GradientBoostingRegressor(options).fit(X, y)).score(X, y);
  // Gradients are rounded to a thirtieth; of two rows in a leaf each is off by a half.
  assert.ok(rmse < 0.1, `rmse ${rmse} of 12,000 numbers, a leaf each`);
});

test('a default classifier learns an interaction of its only two features', async () => {
  const prng = createPrng(12);
  const rows = Array.from({ length: 600 }, () => {
    const [a, b] = [prng.uniform(), prng.uniform()];
    return { a, b, y: a < 0.5 === b < 0.5 ? 'same' : 'other' };
  });
  // A tree that samples half of the features sees only one, and learns nothing.
  for (const options of [{}, { nEstimators: 100 }]) {
    const model = await new GradientBoostingClassifier({ threads: 1, ...options }).fit(
      rows.slice(0, 200),
      'y',
    );
    const { accuracy } = await model.score(rows.slice(200));
    assert.ok(accuracy > 0.9, `${accuracy}`);
  }
});

test('tree depth is tuned automatically on a small table', async () => {
  const prng = createPrng(12);
  const rows = Array.from({ length: 900 }, () => {
    const [a, b] = [prng.uniform(), prng.uniform()];
    return { a, b, y: Math.sin(12 * a) * Math.sin(12 * b) };
  });
  const found = await new GradientBoostingRegressor({ threads: 1 }).fit(rows, 'y');
  const usual = await new GradientBoostingRegressor({ threads: 1, maxDepth: 5 }).fit(rows, 'y');
  const losses = [found, usual].map(({ summary }) => summary.objective);
  assert.ok(losses[0]! < 0.9 * losses[1]!, losses.join(' and '));
});

test('predictOne and predict break ties between classes the same way', async () => {
  for (const classes of ['xy', 'yx', 'xyz', 'zyx']) {
    // Each class has an equal share of the rows with a = 0. Trees come near to equal shares from the shares of all rows.
    const data = Array.from({ length: 60 }, (_, i) => [
      { a: 0, y: classes[i % classes.length]! },
      { a: 1, y: classes[i % 4 === 0 ? 0 : classes.length - 1]! },
    ]).flat();
    for (const trees of [4, 6, 20]) {
      const options = {
        threads: 1,
        nEstimators: trees,
        learningRate: trees > 6 ? 0.9 : 1,
        regLambda: 0,
      };
      const model = await new GradientBoostingClassifier({ ...options, earlyStopping: false }).fit(
        data,
        'y',
      );
      const rows = [{ a: 0 }, { a: 1 }];
      const all = await model.predict(rows);
      const one = rows.map((row) => model.predictOne(row));
      assert.equal(
        one,
        all,
        `${classes}, ${trees} trees: ${model.predictProbaOne(rows[0]!).join()}`,
      );
    }
  }
});

test.run();
