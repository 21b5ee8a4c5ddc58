// Dataset folders with train and test splits, each with one subfolder per class.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SystemError } from '../../src/base/errors.ts';
import { formatMessage } from '../../src/base/message.ts';
import { parseCommandLine } from '../../src/apps/cli/arguments/parse.ts';
import type { JobDone, TrainDone } from '../../src/jobs/job.ts';
import { runJob } from '../../src/jobs/run-job.ts';
import { trainable } from '../helpers/registry.ts';
import { createInlineHost } from '../../src/jobs/host/inline-host.ts';
import { pngFile } from '../helpers/images.ts';
import { createTestPrng } from '../helpers/lab.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-parts-'));
test.after(() => rmSync(folder, { recursive: true }));

/** A bar or a pole of 6 × 6 pixels. */
function image(kind: string, seed: number): Buffer {
  const at = 1 + createTestPrng(seed).below(4);
  const rows = Array.from({ length: 6 }, (_, y) =>
    Array.from({ length: 6 }, (_, x) => ((kind === 'bar' ? y : x) === at ? 255 : 10 * (seed % 9))),
  );
  return pngFile(rows, { colours: 'grey', depth: 8 });
}

let sets = 0;

/** A data set with some images of both kinds in each of these folders; `bare`: in folders without classes. */
function dataSet(parts: readonly string[], bare: readonly string[] = []): string {
  const root = join(folder, `set${sets++}`);
  const write = (name: string, content: Buffer) => {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), content);
  };
  parts.forEach((part, p) => {
    for (const kind of ['bar', 'pole']) {
      for (let i = 0; i < 6; i++) write(join(part, kind, `${i}.png`), image(kind, 10 * p + i));
    }
  });
  bare.forEach((part) => write(join(part, '1.png'), image('bar', 1)));
  return root;
}

async function run(...words: readonly string[]): Promise<{ done: JobDone; said: string }> {
  const request = parseCommandLine(words, trainable);
  if (request.kind !== 'job') throw new Error('not a job');
  const said: string[] = [];
  const done = await runJob(request.job, {
    signal: new AbortController().signal,
    onEvent: (event) => void ('text' in event && said.push(formatMessage(event.text))),
    makeHost: createInlineHost,
  });
  return { done, said: said.join('\n') };
}

async function train(...words: readonly string[]): Promise<TrainDone & { said: string }> {
  const { done, said } = await run('train', 'mlr', ...words, '--json');
  if (done.command !== 'train') throw new Error('not a training');
  return { ...done.result, said };
}

const layouts: readonly (readonly [string, string, string | undefined, string[], string[]])[] = [
  ['Keras', 'train', 'validation', ['train', 'validation', 'test'], []],
  ['ImageNet', 'train', undefined, ['train'], ['val', 'test']],
  ['Kaggle, unpacked twice', 'a/a/Training', 'a/a/Test', ['a/a/Training', 'a/a/Test'], []],
  [
    'split names with affixes',
    's_train/s_train',
    's_test/s_test',
    ['s_train/s_train', 's_test/s_test'],
    ['s_pred'],
  ],
];

for (const [what, learnt, tried, parts, bare] of layouts) {
  test(`splits: the layout "${what}" gives the same model as explicit folders`, async () => {
    const root = dataSet(parts, bare);
    const path = (name: string) => join(root, name);
    const plain = await train(path(learnt), ...(tried ? ['--test', path(tried)] : []));
    const whole = await train(root);
    assert.is(whole.modelHash, plain.modelHash);
    assert.equal(whole.metrics, plain.metrics);
    assert.equal(whole.test?.files, tried && [path(tried)]);
    assert.ok(whole.said.includes(`training on ${path(learnt)}`), whole.said);
  });
}

test('splits: --test overrides a detected validation folder', async () => {
  const root = dataSet(['train', 'val', 'other/val']);
  rmSync(join(root, 'other'), { recursive: true });
  const other = dataSet(['x']);
  const done = await train(root, '--test', join(other, 'x'));
  assert.is(done.test?.report?.rows, 12);
  assert.ok(done.said.includes(`ignoring ${join(root, 'val')}`), done.said);
});

const asks: readonly (readonly [string, () => string, string])[] = [
  [
    'splits mixed with class folders',
    () => dataSet(['train', 'val'], ['cat']),
    'and cat like classes',
  ],
  ['splits without a training set', () => dataSet(['val', 'test']), 'pass the folder to read'],
  [
    'splits without classes',
    () => dataSet([], ['train', 'test1']),
    'have no folder for each class',
  ],
];
for (const [what, root, rule] of asks) {
  test(`splits: ${what} are rejected`, async () => {
    const thrown = await train(root()).catch((error: unknown) => error);
    assert.ok(thrown instanceof SystemError && thrown.code === 'ERR_DATA', String(thrown));
    assert.ok(thrown.message.includes(rule), thrown.message);
  });
}

