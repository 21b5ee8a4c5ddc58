// Searches with estimators, and pipelines that are searched and saved.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import {
  GradientBoostingClassifier,
  close,
  type ClassificationModel,
  crossValidate,
  gridSearch,
  halvingSearch,
  load,
  LogisticRegression,
  PCA,
  pipeline,
  PipelineModel,
  randomSearch,
  recallScore,
} from '../../../src/index.ts';
import { withFolder } from '../../helpers/command.ts';

const prng = createPrng(5);
// The label follows the column with the smallest variance, which is the last principal component.
const rows = Array.from({ length: 120 }, () => {
  const [wide, middle, narrow] = [30 * prng.uniform(), 10 * prng.uniform(), prng.uniform()];
  return { wide, middle, narrow, sick: narrow + prng.uniform() / 5 > 0.8 };
});
const threads = { threads: 1 };

test('random search uses the folds of crossValidate on any threads, and keeps integers whole', async () => {
  const trees = new GradientBoostingClassifier({ nEstimators: 5, earlyStopping: false });
  const space = { maxDepth: { min: 1, max: 4 }, learningRate: { min: 0.01, max: 1, log: true } };
  const options = { nIter: 3, cv: 3, scoring: 'logLoss' };
  const one = await randomSearch(trees, space, rows, 'sick', { ...options, threads: 1 });
  const two = await randomSearch(trees, space, rows, 'sick', { ...options, threads: 2 });
  assert.equal(two.cvResults, one.cvResults);
  assert.is(one.bestScore, Math.min(...one.cvResults.map(({ metrics }) => metrics['logLoss']!)));
  const last = one.cvResults.at(-1)!;
  assert.equal(last.folds, await crossValidate(trees.clone(last.params), rows, 'sick', { cv: 3 }));
  assert.equal(one.bestEstimator.params, {
    nEstimators: 5,
    earlyStopping: false,
    ...one.bestParams,
  });
});

test('search: more candidates do not read the rows more often', async () => {
  let reads = 0;
  const watched = rows.map((row) => ({
    ...row,
    get wide() {
      reads += 1;
      return row.wide;
    },
  }));
  const countReads = async (lambda: number[]) => {
    reads = 0;
    await gridSearch(new LogisticRegression({ standardize: true }), { lambda }, watched, 'sick', {
      cv: 2,
    });
    return reads;
  };
  assert.is(await countReads([1, 0.1, 0.01, 0.001]), await countReads([1]));
});

test('search: a custom scorer receives the labels and selects the winner', async () => {
  const model = new LogisticRegression({ ...threads, standardize: true, lambda: 0.1 });
  const found = await halvingSearch(model, { threshold: [0.9, 0.5, 0.01] }, rows, 'sick', {
    cv: 3,
    scoring: async (fitted, X, y) => {
      assert.equal(
        y,
        X.map(({ sick }) => sick),
      );
      return recallScore(y, await fitted.predict(X));
    },
  });
  assert.equal(
    [found.bestParams, found.scoring, found.bestScore],
    [{ threshold: 0.01 }, 'score', 1],
  );
  assert.is(found.cvResults[0]!.folds.length, 1);
});

const reduced = () =>
  pipeline(
    new PCA({ ...threads, nComponents: 1, standardize: false }),
    new LogisticRegression(threads),
  );

test('pipeline: a search varies both parts, and the step never sees the label column', async () => {
  const grid = { 'step.nComponents': [1, 3], 'model.lambda': [1e3, 1e-4] };
  const found = await gridSearch(reduced(), grid, rows, 'sick', { cv: 3 });
  assert.equal(found.bestParams, { 'step.nComponents': 3, 'model.lambda': 1e-4 });
  assert.equal((found.bestEstimator.step as unknown as { columns: string[] }).columns, [
    'wide',
    'middle',
    'narrow',
  ]);
  assert.throws(
    () => reduced().clone({ lambda: 1 } as never),
    /must begin with "step." or "model."/,
  );
});

test('search and pipeline read a stream once, with the same results as for an array', async () => {
  const stream = () => rows.values();
  const grid = { 'step.nComponents': [3] };
  const expected = await gridSearch(reduced(), grid, rows, 'sick', { cv: 2 });
  const found = await gridSearch(reduced(), grid, stream(), 'sick', { cv: 2 });
  assert.equal(found.cvResults, expected.cvResults);
  const model = await reduced().clone(found.bestParams).fit(stream(), 'sick');
  assert.equal(await model.score(stream()), await expected.bestEstimator.score(rows));
});

test('pipeline: validation rows are transformed for the final model', async () => {
  const trees = pipeline(
    new PCA({ ...threads, nComponents: 3 }),
    new GradientBoostingClassifier({ ...threads, nEstimators: 4 }),
  );
  const validation = rows.slice(80);
  const fitted = await trees.fit(rows.slice(0, 80), 'sick', { validation: validation.values() });
  const best = Math.min(
    ...(fitted.model as ClassificationModel<boolean>).history.validation.slice(1),
  );
  assert.ok(Math.abs(best - (await fitted.score(validation))['logLoss']!) < 1e-5);
});

test('pipeline: predicts the same after saving, even if nested or overwriting another', async () => {
  const nested = pipeline(new PCA({ ...threads, nComponents: 3 }), reduced());
  await withFolder(async (folder) => {
    const to = join(folder, 'saved');
    for (const estimator of [nested, reduced()]) {
      const model = await estimator.fit(rows, 'sick');
      await model.save(to);
      const loaded = await load(to, PipelineModel);
      assert.equal(await loaded.predictProba(rows), await model.predictProba(rows));
      assert.equal(await loaded.score(rows), await model.score(rows));
      assert.equal(loaded.classes, [false, true]);
      assert.is(loaded.params['step.nComponents'], estimator.params['step.nComponents']);
    }
    const model = await (await load(to, PipelineModel)).clone().fit(rows, 'sick');
    mkdirSync(join(folder, 'mine/model'), { recursive: true });
    assert.match(await model.save(join(folder, 'mine')).then(String, String), /must be empty/);
    writeFileSync(join(to, 'pipeline.json'), '{');
    assert.match(await load(to).then(String, String), /pipeline.json is corrupt/);
  });
});

test.after(close);
test('the signal of a search also cancels its final fit', async () => {
  const controller = new AbortController();
  let scored = 0;
  const scoring = () => {
    if (++scored === 2) controller.abort();
    return 1;
  };
  const options = { cv: 2, signal: controller.signal, scoring };
  const ending = await gridSearch(
    new LogisticRegression(threads),
    { lambda: [0.1] },
    rows,
    'sick',
    options,
  ).then(
    () => 'fitted',
    (error: unknown) => (error as { readonly code: string }).code,
  );
  assert.is(ending, 'ERR_ABORTED');
});

test.run();
