// Table footers (totals, notes, further tables) are skipped, with any chunk size and compression.
import { gzipSync } from 'node:zlib';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { CONTEXT_LINES, readFirstAndLastLines } from '../../src/data/probe/head.ts';
import { sumBy } from '../../src/base/lists.ts';
import { put, loadPlainSamples, startHost } from '../helpers/loading.ts';
import type { SamplesOptions } from '../../src/data/load/sample-options.ts';

const host = startHost(2);
test.after(() => host.close());

const shops = Array.from({ length: 40 }, (_, i) => {
  return `${['north', 'south', 'west'][i % 3]!},${(i * 7) % 23},${100 + ((i * 37) % 59)}.5`;
});
const head = 'region,units,price';
const [units, price] = [1, 2].map((at) => sumBy(shops, (line) => Number(line.split(',')[at]))) as [
  number,
  number,
];

const read = async (lines: readonly string[], options: SamplesOptions = {}) => {
  const text = `${lines.join('\n')}\n`;
  const how = { labels: 'number' as const, ...options };
  const found = await loadPlainSamples(host, [put(host, text)], how);
  const packed = await loadPlainSamples(host, [put(host, gzipSync(text))], how);
  assert.equal(packed.data, found.data, 'compressed');
  return found;
};

const cases: Readonly<Record<string, readonly [below: readonly string[], told: RegExp]>> = {
  'a total that is the mean': [[`Total,,${price / 40}`], /1 line is below the table.*"Total,,1/],
  'several statistics': [
    [
      `Average,${(units / 40).toFixed(1)},${(price / 40).toFixed(1)}`,
      'Max,22,158.5',
      `Sum,${units},${price}`,
    ],
    /3 lines are below/,
  ],
  'a note after a total': [
    ['', `Grand total:,${units},${price}`, 'Source: our shops,,'],
    /2 lines are below/,
  ],
  'a database status line': [['(40 rows)'], /1 line is below/],
  'a horizontal rule followed by text': [['_____', 'State: 4 March,,'], /2 lines are below/],
  'another table': [
    ['', 'month,sold,returned', 'May,17,3', 'June,12,4'],
    /ignoring a second table below the first \("month,sold,returned"\)/,
  ],
  'another table without numbers': [
    ['', 'month,manager,', 'May,Ann,', 'June,Bob,'],
    /ignoring a second table below the first \("month,manager,"\)/,
  ],
  'a total and another table': [
    [`Total,${units},${price}`, ',,', 'month,sold,', 'May,17,'],
    /1 line.*a second table/s,
  ],
};

for (const [name, [below, told]] of Object.entries(cases)) {
  test(`a footer is skipped: ${name}`, async () => {
    const plain = await read([head, ...shops]);
    const found = await read([head, ...shops, ...below]);
    assert.equal(found.data, plain.data);
    assert.equal(found.schema, plain.schema);
    assert.match(found.warnings.join('\n'), told);
    assert.is(
      found.warnings.length,
      plain.warnings.length + told.source.split('.*a second').length,
    );
  });
}

test('delimiter-only lines are skipped', async () => {
  const plain = await read([head, ...shops]);
  const found = await read([head, ...shops, ',,', ',,']);
  assert.equal(
    [found.data, found.schema, found.warnings],
    [plain.data, plain.schema, plain.warnings],
  );
});

test('rows that only resemble totals are kept', async () => {
  for (const below of [
    ['north,3,99', 'Max,3,99'],
    ['Media,3,99'],
    ['Total,,95.5'],
    ['Total,3,99', 'north,3,99'],
    ['', head, ...shops],
    ['', 'north,12,88'],
  ]) {
    const rows = below.filter((line) => line !== '' && line !== head).length;
    assert.is((await read([head, ...shops, ...below])).rows, shops.length + rows, below[0]);
  }
  const grades = shops.map((line, i) => line.replace(/^\w+/, ['good', 'average'][i % 2]!));
  assert.is((await read([head, ...grades])).rows, grades.length);
});

test('final rows with "average", rare strings or multi-line cells are kept', async () => {
  const rated = shops.map((_, i) => `${i},${20 + (i % 9)},${['good', 'poor'][i % 2]!}`);
  const rowsWith = async (rows: readonly string[], last: readonly string[]) => {
    const found = await read(['id,age,rating', ...rows, ...last], { labels: 'class' });
    return found.rows - rows.length;
  };
  assert.is(await rowsWith(rated, ['40,31,average']), 1);
  assert.is(await rowsWith(rated, ['', 'new,unknown,good', '41,30,poor']), 2);
  // A cell of several lines behind the first 200.
  const many = Array.from({ length: 6 }, () => rated).flat();
  const letter = '240,30,"Hello,\n\nI bought this, and it broke\nNote: good"';
  assert.is(await rowsWith(many, [letter]), 1);
  assert.is(await rowsWith(many, [letter, ...rated]), 1 + rated.length);
  const things = await read([head, ...shops, 'Notebook,,'], { labels: 'none' });
  assert.is(things.rows, shops.length + 1);
});

test('the footer of a long file is skipped in training but kept in prediction', async () => {
  const many = Array.from({ length: 6000 }, (_, i) => shops[i % shops.length]!);
  const lines = [head, ...many, `Total,,${150 * price}`];
  const path = put(host, lines.join('\n'));
  const long = await loadPlainSamples(host, [path], { labels: 'number' });
  assert.is(long.rows, many.length);
  assert.is(
    (await loadPlainSamples(host, [path], { labels: 'number', like: long, compared: true })).rows,
    many.length,
  );
  const others = { labels: 'none' as const, like: long };
  const each = await loadPlainSamples(host, [path], others);
  assert.is(each.rows, many.length + 1);
  assert.match(each.warnings.join('\n'), /1 line is below the table and counts as a row, too/);
  assert.is(
    (await loadPlainSamples(host, [path], { ...others, dropsFooter: true })).rows,
    many.length,
  );
});

test('a long run of empty lines is examined only as far as the rules look back', () => {
  const text = Buffer.from(`a\n${'\n'.repeat(5000)}b\n`);
  const head = { path: '', text, mark: 0, whole: true, bytes: text.length, purpose: 'samples' };
  const lines = readFirstAndLastLines(head as never, 0);
  assert.is(lines.length, CONTEXT_LINES + 2);
  assert.equal(lines.at(-1), { number: 5002, at: 5002, next: 5004, text: 'b' });
});

test.run();
