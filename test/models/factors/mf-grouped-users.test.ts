// Recommendations from millions of ratings, where users with neighbouring ids have the same taste.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { parseTrainJob, trainOnSite } from '../../helpers/resumed.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-grouped-users-'));
test.after(() => rmSync(folder, { recursive: true }));

test('als recommends for every group of users', async () => {
  const prng = createPrng(1);
  const [training, heldOut] = [[] as string[], [] as string[]];
  // Each of 24 groups has 55 items of its own. A user rates 50, so the held-out one belongs in the top 10.
  for (const user of upTo(84_000)) {
    const [firstItem, shift] = [55 * Math.floor(user / 3500), prng.below(55)];
    const rate = (k: number) =>
      `${user + 1} ${firstItem + ((shift + k) % 55) + 1} ${3 + prng.below(3)}`;
    training.push(upTo(50).map(rate).join('\n'));
    if (user % 100 === 0) heldOut.push(rate(50));
  }
  const [data, testData] = [join(folder, 'train.txt'), join(folder, 'test.txt')];
  writeFileSync(data, training.join('\n'));
  writeFileSync(testData, heldOut.join('\n'));
  const job = parseTrainJob(`mf ${data} --test ${testData} --solver als --max-iter 1`);
  const { metrics } = await trainOnSite(job, { threads: [1] }, () => ({}));
  assert.ok(metrics['recall10']! > 0.9, `recall ${metrics['recall10']}`);
});

test.run();
