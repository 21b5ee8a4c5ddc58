// A line with the names of the header is never a row: a copy is dropped, and another order is refused.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { readTable } from '../../src/apps/api/tables/read-table.ts';
import { upTo } from '../../src/base/lists.ts';
import { runInProcess } from '../helpers/jobs-in-process.ts';
import { captureRefusal } from '../helpers/refusal.ts';

const folder = mkdtempSync(join(tmpdir(), 'header-copies-'));
test.after(() => rmSync(folder, { recursive: true }));

function write(lines: readonly string[], name = 'table.csv'): string {
  writeFileSync(join(folder, name), `${lines.join('\n')}\n`);
  return join(folder, name);
}
const read = async (lines: readonly string[]) => [
  ...(await readTable(write(lines), { threads: 1 })),
];

const pick = (words: string, i: number) => words.split(' ')[i % words.split(' ').length]!;
/** The header, and the row with a number. */
const tables: Readonly<Record<string, readonly [string, (i: number) => string]>> = {
  numbers: ['age,income,churn', (i) => `${20 + (i % 41)},${(i * 37) % 101}.5,${i % 2}`],
  strings: [
    'text,plan,label',
    (i) => `${pick('win text now', i)} x,${pick('a b', i)},label_${i % 2}`,
  ],
  'names among the values': [
    'a,b,c',
    (i) => `${pick('d e', i)},${pick('d e f', i)},${pick('c e', i)}c`,
  ],
  lists: [
    'pixels,size,label',
    (i) =>
      `${upTo(70)
        .map((j) => (i * j) % 9)
        .join(' ')},${i % 7},${i % 2}`,
  ],
};
const spellings: readonly ((header: string) => string)[] = [
  (header) => header,
  (header) => `\ufeff"${header.replaceAll(',', '","')}"\r`,
  (header) => header.toUpperCase().replaceAll(',', ', '),
  (header) => header.replace(/\b\w/g, (letter) => letter.toUpperCase()),
];

for (const [name, [header, formatRow]] of Object.entries(tables)) {
  const lines = [header, ...upTo(600).map(formatRow)];
  test(`copies of the header are dropped in any spelling: ${name}`, async () => {
    const joined = spellings.reduce(
      (all, spell, i) => all.toSpliced([3, 9, 300, 604][i]!, 0, spell(header)),
      lines,
    );
    assert.equal(await read(joined), await read(lines));
  });

  test(`the names in another order are refused with their line: ${name}`, async () => {
    const [first, second, third] = header.split(',');
    const reordered = [second, first, third].join();
    for (const above of [[], ['']]) {
      for (const at of [5, 300, 595]) {
        const refusal = await captureRefusal(() =>
          read(lines.toSpliced(at, 0, ...above, reordered)),
        );
        assert.match(
          refusal,
          new RegExp(`^ERR_DATA .*:${at + above.length + 1}:1: a repeated header`),
        );
      }
    }
  });
}

test('a row may have some of the names, and any order of a numbered header', async () => {
  const rows = upTo(40).map((i) => `${i},${i % 2 ? 'spam' : 'ham'}`);
  assert.is((await read(['size,spam', ...rows, 'spam,spam'])).length, 41);
  const numbered = upTo(9).join();
  const fractions = upTo(40).map((i) =>
    upTo(9)
      .map((j) => (i * j + 0.5) % 7)
      .join(),
  );
  const lines = [numbered, ...fractions, numbered, upTo(9).reverse().join()];
  assert.is((await read(lines)).length, 41);
});

test('training and predictions skip the copies, and kept columns stay in line', async () => {
  const [header, formatRow] = tables['strings']!;
  const rows = upTo(60).map((i) => `r${i},${formatRow(i)}`);
  const path = write([`id,${header}`, ...rows.toSpliced(30, 0, `id,${header}`)]);
  const [model, out] = [join(folder, 'model'), join(folder, 'out.csv')];
  const { done } = await runInProcess(['train', 'naive-bayes', path, '--out', model], 2);
  assert.ok(done.command === 'train');
  assert.equal(done.result.rowCounts, { read: 61, used: 60, skipped: { repeatedHeader: 1 } });
  await runInProcess(['predict', model, path, '--keep', 'id,label', '--out', out]);
  const written = readFileSync(out, 'utf8').trim().split('\n').slice(1);
  assert.equal(
    written.map((line) => line.split(',').slice(0, 3).join()),
    upTo(60).map((i) => `r${i},label_${i % 2},label_${i % 2}`),
  );
});

test('a file of ratings has no user that is named like its column', async () => {
  for (const separator of [',', '::']) {
    const lines = upTo(80).map((i) => [`u${i % 9}`, `m${i % 11}`].join(separator));
    const header = ['user', 'item'].join(separator);
    const path = write([header, ...lines.toSpliced(40, 0, header)]);
    const words = ['train', 'mf', path, '--implicit', '--out', join(folder, 'factors')];
    const { done } = await runInProcess(words);
    assert.ok(done.command === 'train');
    assert.equal(done.result.rowCounts?.skipped, { repeatedHeader: 1 });
  }
});

test.run();
