// A bucket gives the guarantees of a folder: on a mock server with faults, and with `npm run test:all` on SeaweedFS.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { singleHostWorld } from '../../src/base/world.ts';
import { singleHostComm } from '../../src/base/collective.ts';
import { fetchText, listFiles, removeFile, sendFile } from '../../src/data/remote/folder.ts';
import { loadResumeInfo } from '../../src/jobs/checkpoint/checkpoint.ts';
import { writeState } from '../../src/jobs/checkpoint/files.ts';
import { writeStateFiles } from '../../src/jobs/checkpoint/state-files.ts';
import {
  createPartsFolder,
  withPartsDestination,
  withStates,
} from '../../src/jobs/checkpoint/storage.ts';
import type { Snapshot } from '../../src/engine/program/passes.ts';
import type { TrainJob } from '../../src/jobs/job.ts';
import { loadModel } from '../../src/models/store/saved.ts';
import { withFolder } from '../helpers/command.ts';
import {
  createBucketVariables,
  serveFiles,
  withVariables,
  type FileServer,
} from '../helpers/file-server.ts';
import { createArena, layouts, saveFilled, withLimits } from '../helpers/filled-model.ts';
import { longTest } from '../helpers/long.ts';
import { findSeaweedFs, withSeaweedFs } from '../helpers/seaweedfs.ts';

const arena = createArena();

async function withMock(body: (server: FileServer) => Promise<void>): Promise<void> {
  const server = await serveFiles();
  const run = () => withLimits({ remotePauseMinMs: 5 }, () => body(server));
  await withVariables(createBucketVariables(server.url), run).finally(() => server.close());
}

const sendText = (address: string, name: string, text: string) =>
  withFolder((folder) => {
    writeFileSync(join(folder, 'file'), text);
    return sendFile(address, name, join(folder, 'file'));
  });

/** Loads again and again while other models are saved. */
async function checkLoadsDuringSaves(address: string, saves: number): Promise<void> {
  const hashes = new Set([await saveFilled(address, 0)]);
  let isSaving = true;
  const save = async () => {
    for (let value = 1; value <= saves; value++) hashes.add(await saveFilled(address, value));
  };
  const saved = save().finally(() => (isSaving = false));
  const loaded: string[] = [];
  const load = async () => {
    const mark = arena.mark();
    for (; isSaving; arena.release(mark))
      loaded.push((await loadModel(address, arena)).card.modelHash);
  };
  await load().finally(() => saved);
  assert.ok(loaded.length > 0 && loaded.every((hash) => hashes.has(hash)));
}

/** Saves a state in parts. Without `clock` the save is interrupted after its parts. */
async function saveState(directory: string, clock?: number, launch?: string): Promise<void> {
  const group = { arena, rank: 0, comm: singleHostComm };
  const part = { name: 'a', whole: 64, from: 0, bytes: 64, at: arena.allocate(64) };
  const folder = await createPartsFolder(directory, 0);
  const files = await withPartsDestination(directory, { folder, group }, (destination) =>
    writeStateFiles(group, [part], destination),
  );
  if (clock === undefined) return;
  const identity = { job: {}, kernels: '', data: [], program: [] };
  const header = { run: 0, program: 'p', partitions: 1, identity, written: '', files, launch };
  const snapshot = {
    clock,
    hosts: 1,
    partitions: 1,
    state: null,
    parts: {},
  } as unknown as Snapshot;
  await withStates(directory, { needsContent: false }, (local) =>
    writeState(local, header, snapshot),
  );
}

/** The clock of the state that a job resumes from. `freshLaunch`: it has --fresh, in the launch with this id. */
async function resume(directory: string, freshLaunch?: string): Promise<number | undefined> {
  const launch =
    freshLaunch === undefined ? undefined : { id: freshLaunch, isKubernetesJob: false };
  const checkpoint = { directory, everyMs: 0, fresh: launch !== undefined };
  const job = { ...({ options: {} } as TrainJob), checkpoint, launch };
  const hooks = { onEvent: () => undefined, signal: new AbortController().signal };
  const { states } = await loadResumeInfo(job, { world: singleHostWorld(1), hooks });
  return states[0]?.kept.clock;
}

