// The host's side of the channel, with a fake monitor.
import { EventEmitter } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/base/limits.ts';
import type { JobDone } from '../../../src/jobs/job.ts';
import { withOutput } from '../../../src/jobs/writers/output.ts';
import type { FromHost, ToHost } from '../../../src/jobs/launcher/channel.ts';
import { serveMonitor, type HostEnvironment } from '../../../src/jobs/launcher/host-process.ts';

function* endless(): Generator<string> {
  for (;;) yield 'x'.repeat(70_000);
}

/** Serves a guardian, which hears `said`, until the process ends. */
function serve(runJob: HostEnvironment['runJob']) {
  const said: FromHost[] = [];
  const send = (message: FromHost, then?: () => void) => {
    said.push(message);
    then?.();
    return true;
  };
  const channel = Object.assign(new EventEmitter(), { connected: true, send });
  const ended = new Promise<number>((resolve) => {
    serveMonitor({
      channel: channel as unknown as HostEnvironment['channel'],
      exit: resolve,
      runJob,
      folder: undefined,
    });
  });
  const sendToHost = (message: ToHost) => channel.emit('message', message);
  sendToHost({ kind: 'job', job: { command: 'train' } as never });
  return { said, ended, tell: sendToHost };
}

test('host: output applies backpressure until the job is stopped', async () => {
  const { said, ended, tell } = serve((_, hooks) =>
    withOutput<JobDone>(undefined, hooks, async (give) => {
      for (const text of endless()) await give(Buffer.from(text));
      return { command: 'predict', rows: 0, out: null };
    }),
  );
  /** Number of pieces of output, once no more come. */
  const pieces = async () => {
    for (let turn = 0; turn < 200; turn++) await new Promise((resolve) => setImmediate(resolve));
    return said.filter(({ kind }) => kind === 'event').length;
  };
  assert.is(await pieces(), limits.outputChunksMax);
  for (let n = 0; n < 3; n++) tell({ kind: 'taken' });
  assert.is(await pieces(), limits.outputChunksMax + 3);
  tell({ kind: 'stop' });
  await ended;
  const last = said.at(-1);
  assert.is(last?.kind === 'fault' && last.fault.code, 'ERR_ABORTED');
});

test('host: a job stopped while saving still returns its result', async () => {
  for (const isFinished of [true, false]) {
    const { said, ended, tell } = serve(async (_, { onEvent }) => {
      if (isFinished) onEvent({ kind: 'finished' });
      await sleep(2 * limits.hostExitMs);
      return { command: 'predict', rows: 0, out: null };
    });
    tell({ kind: 'stop' });
    assert.is(await ended, isFinished ? 0 : 1);
    assert.is(said.at(-1)?.kind === 'done', isFinished);
  }
});

test.run();
