// New rows for a trained model: their table may have an empty column where the training data had the labels.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { runLine } from '../helpers/run-line.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-new-rows-'));
test.after(() => rmSync(folder, { recursive: true }));

const run = (line: string) => runLine(folder, line);

const put = (name: string, lines: readonly string[]) =>
  writeFileSync(join(folder, name), `${lines.join('\n')}\n`);

for (const [what, price] of [
  ['numbers', (i: number) => `${100 + 10 * (i % 9)}`],
  ['classes', (i: number) => ((i % 9) * 10 > 40 ? 'dear' : 'cheap')],
] as const) {
  test(`new rows: the label column may be empty (${what})`, async () => {
    const rows = Array.from({ length: 90 }, (_, i) => `${i % 9},${(i * 7) % 5}`);
    put('old.csv', ['rooms,size,price', ...rows.map((row, i) => `${row},${price(i)}`)]);
    put('new.csv', ['rooms,size,price', ...rows.slice(0, 7).map((row) => `${row},`)]);
    await run('train boosting @old.csv --label price --out @model');
    await run('predict @model @new.csv --out @out.txt');
    const found = readFileSync(join(folder, 'out.txt'), 'utf8').trim().split('\n');
    assert.is(found.length, 7);
    assert.ok(found.every((line) => line !== ''));
  });
}

test('new rows: predictions are standard CSV regardless of the input locale', async () => {
  const rows = Array.from({ length: 60 }, (_, i) => `Nr ${i};${i % 9},5;${(i * 7) % 5}`);
  const price = (i: number) => `${10 * (i % 9)},25`;
  put('alt.csv', ['Kunde;Zimmer;Alter;Preis', ...rows.map((row, i) => `${row};${price(i)}`)]);
  put('neu.csv', ['Kunde;Zimmer;Alter', ...rows.slice(0, 5)]);
  await run('train boosting @alt.csv --label Preis --out @preise');
  await run('predict @preise @neu.csv --as csv --out @preise.csv');
  const [head, ...found] = readFileSync(join(folder, 'preise.csv'), 'utf8').trimEnd().split('\n');
  assert.is(head, 'Kunde,prediction', 'programs read it so');
  assert.is(found.length, 5);
  assert.ok(
    found.every((line) => /^Nr \d,\d+(\.\d+)?$/.test(line)),
    found.join('\n'),
  );
});

test.run();
