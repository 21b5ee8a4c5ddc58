// A matrix that does not fit into `memory` goes to disk, and gives the results that it gives in memory.
import { existsSync, readdirSync, readlinkSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { attempt } from '../../../src/base/attempt.ts';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import {
  close,
  GradientBoostingRegressor,
  KMeans,
  LogisticRegression,
} from '../../../src/index.ts';

const [rows, columns] = [40_000, 61];
const prng = createPrng(5);
const data = new Float32Array(rows * columns).map(() => prng.uniform());
const flat = { data, shape: [rows, columns] } as const;
const sparse = {
  columns,
  rowStart: new Int32Array(rows + 1).map((_, row) => row * columns),
  index: new Int32Array(data.length).map((_, at) => at % columns),
  value: data,
};
const lists = upTo(rows).map((row) => data.subarray(row * columns, (row + 1) * columns));
const options = { nClusters: 3, maxIter: 2, threads: 1, copy: false };
const memory = 8e6;
const spillNote = /of rows are kept in/;

for (const [name, X] of Object.entries({ flat, sparse, lists })) {
  test(`matrix on disk: fit and predict give the same clusters (${name})`, async () => {
    const expected = await new KMeans(options).fit(X);
    const model = await new KMeans({ ...options, memory }).fit(X);
    assert.match(model.summary.notes.join(), spillNote);
    assert.is(model.summary.objective, expected.summary.objective);
    assert.is((await model.predict(X)).join(), (await expected.predict(X)).join());
  });
}

test('matrix on disk: unlabelled rows are left out, and the arrays may change after the call', async () => {
  const y = upTo(rows).map((row) =>
    row < 9000 || row % 7 === 0 ? NaN : Number(data[row * columns]! > 0.5),
  );
  const settings = { threads: 1, lambda: 0.01, tol: 1e-6 };
  const expected = await new LogisticRegression(settings).fit(flat, y);
  const reused = data.slice();
  const fitting = new LogisticRegression({ ...settings, memory: 6e6 }).fit(
    { ...flat, data: reused },
    y,
  );
  reused.fill(0);
  const model = await fitting;
  assert.match(model.summary.notes.join(), spillNote);
  assert.ok(Math.abs(model.summary.objective - expected.summary.objective) < 2e-6);
});

test('matrix on disk: numeric labels keep their 64 bits', async () => {
  const y = upTo(rows).map((row) => 1e9 + data[row * columns]!);
  const settings = { threads: 1, nEstimators: 2, maxDepth: 2, copy: false };
  for (const X of [flat, sparse]) {
    const expected = await new GradientBoostingRegressor(settings).fit(X, y);
    const model = await new GradientBoostingRegressor({ ...settings, memory: 14e6 }).fit(X, y);
    assert.match(model.summary.notes.join(), spillNote);
    assert.is(model.summary.objective, expected.summary.objective);
  }
});

test('matrix on disk: sample weights count, and rows of weight 0 are dropped', async () => {
  const weighted = { ...options, sampleWeight: upTo(rows).map((row) => row % 3) };
  const { summary } = await new KMeans({ ...weighted, memory }).fit(flat);
  assert.match(summary.notes.join(), spillNote);
  assert.is(summary.objective, (await new KMeans(weighted).fit(flat)).summary.objective);
});

test('matrix on disk: a matrix already copied to the host spills if training needs the memory', async () => {
  const narrow = { data, shape: [data.length / 8, 8] } as const;
  const model = await new KMeans({ ...options, copy: true, memory: 15e6 }).fit(narrow);
  assert.match(model.summary.notes.join(), spillNote);
  assert.is(model.summary.objective, (await new KMeans(options).fit(narrow)).summary.objective);
});

test('matrix on disk: an invalid value is reported at its position, and no file stays open', async () => {
  const broken = data.with(30_000 * columns + 2, Infinity);
  const kmeans = new KMeans({ ...options, memory });
  assert.match(await kmeans.fit({ ...flat, data: broken }).then(() => '', String), 'X[30000][2]');
  assert.match(
    await kmeans.fit({ ...sparse, value: broken }).then(() => '', String),
    'value[1830002]',
  );
  const descriptors = existsSync('/proc/self/fd') ? readdirSync('/proc/self/fd') : [];
  assert.not.match(
    descriptors.map((fd) => attempt(() => readlinkSync(`/proc/self/fd/${fd}`))).join(),
    /rows-0/,
  );
});

test.after(close);
test.run();
