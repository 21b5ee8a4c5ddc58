// A job on a small table runs on the command's only thread, or in a process of its own. However long its training would
// take, a signal ends it.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { start, withFolder } from '../../helpers/command.ts';
import { some } from '../../helpers/long.ts';

const endless = '--tol 1e-15 --max-iter 1000000';

/** Trainings that ask for minutes of work on the table below. The first solves its folds inside a task. */
const commands = [
  `lasso --label y --path 20 --cv 5 ${endless}`,
  `lasso --label y --alpha 1e-6 ${endless}`,
  `lasso --label y --alpha 1e-6 --updates independent ${endless}`,
  `elastic-net --label y --loss huber --cv 5 --path 200 ${endless}`,
  `logistic --label kind --l1-ratio 1 --path 20 ${endless}`,
  `mlr --label kind --solver sgd ${endless}`,
  `svm --label kind --loss hinge --C 1e6 --calibration-folds 3 ${endless}`,
  `svr --label y --epsilon 0.1 --C 1e6 ${endless}`,
  `fm --label y --max-iter 1000000`,
  `dnn --label y --max-iter 100000 --n-iter-no-change 0`,
  `boosting --label y --n-estimators 100000`,
  `random-forest --label y --n-estimators 10000`,
  `gaussian-mixture --drop kind --n-components 3 --n-init 100 ${endless}`,
  `sparse-coding --drop kind --n-components 50 ${endless}`,
  `dml --label kind ${endless}`,
];

/** 100 rows of 150 almost equal columns. */
function writeSpectra(path) {
  const { uniform } = createPrng(5);
  const rows = upTo(100).map(() => {
    const common = 4 * uniform();
    const x = upTo(150).map(() => common + 0.2 * uniform());
    return [x[0] + x[1] + 4 * uniform(), uniform() < 0.5 ? 'a' : 'b', ...x];
  });
  writeFileSync(path, [['y', 'kind', ...upTo(150).map((j) => `x${j}`)], ...rows].join('\n'));
}

/** The processor seconds of a process and its children so far, on Linux. A loaded machine does not change them. */
function readSeconds(pid) {
  try {
    const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1].split(' ');
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? [];
    // User and system time of the process, and of its children that have ended.
    const ticks = fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0);
    return children.reduce((sum, child) => sum + (readSeconds(child) ?? 0), ticks / 100);
  } catch {
    return undefined;
  }
}

/** Follows a process until it has worked for so long, or has ended. Returns its processor seconds. */
async function follow({ child }, limit) {
  let seconds = 0;
  while (child.exitCode === null && child.signalCode === null && seconds < limit) {
    seconds = readSeconds(child.pid) ?? seconds;
    await setTimeout(10);
  }
  return seconds;
}

for (const command of existsSync(`/proc/self/task/${process.pid}/children`)
  ? some(commands, 1)
  : []) {
  test(`SIGTERM ends a small job within a second of processor time (${command})`, () =>
    withFolder(async (folder) => {
      writeSpectra(join(folder, 'spectra.csv'));
      const [model, ...options] = command.split(' ');
      const run = start(
        ['train', model, 'spectra.csv', ...options, '--threads', '1', '--quiet'],
        folder,
      );
      const before = await follow(run, 2);
      run.child.kill('SIGTERM');
      const after = await follow(run, before + 1);
      run.child.kill('SIGKILL');
      const { code, err } = await run.ended;
      // A solver may reach the limit of its precision before the signal.
      const expected = before < 2 ? 0 : 143;
      assert.is(code, expected, `${(after - before).toFixed(2)} s after the signal: ${err}`);
    }));
}

test.run();
