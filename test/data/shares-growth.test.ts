// A host's bookkeeping follows its own share. Of the other hosts it gets totals, whose size does not depend on the data.
import { gzipSync } from 'node:zlib';
import { parquetWriteBuffer } from 'hyparquet-writer';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../src/base/limits.ts';
import type { Probe } from '../../src/data/probe/shapes.ts';
import { createRowPermutation } from '../../src/data/shuffle/permutation.ts';
import type { LoaderTask } from '../../src/data/tasks.ts';
import { upTo } from '../../src/base/lists.ts';
import { decodeDeltas, encodeDeltas } from '../../src/data/load/deltas.ts';
import { probeFiles } from '../../src/data/load/files.ts';
import type { FilePlan } from '../../src/data/load/parse-tasks.ts';
import { withSession, type LoadHost } from '../../src/data/load/session.ts';
import { parseShare } from '../../src/data/load/shares.ts';
import { createParseProgress, emptyParsedBlock } from '../../src/data/parse/kernel.ts';
import { loadPlainSamples, put, withChunks } from '../helpers/loading.ts';
import {
  assertShares,
  closeShares,
  getTestHost,
  loadShares,
  reasons,
  values,
} from '../helpers/shares.ts';
import { fakeWorlds } from '../helpers/worlds.ts';

test.after(closeShares);

/** Parses an imaginary file of 100.5 chunks per host, of `rows` rows each. Returns the counts of rank 1. */
async function parseMocked(hosts: number, rows = 1000) {
  const counts = { tasks: 0, blocks: 0, bytesPerPeer: 0 };
  const result = {
    ...createParseProgress(),
    rows,
    lines: rows,
    pieces: [{ ...emptyParsedBlock, rows, nonzeros: 39 * rows }],
  };
  const pool = { threads: 1, chunkBytes: 2 ** 20, run: () => Promise.resolve(result) };
  const probe = { path: 'mocked', bytes: 100.5 * hosts * 2 ** 20, dataAt: 0, dataLine: 1 };
  const worlds = fakeWorlds(hosts, {
    onMessage: (_, to, bytes) => (counts.bytesPerPeer += to === 1 ? bytes / (hosts - 1) : 0),
  });
  await Promise.all(
    worlds.map(async (world) => {
      const sink = () => void (counts.tasks += Number(world.rank === 1));
      const host = { arena: getTestHost().arena, pool, world } as unknown as LoadHost;
      const plans = [{ probe, rules: {}, sink } as unknown as FilePlan];
      const parsed = await withSession(host, { partitions: hosts }, (session) =>
        parseShare(session, plans),
      );
      assert.is(parsed.rows, 100.5 * hosts * rows);
      assert.is(parsed.nonzeros, 39 * parsed.rows);
      assert.is(parsed.local.first, Math.floor(100.5 * world.rank) * rows);
      assert.is(parsed.pieces[0]!.firstLine, 1 + parsed.pieces[0]!.task * rows);
      if (world.rank === 1) counts.blocks = parsed.pieces.length + parsed.local.blocks.length;
    }),
  );
  return counts;
}

test('load: ten times the hosts and data add no tasks, blocks or bytes per peer', async () => {
  const [few, many] = [await parseMocked(4), await parseMocked(40)];
  assert.equal([many.tasks, many.blocks], [few.tasks, few.blocks]);
  assert.ok(Math.round(many.bytesPerPeer) <= few.bytesPerPeer, JSON.stringify([few, many]));
});

/** Probes gzipped parts on four hosts. Returns the bytes that rank 1 receives, its probes, and the files that it has mirrored. */
async function probeParts(parts: number, columns: number) {
  const lines = [upTo(columns).map((j) => `x${j}`), upTo(columns), upTo(columns)];
  const text = gzipSync(`${lines.join('\n')}\n`);
  const paths = upTo(parts).map((part) => put(getTestHost(), text, `p${part}.csv.gz`));
  let bytes = 0;
  const worlds = fakeWorlds(4, { onMessage: (_, to, length) => (bytes += to === 1 ? length : 0) });
  const hosts = await Promise.all(
    worlds.map((world) =>
      withSession({ ...getTestHost(), world }, {}, async (session) => {
        const probes = await probeFiles(session, paths, { purpose: 'samples' });
        return { probes, local: paths.filter((path) => session.files.resolvePath(path) !== path) };
      }),
    ),
  );
  return { bytes, ...hosts[1]! };
}

test("load: another host's file costs its name and a few numbers, whatever its columns", async () => {
  const [few, many] = [await probeParts(8, 200), await probeParts(24, 200)];
  // The name of the file, and that of its unpacked text.
  const bytesPerFile = (many.bytes - few.bytes) / 16 - 2 * many.probes[0].path.length;
  assert.ok(bytesPerFile < 60, `${bytesPerFile}`);
  assert.is(many.probes.at(-1)!.shape, many.probes[0].shape);
  assert.is(many.local.length, 6 + 1, 'its own files, and the first');
});

test('load: deltas restore values that gain, lose and change fields', () => {
  const values = [
    { a: { b: [1], c: 2 } },
    { a: { b: [1] }, d: null },
    { a: 3 },
    { a: { b: [2] } },
    {},
  ];
  for (const base of [null, ...values])
    assert.equal(decodeDeltas(base, encodeDeltas<object>(base, values)), values);
});

