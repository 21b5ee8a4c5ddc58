// All attempts of a launch are the same job, with real processes: under `launch`, and under schedulers that restart it.
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { toFault, type SystemError } from '../../../src/base/errors.ts';
import { acquireLock, createLockHolder, lockForLaunch } from '../../../src/base/files/lock.ts';
import { limits } from '../../../src/base/limits.ts';
import { singleHostWorld } from '../../../src/base/world.ts';
import { openConnection } from '../../../src/data/remote/connection.ts';
import type { TrainJob } from '../../../src/jobs/job.ts';
import { MonitorMachine } from '../../../src/jobs/launcher/monitor-machine.ts';
import { planGrowth, planHosts } from '../../../src/jobs/launcher/plan.ts';
import { planPartitions } from '../../../src/jobs/read/planned-partitions.ts';
import type { LooseModel } from '../../../src/models/core/model.ts';
import { createBreakpoint } from '../../helpers/breakpoint.ts';
import { built, freePort, lastEvent, startScript, withFolder } from '../../helpers/command.ts';
import { longTest } from '../../helpers/long.ts';
import { writeSpotData } from '../../helpers/spot-market.ts';

const [unixTest, longUnixTest] =
  process.platform === 'win32' ? [test.skip, test.skip] : [test, longTest];

const start = (folder: string, variables: string, line: string) =>
  startScript(built('cli.js'), `${line} --threads 1 --json`.split(' '), folder, [
    'env',
    ...variables.split(' ').filter(Boolean),
  ]);

async function run(folder: string, variables: string, line: string) {
  const end = await start(folder, variables, line).ended;
  assert.is(end.code, 0, end.err);
  return { err: end.err, done: lastEvent(end) };
}

const countTrees = (folder: string) =>
  (
    JSON.parse(readFileSync(join(folder, 'model/model.json'), 'utf8')) as {
      facts: { trees: number };
    }
  ).facts.trees;

const first = 'train boosting a.csv --n-estimators 3 --out model';
const update = `${first} --warm-start model`;

/** Kills the first host process that has put a model's card in place. */
const dieAfterSaving = `const fs = require('node:fs');
const { rename } = fs.promises;
fs.promises.rename = async (from, to) => {
  await rename(from, to);
  if (!String(to).endsWith('model.json') || fs.existsSync('died')) return;
  fs.writeFileSync('died', '');
  process.kill(process.pid, 'SIGKILL');
};`;

unixTest(
  'launch: an update whose rank 0 dies after saving is learned once, and keeps its result',
  () =>
    withFolder(async (folder) => {
      writeSpotData(folder, 'a.csv', 200);
      writeFileSync(join(folder, 'die.cjs'), dieAfterSaving);
      await run(folder, '', first);
      const line = `launch --local 1 -- ${update} --test a.csv --checkpoint state`;
      const { done } = await run(folder, 'NODE_OPTIONS=--require=./die.cjs', line);
      assert.equal([countTrees(folder), done['restarts'], done['out']], [6, 1, 'model']);
      assert.ok(done['test'], 'the scores are not in the card');
      assert.not(existsSync(join(folder, 'state')));
    }),
);

for (const [name, runTest, job, restart] of [
  ['Slurm', unixTest, 'SLURM_JOB_ID=7', 'SLURM_RESTART_COUNT'],
  ['torchrun', longUnixTest, 'TORCHELASTIC_RUN_ID=a', 'TORCHELASTIC_RESTART_COUNT'],
] as const) {
  runTest(`${name}: a restart does not repeat a saved update, but learns other rows`, () =>
    withFolder(async (folder) => {
      writeSpotData(folder, 'a.csv', 200);
      await run(folder, '', first);
      const { done } = await run(folder, job, update);
      const again = await run(folder, `${job} ${restart}=1`, update);
      assert.equal([countTrees(folder), again.done['modelHash']], [6, done['modelHash']]);
      writeSpotData(folder, 'a.csv', 201);
      await run(folder, `${job} ${restart}=1`, update);
      assert.is(countTrees(folder), 9);
    }),
  );
}

