import { assertProperty, fc } from '../../helpers/properties.ts';
import { Worker as Thread } from 'node:worker_threads';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SystemError } from '../../../src/base/errors.ts';
import { limits } from '../../../src/base/limits.ts';
import { createMemory, openArena } from '../../../src/engine/memory/arena.ts';
import { planLayout, ringAddress } from '../../../src/engine/memory/layout.ts';
import {
  createLongSender,
  createReceiver,
  createSender,
  type Assignment,
  type Event,
  type Report,
} from '../../../src/engine/runtime/messages.ts';
import {
  openRingReader,
  openRingWriter,
  resetRing,
  ringHasSpace,
  ringTail,
} from '../../../src/engine/memory/ring.ts';
import { ringRecords } from '../../helpers/ring-records.ts';
import type { RingWriterData } from '../../programs/ring-writer.ts';

const layout = planLayout(1, 64 * 2 ** 20);
const memory = createMemory(layout.bytes);
const arena = openArena(memory, layout, true);
const at = ringAddress(layout, 0, 'reports');
const headCell = at / 4;
const fullCell = (at + 128) / 4;

/** An empty ring whose counters have run up to `position` (a multiple of 8). */
function ringFrom(position: number, wakeWriter?: () => void) {
  resetRing(arena, at);
  arena.i32[headCell] = position | 0;
  arena.i32[ringTail(at)] = position | 0;
  return { writer: openRingWriter(arena, at), reader: openRingReader(arena, at, wakeWriter) };
}

const nearWrap = 2 ** 32 - 40_000;

for (const [start, from] of [
  ['from 0', 0],
  ['counters pass 2^31', 2 ** 31 - 40_000],
  ['counters pass 2^32', nearWrap],
] as const) {
  test(`ring: records pass between two threads intact and in order (${start})`, async () => {
    const { reader } = ringFrom(from);
    const records = 3000;
    const workerData: RingWriterData = { memory, layout, at, seed: 5, records };
    const thread = new Thread(new URL('./ring-writer.js', import.meta.url), { workerData });
    const fullTimes = new Promise<number>((resolve, reject) => {
      thread.on('message', resolve).on('error', reject);
    });
    try {
      let number = 0;
      for (const wanted of ringRecords(5, records)) {
        let got = reader.take();
        while (got === undefined) {
          await new Promise((resolve) => setImmediate(resolve)); // lets the thread start and fail
          got = reader.take();
        }
        if (Buffer.compare(got, wanted) !== 0) {
          const have = got.length >= 4 ? new DataView(got.buffer).getUint32(0) : 'unnumbered';
          assert.unreachable(
            `record ${number} of ${wanted.length} B: got ${have}, ${got.length} B`,
          );
        }
        number += 1;
      }
      const full = await fullTimes;
      assert.is(reader.take(), undefined, 'nothing is there twice');
      assert.is(arena.i32[fullCell], full, 'every refusal was counted');
    } finally {
      await thread.terminate();
    }
  });
}

test('ring: behaves like a FIFO queue for any sequence of offers and takes', async () => {
  const sizes = fc.oneof(fc.nat(64), fc.nat(limits.messageBytesMax));
  const steps = fc.array(fc.oneof(sizes, fc.constant('take' as const)), { maxLength: 200 });
  const starts = fc.nat(2 ** 29 - 1).map((units) => units * 8);
  await assertProperty(
    fc.property(starts, steps, (start, all) => {
      const { writer, reader } = ringFrom(start);
      const queue: Uint8Array[] = [];
      let number = 0;
      for (const step of all) {
        if (step === 'take') {
          const [got, wanted] = [reader.take(), queue.shift()];
          assert.is(got?.length, wanted?.length);
          if (got && wanted) assert.is(Buffer.compare(got, wanted), 0);
        } else {
          const record = new Uint8Array(step).fill(number++);
          if (writer.offer(record)) queue.push(record);
          else assert.ok(queue.length > 0, 'an empty ring takes every message');
        }
      }
      for (const wanted of queue) {
        const got = reader.take();
        assert.ok(got && Buffer.compare(got, wanted) === 0);
      }
      assert.is(reader.take(), undefined);
    }),
    { numRuns: 60 },
  );
});

