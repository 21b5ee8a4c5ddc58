// A job that is interrupted during an auxiliary fit resumes there: finished folds and trials are not repeated.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseCommandLine } from '../../src/apps/cli/arguments/parse.ts';
import { upTo } from '../../src/base/lists.ts';
import { trainJob } from '../../src/jobs/train/train.ts';
import { maxTrialRows } from '../../src/models/trees/forest/resolve.ts';
import { withFolder } from '../helpers/command.ts';
import { trainable } from '../helpers/registry.ts';
import { makeHost } from '../helpers/threadless.ts';

const interrupted = new Error('interrupted');

/** Trains, and counts the runs of `program`. The run of number `failAt` fails at its start. */
async function train(job, program, failAt = Infinity) {
  let [runs, resumed] = [0, 0];
  const countingHost = (options) => {
    const host = makeHost(options);
    const run = host.run.bind(host);
    host.run = (own, request, ...more) => {
      if (own.name === program && ++runs === failAt) return Promise.reject(interrupted);
      if (request.resume !== undefined) resumed += 1;
      return run(own, request, ...more);
    };
    return host;
  };
  const { signal } = new AbortController();
  const done = await trainJob(job, { signal, onEvent: () => undefined, makeHost: countingHost });
  return { runs, resumed, result: [done.modelHash, done.test] };
}

const tables = {
  numbers: (rows) => upTo(rows).map((i) => [i % 23, (i * 7) % 11, (i % 23) * 3 + Math.cos(i * i)]),
  ratings: (rows) => upTo(rows).map((i) => [i % 37, Math.floor(i / 37), 1 + ((i * i) % 5)]),
};

for (const [line, program, table, rows, failAt] of [
  ['elastic-net --loss huber --delta 16 --cv 3 --path 2', 'newton-cg', 'numbers', 120, 5],
  ['elastic-net --loss huber --delta 16 --alpha 0.1 --interval 80', 'newton-cg', 'numbers', 120, 4],
  ['random-forest --n-estimators 31', 'forest-grow', 'numbers', maxTrialRows + 1, 3],
  ['boosting --n-estimators 5 --cross-validate 4', 'boost-grow', 'numbers', 120, 5],
  ['mf --solver sgd --max-iter 3 --cross-validate 4', 'mf-sgd', 'ratings', 740, 5],
]) {
  test(`finished trials are not repeated: ${line}`, () =>
    withFolder(async (folder) => {
      const data = join(folder, 'data.csv');
      writeFileSync(data, tables[table](rows).join('\n'));
      const [model, ...options] = line.split(' ');
      const words = [
        'train',
        model,
        data,
        ...options,
        '--consistency',
        'bsp',
        '--out',
        join(folder, 'model'),
      ];
      const plain = parseCommandLine(words, trainable).job;
      const checkpoint = { directory: join(folder, 'state'), everyMs: 0, fresh: false };
      const job = { ...plain, threads: 1, checkpoint };
      const whole = await train({ ...plain, threads: 1 }, program);
      assert.is(await train(job, program, failAt).catch((error) => error), interrupted);
      const { runs, resumed, result } = await train(job, program);
      assert.equal(result, whole.result);
      assert.ok(resumed > 0 && runs < whole.runs, `${runs} of ${whole.runs} runs`);
    }));
}

test.run();
