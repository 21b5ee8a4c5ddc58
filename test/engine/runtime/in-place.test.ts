// Replicated tables on real threads: bsp, --check, and recordings.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import type { Arena } from '../../../src/engine/memory/arena.ts';
import { defaultSendOptions, type RunPlan } from '../../../src/engine/runtime/plan.ts';
import { planLockOrder } from '../../../src/engine/runtime/record/run-recording.ts';
import { replayRun } from '../../../src/engine/simulator/replayed-runs.ts';
import { createHostArena } from '../../../src/engine/simulator/simulated-host.ts';
import { Host, type HostOptions } from '../../../src/engine/supervisor/host.ts';
import { describeAudit } from '../../../src/engine/supervisor/audit-summary.ts';
import { denseRow } from '../../helpers/cluster.ts';
import { getHostMemory } from '../../helpers/fuzz-hosts.ts';
import { request, withHost } from '../../helpers/hosts.ts';
import { checkReplicas, createPlan, createTable } from '../../helpers/replica-fuzz.ts';
import { program } from '../../programs/replicated-program.ts';

const uniform = upTo(58).map((column) => Number(column < 50));
const table = { ...createTable(40, 8, 50), initial: { uniform } };
const options = { tables: [table], passClocks: 20, passes: 2, visits: 30 };
const stale = request('replicated-program', options, { consistency: 'essp', staleness: 3 });

const readRows = (arena: Arena, { tables }: RunPlan) =>
  upTo(table.rows).map((row) => denseRow(arena, tables[0]!, row));
const sumVisits = (rows: readonly number[][]) =>
  rows.flatMap((cells) => cells.slice(50)).reduce((a, b) => a + b);
const visits = 8 * 40 * 30 * 2;

async function withOwnHost(more: Partial<HostOptions>, body: (host: Host) => Promise<void>) {
  const host = new Host({ threads: 3, loaders: 1, variant: 'release', ...more });
  await body(host).finally(() => host.close());
}

test('replicated tables: bsp on real threads has the bits of simulated hosts', async () => {
  const bulk = request('replicated-program', options);
  const plan = createPlan([1, 2], { ...options, partitions: 8, policy: bulk.policy });
  const [simulated] = checkReplicas(plan).hosts;
  await withHost(3, async (host) => {
    const rows = readRows(host.arena, (await host.run(program, bulk)).plan);
    assert.equal(rows, readRows(simulated!.arena, simulated!.plan));
    assert.is(sumVisits(rows), visits);
  });
});

test('replicated tables: a recorded run replays to the same bits, also with --check and --audit', async () => {
  for (const check of [false, true]) {
    await withOwnHost({ recording: true, check }, async (host) => {
      const asked = { ...stale, audit: check };
      const result = await host.run(program, asked);
      const rows = readRows(host.arena, result.plan);
      assert.is(sumVisits(rows), visits);
      const audit = 'audit passed: 320 pushes read within the staleness bound of 3';
      assert.is(describeAudit(result), check ? audit : undefined);
      const arena = createHostArena(getHostMemory(0), 3);
      const { signal } = new AbortController();
      const [replayed] = await replayRun(
        { module: host.module, threads: [3], sending: defaultSendOptions, signal, run: 1 },
        [{ rank: 0, arena, program, request: asked, hooks: {} }],
        host.records,
      );
      assert.equal(readRows(arena, replayed!.plan), rows);
    });
  }
});

test('replicated tables: --record refuses several hosts, and stages', () => {
  const plan = (threads: number[], stages = {}) => {
    const [host] = checkReplicas(createPlan(threads)).hosts;
    return () => planLockOrder(host!.arena, { ...program, ...stages }, host!.plan);
  };
  assert.throws(plan([1, 1]), /only on one host, and without stages/);
  assert.throws(plan([2], { stages: () => 2 }), /only on one host, and without stages/);
});

test.run();
