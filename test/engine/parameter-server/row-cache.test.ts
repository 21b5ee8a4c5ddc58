// Tables with a bounded row cache: a host holds its own rows and some of the others', for tables of any size, and
// sums stay exact.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import type { SimulatedHost } from '../../../src/engine/simulator/simulated-host.ts';
import { defineProgram, type PartitionWork } from '../../../src/engine/program/program.ts';
import type { Consistency } from '../../../src/engine/parameter-server/freshness.ts';
import { foldRows } from '../../../src/engine/parameter-server/fold.ts';
import { createRowCache } from '../../../src/engine/parameter-server/row-cache.ts';
import { createSnapshots } from '../../../src/engine/parameter-server/read-copies.ts';
import { planTables } from '../../../src/engine/parameter-server/table.ts';
import type { TablePlan } from '../../../src/engine/parameter-server/types.ts';
import { createTableView } from '../../../src/engine/parameter-server/views.ts';
import { packValues } from '../../../src/engine/parameter-server/wire/values.ts';
import { checkPayload } from '../../../src/engine/parameter-server/wire/format.ts';
import { denseRow, findTable, tryCluster } from '../../helpers/cluster.ts';
import { importProgram, request, withHost } from '../../helpers/hosts.ts';
import { createBench } from '../../helpers/wire.ts';
import { incsAt, program, type ReadingOptions } from '../../programs/reading-program.ts';
import { all } from '../../helpers/long.ts';

const rowsOfValue = new Map<string, Buffer>();
function createRow(value: number, columns: number): Buffer {
  const known = rowsOfValue.get(`${value} ${columns}`);
  if (known !== undefined) return known;
  const row = Buffer.from(new Int32Array(columns).fill(value).buffer);
  rowsOfValue.set(`${value} ${columns}`, row);
  return row;
}

/** Sums of own rows, host by host, against the pushes. */
function checkSums(hosts: readonly SimulatedHost[], options: ReadingOptions, partitions: number) {
  const want = new Int32Array(options.rows);
  for (let partition = 0; partition < partitions; partition++) {
    for (let clock = 0; clock < options.clocks; clock++) {
      for (const row of incsAt(partition, clock, options)) want[row]! += 1;
    }
  }
  for (const { arena, plan } of hosts) {
    const table = findTable(plan, 'counts');
    const { first, last } = table.cache!.own;
    for (let row = first; row < last; row++) {
      const at = table.at + row * table.rowBytes;
      const found = Buffer.from(arena.u8.buffer, at, 4 * options.columns);
      const filled = createRow(want[row]!, options.columns);
      assert.ok(found.equals(filled), `row ${row}: ${arena.i32[at / 4]}, not ${want[row]}`);
    }
  }
}

const policies: [Consistency, number, boolean][] = [
  ['bsp', 0, false],
  ['ssp', 2, false],
  ['essp', 2, false],
  ['essp', 3, true],
  ['async', 0, false],
];

for (const [consistency, staleness, early] of policies) {
  for (const hosts of [2, 3]) {
    const how = `${consistency}, s = ${staleness}${early ? ', early' : ''}, ${hosts} hosts`;
    test(`row cache: reads respect the staleness bound and sums are exact (${how})`, () => {
      for (const ahead of [0, 2]) {
        const bound = consistency === 'async' ? 1000 : staleness;
        const options: ReadingOptions = {
          clocks: 40,
          staleness: bound,
          ahead,
          rows: 101,
          columns: 5,
          incRows: 2,
          readRows: 3,
          cacheRows: consistency === 'async' ? 60 : 26,
        };
        const run = { hosts, consistency, staleness, early, options, audit: true };
        const { fault, hosts: all } = tryCluster(program, run);
        assert.is(fault?.message, undefined, fault?.stack);
        assert.ok(
          all.every((host) => host.finished),
          all.map((host) => host.describe()).join('\n'),
        );
        checkSums(all, options, 2 * hosts);
      }
    });
  }
}

