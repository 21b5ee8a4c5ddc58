// Thread status reports of a monitored host, with a fake mailbox.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/base/limits.ts';
import { parseCommandLine } from '../../../src/apps/cli/arguments/parse.ts';
import { runJob } from '../../../src/jobs/run-job.ts';
import type { MailboxReport } from '../../../src/engine/mailbox/actor.ts';
import { createMemory, openArena } from '../../../src/engine/memory/arena.ts';
import { planLayout } from '../../../src/engine/memory/layout.ts';
import type { HostStatus } from '../../../src/engine/program/events.ts';
import type { RunPlan } from '../../../src/engine/runtime/plan.ts';
import { Reporter } from '../../../src/engine/supervisor/reporter.ts';
import { createInlineHost } from '../../../src/jobs/host/inline-host.ts';
import { openControl } from '../../../src/engine/parameter-server/control.ts';
import { exampleData } from '../../helpers/models.ts';
import { trainable } from '../../helpers/registry.ts';

const threads = 2;

test('reporter: derives what blocks a worker from the current clocks of other hosts', async () => {
  const layout = planLayout(threads + 2);
  const arena = openArena(createMemory(layout.bytes), layout, true);
  const control = openControl(arena, threads);
  const told: HostStatus[] = [];
  let otherClock = 0;
  const reporter = new Reporter({
    intervalMs: limits.statusMs,
    arena,
    control,
    threads,
    rank: () => 0,
    kernelTimes: () => undefined,
    beganMs: 0,
    queryMailbox: () => {
      const clockStatus = { clocks: [4, otherClock], waitsFor: 1 };
      return Promise.resolve<MailboxReport>({ links: [], tableBytes: [], clockStatus });
    },
    onStatus: (status) => void told.push(status),
  });
  const policy = { consistency: 'ssp', staleness: 1 } as const;
  const plan = { workers: threads, tables: [], policy, scheduled: false } as unknown as RunPlan;
  reporter.begin(plan, 'test', false);
  control.setClock(0, 6);
  control.setActivity(0, 'waitingForClocks');
  control.setClock(1, 5);
  control.setActivity(1, 'pushing');
  const readWaitTarget = async (nowMs: number) => {
    reporter.tick(nowMs);
    await new Promise(setImmediate);
    return told.at(-1)?.workers[0]?.waitsFor;
  };
  assert.equal(await readWaitTarget(1000), { rank: 1 }, 'the other host has done least');
  otherClock = 6;
  assert.equal(await readWaitTarget(2000), { worker: 1 }, 'its own host has');
});

test('reporter: ends when the training fails, without a last report', async () => {
  const request = parseCommandLine(
    ['train', 'mlr', exampleData('digits.csv.gz'), '--lambda', '0'],
    trainable,
  );
  if (request.kind !== 'job' || request.job.command !== 'train')
    throw new Error('it is a training');
  const ends: boolean[] = [];
  const report = () => (isWell: boolean) => Promise.resolve(void ends.push(isWell));
  const failed = await runJob(
    { ...request.job, watched: true },
    {
      signal: new AbortController().signal,
      onEvent: () => undefined,
      makeHost: (options) => Object.assign(createInlineHost(options), { report }),
    },
  ).then(String, String);
  assert.match(failed, '--lambda > 0');
  assert.equal(ends, [false]);
});

test.run();
