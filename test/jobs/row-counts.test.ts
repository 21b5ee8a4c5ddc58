// Jobs account for every row of their input, and fail if one is lost.
import { mkdirSync, readdirSync, readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parquetWriteBuffer } from 'hyparquet-writer';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createResultEvents } from '../../src/apps/cli/result.ts';
import { upTo } from '../../src/base/lists.ts';
import type { RowCounts } from '../../src/base/row-counts.ts';
import { loadCorpus } from '../../src/data/load-corpus.ts';
import { loadRatings } from '../../src/data/load-ratings.ts';
import { loadSamples } from '../../src/data/load-samples.ts';
import type { LoaderPool } from '../../src/data/loader-pool.ts';
import type { LoaderTask, ParseResult } from '../../src/data/tasks.ts';
import { withLoaders } from '../../src/jobs/read/input.ts';
import { findModel } from '../../src/models/registry.ts';
import { lastEvent, perpetuum, withFolder } from '../helpers/command.ts';
import { runInProcess } from '../helpers/jobs-in-process.ts';
import { withThreadlessHost } from '../helpers/threadless.ts';

const repeat = (rows: number, format: (i: number) => string) =>
  upTo(rows)
    .map((i) => `${format(i)}\n`)
    .join('');

/** Three rows have no label, two no x, and one weighs 0. */
const columns = {
  x: upTo(40).map((i) => (i === 7 || i === 30 ? null : (i % 7) + 0.5)),
  w: upTo(40).map((i) => (i === 20 ? 0 : 1 + (i % 2))),
  y: upTo(40).map((i) => (i % 13 === 5 ? null : (i % 7) + i / 64)),
};
const words = ['apple pear plum', 'engine wheel brake', 'violin cello flute'];
const files = {
  't.csv': `x,w,y\n${repeat(40, (i) =>
    Object.values(columns)
      .map((cells) => cells[i])
      .join(),
  )}\n`,
  't.parquet': new Uint8Array(
    parquetWriteBuffer({
      columnData: Object.entries(columns).map(([name, data]) => ({ name, data, type: 'DOUBLE' })),
    }),
  ),
  't.svm': `${repeat(40, (i) => `${i / 8} 1:${i % 7} 2:${i % 10}`)}\n# checked\n1 1:2 2:1\n`,
  'r.csv': `user,item,rating\n${repeat(40, (i) => `u${i % 8},i${i % 5},${1 + (i % 3)}`)}\nu1,i1,5\nu2,i9,\n`,
  'd.txt': repeat(30, (i) => (i === 9 ? '' : words[i % 3]!)),
};

const withFiles = (body: (folder: string) => Promise<void>) =>
  withFolder((folder) => {
    for (const [name, bytes] of Object.entries(files)) writeFileSync(join(folder, name), bytes);
    mkdirSync(join(folder, 'parts'));
    for (const i of upTo(4))
      writeFileSync(join(folder, `parts/part-${i}.parquet`), files['t.parquet']);
    return body(folder);
  });

/** The counts in the event `done`, or else in the result. @ stands for the folder. */
async function countRows(folder: string, line: string, hosts = 1) {
  const { done } = await runInProcess(
    line.split(' ').map((word) => word.replace('@', `${folder}/`)),
    hosts,
  );
  return ((createResultEvents(done).at(-1) ?? done) as { rowCounts: RowCounts }).rowCounts;
}

