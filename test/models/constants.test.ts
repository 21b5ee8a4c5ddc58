// Kernels have constants at the beginning of the shared memory. A buffer that was never reserved is address 0: a
// write there spoils all later arithmetic, so no training may change them.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseCommandLine } from '../../src/apps/cli/arguments/parse.ts';
import { runJob } from '../../src/jobs/run-job.ts';
import { models } from '../helpers/registry.ts';
import { createInlineHost } from '../../src/jobs/host/inline-host.ts';
import { smallData } from '../helpers/small-data.ts';

const { classes, numbers, ratings, texts } = smallData('constants');

/** Further ways that a model is trained. */
const ways: Readonly<Record<string, readonly string[]>> = {
  mlr: ['', '--solver sgd'],
  svm: ['', '--loss squared_hinge'],
  mf: ['--solver sgd', '--solver als', '--solver ccd', '--solver als --implicit'],
  logistic: ['', '--l1-ratio 1 --lambda 0.01'],
};
const chooseData = (name: string, input: string): string => {
  if (input === 'ratings') return ratings;
  if (input === 'corpus') return texts;
  return ['lasso', 'elastic-net', 'svr'].includes(name) ? numbers : classes;
};

for (const { name, input } of models.filter((model) => model.name !== 'cnn')) {
  for (const way of ways[name] ?? ['']) {
    test(`training leaves the kernel constants intact: ${name} ${way}`, async () => {
      const line = ['train', name, chooseData(name, input), '--max-iter', '3', ...way.split(' ')];
      const request = parseCommandLine(
        line.filter((word) => word !== ''),
        models,
      );
      if (request.kind !== 'job') throw new Error('not a job');
      let changed = (): number => NaN;
      await runJob(request.job, {
        onEvent: () => undefined,
        signal: new AbortController().signal,
        makeHost(options) {
          const host = createInlineHost(options);
          const constants = host.arena.u8.subarray(0, 64 * 1024);
          const before = constants.slice();
          changed = () => constants.filter((byte, i) => byte !== before[i]).length;
          return host;
        },
      });
      assert.is(changed(), 0, 'bytes of constants changed');
    });
  }
}

test.run();
