// fm stays accurate when many mini-batches are computed at once, on threads or on hosts with stale reads.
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
const [fields, values] = [24, 8];
const [effects, factors] = [noise(fields * values, 2, 0.5), noise(fields * values, 3, 0.5)];

/** One-hot fields with a few frequent values. `spacing` widens the table. */
function drawClick(spacing: number): string {
  const row = upTo(fields).map(
    (field) => values * field + Math.floor(values * prng.uniform() ** 2),
  );
  const score =
    sumBy(row, (j) => effects[j]! - factors[j]! ** 2 / 2) + sumBy(row, (j) => factors[j]!) ** 2 / 2;
  const label = Number(prng.uniform() < 1 / (1 + Math.exp(-score)));
  return `${label} ${row.map((j) => `${spacing * j + 1}:1`).join(' ')}\n`;
}

/** Strongly correlated columns with a long tail. */
function drawAmounts(): string {
  const size = 1 / (0.02 + prng.uniform());
  const row = upTo(12).map(() => size * (1 + prng.uniform() / 4));
  return [...row, Math.log(size) + prng.uniform()].map((x) => x.toFixed(3)).join() + '\n';
}

const cases = {
  'clicks with few features': { draw: () => drawClick(1), metric: 'logLoss', consistency: 'essp' },
  'clicks with many features': {
    draw: () => drawClick(300),
    metric: 'logLoss',
    consistency: 'essp',
  },
  'correlated, skewed columns': { draw: drawAmounts, metric: 'rmse', consistency: 'bsp' },
};

for (const [name, { draw, metric, consistency }] of Object.entries(cases)) {
  test(`${name}: 32 partitions and 4 hosts (${consistency}) end within 3 % of one partition's test loss`, async () => {
    const [trainFile, testFile] = [32_000, 4000].map((rows) => {
      writeFileSync(join(folder, `${rows}`), upTo(rows).map(draw).join(''));
      return join(folder, `${rows}`);
    });
    const train = async (options: string, threads: number[]) => {
      const line = `fm ${trainFile} --test ${testFile} --max-iter 6 --batch-size 2000 --n-components 8 ${options}`;
      return (await trainOnSite(parseTrainJob(line), { threads }, () => ({}))).metrics[metric]!;
    };
    const serial = await train('--partitions 1', [1]);
    const losses = [
      await train('--partitions 32 --consistency bsp', [1]),
      await train(`--consistency ${consistency}`, [4, 4, 4, 4]),
    ];
    assert.ok(
      Math.max(...losses) < 1.03 * serial,
      `${losses.join(', ')}; one partition: ${serial}`,
    );
  });
}

test.run();