test('row counts: every job reports the rows that it read, used and skipped', () =>
  withFiles(async (folder) => {
    const strict = '--label y --sample-weight w --missing drop --partitions 2';
    const all = { missingLabel: 3, missingValue: 2, zeroWeight: 1 };
    for (const [line, hosts, read, used, skipped] of [
      [`train lasso @t.csv ${strict}`, 2, 40, 34, all],
      [`train lasso @t.parquet ${strict}`, 1, 40, 34, all],
      ['train lasso @t.svm --sample-weight 2', 1, 42, 37, { comment: 1, zeroWeight: 4 }],
      ['train lasso @t.csv --label y --out @m', 1, 40, 37, { missingLabel: 3 }],
      ['train lasso @t.csv --label y --search alpha=0.1,1', 2, 40, 37, { missingLabel: 3 }],
      ['evaluate @m @parts', 2, 160, 148, { missingLabel: 12 }],
      ['predict @m @t.csv --out @p.parquet', 1, 40, 40, {}],
      ['predict @m @t.csv --out @shares/ --as csv', 2, 40, 40, {}],
      ['predict @m @parts --out @batches/', 2, 160, 160, {}],
      ['train mf @r.csv --max-iter 1 --out @mf', 2, 42, 40, { missingValue: 1, mergedPair: 1 }],
      ['recommend @mf --all-users --exclude-known @r.csv --out @lists/', 2, 42, 42, {}],
      ['train lda @d.txt --n-components 2 --max-iter 1 --out @lda', 1, 30, 30, {}],
    ] as const)
      assert.equal(await countRows(folder, line, hosts), { read, used, skipped }, line);
    for (const [line, read] of [
      ['explain m t.csv', 40],
      ['topics lda d.txt', 30],
    ] as const) {
      const { rowCounts } = lastEvent(await perpetuum([...line.split(' '), '--json'], folder));
      assert.equal(rowCounts, { read, used: read, skipped: {} }, line);
    }
    const { err } = await perpetuum(['evaluate', 'm', 't.csv'], folder);
    assert.match(err, '40 rows read, 37 used, 3 skipped (missing label: 3)\n');
  }));

type Load = typeof loadSamples | typeof loadRatings | typeof loadCorpus;

/** Expects an error from a load whose parse tasks run through `parse`. */
const assertLoadFails = (
  load: Load,
  path: string,
  parse: (run: () => Promise<ParseResult>) => Promise<ParseResult>,
  message: string,
) =>
  withThreadlessHost((host) =>
    withLoaders(host, async (pool) => {
      const run = (task: LoaderTask) =>
        task.kind === 'parse'
          ? parse(() => pool.run(task) as Promise<ParseResult>)
          : pool.run(task);
      const faulty = { arena: host.arena, pool: { ...pool, run } as LoaderPool };
      assert.match(await load([path], {}, faulty).then(() => 'loaded', String), message);
    }),
  );

test('row counts: a load fails if a parser or a block loses a row, or the file shrinks', () =>
  withFiles(async (folder) => {
    for (const name of Object.keys(files)) {
      const load = { 'r.csv': loadRatings, 'd.txt': loadCorpus }[name] ?? loadSamples;
      for (const admitted of [0, 1]) {
        const loseRow = (result: ParseResult) => ({
          ...result,
          rows: result.rows - admitted,
          pieces: result.pieces.map((block) => ({ ...block, rows: block.rows - 1 })),
        });
        await assertLoadFails(
          load,
          join(folder, name),
          (run) => run().then(loseRow),
          'every row must be',
        );
      }
    }
    const path = join(folder, 't.svm');
    const truncate = (run: () => Promise<ParseResult>) => {
      truncateSync(path, files['t.svm'].indexOf('#'));
      return run();
    };
    await assertLoadFails(loadSamples, path, truncate, 'the file changed');
  }));

test('row counts: a lost prediction leaves the previous file, and no _SUCCESS', () =>
  withFiles(async (folder) => {
    await countRows(folder, 'train lasso @t.csv --label y --out @m');
    const model = (await findModel('lasso')) as unknown as {
      predict: (...args: unknown[]) => Promise<{ values: Float32Array }>;
    };
    const { predict } = model;
    model.predict = async (...args) => {
      const predictions = await predict(...args);
      return { ...predictions, values: predictions.values.subarray(1) };
    };
    const assertFails = async (line: string, hosts: number, message: string) =>
      assert.match(
        await countRows(folder, `predict @m ${line}`, hosts).then(() => 'written', String),
        message,
      );
    try {
      for (const name of ['p.csv', 'p.parquet']) {
        writeFileSync(join(folder, name), 'previous');
        await assertFails(`@t.csv --out @${name}`, 1, '40 rows read, 39 used');
        assert.is(readFileSync(join(folder, name), 'utf8'), 'previous');
      }
      await assertFails('@t.csv --out @shares/', 2, '40 rows read, 38 used');
      await assertFails('@parts --out @batches/', 2, '80 rows read, 79 used');
      for (const name of ['shares', 'batches'])
        assert.not(readdirSync(join(folder, name)).includes('_SUCCESS'));
    } finally {
      model.predict = predict;
    }
  }));

test.run();
