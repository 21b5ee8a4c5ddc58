// Long-tailed columns have rare, large steps and a slow trend. Hosts must follow both as one thread does.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../src/base/lists.ts';
import { createTestPrng, noise } from '../helpers/lab.ts';
import { parseTrainJob, trainOnSite } from '../helpers/resumed.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-fm-'));
test.after(() => rmSync(folder, { recursive: true }));

const prng = createTestPrng(1);
const values = 8;
const factors = noise(2 * values, 3, 0.5);

/** The label follows the logarithms of three columns with a Pareto tail, and the product of two fields' factors. */
function drawRow(): string {
  const [a, b] = [prng.below(values), values + prng.below(values)];
  const logs = upTo(3).map(() => -Math.log1p(-prng.uniform()));
  const label = sumBy(logs) + 4 * factors[a]! * factors[b]! + prng.uniform();
  const numbers = [...logs.map((x) => Math.exp(x / 2.5)), label];
  return `a${a},b${b},${numbers.map((x) => x.toFixed(3)).join()}\n`;
}

test('fm: after one epoch on long-tailed columns, 4 hosts of 4 threads are within 3 % of one thread', async () => {
  const [trainFile, testFile] = [60_000, 20_000].map((rows) => {
    const path = join(folder, `${rows}.csv`);
    writeFileSync(path, `a,b,x,y,z,label\n${upTo(rows).map(drawRow).join('')}`);
    return path;
  });
  for (const seed of upTo(2)) {
    const measureLoss = async (threads: number[]) => {
      const line = `fm ${trainFile} --test ${testFile} --max-iter 1 --random-state ${seed} --partitions ${sumBy(threads)}`;
      const { metrics } = await trainOnSite(parseTrainJob(line), { threads }, () => ({}));
      return metrics['rmse']! ** 2;
    };
    const [serial, parallel] = [await measureLoss([1]), await measureLoss([4, 4, 4, 4])];
    assert.ok(parallel < 1.03 * serial, `seed ${seed}: ${parallel}; one thread: ${serial}`);
  }
});

test.run();