test('row cache: is disabled on a single host', async () => {
  await withHost(2, async (host) => {
    const options = { clocks: 8, staleness: 1, ahead: 2, rows: 50, columns: 3, cacheRows: 1 };
    const run = { consistency: 'ssp', staleness: 1, partitions: 2 } as const;
    const wanted = request('reading-program', options, run);
    const { plan } = await host.run(await importProgram('reading-program'), wanted);
    assert.is(findTable(plan, 'counts').cache, undefined);
  });
});

test('row cache: too few slots fail with ERR_LIMIT and a hint to raise cacheRows', () => {
  const options = { clocks: 8, staleness: 1, ahead: 0, rows: 500, columns: 3, cacheRows: 2 };
  const run = { hosts: 2, consistency: 'essp', staleness: 1, options } as const;
  const { fault } = tryCluster(program, run);
  assert.is(fault?.code, 'ERR_LIMIT');
  assert.match(fault?.message ?? '', 'table "counts" keeps 2 remote rows at a time');
  assert.match(fault?.message ?? '', 'raise cacheRows');
});

// The long suites take sixteen times as much.
const part = all ? 1 : 16;

test(`row cache: a ${2560 / part} MiB table fits on four hosts of ${700 / part} MiB`, () => {
  const options: ReadingOptions = {
    clocks: 6,
    staleness: 1,
    ahead: 1,
    rows: 640_000 / part,
    columns: 1024,
    cacheRows: 64,
    readRows: 8,
    incRows: 4,
  };
  const small = { ...program, deltaBytes: () => 2 ** 20 };
  const run = { hosts: 4, threads: 1, consistency: 'essp', staleness: 1 } as const;
  const arenaBytes = (700 / part) * 2 ** 20;
  const { fault, hosts } = tryCluster(small, { ...run, options, arenaBytes, audit: false });
  assert.is(fault?.message, undefined, fault?.stack);
  checkSums(hosts, { ...options, columns: 1024 }, 4);
});

test('row cache: the local shard of a table over 4 GiB can be read, written and packed', () => {
  const bench = createBench();
  const { arena, place } = bench;
  const own = { first: 900_000, last: 900_040 };
  const spec = {
    name: 'huge',
    rows: 1_000_000,
    columns: 65_536,
    access: 'rows',
    cacheRows: 3,
  } as const;
  const [table] = planTables(arena, [spec], { consistency: 'bsp', staleness: 0 }, () => own);
  const huge = table as TablePlan;
  assert.ok(huge.at < -(2 ** 37), 'row 0 would be far below the memory');
  const log = bench.log();
  const view = createTableView(arena, place.kernels, huge);
  view.bindTo(0, log, 0);
  const list = arena.allocate(64);
  arena.i32.set([900_007, 900_039], list / 4);
  view.incSpan(900_007, 10, [1, 2, 3]);
  view.incColumns(900_039, [65_535, 4], [5, 6]);
  arena.f32[view.incRows(list, 2) / 4] = 7;
  arena.f32[view.incRange(900_007, 1) / 4 + 65_535] = 8;
  foldRows(place, [huge], log, { selectRows: () => [own], clock: 0 });
  const snapshot = createSnapshots(place, true)(huge, { at: list, count: 2 });
  snapshot.copy!({ first: 0, last: huge.rows });
  view.bindTo(snapshot.at, log, 2, list);
  const found = [...view.each()].map(([row, values]) => [
    row,
    [...values].flatMap((value, column) => (value === 0 ? [] : [[column, value]])),
  ]);
  assert.equal(found, [
    [
      900_007,
      [
        [0, 7],
        [10, 1],
        [11, 2],
        [12, 3],
        [65_535, 8],
      ],
    ],
    [
      900_039,
      [
        [4, 6],
        [65_535, 5],
      ],
    ],
  ]);
  const payloads = packValues(place, huge, Int32Array.of(900_007, 900_039));
  for (const payload of payloads)
    assert.is(
      checkPayload(payload, [huge], () => own),
      undefined,
    );
});

