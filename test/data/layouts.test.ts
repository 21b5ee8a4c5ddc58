// Tables of other layouts give the same data as a line for each sample: pivot tables, samples in columns, and labels
// in a file of their own.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy } from '../../src/base/lists.ts';
import {
  captureLoadError,
  toDenseRows,
  put,
  loadPlainRatings,
  loadPlainSamples,
  startHost,
} from '../helpers/loading.ts';
import type { SamplesOptions } from '../../src/data/load/sample-options.ts';

const host = startHost(2);
test.after(() => host.close());

type Lines = readonly (readonly (string | number)[])[];

const text = (lines: Lines) => `${lines.map((cells) => cells.join()).join('\n')}\n`;

/** Numbers, labels and names of the data in some tables. */
async function read(tables: readonly Lines[], options: SamplesOptions = {}) {
  const found = await loadPlainSamples(
    host,
    tables.map((lines) => put(host, text(lines))),
    { labels: 'number', ...options },
  );
  const labels = found.data.map(({ label }) => label);
  return { found, data: { numbers: toDenseRows(found), labels, names: found.columnNames } };
}

const sales = ['North', 'South', 'West'].flatMap((region) =>
  ['Bread', 'Cake'].flatMap((product) =>
    [1, 2, 3, 4].map((quarter) => [region, product, `Q${quarter}`] as const),
  ),
);
const header = ['Region', 'Product', 'Quarter', 'Sales'];

test('blank pivot table cells are forward-filled, and subtotals are dropped', async () => {
  const sold = sales.map((_, i) => 10 + ((7 * i) % 11));
  const full = sales.map((cells, i) => [...cells, sold[i]!]);
  const held = sales.map(([region, product, quarter], i) => {
    return [i % 8 === 0 ? region : '', i % 4 === 0 ? product : '', quarter, sold[i]!];
  });
  const all = await read([[header, ...full]]);
  const pivot = await read([[header, ...held]]);
  assert.equal(pivot.data, all.data);
  assert.equal((await read([[header, ...held]], { like: all.found })).data, all.data);
  const sums = [
    ...held.slice(0, 8),
    ['North Total', '', '', sumBy(sold.slice(0, 8))],
    ...held.slice(8),
  ];
  const summed = await read([[header, ...sums, ['Grand Total', '', '', sumBy(sold)]]]);
  assert.equal(summed.data, all.data);
});

test('a column with many missing cells does not make a pivot table', async () => {
  const marked = sales.map(([, product], i) => [i % 3 === 0 ? `x${i}` : '', product, i % 5, i]);
  const { found } = await read([[['mark', 'kind', 'size', 'price'], ...marked]]);
  assert.is(found.schema?.leftOut.find(({ name }) => name === 'mark')?.why, 'identifier');
});

test('pixel lists are read with any delimiter, even if some are missing', async () => {
  const pixels = (i: number) => Array.from({ length: 64 }, (_, j) => (i * j) % 17).join(' ');
  const lines = Array.from({ length: 30 }, (_, i) => {
    return [i % 3, pixels(i), i < 20 ? 'Training' : 'PublicTest'];
  });
  const names = ['emotion', 'pixels', 'Usage'];
  const all = await read([[names, ...lines]]);
  assert.is(all.found.columns, 64);
  const tabs = [names, ...lines].map((cells) => [cells.join('\t')]);
  assert.equal((await read([tabs])).data, all.data);
  assert.equal((await read([[names, ...lines, ['', '', ''], ['', '', '']]])).data, all.data);
  const gap = await read([[names, ...lines, [1, '', 'Training']]]);
  assert.equal([gap.found.rows, gap.found.columnNames.includes('pixels.63')], [31, true]);
});

test('hex-encoded pixels and fully quoted lines are decoded', async () => {
  const bytes = (i: number) => Buffer.from(Array.from({ length: 100 }, (_, j) => (i * j) % 251));
  const lines = (write: (own: Buffer) => string) =>
    Array.from({ length: 20 }, (_, i) => [i % 3, write(bytes(i))]);
  const names = ['digit', 'pixels'];
  const all = await read([[names, ...lines((own) => [...own].join(' '))]]);
  assert.is(all.found.columns, 100);
  for (const sign of ['', '0x', '\\x']) {
    const found = await read([[names, ...lines((own) => sign + own.toString('hex'))]]);
    assert.equal(found.data, all.data);
  }
  const rows = [header, ...sales.map((cells, i) => [...cells, (7 * i) % 11])];
  const quoted = rows.map((cells) => [`"${cells.join()}"`]);
  assert.equal((await read([quoted])).data, (await read([rows])).data);
});

test('a multi-line item name yields a single rating', async () => {
  const lines = Array.from({ length: 12 }, (_, i) => [
    `u${i % 5}`,
    `"Part ${i % 3}\nof it"`,
    1 + (i % 4),
  ]);
  const ratings = await loadPlainRatings(host, [
    put(host, text([['user', 'item', 'rating'], ...lines])),
  ]);
  assert.equal([ratings.count, ratings.items, ratings.warnings], [12, 3, []]);
});

test('transposed tables load as rows, and are matched by name at prediction time', async () => {
  const samples = Array.from({ length: 12 }, (_, i) => i);
  const genes = [0, 1, 2, 3].map((gene) => [`G${gene}`, ...samples.map((i) => i * 1.5 - gene)]);
  const names = ['sample', ...samples.map((i) => `S${i}`)];
  const classes = ['group', ...samples.map((i) => (i % 3 ? 'tumor' : 'normal'))];
  const turned = (lines: Lines) => names.map((_, at) => lines.map((line) => line[at]!));
  const options = { labels: 'class' } as const;
  const upright = await read([turned([names, ...genes, classes])], options);
  const side = await read([[names, classes, ...genes]], options);
  assert.equal([side.data, side.found.classes], [upright.data, ['normal', 'tumor']]);
  assert.equal((await read([[names, ...genes, classes]], options)).data, upright.data);
  const later = await read([[names, ...genes]], { ...options, like: upright.found });
  assert.equal(later.data.numbers, upright.data.numbers);
});

test('a second, single-column file supplies the labels', async () => {
  const rows = Array.from({ length: 30 }, (_, i) => [i * 0.5, (i * 7) % 13]);
  const labels = rows.map(([a = 0, b = 0]) => [a + b]);
  const joined = await read([[['a', 'b', 'y'], ...rows.map((row, i) => [...row, ...labels[i]!])]]);
  const apart = [
    [['a', 'b'], ...rows],
    [['y'], ...labels],
  ] as const;
  const two = await read(apart);
  assert.equal(two.data, joined.data);
  assert.is(two.found.label?.name, 'y');
  const numbered = [['', 'y'], ...labels.map(([label = 0], i) => [i, label])];
  assert.equal((await read([apart[0], numbered])).data, joined.data);
  const like = joined.found;
  assert.equal((await read(apart, { like, compared: true })).data, joined.data);
  const short = await captureLoadError(host, () => read([apart[0], apart[1].slice(0, -1)]));
  assert.match(short.message, /must have a label for each row of .*; found 29 labels and 30 rows/);
});

test.run();
