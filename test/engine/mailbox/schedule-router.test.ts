// The schedule router in isolation, over rings and links of this test: the messages that it passes on, their order, and its waits.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allHosts } from '../../../src/engine/runtime/sharing.ts';
import { encodeForwarded } from '../../../src/engine/runtime/messages.ts';
import {
  joinReports,
  packOrders,
  toReportBatch,
  unpackReports,
  type ReportBatch,
} from '../../../src/engine/runtime/scheduled/batches.ts';
import { upTo } from '../../../src/base/lists.ts';
import { limits } from '../../../src/base/limits.ts';
import type { RouterMessage, RouterMessageBody } from '../../../src/engine/mailbox/messages.ts';
import { noSummedBuffer } from '../../../src/engine/mailbox/report-sums.ts';
import { ScheduleRouter } from '../../../src/engine/mailbox/schedule-router.ts';
import type {
  Assignment,
  SchedulerMessage,
  WorkerMessage,
} from '../../../src/engine/runtime/messages.ts';

const hosts = [
  { first: 0, last: 1 },
  { first: 1, last: 3 },
  ...upTo(8).map((i) => ({ first: 3 + i, last: 4 + i })),
];

/** A relay on `rank` of three hosts, or of the first `size`; its outputs are in the lists. */
function open(rank: number, size = 3, waitForLock = (_memory: Uint8Array) => {}, rowBytes = 1) {
  const memory = new Uint8Array(4 * limits.wireBytes);
  const own = hosts[rank]!;
  const messages = Array.from({ length: own.last - own.first }, (): WorkerMessage[] => []);
  const handed = messages.map((): Assignment[] => []);
  const orders: SchedulerMessage[] = [];
  const reported: ReportBatch[] = [];
  const sent: { to: number; header: RouterMessage; payload: Uint8Array }[] = [];
  const woken: (number | 'scheduler')[] = [];
  const moved: string[] = [];
  const room = { links: true, ring: true, inbox: true };
  const relay = new ScheduleRouter({
    cluster: {
      rank,
      size,
      run: 7,
      firstWorker: own.first,
      workers: hosts[size - 1]!.last,
      hosts: hosts.slice(0, size),
      clocks: 0,
      sending: { bytesPerSecond: undefined, early: false, order: 'first', encoding: 'full' },
      remoteRows: [],
    },
    outbox: {
      send: (to, { header, payload }) => {
        sent.push({ to, header: header as RouterMessage, payload });
      },
      canSend: () => room.links,
      waitMs: undefined,
    },
    memory,
    withLock(_, copy) {
      waitForLock(memory);
      copy();
    },
    // Space s is the bytes from 1000 s on; the first is a table.
    spaces: {
      findByName: () => 0,
      findLog: () => 0,
      findPiece: () => 0,
      pieceBytes: () => 0,
      pieceCapacity: () => 16,
      at: ({ space, offset }) => space * 1000 + offset,
      allocatePiece: (space, bytes, most) => {
        moved.push(`${space} enters with ${bytes} of ${most} bytes`);
      },
      dropPiece: (space) => void moved.push(`${space} leaves after ${sent.length} packets`),
    },
    tables: [{ rowBytes }],
    summed: noSummedBuffer,
    raiseSignal: () => undefined,
    workers: messages.map((list, worker) => ({
      messages: { take: () => list.shift() },
      inbox: { offer: (message) => room.inbox && (handed[worker]?.push(message) ?? 0) > 0 },
    })),
    scheduler:
      rank === 0
        ? {
            outgoing: { take: () => orders.shift() },
            inbox: { offer: (message) => room.ring && reported.push(message) > 0 },
          }
        : undefined,
    wakeWorker: (thread) => void woken.push(thread),
    wakeScheduler: () => void woken.push('scheduler'),
    expectReport: () => undefined,
  });
  const packet = (from: number, body: RouterMessageBody, payload = new Uint8Array(0)) =>
    relay.packet(from, { header: { ...body, run: 7 }, payload });
  /** Packets sent since the last call: rank and kind. */
  const news = () => sent.splice(0).map(({ to, header }) => `${to} ${header.kind}`);
  return {
    relay,
    woken,
    memory,
    moved,
    messages,
    handed,
    orders,
    reported,
    sent,
    room,
    packet,
    news,
  };
}

