// For every pair of run options, rerunning a killed command
// gives the model of an uninterrupted run.
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { attempt } from '../../src/base/attempt.ts';
import { createPrng } from '../../src/base/prng.ts';
import { diffIdentities, type Identity } from '../../src/jobs/checkpoint/identity.ts';
import { listChildProcesses } from '../../src/tools/report/run-command.ts';
import { createBreakpoint } from '../helpers/breakpoint.ts';
import { isGone, perpetuum, withFolder } from '../helpers/command.ts';
import { createTestQueue } from '../helpers/concurrent-tests.ts';
import { startLaunch } from '../helpers/launch.ts';
import { all } from '../helpers/long.ts';

const training =
  'train mf ratings.csv --n-components 8 --max-iter 40 --consistency bsp --partitions 2 --json';
const launch = 'launch --local 2 --';
const checkpoint = '--checkpoint-interval 0.001s --checkpoint';

const options = [
  `${checkpoint} state`,
  `${checkpoint} state --fresh`,
  '--log log',
  '--out model',
  '--out model --fallback-out other',
  '--memory 2G',
  '--spill spill',
  '--record record',
  '--profile=profile',
  '--dashboard --token-file token',
  '--deadline 1000',
  launch,
];

/** Pairs that name one option twice, or that the command line refuses. */
const isExcluded = (line: string) =>
  /--checkpoint.*--(checkpoint|spill|record)|--out model.*--out model/.test(line);

const pairs = options.flatMap((one, i) => options.slice(i + 1).map((other) => `${one} ${other}`));

/** Outputs that share a folder. */
const nested = [
  `${checkpoint} run/state --log run --out run/model`,
  `${checkpoint} model --out model`,
  `${checkpoint} model/state --out model --log log ${launch}`,
  `${checkpoint} run --log run`,
  '--spill model --record model/record --out model',
];

function writeData(folder: string): void {
  const prng = createPrng(7);
  const rows = Array.from(
    { length: 2000 },
    (_, i) => `${i % 200},${prng.below(100)},${1 + prng.below(5)}`,
  );
  writeFileSync(join(folder, 'ratings.csv'), `user,item,rating\n${rows.join('\n')}\n`);
}

const findHash = (out: string) => /"modelHash":"(\w+)"/.exec(out)?.[1];

let reference: Promise<string | undefined> | undefined;
const trainReference = () =>
  (reference ??= withFolder(async (folder) => {
    writeData(folder);
    return findHash((await perpetuum(training.split(' '), folder)).out);
  }));

async function killAndRepeat(given: string, folder: string): Promise<void> {
  writeData(folder);
  const line = given.includes(launch)
    ? `${launch} ${training} ${given.replace(launch, '')}`
    : `${training} ${given}`;
  const words = line.trim().split(' ');
  const states = /--checkpoint (\S+)/.exec(line)?.[1];
  const hasState = () =>
    attempt(() => readdirSync(join(folder, states!)).some((name) => name.endsWith('.state')));
  const first = createBreakpoint(folder, { checkpoints: 1 }).start(words);
  await first.waitForText('"clock"');
  while (states !== undefined && first.child.exitCode === null && !hasState()) await sleep(2);
  const hosts = attempt(() => listChildProcesses(first.child.pid!)) ?? [];
  for (const pid of [first.child.pid!, ...hosts]) attempt(() => process.kill(pid, 'SIGKILL'));
  await Promise.all([first.ended, ...hosts.map(isGone)]);
  const resumes = states !== undefined && hasState() === true && !line.includes('--fresh');
  const { code, out, err } = await perpetuum(words, folder);
  assert.is(code, 0, err);
  assert.is(findHash(out), await trainReference(), err);
  assert.is(err.includes('resuming'), resumes, err);
  const log = /--log (\S+)/.exec(line)?.[1];
  if (log !== undefined) assert.ok(existsSync(join(folder, log, 'events.attempt-1.jsonl')));
}

const enqueue = createTestQueue(3);
for (const given of all
  ? [...pairs.filter((pair) => !isExcluded(pair)), ...nested]
  : nested.slice(0, 2)) {
  test(
    `rerunning a killed command gives the same model: ${given}`,
    enqueue(() => withFolder((folder) => killAndRepeat(given, folder))),
  );
}

test('a run that switches to several processes keeps its log directory', () =>
  withFolder(async (folder) => {
    const log = join(folder, 'log');
    const { code, err } = await startLaunch(['train', 'mlr', 'growing', '--log', log]).ended;
    assert.is(code, 0, err);
    const [begin] = readFileSync(join(log, 'events.jsonl'), 'utf8').split('\n');
    assert.is((JSON.parse(begin!) as { hosts: unknown[] }).hosts.length, 4);
  }));

test('--memory is not part of the checkpoint identity', () => {
  const create = (memory: number): Identity => ({
    job: { model: 'mlr', memory },
    kernels: '',
    data: [],
    program: [],
  });
  assert.equal(diffIdentities(create(1), create(2)), []);
});

test.run();
