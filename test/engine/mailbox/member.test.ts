// A member over a store and control words of this test: the order in which it carries out an answer.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { takeAll } from '../../../src/base/steps.ts';
import { Member } from '../../../src/engine/mailbox/member.ts';
import type { MemberControl, MemberStore } from '../../../src/engine/mailbox/ports.ts';

test('member: rows that a worker waits for are installed, then marked as fresh, then granted', () => {
  const events: string[] = [];
  const store: Partial<MemberStore> = {
    newTables: () => [],
    takeDrops: () => [],
    install: () => void events.push('install'),
    markFresh: (_, rows, clock) => void events.push(`rows ${rows.join()} have clock ${clock}`),
  };
  const control: Partial<MemberControl> = {
    setTableClock: () => undefined,
    grant: (want) => void events.push(`grant ${want}`),
    wake: () => void events.push('wake'),
  };
  const send = () => undefined;
  const member = new Member(
    {
      run: 1,
      tables: [{ rows: 8, held: false }],
      eager: false,
      asynchronous: false,
      ordered: false,
      clocks: 5,
      epochsMax: 8,
    },
    {
      network: { rank: 0, size: 2, send },
      store: store as MemberStore,
      control: control as MemberControl,
      outbox: { send, hasRoom: () => true, isEmpty: true },
    },
  );
  takeAll(member.want({ id: 7, table: 0, rows: Int32Array.of(1, 5, 6), required: 3 }));
  const values = { kind: 'values', clock: 3, includes: 0, answers: [7], last: true, final: false };
  takeAll(member.packet(1, { header: { ...values, run: 1 }, payload: new Uint8Array(16) }));
  assert.equal(events, ['install', 'rows 5,6 have clock 3', 'grant 7', 'wake']);
});

test.run();
