// Nearest neighbours through the library: the neighbours found, their number, and rows of any kind.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createPrng } from '../../src/base/prng.ts';
import { close, load, KNeighborsClassifier, KNeighborsRegressor } from '../../src/index.ts';

test.after(() => close());

const prng = createPrng(11);
/** A ring around a spot, of columns whose scales differ by a million. */
const points = (count: number) =>
  Array.from({ length: count }, () => {
    const [angle, isRing] = [2 * Math.PI * prng.uniform(), prng.below(2) === 1];
    const radius = (isRing ? 2 : 0) + prng.uniform();
    const [x, y] = [radius * Math.cos(angle), radius * Math.sin(angle)];
    return { x: 1e6 * x + 3e7, y, kind: isRing ? 'ring' : 'spot' };
  });
const [known, fresh] = [points(600), points(200)];

test('neighbours: separates a ring from a blob, and predictOne matches predict', async () => {
  const model = await new KNeighborsClassifier({ threads: 2 }).fit(known, 'kind');
  assert.ok(model.summary.objective < 0.02, `error ${model.summary.objective}`);
  const { accuracy = 0 } = await model.score(fresh);
  assert.ok(accuracy > 0.98, `${accuracy}`);
  const all = await model.predictProba(fresh);
  fresh.slice(0, 50).forEach((row, i) => {
    model.predictProbaOne(row).forEach((p, k) => assert.ok(Math.abs(p - all[i]![k]!) < 1e-5));
  });
});

test('neighbours: selects a larger k for noisy data', async () => {
  const rows = (noise: number) =>
    Array.from({ length: 800 }, () => {
      const [x, z] = [prng.uniform(), prng.uniform()];
      return { x, z, y: Math.sin(6 * x) + z + noise * (prng.uniform() - 0.5) };
    });
  const fitNeighbourCount = async (noise: number) => {
    const model = await new KNeighborsRegressor({ threads: 1 }).fit(rows(noise), 'y');
    const truth = rows(0);
    const { rmse = 9 } = await model.score(truth);
    const found = await model.predict(truth);
    assert.ok(Math.abs(model.predictOne(truth[0]!) - found[0]!) < 1e-4);
    return { rmse, error: Math.sqrt(model.summary.objective) };
  };
  const [clear, noisy] = [await fitNeighbourCount(0), await fitNeighbourCount(2)];
  assert.ok(clear.rmse < 0.1 && noisy.rmse < 0.3, `${clear.rmse}, ${noisy.rmse}`);
  // Uniform noise of width 2 has a deviation of 0.577.
  assert.ok(noisy.error > 0.5 && noisy.error < 0.75, `${noisy.error}`);
});

test('neighbours: predictOne and predict break distance ties the same way', async () => {
  const rows = Array.from({ length: 300 }, (_, i) => {
    return { x: prng.below(9) / 10, z: prng.below(9) / 7, w: prng.below(5) / 3, y: i * 10 };
  });
  const model = await new KNeighborsRegressor({ threads: 1, nNeighbors: 3 }).fit(rows, 'y');
  const asked = rows.slice(0, 100).map(({ x, z, w }) => ({ x: x + 0.05, z, w }));
  const all = [...(await model.predict(asked))];
  assert.equal(
    asked.map((row) => model.predictOne(row)),
    all,
  );
});

test('neighbours: each training row is its own nearest neighbor, copied or in place', async () => {
  const random = createPrng(12);
  const X = Array.from({ length: 20_000 }, () => [1, 2, 3, 4].map((j) => j * random.uniform()));
  const y = X.map(() => random.below(1000));
  for (const standardize of [false, true]) {
    const options = { threads: 1, nNeighbors: 1, weights: 'uniform', standardize } as const;
    const found = await (await new KNeighborsRegressor(options).fit(X, y)).predict(X);
    assert.ok(y.every((label, i) => Math.abs(found[i]! - label) < 1e-3));
  }
});

test('neighbours: categorical features contribute to the distance', async () => {
  const rows = Array.from({ length: 400 }, () => {
    const [city, size] = [['Oslo', 'Rome', 'Bonn'][prng.below(3)]!, prng.uniform()];
    return { city, size, y: city === 'Rome' ? 5 : 0 };
  });
  const model = await new KNeighborsRegressor({ threads: 1, nNeighbors: 3 }).fit(rows, 'y');
  assert.is(model.predictOne({ city: 'Rome', size: 0.5 }), 5);
  assert.is(model.predictOne({ city: 'Oslo', size: 0.5 }), 0);
});

