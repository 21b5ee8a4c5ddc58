// Fits that continue from a fitted or loaded model.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { close, KMeans, Kmeans, Lasso, Lda, load, Logistic, Mf, Mlr } from '../../../src/index.ts';
import type { AnyLabel, ClassificationModel, LassoModel } from '../../../src/index.ts';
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

test('a warm start warns of the options that it cannot change, unless they are the saved ones', async () => {
  const first = new KMeans({ ...options, nClusters: 3, standardize: false, nInit: 2 });
  const warmStart = await first.fit(rows);
  const update = (changes: object) =>
    captureWarnings(() => first.clone({ warmStart, ...changes }).fit(rows));
  assert.equal(await update({}), []);
  const warnings = await update({ standardize: true, nInit: 3 });
  assert.match(warnings.join(), /ignores .*standardize.* and .*nInit.* in a warm start/);
});

test('every estimator can warm-start from a model of its own type', async () => {
  type First = ClassificationModel<AnyLabel> | LassoModel;
  const fits = {
    old: (from: object) => new Logistic({ ...options, ...from }).fit(rows, 'old'),
    city: (from: object) => new Mlr({ ...options, ...from }).fit(rows, 'city'),
    spent: (from: object) => new Lasso(options).clone(from).fit(rows, 'spent'),
  };
  for (const [target, fit] of Object.entries<(from: object) => Promise<First>>(fits)) {
    const warmStart = await fit({});
    const [before, after] = [warmStart.summary, (await fit({ warmStart })).summary];
    assert.ok(after.passes <= before.passes, `${target}: ${after.passes} of ${before.passes}`);
    assert.ok(after.objective <= before.objective * (1 + 1e-4), target);
  }
  const clusters = await new Kmeans({ ...options, clusters: 3 }).fit(rows);
  const same = await new Kmeans({ ...options, clusters: 3, warmStart: clusters }).fit(rows);
  assert.is(same.summary.passes, 2);
  const texts = rows.map(({ city, old }) => `${city} ${old ? 'bridges stones' : 'markets prices'}`);
  const topics = await new Lda({ ...options, topics: 2, passes: 20 }).fit(texts);
  const more = await new Lda({ ...options, topics: 2, passes: 2, warmStart: topics }).fit(texts);
  assert.ok(more.summary.objective > topics.summary.objective - 0.1, 'two passes are enough');
  const ratings = rows.map(({ age, city }, i) => ({
    user: `u${i % 9}`,
    item: city,
    rating: age % 5,
  }));
  const factors = await new Mf({ ...options, rank: 2, solver: 'als' }).fit(ratings);
  const warm = new Mf({ ...options, rank: 2, solver: 'als', warmStart: factors });
  assert.ok((await warm.fit(ratings)).summary.passes <= factors.summary.passes);
});

test('warm start accepts a loaded model, and rejects mismatched models and columns', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'perpetuum-api-warm-'));
  try {
    await (await new Logistic(options).fit(rows, 'old')).save(folder);
    const warmStart = await load(folder);
    const { summary } = await new Logistic({ ...options, warmStart }).fit(rows, 'old');
    assert.ok(summary.passes < 6, `${summary.passes} passes`);
    const code = (fit: Promise<unknown>) =>
      fit.then(
        () => 'fitted',
        (error: { code: string; message: string }) => `${error.code} ${error.message}`,
      );
    const other = await code(new Mlr({ ...options, warmStart }).fit(rows, 'old'));
    assert.match(other, /ERR_CONFIG .*mlr can only continue from a mlr model, got logistic/);
    const fewer = rows.map(({ age, old }) => ({ age, old }));
    const columns = await code(new Logistic({ ...options, warmStart }).fit(fewer, 'old'));
    assert.match(columns, /ERR_DATA .*the model needs columns "income"/);
    const copy = { summary: {}, save: () => Promise.resolve() };
    const odd = await code(new Logistic({ ...options, warmStart: copy }).fit(rows, 'old'));
    assert.match(odd, /ERR_CONFIG warmStart must be a model returned by fit or load/);
  } finally {
    rmSync(folder, { recursive: true });
  }
});

test.after(close);
test.run();
