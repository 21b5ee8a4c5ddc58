// The mailbox serializes tables in bounded steps, so that it stays responsive.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy } from '../../../src/base/lists.ts';
import { runToCompletion } from '../../../src/base/steps.ts';
import { createNodeStore } from '../../../src/engine/mailbox/store.ts';
import { defineProgram } from '../../../src/engine/program/program.ts';
import { logAddress } from '../../../src/engine/runtime/plan.ts';
import { openDeltaLog } from '../../../src/engine/parameter-server/delta-log.ts';
import { createFirstOfTwo } from '../../helpers/first-of-two.ts';

const MiB = 2 ** 20;
const [rows, columns] = [80_000, 128];

const program = defineProgram({
  name: 'large',
  tables: () => [{ name: 'w', rows, columns, access: 'rows' }],
  clocks: () => 1,
  deltaBytes: () => 0,
  start: () => undefined,
  push: () => undefined,
});

/** The store of the first of two hosts, which has changed all rows. */
function createChangedStore() {
  const stage = createFirstOfTwo(program, { consistency: 'essp', staleness: 2 });
  const { arena, plan } = stage;
  const { deltas, touched } = plan.cluster!.remoteRows[0]!;
  arena.u8.fill(1, touched, touched + rows);
  const fill = (value: number) => {
    for (const { at } of [deltas!, plan.tables[0]!])
      arena.f32.fill(value, at / 4, at / 4 + rows * columns);
  };
  return { stage, fill, store: createNodeStore(stage, plan.cluster!) };
}

test('mailbox: serializes deltas and values in steps of a few MiB under one lock', () => {
  const { stage, fill, store } = createChangedStore();
  const all = new Int32Array(rows).map((_, row) => row);
  const works = [
    store.flush({ early: false, last: true }),
    store.values([{ table: 0, rows: all }], true),
  ] as const;
  for (const [i, steps] of works.entries()) {
    // Each value is the number of the step that packs it.
    const stepBytes = [0];
    let next;
    do fill(stepBytes.push(0) - 1);
    while ((next = steps.next()).done !== true);
    for (const payload of 'parts' in next.value ? next.value.parts.flat() : next.value) {
      for (const value of new Float32Array(payload.slice().buffer))
        if (value >= 1) stepBytes[value]! += 4;
    }
    assert.ok(Math.max(...stepBytes) < 5 * MiB, `steps of ${stepBytes.join()} bytes`);
    assert.is(sumBy(stepBytes), (i === 0 ? rows / 2 : rows) * columns * 4, 'all rows');
  }
  stage.lock.write(() => undefined);
});

test('mailbox: a bulk-synchronous run counts the bytes of each table', () => {
  const tables = ['a', 'b', 'c'].map((name) => ({ name, rows: 8, columns: 4 }));
  const stage = createFirstOfTwo({ ...program, tables: () => tables }, { consistency: 'bsp' });
  const { arena, plan } = stage;
  const log = openDeltaLog(arena, logAddress(plan, 0), plan.logs.bytes);
  log.clear();
  for (const [table, count] of [[1, 1] as const, [2, 4] as const]) {
    const at = log.range(plan.tables[table]!, 4, count);
    arena.f32.fill(1, at / 4, at / 4 + 4 * count);
  }
  const store = createNodeStore(stage, plan.cluster!);
  const { parts } = runToCompletion(store.flushOrdered());
  store.countSent(parts.flat());
  const [a, b, c] = store.bytesSent;
  assert.equal([a, b, c], [0, 16 + 32, 16 + 80], 'a header, row numbers, and rows of 16 bytes');
  const sent = parts.flat().reduce((sum, { length }) => sum + length, 0);
  assert.is(sent, b! + c!);
});

test.run();
