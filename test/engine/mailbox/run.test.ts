// The mailbox's event loop during a run: stops, wake-ups and polling.
import { setImmediate } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { PacketDispatcher } from '../../../src/engine/mailbox/dispatcher.ts';
import { encodeForwarded } from '../../../src/engine/runtime/messages.ts';
import { packOrders } from '../../../src/engine/runtime/scheduled/batches.ts';
import { limits } from '../../../src/base/limits.ts';
import type { Participant } from '../../../src/engine/mailbox/participant.ts';
import { runMailbox } from '../../../src/engine/mailbox/run.ts';
import { defineProgram } from '../../../src/engine/program/program.ts';
import { Stopped } from '../../../src/engine/parameter-server/control.ts';
import type { Network } from '../../../src/engine/transport/network.ts';
import { createFirstOfTwo } from '../../helpers/first-of-two.ts';

const program = defineProgram({
  name: 'stopped',
  tables: () => [{ name: 'w', rows: 8, columns: 4 }],
  clocks: () => 2,
  start: () => undefined,
  push: () => undefined,
});

/** `kinds` gets the kind of each packet that is sent. */
function createLink(kinds: unknown[] = []) {
  const network: Network = {
    rank: 0,
    size: 2,
    send: (_, { header }) => void kinds.push((header as { kind: string }).kind),
    canSend: () => true,
    statistics: () => [],
  };
  const link = new PacketDispatcher(network, () => Promise.reject(new Error('no files')));
  return { network, link };
}

test('mailbox: stopping while waiting for the table lock reports no error', async () => {
  const stage = createFirstOfTwo(program, { consistency: 'essp', staleness: 2 });
  const { control } = stage;
  let waits = 0;
  const stopped = () => {
    waits += 1;
    control.stop('failed');
    throw new Stopped();
  };
  const lock = { read: stopped, write: stopped, inSteps: stopped, sweep: stopped };
  const kinds: unknown[] = [];
  const { network, link } = createLink(kinds);
  control.setClock(0, 1);
  const summary = await runMailbox({ ...stage, lock }, network, link, () => undefined);
  assert.is(waits, 1);
  assert.ok(summary.stopped);
  assert.is(summary.fault, undefined);
  assert.not(kinds.includes('fault'), 'the supervisor tells the others the reason');
});

const scheduled = defineProgram({
  name: 'scheduled',
  tables: () => [],
  start: () => undefined,
  schedule: () => undefined,
  push: () => undefined,
});

/** Starts rank 0's mailbox in a scheduled run. `assign` delivers work for its worker. */
function startRouter() {
  const stage = createFirstOfTwo(scheduled, {});
  const { network, link } = createLink();
  let participant: Participant | undefined;
  const ended = runMailbox(stage, network, link, (started) => (participant = started));
  return {
    control: stage.control,
    participant: participant!,
    assign(work: string) {
      const header = { ...packOrders([encodeForwarded(work)], { clock: 0 })[0], run: 1 };
      link.packet(1, { header, payload: new Uint8Array(0) });
    },
    async stop() {
      stage.control.stop('asked');
      await ended;
    },
  };
}

test('mailbox: threads are woken once, after the microtasks that write to the sockets', async () => {
  const router = startRouter();
  const before = router.control.tick.now();
  const countWakeUps = () => router.control.tick.now() - before;
  router.assign('a');
  router.assign('b');
  await Promise.resolve();
  const early = countWakeUps();
  await setImmediate();
  const late = countWakeUps();
  await router.stop();
  assert.equal([early, late], [0, 1]);
});

test('mailbox: a scheduled run starts polling only when a ring is full', async () => {
  const router = startRouter();
  const before = router.control.calls.now();
  const observe = () => [router.participant.needsPolling, router.control.calls.now() - before];
  router.assign('a');
  const quiet = observe();
  for (let bytes = 0; bytes < limits.ringBytes; bytes += 1000) router.assign('x'.repeat(1000));
  const full = observe();
  await router.stop();
  assert.equal({ quiet, full }, { quiet: [false, 0], full: [true, 1] });
});

test.run();
