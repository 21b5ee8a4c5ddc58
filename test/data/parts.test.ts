// Output of data pipelines: folders of part files, partition columns, other column orders, and Extended JSON.
import { mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { parquetWriteBuffer } from 'hyparquet-writer';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { formatMessage } from '../../src/base/message.ts';
import { listPartFiles } from '../../src/data/convert/part-files.ts';
import { inspectFile } from '../../src/data/inspect.ts';
import type { SamplesOptions } from '../../src/data/load/sample-options.ts';
import { readCell, type Row } from '../../src/models/anywhere/cells.ts';
import { perpetuum, withFolder } from '../helpers/command.ts';
import {
  captureLoadError,
  loadPlainRatings,
  loadPlainSamples,
  put,
  toDenseRows,
} from '../helpers/loading.ts';
import { openAsText } from '../helpers/opened.ts';
import { assertShares, closeShares, getTestHost, loadShares, values } from '../helpers/shares.ts';

test.after(closeShares);

let folders = 0;

/** Writes files into a new folder. */
function writeFolder(files: Readonly<Record<string, string | Uint8Array>>) {
  const host = getTestHost();
  const name = `table${folders++}`;
  const paths = Object.entries(files).map(([file, content]) => {
    mkdirSync(dirname(join(host.folder, name, file)), { recursive: true });
    return put(host, content, join(name, file));
  });
  return { folder: join(host.folder, name), paths };
}

async function load(paths: readonly string[], options: SamplesOptions = {}) {
  const notes: string[] = [];
  const onNote = ({ text }) => void notes.push(formatMessage(text));
  const samples = await loadPlainSamples(getTestHost(), paths, { ...options, onNote });
  const rows = toDenseRows(samples).map((row, i) => `${row.join()} ${samples.data[i]!.label}`);
  return { samples, rows, notes: notes.join('\n') };
}

const refuse = async (paths: readonly string[]) =>
  (await captureLoadError(getTestHost(), () => load(paths))).message;

test('a folder of part files loads as one table, in numeric order', async () => {
  const { folder } = writeFolder({
    _SUCCESS: '',
    '_temporary/0/part-3.csv': 'a,y\n9,u\n',
    'part-0.csv': 'a,y\n',
    'part-1.csv': '',
    'part-10.csv.gz': gzipSync('a,y\n5,u\n2,v\n'),
    'part-2.csv': 'a,y\n7,u\n3,v\n',
  });
  assert.equal((await load([folder])).rows, ['7 u', '3 v', '5 u', '2 v']);
  assert.is((await inspectFile(folder, {}, getTestHost())).rows, 4);
});

/** Rows in the formats that a single file is recognized by. */
const spellings: Record<
  string,
  (rows: readonly (readonly [number, number, string])[]) => string | Uint8Array
> = {
  libsvm: (rows) => rows.map(([a, b, y]) => `${y} 1:${a} 3:${b}\n`).join(''),
  'libsvm with queries': (rows) =>
    `# rows\n${rows.map(([a, b, y]) => `${y} qid:1 1:${a} 3:${b}\n`).join('')}`,
  'a table with a header': (rows) => `a|b|y\n${rows.map((row) => `x${row.join('|x')}\n`).join('')}`,
  'a table without a header': (rows) => rows.map((row) => `${row.join()}\n`).join(''),
  'numbers between blanks': (rows) => rows.map((row) => `${row.join(' ')}\n`).join(''),
  JSON: (rows) => rows.map(([a, b, y]) => `${JSON.stringify({ a, b, y })}\n`).join(''),
  ARFF: (rows) =>
    `@relation r\n@attribute a numeric\n@attribute b numeric\n@attribute y {0,1}\n@data\n${rows.join('\n')}\n`,
  Parquet: (rows) => {
    const columnData = ['a', 'b', 'y'].map((name, j) => ({
      name,
      data: rows.map((row) => row[j]),
    }));
    return new Uint8Array(parquetWriteBuffer({ columnData }));
  },
};

for (const [format, spell] of Object.entries(spellings)) {
  test(`a folder of parts loads as its files do, whatever their extension: ${format}`, async () => {
    for (const extension of ['', '.svm', '.txt', '.dat.gz']) {
      const files = upTo(3).map((part) => {
        const content = spell(
          upTo(12).map((i) => [1 + ((7 * i) % 5), 1 + ((part + i) % 3), `${i % 2}`]),
        );
        return [`day${part}${extension}`, extension.endsWith('gz') ? gzipSync(content) : content];
      });
      const { folder, paths } = writeFolder(Object.fromEntries(files));
      const { rows } = await load([folder]);
      assert.equal([rows.length, rows], [36, (await load(paths)).rows], extension);
    }
  });
}

test('ratings and word counts have parts with any extension, but numbered documents and images are no table', async () => {
  const writeParts = (name: string, spell: (part: number) => string | Uint8Array) =>
    writeFolder(Object.fromEntries(upTo(3).map((part) => [`${part}.${name}`, spell(part)]))).folder;
  const ratings = writeParts('dat', (part) =>
    upTo(9)
      .map((i) => `${part + 1}::${i + 1}::${1 + (i % 5)}\n`)
      .join(''),
  );
  assert.is((await loadPlainRatings(getTestHost(), [ratings])).count, 27);
  assert.is(
    (
      await listPartFiles(
        writeParts('ldac', (part) => `2 0:1 ${part + 1}:2\n`),
        true,
      )
    )?.parts.length,
    3,
  );
  const prose = (part: number) =>
    `Dear Sir,Madam\nticket ${part} is still open.\nPlease, call me at 10:30\n`;
  const others = [
    writeParts('txt', prose),
    writeParts('txt', (part) => `ticket ${part} is open`),
    writeParts('txt.gz', (part) => gzipSync(prose(part))),
    writeParts('png', () => 'a,y\n1,2\n'),
  ];
  for (const folder of others)
    for (const mayBeDocuments of [false, true])
      assert.is(await listPartFiles(folder, mayBeDocuments), undefined);
});

test('folders that are not plain part folders are rejected', async () => {
  const table = 'a,y\n7,u\n3,v\n';
  const splits = writeFolder({ 'train.csv': table, 'test.csv': table });
  assert.match(await refuse([splits.folder]), /pass the data files themselves/);
  const delta = writeFolder({ '_delta_log/0.json': '{}', 'part-0.csv': table });
  assert.match(await refuse([delta.folder]), /Delta Lake/);
});

const [low, high] = ['a,y\n1,u\n2,v\n', 'a,y\n7,u\n3,v\n'];
const bothRows = ['1 u', '2 v', '7 u', '3 v'];

test('empty parts are skipped in folders and in file lists', async () => {
  const schema = parquetWriteBuffer({ columnData: [{ name: 'a', data: [], type: 'DOUBLE' }] });
  const empty = ['', '\n', '[]', 'a,y\n', gzipSync(''), new Uint8Array(schema)];
  const parts = [...empty, low, high].map((part, i) => [`part-${i}.csv`, part] as const);
  const { folder, paths } = writeFolder({ _SUCCESS: '{}', ...Object.fromEntries(parts) });
  for (const named of [[folder], paths]) {
    const { rows, notes } = await load(named);
    assert.equal([rows, notes], [bothRows, '']);
  }
  assert.match(await refuse(paths.slice(1, 3)), /part-0.csv:1:1: the file has no data/);
  const pair = writeFolder({ 'X.csv': low, 'y.csv': '' });
  assert.match((await load(pair.paths)).notes, /y.csv: skipping this file/);
});

test('parts may be in date folders and lack an extension', async () => {
  for (const [first, second] of [
    ['2026/01/31/data.csv', '2026/02/01/data.csv'],
    ['2026-01-31/events-1.csv', '2026-02-01/events-1.csv'],
    ['20260131_101500_00007_kqzrw_0', '20260201_101500_00003_xmnop_0'],
    ['0000_part_00', '0001_part_00'],
  ] as const) {
    const { folder } = writeFolder({ [first]: low, [second]: high });
    assert.equal((await load([folder])).rows, bothRows, first);
  }
  const texts = writeFolder({ '2025/1': 'Dear Ada, hello\n', '2026/2': 'Dear Bob, hello\n' });
  assert.is(await listPartFiles(texts.folder), undefined);
});

test('a column that later parts gained is missing in earlier ones, and is not the label', async () => {
  const wider = 'a,y,b\n5,u,6\n4,v,2\n';
  const { folder } = writeFolder({ 'part-0.csv': low, 'part-1.csv': high, 'part-2.csv': wider });
  const { rows, notes } = await load([folder]);
  assert.equal(rows, ['1,4 u', '2,4 v', '7,4 u', '3,4 v', '5,6 u', '4,2 v']);
  assert.match(notes, /part-0.csv and 1 more: no record has "b"/);
  const unrelated = writeFolder({ 'train.csv': wider, 'test.csv': low });
  assert.match(await refuse(unrelated.paths), /the columns must be those of/);
});

test('any path in a Delta Lake, Iceberg or Hudi table is recognized', async () => {
  for (const log of ['_delta_log/0.json', 'metadata/v1.metadata.json', '.hoodie/1.commit']) {
    const { folder, paths } = writeFolder({ 'data/k=1/part-0.csv': low, [log]: '{}' });
    for (const inner of ['', 'data', 'data/k=1'])
      assert.match(await refuse([join(folder, inner)]), /export its live rows/);
    assert.match((await load(paths.slice(0, 1))).notes, /export its live rows/);
  }
  const other = writeFolder({ 'data/part-0.csv': low, 'metadata/shop.metadata.json': '{}' });
  assert.is((await load([join(other.folder, 'data')])).notes, '');
});

test('partitioned CSV is read in place, and equals one file with those columns', async () => {
  const keys = [
    ['north "x"', '2026-01-31', '07', '1.5'],
    ['south', '2026-03-01', '12', ''],
  ];
  const lines = upTo(30).map((i) => [Math.sin(i), 'uv'[i % 2]]);
  const names = ['region', 'day', 'code', 'rate'];
  const text = `a,y\n${lines.join('\n')}\n`;
  const toPath = (cells: string[]) =>
    cells.map((cell, i) => `${names[i]}=${encodeURIComponent(cell)}`).join('/');
  const { folder } = writeFolder(
    Object.fromEntries(keys.map((cells) => [`${toPath(cells)}/0.csv`, text + text])),
  );
  const rows = keys.flatMap((cells) => [...lines, ...lines].map(([a, y]) => [a, ...cells, y]));
  const { paths } = writeFolder({ 'all.csv': `a,${names.join()},y\n${rows.join('\n')}\n` });
  // No temporary file can be created below a file.
  const spill = { directory: join(paths[0]!, 'none') };
  for (const table of [{}, { text: ['region'] }]) {
    const [parts, whole] = [await load([folder], { spill, table }), await load(paths, { table })];
    assert.equal([parts.samples.columnNames, parts.rows], [whole.samples.columnNames, whole.rows]);
  }
});

test('hosts read rows of parts that others have unpacked, rewritten or converted', async () => {
  const { folder } = writeFolder({
    'k=1/0.csv.gz': gzipSync(low),
    'k=2/0.csv.gz': gzipSync(`y,a\n${'u,4\nv,6\n'.repeat(150)}"u\nv",5\nu,1\n`),
    'k=3/0.json': '{"a":7.5,"y":"u"}\n{"a":2.5,"y":"v"}\n',
    'k=4/0.csv.gz': gzipSync(high),
  });
  const shares = values(await loadShares([1, 1, 1], () => [folder]));
  assertShares(shares, (await load([folder])).samples, [1, 1, 1], 'parts');
});

test('partition columns are read from the paths, on any number of hosts', async () => {
  const { folder, paths } = writeFolder({
    'size%20m=20/part-0.csv': 'a;y\n1,5;u\n3,5;v\n',
    'size%20m=40/part-0.csv': 'y;a\nu;2,5\nv;0,5\n',
  });
  const expected = ['1.5,20 u', '3.5,20 v', '2.5,40 u', '0.5,40 v'];
  const { samples, rows } = await load([folder]);
  assert.equal([samples.columnNames, rows], [['a', 'size m'], expected]);
  assert.equal((await load(paths)).rows, expected);
  const like = { ...samples, blocks: [] };
  assert.equal((await load(paths.slice(1), { like })).rows, expected.slice(2));
  // Above a single file, such a folder is not a column.
  assert.equal((await load(paths.slice(0, 1))).rows, ['1.5 u', '3.5 v']);
  const shares = values(
    await loadShares([1, 1], (rank) => [rank === 0 ? folder : `${folder}-absent`]),
  );
  assert.equal(
    shares.flatMap(({ data }) => data),
    samples.data,
  );
});

test('a partition column is not added twice, nor to files without a header', async () => {
  const named = writeFolder({ 'a=7/0.csv': 'a,y\n7,u\n7,v\n', 'a=3/0.csv': 'a,y\n3,u\n3,v\n' });
  assert.equal((await load([named.folder])).rows, ['3 u', '3 v', '7 u', '7 v']);
  const unnamed = writeFolder({ 'a=1/0.csv': '7,0\n3,1\n', 'a=2/0.csv': '5,0\n2,1\n' });
  assert.match((await load([unnamed.folder])).notes, /ignoring partition columns .*: "a"/);
});

test('ratings take their columns from the paths, too', async () => {
  const { folder } = writeFolder({
    'year=2025/rating=2/0.csv': 'user,item\n1,1\n2,2\n',
    'year=2026/rating=5/0.csv': 'user,item\n1,2\n2,1\n',
  });
  const { data } = await loadPlainRatings(getTestHost(), [folder]);
  assert.equal(data.map(([, , rating]) => rating).toSorted(), [2, 2, 5, 5]);
});

test('JSON parts may lack a column, but text rows may not have an extra cell', async () => {
  const records = writeFolder({
    '0.json': '{"y":"u","a":1.5}\n{"y":"v","a":0.5}\n',
    '1.json': '{"a":7.5,"b":6,"y":"u"}\n{"a":2.5,"b":2,"y":"v"}\n',
  });
  const { rows, notes } = await load(records.paths);
  assert.equal(rows, ['1.5,4 u', '0.5,4 v', '7.5,6 u', '2.5,2 v']);
  assert.is(notes, `${records.paths[0]}: no record has "b"; treating these values as missing`);
  const cut = writeFolder({
    '0.csv': 'a,b,y\n1,2,u\n',
    '1.csv': 'b,a,y\n1,2,u\n3,4,u,9\n5,6,v\n7,8,v\n',
  });
  assert.match(await refuse(cut.paths), /1\.csv:3:\d+: .*3 fields/);
});

test('Extended JSON has one column for a field, whatever its types', async () => {
  const records = [
    '{"_id":{"$oid":"5f1d"},"n":{"$numberInt":"50"},"at":{"$date":{"$numberLong":"86400000"}},"x":[{"$numberInt":"1"}]}',
    '{"_id":{"$oid":"5f1e"},"n":{"$numberDecimal":"50.5"},"at":{"$date":"2024-03-04T05:06:07Z"},"x":[2.5]}',
    '{"_id":{"$oid":"5f1f"},"n":{"$numberLong":"9007199254740993"},"at":null,"x":[{"$numberDouble":"NaN"}]}',
  ];
  assert.equal((await openAsText(records.join('\n'), { wrapping: 'json' })).lines, [
    '_id,n,at,x.0',
    '5f1d,50,1970-01-02T00:00:00.000Z,1',
    '5f1e,50.5,2024-03-04T05:06:07Z,2.5',
    '5f1f,9007199254740993,,',
  ]);
});

test('Extended JSON wrappers are unwrapped in single rows', () => {
  const row = JSON.parse('{"n":{"$numberInt":"50"},"at":{"$date":{"$numberLong":"0"}}}') as Row;
  const cells = ['n', 'at', 'n.$numberInt'].map((name) => readCell(row, name, 'row'));
  assert.equal(cells, [50, '1970-01-01T00:00:00.000Z', '50']);
});

test('a model with columns named after Extended JSON wrappers still matches them', async () => {
  const { paths } = writeFolder({
    'train.csv': 'n.$numberInt,y\n7,u\n3,v\n',
    'test.json': '{"n":{"$numberInt":"5"},"y":"u"}\n{"n":{"$numberInt":"2"},"y":"v"}\n',
  });
  const like = { ...(await load(paths.slice(0, 1))).samples, blocks: [] };
  assert.equal((await load(paths.slice(1), { like })).rows, ['5 u', '2 v']);
});

test('options may refer to columns by their Extended JSON wrapper names', () =>
  withFolder(async (folder) => {
    const wrap = (n: number) => `{"$numberInt":"${n}"}`;
    const records = Array.from(
      { length: 30 },
      (_, i) => `{"size":${wrap((i * 7) % 11)},"a":${wrap(i % 4)}}`,
    );
    const { paths } = writeFolder({ 'train.json': records.join('\n') });
    const run = async (...args: readonly string[]) => {
      const { code, out, err } = await perpetuum([...args, '--threads', '1'], folder);
      assert.is(code, 0, err);
      return out;
    };
    await run(
      'train',
      'boosting',
      ...paths,
      '--n-estimators',
      '1',
      '--early-stopping=auto',
      '--label',
      'size.$numberInt',
      '--out',
      'm',
    );
    assert.match(await run('evaluate', 'm', ...paths, '--json'), /"rows":30/);
    await run(
      'train',
      'boosting',
      ...paths,
      '--n-estimators',
      '1',
      '--early-stopping=auto',
      '--task',
      'regression',
      '--monotone-constraints',
      'size.$numberInt:+',
    );
  }));

test.run();