test('row cache: CLOCK eviction gives a second chance and skips pinned and dirty rows', () => {
  const bench = createBench();
  const { arena } = bench;
  const spec = { name: 't', rows: 100, columns: 4, access: 'rows', cacheRows: 3 } as const;
  const [table] = planTables(arena, [spec], { consistency: 'bsp', staleness: 0 }, () => ({
    first: 0,
    last: 50,
  }));
  const touched = arena.allocate(128);
  const rowClocks = arena.allocate(400);
  const cache = createRowCache(bench.place, table!, table!.cache!, { touched, rowClocks });
  const at = arena.allocate(16);
  const one = (number: number) => {
    arena.i32[at / 4] = number;
    return { at, count: 1 };
  };
  const findSlot = (row: number) => {
    cache.locate(one(row), at);
    return arena.i32[at / 4]!;
  };
  const pin = (row: number) => cache.claim(one(row), at);
  const unpin = (row: number) => cache.unpin(one(findSlot(row)));
  const use = (row: number) => {
    pin(row);
    unpin(row);
    return findSlot(row);
  };
  const listResident = () =>
    Array.from({ length: 100 }, (_, row) => row).filter((row) => findSlot(row) < 3);
  for (const row of [60, 61, 62]) use(row);
  arena.i32[rowClocks / 4 + 60] = 5;
  use(63);
  assert.equal(listResident(), [61, 62, 63], 'all were used: the hand went round once');
  assert.equal([...cache.takeEvicted()], [60]);
  assert.equal([...cache.takeEvicted()], []);
  use(61);
  use(64);
  assert.equal(listResident(), [61, 63, 64], '61 was used again, 62 was not');
  assert.equal([...cache.takeEvicted()], [], 'the owner never thought that 62 is here');
  pin(61);
  arena.u8[touched + 63] = 1;
  for (const row of [70, 71, 72]) use(row);
  assert.equal(listResident(), [61, 63, 72], 'pinned, and with own deltas');
  pin(72);
  assert.is(cache.tryClaim(one(73), at), 0);
  assert.throws(() => use(73), /cacheRows/);
  unpin(61);
  const slot = findSlot(61);
  assert.is(use(73), slot);
  assert.equal(listResident(), [63, 72, 73]);
});

test('row cache: random access with constant eviction loses no update', () => {
  const wild = defineProgram<unknown, PartitionWork, number>({
    name: 'wild',
    tables: () => [{ name: 'counts', rows: 2000, columns: 2, access: 'rows', cacheRows: 40 }],
    clocks: () => 60,
    start: ({ arena }) => arena.allocate(64),
    reads({ state, arena }, { partition, clock }) {
      const prng = createPrng(partition, clock);
      for (let i = 0; i < 5; i++) arena.i32[state / 4 + i] = prng.below(2000);
      return { counts: { at: state, count: 5 } };
    },
    push(ctx, { clock }) {
      for (const [row, [sum]] of ctx.table('counts').each()) {
        if (sum! > 0 && sum! % 1 !== 0) throw new Error(`${row}: ${sum} at ${clock}`);
        ctx.table('counts').inc(row, [1, clock]);
      }
    },
  });
  const run = { hosts: 4, threads: 2, consistency: 'essp', staleness: 1, audit: false } as const;
  const { fault, hosts } = tryCluster(wild, run);
  assert.is(fault?.message, undefined, fault?.stack);
  let total = 0;
  for (const { arena, plan } of hosts) {
    const table = findTable(plan, 'counts');
    const { first, last } = table.cache!.own;
    for (let row = first; row < last; row++) total += denseRow(arena, table, row)[0]!;
  }
  assert.is(total, 60 * 8 * 5);
});

test.run();
