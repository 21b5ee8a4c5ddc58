// Every model trains and scores on the workers of a large machine. They take turns on one thread, but allocate their own memory.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { chooseThreadCount } from '../../src/base/threads.ts';
import { longTest, some } from '../helpers/long.ts';
import { parseTrainJob, trainOnSite } from '../helpers/resumed.ts';
import { writeSmallJobs } from '../helpers/small-jobs.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-cores-'));
const threadCounts = new Set(
  [64, 192].map((cores) => chooseThreadCount({ cores, bytes: 2 ** 38 })),
);

async function checkTraining(line: string, threads: readonly number[]) {
  const job = { ...parseTrainJob(line), byWork: undefined };
  const { objective } = await trainOnSite(job, { threads }, () => ({}));
  assert.ok(Number.isFinite(objective));
}

for (const [name, line] of some([...writeSmallJobs(folder)], 12)) {
  test(`many cores: ${name} runs on the default threads of a large machine`, async () => {
    for (const threads of some([...threadCounts].reverse(), 1))
      await checkTraining(line, [threads]);
  });
  longTest(`many cores: ${name} runs on 192 cores in three processes`, () =>
    checkTraining(line, [64, 64, 64]),
  );
}

test.after(() => rmSync(folder, { recursive: true }));
test.run();
