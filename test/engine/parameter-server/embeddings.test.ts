// Large tables of which a push touches some rows: concurrent folds, rows on demand, initial values and growing logs.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import type { Arena } from '../../../src/engine/memory/arena.ts';
import { openControl, Stopped } from '../../../src/engine/parameter-server/control.ts';
import { allocateLogs, openDeltaLog } from '../../../src/engine/parameter-server/delta-log.ts';
import { foldLog, wholeTable } from '../../../src/engine/parameter-server/fold.ts';
import { createLock } from '../../../src/engine/parameter-server/lock.ts';
import { findOwnedRows, type RunPlan } from '../../../src/engine/runtime/plan.ts';
import { denseRow, runCluster, tryCluster } from '../../helpers/cluster.ts';
import { importProgram, request, withHost } from '../../helpers/hosts.ts';
import { shardWith } from '../../helpers/ps-planted.ts';
import { createBench } from '../../helpers/wire.ts';
import { countUses, program, type EmbeddingOptions } from '../../programs/embedding-program.ts';

type Finished = { readonly arena: Arena; readonly plan: RunPlan };

/** The table, from the owners of its rows. */
const collectRows = (hosts: readonly Finished[]) =>
  hosts.flatMap(
    ({
      arena,
      plan: {
        cluster,
        tables: [table],
      },
    }) => {
      const { first, last } = findOwnedRows(cluster, table!.rows);
      return upTo(last - first).map((i) => denseRow(arena, table!, first + i));
    },
  );

function checkCounts(hosts: readonly Finished[], options: EmbeddingOptions) {
  const rows = collectRows(hosts);
  for (const partition of upTo(hosts[0]!.plan.partitions)) {
    assert.equal(
      rows.map((row) => row[partition]),
      [...countUses(options, partition, options.clocks)],
    );
  }
}

const runOnThreads = (options: EmbeddingOptions, check: (host: Finished) => void) =>
  withHost(3, async (host) => {
    const run = { consistency: 'ssp', staleness: options.staleness, partitions: 4 } as const;
    const { plan } = await host.run(
      await importProgram('embedding-program'),
      request('embedding-program', options, run),
    );
    check({ arena: host.arena, plan });
  });

const small = { clocks: 12, staleness: 2, rows: 600, batch: 20, optimized: true };

test('concurrent folds lose no update, and reads see each push atomically', () => {
  const options = { clocks: 100, staleness: 20, rows: 10_000, batch: 10_000, optimized: true };
  return runOnThreads(options, (host) => checkCounts([host], options));
});

test('table lock: a writer may enter only rows that the previous writer has released', () => {
  const [{ arena }] = runCluster(program, {
    hosts: 1,
    consistency: 'bsp',
    options: small,
  }) as unknown as [Finished];
  // In a stopped run, a wait throws.
  const control = { ...openControl(arena, 2), stopped: () => true };
  const [first, second] = [0, 1].map((thread) => createLock(arena, control, { thread }));
  first!.sweep('write', (advance) => {
    advance(100);
    advance(200);
    second!.sweep('write', (follow) => {
      follow(100);
      assert.throws(
        () => follow(101),
        (error: unknown) => error instanceof Stopped,
      );
      advance(300);
      follow(200);
    });
  });
  assert.is(
    first!.read(() => second!.read(() => 'shared')),
    'shared',
  );
});

for (const [consistency, staleness] of [
  ['bsp', 0],
  ['ssp', 2],
  ['essp', 1],
  ['essp', 4],
] as const) {
  test(`exact prefetch: every row is within the staleness bound, and no update is lost (${consistency}, s = ${staleness})`, () => {
    for (const variant of [{}, { cacheRows: 250 }, { cacheRows: 250, optimized: false }]) {
      const options = { ...small, ...variant, staleness };
      checkCounts(
        runCluster(program, { hosts: 3, consistency, staleness, options, slowRank: 1 }),
        options,
      );
    }
  });
}

test('exact prefetch: only the first push fetches on demand, and less data is sent', () => {
  const options = { ...small, clocks: 30, cacheRows: 600 };
  const run = { hosts: 4, threads: 1, consistency: 'essp', staleness: 2, options } as const;
  const [exact, eager] = [true, false].map((exactPrefetch) =>
    runCluster({ ...program, exactPrefetch }, run),
  );
  assert.equal(
    exact!.map(({ arena }) => openControl(arena, 1).granted(0)),
    [1, 1, 1, 1],
  );
  assert.ok(exact![0]!.tableBytes[0]! < eager![0]!.tableBytes[0]!);
});

