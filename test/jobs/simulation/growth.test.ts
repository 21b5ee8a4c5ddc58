// At a fixed share of the data, a host's messages, bytes and memory stay within test/helpers/growth-bounds.ts as the
// cluster grows. `npm run bench -- --only growth --jobs NAME --sources` shows where a count comes from. On a slow link, the
// sequential round trips stay within test/helpers/trip-bounds.ts.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { withFolder } from '../../helpers/command.ts';
import { withLimits } from '../../helpers/filled-model.ts';
import { findExcessGrowth } from '../../helpers/growth-bounds.ts';
import { growthJobs, measureGrowthJob } from '../../helpers/growth-jobs.ts';
import { measureTableExchange } from '../../helpers/growth-tables.ts';
import { measureHostTraffic, type HostCounts } from '../../helpers/host-traffic.ts';
import { writeRatings } from '../../helpers/large-rows.ts';
import { all, longTest, some } from '../../helpers/long.ts';
import { models } from '../../helpers/registry.ts';
import { parseTrainJob } from '../../helpers/resumed.ts';
import { findExcessTrips } from '../../helpers/trip-bounds.ts';

const quickJobs = ['loader', 'fm', 'logistic-sparse', 'kmeans'];
const wholeModels = ['neighbours', 'dbscan', 'hdbscan', 'neighbour-search', 'umap'];
/** These also run on 256 hosts, which takes about a minute each. */
const largeJobs = ['boosting', 'logistic'];

test('growth: every model whose hosts train together has a job', () => {
  const covered = Object.values(growthJobs).map((line) => line.split(' ')[0]);
  const others = models.map(({ name }) => name).filter((name) => !covered.includes(name));
  assert.equal(others, wholeModels);
});

for (const job of Object.keys(growthJobs)) {
  const sizes = all ? [4, 16, 64, ...(largeJobs.includes(job) ? [256] : [])] : [4, 16];
  const define = quickJobs.includes(job) ? test : longTest;
  define(`growth: ${job} stays within its bounds (${sizes.join(', ')} hosts)`, async () => {
    let before: HostCounts | undefined;
    for (const hosts of sizes) {
      const { counts, results } = await measureGrowthJob(job, { hosts });
      assert.ok(counts.messagesPerClock > 0, 'the hosts train together');
      assert.is(results.at(-1)?.modelHash, results[0]!.modelHash);
      assert.equal(results.at(-1)?.clusters, results[0]!.clusters);
      assert.is(new Set(counts.copyHashes).size, 1, 'any host can write a part of the model');
      if (before) assert.equal(findExcessGrowth(job, before, counts), []);
      before = counts;
    }
  });
}

const delay = { roundTripMs: 50 };

for (const job of Object.keys(growthJobs)) {
  const sizes = all ? [2, 16, 64] : ['boosting', 'logistic', 'fm'].includes(job) ? [2, 16] : [2];
  test(`growth: ${job} waits for a slow link no more often than it did (${sizes.join(', ')} hosts)`, async () => {
    for (const hosts of sizes) {
      const { counts } = await measureGrowthJob(job, {
        hosts,
        delay,
        rows: job === 'kmeans' ? 64 : 32,
      });
      assert.ok(counts.tripsPerClock > 0, 'the hosts train together');
      assert.equal(findExcessTrips(job, counts), []);
    }
  });
}

/** Options that take a schedule along other paths. */
const variants = [
  'logistic --l1-ratio 1 --standardize',
  'boosting --early-stopping --eval-metric accuracy --subsample 0.7',
  'logistic --lambda 1e-6 --max-iter 9 --class-weight balanced',
  'logistic-sparse --l1-ratio 1',
  'mlr --no-fit-intercept',
  'svm --loss hinge',
  'svm --loss squared_hinge',
  'svr --loss epsilon_insensitive',
  'lasso --alpha 0.001',
  'elastic-net --loss huber',
  'boosting --max-depth 8 --colsample-bytree 0.5 --min-samples-leaf 3',
  'loader-categories --n-estimators 3',
  'random-forest --n-estimators 8',
  'kmeans --n-clusters 5 --init k-means++ --n-init 2',
  'kmeans --n-clusters 5 --init random --batch-size 16',
  'gaussian-mixture --covariance-type diag --n-init 2',
  'nmf --beta-loss kullback-leibler --n-components 3',
  'nmf --init random --n-components 3',
  'sparse-coding --n-components 3 --batch-size 30',
  'pca --whiten',
  'truncated-svd',
  'dml --n-components 2 --pairs 200',
  'naive-bayes',
  'isolation-forest',
  'kmeans --n-clusters 5',
  'mf --n-components 8',
  'mf-als --n-components 4',
  'mf-als --solver ccd --n-components 8',
  'mf-als --implicit --n-components 4',
  'medlda --n-components 4',
  'lda --n-components 4 --optimize-interval 1',
];

for (const line of some(variants, 3)) {
  test(`growth: with a scheduler on every host, all have the model of a single one: ${line}`, async () => {
    const [job = '', ...words] = line.split(' ');
    const setup = { hosts: 3, workers: 2, rows: 64, options: words.join(' ') };
    const { results, counts } = await measureGrowthJob(job, { ...setup, delay });
    const single = await measureGrowthJob(job, setup);
    assert.is(results[0]!.modelHash, single.results[0]!.modelHash);
    assert.equal(counts.copyHashes, single.counts.copyHashes);
  });
}

