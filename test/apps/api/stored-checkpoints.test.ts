// Checkpoints that `fit` of a release wrote, on rows that are read differently today, resume to that release's objective.
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { SystemError } from '../../../src/base/errors.ts';
import { upTo } from '../../../src/base/lists.ts';
import {
  close,
  GradientBoostingClassifier,
  GradientBoostingRegressor,
  LatentDirichletAllocation,
  load,
  MatrixFactorization,
  MLPClassifier,
  UMAP,
} from '../../../src/index.ts';
import { withFolder } from '../../helpers/command.ts';
import { releases } from '../../helpers/releases.ts';

const stored = join(releases, '7ae501fc3/checkpoints');

function readRows(name: string) {
  const lines = readFileSync(join(stored, 'data', name), 'utf8')
    .trimEnd()
    .split('\n');
  const [names, ...rows] = lines.map((line) => line.split(','));
  const toCell = (text: string) => (text === '' ? null : Number.isNaN(+text) ? text : +text);
  return rows.map((row) => Object.fromEntries(names!.map((key, j) => [key, toCell(row[j]!)])));
}

type Options = { threads: 1; checkpoint: string; onProgress(at: { iteration: number }): void };

/** Fits from a copy of a stored checkpoint. Fails if the fit starts over. */
const resume = <Model>(
  name: string,
  firstIteration: number,
  fit: (options: Options) => Promise<Model>,
) =>
  withFolder(async (work) => {
    const checkpoint = join(work, 'state');
    cpSync(join(stored, 'library', name), checkpoint, { recursive: true });
    const seen: number[] = [];
    const model = await fit({
      threads: 1,
      checkpoint,
      onProgress: (at) => void seen.push(at.iteration),
    });
    assert.ok(seen[0]! > firstIteration, `began at ${seen[0]}`);
    return model;
  });

function assertObjective({ summary }: { summary: { objective: number } }, wanted: number) {
  assert.ok(Math.abs(summary.objective / wanted - 1) <= 1e-6, `objective ${summary.objective}`);
}

const shape = { nEstimators: 30, maxDepth: 2 };

test.after(close);

test('spellings of yes stay apart, in a table and in a list of labels', async () => {
  const rows = readRows('spellings.csv');
  const y = rows.map((row) => String(row['y']));
  const tables = {
    spellings: rows.map(({ y: _, ...row }) => row),
    'spellings-matrix': rows.map(({ a, b }) => [Number(a), Number(b)]),
  };
  for (const [name, X] of Object.entries(tables)) {
    const model = await resume(name, 0, (options) =>
      new GradientBoostingClassifier({ ...shape, ...options }).fit(X, y),
    );
    assert.equal(model.classes, ['Yes', 'no', 'yes']);
    assertObjective(model, 0.3906043556658824);
  }
});

test('the label NA stays missing', async () => {
  const rows = readRows('regions.csv').map((row, i) => (i === 3 ? { ...row, y: null } : row));
  const model = await resume('na-label', 0, (options) =>
    new GradientBoostingClassifier({ ...shape, ...options }).fit(rows, 'y'),
  );
  assertObjective(model, 0.04107148428207342);
});

test('an amount in another currency stays a number', async () => {
  const model = await resume('other-currency', 0, (options) =>
    new GradientBoostingRegressor({ ...shape, ...options }).fit(readRows('dollars.csv'), 'y'),
  );
  assertObjective(model, 1462.4288183016517);
});

test('a stream is read by the old rules too', async () => {
  const rows = readRows('dollars.csv');
  for (const stream of [rows.values(), Readable.from(rows)]) {
    const model = await resume('other-currency', 0, (options) =>
      new GradientBoostingRegressor({ ...shape, ...options }).fit(stream, 'y'),
    );
    assertObjective(model, 1462.4288183016517);
  }
});

test('a row with a word among numbers is not dropped', async () => {
  const table = { missing: 'drop' } as const;
  const model = await resume('missing-drop-word', 0, (options) =>
    new GradientBoostingRegressor({ ...shape, ...options, table }).fit(readRows('word.csv'), 'y'),
  );
  assertObjective(model, 1464.725652689687);
});

test('Unix times stay dates', async () => {
  await resume('unix-times', 1, (options) => new UMAP(options).fit(readRows('times.csv')));
});

test('a warm start inherits no options', async () => {
  const warmStart = await load(join(stored, 'data/monotone'), GradientBoostingRegressor);
  const model = await resume('warm-start', 0, (options) =>
    new GradientBoostingRegressor({ ...options, warmStart, nEstimators: 40 }).fit(
      readRows('batch.csv'),
      'y',
    ),
  );
  assertObjective(model, 132.27366697416596);
});

test('nor does a warm start of mf', async () => {
  const warmStart = await load(join(stored, 'data/mf-als'), MatrixFactorization);
  const ratings = upTo(120).map((i) => ({
    user: `u${(i + 5) % 12}`,
    item: `i${((i + 5) * 7 + Math.floor(i / 12)) % 13}`,
    rating: 1 + (((i + 5) * i) % 5),
  }));
  const model = await resume('mf-warm-start', 6, (options) =>
    new MatrixFactorization({ ...options, warmStart, nComponents: 4, maxIter: 300 }).fit(ratings),
  );
  assertObjective(model, 228.37766038132162);
});

test('nor does a warm start of lda', async () => {
  const warmStart = await load(join(stored, 'data/lda-prior'), LatentDirichletAllocation);
  const words = 'river bridge water stone boat market price money bank trade'.split(' ');
  const texts = upTo(20).map((i) =>
    upTo(8)
      .map((j) => words[5 * (i % 2) + (((i + 3) * j + j * j) % 5)])
      .join(' '),
  );
  const model = await resume('lda-warm-start', 3, (options) =>
    new LatentDirichletAllocation({ ...options, warmStart, nComponents: 2, maxIter: 300 }).fit(
      texts,
    ),
  );
  assertObjective(model, -2.264757450031922);
});

test('other rows are still refused', async () => {
  const rows = readRows('dollars.csv').slice(1);
  const message = await resume('other-currency', 0, (options) =>
    new GradientBoostingRegressor({ ...shape, ...options }).fit(rows, 'y'),
  ).then(
    () => '',
    (error: SystemError) => error.message,
  );
  assert.match(message, 'the data has changed');
});

test('a warm start of 2.0.0 keeps the parameters of a new class with that class', async () => {
  const folder = join(releases, '356734dba/checkpoints/added-class');
  const X = upTo(200).map((i) => [(i % 4) + ((i * 7) % 5) / 4, (i * 11) % 13]);
  const y = upTo(200).map((i) => ['login', 'shipping', 'billing', 'return'][i % 4]!);
  const warmStart = await load(join(folder, 'model'), MLPClassifier);
  const model = await withFolder((work) => {
    const checkpoint = join(work, 'state');
    cpSync(join(folder, 'state'), checkpoint, { recursive: true });
    const options = { hiddenLayerSizes: [4], maxIter: 300, tol: 0, threads: 1 };
    return new MLPClassifier({ ...options, warmStart, checkpoint }).fit(X, y);
  });
  assertObjective(model, 0.23488099847081087);
  assert.equal(await model.predict(X.slice(0, 3)), y.slice(0, 3));
});

test.run();
