// Unfinished work never replaces finished work: where the model of a run that was stopped early is saved.
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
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
    ['boosting', exampleData('customers.csv'), '--label', 'churned,plan', '--trees', '20'],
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

test('without a checkpoint, the model of a stopped run is its result, and replaces a finished one', () =>
  withFolder(async (out) => {
    for (const cause of ['SIGTERM', 'deadline'] as const) {
      await trainUntil([...mlr, '--out', out]);
      const { done } = await trainUntil([...mlr, '--out', out], cause);
      assert.equal([done.out, readCard(out).training.stoppedEarly], [out, cause]);
    }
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
  }).finally(() => server.close());
});

test('hosts that save a sharded model together agree on its folder', () =>
  withFolder(async (folder) => {
    const data = join(folder, 'ratings.csv');
    const ratings = upTo(2000).map((i) => `${1 + (i % 101)},${1 + (i % 43)},${1 + (i % 5)}\n`);
    writeFileSync(data, `user,item,rating\n${ratings.join('')}`);
    const mf = ['train', 'mf', data, '--solver', 'sgd', '--out', 'model', '--json'];
    const first = await perpetuum([...mf, '--max-iter', '1'], folder);
    assert.is(first.code, 0, first.err);
    const before = readFiles(join(folder, 'model'));
    const line = [...mf, '--max-iter', '100000', '--partitions', '2', '--threads', '1'];
    const run = start(['launch', '--local', '2', '--', ...line, '--checkpoint', 'state'], folder);
    await run.waitForText('"pass":1');
    run.child.kill('SIGTERM');
    const ended = await run.ended;
    assert.is(ended.code, 143, ended.err);
    const { out, modelHash, hosts } = lastEvent(ended);
    assert.equal([out, hosts], [join('state', 'unfinished-model'), 2]);
    assert.is(readCard(join(folder, String(out))).modelHash, modelHash);
    assert.equal(readFiles(join(folder, 'model')), before);
  }));

test.run();
