// Features derived from dates, number pairs and multi-select answers
// agree between files, single rows and inspect.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createRowEncoder } from '../../src/models/anywhere/rows.ts';
import { inspectFile } from '../../src/data/inspect.ts';
import { formatCsvRow } from '../../src/data/convert/tables/cells.ts';
import { toDenseRows, put, loadPlainSamples, startHost } from '../helpers/loading.ts';
import type { SamplesOptions } from '../../src/data/load/sample-options.ts';

const host = startHost(2);
test.after(() => host.close());

type Cells = Readonly<Record<string, string>>;
const ROWS = 160;

function write(createRow: (i: number) => Cells): string {
  const rows = Array.from({ length: ROWS }, (_, i) => createRow(i));
  const lines = [Object.keys(rows[0]!), ...rows.map((row) => Object.values(row))];
  return put(host, `${lines.map((cells) => formatCsvRow(cells)).join('\n')}\n`);
}

/** Reads a table, and checks that a later file and single rows are the same numbers. */
async function read(createRow: (i: number) => Cells, options: SamplesOptions = {}) {
  const path = write(createRow);
  const train = await loadPlainSamples(host, [path], { labels: 'none', ...options });
  const numbers = toDenseRows(train);
  const later = await loadPlainSamples(host, [path], { labels: 'none', ...options, like: train });
  assert.equal(toDenseRows(later), numbers, 'a later file');
  const readRow = createRowEncoder(train.schema!, train.columns);
  numbers.forEach((row, i) => assert.equal([...readRow(createRow(i))], row, `row ${i} alone`));
  /** The numbers of a row that are not 0, by their columns. */
  const readNonzeros = (i: number) =>
    Object.fromEntries(
      train.columnNames.flatMap((name, at) =>
        numbers[i]![at] === 0 ? [] : [[name, numbers[i]![at]]],
      ),
    );
  return { ...train, path, rowAt: readNonzeros };
}

const HOUR = 3_600_000;
const START = Date.UTC(2021, 0, 1);
/** A moment every 53 hours: 160 of them are nearly a year. */
const moment = (i: number) => new Date(START + i * 53 * HOUR);
const stamp = (date: Date) => date.toISOString().slice(0, 16).replace('T', ' ');

test('dates yield weekday, month, hour and date-difference features', async () => {
  const table = await read(
    (i) => ({
      ordered: stamp(moment(i)),
      left: i % 9 === 5 ? '' : stamp(new Date(moment(i).getTime() + (i % 7) * 12 * HOUR)),
      size: `${(i % 5) + 0.5}`,
    }),
    { coded: 'numbers' },
  );
  // Thursday, 7 January 2021, 15:00; the other is a day and a half later.
  const { ordered, left, size, ...parts } = table.rowAt(3);
  assert.equal([ordered, left, size], [18634.625, 18636.125, 3.5].map(Math.fround));
  assert.equal(parts, {
    'weekday of ordered=Thursday': 1,
    'month of ordered=January': 1,
    'hour of ordered=15': 1,
    'weekday of left=Saturday': 1,
    'month of left=January': 1,
    'hour of left=3': 1,
    'days from ordered to left': 1.5,
  });
});

test('the hour feature uses the local time of the timestamp', async () => {
  for (const zone of ['+05:30', ':00+05', ':00-03:00']) {
    const table = await read((i) => ({
      sent: `${moment(i).toISOString().slice(0, 16)}${zone}`,
      size: `${i % 5}.5`,
    }));
    const name = Object.keys(table.rowAt(1)).find((own) => own.startsWith('hour of sent'));
    assert.is(name, `hour of sent=${moment(1).getUTCHours()}`, zone);
  }
});

test('dates within one month yield weekday features, but no month or hour', async () => {
  const { columnNames } = await read((i) => ({
    sent: `2021-03-${String(1 + (i % 28)).padStart(2, '0')}`,
    size: `${i % 5}.5`,
  }));
  assert.is(columnNames.filter((name) => name.startsWith('weekday of sent')).length, 7);
  assert.is(columnNames.filter((name) => /month|hour/.test(name)).length, 0);
});

test('two numbers in a cell are two columns', async () => {
  const table = await read((i) => ({ BP: `${100 + i}/${60 + (i % 40)}`, size: `${i % 5}.5` }));
  assert.equal(table.columnNames, ['BP 1', 'BP 2', 'size']);
  assert.equal(table.rowAt(20), { 'BP 1': 120, 'BP 2': 80, size: 0.5 });
  const { columns } = await inspectFile(table.path, {}, host);
  assert.match(JSON.stringify(columns?.[0]), /2 numbers per cell, one feature each/);
});

test('inspect counts a feature for missing categories only where there are some', async () => {
  const cities = ['Oslo', 'Rome', ''];
  const path = write((i) => ({ home: cities[i % 2]!, office: cities[i % 3]!, size: `${i % 5}.5` }));
  const [home, office] = (await inspectFile(path, {}, host)).columns!;
  assert.is(home!.use, 'one-hot, 2 features');
  assert.is(office!.use, 'one-hot, 3 features, one for missing values');
});

