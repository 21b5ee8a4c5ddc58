// Writers of one place take effect in the order of their calls, and no lock outlives its holder.
import { once } from 'node:events';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { Worker as Thread } from 'node:worker_threads';
import { buildSync } from 'esbuild';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { isLockHeld } from '../../../src/base/files/lock.ts';
import { withSaveQueue } from '../../../src/base/files/save-queue.ts';
import { upTo } from '../../../src/base/lists.ts';
import {
  load,
  makePipeline,
  Ridge,
  StandardScaler,
  train,
  VectorIndex,
  VotingRegressor,
} from '../../../src/index.ts';
import { reserveFolder } from '../../../src/models/store/model-folder.ts';
import { packageFolder, withFolder } from '../../helpers/command.ts';
import { createBucketVariables, serveFiles, withVariables } from '../../helpers/file-server.ts';
import { withLimits } from '../../helpers/filled-model.ts';

type Saved = { save(path: string | URL, options?: { signal: AbortSignal }): Promise<void> };
type Kind = { create(version: number): Promise<Saved>; read(path: string): Promise<number> };

const X = upTo(20).map((i) => [i]);
const label = (version: number) => X.map((_, i) => version + (i % 2) / 100);
const readPrediction = async (path: string) =>
  Math.round(Number((await (await load(path)).predict([[3]]))[0]));

const kinds = {
  model: { create: (version) => new Ridge().fit(X, label(version)), read: readPrediction },
  pipeline: {
    create: (version) => makePipeline(new StandardScaler(), new Ridge()).fit(X, label(version)),
    read: readPrediction,
  },
  ensemble: {
    create: (version) =>
      new VotingRegressor([
        ['a', new Ridge()],
        ['b', new Ridge()],
      ]).fit(X, label(version)),
    read: readPrediction,
  },
  index: {
    async create(version) {
      const index = new VectorIndex();
      for (const i of upTo(version)) await index.upsert(`${i}`, [i, 1]);
      return index;
    },
    read: async (path) => (await load(path, VectorIndex)).size,
  },
} satisfies Record<string, Kind>;

const createVersions = ({ create }: Kind) => Promise.all([1, 2, 3, 4].map(create));

const readOutcome = (call: Promise<unknown>) =>
  call.then(
    () => 'done',
    (error: { code: string }) => error.code,
  );

/** Starts the last save once one of the others has ended, while the rest of them still wait. */
async function checkOrder(kind: Kind, paths: readonly (string | URL)[]): Promise<void> {
  const versions = await createVersions(kind);
  const ended: number[] = [];
  const save = (i: number) => versions[i]!.save(paths[i]!).then(() => ended.push(i));
  const saves = [0, 1, 2].map(save);
  await Promise.race(saves);
  await Promise.all([...saves, save(3)]);
  assert.equal(ended, [0, 1, 2, 3]);
  assert.is(await kind.read(String(paths[0])), 4);
}

for (const [name, kind] of Object.entries<Kind>(kinds)) {
  test(`saves take effect in the order of their calls, under any spelling of the path (${name})`, () =>
    withFolder(async (folder) => {
      const out = join(folder, 'new', 'out');
      // Its target does not exist yet.
      symlinkSync('new', join(folder, 'link'), 'junction');
      const others = [join(folder, 'link', 'out'), `${relative('.', out)}/../out/`];
      await checkOrder(kind, [out, ...others, pathToFileURL(out)]);
    }));

  test(`a save that waits for a lock or for another save follows its signal (${name})`, () =>
    withFolder(async (folder) => {
      const [first, second, third, last] = await createVersions(kind);
      const lock = await reserveFolder(folder);
      const [atLock, inQueue] = [new AbortController(), new AbortController()];
      const saves = [
        first!.save(folder, { signal: atLock.signal }),
        second!.save(folder),
        third!.save(folder, { signal: inQueue.signal }),
        last!.save(folder),
      ].map(readOutcome);
      await sleep(20);
      inQueue.abort();
      assert.is(await saves[2], 'ERR_ABORTED');
      atLock.abort();
      assert.is(await saves[0], 'ERR_ABORTED');
      lock.release();
      assert.equal([await saves[1], await saves[3]], ['done', 'done']);
      assert.is(await kind.read(folder), 4);
    }));
}

test('saves to a bucket take effect in the order of their calls', async () => {
  const server = await serveFiles();
  const paths = ['s3://lake/out', 's3://lake/out/', 'S3://lake/out', 's3://lake/out'];
  await withVariables(createBucketVariables(server.url), () =>
    checkOrder(kinds.model, paths),
  ).finally(() => server.close());
});

for (const method of ['GET', 'PUT']) {
  test(`a save that waits for a bucket follows its signal (${method})`, async () => {
    const [server, stop] = [await serveFiles(), new AbortController()];
    const [older, newer] = await createVersions(kinds.model);
    await withVariables(createBucketVariables(server.url), async () => {
      await older!.save('s3://lake/out');
      // This request is never answered.
      server.fault = (request) =>
        !stop.signal.aborted && request.method === method && !stop.abort();
      const outcome = await readOutcome(newer!.save('s3://lake/out', { signal: stop.signal }));
      assert.equal([outcome, await readPrediction('s3://lake/out')], ['ERR_ABORTED', 1]);
    }).finally(() => server.close());
  });
}

test('a training and the saves around it take effect in the order of their calls', () =>
  withFolder(async (folder) => {
    const [data, out] = [join(folder, 'rows.csv'), join(folder, 'out')];
    writeFileSync(
      data,
      `x,y\n${label(7)
        .map((y, i) => `${i},${y}\n`)
        .join('')}`,
    );
    const model = await kinds.model.create(1);
    const job = { model: 'lasso', data, label: 'y', out, threads: 1 } as const;
    const readName = () => JSON.parse(readFileSync(join(out, 'model.json'), 'utf8')).model;
    await Promise.all([model.save(out), model.save(out), train(job)]);
    assert.is(readName(), 'lasso');
    await Promise.all([train(job), model.save(out)]);
    assert.is(await readPrediction(out), 1);
  }));

test('a save waits for a training only up to its limit', () =>
  withFolder(async (folder) => {
    const model = await kinds.model.create(1);
    const outcome = await withSaveQueue(folder, { isTraining: true }, () =>
      withLimits({ saveWaitMs: 10 }, () => readOutcome(model.save(folder))),
    );
    assert.is(outcome, 'ERR_CONFIG');
  }));

test('the lock of a worker thread is held until the thread is terminated', () =>
  withFolder(async (folder) => {
    const [script, out] = [join(folder, 'holder.mjs'), join(folder, 'out')];
    const lock = join(out, 'training.lock');
    mkdirSync(out);
    const contents = `import { parentPort, workerData } from 'node:worker_threads';
      import { acquireLock } from './src/base/files/lock.ts';
      await acquireLock(workerData);
      parentPort.on('message', () => undefined).postMessage('locked');`;
    const stdin = { contents, resolveDir: packageFolder };
    buildSync({ stdin, bundle: true, platform: 'node', format: 'esm', outfile: script });
    const thread = new Thread(script, { workerData: lock });
    await once(thread, 'message');
    const wasHeld = await isLockHeld(lock);
    await thread.terminate();
    assert.equal([wasHeld, await isLockHeld(lock)], [true, false]);
    await (await kinds.model.create(1)).save(out);
  }));

test.run();
