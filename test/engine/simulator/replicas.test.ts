// Replicated tables on simulated hosts: staleness bounds, barriers, ends, and planted bugs. Random faults are in
// replicas-seeds.test.ts.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/base/limits.ts';
import { upTo } from '../../../src/base/lists.ts';
import { planRound } from '../../../src/engine/parameter-server/replicas/rounds.ts';
import { noFaults } from '../../../src/engine/simulator/faults.ts';
import type { SimulatedHost } from '../../../src/engine/simulator/simulated-host.ts';
import {
  checkReplicas,
  createPlan,
  createTable,
  drawReplicaPlan,
  listUses,
  runReplicas,
  type ReplicaPlan,
} from '../../helpers/replica-fuzz.ts';

const sortLags = (lags: ReadonlyMap<number, number>) => [...lags].sort(([a], [b]) => a - b);

for (const consistency of ['ssp', 'essp', 'auto', 'async'] as const) {
  test(`replicated tables: behind a straggler, reads reach the bound of their class (${consistency})`, () => {
    for (const [staleness, bounds] of [
      [2, [1, 2, 4, 8, 12]],
      [4, [2, 3, 5, 9, 13]],
    ] as const) {
      const plan = createPlan([1, 3, 2], { policy: { consistency, staleness }, audit: true });
      const { lags, hosts } = checkReplicas(plan);
      assert.equal(
        sortLags(lags),
        bounds.map((bound) => [bound, bound]),
      );
      const audited = hosts.flatMap(({ summaries }) => summaries.map((each) => each.auditedRows!));
      assert.is(
        audited.reduce((a, b) => a + b),
        24 * 6 * 21,
      );
    }
  });
}

/** Equal hosts, whose link has a round trip of `roundTripMs`. A clock takes about 1 ms. */
function planDelay(hosts: number, roundTripMs: number, more: Partial<ReplicaPlan> = {}) {
  const faults = { ...noFaults, link: { ...noFaults.link, latencyMs: roundTripMs / 2 } };
  const tables = [{ ...createTable(7, hosts), uses: [1e6, ...listUses(6)] }];
  const sizes = { partitions: hosts, passClocks: 128, barrierEvery: 128 };
  const policy = { consistency: 'essp', staleness: more.stalenessCap ?? 1 } as const;
  const ones = upTo(hosts).fill(1);
  return createPlan(ones, { tables, ...sizes, pushMs: ones, policy, faults, ...more });
}

/** Runs and checks a plan. */
function countRounds(plan: ReplicaPlan) {
  let rounds = 0;
  const plant = (host: SimulatedHost) => {
    const receive = host.packet.bind(host);
    host.packet = (from, packet) => {
      rounds = Math.max(rounds, 1 + ((packet.header as { round?: number }).round ?? 0));
      receive(from, packet);
    };
  };
  const { findings, lags, clocks } = runReplicas(plan, { plant });
  assert.equal(findings, []);
  return { rounds, lags, clocks };
}

test('replicated tables: the slower the link, the more clocks a round covers, also under --audit', () => {
  for (const audit of [false, true]) {
    const [fast, slow, slowest] = [0.1, 6, 100].map(
      (ms) => countRounds(planDelay(2, ms, { audit })).rounds,
    );
    assert.ok(fast! > 192 && slow! < 128 && slowest! < 48, `${fast}, ${slow}, ${slowest} rounds`);
  }
});

test('replicated tables: long rounds keep an explicit staleness, barriers and early ends', () => {
  for (const hosts of [2, 3])
    for (const stalenessCap of [1, 6, 40]) {
      const { lags, rounds } = countRounds(planDelay(hosts, 60, { stalenessCap, audit: true }));
      assert.ok(Math.max(...lags.values()) <= stalenessCap);
      assert.is(rounds === 256, stalenessCap === 1);
    }
  for (const barrierEvery of [7, 50])
    assert.is(countRounds(planDelay(2, 60, { barrierEvery })).lags.get(0), 0);
  // An end must be decided before another host can reach it: two hosts may be 16 clocks apart there, and five hosts 1.
  for (const [hosts, endAt, clocks] of [
    [2, 3, 128],
    [2, 109, 128],
    [2, 111, 256],
    [5, 124, 128],
    [5, 126, 256],
  ])
    assert.is(
      countRounds(planDelay(hosts!, 60, { barrierEvery: NaN, passes: 3, endAt })).clocks,
      clocks,
    );
});

test('replicated tables: an explicit staleness caps every row, also of a table that declares more', () => {
  for (const threads of [[3], [1, 2]])
    for (const staleness of [0, 1, 3, 4])
      for (const declared of [{}, { staleness: 6 }]) {
        const tables = [{ ...createTable(21, 6), uses: listUses(21), ...declared }];
        const policy = { consistency: 'essp', staleness } as const;
        const plan = createPlan(threads, { tables, policy, stalenessCap: staleness });
        assert.ok(Math.max(...checkReplicas(plan).lags.values()) <= staleness);
      }
});

test('replicated tables: a barrier sees all earlier clocks, between passes and within one', () => {
  for (const barrierEvery of [12, 5, 1])
    assert.is(checkReplicas(createPlan([2, 1, 1], { barrierEvery })).lags.get(0), 0);
});