test('match scores are split into two columns, but times of day are not', async () => {
  const score = await read((i) => ({ score: `${i % 30}:${(7 * i) % 11}`, size: `${i % 5}.5` }));
  assert.equal(score.columnNames, ['score 1', 'score 2', 'size']);
  const time = await read((i) => ({ time: `${i % 24}:${10 + (i % 50)}`, size: `${i % 5}.5` }));
  assert.equal(time.columnNames, ['time', 'size']);
});

test('telephone numbers, codes and repeated ranges stay one column', async () => {
  for (const cells of [
    { phone: (i: number) => `030/${5000 + i}` },
    { contact: (i: number) => `${555 + (i % 9)}-${123 + i}-${4567 + i}` },
    { ssn: (i: number) => `${123 + i}-${10 + (i % 80)}-${6789 + i}` },
    { invoice: (i: number) => `${2020 + (i % 3)}-${String(i).padStart(5, '0')}` },
    { 'order id': (i: number) => `${i}-${7 * i}` },
    { age: (i: number) => `${10 * (i % 8)}-${10 * (i % 8) + 9}` },
  ]) {
    const [[name, write]] = Object.entries(cells) as [[string, (i: number) => string]];
    const { columnNames } = await read((i) => ({ [name]: write(i), size: `${i % 5}.5` }));
    assert.is(columnNames.includes(`${name} 1`), false, name);
  }
});

test('a multi-select answer yields one indicator column per choice', async () => {
  const other = 'Another language, such as those that are taught at schools';
  const tools = ['.NET', other, 'R', 'SQL'];
  const table = await read((i) => ({
    tools: tools.filter((_, bit) => ((1 + (i % 15)) >> bit) & 1).join(';'),
    size: `${i % 5}.5`,
  }));
  assert.equal(table.columnNames, [...tools.map((tool) => `tools: ${tool}`), 'size']);
  assert.equal(table.rowAt(4), { 'tools: .NET': 1, 'tools: R': 1, size: 4.5 });
});

test('inspect reports the missing count and mean of the values used in training', async () => {
  const marks = ['', '#NULL!', 'n/a'];
  const createRow = (i: number) => ({
    size: i % 10 < 3 ? marks[i % 10]! : i % 2 === 0 ? `${i},5` : `${i}.5`,
    price: `${i * 3}`,
  });
  const known = Array.from({ length: ROWS }, (_, i) => i).filter((i) => i % 10 >= 3);
  const { columns } = await inspectFile(write(createRow), {}, host);
  const { missing, range } = columns![0]!;
  assert.is(missing, ROWS - known.length);
  const mean = known.reduce((sum, i) => sum + i + 0.5, 0) / known.length;
  assert.ok(Math.abs(range!.mean - mean) < 1e-9, `${range!.mean}, not ${mean}`);
});

test('subtotal rows that add up are dropped', async () => {
  const areas = ['North', 'South', 'West'];
  const sell = (i: number) => 100 + ((i * 7) % 50);
  const sumAbove = (i: number) =>
    Array.from({ length: 39 }, (_, j) => sell(i - 1 - j)).reduce((a, b) => a + b);
  const path = write((i) => ({
    area: i % 40 === 39 ? `${areas[Math.floor(i / 40) % 3]!} total` : areas[i % 3]!,
    size: `${i % 7}`,
    sales: `${i % 40 === 39 ? sumAbove(i) : sell(i)}`,
  }));
  const train = await loadPlainSamples(host, [path], { labels: 'number' });
  assert.is(train.rows, ROWS - 4);
  assert.match(train.warnings.join(), /4 rows are totals and are dropped, such as "North total/);
  const [, , sales] = (await inspectFile(path, {}, host)).columns!;
  assert.equal([sales!.missing, sales!.range!.max], [0, 149]);
  // Predictions stand beside the lines of their file.
  assert.is((await loadPlainSamples(host, [path], { labels: 'none', like: train })).rows, ROWS);
});

test('dates after the training range are reported, also during evaluation', async () => {
  const createRow = (from: number) => (i: number) => ({
    sent: moment(from + i)
      .toISOString()
      .slice(0, 10),
    size: `${i % 5}.5`,
  });
  const [before, behind] = [write(createRow(0)), write(createRow(20))];
  const train = await loadPlainSamples(host, [before], { labels: 'none' });
  const notes = async (path: string, options: SamplesOptions = {}) =>
    (
      await loadPlainSamples(host, [path], { labels: 'none', like: train, ...options })
    ).notes?.join() ?? '';
  assert.match(await notes(behind), /"sent" has dates up to 2022-01-31, .* ends on 2021-12-18/);
  assert.is(await notes(before), '');
  assert.is(await notes(behind, { compared: true }), await notes(behind));
});

test('a date target is encoded as days since the epoch', async () => {
  const path = write((i) => ({ size: `${i % 50}`, sent: moment(i).toISOString().slice(0, 10) }));
  const { data } = await loadPlainSamples(host, [path], { labels: 'number', label: 'sent' });
  assert.is(data[7]?.label, Math.floor(moment(7).getTime() / (24 * HOUR)));
});

test.run();
