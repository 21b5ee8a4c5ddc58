// Ratings that do not fit into the memory of a run: the same model as from memory, and no file is left.
import { basename, join } from 'node:path';
import * as assert from 'uvu/assert';
import { test } from 'uvu';
import { iterateParts } from '../../src/engine/dataset/rows/parts.ts';
import { withLoaders, type ReadContext } from '../../src/jobs/read/input.ts';
import type { JobEvent } from '../../src/jobs/job.ts';
import { readForModel } from '../../src/jobs/apply/applied-model.ts';
import { formatPredictions } from '../../src/jobs/predict/predictions.ts';
import { recommendJob } from '../../src/jobs/recommend/job.ts';
import { openModel } from '../../src/jobs/apply/saved-model.ts';
import { withSpillCleanup } from '../../src/jobs/read/spill.ts';
import { withHost } from '../helpers/hosts.ts';
import { createTestSession, trainOn } from '../helpers/models.ts';
import { createDiskFixture, rows, writeRatings } from '../helpers/on-disk.ts';
import { formatMessage } from '../../src/base/message.ts';

const { folder, disk, filesLeft, trainFromFile } = createDiskFixture();
const numbers = writeRatings(join(folder, 'numbers.csv'), 'numbers');
const names = writeRatings(join(folder, 'names.csv'), 'names');

for (const [data, options] of [
  [numbers, {}],
  [names, { blocks: 3, bias: false }],
  [numbers, { solver: 'als', 'n-components': 6 }],
  [names, { implicit: true }],
  [numbers, { solver: 'ccd', subspace: 4, 'n-components': 6 }],
] as const) {
  test(`ratings on disk: ${JSON.stringify(options)} matches the in-memory model and leaves no file`, async () => {
    const job = { data, test: data, maxIter: 9, options };
    const { modelHash, metrics } = await trainOn('mf', job);
    const filed = await trainFromFile('mf', job);
    assert.is(filed.modelHash, modelHash);
    assert.equal(filed.metrics, metrics);
  });
}

test('ratings on disk: a memory limit triggers spilling, but per-user data must fit', async () => {
  const told: string[] = [];
  const onEvent = (event: JobEvent) =>
    event.kind === 'facts' && told.push(formatMessage(event.text));
  const job = { data: numbers, maxIter: 2, onEvent, options: { 'n-components': 1 } };
  const { modelHash } = await trainOn('mf', { ...job, memory: 1e9 });
  assert.not.match(told.join(), /are kept in/);
  const filed = await trainOn('mf', { ...job, memory: 150_000 });
  assert.match(told.join(), /do not fit into .*: .* of ratings are kept in .*disk .*a pass reads/);
  assert.is(filed.modelHash, modelHash);
  assert.equal(filesLeft(), []);
  const refused = await trainOn('mf', { ...job, memory: 20_000 }).then(
    () => assert.unreachable('users and items do not fit'),
    (error: Error) => error.message,
  );
  assert.match(String(refused), /mf would need at least .* and has .*: its state for each/);
  assert.equal(filesLeft(), []);
});

test('ratings on disk: a spilled test set gives the in-memory metrics', async () => {
  const job = { data: numbers, test: numbers, maxIter: 2, options: { 'n-components': 1 } };
  const { metrics } = await trainOn('mf', job);
  let files = 0;
  const onEvent = ({ kind }: JobEvent) => {
    if (kind === 'progress') files = Math.max(files, filesLeft().length);
  };
  const filed = await trainOn('mf', { ...job, memory: 200_000, onEvent });
  assert.equal(filed.metrics, metrics);
  assert.is(files, 2, 'both sets were read from files');
  assert.equal(filesLeft(), []);
});

test('ratings on disk: predict and evaluate match their in-memory results', () =>
  withHost(2, async (host) => {
    const hooks = { signal: new AbortController().signal, onEvent: () => undefined };
    const input = { format: undefined, label: 'last', delimiter: undefined, header: undefined };
    const choose = () => Promise.resolve({ directory: disk, kept: 0 });
    const filed = { spillPolicy: { minBytes: 0, choose } };
    for (const path of [numbers, names]) {
      const out = join(folder, `${basename(path)}-model`);
      await trainOn('mf', { data: path, maxIter: 2, out });
      const { trained, model } = await openModel(out, { arena: host.arena, onEvent() {} });
      const session = createTestSession(host);
      const evaluateWith = async (housing: Pick<ReadContext, 'spillPolicy'>) => {
        const read = () =>
          withLoaders(host, (pool) => {
            const reading = { host, pool, hooks, input, ...housing };
            return readForModel('ratings', reading, { paths: [path], trained }) as Promise<never>;
          });
        const [data, seen] = [await read(), await read()];
        const lines: string[] = [];
        const most = 'spillPolicy' in housing ? 3333 : Infinity;
        for (const [first, part] of iterateParts(host, data, most)) {
          const ask = { probabilities: false };
          const found = await model.predict(session, trained, part, ask);
          const form = { as: 'csv', raw: false, follows: first > 0, ...ask } as const;
          lines.push(...formatPredictions(found, form));
        }
        const metrics = await model.evaluate(session, trained, data);
        const ranked = await model.ranking?.(session, trained, { data, seen, top: 5 });
        const evaluation = () => Promise.resolve({ lines, metrics, ranked });
        return withSpillCleanup(data, assert.unreachable, () =>
          withSpillCleanup(seen, assert.unreachable, evaluation),
        );
      };
      const inMemory = await evaluateWith({});
      assert.is(inMemory.lines.length, rows + 1);
      assert.equal(await evaluateWith(filed), inMemory);
      assert.equal(filesLeft(), []);
    }
  }));

test('ratings on disk: recommendations leave out the same items, and no file is left', async () => {
  const out = join(folder, 'recommender');
  await trainOn('mf', { data: names, maxIter: 2, out });
  const runWithMemory = async (memory: number) => {
    let [files, text] = [0, ''];
    const onEvent = (event: JobEvent) => {
      if (event.kind === 'load') files = Math.max(files, filesLeft().length);
      if (event.kind === 'output') text += event.text;
    };
    const job = {
      command: 'recommend',
      modelDirectory: out,
      users: ['x3', 'x200', 'nobody'],
      ratings: [names],
      data: [names],
      top: 90,
      leastRatings: 1,
      out: undefined,
      json: false,
      threads: 2,
      memory,
      input: { format: undefined, label: 'last', delimiter: undefined, header: undefined },
    } as const;
    await recommendJob(job, { signal: new AbortController().signal, onEvent });
    assert.equal(filesLeft(), []);
    return { files, text };
  };
  const inMemory = await runWithMemory(1e9);
  assert.is(inMemory.files, 0);
  assert.match(inMemory.text, /^x3\n[^]*\nx200\n[^]*\nnobody/);
  assert.equal(await runWithMemory(100_000), { ...inMemory, files: 1 });
});

test.run();
