// Pushes that change private copies of rows: replicated tables under bsp, and sharded tables. And the errors for misuse.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { toFault } from '../../../src/base/errors.ts';
import type { TableSpec } from '../../../src/engine/parameter-server/types.ts';
import type { AnyProgram, PushContext } from '../../../src/engine/program/program.ts';
import { parseNetworkFaults } from '../../../src/engine/simulator/options.ts';
import { denseRow, runCluster, tryCluster, type ClusterRun } from '../../helpers/cluster.ts';
import {
  checkReplicas,
  createPlan,
  createTable,
  takeSnapshot,
  type ReplicaPlan,
} from '../../helpers/replica-fuzz.ts';
import { listVisitedRows } from '../../programs/replicated-program.ts';

const replicated = createTable(60, 6, 5);
const sharded = { ...replicated, access: 'rows', reducer: 'adaptiveSum' } as const;
const ways = [[1], [3], [1, 2], [2, 1, 3], [1, 3, 2, 1]];

/** Pushes overlap, so the result depends on their order. */
const createOrderedPlan = (threads: readonly number[], more: Partial<ReplicaPlan>) =>
  createPlan(threads, {
    tables: [replicated],
    visits: 5,
    passClocks: 6,
    policy: { consistency: 'bsp', staleness: 0 },
    faults: parseNetworkFaults({ jitter: '5ms' }, threads.length),
    ...more,
  });
const train = (threads: readonly number[], more: Partial<ReplicaPlan> = {}) =>
  checkReplicas(createOrderedPlan(threads, more));

test('in place: bsp is bit-identical on any threads and hosts, replicated or sharded', () => {
  const expected = train([2]).tables;
  const summed = train([2], { tables: [{ ...replicated, access: 'snapshot', accumulators: 0 }] });
  assert.not.equal(summed.tables, expected, 'the merge rule has an effect');
  for (const table of [replicated, sharded, { ...sharded, cacheRows: 32 }])
    for (const threads of ways)
      assert.equal(train(threads, { tables: [table] }).tables, expected, threads.join());
  assert.equal(train([1, 2], { check: true }).tables, expected, 'with --check');
});

test('in place: a bsp checkpoint resumes to the same bits on any hosts', () => {
  const expected = train([2]).tables;
  for (const before of [[1], [2, 1, 1]]) {
    const resume = takeSnapshot(train(before, { passes: 1 }).hosts);
    for (const threads of [[3], [1, 2]]) assert.equal(train(threads, { resume }).tables, expected);
  }
});

test('in place: with staleness, a sharded table counts every visit once, also through a small cache', () => {
  const want = upTo(60).map(() => upTo(6).map(() => 0));
  for (const clock of upTo(12))
    for (const partition of upTo(6))
      for (const row of listVisitedRows(60, 5, { partition, clock })) want[row]![partition]! += 2;
  for (const consistency of ['ssp', 'essp', 'async'] as const)
    for (const table of [replicated, sharded, { ...sharded, cacheRows: 32 }])
      for (const threads of [[2], [2, 1, 1]]) {
        const policy = { consistency, staleness: 2 };
        const [bytes] = train(threads, {
          tables: [table],
          policy,
          check: threads.length > 1,
        }).tables;
        const cells = new Float32Array(Uint8Array.from(bytes!).buffer);
        const counts = upTo(60).map((row) => [...cells.subarray(12 * row + 5, 12 * row + 11)]);
        assert.equal(counts, want, `${consistency} ${JSON.stringify(table)}`);
      }
});

type Context = PushContext<unknown, unknown>;

const small = { name: 'w', rows: 9, columns: 3, access: 'replicated' } as const;
const createProgram = (table: Partial<TableSpec>, parts: Partial<AnyProgram>): AnyProgram => ({
  name: 'small',
  tables: () => [{ ...small, ...table }],
  clocks: () => 2,
  start: () => undefined,
  push: () => undefined,
  ...parts,
});

function listRows(ctx: Context, ...rows: number[]) {
  const list = ctx.array('i32', rows.length);
  list.set(rows);
  return { at: list.byteOffset, count: rows.length };
}

test('in place: private copies stay where they are while a push locates many more', () => {
  const rows = 3000;
  const push = (ctx: Context) => {
    const table = ctx.table('w');
    const copies = upTo(rows).map((row) => table.edit((7 * row) % rows));
    copies.forEach((copy, row) => (copy[16]! += (7 * row) % rows));
    for (const row of upTo(rows)) table.edit(row)[0]! -= 1;
  };
  const program = createProgram({ rows, columns: 17, access: 'snapshot' }, { push });
  const { arena, plan } = runCluster(program, { hosts: 2, threads: 1, consistency: 'bsp' })[1]!;
  for (const row of upTo(rows))
    assert.equal(denseRow(arena, plan.tables[0]!, row), [-4, ...upTo(15).map(() => 0), 4 * row]);
});

test('in place: get returns a copy that has the changes of its push', () => {
  const seen = new Set<string>();
  const push = (ctx: Context) => {
    const table = ctx.table('w');
    table.edit(4).set([1, 2, 3]);
    table.get(4).fill(9);
    seen.add(table.get(4).join());
  };
  for (const staleness of [0, 1])
    runCluster(createProgram({}, { push }), { hosts: 1, consistency: 'essp', staleness });
  assert.equal([...seen], ['1,2,3']);
});

