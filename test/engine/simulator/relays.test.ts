// Exact prefetches on more than eight simulated hosts, which relay their short packets (src/engine/mailbox/relay-node.ts).
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/base/limits.ts';
import { upTo } from '../../../src/base/lists.ts';
import { decodePart, RelayReceiver, RelaySender } from '../../../src/engine/mailbox/relay-links.ts';
import type { LanePacket } from '../../../src/engine/mailbox/relay-links.ts';
import type { TableSpec } from '../../../src/engine/parameter-server/types.ts';
import { fuzz } from '../../helpers/fuzz.ts';
import { runPlan } from '../../helpers/ps-fuzz.ts';
import { drawPlan, type FuzzPlan } from '../../helpers/ps-plan.ts';

const { relayedBytesMax } = limits;
test.after.each(() => void Object.assign(limits, { relayedBytesMax }));

/** A drawn plan, changed so that it uses relays. Every third one creates a table. */
function drawRelayPlan(seed: number, hosts: number): FuzzPlan {
  // Prefetches of even seeds are exact.
  const plan = drawPlan(2 * seed, hosts);
  const rows = { rows: 400, columns: 2, access: 'rows' } as const;
  const tables: readonly TableSpec[] = [
    ...plan.tables.map(({ staleness: _, ...spec }) => spec),
    { name: 'embeddings', ...rows, ...(seed % 2 === 0 && { cacheRows: 150 }) },
  ];
  const created = { name: 'created', ...rows, staleness: seed % 2 };
  return {
    ...plan,
    tables,
    prefetches: true,
    consistency: 'essp',
    staleness: 1,
    sending: { ...plan.sending, early: false, bytesPerSecond: undefined },
    ...(seed % 3 === 0 && {
      tables: [...tables, created],
      createdAt: seed % plan.clocks,
      audit: false,
    }),
  };
}

test('relays: reads respect staleness bounds, and sums are exact, while faults happen', () => {
  const total = { finished: 0, faults: 0 };
  const seeds = fuzz({ seeds: 40, quickSeeds: 10, seconds: 30 }, (seed) => {
    // Low limits send some of the packets directly.
    Object.assign(limits, { relayedBytesMax: [relayedBytesMax, 200, 80, 2000, 0][seed % 5] });
    const plan = drawRelayPlan(seed, 9 + (seed % 4));
    const { findings, last, hasRelays, finished, faults } = runPlan(plan);
    if (findings.length > 0) assert.unreachable([...last(), ...findings].join('\n'));
    assert.ok(hasRelays);
    total.finished += finished;
    total.faults += faults;
  });
  if (seeds >= 10) assert.ok(total.finished > 4 * seeds && total.faults > 0, JSON.stringify(total));
});

test('relays: a lane keeps its order when direct packets overtake relayed ones', () => {
  const direct: LanePacket[] = [];
  const sender = new RelaySender({ rank: 0, size: 2 }, (_, sent) =>
    direct.push(sent as LanePacket),
  );
  const send = (id: number, lane: 'up' | 'down', canWait: boolean) =>
    sender.send(1, { header: { kind: 'ask' }, payload: Uint8Array.of(id) }, lane, canWait);
  send(0, 'up', true);
  const relayed = sender.takeParts('up').map(decodePart);
  send(1, 'up', true);
  send(2, 'up', false);
  send(3, 'down', false);
  const receiver = new RelayReceiver(2);
  const arrivals = [...direct, ...relayed].flatMap((packet) =>
    Array.from(receiver.receive(0, packet), ({ payload }) => payload[0]),
  );
  assert.equal(arrivals, [3, ...upTo(3)]);
});

test('relays: after a long batch, requests go directly too', () => {
  let direct = 0;
  const sender = new RelaySender({ rank: 0, size: 2 }, () => (direct += 1));
  const sendClock = (bytes: number) => {
    sender.send(
      1,
      { header: { kind: 'batch', last: true }, payload: new Uint8Array(bytes) },
      'up',
      true,
    );
    sender.send(1, { header: { kind: 'ask' }, payload: new Uint8Array(4) }, 'up', true);
    return [direct, sender.takeParts('up').length];
  };
  assert.equal([8, 10_000, 8].map(sendClock), [
    [0, 2],
    [2, 0],
    [2, 2],
  ]);
});

test.run();
