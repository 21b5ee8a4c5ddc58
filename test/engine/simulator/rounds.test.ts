// Owned rows on more than eight simulated hosts, which exchange them in rounds (src/engine/mailbox/round-node.ts).
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { planRoundSteps, type RoundStep } from '../../../src/engine/mailbox/round-plan.ts';
import { compileKernels } from '../../../src/engine/memory/kernels.ts';
import { createPolicy, type Policy } from '../../../src/engine/parameter-server/freshness.ts';
import type { TableSpec } from '../../../src/engine/parameter-server/types.ts';
import type { TableView } from '../../../src/engine/parameter-server/views.ts';
import { defineProgram, type PartitionWork } from '../../../src/engine/program/program.ts';
import { defaultSendOptions } from '../../../src/engine/runtime/plan.ts';
import { noFaults } from '../../../src/engine/simulator/faults.ts';
import { parseNetworkFaults } from '../../../src/engine/simulator/options.ts';
import { SimulatedHost } from '../../../src/engine/simulator/simulated-host.ts';
import { Findings } from '../checkers/findings.ts';
import { Progress } from '../checkers/progress.ts';
import { fuzz } from '../../helpers/fuzz.ts';
import { getHostMemory, runHosts } from '../../helpers/fuzz-hosts.ts';
import { noData } from '../../helpers/hosts.ts';
import { runPlan } from '../../helpers/ps-fuzz.ts';
import { drawPlan, pickOne, type FuzzPlan } from '../../helpers/ps-plan.ts';

/** A drawn plan, changed so that it uses rounds. Every third one creates a table, which ends them. */
function drawRoundsPlan(seed: number, hosts: number): FuzzPlan {
  const [plan, prng] = [drawPlan(seed, hosts), createPrng(seed, 8)];
  const tables = plan.tables.map(({ cacheRows: _, ...spec }): TableSpec => {
    // A host does not read its own writes to a table with a reducer.
    const isReduced = spec.access === 'none' && spec.layout === 'dense' && spec.type === 'f32';
    return { ...spec, ...(isReduced && { reducer: 'nonnegative' }) };
  });
  const kind = pickOne(prng, [{}, { access: 'rows' }, { access: 'rows', cacheRows: 150 }]);
  const created = { name: 'created', rows: 400, columns: 2, ...kind };
  return {
    ...plan,
    tables,
    // Prefetches of even seeds are exact.
    prefetches: plan.prefetches && seed % 2 === 1,
    consistency: plan.consistency === 'async' ? 'essp' : plan.consistency,
    sending: { ...plan.sending, early: false, bytesPerSecond: undefined },
    ...(seed % 3 === 0 && {
      tables: [...tables, created],
      createdAt: prng.below(plan.clocks),
      audit: false,
    }),
  };
}

function check(plan: FuzzPlan) {
  // A mailbox may pause only where no worker of its one thread would wait for the table lock.
  const report = runPlan(plan, plan.exact ? {} : { sliceMs: 0 });
  const { findings, last, hasRounds } = report;
  if (findings.length > 0) assert.unreachable([...last(), ...findings].join('\n'));
  assert.is(hasRounds, plan.threads.length > 8);
  return report;
}

test('rounds: reads respect staleness bounds, and sums are exact, while faults happen', () => {
  const total = { finished: 0, faults: 0 };
  const seeds = fuzz({ seeds: 40, quickSeeds: 15, seconds: 30 }, (seed) => {
    const { finished, faults } = check(drawRoundsPlan(seed, 9 + (seed % 5)));
    total.finished += finished;
    total.faults += faults;
  });
  if (seeds >= 15) assert.ok(total.finished > 4 * seeds && total.faults > 0, JSON.stringify(total));
});

test('rounds: a host sends 12 messages on 16 hosts and 18 on 64, to hosts that expect them', () => {
  const countSends = (size: number) => {
    const plans = upTo(size).map((rank) => planRoundSteps(rank, size));
    const list = (name: (rank: number, step: RoundStep) => string[]) =>
      plans
        .flatMap((steps, rank) =>
          steps.flatMap((step, i) => name(rank, step).map((link) => `${i}: ${link}`)),
        )
        .sort();
    assert.equal(
      list((rank, { sends }) =>
        sends.flatMap(({ hosts }) => hosts.map((host) => `${rank} ${host}`)),
      ),
      list((rank, { sources }) => sources.map((host) => `${host} ${rank}`)),
    );
    const listReceivers = ({ sends }: RoundStep) => sends.flatMap(({ hosts }) => hosts);
    return Math.max(...plans.map((steps) => steps.flatMap(listReceivers).length));
  };
  assert.equal([16, 64].map(countSends), [12, 18]);
  for (const size of [9, 11, 32, 33, 47, 129]) assert.ok(countSends(size) <= 30, `${size} hosts`);
});

const jitter = (hosts: number) => parseNetworkFaults({ jitter: '5ms' }, hosts);

test('rounds: three levels of unequal groups', () => {
  const plan = { ...drawRoundsPlan(1, 35), clocks: 4, failure: undefined, faults: jitter(35) };
  const settings = { ...plan.settings, heartbeatMs: 1000, silenceMs: 3000 };
  assert.is(check({ ...plan, settings, consistency: 'essp', staleness: 1 }).finished, 35);
});

