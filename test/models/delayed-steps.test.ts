// mlr's SGD on more than eight simulated hosts, whose reads miss the last clock of all others.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';
import { withFolder } from '../helpers/command.ts';
import {
  parseTrainJob,
  resumeTraining,
  takeAllCheckpoints,
  trainOnSite,
} from '../helpers/resumed.ts';

const site = { threads: upTo(9).fill(1) };

/** Twelve one-hot fields, each with one value in most rows. */
function writeIndicators(folder: string): string {
  const { below } = createPrng(1, 0);
  const lines = upTo(2048).map(() => {
    const values = upTo(12).map(() => Math.max(0, below(16) - 12));
    const label = Number(values[0]! + values[1]! + below(4) > 2);
    return [label, ...values.map((value, j) => `${4 * j + value + 1}:1`)].join(' ');
  });
  const path = join(folder, 'rows.libsvm');
  writeFileSync(path, `${lines.join('\n')}\n`);
  return `mlr ${path} --solver sgd --lambda 1e-4 --partitions 9`;
}

test('mlr: stale reads on many hosts end within 1 % of synchronous ones, on skewed indicators', () =>
  withFolder(async (folder) => {
    const line = `${writeIndicators(folder)} --max-iter 3`;
    const train = async (options: string, threads: readonly number[]) =>
      (await trainOnSite(parseTrainJob(`${line} ${options}`), { threads }, () => ({}))).objective;
    const [synchronous, stale] = [
      await train('--consistency bsp', [1]),
      await train('', site.threads),
    ];
    assert.ok(stale < 1.01 * synchronous, `${stale} and ${synchronous}`);
  }));

test('mlr: ssp on many hosts resumes at a clock within its staleness bound', () =>
  withFolder(async (folder) => {
    const line = `${writeIndicators(folder)} --batch-size 2048 --max-iter 4`;
    const { states } = await takeAllCheckpoints(`${line} --consistency bsp`, { threads: [1] });
    const done = await resumeTraining(`${line} --consistency ssp --staleness 4`, site, states[0]!);
    assert.is(done.nIter, 4);
  }));

test.run();