const report = { kind: 'report', clock: 5, partial: encodeForwarded('p'), pushMs: 1 } as const;

/** Work for the first `active` workers. */
const createOrder = (active: number, clock = 5) =>
  packOrders(
    upTo(active).map((worker) => encodeForwarded(`task ${worker}`)),
    { clock, active },
  )[0];
const createReports = (workers: number[], { clock = 5, fences = [] } = {}) =>
  joinReports(
    workers.map((worker) =>
      toReportBatch(worker, { clock, partial: encodeForwarded(worker), pushMs: worker }, fences),
    ),
  )[0];

test('router: never sends a row that the scheduler has half folded', () => {
  const finishFold = (memory: Uint8Array) => void memory.fill(2, 0, 4);
  const { relay, memory, orders, sent } = open(0, 2, finishFold);
  memory.set([2, 2, 1, 1]);
  orders.push({ kind: 'shared', to: allHosts, ranges: [0, 0, 0, 4] });
  relay.pump();
  assert.equal([...sent[0]!.payload], [2, 2, 2, 2]);
});

test('router: splits a row between packets only if it is longer than a packet', () => {
  const listPacketBytes = (rowBytes: number, rows: number) => {
    const { relay, orders, sent } = open(0, 2, undefined, rowBytes);
    orders.push({
      kind: 'shared',
      to: allHosts,
      ranges: [1000, 1, 0, 8, 0, 0, 0, rows * rowBytes],
    });
    relay.pump();
    return sent.map(({ payload }) => payload.length);
  };
  const full = limits.wireBytes;
  assert.equal(listPacketBytes(400_000, 5), [800_008, 800_000, 400_000]);
  assert.equal(listPacketBytes(full, 2), [8, full, full]);
  assert.equal(listPacketBytes(full + 4, 1), [full, 12]);
});

test('router: sends shared data before the work, to the host of the worker', () => {
  const { relay, memory, orders, handed, sent, news } = open(0);
  memory.set([1, 2, 3, 4, 5, 6], 1000);
  orders.push({ kind: 'shared', to: allHosts, ranges: [1004, 1, 4, 2, 1000, 1, 0, 1] });
  orders.push(createOrder(4, 2));
  relay.pump();
  assert.equal(sent[0]?.header, {
    kind: 'shared',
    to: allHosts,
    ranges: [1, 4, 2, 1, 0, 1],
    run: 7,
  });
  assert.equal([...(sent[0]?.payload ?? [])], [5, 6, 1]);
  assert.equal(news(), ['1 shared', '2 shared', '1 order', '2 order']);
  assert.equal(handed, [[{ kind: 'work', clock: 2, active: 4, work: encodeForwarded('task 0') }]]);
  assert.match(relay.waitingFor, /^the report of worker 0 on rank 0 at clock 2$/);
  assert.is(relay.clockStatus.waitsFor, 1, 'another host');
  orders.push({ kind: 'end', totalClocks: 3 });
  relay.pump();
  assert.equal(news(), ['1 end', '2 end']);
  assert.equal(handed[0]?.at(-1), { kind: 'end' });
  assert.ok(relay.finished);
  assert.is(relay.clocks, 3);
});

test('router: writes shared ranges to their local addresses', () => {
  const { memory, packet } = open(1);
  const ranges = [2, 7, 2, 3, 0, 1];
  packet(0, { kind: 'shared', ranges }, Uint8Array.of(8, 9, 10));
  assert.equal([...memory.subarray(2006, 2010)], [0, 8, 9, 0]);
  assert.is(memory[3000], 10);
  assert.throws(() => packet(0, { kind: 'shared', ranges: [2, 0, 4] }, Uint8Array.of(1, 2, 3)));
});

test('router: a host gets one order, passes its parts on, and sends one report for its subtree', () => {
  const { relay, messages, handed, sent, packet, news } = open(1, 10);
  packet(0, createOrder(5));
  const works = [
    ...handed.flat().map(({ work }) => work),
    ...sent.map(({ header }) => header.values),
  ];
  assert.equal(
    works,
    [1, 2, 3, 4].map((worker) => encodeForwarded(`task ${worker}`)),
  );
  assert.equal(news(), ['2 order', '3 order']);
  packet(3, createReports([4]));
  messages.forEach((ring) => ring.push(report));
  relay.pump();
  assert.equal(
    [news(), relay.waitingFor, relay.clockStatus.waitsFor],
    [[], 'the reports of rank 2 at clock 5', 2],
  );
  packet(2, createReports([3]));
  assert.equal(
    unpackReports(sent[0].header).map(({ partial, pushMs }) => [partial, pushMs]),
    [
      ['p', 1],
      ['p', 1],
      [3, 3],
      [4, 4],
    ].map(([value, ms]) => [encodeForwarded(value), ms]),
  );
  assert.equal(news(), ['0 reports']);
});

