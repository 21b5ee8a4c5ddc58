// A cross-validation that is interrupted in a fold resumes on any number of hosts, with the same scores.
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { trainJob } from '../../src/jobs/train/train.ts';
import { withFolder } from '../helpers/command.ts';
import { withCluster } from '../helpers/joined-hosts.ts';
import { withLargeStates } from '../helpers/large-states.ts';
import { longTest } from '../helpers/long.ts';
import { parseTrainJob } from '../helpers/resumed.ts';
import { writeSplitData } from '../helpers/split-data.ts';

const data = join(writeSplitData('resumed-folds'), 'rows.csv');
const line = `boosting ${data} --columns a,b,weight --sample-weight weight --n-estimators 3 --max-depth 2 --partitions 4 --cross-validate 3 --cost fn=4,fp=1`;

const interrupted = new Error('interrupted');

/** Trains, and counts the boosting runs. The run of number `failAt` fails at its start. */
const train = (directory: string, hosts: number, failAt = Infinity) =>
  withCluster(Array<number>(hosts).fill(1), async (all) => {
    const checkpoint = { directory, everyMs: 0, fresh: false };
    const job = { ...parseTrainJob(line, { holdsOut: true }), checkpoint, threads: 1 };
    const { signal } = new AbortController();
    const jobs = all.map(async (host) => {
      let runs = 0;
      const start = host.run.bind(host);
      const run: typeof start = (program, ...more) =>
        program.name === 'boost-grow' && ++runs === failAt
          ? Promise.reject(interrupted)
          : start(program, ...more);
      const makeHost = () => Object.assign(host, { run, close: () => Promise.resolve() });
      const done = await trainJob(job, { onEvent: () => undefined, signal, makeHost }).catch(
        (error: unknown) => assert.is(error, interrupted),
      );
      for (const name of ['run', 'close']) Reflect.deleteProperty(host, name);
      const { report, scores, operatingPoint } = done?.test ?? {};
      return { runs, result: [done?.modelHash, report, scores, operatingPoint] };
    });
    return (await Promise.all(jobs))[0]!;
  });

/** Interrupts the job at the start of its last fold. The checkpoint then has the threshold's folds, the first one of the test, and a state of the second. */
const checkResumed = (before: number, after: number, runs: number) =>
  withFolder(async (folder) => {
    const whole = await train(join(folder, 'whole'), 1);
    await train(join(folder, 'state'), before, 7);
    const resumed = await train(join(folder, 'state'), after);
    assert.equal([whole.runs, resumed.runs], [7, runs]);
    assert.equal(resumed.result, whole.result);
  });

test('finished folds of two hosts are not repeated on one', () => checkResumed(2, 1, 3));
test('finished folds of one host are not repeated on two', () => checkResumed(1, 2, 3));
longTest('finished folds of two hosts are not repeated on three', () => checkResumed(2, 3, 3));
longTest('folds whose predictions are too large to store are repeated', () =>
  withLargeStates(() => checkResumed(2, 2, 7)),
);

test.run();
