// Signals between workers, on the second of two hosts with two workers each.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/base/limits.ts';
import type { Signal } from '../../../src/engine/runtime/messages.ts';
import { createSignalQueue } from '../../../src/engine/runtime/scheduled/signals.ts';

function openHost(scheduled = true) {
  const time = { ms: 0 };
  const sent: (Signal | undefined)[] = [];
  const host = {
    arena: { i32: new Int32Array(2) },
    plan: { scheduled, signals: 0, workers: 2, cluster: { workers: 4, firstWorker: 2 } },
    control: { wakeThread: () => undefined },
    nowMs: () => time.ms,
  };
  const bounds = { runChecked: <T>(_: unknown, action: () => T) => action() };
  const open = (thread: number) =>
    createSignalQueue({ ...host, thread } as never, bounds, (signal) => void sent.push(signal));
  const [sender, receiver] = [open(0).calls, open(1)];
  const beginWait = () => {
    receiver.calls.afterSignal(() => undefined);
    return (receiver.wait().next().value as { isReady: () => boolean }).isReady;
  };
  return { time, sent, sender, beginWait };
}

test('each signal releases one wait, even if it arrives before the wait', () => {
  const { sender, sent, beginWait } = openHost();
  for (const worker of [3, 3, 2, 1]) sender.signal(worker);
  assert.equal([beginWait()(), beginWait()(), beginWait()()], [true, true, false]);
  assert.equal(sent.filter(Boolean), [{ kind: 'signal', worker: 1 }]);
});

test('a wait without a signal times out, but not because the process was suspended', () => {
  const { time, beginWait } = openHost();
  const isReady = beginWait();
  time.ms += 2 * limits.signalMs;
  assert.is(isReady(), false);
  assert.throws(() => {
    for (; time.ms < 3 * limits.signalMs; time.ms += 500) isReady();
  }, /each afterSignal needs one call of signal/);
});

test('misusing signals throws a descriptive error', () => {
  const { sender } = openHost();
  assert.throws(() => sender.signal(4), /workers are 0 to 3, got 4/);
  sender.afterSignal(() => 1);
  assert.throws(() => sender.afterSignal(() => 2), /one function at a time/);
  assert.throws(() => openHost(false).sender.signal(0), /require a program with a schedule/);
});

test.run();
