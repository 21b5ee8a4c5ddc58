// The exchange of replicated tables on more hosts than one level merges, and how its work is shared among hosts and threads.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { allocateCleared } from '../../../src/engine/memory/arena.ts';
import type { SimulatedHost } from '../../../src/engine/simulator/simulated-host.ts';
import {
  checkReplicas,
  createPlan,
  createTable,
  listUses,
  runReplicas,
  type ReplicaPlan,
} from '../../helpers/replica-fuzz.ts';

function planHosts(hosts: number, more: Partial<ReplicaPlan> = {}) {
  const tables = [{ ...createTable(14, hosts), uses: listUses(14) }];
  return createPlan(upTo(hosts).fill(1), { partitions: hosts, tables, passes: 1, ...more });
}

type Header = { readonly kind: string; readonly straggler?: number };

/** Runs and checks a plan. Returns the headers that each host has received. */
function recordHeaders(plan: ReplicaPlan) {
  const headers = plan.threads.map((): Header[] => []);
  const plant = (host: SimulatedHost, rank: number) => {
    const receive = host.packet.bind(host);
    host.packet = (from, packet) => {
      headers[rank]!.push(packet.header as Header);
      receive(from, packet);
    };
  };
  const { findings, hosts } = runReplicas(plan, { plant });
  assert.equal(findings, []);
  return { headers, hosts };
}

test('merge trees: bounds, barriers, early ends, --audit and equal replicas hold in two levels', () => {
  const { lags } = checkReplicas(planHosts(11, { audit: true }));
  assert.is(lags.get(2), 2);
  const plan = planHosts(13, { passes: 3, barrierEvery: 5, endAt: 2 });
  const link = { ...plan.faults.link, jitterMs: 9 };
  const faults = { ...plan.faults, link, resets: [{ a: 3, b: 4, atMs: 70 }] };
  assert.is(checkReplicas({ ...plan, faults }).clocks, 12);
});

test('merge trees: in small rounds all hosts send alike, get two messages a clock, and learn who is slow', () => {
  const pushMs = upTo(19).map((rank) => (rank === 7 ? 1000 : 1));
  const { headers, hosts } = recordHeaders(planHosts(19, { passClocks: 38, pushMs }));
  const bytes = hosts.map(({ tableBytes }) => sumBy(tableBytes)).sort((a, b) => a - b);
  assert.ok(bytes[18]! <= 1.5 * bytes[9]!, bytes.join());
  for (const received of headers) {
    const count = (...kinds: string[]) =>
      sumBy(received, ({ kind }) => Number(kinds.includes(kind)));
    assert.is(count('deltas', 'sums', 'merged'), 2 * 2 * 18);
    assert.is(count('batch'), 18, 'however long the run takes, only its end is reported to all');
    assert.ok(received.every(({ kind, straggler }) => kind !== 'merged' || straggler === 7));
  }
});

test('replicated tables: waiting workers take chunks over from the mailbox', () => {
  const rows = 300;
  const stamps: Int32Array[] = [];
  // Workers have their own copies of the plan, so only the mailbox stamps the rows that it applies.
  const plant = ({ arena, plan }: SimulatedHost) => {
    const at = allocateCleared(arena, 4 * rows);
    stamps.push(arena.i32.subarray(at / 4, at / 4 + rows));
    Object.assign(plan.cluster!.replication!.tables[0]!, { audit: { stamps: at } });
  };
  const plan = createPlan([1, 3, 3], {
    tables: [createTable(rows, 7, 400)],
    partitions: 7,
    passClocks: 1,
    passes: 1,
  });
  assert.equal(runReplicas(plan, { plant }).findings, []);
  // It keeps the last of the three chunks.
  assert.equal(
    stamps.map((cells) => cells.filter(Boolean).length),
    [300, 100, 100],
  );
});

test('owned rows: a clock costs one message each way per host, not per table or partition', () => {
  const tables = upTo(4).map((i) => ({
    ...createTable(9, 6),
    name: `t${i}`,
    accumulators: 0,
    access: 'snapshot' as const,
  }));
  for (const policy of [
    { consistency: 'bsp', staleness: 0 },
    { consistency: 'essp', staleness: 1 },
  ] as const)
    for (const received of recordHeaders(createPlan([2, 2, 2], { tables, policy, passes: 1 }))
      .headers)
      // Batches and values of two peers in 12 clocks, and their final values.
      assert.ok(received.length <= 2 * (2 * 12 + 1), `${received.length} messages`);
});

test.run();
