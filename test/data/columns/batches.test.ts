// Batches of typed columns give the data set that the same table gives as CSV.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import type { Column, ColumnBatch } from '../../../src/data/columns/batch.ts';
import { createBatchStore } from '../../../src/data/columns/store.ts';
import { readColumnCell } from '../../../src/data/columns/cells.ts';
import { formatColumn } from '../../../src/data/columns/transform.ts';
import { loadColumns } from '../../../src/data/load-samples.ts';
import type { SamplesOptions } from '../../../src/data/load/sample-options.ts';
import { loadPlainSamples, plainSamples, put } from '../../helpers/loading.ts';
import { closeHosts, host } from '../../helpers/ways.ts';

const ROWS = 300;
const cities = ['Rome', 'Zürich', ' Oslo ', 'unused'];
const price = (row: number) => (row % 17 === 0 ? NaN : ((row * 37) % 101) / 4);
const time = (row: number) => Date.UTC(2021, 0, 1) + ((row * 7919) % 1000) * 25_201_000;
const city = (row: number) => (row % 13 === 0 ? -1 : row % 3);

const csv = [
  'price,visits,member,ordered,city,y',
  ...upTo(ROWS).map((row) =>
    [
      Number.isNaN(price(row)) ? '' : price(row),
      (row * 11) % 23,
      row % 5 === 0,
      new Date(time(row)).toISOString().slice(0, 19).replace('T', ' '),
      cities[city(row)] ?? '',
      row % 2,
    ].join(),
  ),
].join('\n');

function createBatch(rows: readonly number[]): ColumnBatch {
  const columns: Record<string, Column> = {
    y: { type: 'numbers', values: Uint8Array.from(rows, (row) => row % 2) },
    price: { type: 'numbers', values: Float64Array.from(rows, price) },
    visits: { type: 'int64', values: BigInt64Array.from(rows, (row) => BigInt((row * 11) % 23)) },
    member: { type: 'booleans', values: Int8Array.from(rows, (row) => Number(row % 5 === 0)) },
    ordered: { type: 'dates', values: Float64Array.from(rows, time), isInstant: false },
    city: { type: 'strings', codes: Int32Array.from(rows, city), dictionary: cities },
  };
  return { rows: rows.length, names: Object.keys(columns), columns: Object.values(columns) };
}

async function assertSameAsCsv(options: SamplesOptions, memoryBytesMax?: number) {
  const path = put(host(), csv);
  const store = createBatchStore({ memoryBytesMax, directory: host().folder });
  for (const first of [0, 100, 200]) await store.add(createBatch(upTo(100).map((i) => first + i)));
  const table = store.toTable(csv.split('\n')[0]!.split(','));
  const typed = plainSamples(host(), await loadColumns(path, table, options, host()));
  await store.close();
  const text = await loadPlainSamples(host(), [path], options);
  assert.equal({ ...typed, blockRows: [] }, { ...text, blockRows: [] });
  return { typed, table };
}

test('batches: every column type loads like its text form', async () => {
  const { typed } = await assertSameAsCsv({});
  const kinds = typed.schema!.features.filter(({ part }) => !part).map(({ kind }) => kind);
  assert.equal(kinds, ['number', 'number', 'truth', 'date', 'category']);
  assert.equal([typed.rows, typed.classes], [ROWS, ['0', '1']]);
});

test('batches: batches over the memory limit are read from disk', async () => {
  const { table } = await assertSameAsCsv({}, 1);
  const inFile = table.batches.map(({ location }) => 'path' in location);
  assert.equal(inFile, [false, true, true]);
});

test('batches: a batch whose strings exceed a chunk is encoded in parts', async () => {
  const dictionary = ['red ', 'blue '].map((word) => word.repeat(20_000));
  const codes = Int32Array.from(upTo(30), (row) => row % 2);
  const columns: Column[] = [
    { type: 'strings', codes, dictionary },
    { type: 'numbers', values: codes },
  ];
  const store = createBatchStore();
  await store.add({ rows: 30, names: ['review', 'y'], columns });
  const options = { table: { text: ['review'] } };
  const loaded = await loadColumns('rows', store.toTable(['review', 'y']), options, host());
  const { data, blockRows, columnNames } = plainSamples(host(), loaded);
  const words = data.map(
    ({ values: [column, count] }) => `${columnNames[column!]!.slice(-3)} ${count}`,
  );
  assert.equal(
    words,
    upTo(30).map((row) => `${row % 2 === 0 ? 'red' : 'lue'} 20000`),
  );
  assert.equal(blockRows, [8, 8, 8, 6]);
});

test('batches: stop words follow the detected language', async () => {
  const dictionary = ['der Hund und die Katze', 'das Haus und der Garten'];
  const codes = Int32Array.from(upTo(30), (row) => row % 2);
  const store = createBatchStore();
  await store.add({
    rows: 30,
    names: ['review'],
    columns: [{ type: 'strings', codes, dictionary }],
  });
  const options = { labels: 'none', table: { text: ['review'] } } as const;
  const { schema } = await loadColumns('rows', store.toTable(['review']), options, host());
  const [feature] = schema!.features;
  assert.equal(feature?.kind === 'words' && feature.words.toSorted(), [
    'garten',
    'haus',
    'hund',
    'katze',
  ]);
});

test.after(closeHosts);
test('64-bit integers keep all their digits as text', () => {
  const edges = upTo(65)
    .flatMap((n) => [2n ** BigInt(n), 10n ** BigInt(n % 20)])
    .flatMap((x) => [x, x - 1n, -x, 1n - x]);
  for (const values of [new BigInt64Array(edges), new BigUint64Array(edges)]) {
    const column = formatColumn({ type: 'int64', values });
    assert.equal(
      edges.map((_, row) => readColumnCell(column, row)),
      Array.from(values, String),
    );
  }
});

test.run();
