// The tidy stage needs evidence, names its option, and is off for typed sources.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parquetWriteBuffer } from 'hyparquet-writer';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { readTable } from '../../src/apps/api/tables/read-table.ts';
import { sumBy, upTo } from '../../src/base/lists.ts';
import { runInProcess } from '../helpers/jobs-in-process.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-reports-'));
test.after(() => rmSync(folder, { recursive: true }));

type Lines = readonly string[];

function write(content: Lines | Uint8Array, name = 'table'): string {
  const path = join(folder, name);
  writeFileSync(path, content instanceof Uint8Array ? content : `${content.join('\n')}\n`);
  return path;
}
const read = (content: Lines | Uint8Array, tidy = true) =>
  readTable(write(content), { threads: 1, tidy });

const header = 'name,units,fee';
const listRows = (count: number, name: (i: number) => string = (i) => `W${i}`) =>
  upTo(count).map((i) => `${name(i)},${1 + ((i * 7) % 23)},${10.25 + ((i * 37) % 59)}`);
const rows = listRows(30);
const sumUp = (label: string, lines: Lines) =>
  [label, ...[1, 2].map((at) => sumBy(lines, (line) => Number(line.split(',')[at])))].join();
const listGroups = (sizes: readonly number[]) =>
  sizes.map((size, i) => listRows(size, () => `G${i}`));
const addSubtotals = (groups: readonly Lines[]) => [
  ...groups.flatMap((lines, i) => [...lines, sumUp(`G${i} total`, lines)]),
  sumUp('Total', groups.flat()),
];
const plans = listRows(30, (i) => ['Protect', 'Protect', 'Total Protect'][i % 3]!);

const ordinary: Readonly<Record<string, Lines>> = {
  'ids with comment signs': listRows(
    30,
    (i) => `${['#', 'W', '%', 'W', '//', 'W', 'W'][i % 7]}${i}x`,
  ),
  'a sign and a space': listRows(30, (i) => (i % 5 === 0 ? '# of seats' : 'direct')),
  'a sign and a quoted comma': rows.with(3, '#1002,"1,200",5'),
  'a product named like a subtotal': plans,
  'a bundle at the price of its parts': upTo(30).map(
    (i) => ['Basic,12,19.99', 'Protect,12,69.99', 'Total Protect,12,89.98'][i % 3]!,
  ),
  'a product at the price of another': upTo(30).map(
    (i) => ['Basic,1,5.25', 'Protect,12,69.99', 'Total Protect,12,69.99'][Math.floor(i / 10)]!,
  ),
  'a subtotal of one row': ['Protect,2,5', 'Total Protect,2,5', ...rows],
  'a sum of two rows by chance': ['Protect,1,1', 'Protect,1,2', 'Total Protect,2,3', ...rows],
  'a mean of two rows by chance': [
    'mean,3,11',
    'poor,66.5,138',
    'poor,4,13',
    'average,35.25,75.5',
    ...rows,
  ],
  'a last row named Total': [...rows, 'Total,3,20'],
  'a last row named average': [...rows, 'average,12,'],
  'a total of zeros': [...upTo(20).map((i) => `W${i},0,0`), 'Total,0,0'],
  'powers of two': upTo(24).map((i) => `W${i},${2 ** i},${2 ** i}`),
  'a first and a last row with one cell': ['Notes,,', ...rows, 'Source cable,,'],
  'a sparse column before ascending ids': upTo(30).map(
    (i) => `${i % 4 ? '' : `memo ${i}`},${100 + i},5`,
  ),
  'a sparse column before a cycle': upTo(30).map((i) => `${i % 3 ? '' : `memo ${i}`},${i % 7},5`),
};

for (const [name, lines] of Object.entries(ordinary)) {
  test(`ordinary rows are kept, with and without a header: ${name}`, async () => {
    const names = lines.map((line) => line.split(',')[0] || null);
    assert.equal([...(await read([header, ...lines])).column('name')], names);
    assert.equal([...(await read(lines)).column('0')], names);
  });
}

