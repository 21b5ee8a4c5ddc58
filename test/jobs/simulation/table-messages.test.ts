// Sparse data and ssp on 16 simulated hosts do not exchange their tables with every peer. The long cases of growth.test.ts go on to 64.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { measureGrowthJob } from '../../helpers/growth-jobs.ts';

const hosts = 16;

for (const job of ['mlr-sparse', 'mlr-ssp']) {
  test(`tables: ${job} takes fewer messages in a clock than two to and from every peer`, async () => {
    const { messagesPerClock } = (await measureGrowthJob(job, { hosts })).counts;
    assert.ok(messagesPerClock < 4 * (hosts - 1), `${messagesPerClock}`);
  });
}

test.run();
