// Several targets at once: models of one target learn each by itself, forests and networks all together. Predictions
// are the same from a file, in memory and without kernels.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { openAny } from '../../src/models/anywhere/all-models.ts';
import type { TargetsPrediction } from '../../src/models/anywhere/row-model.ts';
import { createPrng } from '../../src/base/prng.ts';
import {
  GradientBoostingClassifier,
  GradientBoostingRegressor,
  close,
  MLPClassifier,
  MLPRegressor,
  Lasso,
  load,
  LogisticRegression,
  KNeighborsRegressor,
  RandomForestClassifier,
  RandomForestRegressor,
  TargetsModel,
} from '../../src/index.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-targets-'));
test.after(async () => {
  rmSync(folder, { recursive: true });
  await close();
});

const cities = ['Oslo', 'Rome', 'Bonn'] as const;

/** Two numbers and two classes that depend on other columns; a few of the numbers are missing. */
function flats(count: number, seed: number) {
  const prng = createPrng(seed);
  return Array.from({ length: count }, (_, i) => {
    const [size, age, city] = [30 + prng.below(120), prng.below(90), cities[prng.below(3)]!];
    const price = 3 * size + (city === 'Oslo' ? 120 : 0) - age / 2 + 10 * prng.uniform();
    return {
      size,
      age: i % 11 === 0 ? null : age,
      city,
      price: i % 50 === 7 ? null : price,
      rent: 2 * size + 60 * (age / 90) + 10 * prng.uniform(),
      grade: size > 100 ? 3 : size > 60 ? 2 : 1,
      old: age > 45,
    };
  });
}
const [rows, fresh] = [flats(700, 1), flats(300, 2)];
const without = <T extends object>(all: readonly T[], ...names: readonly (keyof T)[]) =>
  all.map((row) => {
    return Object.fromEntries(
      Object.entries(row).filter(([key]) => !names.includes(key as keyof T)),
    );
  });
const numbers = without(rows, 'grade', 'old');
const classes = without(rows, 'price', 'rent');
const options = { threads: 2, randomState: 3 };

test('targets: a single-output model fits each target independently', async () => {
  const whole = numbers.filter((row) => row['price'] !== null);
  for (const make of [
    () => new GradientBoostingRegressor({ ...options, nEstimators: 20 }),
    () => new KNeighborsRegressor(options),
  ]) {
    const both = await make().fitTargets(whole, ['price', 'rent']);
    assert.equal(both.targets, ['price', 'rent']);
    for (const name of ['price', 'rent'] as const) {
      const other = name === 'price' ? 'rent' : 'price';
      const alone = await make().fit(without(whole, other), name);
      assert.equal(await both.of(name).predict(fresh), await alone.predict(fresh), name);
    }
  }
  const both = await new LogisticRegression(options).fitTargets(classes, ['grade', 'old']);
  const alone = await new LogisticRegression(options).fit(without(classes, 'old'), 'grade');
  assert.equal(await both.of('grade').predictProba(fresh), await alone.predictProba(fresh));
});

test('targets: nested target fields keep their types', async () => {
  const nested = rows.map(({ size, age, grade, old }) => ({ size, age, is: { grade, old } }));
  const both = await new LogisticRegression(options).fitTargets(nested, ['is.grade', 'is.old']);
  assert.equal(both.of('is.grade').classes, [1, 2, 3]);
  assert.equal(both.of('is.old').classes, [false, true]);
});

test('targets: all are predicted from a snapshot of the rows at call time', async () => {
  const both = await new LogisticRegression(options).fitTargets(classes, ['grade', 'old']);
  const few = fresh.slice(0, 30).map((row) => ({ ...row }));
  const before = [await both.predict(few), await both.score(few)];
  const asked = Promise.all([both.predict(few), both.score(few)]);
  for (const row of few) Object.assign(row, { size: 0, age: 0, grade: 1, old: false });
  assert.equal(await asked, before);
});