test('ring: rejects offers when full and reuses freed space across counter wraparound', () => {
  const { writer, reader } = ringFrom(nearWrap);
  const record = new Uint8Array(1000);
  const accepted: number[] = [];
  for (let number = 0; number < 200; number++) {
    if (writer.offer(record.fill(number))) accepted.push(number);
  }
  // 1008 bytes a record: 130 fill the ring, one less where its end falls inside a record.
  assert.ok(accepted.length >= 129 && accepted.length <= 130, `${accepted.length} accepted`);
  assert.is(arena.i32[fullCell], 200 - accepted.length);
  for (let number = 200; number < 500; number++) {
    assert.is(reader.take()?.[0], accepted.shift()! & 255, 'the oldest comes first');
    if (writer.offer(record.fill(number))) accepted.push(number);
  }
  assert.ok(accepted.length >= 128, 'a place given back is used again');
  for (const number of accepted) assert.is(reader.take()?.[0], number & 255);
  assert.is(reader.take(), undefined);
});

test('mailbox: every kind of message arrives as it was sent', () => {
  const { writer, reader } = ringFrom(0);
  const assignments: Assignment[] = [
    { kind: 'work', clock: 0, work: { kind: 'pass', first: 0, last: 3, a: 0.1, deep: [[1], []] } },
    { kind: 'work', clock: 2 ** 31, work: null },
    { kind: 'work', clock: 7, work: new Uint8Array([1, 2, 255]) },
    { kind: 'end' },
  ];
  const reports: Report[] = [
    { kind: 'report', clock: 3, partial: [1.5, -0.25, 4e9, -1e300, NaN, Infinity], pushMs: 0 },
    { kind: 'report', clock: 4, partial: 'grüße, 世界', pushMs: 0 },
    {
      kind: 'report',
      clock: 5,
      partial: { sum: Number.MAX_SAFE_INTEGER, none: null, yes: true },
      pushMs: 0,
    },
  ];
  const events: Event[] = [
    { kind: 'progress', clock: 12, values: { objective: 0.5, pass: 3, 'test.rmse': NaN } },
    { kind: 'log', line: 'a line\nand “another”' },
  ];
  const messages = [...assignments, ...reports, ...events];
  const [out, into] = [createSender<unknown>(writer), createReceiver<unknown>(reader)];
  for (const message of messages) assert.ok(out.offer(message));
  for (const message of messages) assert.equal(into.take(), message);
  assert.is(into.take(), undefined);
});

test('mailbox: accepts messages up to messageBytesMax and rejects larger ones', () => {
  const { writer, reader } = ringFrom(0);
  const out = createSender<Event>(writer);
  const overhead = 18; // MessagePack: map 1, 'kind' 5, 'log' 4, 'line' 5, length of the text 3
  const fits = 'x'.repeat(limits.messageBytesMax - overhead);
  assert.ok(out.offer({ kind: 'log', line: fits }));
  assert.equal(createReceiver<Event>(reader).take(), { kind: 'log', line: fits });
  assert.throws(
    () => out.offer({ kind: 'log', line: 'x'.repeat(limits.messageBytesMax) }),
    (error: unknown) =>
      error instanceof SystemError &&
      error.code === 'ERR_LIMIT' &&
      error.message.includes(`at most ${limits.messageBytesMax} bytes`),
  );
  assert.is(reader.take(), undefined, 'nothing of it was sent');
});

test('mailbox: a message larger than the ring arrives intact and in order', () => {
  const woken = { reader: 0, writer: 0 };
  const { writer, reader } = ringFrom(nearWrap, () => (woken.writer += 1));
  const out = createLongSender<unknown>(writer, () => (woken.reader += 1));
  const into = createReceiver<unknown>(reader);
  const long = Float64Array.from({ length: (3 * limits.ringBytes) / 8 }, (_, i) => i / 7);
  const sent = ['before', long, new Uint8Array(limits.messageBytesMax).fill(0xc1), 'after'];
  const got: unknown[] = [];
  for (let at = 0; at < sent.length;) {
    if (out.offer(sent[at])) at += 1;
    for (let one = into.take(); one !== undefined; one = into.take()) got.push(one);
  }
  assert.equal(got, sent);
  assert.ok(woken.reader > 0 && woken.writer > 0, 'both ends go on at once');
});

test('ring: has space when it is empty and none when it is full, at any position', () => {
  for (const position of [0, 2 ** 30, nearWrap]) {
    const { writer } = ringFrom(position);
    assert.ok(ringHasSpace(arena, at));
    const record = new Uint8Array(1000);
    while (writer.offer(record));
    assert.not(ringHasSpace(arena, at));
  }
});

test.run();
