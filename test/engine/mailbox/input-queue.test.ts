// The input queue of a server node: tasks start in order, and read a packet before its buffer is reused.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createInputQueue } from '../../../src/engine/mailbox/input-queue.ts';

test('input queue: a task starts before `add` returns, even after a long pause', () => {
  let now = 0;
  const { add, isBusy } = createInputQueue(() => (now += 1000));
  const payload = Uint8Array.of(1, 2, 3);
  let read = new Uint8Array(0);
  add(function* () {
    read = payload.slice();
    yield;
  });
  payload.fill(0);
  assert.equal(read, Uint8Array.of(1, 2, 3));
  assert.ok(isBusy());
});

test('input queue: later tasks wait for a long one to finish', () => {
  let now = 0;
  const { add, resume, isBusy } = createInputQueue(() => (now += 4));
  const seen: string[] = [];
  add(function* () {
    for (let step = 0; step < 5; step++) {
      seen.push(`a${step}`);
      yield;
    }
  });
  add(function* () {
    seen.push('b');
    yield;
  });
  while (isBusy()) resume();
  assert.equal(seen, ['a0', 'a1', 'a2', 'a3', 'a4', 'b']);
});

test.run();
