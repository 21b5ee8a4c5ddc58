// TF-IDF is selected by validation, and the model applies it to all later input.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createTestPrng } from '../helpers/lab.ts';
import { runLine } from '../helpers/run-line.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-words-'));
test.after(() => rmSync(folder, { recursive: true }));

/** The notes of a command. */
const run = async (line: string) => (await runLine(folder, line)).said;

const read = (name: string) => readFileSync(join(folder, name), 'utf8');
const write = (name: string, rows: readonly string[]) =>
  writeFileSync(join(folder, name), ['text,topic', ...rows, ''].join('\n'));

const prng = createTestPrng(11);
const pick = (word: string, count: number) =>
  `${word}${String.fromCharCode(97 + prng.below(count))}`;
/** One rare word tells the topic, among common ones that stand there often. */
const rows = Array.from({ length: 240 }, (_, i) => {
  const common = Array.from({ length: 6 }, () => `${pick('common', 6)} `.repeat(1 + prng.below(9)));
  const topic = i % 2 === 0 ? 'sea' : 'land';
  return `${common.join('')}${pick(topic, 20)},${topic}`;
});
write('texts.csv', rows);

test('TF-IDF is enabled if it lowers the validation loss', async () => {
  const notes = await run('train logistic @texts.csv --label topic --text text --out @rare');
  assert.match(notes, /using TF-IDF weighting.*: log loss 0\.\d+ instead of 0\.\d+/);
  assert.match(read('rare/model.json'), /"rarity"/);
  await run('predict @rare @texts.csv --out @all.txt');
  write('one.csv', rows.slice(7, 8));
  await run('predict @rare @one.csv --out @one.txt');
  assert.is(read('one.txt').trim(), read('all.txt').split('\n')[7]);
});

test('--no-tf-idf or explicit regularization disables automatic TF-IDF', async () => {
  for (const option of ['--no-tf-idf', '--lambda 0.01']) {
    const notes = await run(
      `train logistic @texts.csv --label topic --text text ${option} --out @plain`,
    );
    assert.not.match(notes, /tf-idf/);
    assert.not.match(read('plain/model.json'), /"rarity"/);
    rmSync(join(folder, 'plain'), { recursive: true });
  }
});

test.run();
