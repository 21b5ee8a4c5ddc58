// The default update of a forest: small batches join the saved leaves.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createRandom } from '../../../bench/quality/random.ts';
import { findFitted } from '../../../src/apps/api/fitted/fitted.ts';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import * as P from '../../../src/index.ts';

test.after(P.close);

const { normal, uniform } = createRandom(147, 5);
const drawRows = (count: number, toLabel = (score: number): unknown => score) =>
  upTo(count).map(() => {
    const [a, b, city] = [normal(), normal(), Math.floor(6 * uniform())];
    return { a, b, city: `c${city}`, y: toLabel(a * b + 2 * a + (city % 3) + normal() / 4) };
  });
const toClass = (score: number) => (score > 4 ? 'high' : score > 0 ? 'middle' : 'low');

const fit = (name: string, options: object, rows: readonly object[], call = {}) =>
  new P[name]({ threads: 1, ...options }).fit(rows, 'y', call);

const assertNear = (actual: number, expected: number) =>
  assert.ok(Math.abs(actual - expected) < 1e-5, `${actual}, expected ${expected}`);

test('a leaf becomes the weighted mean of its earlier rows and those of the batch', async () => {
  const [early, late] = [drawRows(200), drawRows(12)];
  const options = { nEstimators: 3, maxDepth: 2 };
  const first = await fit('ExtraTreesRegressor', options, early);
  const sampleWeight = late.map((_, i) => i % 3);
  const updated = await fit('ExtraTreesRegressor', { warmStart: first }, late, { sampleWeight });
  const [all, weights] = [
    [...early, ...late],
    [...early.map(() => 1), ...sampleWeight],
  ];
  const leaves = await first.apply(all);
  assert.equal(await updated.apply(all), leaves);
  for (const [row, prediction] of (await updated.predict(all)).entries()) {
    const means = upTo(3).map((tree) => {
      const same = upTo(all.length).filter((i) => leaves[i][tree] === leaves[row][tree]);
      return sumBy(same, (i) => weights[i]! * Number(all[i]!.y)) / sumBy(same, (i) => weights[i]!);
    });
    assertNear(prediction, sumBy(means, Number) / 3);
  }
});

for (const classWeight of [null, 'balanced', { high: 5 }]) {
  test(`a leaf's votes count the batch, with the class weights ${JSON.stringify(classWeight)}`, async () => {
    const [early, late] = [drawRows(300, toClass), drawRows(30, toClass)];
    const options = { nEstimators: 1, maxDepth: 5, classWeight };
    const first = await fit('ExtraTreesClassifier', options, early);
    const updated = await fit('ExtraTreesClassifier', { warmStart: first }, late);
    const all = [...early, ...late];
    const weigh = (label: unknown, rows: typeof all) =>
      classWeight === 'balanced'
        ? rows.length / rows.filter(({ y }) => y === label).length
        : (classWeight?.[String(label)] ?? 1);
    // Both parts have the mean weight 1 under the class shares that were known at their time.
    const weights = all.map(({ y }, i) => {
      const known = i < early.length ? early : all;
      return (weigh(y, known) * known.length) / sumBy(known, (row) => weigh(row.y, known));
    });
    const leaves = (await first.apply(all)).flat();
    for (const [row, shares] of (await updated.predictProba(all)).entries()) {
      const same = upTo(all.length).filter((i) => leaves[i] === leaves[row]);
      for (const [k, label] of updated.classes.entries()) {
        const votes = sumBy(same, (i) => (all[i]!.y === label ? weights[i]! : 0));
        assertNear(shares[k], votes / sumBy(same, (i) => weights[i]!));
      }
    }
  });
}

test('a series of small batches lowers the error, and SHAP values still add up', async () => {
  const first = await fit('RandomForestRegressor', { nEstimators: 30 }, drawRows(300));
  let model = first;
  for (const _ of upTo(20))
    model = await fit('RandomForestRegressor', { warmStart: model }, drawRows(15));
  const rows = drawRows(2000);
  const [before, after] = [await first.score(rows), await model.score(rows)];
  assert.ok(after.rmse < before.rmse, `${after.rmse}, after ${before.rmse}`);
  const { values, baseValue } = await model.shapValues(rows.slice(0, 1));
  assertNear(baseValue + sumBy([...values[0]], Number), model.predictOne(rows[0]));
});

test('larger batches add trees, and an explicit number leaves the saved trees alone', async () => {
  const name = 'RandomForestRegressor';
  const [first, rows] = [await fit(name, { nEstimators: 20 }, drawRows(400)), drawRows(50)];
  const countTrees = async (count: number) =>
    (await fit(name, { warmStart: first }, drawRows(count))).nEstimators;
  assert.equal([await countTrees(40), await countTrees(200), await countTrees(400)], [20, 25, 100]);
  const grown = await fit(name, { warmStart: first, nEstimators: 21 }, drawRows(200));
  assert.equal(await grown.estimators[0].predict(rows), await first.estimators[0].predict(rows));
});

for (const name of ['RandomForestRegressor', 'GradientBoostingRegressor']) {
  test(`${name}: an update stores the column statistics of all rows so far`, async () => {
    const [early, late] = [drawRows(300), drawRows(30).map((row) => ({ ...row, a: row.a + 5 }))];
    const updated = await fit(name, { warmStart: await fit(name, {}, early) }, late);
    const { means, deviations } = findFitted(updated)!.facts.seen!;
    const all = [...early, ...late].map(({ a }) => a);
    const mean = sumBy(all, Number) / all.length;
    assertNear(means[0]!, mean);
    assertNear(deviations[0]!, Math.sqrt(sumBy(all, (a) => (a - mean) ** 2) / all.length));
  });
}

test.run();
