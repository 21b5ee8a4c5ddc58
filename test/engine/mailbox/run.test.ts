// A run as the mailbox takes part in it: its own host may stop it while the mailbox waits for the table lock.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { PacketDispatcher } from '../../../src/engine/mailbox/dispatcher.ts';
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

test('mailbox: a stop during a wait for the table lock is no fault, and is not reported', async () => {
  const stage = createFirstOfTwo(program, { consistency: 'essp', staleness: 2 });
  const { control } = stage;
  let waits = 0;
  const stopped = () => {
    waits += 1;
    control.stop('failed');
    throw new Stopped();
  };
  const lock = { read: stopped, write: stopped, inSteps: stopped };
  const kinds: unknown[] = [];
  const network: Network = {
    rank: 0,
    size: 2,
    send: (_, { header }) => void kinds.push((header as { kind: string }).kind),
    canSend: () => true,
    statistics: () => [],
  };
  const link = new PacketDispatcher(network, () => Promise.reject(new Error('no files')));
  control.setClock(0, 1);
  const summary = await runMailbox({ ...stage, lock }, network, link, () => undefined);
  assert.is(waits, 1);
  assert.ok(summary.stopped);
  assert.is(summary.fault, undefined);
  assert.not(kinds.includes('fault'), 'the supervisor tells the others the reason');
});

test.run();
