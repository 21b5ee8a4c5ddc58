// A rerun into a part folder keeps the old result until the new one is committed. A bucket shows every state in which a
// kill can leave the folder: one after each request.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { singleHostWorld } from '../../../src/base/world.ts';
import { selectCommitted } from '../../../src/data/convert/commits.ts';
import { isDataFile } from '../../../src/data/convert/part-names.ts';
import { readTable } from '../../../src/index.ts';
import type { PredictJob } from '../../../src/jobs/job.ts';
import { withPartFolder } from '../../../src/jobs/parts/part-folder.ts';
import { perpetuum, withFolder } from '../../helpers/command.ts';
import {
  createBucketVariables,
  serveFiles,
  withVariables,
  type FileServer,
} from '../../helpers/file-server.ts';
import { formatEvents, joinParts, readParts, runOnHosts } from '../../helpers/part-folders.ts';

type Files = ReadonlyMap<string, Uint8Array>;

const bucket = 's3://lake/a b/';
const prefix = '/lake/a b/';

const withBucket = async (body: (server: FileServer) => Promise<void>) => {
  const server = await serveFiles();
  await withVariables(createBucketVariables(server.url), () => body(server)).finally(server.close);
};

const listOutput = ({ files }: FileServer): Files =>
  new Map([...files].map(([path, bytes]) => [path.slice(prefix.length), bytes]));

/** The distinct states of the bucket while `run` runs, and after it. */
async function recordStates(server: FileServer, run: () => Promise<unknown>) {
  const states = new Map<string, Files>();
  const record = () => {
    const files = listOutput(server);
    states.set([...files].map(([name, bytes]) => `${name} ${bytes.join()}`).join('\n'), files);
    return false;
  };
  server.fault = record;
  await run();
  server.fault = undefined;
  record();
  return [...states.values()];
}

/** Writes two parts, whose rows are `word`. */
async function writeResult(out: string, word: string): Promise<void> {
  const hooks = { signal: new AbortController().signal, onEvent: () => undefined };
  const job = { command: 'predict', as: 'csv', out } as PredictJob & { out: string };
  await withPartFolder(job, { world: singleHostWorld(1), hooks }, async (folder) => {
    await folder.begin();
    for (const batch of upTo(2))
      await folder.writePart(batch, (write) => write(Buffer.from(`word\n${word}\n`)));
  });
}

const formatResult = (word: string) => `word\n${word}\n${word}\n`;

/** Selects parts as the loader does. `listed`: the state in which it has found the files, before it looks for markers. */
async function selectParts(files: Files, listed = files): Promise<readonly string[]> {
  const store = {
    list: (folder: string) => Promise.resolve(folder === 'out' ? [...files.keys()] : []),
    read: (path: string) => Promise.resolve(String(files.get(path.slice('out/'.length)))),
  };
  const names = [...listed.keys()].filter((name) => isDataFile({ name }));
  const candidates = names.map((name) => ({ name, path: `out/${name}` }));
  const selected = await selectCommitted(candidates, store, 'out');
  assert.not.match(selected.warning ?? '', 'missing');
  return selected.files.map(({ name }) => name);
}

const joinSelected = (files: Files, names: readonly string[]) =>
  joinParts(new Map([...names, '_SUCCESS'].map((name) => [name, files.get(name)!])));

/** Checks that the states show `before` up to some moment, and `after` from then on. Returns what each shows. */
async function checkStates(states: readonly Files[], before: string, after: string) {
  const results: string[] = [];
  for (const files of states) {
    results.push(joinSelected(files, await selectParts(files)));
    // Other programs read all files that are not hidden, once they see _SUCCESS.
    const visible = [...files.keys()].filter((name) => !/^[._]/.test(name));
    if (files.has('_SUCCESS')) assert.is(joinSelected(files, visible), results.at(-1));
    else assert.ok(files.has('_committed_perpetuum'), 'only the swap removes _SUCCESS');
  }
  assert.equal(
    results.filter((result, i) => result !== results[i - 1]),
    [before, after],
  );
  assert.is(joinParts(states.at(-1)!), after, 'nothing else is left');
  return results;
}