test('load: rank 0 sends a long list about twice, to any number of hosts', async () => {
  const list = upTo(5000).map((part) => `part-${part}`);
  let bytes = 0;
  const worlds = fakeWorlds(20, {
    onMessage: (from, _, length) => (bytes += from === 0 ? length : 0),
  });
  const lists = await Promise.all(
    worlds.map((world) =>
      withSession({ ...getTestHost(), world }, {}, (session) =>
        session.broadcast(() => Promise.resolve(list)),
      ),
    ),
  );
  assert.equal(lists.at(-1), list);
  assert.ok(bytes < 2.1 * list.join().length, `${bytes}`);
});

test('load: counts are exact up to 2³¹ − 1 rows, and more are refused after the first pass', async () => {
  const rows = Math.floor(limits.rowsMax / 402);
  await parseMocked(4, rows);
  assert.match(
    await parseMocked(4, rows + 1).then(() => 'loaded', String),
    'at most 2,147,483,647 rows',
  );
});

test('load: typed parts that declare 2³¹ rows are refused before any is parsed', async () => {
  const host = getTestHost();
  const paths = upTo(4).map(() => put(host, formats.parquet(10)));
  const run = async (task: LoaderTask): Promise<unknown> => {
    if (task.kind === 'batch')
      return { kind: 'batch', results: await Promise.all(task.tasks.map(run)) };
    assert.is.not(task.kind, 'parse');
    if (task.kind !== 'typed') return host.pool.run(task);
    const probe = (await host.pool.run(task)) as Probe;
    return { ...probe, typed: { ...probe.typed, chunks: [{ first: 0, last: 2 ** 29 }] } };
  };
  const load = loadPlainSamples({ ...host, pool: { ...host.pool, run: run as never } }, paths, {});
  assert.match(await load.then(() => 'loaded', String), 'found 2,147,483,648');
});

test('load: a symmetric matrix of 2³¹ entries is refused before they are placed', async () => {
  const host = getTestHost();
  const path = put(host, '%%MatrixMarket matrix coordinate real symmetric\n2 2 1\n2 1 5\n');
  const run = async (task: LoaderTask) =>
    task.kind === 'parse'
      ? { ...(await host.pool.run(task)), rows: 2 ** 31, mirrored: 2 ** 31 - 1 }
      : host.pool.run(task);
  const load = loadPlainSamples({ ...host, pool: { ...host.pool, run: run as never } }, [path], {
    labels: 'none',
  });
  assert.match(await load.then(() => 'loaded', String), 'including mirrored ones');
});

test('shuffle: the permutation of 2³¹ − 1 rows moves each once', () => {
  const permutation = createRowPermutation(limits.rowsMax, 1);
  let end = 0;
  for (const { from, to, count } of [...permutation.listGroups()]
    .flat()
    .sort((a, b) => a.to - b.to)) {
    assert.ok(to === end && permutation.findSource(to + count - 1) === from + count - 1);
    end += count;
  }
  assert.is(end, limits.rowsMax);
});

const spellLines = (rows: number, spell: (row: number) => string) =>
  upTo(rows)
    .map((row) => `${spell(row)}\n`)
    .join('');
const measure = (row: number) => Math.sin(row) * 100;
const formats = {
  libsvm: (rows: number) =>
    spellLines(rows, (row) => `${row % 3} ${1 + (row % 9)}:${measure(row)}`),
  csv: (rows: number) =>
    `x,kind,y\n${spellLines(rows, (row) => `${measure(row)},k${row % 5}x,${row % 3}`)}`,
  parquet(rows: number) {
    const columnData = [
      { name: 'x', data: upTo(rows).map(measure) },
      { name: 'kind', data: upTo(rows).map((row) => `k${row % 5}x`) },
      { name: 'y', data: upTo(rows).map((row) => row % 3) },
    ];
    return Buffer.from(parquetWriteBuffer({ columnData, rowGroupSize: 50 }));
  },
};
const [threads, chunkBytes] = [[1, 1, 1], 1000];

async function countReceived(paths: readonly string[], hosts = threads): Promise<number> {
  let received = 0;
  const onMessage = (_: number, to: number, bytes: number) => (received += to === 1 ? bytes : 0);
  const shares = values(await loadShares(hosts, () => paths, {}, { chunkBytes, onMessage }));
  assertShares(
    shares,
    await loadPlainSamples(withChunks(getTestHost(), chunkBytes), paths, {}),
    hosts,
    paths[0]!,
  );
  return received;
}

for (const [name, write] of Object.entries(formats)) {
  test(`load: ten times the rows of ${name} parts take at most 1.2 times the traffic`, async () => {
    const load = (rows: number) =>
      countReceived(upTo(4).map((part) => put(getTestHost(), write(rows), `part-${part}.${name}`)));
    const [small, large] = [await load(120), await load(1200)];
    assert.ok(large <= 1.2 * small, `${small} and ${large} bytes`);
  });
}

test('load: an error has its line in a file that three hosts share', async () => {
  const paths = [formats.libsvm(10), `${formats.libsvm(900)}\n\n1 2:x\n`].map((text) =>
    put(getTestHost(), text),
  );
  for (const reason of await reasons(await loadShares(threads, () => paths, {}, { chunkBytes })))
    assert.match(reason, /^ERR_DATA file\d+:903:5:/, reason);
});

test.run();
