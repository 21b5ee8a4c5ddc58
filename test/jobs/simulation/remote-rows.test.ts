// A host allocates nothing for the rows of other hosts. At its small shares, growth.test.ts cannot tell a few bytes for
// each row from the fixed costs of a host.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { growthJobs, measureBytesPerRemoteRow } from '../../helpers/growth-jobs.ts';
import { longTest } from '../../helpers/long.ts';

const quickJobs = ['logistic', 'lasso', 'nmf', 'sparse-coding'];

/** Bytes for each remote row, a little above today's counts. All but the first four reach a maximum on larger data. */
const exceptions: readonly (readonly [jobs: string, bytes: number, reason: string])[] = [
  ['dml', Infinity, 'every host has all rows'],
  ['extra-trees', 160, 'every host gathers the binned rows'],
  ['decision-tree', 160 + 4 * 64, 'every host also gathers the exact values of 64 columns'],
  [
    'random-forest',
    160 + 90,
    'trees draw from all rows, and keep the copies that this test makes together',
  ],
  ['boosting', 160, 'bins are cut from a sample of all rows'],
  ['logistic-sparse', 1250, 'a local run has up to 64 partitions, by the entries of all hosts'],
  [
    'kmeans gaussian-mixture',
    130,
    'the partitions, each with its sums, follow the rows of all hosts',
  ],
  ['truncated-svd', 475, 'with far fewer rows than columns, the basis is over the rows'],
  ['fm mf-als', 120, 'layout and messages follow the uses of each feature'],
  ['medlda', 170, 'the word table is sized by all of the text'],
];

for (const job of Object.keys(growthJobs)) {
  const [, max = 1] = exceptions.find(([jobs]) => jobs.split(' ').includes(job)) ?? [];
  const define = quickJobs.includes(job) ? test : longTest;
  define(`growth: ${job} allocates no memory for the rows of other hosts`, async () => {
    const bytes = await measureBytesPerRemoteRow(job);
    assert.ok(bytes < max, `${bytes} bytes for each`);
  });
}

test.run();