test('replicated tables: an early end stops all workers after the same pass', () => {
  const table = createTable(5, 6);
  const unbounded = { ...table, name: 'other', accumulators: 0, access: 'snapshot' } as const;
  for (const consistency of ['essp', 'async'] as const)
    for (const endAt of [0, 1, 2, 3]) {
      const { clocks } = checkReplicas(
        createPlan([1, 1, 2], {
          tables: [{ ...unbounded, staleness: 0 }, table],
          policy: { consistency, staleness: 1 },
          passClocks: 2,
          passes: 9,
          endAt,
        }),
      );
      assert.ok(clocks > endAt && clocks <= endAt + 6 && clocks % 2 === 0, `${clocks} clocks`);
    }
});

test('replicated tables: a table that is read only at barriers is complete there, and holds no worker back in between', () => {
  const replicated = createTable(5, 6);
  const sums = { ...replicated, name: 'sums', accumulators: 0, access: 'snapshot' } as const;
  for (const consistency of ['ssp', 'essp'] as const)
    for (const endAt of [undefined, 3]) {
      const { lags, clocks } = checkReplicas(
        createPlan([1, 2, 1], {
          tables: [replicated, { ...sums, barrierOnly: true }],
          policy: { consistency, staleness: 4 },
          barrierEvery: 12,
          passes: 3,
          endAt,
        }),
      );
      assert.is(lags.get(0), 0);
      assert.is(clocks, endAt === undefined ? 36 : 12);
    }
});

test('replicated tables: a crashed host ends the others with ERR_PEER_LOST', () => {
  for (const leavesConnectionsOpen of [false, true]) {
    const plan = createPlan([1, 2, 1], { settings: drawReplicaPlan(1).settings });
    const crashes = [{ rank: 1, atMs: 60, leavesConnectionsOpen }];
    const { faults } = checkReplicas({ ...plan, faults: { ...plan.faults, crashes } });
    assert.equal(
      faults.map(({ code }) => code),
      ['ERR_PEER_LOST', 'ERR_PEER_LOST'],
    );
  }
});

test('replicated tables: a round of more chunks than the window arrives over a slow link', () => {
  const tables = [createTable(20_000, 2, 1000), { ...createTable(9, 2), name: 'small' }];
  const link = { ...noFaults.link, latencyMs: 1, jitterMs: 3, bytesPerMs: 20_000 };
  const faults = { ...noFaults, link, resets: [{ a: 0, b: 1, atMs: 90 }] };
  const plan = createPlan([1, 1], { tables, partitions: 2, passClocks: 1, passes: 1, faults });
  const { hosts, maxQueuedBytes } = checkReplicas({ ...plan, sliceMs: 0 });
  const { replicaChunksMax, replicaChunkBytesMax } = limits;
  const schedule = { ...hosts[1]!.plan.cluster!.replication!, passClocks: 1, clocks: 1, hosts: 2 };
  assert.ok(planRound(schedule, { first: 0, last: 1 }).length > 2 * replicaChunksMax);
  // A link has this host's deltas and its merged chunks; one more chunk covers bits and headers.
  const bound = (replicaChunksMax + 1) * replicaChunkBytesMax;
  assert.ok(maxQueuedBytes > replicaChunkBytesMax && maxQueuedBytes <= bound, `${maxQueuedBytes}`);
});

/** Rank 1 leaves its most frequent row out of every round. */
function skipRow({ arena, plan }: SimulatedHost, rank: number): void {
  const first = plan.cluster!.replication!.tables[0]!.order / 4;
  if (rank === 1) arena.i32[first] = arena.i32[first + 1]!;
}

/** All hosts exchange one class less often than its bound allows. */
function delayClass({ plan }: SimulatedHost): void {
  const { classes } = plan.cluster!.replication!.tables[0]!;
  Object.assign(classes[2]!, { period: classes[2]!.period + 1 });
}

for (const [name, canary, planted] of [
  ['reads begin a clock early', 'early-read', {}],
  ['a host skips a row', undefined, { plant: skipRow }],
  ['a class is exchanged a clock late', undefined, { plant: delayClass }],
] as const) {
  test(`replicated tables: the counts and --audit each detect an injected bug (${name})`, () => {
    const plan = createPlan([1, 2, 1], { canary });
    assert.match(runReplicas(plan, planted).findings.join(), 'staleness');
    const [fault] = runReplicas(
      { ...plan, audit: true },
      { ...planted, ignoresReads: true },
    ).faults;
    assert.is(fault?.code, 'ERR_STALENESS');
    assert.match(fault!.message, /table "weights", row \d+/);
  });
}

test('replicated tables: hosts that differ in uses or staleness fail with ERR_PROGRAM', () => {
  const table = { ...createTable(21, 6), uses: listUses(21) };
  // Reversed uses give classes of the same sizes.
  for (const change of [{ uses: table.uses.toReversed() }, { uses: undefined }, { staleness: 2 }]) {
    const vary = (rank: number) => ({ tables: [rank === 2 ? { ...table, ...change } : table] });
    const { faults } = runReplicas(createPlan([1, 1, 1]), { vary, ignoresReads: true });
    assert.is(faults.length, 3);
    for (const { code, message } of faults) {
      assert.is(code, 'ERR_PROGRAM');
      assert.match(message, 'the same rows, uses and staleness on all hosts');
    }
  }
});

test.run();
