// Fits that continue from a fitted or loaded model.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  close,
  GaussianMixture,
  KMeans,
  Lasso,
  LatentDirichletAllocation,
  load,
  LinearSVC,
  LogisticRegression,
  MatrixFactorization,
} from '../../../src/index.ts';
import type { AnyLabel, ClassificationModel, RegressionModel } from '../../../src/index.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { captureWarnings } from '../../helpers/warnings.ts';

const prng = createPrng(4);
const rows = Array.from({ length: 300 }, () => {
  const [age, income] = [20 + prng.below(50), prng.below(1000) / 10];
  const old = age + income / 5 + prng.below(20) > 60;
  return {
    age,
    income,
    city: ['Oslo', 'Paris', 'Rome'][prng.below(3)]!,
    old,
    spent: income / 3 + age,
  };
});
const options = { threads: 2 };

test('a warm start obeys a new scaling, keeps the saved one otherwise, and says why it ignores init', async () => {
  const X = rows.map(({ age, income }) => [age, 100 * income]);
  const kmeans = (given: object) => new KMeans({ ...options, nClusters: 3, ...given }).fit(X);
  const [plain, scaled] = [await kmeans({}), await kmeans({ standardize: true })];
  const changed = await kmeans({ warmStart: plain, standardize: true });
  const kept = await kmeans({ warmStart: changed });
  for (const { summary } of [changed, kept])
    assert.ok(summary.objective < 2 * scaled.summary.objective, `${summary.objective}`);
  assert.is(kept.summary.settings!.options['standardize']!.value, true);
  const warnings = await captureWarnings(() => kmeans({ warmStart: plain, init: 'random' }));
  assert.match(
    warnings.join(),
    /ignores .*init.* in a warm start, because it begins with the saved/,
  );
});

test('further initializations replace the saved clusters only if they are better', async () => {
  const X = rows.map((_, i) => [100 * (i % 3) + (i % 7), i % 5]);
  const far = X.map(([x, y]) => [10 * x! + 1000, y!]);
  const fits = [
    (given: object) => new KMeans({ ...options, nClusters: 3, ...given }),
    (given: object) => new GaussianMixture({ ...options, nComponents: 3, ...given }),
  ];
  for (const create of fits) {
    const good = await create({}).fit(X);
    const same = await create({ warmStart: good, nInit: 5 }).fit(X);
    assert.equal(await same.predict(X), await good.predict(X));
    const warmStart = await create({}).fit(far);
    const stuck = await create({ warmStart }).fit(X);
    const { summary } = await create({ warmStart, nInit: 3 }).fit(X);
    assert.ok(summary.objective < stuck.summary.objective);
    assert.match(summary.notes.join(), 'their numbers have changed');
    // The same options in every update, as in `partialFit`, keep the clusters.
    const first = await create({ nInit: 3 }).fit(far);
    const repeated = await create({ warmStart: first, nInit: 3 }).fit(X);
    assert.equal(
      await repeated.predict(X),
      await (await create({ warmStart: first }).fit(X)).predict(X),
    );
  }
});

test('every estimator can warm-start from a model of its own type', async () => {
  type First = ClassificationModel<AnyLabel> | RegressionModel;
  const fits = {
    old: (from: object) => new LogisticRegression({ ...options, ...from }).fit(rows, 'old'),
    city: (from: object) => new LogisticRegression({ ...options, ...from }).fit(rows, 'city'),
    spent: (from: object) => new Lasso(options).clone(from).fit(rows, 'spent'),
  };
  for (const [target, fit] of Object.entries<(from: object) => Promise<First>>(fits)) {
    const warmStart = await fit({});
    const [before, after] = [warmStart.summary, (await fit({ warmStart })).summary];
    assert.ok(after.nIter <= before.nIter, `${target}: ${after.nIter} of ${before.nIter}`);
    assert.ok(after.objective <= before.objective * (1 + 1e-4), target);
  }
  const clusters = await new KMeans({ ...options, nClusters: 3 }).fit(rows);
  const same = await new KMeans({ ...options, nClusters: 3, warmStart: clusters }).fit(rows);
  assert.is(same.summary.nIter, 2);
  const texts = rows.map(({ city, old }) => `${city} ${old ? 'bridges stones' : 'markets prices'}`);
  const topics = await new LatentDirichletAllocation({
    ...options,
    nComponents: 2,
    maxIter: 20,
  }).fit(texts);
  const more = await new LatentDirichletAllocation({
    ...options,
    nComponents: 2,
    maxIter: 2,
    warmStart: topics,
  }).fit(texts);
  assert.ok(more.summary.objective > topics.summary.objective - 0.1, 'two passes are enough');
  const ratings = rows.map(({ age, city }, i) => ({
    user: `u${i % 9}`,
    item: city,
    rating: age % 5,
  }));
  const factors = await new MatrixFactorization({ ...options, nComponents: 2, solver: 'als' }).fit(
    ratings,
  );
  const warm = new MatrixFactorization({
    ...options,
    nComponents: 2,
    solver: 'als',
    warmStart: factors,
  });
  assert.ok((await warm.fit(ratings)).summary.nIter <= factors.summary.nIter);
});

test('warm start accepts a loaded model, and rejects mismatched models and columns', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'perpetuum-api-warm-'));
  try {
    await (await new LogisticRegression(options).fit(rows, 'old')).save(folder);
    const warmStart = await load(folder);
    const { summary } = await new LogisticRegression({ ...options, warmStart }).fit(rows, 'old');
    assert.ok(summary.nIter < 6, `${summary.nIter} passes`);
    const code = (fit: Promise<unknown>) =>
      fit.then(
        () => 'fitted',
        (error: { code: string; message: string }) => `${error.code} ${error.message}`,
      );
    const other = await code(new LinearSVC({ ...options, warmStart }).fit(rows, 'old'));
    assert.match(other, /ERR_CONFIG .*svm can only continue from an? svm model, got logistic/);
    const fewer = rows.map(({ age, old }) => ({ age, old }));
    const columns = await code(new LogisticRegression({ ...options, warmStart }).fit(fewer, 'old'));
    assert.match(columns, /ERR_DATA .*the model needs columns "income"/);
    const copy = { summary: {}, save: () => Promise.resolve() };
    const odd = await code(
      new LogisticRegression({ ...options, warmStart: copy }).fit(rows, 'old'),
    );
    assert.match(odd, /ERR_CONFIG warmStart must be a model returned by fit or load/);
  } finally {
    rmSync(folder, { recursive: true });
  }
});

test.after(close);
test.run();
