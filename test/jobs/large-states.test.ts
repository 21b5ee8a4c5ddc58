// Distributed runs with sharded checkpoints resume on one, two or three hosts to the same model,
// whenever they are killed. These tests shard every checkpoint, regardless of size.
import { cpSync } from 'node:fs';
import { basename, join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { JobEvent } from '../../src/jobs/job.ts';
import { createInlineHost } from '../../src/jobs/host/inline-host.ts';
import { withFolder } from '../helpers/command.ts';
import { trainCopying, trainWithCheckpoints, withLargeStates } from '../helpers/large-states.ts';
import { some } from '../helpers/long.ts';
import { parseTrainJob, trainOnSite, type TrainingSite } from '../helpers/resumed.ts';
import { smallData } from '../helpers/small-data.ts';
import { formatMessage } from '../../src/base/message.ts';

const { broad, broadClasses, classes, numbers, ratings, texts, wide } = smallData('large-states');

/** Trainings, and whether another number of hosts finds the same model. */
const lines: readonly (readonly [line: string, isSame: boolean])[] = [
  [`mf ${ratings} --n-components 5 --max-iter 6`, true],
  [`lda ${texts} --n-components 8 --max-iter 5 --optimize-interval 2 --partitions 8`, true],
  [`logistic ${broad} --lambda 1e-4`, true],
  [`nmf ${wide} --n-components 2 --max-iter 6 --tol 0 --partitions 4`, true],
  [`lasso ${numbers} --path 9 --partitions 4`, true],
  [`mf ${ratings} --solver als --implicit --n-components 5 --max-iter 5 --tol 0`, true],
  [`mlr ${broadClasses} --lambda 2e-3 --partitions 3`, true],
  [`dnn ${classes} --hidden-layer-sizes 8 --max-iter 6 --batch-size 16`, false],
];

const inFolder = (body: (folder: string) => Promise<void>) =>
  withLargeStates(() => withFolder(body));

for (const [asked, isSame] of some(lines, 3)) {
  const [model, , ...rest] = asked.split(' ');
  const line = `${asked} --consistency bsp`;
  test(`a sharded checkpoint resumes on 1, 2 or 3 hosts: ${[basename(model!), ...rest].join(' ')}`, () =>
    inFolder(async (folder) => {
      const { done: whole, copies, isLeft } = await trainCopying(folder, line, [2, 1]);
      assert.not(isLeft, 'a finished training leaves no states');
      assert.ok(copies.length > 0, 'it was saved');
      for (const [turn, threads] of [[1, 1, 1], [2], [1, 2]].entries()) {
        const from = join(folder, `from-${turn}`);
        cpSync(copies[turn % copies.length]!, from, { recursive: true });
        const said: string[] = [];
        const hear = (event: JobEvent) =>
          void ('text' in event && said.push(formatMessage(event.text)));
        const done = await trainWithCheckpoints(from, line, threads, hear);
        assert.match(said.join('\n'), /resuming (?:after pass \d+|from where it stopped)/);
        if (isSame) assert.is(done.modelHash, whole.modelHash, `on ${threads.join('+')} threads`);
        else assert.ok(Math.abs(done.objective / whole.objective - 1) < 0.3, `${done.objective}`);
      }
      if (!isSame) return;
      // A small job has a host without threads, which reads them before it begins.
      const checkpoint = { directory: join(folder, 'small'), everyMs: 3_600_000, fresh: false };
      cpSync(copies[0]!, checkpoint.directory, { recursive: true });
      const makeHost: TrainingSite['makeHost'] = (options) =>
        createInlineHost({ ...options, variant: 'release' });
      const job = { ...parseTrainJob(line), checkpoint };
      const done = await trainOnSite(job, { threads: [2], makeHost }, () => ({}));
      assert.is(done.modelHash, whole.modelHash, 'without threads');
    }));
}

test.run();