function findError(program: AnyProgram, run: Partial<ClusterRun>): string {
  const describe = (thrown: { code: string; message: string } | undefined) =>
    `${thrown?.code} ${thrown?.message}`;
  try {
    const defaults = { hosts: 2, threads: 1, consistency: 'essp', staleness: 1 } as const;
    return describe(tryCluster(program, { ...defaults, audit: false, ...run }).fault);
  } catch (thrown) {
    return describe(toFault(thrown));
  }
}

const locating = (...rows: number[]) => ({
  push(ctx: Context) {
    const { at, count } = listRows(ctx, ...rows);
    ctx.table('w').locate(at, count, at);
  },
});
const reading = (...rows: number[]) => ({
  reads: (ctx: Context) => ({ w: listRows(ctx, ...rows) }),
});
const pushing = (push: (table: ReturnType<Context['table']>, ctx: Context) => unknown) => ({
  push: (ctx: Context) => void push(ctx.table('w'), ctx),
});

const misuses: readonly (readonly [string, Partial<TableSpec>, Partial<AnyProgram>, RegExp])[] = [
  [
    'inc',
    {},
    pushing((w) => w.inc(0, [1, 1, 1])),
    /ERR_PROGRAM .*"w" is replicated, and takes no inc/,
  ],
  ['incRange', {}, pushing((w) => w.incRange(0, 2)), /ERR_PROGRAM .*takes no inc/],
  ['at', {}, pushing((w) => w.at), /ERR_PROGRAM .*"w" is replicated, and has no `at`/],
  ['a row past the end', {}, locating(0, 9), /ERR_PROGRAM .*rows 0 to 8, locate\(\) names 9/],
  ['a negative row', {}, pushing((w) => w.edit(-1)), /ERR_PROGRAM .*rows 0 to 8.* -1/],
  ['a negative count', {}, pushing((w) => w.locate(0, -1, 0)), /ERR_PROGRAM .*count >= 0, got -1/],
  [
    'locate outside a push',
    {},
    { reads: (ctx: Context) => (ctx.table('w').edit(0), {}) },
    /ERR_PROGRAM .*locate is allowed only in push/,
  ],
  [
    'an undeclared row',
    { access: 'rows' },
    { ...reading(1, 2), ...locating(2, 5) },
    /ERR_PROGRAM .*locate names row 5, which `reads` does not/,
  ],
  [
    'a row that is declared twice',
    { access: 'rows' },
    { ...reading(1, 1), ...locating(1) },
    /ERR_PROGRAM .*`reads` without duplicates/,
  ],
  ['integers', { access: 'snapshot', type: 'i32' }, locating(0), /ERR_PROGRAM .*needs a dense f32/],
  ['an unread table', { access: 'none' }, locating(0), /ERR_PROGRAM .*needs a dense f32/],
  [
    'a schedule',
    {},
    { schedule: () => undefined },
    /ERR_PROGRAM .*with schedule cannot be replicated/,
  ],
  [
    'a created table',
    {},
    pushing((_, ctx) => ctx.createTable({ ...small, name: 'late' })),
    /ERR_PROGRAM .*"late": a table created during a run cannot be replicated/,
  ],
  ['NaN', {}, pushing((w) => w.edit(4).fill(NaN)), /ERR_NOT_FINITE .*\b4\b/],
  ['sparse rows', { layout: 'sparse' }, {}, /ERR_CONFIG .*dense f32 rows/],
  ['a reducer', { reducer: 'nonnegative' }, {}, /ERR_CONFIG .*no reducer, optimizer or cacheRows/],
  ['only accumulators', { accumulators: 3 }, {}, /ERR_CONFIG .*less than columns/],
  [
    'plain accumulators',
    { access: 'rows', accumulators: 1 },
    {},
    /ERR_CONFIG .*accumulators requires/,
  ],
  ['plain uses', { access: 'rows', uses: upTo(9) }, {}, /ERR_CONFIG .*uses requires/],
];

for (const [name, table, parts, words] of misuses) {
  test(`in place: misuse is an error with and without staleness (${name})`, () => {
    for (const staleness of [0, 1])
      assert.match(findError(createProgram(table, parts), { staleness }), words);
  });
}

test('in place: uses needs a number >= 0 for each row', () => {
  const findUsesError = (uses: number[]) => findError(createProgram({ uses }, {}), {});
  assert.match(findUsesError(upTo(8)), /ERR_PROGRAM .*each of its 9 rows, got 8 numbers/);
  assert.match(findUsesError(upTo(9).with(3, NaN)), /ERR_PROGRAM .*got NaN for row 3/);
  assert.match(findUsesError(upTo(9).with(8, -1)), /ERR_PROGRAM .*got -1 for row 8/);
});

test('in place: --check finds a write past the last row of a replicated table', () => {
  const program = createProgram(
    {},
    pushing((w, { arena }) => (arena.f32[(w.edit(8).byteOffset + w.rowBytes) / 4] = 1)),
  );
  const found = findError(program, { check: true });
  assert.match(found, /ERR_PROGRAM .*a kernel wrote 4 bytes .* table "w"/);
});

test.run();
