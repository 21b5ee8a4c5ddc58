// The number of threads by default: short steps run on one thread, and the model is the same.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { TrainJob } from '../../src/jobs/job.ts';
import { trainJob } from '../../src/jobs/train/train.ts';
import { exampleData } from '../helpers/models.ts';
import { a9aJob } from '../helpers/simulate.ts';

const hooks = { signal: new AbortController().signal, onEvent: () => undefined };
const digits = { data: [exampleData('digits.csv.gz')], maxIter: 2 };

for (const [model, options] of [
  ['mlr', { solver: 'batch' }],
  ['kmeans', {}],
  ['dnn', {}],
] as const) {
  test(`${model} defaults to one thread on small data, with a bit-identical model`, async () => {
    const train = (more: Partial<TrainJob>) =>
      trainJob(a9aJob({ ...digits, model, options, threads: 2, ...more }), hooks);
    const [all, byWork] = [await train({}), await train({ byWork: true })];
    assert.equal([all.threads, byWork.threads], [2, 1]);
    assert.is(byWork.modelHash, all.modelHash);
    // On few rows a network is slower on two threads, even if the user has asked for two.
    assert.is((await train({ byWork: false })).threads, model === 'dnn' ? 1 : 2);
  });
}

test.run();