test('a 16-bit table sends about half the bytes, loses no gradient, and ends at full precision', () => {
  const encoded: typeof program = {
    ...program,
    tables: (setup) => [{ ...program.tables(setup)[0]!, encoding: 'bf16' }],
  };
  // Dense gradients of small integers, which bf16 holds exactly. It cannot hold the random initial values.
  const push: typeof program.push = (ctx) => {
    const deltas = ctx.table('uses').incRange(0, 40) / 4;
    for (const row of upTo(40)) ctx.arena.f32.fill(1, deltas + 64 * row, deltas + 64 * row + 60);
  };
  for (const variant of [{}, { cacheRows: 40 }]) {
    const options = { ...small, ...variant, clocks: 40, rows: 40, batch: 40, staleness: 1 };
    const run = { hosts: 2, threads: 1, consistency: 'essp', staleness: 1, options } as const;
    checkCounts(runCluster(encoded, run), options);
    const [full, half] = [program, encoded].map((each) => runCluster({ ...each, push }, run));
    assert.ok(half![0]!.tableBytes[0]! < 0.6 * full![0]!.tableBytes[0]!);
    assert.equal(collectRows(half!), collectRows(full!));
    const { arena, plan } = half![0]!;
    if (!('cacheRows' in variant))
      assert.equal(denseRow(arena, plan.tables[0]!, 39), collectRows(full!)[39]);
  }
});

test('a table encoding needs an optimizer', () => {
  const spec = { name: 't', rows: 1, columns: 4, encoding: 'bf16' } as const;
  assert.throws(() => createBench().tables([spec]), /an encoding requires an optimizer/);
});

test('the audit finds a row that its owner sent with too old a clock', () => {
  const machines = shardWith(() => ({
    changed: (outputs) =>
      outputs.map((output) => (output.kind === 'push' ? { ...output, clock: 0 } : output)),
  }));
  const run = {
    hosts: 3,
    threads: 1,
    consistency: 'ssp',
    staleness: 2,
    options: small,
    slowRank: 1,
  } as const;
  const { fault } = tryCluster(program, { ...run, more: { tuning: { machines } } });
  assert.is(fault?.code, 'ERR_STALENESS');
  assert.match(fault!.message, 'clocks of another host');
});

test('an initial function without a generator is called for all rows in order', () =>
  withHost(3, async (host) => {
    let calls = 0;
    const initial = () => new Float32Array(63).fill(calls++, 62);
    const tables: typeof program.tables = (setup) => [{ ...program.tables(setup)[0]!, initial }];
    const { plan } = await host.run(
      { ...program, tables },
      request('embedding-program', small, { partitions: 3 }),
    );
    assert.equal(
      collectRows([{ arena: host.arena, plan }]).map((row) => row[62]),
      upTo(small.rows),
    );
  }));

test('uniform initial values fill their range, and are the same on any threads and hosts', () => {
  const options = { ...small, cacheRows: 300 };
  const readRandom = (hosts: readonly Finished[]) =>
    collectRows(hosts).flatMap((row) => row.slice(60));
  const values = readRandom(
    runCluster(program, { hosts: 2, consistency: 'bsp', options, seed: request('', {}).seed }),
  );
  assert.is(new Set(values).size, 1800);
  // Each quarter of the range expects 450 values, with a standard deviation of 18.
  for (const low of [-2, -1, 0, 1])
    assert.ok(Math.abs(values.filter((x) => Math.floor(x) === low).length - 450) < 75);
  return runOnThreads(options, (host) => {
    assert.equal(host.plan.unfilled, [0]);
    assert.equal(readRandom([host]), values);
  });
});

test('a delta log grows without moving its records, reuses its memory, and has a limit', () => {
  const { arena, place, tables: createTables } = createBench();
  const tables = createTables([{ name: 't', rows: 500, columns: 4 }]);
  const log = openDeltaLog(arena, allocateLogs(arena, 64), 64, true);
  const marks = upTo(2).map((clock) => {
    log.clear();
    assert.ok(log.isEmpty());
    for (const at of [500, 1, 300, 500].map((count) => log.range(tables[0]!, 0, count)))
      arena.f32[at / 4] = 1;
    assert.not.ok(log.isEmpty());
    foldLog(place, tables, log, { share: wholeTable, clock });
    return arena.mark();
  });
  assert.equal(denseRow(arena, tables[0]!, 0), [8, 0, 0, 0]);
  assert.is(marks[0], marks[1]);
  assert.throws(
    () => log.range({ ...tables[0]!, rows: 2 ** 26 }, 0, 2 ** 26),
    /use a smaller batch/,
  );
});

test.run();
