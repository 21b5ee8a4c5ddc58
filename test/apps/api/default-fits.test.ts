// With its defaults, every supervised estimator converges on awkward tables, and is no worse than a constant.
// Factorizations get the passes that they need.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import * as library from '../../../src/index.ts';
import { awkwardKinds, drawAwkwardTable } from '../../helpers/awkward-tables.ts';
import { all } from '../../helpers/long.ts';

test.after(() => library.close());

const names = Object.keys(library).filter((name) =>
  /^((Logistic|Linear)Regression|Ridge|Lasso|ElasticNet|LinearSV[CR]|SVC|(Gaussian|Bernoulli)NB|(Poisson|Gamma|Tweedie)Regressor|(GradientBoosting|RandomForest|ExtraTrees|DecisionTree|KNeighbors|FM|MLP)(Classifier|Regressor))$/.test(
    name,
  ),
);

const listTasks = (name: string) =>
  /Class|SVC|NB|Logi/.test(name)
    ? ['binary', 'multiclass']
    : [/Poisson|Gamma/.test(name) ? 'positive' : 'number'];

for (const [index, name] of names.entries()) {
  const cases = awkwardKinds
    .flatMap((kind) =>
      listTasks(name).flatMap((task) => [true, false].map((isTable) => ({ kind, task, isTable }))),
    )
    // Heavy tails are far from a normal distribution, and the warning says so about the data.
    .filter(({ kind }) => !(name === 'GaussianNB' && kind === 'heavy tails'))
    .filter((_, i) => all || name === 'LinearSVR' || (i + index) % 9 === 0);
  test(`${name}: a default fit converges, and does not lose to a constant`, async () => {
    for (const { kind, task, isTable } of cases) {
      const { X, [task]: y } = drawAwkwardTable(kind, 1);
      const rows = isTable
        ? X.map((x) => Object.fromEntries(x.map((value, j) => [`x${j}`, value])))
        : X;
      const model = await new library[name]({ threads: 1 }).fit(rows, y);
      const place = `${kind}, ${task}, ${isTable ? 'table' : 'matrix'}`;
      assert.not.match(
        String(model.summary.notes),
        /did not converge|worse than a constant/,
        place,
      );
      if (name !== 'LinearSVR') continue;
      // A converged solver is not compared with a constant, although this one may regularize its intercept.
      const [predicted, median] = [
        await model.predict(rows),
        y.toSorted((a, b) => a - b)[y.length >> 1],
      ];
      const sumErrors = (predict: (i: number) => number) =>
        sumBy([...y.keys()], (i) => Math.abs(y[i] - predict(i)));
      assert.ok(sumErrors((i) => predicted[i]) <= 1.02 * sumErrors(() => median), place);
    }
  });
}

function drawUniform(rows: number, columns: number, max: number) {
  const prng = createPrng(140);
  return upTo(rows).map(() => upTo(columns).map(() => max * prng.uniform()));
}

for (const [name, options, X, maxIter] of [
  ['NMF', { betaLoss: 'kullback-leibler' }, drawAwkwardTable('pure noise', 1).X, 500],
  ['DictionaryLearning', { alpha: 1 }, drawUniform(60, 30, 100), 50],
] as const) {
  test(`${name}: a slow default fit converges, and an explicit limit is reported`, async () => {
    const rows = X.map((row) => row.map(Math.abs));
    const fit = async (limits = {}) =>
      (await new library[name]({ threads: 1, ...options, ...limits }).fit(rows)).summary;
    const [whole, limited] = [await fit(), await fit({ maxIter })];
    assert.equal([whole.converged, limited.converged], [true, false]);
    assert.ok(whole.objective < limited.objective);
  });
}

test('an explicit tolerance that float32 cannot meet is reported', async () => {
  const { X, number: y } = drawAwkwardTable('separable', 1);
  const { summary } = await new library.LinearSVR({ tol: 1e-12, threads: 1 }).fit(X, y);
  assert.is(summary.converged, false);
});

test('GaussianNB says what to do about heavy tails', async () => {
  const { X, binary } = drawAwkwardTable('heavy tails', 1);
  const { summary } = await new library.GaussianNB({ threads: 1 }).fit(X, binary);
  assert.match(String(summary.notes), /worse than a constant.*logarithm/);
});

test.run();