test('router: an argument that all workers get travels once', () => {
  const works = upTo(100).map((first) => encodeForwarded({ argument: 'x'.repeat(1000), first }));
  assert.equal(
    packOrders(works, { clock: 0 }).map(({ values }) => values.length),
    [works[0].length + 99],
  );
});

test('router: stores only the relayed bytes that are meant for its host', () => {
  const { memory, packet, news } = open(1, 10);
  [1, 3, allHosts].forEach((to, i) =>
    packet(0, { kind: 'shared', to, ranges: [0, i, 1] }, Uint8Array.of(9)),
  );
  assert.equal([...memory.subarray(0, 3)], [9, 0, 9]);
  assert.equal(news(), ['3 shared', '2 shared', '3 shared']);
});

test('router: holds the reports until other hosts confirm the shared data, once for all workers', () => {
  const { relay, messages, packet, news } = open(1);
  packet(0, createOrder(3));
  messages[1]!.push({ kind: 'shared', to: 0, ranges: [1000, 1, 0, 1] });
  for (const ring of messages)
    ring.push({ kind: 'shared', to: 2, ranges: [1000, 1, 0, 1] }, report);
  relay.pump();
  assert.equal(news(), ['2 shared', '0 shared', '2 shared', '2 flush']);
  assert.is(relay.waitingFor, 'rank 2 to confirm shared data at clock 5');
  packet(2, { kind: 'flushed', clock: 5 });
  assert.equal(news(), ['0 reports']);
  packet(0, createOrder(3, 6));
  for (const ring of messages) ring.push({ ...report, clock: 6 });
  relay.pump();
  assert.equal(news(), ['0 reports'], 'nothing is owed any more');
});

test('router: a report to the local scheduler also waits for the confirmation', () => {
  const { relay, orders, messages, reported, packet, news } = open(0);
  orders.push(createOrder(1));
  messages[0]!.push({ kind: 'shared', to: 2, ranges: [1000, 1, 0, 1] }, report);
  relay.pump();
  assert.equal([reported, news()], [[], ['2 shared', '2 flush']]);
  packet(2, { kind: 'flushed', clock: 5 });
  assert.equal(reported, [toReportBatch(0, report, [])]);
});

test('router: rank 0 holds reports that have overtaken their shared data', () => {
  const { relay, orders, messages, reported, packet } = open(0, 10);
  orders.push(createOrder(5));
  messages[0]!.push(report);
  relay.pump();
  assert.is(relay.waitingFor, 'the reports of ranks 1 to 3 at clock 5');
  packet(1, createReports([1, 2, 3, 4], { fences: [3, 2] }));
  const share = (from: number) =>
    packet(from, { kind: 'shared', ranges: [0, 0, 1] }, Uint8Array.of(1));
  [3, 2].forEach(share);
  assert.equal([reported, relay.waitingFor], [[], 'the shared data of rank 3 at clock 5']);
  share(3);
  assert.is(reported.length, 1);
});

test('router: two hosts need no flush, since one link orders data before work', () => {
  const { relay, messages, orders, reported, news } = open(0, 2);
  orders.push(createOrder(1));
  messages[0]!.push({ kind: 'shared', to: 1, ranges: [1000, 1, 0, 1] }, report);
  relay.pump();
  assert.equal(reported, [toReportBatch(0, report, [])]);
  orders.push(createOrder(2, 6));
  relay.pump();
  assert.equal(news(), ['1 shared', '1 order']);
});

test('router: acknowledges a flush', () => {
  const { packet, news } = open(2);
  packet(1, { kind: 'flush', clock: 1 });
  assert.equal(news(), ['1 flushed']);
});

