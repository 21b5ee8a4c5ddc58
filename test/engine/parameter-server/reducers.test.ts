// Reducers: a row after deltas at its owner, against plain arithmetic, on threads and on hosts.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import { foldLog, wholeTable } from '../../../src/engine/parameter-server/fold.ts';
import { addPayload } from '../../../src/engine/parameter-server/wire/apply.ts';
import { packLog } from '../../../src/engine/parameter-server/wire/values.ts';
import { denseRow, runCluster, findTable, tryCluster } from '../../helpers/cluster.ts';
import { importProgram, request, withHost } from '../../helpers/hosts.ts';
import { anyNumbers, createBench, randomLog, readTable } from '../../helpers/wire.ts';
import { newCell, applyDelta, type CellReducer } from '../../oracle/reducers.ts';
import { incsOf, program, shape } from '../../programs/reducing-program.ts';
import type { TableSpec } from '../../../src/engine/parameter-server/types.ts';
import { fuzz } from '../../helpers/fuzz.ts';

const clocks = 9;
const reducers: readonly CellReducer[] = [
  'nonnegative',
  { softThreshold: 0.05 },
  { adaRevision: { initialStep: 0.3 } },
];
const formatReducer = (reducer: CellReducer) => JSON.stringify(reducer).replaceAll('"', '');

/** The table after a run whose clocks are folded in partition order. */
function expectedTable(reducer: CellReducer, partitions: number): number[][] {
  const table = Array.from({ length: shape.rows }, () =>
    Array.from({ length: shape.columns }, newCell),
  );
  for (let clock = 0; clock < clocks; clock++) {
    const seen = new Set<number>();
    for (let partition = 0; partition < partitions; partition++) {
      for (const { row, columns, values } of incsOf(partition, clock)) {
        const delta = new Float32Array(shape.columns);
        columns.forEach((column, i) => (delta[column] = values[i]!));
        applyDelta(reducer, table[row]!, delta, !seen.has(row));
        if (delta.some((value) => value !== 0)) seen.add(row);
      }
    }
  }
  return table.map((row) => row.map(({ value }) => value));
}

const readRows = (run: {
  arena: Parameters<typeof denseRow>[0];
  plan: Parameters<typeof findTable>[0];
}) =>
  Array.from({ length: shape.rows }, (_, row) =>
    denseRow(run.arena, findTable(run.plan, 'reduced'), row),
  );

for (const reducer of reducers) {
  for (const threads of [1, 3]) {
    test(`reducer: ${formatReducer(reducer)} is bit-exact under BSP on ${threads} threads`, async () => {
      await withHost(threads, async (host) => {
        const run = request('reducing-program', { clocks, reducer }, { partitions: 6 });
        const { plan } = await host.run(await importProgram('reducing-program'), run);
        assert.equal(readRows({ arena: host.arena, plan }), expectedTable(reducer, 6));
      });
    });
  }
  for (const hosts of [2, 3]) {
    test(`reducer: ${formatReducer(reducer)} is bit-exact under BSP on ${hosts} hosts`, () => {
      const options = { clocks, reducer };
      const run = { hosts, threads: 2, partitions: 6, consistency: 'bsp', options } as const;
      for (const host of runCluster(program, run)) {
        assert.equal(readRows(host), expectedTable(reducer, 6));
      }
    });
    test(`reducer: ${formatReducer(reducer)} ends identical on all ${hosts} hosts under staleness`, () => {
      const run = {
        hosts,
        consistency: 'essp',
        staleness: 2,
        options: { clocks, reducer },
      } as const;
      const [first, ...others] = runCluster(program, run).map(readRows);
      for (const other of others) assert.equal(other, first);
      const values = first!.flat();
      assert.ok(values.some((value) => value !== 0) && values.every(Number.isFinite));
      if (reducer === 'nonnegative') assert.ok(values.every((value) => value >= 0));
    });
  }
}

const kernel = { kernel: 'rows_add_nonnegative' };

/** Data, and how many pieces it has. */
const dataSections = [11, 12];

/** The library's kernels as a module of a user's, which has no constants where the library's are. */
function withoutConstants(): Buffer {
  const bytes = readFileSync(new URL('../wasm/kernels.release.wasm', import.meta.url));
  const kept = [bytes.subarray(0, 8)];
  for (let at = 8; at < bytes.length;) {
    const id = bytes[at]!;
    let [size, body, shift] = [0, at + 1, 0];
    for (let more = true; more; shift += 7) {
      const byte = bytes[body++]!;
      size += (byte & 127) * 2 ** shift;
      more = byte > 127;
    }
    if (!dataSections.includes(id)) kept.push(bytes.subarray(at, body + size));
    at = body + size;
  }
  return Buffer.concat(kept);
}

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-reducers-'));
const path = join(folder, 'own.wasm');
writeFileSync(path, withoutConstants());
test.after(() => rmSync(folder, { recursive: true }));