test('neighbours: columns are scaled where that predicts better', async () => {
  const rows = (unit: number) =>
    Array.from({ length: 400 }, () => {
      const x = prng.uniform();
      const noise = Array.from({ length: 8 }, (_, j) => [`n${j}`, unit * prng.uniform()] as const);
      return { x, ...Object.fromEntries(noise), kind: x > 0.5 ? 'high' : 'low' };
    });
  const accuracyWith = async (unit: number, options: { standardize?: boolean }) => {
    const model = await new KNeighborsClassifier({ threads: 1, ...options }).fit(
      rows(unit),
      'kind',
    );
    return (await model.score(rows(unit))).accuracy ?? 0;
  };
  for (const [unit, standardize] of [
    [0.01, false],
    [100, true],
  ] as const) {
    const [usual, other] = [
      await accuracyWith(unit, {}),
      await accuracyWith(unit, { standardize: !standardize }),
    ];
    assert.ok(usual > other + 0.1, `noise of ${unit}: ${usual}, otherwise ${other}`);
  }
});

test('neighbours: a class without votes gets a small, nonzero probability', async () => {
  const rows = known.map((row, i) => (i % 10 === 0 ? { ...row, kind: 'spot' } : row));
  for (const neighbours of [1, 8]) {
    const model = await new KNeighborsClassifier({ threads: 1, nNeighbors: neighbours }).fit(
      rows,
      'kind',
    );
    const found = await model.predictProba(fresh);
    const least = Math.min(...found.flatMap((shares) => [...shares]));
    assert.ok(Math.abs(least - 0.1 / (neighbours + 0.2)) < 1e-6, `${neighbours}: ${least}`);
    const one = model.predictProbaOne(fresh[0]!);
    one.forEach((p, k) => assert.ok(Math.abs(p - found[0]![k]!) < 1e-6, `${p}`));
  }
  const equal = await new KNeighborsClassifier({
    threads: 1,
    nNeighbors: 5,
    weights: 'uniform',
  }).fit(rows, 'kind');
  for (const [p = 0] of await equal.predictProba(fresh)) {
    assert.ok(Math.abs(p * 5 - Math.round(p * 5)) < 1e-5, `${p} is no share of 5 votes`);
  }
});

test('neighbours: a row of weight 2 counts twice, and a row of weight 0 is ignored', async () => {
  const rows = Array.from({ length: 40 }, (_, i) => {
    return { x: prng.uniform(), w: i % 3, y: prng.uniform() };
  });
  const twice = rows.flatMap(({ w, x, y }) =>
    new Array<{ x: number; y: number }>(w).fill({ x, y }),
  );
  const own = { threads: 1, weights: 'uniform' } as const;
  const weighed = { ...own, sampleWeight: 'w', nNeighbors: 5 };
  const plain = { ...own, nNeighbors: 5 };
  const asked = { x: 0.4 };
  const near = (found: number, wanted: number) =>
    assert.ok(Math.abs(found - wanted) < 1e-5, `${found}, ${wanted}`);
  const mean = await new KNeighborsRegressor(weighed).fit(rows, 'y');
  assert.throws(() => mean.coef, /it is not linear/, 'the weights of rows are none of columns');
  near(
    mean.predictOne(asked),
    (await new KNeighborsRegressor(plain).fit(twice, 'y')).predictOne(asked),
  );
  near((await mean.predict([asked]))[0]!, mean.predictOne(asked));
  const named = <Row extends { readonly y: number }>(all: readonly Row[]) =>
    all.map((row) => ({ ...row, y: row.y > 0.3 ? 'high' : 'low' }));
  const votes = await new KNeighborsClassifier(weighed).fit(named(rows), 'y');
  const wanted = await new KNeighborsClassifier(plain).fit(named(twice), 'y');
  near(votes.predictProbaOne(asked)[0]!, wanted.predictProbaOne(asked)[0]!);
  near((await votes.predictProba([asked]))[0]![0]!, votes.predictProbaOne(asked)[0]!);
});