test('splits: classes may be named like splits', async () => {
  const { said } = await train(dataSet([], ['train', 'car', 'valid']));
  assert.ok(said.includes('3 classes'), said);
});

test('splits: evaluate needs a single split, and predict covers all', async () => {
  const root = dataSet(['train', 'test']);
  const model = join(folder, 'judged');
  await train(root, '--out', model);
  const thrown = await run('evaluate', model, root).catch((error: unknown) => error);
  assert.ok(
    thrown instanceof SystemError && thrown.message.includes('look like dataset splits'),
    String(thrown),
  );
  const { done, said } = await run('predict', model, root, '--out', join(folder, 'all.txt'));
  assert.is(done.command === 'predict' && done.rows, 24);
  assert.not.ok(said.includes('not in the training set'), said);
});

test('splits: a manifest table supplies image paths and classes', async () => {
  const plain = dataSet(['']);
  const names = ['bar', 'pole'].flatMap((kind) =>
    [0, 1, 2, 3, 4, 5].map((i) => [kind, i] as const),
  );
  const beside = names.map(([kind, i]) => `${kind}/${i}.png,${kind}\n`).join('');
  const table = join(plain, 'labels.csv');
  writeFileSync(table, `filename,label\n${beside}`);
  const { modelHash } = await train(dataSet(['']));
  assert.is((await train(table)).modelHash, modelHash);
  assert.is((await train(plain, table)).modelHash, modelHash);
  // Names without folder and extension, and more columns than one.
  const loose = join(folder, 'loose');
  mkdirSync(loose);
  for (const [kind, i] of names) writeFileSync(join(loose, `${kind}${i}.png`), image(kind, i));
  const wide = join(folder, 'wide.csv');
  const rows = names.map(([kind, i]) => `${kind}${i};${i};"${kind}"\n`).join('');
  writeFileSync(wide, `id;size;breed\n${rows}`);
  assert.is((await train(loose, wide, '--label', 'breed')).modelHash, modelHash);
  const thrown = await train(loose, wide).catch((error: unknown) => error);
  assert.ok(
    thrown instanceof SystemError && thrown.message.includes('choose one with --label'),
    String(thrown),
  );
  writeFileSync(table, `filename,label\n${beside}bar/none.png,bar\n`);
  const missing = await train(table).catch((error: unknown) => error);
  assert.ok(
    missing instanceof SystemError && missing.message.includes('labels.csv:14:1'),
    String(missing),
  );
});

/** Texts about rivers and markets, a folder and a file each. */
function texts(parts: readonly string[]): string {
  const root = join(folder, `texts${sets++}`);
  const words = { money: 'bank market price trade stock', sport: 'ball goal team match river' };
  for (const [kind, all] of Object.entries(words)) {
    for (const [p, part] of parts.entries()) {
      mkdirSync(join(root, part, kind), { recursive: true });
      for (let i = 0; i < 8; i++) {
        const own = all.split(' ').filter((_, w) => (w + i + p) % 3 > 0);
        writeFileSync(join(root, part, kind, `${i}`), `${own.join(' ')},\nthe "${own[0]}"\n`);
      }
    }
  }
  return root;
}

test('splits: folder names label documents for topic and tabular models', async () => {
  const root = texts(['']);
  const topics = await run(
    'train',
    'medlda',
    root,
    '--n-components',
    '2',
    '--max-iter',
    '5',
    '--json',
  );
  assert.ok(topics.done.command === 'train' && topics.done.result.metrics['trainAccuracy']! > 0.9);
  const out = join(folder, 'texts-model');
  const { done } = await run('train', 'logistic', root, '--out', out, '--json');
  assert.ok(done.command === 'train');
  assert.equal(done.result.training?.label?.classes, ['money', 'sport']);
  const judged = await run('evaluate', out, texts(['']));
  assert.ok(judged.done.command === 'evaluate' && judged.done.metrics['accuracy'] === 1);
  const predicted = await run('predict', out, join(root, 'sport'));
  assert.is(predicted.done.command === 'predict' && predicted.done.rows, 8);
});

test('splits: the 20 Newsgroups layout is detected', async () => {
  const root = texts(['news-bydate-train', 'news-bydate-test']);
  const { done } = await run('train', 'logistic', root, '--json');
  assert.ok(done.command === 'train');
  assert.equal(done.result.test?.files, [join(root, 'news-bydate-test')]);
  assert.is(done.result.test?.metrics['accuracy'], 1);
});

test.run();
