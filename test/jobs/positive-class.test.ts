// Every training saves the positive class in its model.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createTestPrng } from '../helpers/lab.ts';
import { runLine } from '../helpers/run-line.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-wanted-'));
test.after(() => rmSync(folder, { recursive: true }));

/** A table in which a quarter of the customers have left, as some words say it. */
function writeTable(name: string, [left, stayed]: readonly [string, string]): void {
  const prng = createTestPrng(7);
  const rows = Array.from({ length: 240 }, () => {
    const days = prng.below(100);
    const cells = [days + prng.below(9), prng.below(30), days > 75 ? left : stayed];
    return [...cells, ['Oslo', 'Rome', 'Bonn'][prng.below(3)]].join();
  });
  writeFileSync(join(folder, name), ['days,visits,answer,city', ...rows, ''].join('\n'));
}

const run = async (line: string) => (await runLine(folder, line)).done;

type Metadata = {
  readonly wanted?: string;
  readonly operatingPoint?: { readonly label: string };
  readonly targets?: readonly { readonly facts: Metadata }[];
};
const readMetadata = (name: string) =>
  (JSON.parse(readFileSync(join(folder, name, 'model.json'), 'utf8')) as { facts: Metadata }).facts;

const answers = {
  ja: ['ja', 'nein'],
  ones: ['1', '0'],
  churned: ['churned', 'active'],
  ended: ['Gekündigt', 'Verlängert'],
} as const;
for (const [name, words] of Object.entries(answers)) writeTable(`${name}.csv`, words);

test('positive class: models store the churn class, however it is spelled', async () => {
  for (const [name, [left]] of Object.entries(answers)) {
    await run(`train logistic @${name}.csv --label answer --quiet --out @${name}`);
    assert.is(readMetadata(name).wanted, left);
  }
  for (const model of [
    'svm',
    'mlr',
    'boosting',
    'random-forest',
    'neighbours',
    'dnn --max-iter 2',
  ]) {
    await run(`train ${model} @churned.csv --label answer --quiet --out @other`);
    assert.is(readMetadata('other').wanted, 'churned', model);
  }
});

test('positive class: sorting by the last output column ranks churners first', async () => {
  for (const [name, [left]] of Object.entries(answers)) {
    const out = join(folder, `${name}-said.csv`);
    await run(`predict @${name} @${name}.csv --as csv --out ${out}`);
    const [, ...rows] = readFileSync(out, 'utf8').trim().split('\n');
    const truth = readFileSync(join(folder, `${name}.csv`), 'utf8')
      .trim()
      .split('\n')
      .slice(1);
    const all = rows.map((row, i) => {
      return { chance: Number(row.split(',').at(-1)), answer: truth[i]!.split(',')[2] };
    });
    const first = all.sort((a, b) => b.chance - a.chance).slice(0, 30);
    assert.ok(first.filter(({ answer }) => answer === left).length >= 28, name);
  }
});

test('positive class: --cost applies to it, and evaluate reports it', async () => {
  await run('train logistic @ja.csv --label answer --cost fn=20,fp=1 --quiet --out @careful');
  assert.is(readMetadata('careful').operatingPoint?.label, 'ja');
  const done = await run('evaluate @careful @ja.csv');
  if (done.command !== 'evaluate' || done.report?.kind !== 'classes') throw new Error('no report');
  const { positiveClass, averagePrecision, classes } = done.report;
  assert.is(positiveClass, 'ja');
  assert.is(averagePrecision, classes[0]!.averagePrecision);
});

test('positive class: --positive overrides it, also for multiclass targets', async () => {
  const train = 'train mlr @ja.csv --quiet --out @asked';
  await run(`${train} --label answer --positive nein`);
  assert.is(readMetadata('asked').wanted, 'nein');
  await run(`${train} --label city`);
  assert.is(readMetadata('asked').wanted, undefined);
  await run(`${train} --label city --positive Rome`);
  assert.is(readMetadata('asked').wanted, 'Rome');
  const wrong = async (line: string) => run(line).then(String, String);
  assert.match(
    await wrong(`${train} --label answer --positive yes`),
    /must be ja or nein, got "yes"/,
  );
  const numbers = 'train lasso @ja.csv --label days --positive ja';
  assert.match(await wrong(numbers), /--positive is for classification/);
});

test('positive class: each target has its own', async () => {
  for (const model of ['mlr', 'random-forest', 'dnn --max-iter 2']) {
    await run(`train ${model} @churned.csv --label answer,city --quiet --out @both`);
    const own = readMetadata('both').targets?.map(({ facts }) => facts.wanted);
    assert.equal(own, ['churned', undefined], model);
  }
});

test.run();
