// Status reports of watched hosts, compared with the results of the run, and with a planted slow worker.
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { HostStatus } from '../../../src/engine/program/events.ts';
import { findWaitTarget, type ThreadState } from '../../../src/engine/runtime/waiting.ts';
import type { RunEndLine } from '../../../src/tools/dashboard/log-line.ts';
import { built, perpetuum, withFolder } from '../../helpers/command.ts';
import { readLog } from '../../../src/tools/dashboard/read-log.ts';

type Watched = { readonly statuses: readonly HostStatus[]; readonly end: RunEndLine };

/** Trains on digits with a log; returns its contents. */
async function watch(hosts: number, train: readonly string[]): Promise<Watched> {
  return withFolder(async (folder) => {
    const log = join(folder, 'log');
    const line = ['train', ...train, '--log', log];
    const { code, err } = await perpetuum(['launch', '--local', `${hosts}`, '--', ...line]);
    assert.is(code, 0, err);
    const lines = await readLog(log);
    const end = lines.at(-1);
    if (end?.kind !== 'end') throw new Error(`the last line is ${end?.kind}`);
    return { statuses: lines.flatMap((one) => (one.kind === 'status' ? [one] : [])), end };
  });
}

const digits = 'examples/data/digits.csv.gz';
const straggler = built('straggling-program.js');
/** 180 clocks of 20 ms give some 14 reports. On a busy machine many of them find worker 0 not yet waiting. */
const manyReports = ['--max-iter', '12'];
const findLastStatus = ({ statuses }: Watched, rank: number) =>
  statuses.findLast((status) => status.rank === rank)!;
const sum = (values: readonly number[] = []) => values.reduce((all, value) => all + value, 0);

/** Messages with results between hosts are smaller than this. */
const resultBytes = 4000;

/** Bytes sent by one host are received by the other, except for the last messages of the host that ends first. */
function agree(first: HostStatus, second: HostStatus): void {
  const [there, back] = [first.links[0]!, second.links[0]!];
  assert.ok(there.bytesSent > 2 * resultBytes);
  assert.ok(
    Math.abs(there.bytesSent - back.bytesReceived) < resultBytes,
    `${there.bytesSent} sent`,
  );
  assert.ok(Math.abs(there.bytesReceived - back.bytesSent) < resultBytes, `${back.bytesSent} sent`);
}

test('status: two hosts agree with each other and with the result; the slow one is named', async () => {
  const run = await watch(2, [straggler, digits, '--threads', '1', ...manyReports]);
  const [first, second] = [findLastStatus(run, 0), findLastStatus(run, 1)];
  const { done } = run.end;
  assert.equal(first.staleness, done?.stalenessHistogram);
  assert.equal(first.hostClocks, [done?.clocks, done?.clocks]);
  agree(first, second);
  assert.ok(first.tables[0]!.bytesSent < first.links[0]!.bytesSent, 'rows are most, not all');

  // Worker 1 sleeps 20 ms in each push; worker 0 has next to nothing to do.
  const sleptMs = 20 * done!.clocks;
  const [waited, wait] = [first, second].map(({ workers }) => workers[0]!.waitedMs) as [
    number,
    number,
  ];
  assert.ok(waited > 0.7 * sleptMs, `waited ${waited} ms of ${sleptMs}`);
  assert.ok(wait < 0.7 * waited, `the slow one waited ${wait} ms`);
  const blamed = run.statuses.flatMap(({ rank, workers: [worker] }) =>
    worker?.waitsFor && rank === 0 ? [worker.waitsFor] : [],
  );
  assert.ok(blamed.length >= 3, `${blamed.length} times`);
  assert.ok(blamed.every((one) => 'rank' in one && one.rank === 1));
});

test('status: threads of one host wait for the slow one, and clocks never go back', async () => {
  const run = await watch(1, [straggler, digits, '--threads', '2', ...manyReports]);
  const waits = run.statuses.flatMap(({ workers }) => workers[0]?.waitsFor ?? []);
  assert.ok(waits.length >= 3, `${waits.length} times`);
  for (const whom of waits) assert.equal(whom, { worker: 1 });
  assert.equal(findLastStatus(run, 0).staleness, run.end.done?.stalenessHistogram);
  const clocks = run.statuses.map(({ workers }) => workers[1]!.clock);
  assert.equal(
    clocks,
    clocks.toSorted((a, b) => a - b),
  );
});

test('status: a scheduled program on two hosts has a scheduler, on rank 0 alone', async () => {
  // Without partitions, rank 0 would train alone when a busy machine makes the link seem slow.
  const train = ['logistic', 'examples/data/a9a.gz', '--tol', '1e-9', '--partitions', '4'];
  const run = await watch(2, train);
  const [first, second] = [findLastStatus(run, 0), findLastStatus(run, 1)];
  assert.ok(run.statuses.some(({ scheduler }) => scheduler !== undefined));
  assert.ok(run.statuses.every(({ rank, scheduler }) => rank === 0 || scheduler === undefined));
  assert.is(first.stalenessBound, null);
  agree(first, second);
  assert.is(sum(first.staleness), 0);
});

const at = (
  clock: number,
  activity: ThreadState['activity'],
  finishedPushes = clock,
): ThreadState => ({
  clock,
  finishedPushes,
  activity,
});
const singleHost = { scheduler: undefined, scheduled: false, host: undefined };
const scheduled = { ...singleHost, scheduled: true };
const far = { rank: 2, clock: 4 };

/** Causes of waiting: threads, the waiting one, and the expected answer. */
const cases: readonly (readonly [string, Parameters<typeof findWaitTarget>, object | undefined])[] =
  [
    [
      'the slowest worker',
      [{ ...singleHost, workers: [at(5, 'wait'), at(4, 'push'), at(3, 'push')] }, 0],
      { worker: 2 },
    ],
    [
      'a worker that has not finished its push',
      [{ ...singleHost, workers: [at(5, 'wait', 6), at(5, 'push')] }, 0],
      { worker: 1 },
    ],
    [
      'a lagging host',
      [{ ...singleHost, workers: [at(5, 'wait'), at(5, 'wait')], host: far }, 0],
      { rank: 2 },
    ],
    [
      'a local worker that is behind the lagging host',
      [{ ...singleHost, workers: [at(5, 'wait'), at(3, 'push')], host: far }, 0],
      { worker: 1 },
    ],
    [
      'no target when all workers wait',
      [{ ...singleHost, workers: [at(5, 'wait'), at(5, 'wait')] }, 0],
      undefined,
    ],
    [
      'the scheduler',
      [{ ...scheduled, workers: [at(5, 'wait'), at(5, 'wait')], scheduler: at(5, 'schedule') }, 0],
      { scheduler: true },
    ],
    [
      'the worker whose report the scheduler awaits',
      [{ ...scheduled, workers: [at(5, 'wait'), at(5, 'push')], scheduler: at(5, 'wait') }, 2],
      { worker: 1 },
    ],
    [
      'rank 0 when the schedule has not arrived',
      [{ ...scheduled, workers: [at(5, 'wait')], host: { rank: 0, clock: 5 } }, 0],
      { rank: 0 },
    ],
  ];
for (const [name, asked, expected] of cases) {
  test(`findWaitTarget identifies ${name}`, () => {
    assert.equal(findWaitTarget(...asked), expected);
  });
}

test.run();
