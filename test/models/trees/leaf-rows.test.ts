// --min-samples-leaf counts rows: in boosting whatever their Hessians and weights, and in forests whatever their class weights.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { countOccurrences, upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import * as library from '../../../src/index.ts';

const common = { threads: 1, learningRate: 1, minChildWeight: 1e-9, colsampleBytree: 1 };

/** The sizes of the groups of rows whose scores the last tree has changed by the same amount. */
async function countLeafRows(score, nEstimators) {
  const [before, after] = [await score(nEstimators - 1), await score(nEstimators)];
  const steps = after.map((value, i) => value - before[i]).toSorted((a, b) => a - b);
  const starts = upTo(steps.length).filter((i) => i === 0 || steps[i] - steps[i - 1] > 1e-5);
  return starts.map((start, i) => (starts[i + 1] ?? steps.length) - start);
}

const prng = createPrng(5, 1);
const X = upTo(3000).map(() => [prng.uniform(), prng.uniform(), prng.below(6)]);
// Most rows are easy, so their Hessians soon differ by orders of magnitude.
const signal = X.map(([a, b, c]) => 12 * (a - 0.5) + Math.sin(9 * b) + (c % 2) + prng.uniform());
const sampleWeight = X.map(() => 0.1 + 20 * prng.uniform() ** 8);

const classify = (labels, call) => async (options) => {
  const estimator = new library.HistGradientBoostingClassifier({ ...common, ...options });
  const margins = await (await estimator.fit(X, labels, call)).decisionFunction(X);
  return margins.map((row) => row[0] ?? row);
};
const isPositive = signal.map((value) => Number(value > 1));

const cases = {
  'two classes': classify(isPositive),
  'two classes with weights': classify(isPositive, { sampleWeight }),
  'three classes': classify(signal.map((value) => Number(value > -1) + Number(value > 3))),
  counts: async (options) => {
    const estimator = new library.XGBRegressor({ ...common, ...options, loss: 'poisson' });
    const model = await estimator.fit(
      X,
      signal.map((value) => Math.floor(Math.exp(value / 2))),
    );
    return (await model.predict(X)).map(Math.log);
  },
};

for (const [name, score] of Object.entries(cases)) {
  test(`minSamplesLeaf: no leaf has fewer rows, and some have little more (${name})`, async () => {
    const findSmallest = async (minSamplesLeaf) => {
      const sizes = await countLeafRows(
        (nEstimators) => score({ nEstimators, minSamplesLeaf, maxDepth: 6 }),
        5,
      );
      return Math.min(...sizes);
    };
    assert.ok((await findSmallest(1)) < 10);
    for (const min of [10, 37]) {
      const smallest = await findSmallest(min);
      assert.ok(smallest >= min && smallest < 1.5 * min, `${smallest} rows for ${min}`);
    }
  });
}

test('minSamplesLeaf: class weights change neither the least rows of a leaf, nor which are allowed', async () => {
  const y = signal.map((value) => Number(value > 4) + Number(value > 6 && value < 6.5));
  const withGaps = X.map((row, i) => row.with(0, i % 9 === 0 ? NaN : row[0]!));
  const kept = X.map((row) => row.flatMap((x, j) => (x > 0.6 ? [[20 * j, x] as const] : [])));
  const sparse = {
    columns: 60,
    rowStart: [0],
    index: kept.flat().map(([j]) => j),
    value: kept.flat().map(([, x]) => x),
  };
  for (const row of kept) sparse.rowStart.push(sparse.rowStart.at(-1) + row.length);
  for (const classWeight of ['balanced', { 0: 0.01, 1: 7, 2: 300 }] as const)
    for (const rows of [X, withGaps, sparse])
      for (const splitter of ['best', 'random'] as const) {
        const options = { minSamplesLeaf: 20, classWeight, splitter, threads: 1 };
        const leaves = await (
          await new library.DecisionTreeClassifier(options).fit(rows, y)
        ).apply(rows);
        const smallest = Math.min(...countOccurrences(leaves).values());
        assert.ok(smallest >= 20 && smallest <= (splitter === 'best' ? 20 : 30), `${smallest}`);
      }
});

test('minSamplesLeaf: a split of exactly that many rows is taken, on any number of threads', async () => {
  // 2,048 rows on one side wrap the count around to 0.
  const rows = upTo(2048 + 30).map((i) => [Number(i < 30)]);
  const countValues = async (minSamplesLeaf, threads) => {
    const estimator = new library.XGBClassifier({
      nEstimators: 1,
      minChildWeight: 1e-9,
      minSamplesLeaf,
      threads,
    });
    return new Set(await (await estimator.fit(rows, rows.flat())).decisionFunction(rows)).size;
  };
  for (const threads of [1, 2])
    assert.equal([await countValues(30, threads), await countValues(31, threads)], [2, 1]);
});

test.after(library.close);
test.run();