async function recordRerun(server: FileServer): Promise<readonly Files[]> {
  await writeResult(bucket, 'old');
  return recordStates(server, () => writeResult(bucket, 'new'));
}

test('bucket: a kill at any moment leaves one whole result, and so does a kill of the next run', () =>
  withBucket(async (server) => {
    const states = await recordRerun(server);
    const results = await checkStates(states, formatResult('old'), formatResult('new'));
    for (const [i, files] of states.entries()) {
      server.files.clear();
      for (const [name, bytes] of files) server.files.set(prefix + name, bytes);
      const next = await recordStates(server, () => writeResult(bucket, 'third'));
      await checkStates(next, results[i]!, formatResult('third'));
    }
  }));

test('disk: after a kill at any moment, readTable gives one whole result, and a rerun replaces it', () =>
  withBucket((server) =>
    withFolder(async (folder) => {
      for (const [i, files] of (await recordRerun(server)).entries()) {
        const out = join(folder, `${i}/`);
        mkdirSync(out);
        for (const [name, bytes] of files) writeFileSync(out + name, bytes);
        const words = [...(await readTable(out, { header: true }))].map(
          (row) => `${String(row['word'])}\n`,
        );
        assert.is(`word\n${words.join('')}`, joinSelected(files, await selectParts(files)));
        await writeResult(out, 'third');
        assert.is(readParts(out), formatResult('third'));
      }
    }),
  ));

test('a reader that lists the folder during the swap gets a whole result, or an error', () =>
  withBucket(async (server) => {
    const states = await recordRerun(server);
    for (const [i, listed] of states.entries()) {
      for (const files of states.slice(i)) {
        const names = await selectParts(files, listed).catch(() => undefined);
        if (names === undefined || !names.every((name) => files.has(name))) continue;
        assert.ok(['old', 'new'].map(formatResult).includes(joinSelected(files, names)));
      }
    }
  }));

test('bucket: the parts of three hosts replace those of one in a single step', () =>
  withBucket((server) =>
    withFolder(async (folder) => {
      mkdirSync(join(folder, 'in'));
      for (const i of upTo(6))
        writeFileSync(join(folder, `in/part-${i}.csv`), formatEvents(50 * i, 50));
      await runOnHosts(folder, 'train logistic in --label clicked --out m');
      const expected = await runOnHosts(folder, 'predict m in --as csv');
      await writeResult(bucket, 'old');
      const line = ['predict', 'm', 'in', '--as', 'csv', '--threads', '1', '--out', bucket];
      const launch = () => perpetuum(['launch', '--local', '3', '--', ...line], folder);
      await checkStates(await recordStates(server, launch), formatResult('old'), expected);
      const reads = server.requests.filter(({ method }) => method === 'GET');
      assert.not(
        reads.some(({ path }) => path.includes('staged')),
        'the server copies the parts',
      );
    }),
  ));

test('a server that cannot copy gets the parts again', () =>
  withBucket(async (server) => {
    await writeResult(bucket, 'old');
    // Such a server takes the request for the upload of an empty file.
    server.fault = ({ headers, path }, response) =>
      'x-amz-copy-source' in headers &&
      Boolean(server.files.set(path, new Uint8Array(0)) && response.end());
    await writeResult(bucket, 'new');
    assert.is(joinParts(listOutput(server)), formatResult('new'));
  }));

test('without the permission to read, a rerun is refused and leaves the result alone', () =>
  withBucket(async (server) => {
    await writeResult(bucket, 'old');
    server.fault = ({ method, path, headers }, response) =>
      ((method === 'GET' && path.startsWith(prefix)) || 'x-amz-copy-source' in headers) &&
      Boolean(response.writeHead(403).end('<Error><Code>AccessDenied</Code></Error>'));
    assert.match(await writeResult(bucket, 'new').then(String, String), 's3:GetObject');
    assert.is(joinParts(listOutput(server)), formatResult('old'));
  }));

test.run();
