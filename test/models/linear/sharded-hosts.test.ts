// Per-feature vectors that stay sharded across hosts and are never gathered. Hosts are simulated.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import { withFolder } from '../../helpers/command.ts';
import { some } from '../../helpers/long.ts';
import {
  resumeTraining,
  parseTrainJob,
  takeAllCheckpoints,
  trainOnSite,
} from '../../helpers/resumed.ts';
import { smallData } from '../../helpers/small-data.ts';

const { broad, broadClasses, sparse } = smallData('spread-hosts');

const train = (line: string, threads: readonly number[]) =>
  trainOnSite(parseTrainJob(line), { threads }, () => ({}));

const lines = [
  `logistic ${broad} --lambda 1e-3`,
  `lasso ${broad} --alpha-ratio 0.05`,
  `mlr ${broadClasses} --lambda 2e-3`,
  `svm ${broadClasses} --calibration-folds 0`,
].map((line) => `${line} --partitions 4`);

for (const line of some(lines, 3)) {
  const [model] = line.split(' ');
  test(`sharded vectors: ${model} warm-starts from a saved model`, () =>
    withFolder(async (folder) => {
      const out = join(folder, 'model');
      const first = await train(`${line} --tol 1e-8 --out ${out}`, [1, 1]);
      const again = await train(`${line} --tol 1e-3 --warm-start ${out}`, [2, 1, 1]);
      assert.ok(Math.abs(again.objective / first.objective - 1) < 1e-7, `${again.objective}`);
      assert.ok(again.nIter < first.nIter / 2, `${again.nIter} passes, at first ${first.nIter}`);
    }));

  test(`sharded vectors: ${model} resumed twice on one host matches the multi-host model`, async () => {
    const fine = `${line} --tol 1e-8`;
    const { done, states } = await takeAllCheckpoints(fine, { threads: [1, 1] });
    const later = await takeAllCheckpoints(fine, { threads: [1] }, states[0]);
    assert.ok(later.states.length > 0, 'it was saved again');
    assert.is(
      (await resumeTraining(fine, { threads: [1] }, later.states[0]!)).modelHash,
      done.modelHash,
    );
  });
}

test('sharded vectors: the duality gap of a margin loss is a valid, tight bound', () =>
  withFolder(async (folder) => {
    const { below } = createPrng(1);
    const entries = () => Array.from({ length: 10 }, (_, j) => `${1 + j * 1700 + below(1700)}:0.3`);
    const rows = Array.from(
      { length: 6000 },
      () => `${Number(below(4) === 0)} ${entries().join(' ')}`,
    );
    const data = join(folder, 'rows.svm');
    writeFileSync(data, rows.join('\n'));
    for (const line of [
      `svm ${data} --calibration-folds 0`,
      `svr ${data} --loss squared_epsilon_insensitive`,
    ]) {
      const at = (more: string) => train(`${line} --lambda 0.01 --partitions 4 ${more}`, [1, 1]);
      const { objective: best } = await at('--tol 1e-9');
      const { objective, gap } = await at('--tol 0.01');
      const distance = 1 - best / objective;
      assert.ok(
        distance <= gap! && gap! < 2 * distance,
        `${line}: gap ${gap}, distance ${distance}`,
      );
    }
  }));

test('logistic is bit-identical on one host and on several by default, with any number of columns', async () => {
  for (const data of [sparse, broad]) {
    const { modelHash } = await train(`logistic ${data}`, [1]);
    assert.is((await train(`logistic ${data}`, [2, 1])).modelHash, modelHash, data);
  }
});

test('logistic takes two partitions for small wide data, on three hosts too', async () => {
  const line = `logistic ${broad} --tol 1e-3`;
  const { objective } = await train(line, [1, 1, 1]);
  assert.is((await train(`${line} --partitions 2`, [1])).objective, objective);
  assert.is.not((await train(`${line} --partitions 16`, [1])).objective, objective);
});

test.run();
