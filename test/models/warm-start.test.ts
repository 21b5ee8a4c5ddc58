// Trainings that continue from a model that was cut off: with every solver they reach the result of one long run.
// test/models/contract.test.ts has the properties of all models.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { toOptionText } from '../../src/base/option-text.ts';
import { createPrng } from '../../src/base/prng.ts';
import type { ModelOptions } from '../../src/models/core/options/options.ts';
import { lastEvent, start } from '../helpers/command.ts';
import { exampleData, trainOn } from '../helpers/models.ts';
import { longTest, some } from '../helpers/long.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-warm-'));
test.after(() => rmSync(folder, { recursive: true }));

const prng = createPrng(9);
function put(name: string, rows: number, line: (i: number) => string): string {
  const path = join(folder, name);
  writeFileSync(path, Array.from({ length: rows }, (_, i) => `${line(i)}\n`).join(''));
  return path;
}

/** Columns of several scales that correlate, and some that are functions of others. */
function row(label: (sum: number) => string | number): string {
  const x: number[] = [];
  for (let j = 0; j < 12; j++) x.push(prng.uniform() - 0.5 + 0.9 * (x[j - 1] ?? 0));
  const sum = x[0]! - 2 * x[1]! + x[5]! + (prng.uniform() - 0.5);
  const cells = x.map((value, j) => ((j % 3 === 0 ? 20 : 1) * value).toFixed(4));
  return [...cells, label(sum)].join();
}
const classes = put('classes.csv', 500, () => row((sum) => (sum > 0 ? 'yes' : 'no')));
const numbers = put('numbers.csv', 500, () => row((sum) => sum.toFixed(4)));
const ratings = put('ratings.csv', 4000, (i) => {
  const [user, item] = [i % 90, prng.below(70)];
  return `${user},${item},${(3 + ((user % 5) - 2) * ((item % 3) - 1) * 0.5 + prng.uniform()).toFixed(2)}`;
});

type Case = readonly [
  model: string,
  data: string,
  options: ModelOptions,
  cut: number,
  slack: number,
];

const cases: readonly Case[] = [
  ['lasso', numbers, { alpha: 0.01, standardize: true }, 1, 1e-5],
  ['lasso', numbers, { alpha: 0.01, updates: 'independent' }, 2, 1e-5],
  ['logistic', classes, { 'l1-ratio': 1, 'lambda-ratio': 0.05 }, 3, 2e-5],
  ['logistic', classes, { lambda: 0.01, updates: 'independent', standardize: true }, 2, 2e-5],
  ['mlr', classes, { lambda: 1e-3, standardize: true }, 4, 2e-4],
  ['mlr', classes, { lambda: 1e-3, solver: 'sgd' }, 2, 0.1],
  ['mf', ratings, { 'n-components': 4, solver: 'als' }, 2, 0.01],
  ['mf', ratings, { 'n-components': 4, solver: 'ccd' }, 2, 0.01],
];

for (const [model, data, options, passes, slack] of some(cases, 4)) {
  const named = Object.entries(options).map(([name, value]) => `${name} ${toOptionText(value)}`);
  const title = `warm start: ${[model, ...named].join(', ')}`;
  test(`${title}: a warm start continues from the model, and matches one long run`, async () => {
    const [cut, solved] = [join(folder, 'cut-off'), join(folder, 'solved')];
    await trainOn(model, { data, options, maxIter: passes, out: cut });
    const { objective } = await trainOn(model, { data, options, out: solved });
    const further = await trainOn(model, { data, options, warmStart: cut });
    const again = await trainOn(model, { data, options, warmStart: solved, maxIter: 1 });
    const [of, one] = [further, again].map((done) => done.objective / objective - 1);
    assert.ok(of! <= slack, `${of} above the long run's ${objective}`);
    assert.ok(one! <= slack, `one pass from the solution: ${one} above ${objective}`);
  });
}

test('warm start: matches users and items by ID, and initializes new ones as usual', async () => {
  const warmStart = join(folder, 'factors');
  const rated = (users: number) => (i: number) => {
    const [user, item] = [(i * 7) % users, prng.below(12)];
    return `u${user},m${item},${1 + ((user * 3 + item * 2) % 5)}`;
  };
  const first = put('first.csv', 600, rated(20));
  const more = put('more.csv', 700, rated(25));
  const job = { options: { 'n-components': 8, solver: 'als', lambda: 0.01 } };
  await trainOn('mf', { ...job, data: first, maxIter: 30, out: warmStart });
  const cold = await trainOn('mf', { ...job, data: more, maxIter: 1 });
  const warm = await trainOn('mf', { ...job, data: more, maxIter: 1, warmStart });
  assert.ok(warm.objective < cold.objective, `${warm.objective}, without it ${cold.objective}`);
});

const readMetadata = (model: string) =>
  (
    JSON.parse(readFileSync(join(model, 'model.json'), 'utf8')) as {
      facts: Record<string, unknown>;
    }
  ).facts;

test('warm start: a weighted one-month batch with reordered columns extends the features', async () => {
  const [warmStart, out] = [join(folder, 'year'), join(folder, 'march')];
  const cells = (i: number, cities: readonly string[], month: number) => {
    return [
      cities[i % 2],
      `2023-0${month}-1${i % 9}`,
      1 + (i % 3),
      (100 * (i % 2) + prng.uniform()).toFixed(2),
    ];
  };
  const year = put('year.csv', 100, (i) =>
    i === 0 ? 'city,day,w,price' : cells(i, ['Oslo', 'Rome'], 1 + (i % 9)).join(),
  );
  const march = put('march.csv', 30, (i) =>
    i === 0 ? 'price,w,day,city' : cells(i, ['Bern', 'Rome'], 3).reverse().join(),
  );
  await trainOn('lasso', { data: year, options: { 'sample-weight': 'w' }, out: warmStart });
  await trainOn('lasso', { data: march, options: { 'sample-weight': 'w' }, warmStart, out });
  const names = readMetadata(warmStart)['columnNames'] as string[];
  assert.equal(readMetadata(out)['columnNames'], names.toSpliced(2, 0, 'city=Bern'));
});

