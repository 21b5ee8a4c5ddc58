// Fits at the limits of their solvers: collinear columns, exact fits, empty clusters and too few iterations.
import { once } from 'node:events';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createRandom } from '../../../bench/quality/random.ts';
import {
  close,
  ElasticNetCV,
  GammaRegressor,
  KMeans,
  LinearRegression,
  LogisticRegression,
  PoissonRegressor,
} from '../../../src/index.ts';

test.after(() => close());

const threads = 1;
const { normal } = createRandom(6, 0);

test('least squares splits an effect between columns that differ only by an offset and its rounding', async () => {
  for (const offset of [30, 200, 1000, 10_000]) {
    const X = upTo(100)
      .map(() => normal())
      .map((x) => [x + offset, normal(), x]);
    const { coef } = await new LinearRegression({ threads }).fit(
      X,
      X.map((x) => 2 * x[2]! + 0.1 * normal()),
    );
    [1, 0, 1].forEach((expected, j) =>
      assert.ok(Math.abs(coef[j]! - expected) < 0.05, `${offset}: ${coef.join()}`),
    );
  }
});

test('a generalized linear model of a constant target stops at once', async () => {
  const X = upTo(80).map((i) => [Math.sin(i), i % 7]);
  for (const Type of [PoissonRegressor, GammaRegressor]) {
    for (const constant of [0.1, 3, 7, 1000]) {
      const y = X.map(() => constant);
      const { nIter } = await new Type({ threads, alpha: 0.05, maxIter: 50 }).fit(X, y);
      assert.ok(nIter < 5, `${Type.name}, ${constant}: ${nIter} iterations`);
    }
  }
});

test('the folds of a weighted, constant target converge, though its mean is rounded', async () => {
  const X = upTo(120).map(() => upTo(4).map(normal));
  const y = X.map(() => 3);
  for (const randomState of upTo(12)) {
    const sampleWeight = X.map((_, i) => 1 + ((i * (randomState + 2)) % 7));
    const estimator = new ElasticNetCV({ threads, cv: 3, maxIter: 3, randomState });
    const { summary, coef } = await estimator.fit(X, y, { sampleWeight });
    assert.equal([summary.converged, coef], [true, [0, 0, 0, 0]], `seed ${randomState}`);
  }
});

test('least squares still separates columns that differ by more than their rounding', async () => {
  const X = upTo(100)
    .map(() => 100 + normal())
    .map((x) => [x, x + 0.001 * normal()]);
  const { coef } = await new LinearRegression({ threads }).fit(
    X,
    X.map(([a, b]) => 1000 * (b! - a!)),
  );
  assert.ok(Math.abs(coef[1]! - 1000) < 5, coef.join());
});

test('a saturated GLM converges', async () => {
  for (const Regressor of [PoissonRegressor, GammaRegressor]) {
    const y = [3, 41, 17];
    const model = await new Regressor({ threads, alpha: 0 }).fit(
      [
        [0, 0],
        [0, 1],
        [1, 0],
      ],
      y,
    );
    assert.ok(model.summary.converged && model.nIter < 20);
    assert.ok(Math.abs(model.coef[1]! - Math.log(41 / 3)) < 1e-4);
  }
});

test('a fit that has not converged warns, and says what to do', async () => {
  const X = upTo(100).map(() => [normal(), normal()]);
  const warned = once(process, 'warning');
  const { summary } = await new LogisticRegression({ threads, maxIter: 1 }).fit(
    X,
    X.map(([a]) => a! > 0),
  );
  const [{ code, message }] = await warned;
  assert.is(code, 'NOT_CONVERGED');
  assert.match(message, /increase maxIter/);
  assert.equal(summary.notes, [message]);
});

test('each iteration of k-means moves the centers, and the inertia is theirs', async () => {
  const model = await new KMeans({ threads, init: [[0], [9]], maxIter: 1 }).fit([
    [2],
    [4],
    [20],
    [22],
  ]);
  assert.equal([model.clusterCenters.map(([x]) => x), model.inertia, model.nIter], [[3, 21], 4, 1]);
});

test('k-means moves empty clusters to distant rows, as long as there are any', async () => {
  const X = upTo(200).map((i) => [100 * (i % 4) + normal()]);
  const init = [[0], [-500], [-600], [-700]];
  for (const batchSize of [0, 50])
    assert.is(new Set((await new KMeans({ threads, init, batchSize }).fit(X)).labels).size, 4);
  const twoPoints = await new KMeans({ threads, init }).fit(upTo(50).map((i) => [0.1 + (i % 2)]));
  assert.ok(twoPoints.nIter < 10 && twoPoints.inertia < 1e-9);
});

test.run();
