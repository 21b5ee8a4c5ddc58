// Each model stays within a memory limit and matches an unlimited
// run. See gigabytes.test.ts for larger data.
import * as assert from 'uvu/assert';
import { test } from 'uvu';
import { lastEvent, perpetuum, withFolder } from '../helpers/command.ts';
import { writeRatings, writeRows } from '../helpers/large-rows.ts';
import { longTest } from '../helpers/long.ts';

/** Few passes of each. */
const models = {
  kmeans: ['--max-iter', '2'],
  pca: ['--max-iter', '2'],
  nmf: ['--max-iter', '2'],
  'sparse-coding': ['--n-components', '8', '--max-iter', '1'],
  logistic: ['--max-iter', '10'],
  mlr: ['--max-iter', '8'],
  lasso: [],
  svm: ['--loss', 'squared_hinge'],
  boosting: ['--n-estimators', '2', '--early-stopping=auto'],
};

/** Megabytes: trees keep a byte for each column of each row. */
const chooseLimit = (model: string): number => (model === 'boosting' ? 1700 : 1000);

/** Models whose steps see rows in another order. */
const stepping = {
  dnn: ['--hidden-layer-sizes', '8', '--max-iter', '1'],
  svm: ['--lambda', '1e-5'],
};

type Done = { readonly modelHash: string; readonly objective: number; readonly memory: number };

async function train(model: string, path: string, options: readonly string[]): Promise<Done> {
  const ended = await perpetuum(['train', model, path, ...options, '--json']);
  assert.is(ended.code, 0, ended.err);
  const done = lastEvent(ended) as Omit<Done, 'memory'> & { readonly memoryBytesMax: number };
  return { ...done, memory: done.memoryBytesMax };
}

longTest(
  'larger than memory: 1.5 GB of rows within a limit give the model of a run without a limit',
  () =>
    withFolder(async (own) => {
      const path = writeRows(own, { rows: 3_000_000, each: 50, columns: 400 });
      for (const [model, options] of Object.entries(models)) {
        const free = await train(model, path, options);
        const limit = chooseLimit(model);
        const bound = await train(model, path, [...options, '--memory', `${limit}M`]);
        assert.is(bound.modelHash, free.modelHash, model);
        assert.ok(bound.memory < limit * 2 ** 20, `${model}: ${bound.memory} bytes`);
      }
      for (const [model, options] of Object.entries(stepping)) {
        const free = await train(model, path, options);
        const bound = await train(model, path, [...options, '--memory', '1G']);
        const ratio = bound.objective / free.objective;
        assert.ok(ratio < 1.05, `${model}: ${ratio} times the objective`);
        assert.ok(bound.memory < 2 ** 30, model);
      }
    }),
);

longTest(
  'larger than memory: 60 million ratings in 500 MB give the factors of a run without a limit',
  () =>
    withFolder(async (own) => {
      const path = writeRatings(own, { ratings: 60_000_000, users: 100_000, items: 20_000 });
      for (const options of [
        ['--max-iter', '2'],
        ['--solver', 'als', '--n-components', '16', '--max-iter', '2'],
      ]) {
        const free = await train('mf', path, options);
        const bound = await train('mf', path, [...options, '--memory', '500M']);
        assert.is(bound.modelHash, free.modelHash);
        const text = `${options.join(' ')}: ${bound.memory} bytes, and ${free.memory} without a limit`;
        assert.ok(bound.memory < 5e8 && bound.memory < free.memory / 2, text);
      }
    }),
);

test('a memory limit does not change the model if the data fits', () =>
  withFolder(async (own) => {
    const path = writeRatings(own, { ratings: 20_000, users: 500, items: 300 });
    const options = ['--threads', '1', '--max-iter', '2'];
    const free = await train('mf', path, options);
    assert.is(
      (await train('mf', path, [...options, '--memory', '500M'])).modelHash,
      free.modelHash,
    );
  }));

test.run();
