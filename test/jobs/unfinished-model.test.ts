// Unfinished work never replaces finished work: where the model of a run that was stopped early is saved.
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { lastEvent, perpetuum, start, withFolder } from '../helpers/command.ts';
import { trainUntil } from '../helpers/early-end.ts';
import { createBucketVariables, serveFiles, withVariables } from '../helpers/file-server.ts';
import { exampleData } from '../helpers/models.ts';

const customers = [exampleData('customers.csv'), '--label', 'churned'];
const mlr = ['mlr', ...customers, '--solver', 'sgd', '--max-iter', '20'];

const readFiles = (folder: string) =>
  readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ name }) => [name, readFileSync(join(folder, name), 'base64')]);

const readCard = (folder: string) => JSON.parse(readFileSync(join(folder, 'model.json'), 'utf8'));

for (const [name, words, cause] of [
  ['one model', mlr, 'SIGTERM'],
  ['one model', mlr, 'deadline'],
  [
    'several targets',
    [
      'boosting',
      exampleData('customers.csv'),
      '--label',
      'churned,plan',
      '--n-estimators',
      '20',
      '--early-stopping=auto',
    ],
    'SIGTERM',
  ],
  ['a search', [...mlr, '--search', 'lambda=0.1,0.01'], 'deadline'],
] as const) {
  test(`with a checkpoint, a stopped run leaves the finished model alone (${name}, ${cause})`, () =>
    withFolder(async (folder) => {
      const [out, state] = [join(folder, 'model'), join(folder, 'state')];
      await trainUntil(['mlr', ...customers, '--out', out]);
      const before = [readdirSync(out), readFiles(out)];
      const line = [...words, '--out', out, '--checkpoint', state];
      const { done, messages } = await trainUntil(line, cause);
      assert.equal([readdirSync(out), readFiles(out)], before);
      assert.equal([done.stoppedEarly, done.out], [cause, join(state, 'unfinished-model')]);
      assert.is(readCard(done.out!).modelHash, done.modelHash);
      const notes = messages.filter((text) => /keeps its finished model.*\n.*resume/.test(text));
      assert.is(notes.length, 1, messages.join('\n'));
      const resumed = await trainUntil(line);
      assert.is(readCard(out).modelHash, resumed.done.modelHash);
      assert.not(existsSync(state), 'the finished run has removed the unfinished model');
    }));
}

test('without a checkpoint, a stopped model is saved beside the finished one, and stays', () =>
  withFolder(async (folder) => {
    const out = join(folder, 'model');
    await trainUntil([...mlr, '--out', out]);
    const before = readFiles(out);
    for (const cause of ['SIGTERM', 'SIGHUP', 'deadline'] as const) {
      const { done, messages } = await trainUntil([...mlr, '--out', `${out}/`], cause);
      assert.equal(readFiles(out), before);
      assert.is(done.out, `${out}.unfinished`);
      assert.is(readCard(done.out!).training.stoppedEarly, cause);
      assert.match(messages.join(), `the unfinished one is saved in ${done.out}`);
    }
    await trainUntil([...mlr, '--out', out]);
    assert.equal(readdirSync(folder), ['model', 'model.unfinished']);
  }));

test('the folder of a stopped model is neither a finished model, a foreign folder nor an input', () =>
  withFolder(async (folder) => {
    const out = join(folder, 'model');
    for (const path of [out, `${out}.unfinished`]) await trainUntil([...mlr, '--out', path]);
    mkdirSync(`${out}.unfinished-2`);
    const first = await trainUntil([...mlr, '--out', out], 'SIGTERM');
    assert.is(first.done.out, `${out}.unfinished-3`);
    const line = [...mlr, '--out', out, '--warm-start', first.done.out!];
    assert.is((await trainUntil(line, 'SIGTERM')).done.out, `${out}.unfinished-4`);
  }));

test("a finished run leaves the user's files in the folder of the unfinished model", () =>
  withFolder(async (folder) => {
    const line = [...mlr, '--out', join(folder, 'model'), '--checkpoint', join(folder, 'state')];
    await trainUntil(line);
    const { done } = await trainUntil(line, 'SIGTERM');
    writeFileSync(join(done.out!, 'notes.txt'), 'mine');
    await trainUntil(line);
    assert.equal(readdirSync(done.out!), ['notes.txt']);
  }));

test('a stopped model replaces another stopped one, but not one that cannot be read', () =>
  withFolder(async (folder) => {
    const out = join(folder, 'model');
    const line = [...mlr, '--out', out, '--checkpoint', join(folder, 'state')];
    for (const cause of ['SIGTERM', 'SIGHUP'] as const) {
      await trainUntil(line, cause);
      assert.is(readCard(out).training.stoppedEarly, cause);
    }
    writeFileSync(join(out, 'model.json'), JSON.stringify({ ...readCard(out), format: 99 }));
    await trainUntil(line, 'SIGTERM');
    assert.is(readCard(out).format, 99);
  }));

test('a finished model in a bucket stays until another run has finished', async () => {
  const server = await serveFiles({});
  await withVariables(createBucketVariables(server.url), async () => {
    const files = ['/bucket/model/model.json', '/bucket/model/weights.safetensors'];
    const line = [...mlr, '--out', 's3://bucket/model/'];
    await trainUntil(line);
    const before = files.map((path) => server.files.get(path));
    const resumable = [...line, '--checkpoint', 's3://bucket/state'];
    const { done } = await trainUntil(resumable, 'SIGTERM');
    assert.is(done.out, 's3://bucket/state/unfinished-model');
    assert.ok(server.files.has('/bucket/state/unfinished-model/model.json'));
    assert.ok(files.every((path, i) => server.files.get(path) === before[i]));
    await trainUntil(resumable);
    assert.equal([...server.files.keys()].sort(), files);
    assert.is((await trainUntil(line, 'SIGTERM')).done.out, 's3://bucket/model/unfinished');
    assert.not.ok(JSON.parse(String(server.files.get(files[0]!))).training.stoppedEarly);
  }).finally(() => server.close());
});

for (const [options, expected] of [
  [['--checkpoint', 'state'], join('state', 'unfinished-model')],
  [[], 'model.unfinished'],
] as const)
  test(`hosts that save a sharded model together agree on the folder ${expected}`, () =>
    withFolder(async (folder) => {
      const data = join(folder, 'ratings.csv');
      const ratings = upTo(2000).map((i) => `${1 + (i % 101)},${1 + (i % 43)},${1 + (i % 5)}\n`);
      writeFileSync(data, `user,item,rating\n${ratings.join('')}`);
      const mf = ['train', 'mf', data, '--solver', 'sgd', '--out', 'model', '--json'];
      const first = await perpetuum([...mf, '--max-iter', '1'], folder);
      assert.is(first.code, 0, first.err);
      const before = readFiles(join(folder, 'model'));
      const line = [...mf, '--max-iter', '100000', '--partitions', '2', '--threads', '1'];
      const run = start(['launch', '--local', '2', '--', ...line, ...options], folder);
      await run.waitForText('"iteration":1');
      run.child.kill('SIGTERM');
      const ended = await run.ended;
      assert.is(ended.code, 143, ended.err);
      const { out, modelHash, hosts } = lastEvent(ended);
      assert.equal([out, hosts], [expected, 2]);
      assert.is(readCard(join(folder, String(out))).modelHash, modelHash);
      assert.equal(readFiles(join(folder, 'model')), before);
    }));

test.run();