test('warm start: medlda adds new words and classes, and still knows the absent ones', async () => {
  const warmStart = join(folder, 'subjects');
  const texts = (name: string, subjects: readonly string[]) =>
    put(name, 41, (i) => {
      const subject = subjects[i % subjects.length]!;
      const words = Array.from({ length: 15 }, () => subject + 'abcdef'[prng.below(6)]!);
      return i === 0 ? 'label,text' : `${subject},${words.join(' ')}`;
    });
  const job = {
    options: { 'n-components': 6, 'doc-topic-prior': 0.1 },
    maxIter: 30,
    out: warmStart,
  };
  const first = texts('subjects.csv', ['money', 'river']);
  await trainOn('medlda', { ...job, data: first });
  await trainOn('medlda', { ...job, data: texts('later.csv', ['chess', 'river']), warmStart });
  const { classes, vocabulary } = readMetadata(warmStart) as Record<string, string[]>;
  assert.equal(classes, ['chess', 'money', 'river']);
  assert.equal([vocabulary![0], vocabulary![12], vocabulary!.length], ['moneya', 'chessa', 18]);
});

test('warm start: a few documents do not replace the classifiers of medlda', async () => {
  const warmStart = join(folder, 'queues');
  const texts = (name: string, count: number, isRight: boolean) =>
    put(name, count + 1, (i) => {
      const words = Array.from({ length: 15 }, () => 'xy'[i % 2]! + 'abcdef'[prng.below(6)]!);
      return i === 0 ? 'label,text' : `${(i + Number(isRight)) % 2},${words.join(' ')}`;
    });
  const job = { options: { 'n-components': 4 }, maxIter: 15, out: warmStart };
  const data = texts('queues.csv', 100, true);
  await trainOn('medlda', { ...job, data });
  const batch = texts('mislabelled.csv', 4, false);
  const { test: scores } = await trainOn('medlda', { ...job, data: batch, test: data, warmStart });
  assert.is(scores?.metrics['accuracy'], 1);
});

async function refused(model: string, job: Parameters<typeof trainOn>[1]): Promise<string> {
  const error = await trainOn(model, job).then(
    () => ({ code: 'none', message: 'trained' }),
    (thrown: { code: string; message: string }) => thrown,
  );
  return `${error.code} ${error.message}`;
}

test('warm start: incompatible models are rejected with advice', async () => {
  const warmStart = join(folder, 'odd');
  await trainOn('kmeans', { data: classes, options: { 'n-clusters': 3 }, out: warmStart });
  const kind = await refused('mlr', { data: 'not-read.csv', warmStart });
  assert.match(
    kind,
    /^ERR_CONFIG warm start: mlr can only continue from a mlr model, got kmeans\n/,
  );
  const size = await refused('kmeans', { data: classes, options: { 'n-clusters': 4 }, warmStart });
  assert.match(
    size,
    /^ERR_CONFIG .*the model has --n-clusters 3, but this run has 4\nuse --n-clusters 3$/,
  );
  const none = await refused('kmeans', { data: classes, warmStart: join(folder, 'nowhere') });
  assert.match(none, /^ERR_CHECKPOINT .*nowhere/);
  await trainOn('dnn', {
    data: classes,
    options: { activation: 'tanh' },
    maxIter: 1,
    out: warmStart,
  });
  const net = { data: classes, maxIter: 1, warmStart };
  const bent = await refused('dnn', net);
  assert.match(bent, /^ERR_CONFIG .*the model has --activation tanh, but this run has relu\n/);
  const loss = await refused('dnn', { ...net, options: { activation: 'tanh', loss: 'logistic' } });
  assert.match(loss, /^ERR_CONFIG .*the model has --loss softmax, but this run has logistic\n/);
  await trainOn('cnn', { data: classes, options: { image: '4x3' }, maxIter: 1, out: warmStart });
  const turned = await refused('cnn', { ...net, options: { image: '3x4' } });
  assert.match(turned, /^ERR_CONFIG .*the model has --image 4x3x1, but this run has 3x4x1\n/);
  const others = put('others.csv', 40, () => row((sum) => (sum > 0 ? 'yes' : 'maybe')));
  await trainOn('logistic', { data: classes, out: warmStart });
  const label = await refused('logistic', { data: others, warmStart });
  assert.match(label, /^ERR_CONFIG .*the new class "maybe"\n/);
});

longTest('warm start: two hosts match one, even if only one has the model folder', async () => {
  const warmStart = join(folder, 'first');
  const data = exampleData('a9a.gz');
  const line = ['train', 'logistic', data, '--json', '--warm-start', warmStart];
  await trainOn('logistic', { data, out: warmStart });
  const [one, two] = [
    await start(line).ended,
    await start(['launch', '--local', '2', '--', ...line]).ended,
  ].map((ended) => lastEvent(ended) as Record<string, number>);
  assert.is(two!['hosts'], 2);
  assert.ok(two!['nIter']! <= 6, `${two!['nIter']} passes`);
  assert.ok(Math.abs(two!['objective']! / one!['objective']! - 1) < 1e-5, 'the same objective');
});

test.run();