test('neighbours: rows of mostly zeros are stored sparse, with the same neighbours', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'perpetuum-neighbours-'));
  const line = () => {
    const cells = Array.from({ length: 60 }, (_, j) => j).filter(() => prng.below(12) === 0);
    const label = cells.includes(3) || cells.includes(20) ? 'b' : 'a';
    return { cells: cells.map((j) => [j, 1 + prng.below(4)] as const), label };
  };
  const [own, later] = [Array.from({ length: 300 }, line), Array.from({ length: 80 }, line)];
  const sparse = (rows: typeof own) => ({
    columns: 60,
    rowStart: rows.reduce((all, { cells }) => [...all, all.at(-1) + cells.length], [0]),
    index: rows.flatMap(({ cells }) => cells.map(([j]) => j)),
    value: rows.flatMap(({ cells }) => cells.map(([, x]) => x)),
  });
  const dense = (rows: typeof own) =>
    rows.map(({ cells }) => Array.from({ length: 60 }, (_, j) => new Map(cells).get(j) ?? 0));
  const labels = own.map(({ label }) => label);
  const options = { threads: 2, standardize: false };
  const wanted = await new KNeighborsClassifier(options).fit(dense(own), labels);
  const model = await new KNeighborsClassifier(options).fit(sparse(own), labels);
  assert.is(model.summary.objective, wanted.summary.objective);
  const shares = await wanted.predictProba(dense(later));
  await model.save(join(folder, 'model'));
  const saved = JSON.parse(readFileSync(join(folder, 'model/model.json'), 'utf8')) as {
    format: number;
    facts: { entries: number };
  };
  // Releases that do not know such models refuse this format.
  assert.is(saved.format, 2);
  assert.is(saved.facts.entries, sparse(own).index.length);
  for (const one of [model, await load(join(folder, 'model'), KNeighborsClassifier)]) {
    assert.equal(await one.predictProba(sparse(later)), shares);
    assert.equal(await one.predictProba(dense(later)), shares);
    dense(later).forEach((row, i) => {
      one.predictProbaOne(row).forEach((p, k) => assert.ok(Math.abs(p - shares[i]![k]!) < 1e-6));
    });
  }
  // Rows are added to either kind of points.
  const more = sparse(later);
  const kinds = later.map(({ label }) => label);
  const found = [wanted, model].map((warmStart) =>
    new KNeighborsClassifier({ ...options, warmStart, nNeighbors: 5 }).fit(more, kinds),
  );
  const [first, second] = await Promise.all(found);
  const asked = sparse(own);
  assert.equal(await second!.predictProba(asked), await first!.predictProba(asked));
  rmSync(folder, { recursive: true });
});

test('neighbours: a yes/no column weighs the same as any other binary category', async () => {
  const rows = Array.from({ length: 200 }, () => {
    const [size, smokes] = [prng.uniform(), prng.below(2) === 0];
    return { size, smokes, y: size + (smokes ? 0.2 : 0) + prng.uniform() };
  });
  const predictions = async (words: readonly [string, string]) => {
    const named = rows.map((row) => ({ ...row, smokes: words[row.smokes ? 1 : 0] }));
    const model = await new KNeighborsRegressor({ threads: 1 }).fit(named, 'y');
    return [...(await model.predict(named))];
  };
  assert.equal(await predictions(['no', 'yes']), await predictions(['never', 'often']));
});

test('neighbours: with integer sample weights, no row is predicted by its own copies', async () => {
  const rows = known.map(({ x, y }) => ({ x, y, w: 2 + prng.below(4), kind: `k${prng.below(2)}` }));
  for (const options of [{}, { nNeighbors: 3 }]) {
    const model = await new KNeighborsClassifier({ threads: 1, sampleWeight: 'w', ...options }).fit(
      rows,
      'kind',
    );
    assert.ok(model.summary.objective > 0.4, `error ${model.summary.objective} on coin flips`);
  }
});

test('neighbours: a small batch does not choose the number of neighbours again', async () => {
  const noisy = known.map(({ x, y }) => ({ x, y, z: prng.uniform() }));
  const warmStart = await new KNeighborsRegressor({ threads: 1 }).fit(noisy, 'z');
  // Each row of the batch has a twin in the model, which would make k = 1 look perfect.
  const updated = await new KNeighborsRegressor({ threads: 1, warmStart }).fit(
    noisy.slice(0, 20),
    'z',
  );
  const [first] = await updated.predict(noisy);
  assert.ok(Math.abs(first! - 0.5) < 0.25 && Math.abs(first! - noisy[0]!.z) > 1e-3, `${first}`);
});

test.run();
