// A held-out evaluation gives no host the groups, times or labels of all rows, nor the whole model of mf.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { holdoutJobs, measureGrowthJob } from '../../helpers/growth-jobs.ts';
import { longTest } from '../../helpers/long.ts';

for (const job of Object.keys(holdoutJobs)) {
  const define = job === 'holdout-both' ? test : longTest;
  define(
    `growth: a row of ${job} costs its host the same bytes on four times the hosts`,
    async () => {
      const measure = async (hosts: number, rows: number) =>
        Math.max(...(await measureGrowthJob(job, { hosts, rows })).counts.sum('bytes'));
      const measureAdded = async (hosts: number) =>
        (await measure(hosts, 2048)) - (await measure(hosts, 256));
      const [few, many] = [await measureAdded(4), await measureAdded(16)];
      process.stdout.write(`${job}: ${few} bytes on 4 hosts, ${many} on 16\n`);
      // A host keeps 1 / hosts of what it exchanges, and many hosts relay short messages. Gathering would cost five times as much.
      assert.ok(many <= 2.5 * few, `${few} and ${many} bytes`);
    },
  );
}

longTest('growth: to score a fold of mf, no host gets the factors of all users', async () => {
  const [hosts, rows, items] = [8, 2048, 1024];
  const users = (hosts * rows) / 8;
  const measure = async (components: number) => {
    const options = `--n-components ${components} --max-iter 1 --test 20%`;
    const { counts } = await measureGrowthJob('mf', { hosts, rows, options, holdsOut: true });
    const fetches = counts.sources.filter(
      ({ phase, kind }) => phase === 'evaluate' && kind === 'weights',
    );
    return Math.max(...fetches.flatMap(({ bytes }) => bytes));
  };
  // From 32 components on, the factors for ranking have a fixed size. Bytes count as sent and as received.
  const fetchedRows = ((await measure(64)) - (await measure(32))) / (2 * 4 * 32);
  assert.ok(fetchedRows > items / 2 && fetchedRows < items + users / 2, `${fetchedRows} rows`);
});

test.run();