test('router: sends large ranges in chunks, subject to backpressure', () => {
  const { relay, memory, messages, sent, room, packet } = open(1);
  packet(0, createOrder(2));
  const bytes = 2 * limits.wireBytes + 5;
  memory.forEach((_, i) => (memory[i] = i % 251));
  messages[0]!.push({ kind: 'shared', to: 0, ranges: [3, 0, 3, bytes, 1000, 1, 0, 2] }, report);
  room.links = false;
  relay.pump();
  relay.pump();
  assert.is(sent.length, 0);
  room.links = true;
  relay.pump();
  assert.equal(
    sent.map(({ header, payload }) => [header.kind, payload.length]),
    [
      ['shared', limits.wireBytes],
      ['shared', limits.wireBytes],
      ['shared', 7],
      ['reports', 0],
    ],
  );
  const other = new Uint8Array(memory.length);
  for (const { header, payload } of sent) {
    if (header.kind !== 'shared') continue;
    let at = 0;
    for (let i = 0; i < header.ranges.length; i += 3) {
      const [space = 0, from = 0, size = 0] = header.ranges.slice(i, i + 3);
      other.set(payload.subarray(at, at + size), space * 1000 + from);
      at += size;
    }
  }
  assert.equal(Buffer.compare(other.subarray(3, 3 + bytes), memory.subarray(3, 3 + bytes)), 0);
  assert.equal(relay.bytesSent, [bytes], 'bytes of tables are counted');
});

test('router: small ranges are also subject to backpressure', () => {
  const { relay, messages, room, news } = open(1);
  for (const offset of [0, 8])
    messages[0]!.push({ kind: 'shared', to: 0, ranges: [0, 1, offset, 8] });
  room.links = false;
  relay.pump();
  assert.equal(news(), []);
  room.links = true;
  relay.pump();
  assert.equal(news(), ['0 shared', '0 shared']);
});

test('router: allocates a buffer for an incoming piece and frees an outgoing one', () => {
  const { relay, memory, moved, messages, packet, sent, news } = open(1);
  memory.set([7, 8, 9], 3000);
  packet(0, createOrder(2));
  messages[0]!.push({ kind: 'passed', to: 2, space: 3, bytes: 3 }, report);
  relay.pump();
  assert.equal(moved, ['3 leaves after 2 packets']);
  assert.equal(sent[0]?.header, { kind: 'piece', spaceId: 3, bytes: 3, capacityBytes: 16, run: 7 });
  assert.equal([...(sent[1]?.payload ?? [])], [7, 8, 9]);
  assert.equal(news(), ['2 piece', '2 shared', '2 flush'], 'the report waits until it is there');
  packet(0, { kind: 'piece', spaceId: 5, bytes: 12, capacityBytes: 20 });
  assert.is(moved[1], '5 enters with 12 of 20 bytes');
});

test('router: queues pipelined work while an inbox is full, then delivers in order', () => {
  const { relay, orders, messages, handed, room } = open(0);
  room.inbox = false;
  orders.push(createOrder(3, 4), createOrder(3, 5));
  orders.push({ kind: 'end', totalClocks: 6 });
  relay.pump();
  assert.equal(handed, [[]]);
  assert.not(relay.finished, 'the end has not been handed out');
  assert.match(relay.waitingFor, /^the report of worker 0 on rank 0 at clock 4$/);
  room.inbox = true;
  relay.pump();
  assert.equal(
    handed[0]?.map((message) => (message.kind === 'work' ? message.clock : 'end')),
    [4, 5, 'end'],
  );
  assert.ok(relay.finished);
  messages[0]!.push({ ...report, clock: 4 });
  relay.pump();
  assert.is(relay.waitingFor, 'the reports of rank 1 at clock 4');
  assert.equal(relay.clockStatus, { clocks: [5, 4, 6], waitsFor: 1 });
});

test('router: work wakes only its worker', () => {
  const { packet, woken } = open(1);
  packet(0, createOrder(2));
  assert.equal(woken, [0]);
});

test('router: the scheduler is woken once, when its ring has taken all reports of a clock', () => {
  const { relay, orders, messages, reported, packet, room, woken } = open(0);
  orders.push(createOrder(4));
  messages[0]!.push(report);
  relay.pump();
  packet(2, createReports([3]));
  room.ring = false;
  packet(1, createReports([1, 2]));
  assert.equal([woken.splice(0), reported, relay.waitsForRing], [[0], [], true]);
  room.ring = true;
  relay.pump();
  assert.equal([woken, reported.flatMap(unpackReports).length], [['scheduler'], 4]);
});

test.run();
