// At a fixed share of the data, a host's messages, bytes and memory stay within test/helpers/growth-bounds.ts as the
// cluster grows. `npm run bench -- --only growth --jobs NAME --sources` shows where a count comes from.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/base/limits.ts';
import { sumBy } from '../../../src/base/lists.ts';
import { withFolder } from '../../helpers/command.ts';
import { findExcessGrowth } from '../../helpers/growth-bounds.ts';
import { growthJobs, measureGrowthJob, partsPerHost } from '../../helpers/growth-jobs.ts';
import { measureHostTraffic, type HostCounts } from '../../helpers/host-traffic.ts';
import { writeRatings } from '../../helpers/large-rows.ts';
import { all, longTest } from '../../helpers/long.ts';
import { models } from '../../helpers/registry.ts';
import { parseTrainJob } from '../../helpers/resumed.ts';

const quickJobs = ['loader', 'fm', 'logistic-sparse', 'kmeans'];
/** These also run on 256 hosts, which takes about a minute each. */
const largeJobs = ['boosting', 'logistic'];

test('growth: every model whose hosts train together has a job', () => {
  const covered = Object.values(growthJobs).map((line) => line.split(' ')[0]);
  const others = models.map(({ name }) => name).filter((name) => !covered.includes(name));
  assert.equal(others, ['neighbours', 'dbscan', 'neighbour-search']);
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
      if (before) assert.equal(findExcessGrowth(job, before, counts), []);
      before = counts;
    }
  });
}

for (const hosts of all ? [4, 16, 64] : [4]) {
  test(`growth: more workers add no messages to a clock (${hosts} hosts)`, async () => {
    const count = async (workers: number) =>
      (await measureGrowthJob('boosting', { hosts, workers })).counts.messagesPerClock;
    assert.is(await count(4), await count(1));
  });
}

for (const job of ['loader', 'loader-strings']) {
  longTest(
    `growth: ten times the hosts add at most 5 kB for each file to the loader's heap (${job})`,
    async () => {
      const measure = async (hosts: number) =>
        (await measureGrowthJob(job, { hosts, heapPhases: ['load'] })).counts.heapBytes.load;
      // V8 frees the code of earlier tests meanwhile, which can hide the whole heap of four hosts.
      const [few, many] = [Math.max(200_000, await measure(4)), await measure(40)];
      // Each host adds a test file too.
      const listBytes = 5000 * 40 * (partsPerHost + 1);
      assert.ok(many <= 1.2 * few + listBytes, `${few} and ${many} bytes`);
    },
  );
}

longTest('growth: no host gathers a model that is saved in parts', async () => {
  const { partBytes } = limits;
  Object.assign(limits, { partBytes: 2 ** 20 });
  const options = '--n-components 127 --cache-rows 1000 --batch-size 256';
  const { counts } = await measureGrowthJob('fm', { hosts: 16, rows: 64, options }).finally(() =>
    Object.assign(limits, { partBytes }),
  );
  // Of 16 MiB, only the blocks that two hosts share are sent.
  const bytes = Math.max(...counts.sum('bytes', 'save'));
  assert.ok(bytes < 2 ** 20, `${bytes}`);
});

test('mf on more hosts than its data has blocks: every host takes part in the rotation', () =>
  withFolder(async (folder) => {
    const path = writeRatings(folder, { ratings: 8000, users: 200, items: 800 });
    const job = parseTrainJob(`mf ${path} --solver sgd --n-components 64 --max-iter 6`);
    const bytes = (await measureHostTraffic(job, { hosts: 11 })).counts.sum('bytes');
    assert.ok(Math.min(...bytes) > sumBy(bytes) / 11 / 2, bytes.join(' '));
  }));

test.run();