test('growth: the link changes how boosting exchanges its histograms, but not its trees', async () => {
  const setup = { hosts: 3, workers: 2, options: '--max-depth 6' };
  const [fast, slow] = [
    await measureGrowthJob('boosting', { ...setup, delay: { roundTripMs: 0.5 } }),
    await measureGrowthJob('boosting', { ...setup, delay: { roundTripMs: 200 } }),
  ];
  assert.is(slow.results[0]!.modelHash, fast.results[0]!.modelHash);
  assert.ok(slow.counts.tripsPerClock < 0.7 * fast.counts.tripsPerClock);
});

for (const [define, shards, traffic] of [
  [test, 'a small part of a payload', { tableMiB: 4, stride: 1 }],
  [test, 'above a payload, with few changed rows', { tableMiB: 72, stride: 64 }],
  [longTest, 'above a payload only on 16 hosts', { tableMiB: 20, stride: 1 }],
  [longTest, 'above a payload', { tableMiB: 72, stride: 1 }],
] as const) {
  define(
    `growth: a table stays within the bounds if its shards are ${shards} (16, 64 hosts)`,
    async () => {
      const few = await measureTableExchange(16, traffic);
      assert.ok(few.messagesPerClock > 0);
      assert.equal(findExcessGrowth('table', few, await measureTableExchange(64, traffic)), []);
    },
  );
}

for (const hosts of all ? [4, 16, 64] : [4]) {
  test(`growth: more workers add no messages to a clock (${hosts} hosts)`, async () => {
    const count = async (workers: number) =>
      (await measureGrowthJob('boosting', { hosts, workers })).counts.messagesPerClock;
    assert.is(await count(4), await count(1));
  });
}

longTest(
  'growth: a held-out row costs its host the same bytes on four times the hosts',
  async () => {
    const measure = async (hosts: number, rows: number) =>
      Math.max(
        ...(await measureGrowthJob('holdout', { hosts, rows })).counts.sum('bytes', 'evaluate'),
      );
    const measureAdded = async (hosts: number) =>
      (await measure(hosts, 4096)) - (await measure(hosts, 256));
    const [few, many] = [await measureAdded(4), await measureAdded(16)];
    // A host keeps 1 / hosts of what it exchanges, and many hosts relay short messages. Gathering would cost five times as much.
    assert.ok(many <= 2 * few, `${few} and ${many} bytes`);
  },
);

longTest('growth: no host gathers a model that is saved in parts', async () => {
  const options = '--n-components 127 --cache-rows 1000 --batch-size 256';
  const { counts } = await withLimits({ partBytes: 2 ** 20 }, () =>
    measureGrowthJob('fm', { hosts: 16, rows: 64, options }),
  );
  // Of 16 MiB, only the blocks that two hosts share are sent.
  const bytes = Math.max(...counts.sum('bytes', 'save'));
  assert.ok(bytes < 2 ** 20, `${bytes}`);
});

test('growth: each host expands, hashes and writes only its share of a replicated model in parts', async () => {
  const [hosts, modelBytes] = [4, 2 ** 25];
  const measure = (components: number) => {
    const options = `--n-components ${components} --min-factor-count 32`;
    return withLimits({ partBytes: modelBytes / 2 }, () =>
      measureGrowthJob('fm', { hosts, rows: 64, options }),
    );
  };
  const [small, { counts, card }] = [await measure(1), await measure(255)];
  assert.is(card!.modelHash, counts.copyHashes[0]);
  assert.is(card!.parts?.length, hosts);
  // Shares end with whole blocks of 256 KiB.
  for (const { bytes } of card!.parts!) assert.ok(bytes < modelBytes / hosts + 2 ** 19, `${bytes}`);
  assert.ok(Math.max(...counts.sum('bytes', 'save')) < 2 ** 16, 'no rows are sent');
  const addedBytes = counts.arenaBytes.save[1]! - small.counts.arenaBytes.save[1]!;
  assert.ok(addedBytes < modelBytes / 2, `${addedBytes}`);
});

test('models that need all rows on each host: any host can write a part', () =>
  withFolder(async (folder) => {
    const path = join(folder, 'rows.csv');
    const lines = upTo(300).map((i) => `${(i * 7) % 31},${(i * 11) % 37},${i % 2}\n`);
    writeFileSync(path, `x,y,label\n${lines.join('')}`);
    for (const model of wholeModels) {
      const job = parseTrainJob(`${model} ${path} --partitions 3`);
      const { copyHashes } = (await measureHostTraffic(job, { hosts: 3 })).counts;
      assert.is(new Set(copyHashes).size, 1, model);
    }
  }));

test('mf on more hosts than its data has blocks: every host takes part in the rotation', () =>
  withFolder(async (folder) => {
    const path = writeRatings(folder, { ratings: 8000, users: 200, items: 800 });
    const job = parseTrainJob(`mf ${path} --solver sgd --n-components 64 --max-iter 6`);
    const bytes = (await measureHostTraffic(job, { hosts: 11 })).counts.sum('bytes');
    assert.ok(Math.min(...bytes) > sumBy(bytes) / 11 / 2, bytes.join(' '));
  }));

test.run();
