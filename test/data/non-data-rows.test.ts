// Total rows and repeated headers are excluded from training and evaluation.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../src/base/prng.ts';
import { formatCsvRow } from '../../src/data/convert/tables/cells.ts';
import { put, loadPlainSamples, startHost } from '../helpers/loading.ts';
import type { SamplesOptions } from '../../src/data/load/sample-options.ts';

const host = startHost(2);
test.after(() => host.close());

const names = ['city', 'size', 'price'];
const random = createPrng(11);
/** Prices in hundredths: their sum is exact. */
const flats = Array.from({ length: 60 }, (_, i) => ({
  city: ['Oslo', 'Rome', 'Bonn'][i % 3]!,
  size: 20 + random.below(180),
  cents: 9_000_000 + random.below(30_000_000),
}));
const sum = flats.reduce((all, { cents }) => all + cents, 0);

type Writing = (cents: number) => string;
const writings: Readonly<Record<string, Writing>> = {
  plain: (cents) => (cents / 100).toFixed(2),
  'thousands with commas': (cents) => (cents / 100).toFixed(2).replace(/\B(?=(\d{3})+\.)/g, ','),
  'decimal commas': (cents) =>
    (cents / 100)
      .toFixed(2)
      .replace('.', ';')
      .replace(/\B(?=(\d{3})+;)/g, '.')
      .replace(';', ','),
};

const read = (rows: readonly (readonly string[])[], options: SamplesOptions = {}) => {
  const text = [names, ...rows].map((cells) => formatCsvRow(cells)).join('\n');
  return loadPlainSamples(host, [put(host, `${text}\n`)], { labels: 'number', ...options });
};
const formatRows = (write: Writing) =>
  flats.map(({ city, size, cents }) => [city, String(size), write(cents)]);

for (const [name, write] of Object.entries(writings)) {
  test(`totals below a table are left out: ${name}`, async () => {
    const rows = formatRows(write);
    const all = await read(rows);
    const totals = await read([...rows, ['All cities', '', write(sum)]]);
    assert.is(totals.rows, flats.length);
    assert.equal(
      totals.data.map(({ label }) => label),
      all.data.map(({ label }) => label),
    );
    assert.match(totals.warnings.join(), /1 line is below the table and dropped \("All cities/);
    assert.equal(totals.schema?.label, all.schema?.label);
    const judged = { like: all, compared: true };
    assert.is((await read([...rows, ['All cities', '', write(sum)]], judged)).rows, flats.length);
    assert.not.match(all.warnings.join(), /below the table/);
  });
}

test('total rows are dropped from all-numeric and multi-target tables', async () => {
  const sizes = flats.reduce((all, { size }) => all + size, 0);
  const numbers = formatRows(writings['plain']!).map(([, size = '', price = '']) => [size, price]);
  const text = [['size', 'price'], ...numbers, [String(sizes), (sum / 100).toFixed(2)]];
  const path = put(host, `${text.map((cells) => formatCsvRow(cells)).join('\n')}\n`);
  const all = await loadPlainSamples(host, [path], { labels: 'number' });
  assert.is(all.rows, flats.length);
  assert.match(all.warnings.join(), /1 line is below the table and dropped/);
  const judged = await loadPlainSamples(host, [path], {
    labels: 'number',
    like: all,
    compared: true,
  });
  assert.is(judged.rows, flats.length);
  const rows = formatRows(writings['plain']!);
  const totals = ['All cities', String(sizes), (sum / 100).toFixed(2)];
  const several = await read([...rows, totals], { label: 'size,price', several: true });
  assert.is(several.rows, flats.length);
  assert.match(several.warnings.join(), /1 line is below the table and dropped \("All cities/);
});

test('a row that equals the sum of a few others by chance is kept', async () => {
  const counts = [...Array.from({ length: 40 }, () => 0), 1, 2, 3, 4, 10];
  const rows = counts.map((count, i) => [['a', 'b'][i % 2]!, String(i * 7), String(count)]);
  assert.is((await read(rows)).rows, counts.length);
});

test('repeated header lines are dropped and do not become a class', async () => {
  const rows = flats.map(({ city, size }) => [city, String(size), size > 100 ? 'high' : 'low']);
  const twice = [...rows.slice(0, 30), names, ...rows.slice(30)];
  const [all, repeated] = [
    await read(rows, { labels: 'class' }),
    await read(twice, { labels: 'class' }),
  ];
  assert.equal(repeated.classes, all.classes);
  assert.is(repeated.rows, rows.length);
  assert.match(repeated.warnings.join(), /dropped copies of the header line between the rows/);
  const prices = formatRows(writings['plain']!);
  const joined = await read([...prices.slice(0, 30), names, ...prices.slice(30)]);
  assert.equal(joined.columnNames, (await read(prices)).columnNames, 'a city is not called city');
  assert.is(joined.warnings.length, 1);
  // A class may have the name of its column.
  const spam = rows.map(([city = '', size = '', price]) => [
    city,
    size,
    price === 'low' ? 'price' : 'ham',
  ]);
  assert.equal((await read(spam, { labels: 'class' })).classes, ['ham', 'price']);
});

test.run();