for (const [runTest, data] of [
  [unixTest, 'parts'],
  [longUnixTest, 'parts/*.csv'],
] as const) {
  runTest(`a new pod ends the old one, and resumes on the files that it had listed (${data})`, () =>
    withFolder(async (folder) => {
      mkdirSync(join(folder, 'parts'));
      for (const name of ['part-0.csv', 'part-1.csv']) writeSpotData(folder, `parts/${name}`, 100);
      const line = `train boosting ${data} --n-estimators 30 --checkpoint state --checkpoint-interval 0.001s --out model`;
      const { nodeOption } = createBreakpoint(folder, { clock: 5, checkpoints: 1 });
      const old = start(folder, `PERPETUUM_JOB_UID=a NODE_OPTIONS=${nodeOption}`, line);
      const hasState = () =>
        existsSync(join(folder, 'state')) &&
        readdirSync(join(folder, 'state')).some((file) => file.endsWith('.state'));
      while (!hasState() && old.child.exitCode === null) await sleep(20);
      writeSpotData(folder, 'parts/part-2.csv', 50);
      const { done, err } = await run(folder, 'PERPETUUM_JOB_UID=a', line).finally(() =>
        old.child.kill('SIGKILL'),
      );
      assert.match(err, 'resuming');
      assert.is((done['training'] as { rows: number }).rows, 200);
      assert.not(existsSync(join(folder, 'state')));
    }),
  );
}

unixTest('a training whose lock is taken over from another machine kills itself', () =>
  withFolder(async (folder) => {
    writeSpotData(folder, 'a.csv', 200);
    const { nodeOption } = createBreakpoint(folder, { clock: 2 });
    const old = start(
      folder,
      `PERPETUUM_JOB_UID=a NODE_OPTIONS=${nodeOption}`,
      `${first} --checkpoint state`,
    );
    await old.waitForText('"clock"');
    const successor = { ...createLockHolder(), machine: 'other', launch: { id: 'a' } };
    writeFileSync(join(folder, 'model/training.lock'), JSON.stringify(successor));
    const startMs = performance.now();
    const { code, err } = await old.ended;
    assert.ok(performance.now() - startMs < limits.hostSilenceMs, 'nothing else has ended it');
    // A small job runs in the command's own process.
    assert.ok(code === null || err.includes('killed by SIGKILL'), err);
    assert.not(existsSync(join(folder, 'model/model.json')));
  }),
);

test('a lock of another launch, or of a later attempt, is not taken over', () =>
  withFolder(async (folder) => {
    const path = join(folder, 'lock');
    const parent = { ...createLockHolder(), pid: process.ppid, started: null };
    lockForLaunch({ id: 'a', attempt: 1 });
    for (const launch of [
      { id: 'b', attempt: 0 },
      { id: 'a', attempt: 1 },
      { id: 'a', attempt: 2 },
    ]) {
      writeFileSync(path, JSON.stringify({ ...parent, machine: 'other', launch }));
      const beat = setInterval(() => utimesSync(path, new Date(), new Date()), 20);
      const found = await acquireLock(path).finally(() => clearInterval(beat));
      assert.not('release' in found, JSON.stringify(launch));
    }
  }));

test('an elastic run takes partitions for its listed hosts, and leaves rank 0 one if a larger host comes', () => {
  const hosts = [{ name: 'a', slots: 3 }, { name: 'b' }, { name: 'c', slots: 40 }];
  const planned = planGrowth(planHosts(hosts, 'x', { threads: undefined, minHosts: 1 }), 8);
  const job = {
    model: './own.mjs',
    options: {},
    launch: { by: 'launch', id: 'a', planned },
  } as TrainJob;
  const said: string[] = [];
  const plan = (threads: readonly number[], partitions?: number) => {
    const world = { ...singleHostWorld(1), threads, ...(partitions && { partitions }) };
    return planPartitions(world, { job, model: {} as LooseModel }, ({ kind }) => said.push(kind));
  };
  assert.equal([plan([3]).partitions, plan([3, 8, 40], 51).partitions, said], [51, 51, []]);
  assert.equal([plan([3, 20], 16).partitions, said], [16, ['warning']]);
  assert.throws(
    () => plan([1, 16], 16),
    ({ threads }: SystemError) => threads === 15,
  );
});

test('a store that gives no answer ends a host with a code that its scheduler retries', async () => {
  const times = { ...limits, remotePauseMinMs: 1, remotePauseMaxMs: 1, remoteStallMs: 1 };
  const address = `http://127.0.0.1:${await freePort()}/a.csv`;
  const connection = openConnection(address, new AbortController().signal, times);
  const fault = await connection.send(() => ({ method: 'GET' }), assert.unreachable).catch(toFault);
  const exit = (host: object) => {
    const config = { deadlineMs: undefined, silentTicksMax: 9, activity: 'training', ...host };
    const machine = new MonitorMachine({ ...config, hasCheckpoints: true, isCustomProgram: false });
    machine.step({ kind: 'message', message: { kind: 'fault', fault } });
    return machine.step({ kind: 'hostExit', code: 1, signal: null, outputTail: [] }).at(-1);
  };
  const hosts = [{}, { mayBeRestarted: true }, { mayBeRestarted: true, isPod: true }];
  assert.equal(
    hosts.map(exit),
    [3, 4, 1].map((code) => ({ kind: 'exit', code })),
  );
});

test.run();
