// Inputs of a server node: they begin in order, and a packet is read while its bytes are there.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createInputQueue } from '../../../src/engine/mailbox/input-queue.ts';

test('inputs: one begins before `add` returns, however long its thread was suspended', () => {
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

test('inputs: later ones wait until a long one has ended', () => {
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