async function checkFallback(bucket: string): Promise<void> {
  const damages = {
    missing: removeFile,
    damaged: (address: string, name: string) => sendText(address, name, 'other'),
  };
  for (const [how, damage] of Object.entries(damages)) {
    for (const target of ['run-0-2.state', 'run-0-2.parts/', 'states.json']) {
      const address = `${bucket}/${how} ${target.replace('/', '')}`;
      for (const clock of [1, 2, undefined]) await saveState(address, clock);
      await damage(
        address,
        (await listFiles(address))!.find((name) => name.startsWith(target))!,
      );
      assert.is(await resume(address), target === 'states.json' ? 2 : 1, `${target} is ${how}`);
      assert.not.match(
        (await listFiles(address))!.join(),
        'run-0-3',
        'the interrupted save is removed',
      );
    }
  }
}

for (const [name, changed] of Object.entries(layouts)) {
  test(`bucket: a load concurrent with saves sees a complete model (${name})`, () =>
    withMock(() => withLimits(changed, () => checkLoadsDuringSaves('s3://bucket/model', 6))));
}

test('bucket: a damaged checkpoint falls back to the one before', () =>
  withMock(() => checkFallback('s3://bucket')));

test('bucket: a server error is not mistaken for a corrupt checkpoint', () =>
  withMock(async (server) => {
    await saveState('s3://bucket/state', 1);
    server.fault = ({ path }, response) =>
      path.includes('.parts/') && Boolean(response.writeHead(500).end());
    const failure = await withLimits({ remoteStallMs: 50 }, () =>
      resume('s3://bucket/state'),
    ).catch(String);
    assert.match(`${failure}`, /cannot be read: the server returned 500\ncheck the address/);
  }));

test('--fresh: a restart keeps only the checkpoints of its own launch', () =>
  withMock(async () => {
    await saveState('s3://bucket/state', 1, 'first');
    assert.is(await resume('s3://bucket/state', 'first'), 1);
    assert.is(await resume('s3://bucket/state', 'second'), undefined);
    assert.equal(await listFiles('s3://bucket/state'), []);
  }));

test('bucket: transient errors are retried, and others are not', () =>
  withMock(async (server) => {
    const countRequests = async (status: number, code: string) => {
      server.requests.length = 0;
      server.fault = (_, response, count) =>
        count === 1 &&
        Boolean(response.writeHead(status).end(`<Error><Code>${code}</Code></Error>`));
      await sendText('s3://bucket', 'a', 'text').catch(() => undefined);
      return server.requests.length;
    };
    for (const code of ['RequestTimeout', 'SlowDown', 'Throttling', 'BadDigest']) {
      assert.is(await countRequests(400, code), 2, code);
    }
    assert.is(await countRequests(403, 'AccessDenied'), 1);
  }));

test('bucket: requests survive a server restart, before or after the first response', () =>
  withMock(async (server) => {
    server.files.set('/bucket/a', Buffer.from('text'));
    for (const remoteFirstContactMs of [10_000, 0]) {
      await server.close();
      const reading = withLimits({ remoteFirstContactMs }, () => fetchText('s3://bucket', 'a'));
      const [text] = await Promise.all([reading, sleep(100).then(() => server.reopen())]);
      assert.is(text, 'text');
    }
  }));

test('bucket: clock skew is corrected from the server time', () =>
  withMock(async (server) => {
    const date = new Date('2001-02-03T04:05:06Z').toUTCString();
    server.fault = ({ headers }, response) => {
      const isOnTime = String(headers['x-amz-date']).startsWith('20010203T04');
      return Boolean(response.writeHead(isOnTime ? 200 : 403, { date }).end('text'));
    };
    assert.is(await fetchText('s3://bucket', 'a'), 'text');
  }));

longTest('bucket: SeaweedFS stores models and checkpoints, also with Object Lock', () =>
  withFolder(async (folder) => {
    const program = findSeaweedFs(folder);
    if (program === undefined) {
      process.stdout.write('SKIPPED SeaweedFS: set SEAWEEDFS, or put micromamba on PATH\n');
      return;
    }
    const check = async () => {
      for (const bucket of ['s3://bucket', 's3://locked']) {
        for (const changed of Object.values(layouts)) {
          await withLimits(changed, () => checkLoadsDuringSaves(`${bucket}/a model`, 8));
        }
      }
      await checkFallback('s3://bucket');
      for (const clock of [1, 2, 3]) await saveState('s3://locked/state', clock);
      assert.is(await resume('s3://locked/state'), 3);
      const wrongKey = { AWS_SECRET_ACCESS_KEY: 'wrong' };
      const refusal = await withVariables(wrongKey, () => sendText('s3://bucket', 'a', '')).catch(
        String,
      );
      assert.match(`${refusal as string}`, '403 SignatureDoesNotMatch');
    };
    await withSeaweedFs(program, folder, (url) => withVariables(createBucketVariables(url), check));
  }),
);

test.run();
