// Part folders: the division of the input, reruns after a kill, and files that must survive.
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/base/limits.ts';
import { upTo } from '../../../src/base/lists.ts';
import { planBatches } from '../../../src/jobs/parts/batches.ts';
import { perpetuum, start, withFolder } from '../../helpers/command.ts';
import { createBucketVariables, serveFiles, withVariables } from '../../helpers/file-server.ts';
import {
  formatEvents,
  joinParts,
  readParts,
  runOnHosts,
  toArguments,
} from '../../helpers/part-folders.ts';

test('whole files are batched by thread count up to the limit, unless unbalanced', () => {
  const plan = (sizes: readonly number[], threads: readonly number[]) =>
    planBatches(
      sizes.map((bytes, i) => ({ path: `${i}`, bytes })),
      threads,
    ).map(({ rank, paths }) => `${rank}:${paths.join('')}`);
  const half = limits.predictBatchBytes / 2;
  assert.equal(plan([half, half, half, half + 1, 5 * half], [1]), ['0:01', '0:2', '0:3', '0:4']);
  assert.equal(plan([9, 9, 9, 9], [1, 3]), ['0:0', '1:123']);
  assert.equal(plan([9, 9, 9], [1, 1]), []);
});

/** Trains the model `m` on events.csv, and returns its predictions for that file. */
async function trainModel(folder: string): Promise<string> {
  writeFileSync(join(folder, 'events.csv'), formatEvents(0, 300));
  await runOnHosts(folder, 'train logistic events.csv --label clicked --out m');
  return runOnHosts(folder, 'predict m events.csv --as csv');
}

test('bucket: after a kill, a rerun on fewer hosts reads each part once and gives every row once', () =>
  withFolder(async (folder) => {
    const expected = await trainModel(folder);
    const inputs = upTo(6).map((i) => [`lake/in/part-${i}.csv`, formatEvents(50 * i, 50)] as const);
    const server = await serveFiles({ ...Object.fromEntries(inputs), 'lake/out/_notes': 'kept' });
    const listOutput = () =>
      new Map(
        [...server.files].flatMap(([path, bytes]) =>
          path.startsWith('/lake/out/') ? [[path.slice('/lake/out/'.length), bytes] as const] : [],
        ),
      );
    const line = 'predict m s3://lake/in/ --as csv --out s3://lake/out/';
    await withVariables(createBucketVariables(server.url), async () => {
      await runOnHosts(folder, line);
      const killed = start(toArguments(line, 3), folder);
      let uploads = 0;
      server.fault = ({ method, path }) =>
        method === 'PUT' &&
        path.includes('staged-') &&
        ++uploads === 3 &&
        killed.child.kill('SIGKILL');
      assert.is((await killed.ended).code, null);
      const visible = [...listOutput()].filter(([name]) => !/^(\.|_started|_notes)/.test(name));
      assert.equal(joinParts(new Map(visible)), expected, 'the old result stays');
      server.requests.length = 0;
      await runOnHosts(folder, line, 2);
      const written = server.requests.filter(({ method }) => method === 'PUT');
      assert.is(written.at(-1)?.path, '/lake/out/_SUCCESS');
      const reads = server.requests
        .filter(({ range }) => range !== 'bytes=0-0')
        .map(({ path }) => path.slice(1))
        .filter((path) => path.startsWith('lake/in/part'));
      assert.equal(
        reads.sort(),
        inputs.map(([path]) => path),
      );
      const output = listOutput();
      assert.ok(output.delete('_notes'));
      assert.equal(joinParts(output), expected);
      await runOnHosts(folder, 'predict m events.csv --as csv --out s3://lake/one.csv');
      assert.equal(String(server.files.get('/lake/one.csv')), expected);
    }).finally(() => server.close());
  }));

test('a rerun replaces its leftovers, but keeps other files and survives a typo', () =>
  withFolder(async (folder) => {
    const expected = await trainModel(folder);
    const out = join(folder, 'out');
    mkdirSync(out);
    const old = 'part-000007-0003-perpetuum-0123456789ab.csv';
    for (const name of [old, `.${old}.new-0123456789abcdef`, '_started-perpetuum-0123456789ab'])
      writeFileSync(join(out, name), 'old');
    await runOnHosts(folder, 'predict m events.csv --as csv --out out/');
    assert.equal(readParts(out), expected);
    const checkRefused = async (data: string, message: string) => {
      const before = readdirSync(out);
      assert.match(
        (await perpetuum(toArguments(`predict m ${data} --out out/`), folder)).err,
        message,
      );
      assert.equal(readdirSync(out), before);
    };
    await checkRefused('typo.csv', 'typo.csv');
    await checkRefused('out', 'overlaps the input out');
    writeFileSync(join(out, 'part-00000.csv'), 'from Spark');
    await checkRefused('events.csv', 'not from predict or recommend: part-00000.csv');
  }));

test.run();
