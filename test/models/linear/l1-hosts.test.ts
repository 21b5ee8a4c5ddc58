// L1 on wide sparse rows of several hosts, which share the vectors over the columns. Hosts are simulated.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  resumeTraining,
  parseTrainJob,
  takeAllCheckpoints,
  trainOnSite,
} from '../../helpers/resumed.ts';
import { smallData } from '../../helpers/small-data.ts';

const { broad } = smallData('l1-hosts');

const train = (line: string, threads: readonly number[]) =>
  trainOnSite(parseTrainJob(line), { threads }, () => ({}));

// The last training keeps more columns than a block has room for.
const lines = [
  `logistic ${broad} --l1-ratio 1 --lambda-ratio 0.1`,
  `logistic ${broad} --l1-ratio 0.5 --path 3 --no-fit-intercept`,
  `lasso ${broad} --alpha-ratio 0.05`,
  `lasso ${broad} --path 3 --no-fit-intercept`,
  `elastic-net ${broad} --loss huber --delta 0.2 --l1-ratio 0.9 --alpha-ratio 0.1`,
  `logistic ${broad} --l1-ratio 0.01 --lambda 1e-3`,
];

for (const line of lines) {
  const [model, , ...options] = line.split(' ');
  test(`${model} ${options.join(' ')} reaches the optimum bit-identically with sharded vectors`, async () => {
    const best = await train(`${line} --tol 1e-8`, [1]);
    const found = await train(`${line} --tol 1e-5`, [1, 1]);
    assert.ok(found.converged, `gap ${found.gap}`);
    const above = found.objective - best.objective;
    const most = 1e-5 * (found.gapScale ?? found.objective);
    assert.ok(above > -1e-8, `${above} below the optimum`);
    assert.ok(above <= most + 1e-8, `${above} above the optimum, may be ${most}`);
    const others = await train(`${line} --tol 1e-5`, [2, 1, 1]);
    assert.is(others.modelHash, found.modelHash);
  });
}

test('L1 runs with sharded vectors resume after any pass, on other hosts', async () => {
  const line = `lasso ${broad} --path 5`;
  const { done, states } = await takeAllCheckpoints(line, { threads: [1, 1] });
  assert.ok(states.length > 3);
  for (const state of [states[0], states.at(-2)]) {
    for (const threads of [[1], [1, 1, 1]]) {
      assert.is((await resumeTraining(line, { threads }, state!)).modelHash, done.modelHash);
    }
  }
});

test.run();
