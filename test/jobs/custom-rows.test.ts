// `defineRows` with `batch` and `prepare`.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { close, defineRows, load, run, type SystemError } from '../../src/index.ts';
import { packageFolder, withFolder } from '../helpers/command.ts';
import { trainProgramText } from '../helpers/user-programs.ts';

test.after(close);

/** Drops the numbers below `least`, and counts the visits of the others. */
const visits = `import { defineRows } from 'perpetuum';
import { readFileSync } from 'node:fs';
export const program = defineRows({
  maxIter: 2,
  batch: 3,
  options: { least: { default: 0, help: 'smallest number' } },
  load: (path) => readFileSync(path, 'utf8').split(' ').map(Number),
  prepare(all, { least }) {
    const numbers = all.filter((number) => number >= least);
    return { rows: numbers.keys(), metadata: { numbers } };
  },
  tables: ({ data }) => [{ name: 'n', rows: data.metadata.numbers.length, columns: 1, type: 'i32' }],
  start: ({ data }) => data.metadata.numbers,
  push(ctx, { clock }) {
    ctx.sum({ pushes: 1, tooLong: Number(ctx.rows().count > 3), rows: ctx.rows().count });
    for (const row of ctx.rows()) {
      const [before] = ctx.table('n').get(row);
      ctx.table('n').inc(row, [1]);
      ctx.sum({ before, total: ctx.state[row], squares: ctx.data.metadata.numbers[row] ** 2 });
    }
  },
});`;

for (const threads of [[2], [1, 2, 1]]) {
  test(`defineRows: batches visit each prepared row of two files once a pass (threads ${threads.join()})`, async () => {
    const numbers = upTo(60);
    const files = { 'a.txt': numbers.slice(0, 25).join(' '), 'b.txt': numbers.slice(25).join(' ') };
    const job = () => ({ options: { least: 10 }, partitions: 4 });
    const { metrics } = await trainProgramText(visits, { files, threads, job });
    const total = numbers.slice(10).reduce((sum, n) => sum + n, 0);
    const squares = numbers.slice(10).reduce((sum, n) => sum + n * n, 0);
    // The largest partition has 13 rows, which take 5 clocks.
    assert.equal(metrics, { before: 50, pushes: 20, rows: 50, squares, tooLong: 0, total });
  });
}

const defineWith = (fields: object) =>
  defineRows({
    maxIter: 1,
    load: () => ['a', 'b'],
    tables: () => [{ name: 'n', rows: 2, columns: 1, initial: () => [1] }],
    push: () => undefined,
    ...fields,
  });

const withFile = (body: (data: string, folder: string) => Promise<void>) =>
  withFolder((folder) => {
    writeFileSync(join(folder, 'data.txt'), 'text');
    return body(join(folder, 'data.txt'), folder);
  });

test('defineRows: metadata is saved with the model', () =>
  withFile(async (data, folder) => {
    const metadata = { words: ['año', '語'] };
    const program = defineWith({ prepare: (rows: string[]) => ({ rows, metadata }) });
    await (await run(program, { data })).save(join(folder, 'model'));
    assert.equal((await load(join(folder, 'model'), program)).metadata, metadata);
    assert.is((await run(defineWith({}), { data })).metadata, undefined);
  }));

test('defineRows: a warm start is refused if the metadata has changed', () =>
  withFile(async (data) => {
    const word2vec = join(packageFolder, 'build/examples/09-word2vec.js');
    const request = { data, options: { minCount: 1, sample: 0 }, maxIter: 1, threads: 1 };
    writeFileSync(data, 'to be or not to be');
    const warmStart = await run(word2vec, request);
    const update = () => run(word2vec, { ...request, warmStart }).then(() => 'done', String);
    assert.is(await update(), 'done');
    writeFileSync(data, 'be or not to be');
    assert.match(await update(), 'metadata differs');
  }));

const withMetadata = (metadata: unknown) => ({ prepare: () => ({ rows: [1], metadata }) });
const withTable = (fields: object) => ({
  batch: 1,
  tables: () => [{ name: 'w', rows: 2, columns: 2, access: 'replicated', ...fields }],
});
const loadShare = (_path: string, _share: unknown) => [1];

for (const [what, fields, code, message] of [
  ['batch with shares', { load: loadShare, batch: 2 }, 'ERR_CONFIG', 'remove batch'],
  ['prepare with shares', { load: loadShare, ...withMetadata(1) }, 'ERR_CONFIG', 'remove prepare'],
  ['a batch of 0', { batch: 0 }, 'ERR_PROGRAM', 'batch must be'],
  ['a prepare that is no function', { prepare: 1 }, 'ERR_CONFIG', 'prepare'],
  ['a prepare without a result', { prepare: () => undefined }, 'ERR_PROGRAM', '{ rows, metadata }'],
  ['a prepare that returns a list', { prepare: () => [1] }, 'ERR_PROGRAM', '{ rows, metadata }'],
  ['a Map in metadata', withMetadata({ ids: new Map() }), 'ERR_PROGRAM', 'got Map at "ids"'],
  ['a typed array as metadata', withMetadata(new Int32Array(1)), 'ERR_PROGRAM', 'got Int32Array'],
  ['NaN in metadata', withMetadata([NaN]), 'ERR_PROGRAM', 'got NaN'],
  [
    'csrBlocks',
    { push: (ctx: { csrBlocks(): void }) => ctx.csrBlocks() },
    'ERR_PROGRAM',
    'only for defineSamples',
  ],
  ['a replicated i32 table', withTable({ type: 'i32' }), 'ERR_CONFIG', 'dense f32'],
  [
    'a replicated table with a reducer',
    withTable({ reducer: 'nonnegative' }),
    'ERR_CONFIG',
    'no reducer',
  ],
  ['only accumulators', withTable({ accumulators: 2 }), 'ERR_CONFIG', 'less than columns'],
  [
    'uses without replication',
    withTable({ access: 'snapshot', uses: [1, 1] }),
    'ERR_CONFIG',
    'uses requires',
  ],
] as const) {
  test(`defineRows: refuses ${what}`, () =>
    withFile(async (data) => {
      const train = async () => run(defineWith(fields), { data });
      const error = await train().then(
        () => undefined,
        (thrown: SystemError) => thrown,
      );
      assert.is(error?.code, code, error?.message);
      assert.match(error!.message, message);
    }));
}

test.run();