test('targets: forests and networks regress jointly, and all prediction paths agree', async () => {
  for (const [name, least, model] of [
    ['forest', 0.9, new RandomForestRegressor({ ...options, nEstimators: 40 })],
    ['net', 0.95, new MLPRegressor({ ...options, hiddenLayerSizes: '32', maxIter: 40 })],
  ] as const) {
    const both = await model.fitTargets(numbers, ['rent', 'price']);
    const scores = await both.score(without(fresh, 'grade', 'old'));
    for (const target of both.targets) {
      const { r2 = 0 } = scores[target];
      assert.ok(r2 > least, `${name}: r² ${r2} of ${target}`);
    }
    const said = await both.predict(fresh);
    const path = join(folder, name);
    await both.save(path);
    const again = await load(path, TargetsModel);
    assert.equal(await again.predict(fresh), said, 'a loaded model says the same');
    const card = JSON.parse(readFileSync(join(path, 'model.json'), 'utf8')) as object;
    const weights = readFileSync(join(path, 'weights.safetensors'));
    const anywhere = openAny<TargetsPrediction>(card, weights);
    for (const [i, row] of fresh.slice(0, 40).entries()) {
      const [one, other] = [both.predictOne(row), anywhere.predict(row)];
      for (const target of both.targets) {
        assert.ok(Math.abs(one[target] - said[i]![target]) < 2e-3, `${name}: row ${i}`);
        assert.is(other[target], one[target]);
      }
    }
  }
});

test('targets: class labels keep their types, and have probabilities', async () => {
  for (const model of [
    new RandomForestClassifier({ ...options, nEstimators: 40 }),
    new MLPClassifier({ ...options, hiddenLayerSizes: '32', maxIter: 40 }),
    new GradientBoostingClassifier(options),
  ]) {
    const both = await model.fitTargets(classes, ['grade', 'old']);
    const said = await both.predict(fresh);
    for (const target of ['grade', 'old'] as const) {
      const right = said.filter((own, i) => own[target] === fresh[i]![target]).length;
      assert.ok(right > 0.9 * fresh.length, `${target}: ${right} of ${fresh.length} are right`);
    }
    const own = both.of('grade');
    assert.equal(own.classes, [1, 2, 3]);
    const shares = await own.predictProba(fresh.slice(0, 5));
    shares.forEach((all, i) => {
      assert.is(own.classes[all.indexOf(Math.max(...all))], said[i]!.grade);
      assert.ok(Math.abs(all.reduce((sum, p) => sum + p, 0) - 1) < 1e-5);
    });
  }
});

test('targets: a matrix accepts a 2-D y, and a weight of 2 equals two rows', async () => {
  const X = rows.map(({ size }, i) => [size, i % 7, i % 3]);
  const [a, b] = [rows.map((row) => row.rent), rows.map((row) => row.price)];
  const both = await new RandomForestRegressor(options).fitTargets(X, { a, b });
  const { r2 = 0 } = (await both.score(X, { a, b })).a;
  assert.ok(r2 > 0.8, `r² ${r2}`);
  // Without weights, missing ages are filled with the mean of all rows, also of those that lack a price.
  const priced = rows.filter(({ price }) => price !== null);
  const twice = priced.map((row, i) => ({ ...row, weight: 1 + (i % 2) }));
  const weighed = await new Lasso({ ...options, alpha: 0.01, sampleWeight: 'weight' }).fitTargets(
    without(twice, 'grade', 'old'),
    ['price', 'rent'],
  );
  const repeated = priced.flatMap((row, i) => (i % 2 === 0 ? [row] : [row, row]));
  const plain = await new Lasso({ ...options, alpha: 0.01 }).fitTargets(
    without(repeated, 'grade', 'old'),
    ['price', 'rent'],
  );
  const [found, wanted] = [await weighed.predict(fresh), await plain.predict(fresh)];
  found.forEach((own, i) => assert.ok(Math.abs(own.rent - wanted[i]!.rent) < 1e-3, `row ${i}`));
});

async function refused(body: () => Promise<unknown>): Promise<string> {
  try {
    await body();
  } catch (error) {
    return `${(error as { code: string }).code} ${(error as Error).message}`;
  }
  return 'nothing';
}

test('targets: unsupported models and options are refused', async () => {
  const forest = new RandomForestRegressor(options);
  const fit = (model: typeof forest, ...names: string[]) =>
    refused(() => model.fitTargets(numbers as readonly Record<string, unknown>[], names));
  assert.match(await fit(forest, 'rent'), /ERR_CONFIG fitTargets needs at least two targets/);
  assert.match(await fit(forest, 'rent', 'rent'), /ERR_CONFIG .*twice/);
  assert.match(await fit(forest, 'rent', 'colour'), /ERR_CONFIG .*colour/);
  const balanced = new RandomForestClassifier({ ...options, classWeight: 'balanced' });
  assert.match(await refused(() => balanced.fitTargets(classes, ['grade', 'old'])), /ERR_CONFIG/);
  const both = await forest.fitTargets(numbers, ['price', 'rent']);
  const again = new RandomForestRegressor({ ...options, warmStart: both });
  assert.match(await refused(() => again.fit(numbers, 'rent')), /ERR_CONFIG warm start/);
});

test.run();