test('reducer: a custom kernel works as a reducer on threads and on hosts', async () => {
  await withHost(2, async (host) => {
    const options = { clocks, reducer: kernel };
    const run = { partitions: 6, userKernels: pathToFileURL(path).href };
    const wish = request('reducing-program', options, run);
    const { plan } = await host.run(await importProgram('reducing-program'), wish);
    assert.equal(readRows({ arena: host.arena, plan }), expectedTable('nonnegative', 6));
  });
  const more = { userModule: new WebAssembly.Module(withoutConstants()) };
  const options = { clocks, reducer: kernel };
  const run = { hosts: 2, threads: 1, partitions: 6, consistency: 'bsp', options, more } as const;
  for (const host of runCluster(program, run)) {
    assert.equal(readRows(host), expectedTable('nonnegative', 6));
  }
});

test('reducer: rejects a missing export, unsupported tables and invalid parameters', () => {
  const options = { clocks, reducer: { kernel: 'none' } };
  const { fault } = tryCluster(program, { hosts: 2, consistency: 'essp', options });
  assert.is(fault?.code, 'ERR_PROGRAM');
  assert.match(fault?.message ?? '', 'table "reduced": its reducer is an export');
  assert.match(fault?.message ?? '', 'which has no "none"');
  const bench = createBench();
  const refusals: [Partial<TableSpec>, RegExp][] = [
    [{ layout: 'sparse', reducer: 'nonnegative' }, /a reducer requires dense rows/],
    [{ access: 'owned', reducer: 'nonnegative' }, /a reducer requires dense rows/],
    [{ type: 'i32', reducer: 'nonnegative' }, /requires f32 values/],
    [{ columns: 65_537, reducer: 'nonnegative' }, /at most 65536 columns/],
    [{ reducer: { softThreshold: -1 } }, /softThreshold must be a number >= 0/],
    [{ reducer: { adaRevision: { initialStep: NaN } } }, /initialStep must be a number >= 0/],
  ];
  for (const [spec, words] of refusals) {
    assert.throws(() => bench.tables([{ name: 't', rows: 2, columns: 3, ...spec }]), words);
  }
});

test('reducer: applying a serialized log is bit-identical to a local fold', () => {
  const bench = createBench();
  const { place } = bench;
  fuzz({ seeds: 60, first: 0, seconds: 1 }, (seed) => {
    bench.reset();
    const prng = createPrng(seed, 5);
    const reducer = reducers[seed % 3]!;
    const spec = { name: 't', rows: 40, columns: 1 + prng.below(40), reducer };
    const [[direct], [sent]] = [bench.tables([spec]), bench.tables([spec])];
    for (let clock = 0; clock < 3; clock++) {
      const { log } = randomLog(bench, [direct!], prng, {
        records: 12,
        fill: 0.1,
        value: anyNumbers,
      });
      foldLog(place, [direct!], log, { share: wholeTable, clock });
      for (const range of [
        { first: 0, last: 17 },
        { first: 17, last: 40 },
      ]) {
        for (const payload of packLog(place, log, [direct!], () => range)) {
          addPayload(place, payload, [sent!], clock);
        }
      }
    }
    assert.equal(readTable(bench, sent!), readTable(bench, direct!), `case ${seed}`);
  });
});

test('reducer: rows owned by other hosts use plain addition', () => {
  const bench = createBench();
  const { place } = bench;
  const spec = { name: 't', rows: 30, columns: 6 };
  const [plain] = bench.tables([spec]);
  const [full] = bench.tables([{ ...spec, reducer: { softThreshold: 0.5 } }]);
  const own = { first: 8, last: 21 };
  const [whole, part] = [
    full!,
    { ...bench.tables([spec])[0]!, reducer: { ...full!.reducer!, own } },
  ];
  const prng = createPrng(4, 4);
  const { log } = randomLog(bench, [plain!], prng, { records: 60, fill: 0.3, value: anyNumbers });
  for (const table of [plain!, whole, part]) {
    foldLog(place, [table], log, { share: wholeTable, clock: 0 });
  }
  const [sums, reduced, got] = [plain!, whole, part].map((table) => readTable(bench, table));
  assert.not.equal(sums, reduced);
  const isLocal = (row: number) => row >= own.first && row < own.last;
  assert.equal(
    got,
    sums!.map((values, row) => (isLocal(row) ? reduced![row]! : values)),
  );
});

test.run();