test('a row of numbers that is commented out is a comment, and an id such as "# 7" is not', async () => {
  const numbers = listRows(30, (i) => `${i === 7 ? '# ' : ''}${i}.5`);
  assert.is((await read([header, ...numbers])).shape[0], 29);
  assert.is((await read([header, ...listRows(30, (i) => `# ${i}`)])).shape[0], 30);
});

test('a first row with words in numeric columns is not a row of units', async () => {
  assert.is((await read([header, 'Bob,absent,sick', ...rows])).shape[0], 31);
});

test('a row with one odd cell after a blank line does not begin a second table', async () => {
  const lines = upTo(20)
    .map((i) => `W${i},${i % 7}`)
    .toSpliced(9, 0, '', 'Bob,unknown');
  assert.is((await read(['name,age', ...lines])).shape[0], 21);
});

test('spaces in tab-separated numbers do not turn the header into a title', async () => {
  const lines = upTo(6).map((i) => `+44 20 7946 049${i}\t${i}\t${i}.5`);
  assert.equal((await read(['phone\tunits\tfee', ...lines])).shape, [6, 3]);
});

const small = listGroups([12, 1, 17]);
const reports: Readonly<Record<string, Lines>> = {
  comments: [...rows.slice(0, 20), '# restarted', '#1002,1,2', ...rows.slice(21)],
  units: ['text,pcs,EUR', ...rows],
  'a rule': ['---,---,---', ...rows],
  'a total': [...rows, sumUp('Total', rows)],
  'a total without a label': [...rows, sumUp('', rows)],
  'a total of products named like subtotals': [...plans, sumUp('Total', plans)],
  subtotals: addSubtotals(small),
  'subtotals above their groups': small.flatMap((lines, i) => [
    sumUp(`Total G${i}`, lines),
    ...lines,
  ]),
  'a footer': [...rows, 'Source: our shops,,'],
  'a repeated header': rows.toSpliced(9, 0, header),
};

for (const [name, lines] of Object.entries(reports)) {
  test(`a report is tidied with a note, unless tidy is false: ${name}`, async () => {
    const tidied = await read([header, ...lines]);
    assert.is(tidied.shape[0], 30);
    assert.match(tidied.warnings.join(), 'disable with tidy: false');
    assert.is((await read([header, ...lines], false)).shape[0], lines.length);
  });
}

async function countRows(path: string, options: Lines = [], hosts = 1) {
  const out = join(folder, 'model');
  const words = [
    'train',
    'lasso',
    path,
    '--label',
    'fee',
    '--alpha',
    '1',
    '--out',
    out,
    ...options,
  ];
  const { done, warnings } = await runInProcess(words, hosts);
  assert.ok(done.command === 'train');
  return { counts: done.result.rowCounts, warnings };
}

test('typed sources are not tidied', async () => {
  const records = addSubtotals(small).map((line) => {
    const [name, units, fee] = line.split(',');
    return { name, units: Number(units), fee: Number(fee) };
  });
  const columnData = (['name', 'units', 'fee'] as const).map((name) => ({
    name,
    data: records.map((record) => record[name]),
  }));
  for (const content of [
    [JSON.stringify(records)],
    new Uint8Array(parquetWriteBuffer({ columnData })),
  ]) {
    assert.is((await read(content)).shape[0], 34);
    assert.equal((await countRows(write(content))).counts, { read: 34, used: 34, skipped: {} });
  }
});

test('a long later part is tidied and counted on two hosts', async () => {
  const parts = join(folder, 'parts');
  mkdirSync(parts);
  write([header, ...small.flat()], 'parts/part-0.csv');
  const lines = addSubtotals(listGroups([3000, 3000, 3000])).toSpliced(5000, 0, '# paused');
  write([header, '# started', ...lines, '(9000 rows)'], 'parts/part-1.csv');
  const { counts, warnings } = await countRows(parts, [], 2);
  assert.equal(counts, { read: 9037, used: 9030, skipped: { comment: 2, total: 4, footer: 1 } });
  assert.match(warnings.join('\n'), /part-1.csv: 3 rows are totals.*--no-tidy/);
  const untidied = await countRows(parts, ['--no-tidy']);
  assert.equal(untidied.counts, { read: 9037, used: 9034, skipped: { missingLabel: 3 } });
});

test.run();