for (const consistency of ['ssp', 'essp'] as const) {
  test(`rounds: copies stay fresh after a created table has ended them (${consistency})`, () => {
    const plan = drawRoundsPlan(3, 9);
    const tables: readonly TableSpec[] = [
      plan.tables[0]!,
      { name: 'rows', rows: 12, columns: 1, access: 'rows' },
      { name: 'created', rows: 12, columns: 1, access: 'rows' },
    ];
    const run = { consistency, staleness: 1, clocks: 8, createdAt: 2, barrierEvery: 6 };
    // With no staleness, an owner's values often arrive after all batches for this host's own shard.
    for (const staleness of [0, 1]) {
      const own = tables.with(1, { ...tables[1]!, staleness });
      const changes = { ...run, tables: own, failure: undefined, faults: jitter(9) };
      assert.is(check({ ...plan, ...changes }).finished, 9);
    }
  });
}

test('rounds: bulk-synchronous runs are bit-identical to those of two hosts', () => {
  const runForTables = (hosts: number) =>
    check({
      ...drawRoundsPlan(hosts, hosts),
      seed: 1,
      threads: upTo(hosts).map((rank) => 1 + (rank % 2)),
      partitions: 29,
      clocks: 6,
      consistency: 'bsp',
      staleness: 0,
      exact: false,
      createdAt: undefined,
      prefetches: false,
      failure: undefined,
      faults: jitter(hosts),
      tables: [
        { name: 'own', rows: 29, columns: 1, type: 'i32' },
        { name: 'dense', rows: 3, columns: 2 },
        { name: 'rows', rows: 12, columns: 3, access: 'rows' },
        { name: 'reduced', rows: 20, columns: 5, reducer: 'nonnegative' },
        { name: 'replaced', rows: 40, columns: 1, reducer: 'replace' },
        { name: 'sparse', rows: 14, columns: 3, layout: 'sparse' },
      ],
      audit: false,
    }).tables;
  const [expected] = runForTables(2);
  for (const hosts of [9, 14])
    assert.equal(
      runForTables(hosts),
      upTo(hosts).map(() => expected),
    );
});

type SumsRun = { readonly policy?: Policy; readonly pushMs?: (rank: number) => number };

/** Runs `push` on 16 hosts; by default with staleness 1, and rank 0 is slow. The table "sums" has a row for each. */
function runSums(
  clocks: number,
  push: (sums: TableView, work: PartitionWork) => void,
  { policy = createPolicy('essp', 1), pushMs = (rank) => (rank === 0 ? 30 : 10) }: SumsRun = {},
) {
  const threads = upTo(16).fill(1);
  const program = defineProgram<unknown, PartitionWork, null>({
    name: 'sums',
    tables: () => [{ name: 'sums', rows: 16, columns: 1, type: 'i32' }],
    clocks: () => clocks,
    start: () => null,
    push: (ctx, work) => push(ctx.table('sums'), work),
  });
  const source = { program: { builtIn: 'sums' }, userKernels: undefined, canary: undefined };
  const request = {
    ...source,
    options: {},
    data: noData,
    partitions: 16,
    seed: 1,
    audit: false,
    policy,
  };
  const module = compileKernels('release');
  const { alive } = runHosts(
    { seed: 1, threads, settings: {}, faults: noFaults },
    {},
    {
      open({ time, changed }) {
        const findings = new Findings();
        const hosts = threads.map(
          (_, rank) =>
            new SimulatedHost({
              program,
              module,
              time,
              slowdowns: [],
              memory: getHostMemory(rank),
              request,
              place: { rank, size: 16, run: 1, threads, sending: defaultSendOptions },
              pushMs: () => pushMs(rank),
              changed: () => changed(rank),
            }),
        );
        return { hosts, findings, progress: new Progress(Infinity, findings) };
      },
      sampled: () => undefined,
    },
  );
  for (const { host } of alive) assert.ok(host.finished, host.describe());
  return alive.map(({ host }) => host);
}

test('rounds: a host gets a row back whose deltas cancel on the way', () => {
  const rows = upTo(16);
  const hosts = runSums(1, (sums, { partition }) => {
    if (partition === 0 || partition === 4) for (const row of rows) sums.inc(row, [partition - 2]);
  });
  for (const { arena, plan } of hosts) {
    const { at, rowBytes } = plan.tables[0]!;
    assert.ok(rows.every((row) => arena.i32[(at + row * rowBytes) / 4] === 0));
  }
});

test('rounds: a slow host reads all earlier clocks of hosts that stay ahead', () => {
  const seen: number[] = [];
  runSums(9, (sums, { partition }) => {
    if (partition === 0) seen.push(sums.get(6)[0]!);
    sums.inc(partition, [1]);
  });
  assert.equal(seen.slice(6), [6, 7, 8]);
});

/** What rank 1 reads of the clocks of rank 6, in each of its own. */
function listSeenClocks(clocks: number, run: SumsRun): readonly number[] {
  const seen: number[] = [];
  const push = (sums: TableView, { partition }: PartitionWork) => {
    if (partition === 1) seen.push(sums.get(6)[0]!);
    sums.inc(partition, [1]);
  };
  runSums(clocks, push, run);
  return seen;
}

test('rounds: with ssp, copies are refreshed only when they are too old', () => {
  const seen = listSeenClocks(12, { policy: createPolicy('ssp', 3), pushMs: () => 10 });
  assert.ok(
    seen.every((value, clock) => value >= clock - 3),
    seen.join(),
  );
  assert.ok(new Set(seen).size <= 5, seen.join());
});

test.run();
