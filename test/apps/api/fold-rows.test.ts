// Folds of a matrix are selections, which workers copy from shared memory. A user's scorer makes them lists of rows, which the
// main thread reads value by value: both must give the same models and errors.
import { mock } from 'node:test';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { runToCompletion } from '../../../src/base/steps.ts';
import { selectMatrixRows } from '../../../src/apps/api/inputs/pack-rows.ts';
import { ActorHandle } from '../../../src/engine/supervisor/actor-handle.ts';
import * as P from '../../../src/index.ts';
import { captureRefusal } from '../../helpers/refusal.ts';

test.after.each(() => mock.restoreAll());
test.after(P.close);

// The training rows of a fold are enough for the workers, and its test rows are not.
const [rows, columns] = [33_000, 101];
const prng = createPrng(1);
const cells = Float64Array.from({ length: rows * columns }, () => prng.uint32() % 200);
const y = Float64Array.from({ length: rows }, (_, i) => cells[i * columns + 1] + prng.uniform());
const toFlat = (data) => ({ data, shape: [data.length / columns, columns] });
const toRows = (data) =>
  upTo(data.length / columns).map((i) => Array.from(data.subarray(i * columns, (i + 1) * columns)));

function toSparse(data) {
  const [rowStart, index, value] = [[0], [], []];
  data.forEach((x, at) => {
    if (!(x < 100)) [index[index.length], value[value.length]] = [at % columns, x];
    if (at % columns === columns - 1) rowStart.push(index.length);
  });
  const typed = { rowStart: Int32Array.from(rowStart), index: Int32Array.from(index) };
  return { columns, ...typed, value: Float64Array.from(value) };
}

function watchGathering() {
  const { mock: spy } = mock.method(ActorHandle.prototype, 'runTask');
  return () => spy.calls.filter((call) => call.arguments[0].kind === 'gather').length;
}

const ridge = new P.Ridge({ threads: 3 });
const fitFolds = async (X, { labels = y, estimator = ridge, ...options } = {}) => {
  const all = { cv: 3, returnEstimator: true, ...options };
  const scores = await P.crossValidate(estimator, X, labels, all);
  return scores.estimator.map((model, fold) => [model.coef, model.intercept, scores[fold].r2]);
};
const asLists = { scoring: () => 0 };

const shifted = cells.map((x, at) => (at % columns === 7 ? x + 1e9 : x));
for (const [name, createMatrix] of Object.entries({
  'float32, unaligned': () =>
    toFlat(new Float32Array(1 + cells.length).map((_, i) => cells[i - 1]).subarray(1)),
  bytes: () => toFlat(Uint8Array.from(cells)),
  'float64 with an offset': () => toFlat(shifted),
  'a list of rows': () => toRows(cells),
  sparse: () => toSparse(cells),
})) {
  test(`workers copy the rows of each fold: ${name}`, async () => {
    const [X, countTasks] = [createMatrix(), watchGathering()];
    const selected = await fitFolds(X);
    assert.ok(countTasks() >= 3, `${countTasks()} tasks`);
    assert.equal(selected, await fitFolds(X, asLists));
  });
}

test("several workers share a search's final fit, whose rows the caller may overwrite at once", async () => {
  const [data, countTasks] = [cells.slice(), watchGathering()];
  const cv = [[upTo(200), [201, 202]]];
  const searching = P.gridSearch(ridge, { alpha: [1] }, toFlat(data), y, { cv });
  data.fill(NaN);
  const { bestEstimator } = await searching;
  assert.ok(countTasks() >= 2, `${countTasks()} tasks`);
  assert.equal(bestEstimator.coef, (await ridge.clone({ alpha: 1 }).fit(toFlat(cells), y)).coef);
});

for (const [name, toMatrix] of Object.entries({ dense: toFlat, sparse: toSparse })) {
  test(`an error names the invalid value (${name})`, async () => {
    const X = toMatrix(cells.with(cells.length - 5000, 1e39));
    const refuse = (options) => captureRefusal(() => fitFolds(X, { nJobs: 1, ...options }));
    assert.equal(await refuse({}), await refuse(asLists));
  });

  test(`missing labels, and folds that spill to disk (${name})`, async () => {
    const X = toMatrix(cells);
    const spilling = new P.Ridge({ threads: 1, memory: 8 * 2 ** 20, standardize: false });
    for (const options of [{ labels: y.with(9, NaN) }, { estimator: spilling }])
      assert.equal(await fitFolds(X, options), await fitFolds(X, { ...options, ...asLists }));
  });

  test(`a selection of a selection has the arrays of its rows (${name})`, () => {
    const select = (X, list) => runToCompletion(selectMatrixRows(X, Int32Array.from(list)));
    const part = select(select(toMatrix(cells.slice(0, 9 * columns)), [8, 2, 3, 5]), [3, 0]);
    const expected = [5, 8].flatMap((row) => [
      ...cells.subarray(row * columns, (row + 1) * columns),
    ]);
    assert.equal({ ...part }, toMatrix(Float64Array.from(expected)));
  });
}

test('a search in a cross-validation selects from its selections', async () => {
  const X = toFlat(cells.slice(0, 600 * columns));
  const options = {
    labels: y.slice(0, 600),
    estimator: new P.RidgeCV({ alphas: [1, 1e6], cv: 2 }),
  };
  assert.equal(await fitFolds(X, options), await fitFolds(X, { ...options, ...asLists }));
});

test("a user's splitter gets the list of rows, also as an inner option or as a candidate", async () => {
  const [X, seen] = [toRows(cells.slice(0, 600 * columns)), []];
  const cv = { split: (given) => (seen.push(Array.isArray(given)), [[upTo(200), [201, 202]]]) };
  await P.crossValScore(ridge, X, y.slice(0, 600), { cv });
  await P.crossValScore(new P.RidgeCV({ alphas: [1], cv }), X, y.slice(0, 600), { cv: 2 });
  await P.gridSearch(new P.RidgeCV({ alphas: [1] }), { cv: [cv] }, X, y.slice(0, 600), { cv: 2 });
  assert.equal(seen, Array(6).fill(true));
});

test.run();
