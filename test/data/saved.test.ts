// Quirks of exported tables: missing-date markers, leading zeros,
// comment lines and separate label files.
import { gzipSync } from 'node:zlib';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { put, loadPlainSamples } from '../helpers/loading.ts';
import { closeHosts, host } from '../helpers/ways.ts';
import type { SamplesOptions } from '../../src/data/load/sample-options.ts';

test.after(closeHosts);

const read = (text: string | Uint8Array, options: SamplesOptions = {}) =>
  loadPlainSamples(host(), [put(host(), text)], options);
const createTable = (name: string, cells: readonly string[]) =>
  `${name},size,kind\n${cells.map((cell, i) => `${cell},${i % 7},${i % 2 ? 'a' : 'b'}\n`).join('')}`;
const days = Array.from(
  { length: 40 },
  (_, i) => `2021-03-${String(1 + (i % 28)).padStart(2, '0')}`,
);
const mixed = (cells: readonly string[], others: readonly string[]) =>
  cells.map((cell, i) => (i % 5 === 3 ? others[i % others.length]! : cell));
const spanish = (i: number) =>
  `2024/03/${10 + (i % 20)} ${1 + (i % 12)}:15:22 ${i % 2 ? 'a' : 'p'}. m. GMT-5`;

const columns: Readonly<Record<string, readonly [cells: readonly string[], kind: string]>> = {
  'spreadsheet errors': [
    mixed(
      days.map((_, i) => `${i / 7}`),
      ['#DIV/0!', '#¡DIV/0!'],
    ),
    'number',
  ],
  'dates with missing-value words': [mixed(days, ['NaT', 'ongoing']), 'date'],
  'dates with MySQL zero dates': [mixed(days, ['0000-00-00']), 'date'],
  'German months': [
    days.map((_, i) => `${String(1 + (i % 12)).padStart(2, '0')}.${2021 + (i % 3)}`),
    'date',
  ],
  'Spanish form timestamps': [days.map((_, i) => spanish(i)), 'date'],
  'times with a European time zone': [
    days.map((day, i) => `${day} 09:1${i % 10}:22 ${i % 2 ? 'CET' : 'CEST'}`),
    'date',
  ],
  'Danish dates': [days.map((_, i) => `${1 + (i % 28)} ${i % 2 ? 'maj' : 'juni'} 2021`), 'date'],
};

for (const [what, [cells, kind]] of Object.entries(columns)) {
  test(`the column type is inferred for ${what}`, async () => {
    const { schema } = await read(createTable('own', cells));
    const own = schema!.features.filter(({ name }) => name === 'own' || name.startsWith('own'));
    assert.ok(own.length > 0 && own.every((feature) => feature.kind === kind || 'part' in feature));
  });
}

for (const [labels, classes] of [
  [
    ['01', '02', '10'],
    ['01', '02', '10'],
  ],
  [
    ['1.1', '1.10', '1.2'],
    ['1.1', '1.10', '1.2'],
  ],
  [
    ['1', '1.0', '2'],
    ['1', '2'],
  ],
] as const) {
  test(`classes are inferred from the labels ${labels.join(', ')}`, async () => {
    const lines = labels.flatMap((label, i) =>
      Array.from({ length: 4 }, (_, k) => `x${k},${i},${label}\n`),
    );
    const got = await read(`name,size,kind\n${lines.join('')}`, { labels: 'class' });
    assert.equal(got.classes, classes);
  });
}

test('comments between rows are skipped, even without a leading comment', async () => {
  const rows = days.map(
    (_, i) =>
      `${i},${i / 3},${i % 2 ? 'ok' : 'bad'}\n${i % 9 ? '' : '# restarted, again, and again\n'}`,
  );
  const { data, schema } = await read(`time,temp,state\n${rows.join('')}`);
  assert.is(data.length, days.length);
  assert.equal(
    schema!.features.map(({ kind }) => kind),
    ['number', 'number'],
  );
});

test('a total row in a compressed table is dropped', async () => {
  const rows = Array.from(
    { length: 9000 },
    (_, i) => `shop ${i % 50},${i % 97},${i % 2 ? 'a' : 'b'}\n`,
  );
  const total = Array.from({ length: 9000 }, (_, i) => i % 97).reduce((sum, own) => sum + own, 0);
  const text = `shop,sold,kind\n${rows.join('')}Total,${total},\n`;
  assert.ok(text.length > 100_000);
  const [plain, packed] = [await read(text), await read(gzipSync(text))];
  assert.equal([plain.rows, packed.rows], [rows.length, rows.length]);
});

test('concatenated files may each have a byte order mark and a header', async () => {
  const rows = days.map((_, i) => `${(i * 7) % 23},${['Oslo', 'Rome'][i % 2]},${'abc'[i % 3]}\n`);
  for (const names of ['n,town,kind', '"n","town","kind"']) {
    const part = `\ufeff${names}\n${rows.join('')}`;
    const { rows: count, columnNames, classes } = await read(part + part);
    assert.equal([count, columnNames], [80, ['n', 'town=Oslo', 'town=Rome']]);
    assert.equal(classes, ['a', 'b', 'c']);
  }
});

test('row IDs and groups are read in one pass', async () => {
  const text = 'id,shop,size,kind\nR1,north,1,a\nR2,south,5,b\nR3,north,2,a\nR4,east,7,b\n';
  const { ids, groups = [], columnNames } = await read(text, { ids: true, group: 'shop' });
  assert.equal(ids, { column: 'id', parts: [{ rows: 4, lines: 'R1\nR2\nR3\nR4' }] });
  assert.equal([[...groups], columnNames], [[0, 1, 0, 2], ['size']]);
});

test('tab-only lines are skipped', async () => {
  const text = createTable('name', days).replaceAll(',', '\t');
  assert.is((await read(`${text}\t\t\n\t\t\n`, { labels: 'none' })).rows, days.length);
});

test('shuffled rows load with a separate label file', async () => {
  const order = days.map((_, i) => (i * 17) % 40);
  const rows = order.map((i) => `${i},${i % 7},${i / 3}\n`);
  const paths = [
    put(host(), `,rooms,size\n${rows.join('')}`),
    put(host(), `,price\n${order.map((i) => `${i},${i * 10}\n`).join('')}`),
  ];
  const got = await loadPlainSamples(host(), paths, { labels: 'number' });
  assert.equal([got.rows, got.schema!.label?.name], [40, 'price']);
});

test.run();
