// The order in which a server node applies a response, with a mock store and control words.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { runToCompletion } from '../../../src/base/steps.ts';
import { ServerNode } from '../../../src/engine/mailbox/server-node.ts';
import type { NodeControl, NodeStore } from '../../../src/engine/mailbox/ports.ts';

test('server node: installs requested rows and marks them fresh before waking the worker', () => {
  const events: string[] = [];
  const store: Partial<NodeStore> = {
    newTables: () => [],
    takeEvictedRows: () => [],
    selectOwned: (_, rows) => rows.filter((row) => row >= 4),
    install: () => void events.push('install'),
    markFresh: (_, rows, clock) => void events.push(`rows ${rows.join()} have clock ${clock}`),
  };
  const control: Partial<NodeControl> = {
    setTableClock: () => undefined,
    grant: (want) => void events.push(`grant ${want}`),
    wake: () => void events.push('wake'),
  };
  const send = () => undefined;
  const member = new ServerNode(
    {
      run: 1,
      tables: [{ rows: 8, isFullyCached: false }],
      eager: false,
      asynchronous: false,
      ordered: false,
      clocks: 5,
      epochsMax: 8,
    },
    {
      network: { rank: 0, size: 2, send },
      store: store as NodeStore,
      control: control as NodeControl,
      outbox: { send, canSend: () => true, isEmpty: true },
    },
  );
  runToCompletion(member.request({ id: 7, table: 0, rows: Int32Array.of(1, 5, 6), required: 3 }));
  const values = { kind: 'values', clock: 3, includes: 0, answers: [7], last: true, final: false };
  runToCompletion(member.packet(1, { header: { ...values, run: 1 }, payload: new Uint8Array(16) }));
  assert.equal(events, ['install', 'rows 5,6 have clock 3', 'grant 7', 'wake']);
});

test.run();
