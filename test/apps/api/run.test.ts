// `run` trains a custom algorithm on in-memory data, on the calling thread or on all cores.
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { close, defineRatings, defineSamples, load, run } from '../../../src/index.ts';
import { packageFolder, withFolder } from '../../helpers/command.ts';

test.after(close);

const X = Array.from({ length: 60 }, (_, i) => [(i % 7) / 7, (i % 5) / 5]);
const y = X.map(([a = 0, b = 0]) => 2 * a - b);
const table = X.map(([a = 0, b = 0], i) => ({ a, b, price: y[i] ?? 0 }));

const line = defineSamples({
  labels: 'number',
  options: { rate: { default: 0.5, help: 'size of a step' } },
  maxIter: 300,
  tables: ({ data }) => [{ name: 'w', rows: 1, columns: data.columns }],
  push(ctx) {
    const weights = ctx.table('w').get(0);
    const step = new Float32Array(weights.length);
    let loss = 0;
    for (const row of ctx.rows()) {
      const error = row.y - row.dot(weights);
      row.addTo(step, (ctx.options.rate * error) / ctx.data.rows);
      loss += error * error;
    }
    ctx.table('w').inc(0, step);
    ctx.sum({ loss, rows: ctx.rows().count });
  },
  predict: ({ w }, row) => row.dot(w![0]!),
});

test('run: a program object trains on matrices and row objects, and predicts', async () => {
  const model = await run(line, { data: X, target: y, options: { rate: 0.7 } });
  const [weights = []] = model.tables['w'] ?? [];
  assert.ok(Math.abs(weights[0]! - 2) < 0.1 && Math.abs(weights[1]! + 1) < 0.1, String(weights));
  assert.is(model.sums['rows'], 60);
  const [first] = await model.predict([[1, 1]]);
  assert.ok(Math.abs(Number(first) - 1) < 0.1, String(first));
  assert.ok((await model.score(X, y))['r2']! > 0.99);
  const rows = await run(line, { data: table, target: 'price', maxIter: 5 });
  assert.is((await rows.predict(table.map(({ a, b }) => ({ a, b })))).length, 60);
  const next = await run(line, { data: X, target: y, maxIter: 1, warmStart: model });
  assert.ok(next.summary.objective < 1.1 * model.summary.objective, 'it goes on');
});

test('run: rejects unlabeled data unless the program is unsupervised', async () => {
  for (const data of [X, table]) {
    const error = await run(line, { data }).then(() => 'none', String);
    assert.match(error, /target must be the labels, or the name of the label column, got none/);
  }
});

test('run: an increasing loss is not reported as convergence', async () => {
  const doubling = defineSamples({
    labels: 'none',
    tables: () => [{ name: 'w', rows: 1, columns: 1, initial: () => [1] }],
    push(ctx) {
      const [w = 0] = ctx.table('w').get(0);
      ctx.table('w').inc(0, [w / ctx.partitions]);
      ctx.sum({ loss: w, rows: ctx.rows().count });
    },
    stop: (now, before) => before['loss']! - now['loss']! < 1e-4 * now['loss']!,
  });
  const { summary } = await run(doubling, { data: X });
  assert.equal([summary.converged, summary.nIter], [false, 2]);
});

test('run: predicted labels keep their original type', async () => {
  const nearest = defineSamples({
    maxIter: 1,
    tables: ({ data }) => [{ name: 'sums', rows: data.classes.length, columns: data.columns + 1 }],
    push(ctx) {
      for (const { x, y: label } of ctx.rows()) ctx.table('sums').inc(label, [...x, 1]);
    },
    predict: ({ sums = [] }, { x }) =>
      sums.map(
        (sum) => -x.reduce((all, value, j) => all + (value - sum[j]! / sum[x.length]!) ** 2, 0),
      ),
  });
  const data = X.map(([a = 0], i) => [a + (i % 2) * 5]);
  const target = data.map((_, i) => i % 2 === 1);
  const model = await run(nearest, { data, target });
  assert.equal(await model.predict([[5.5], [0.2]]), [true, false]);
});

test('run: an unsupervised program predicts numbers and has no metrics', async () => {
  const halves = defineSamples({
    labels: 'none',
    maxIter: 1,
    tables: () => [{ name: 'factor', rows: 1, columns: 1, initial: () => [0.5] }],
    push: (ctx) => ctx.sum({ rows: ctx.rows().count }),
    predict: ({ factor }, row) => row.dot(factor![0]!),
  });
  const model = await run(halves, { data: [[1], [3]] });
  assert.equal(await model.predict([[1], [5]]), [0.5, 2.5]);
  assert.equal(await model.score([[1], [5]]), {});
});

test('run: rejects a non-numeric score instead of predicting the first class', async () => {
  const roots = defineSamples({
    maxIter: 1,
    tables: () => [{ name: 'unused', rows: 1, columns: 1 }],
    push: (ctx) => ctx.sum({ rows: ctx.rows().count }),
    predict: (_, { x: [a = 0] }) => [1, Math.sqrt(a)],
  });
  const model = await run(roots, { data: [[0], [4]], target: ['small', 'large'] });
  const [second, first] = await model.predict([[9], [0]]);
  assert.is.not(first, second);
  const refused = await model.predict([[-1]]).then(() => 'nothing', String);
  assert.match(refused, /a score for each class, got NaN for row 0/);
});

test('run: trains on ratings with string IDs, and predicts user-item pairs', async () => {
  const means = defineRatings({
    maxIter: 1,
    tables: ({ data }) => [{ name: 'items', rows: data.items, columns: 2 }],
    push(ctx) {
      for (const { item, rating } of ctx.ratings()) ctx.table('items').inc(item, [rating, 1]);
    },
    predict: ({ items = [] }, { item }) => (item < 0 ? 3 : items[item]![0]! / items[item]![1]!),
  });
  const data = ['alice', 'bob', 'carol'].flatMap((user, i) => [
    { user, item: 'Dune', rating: 3 + i },
    { user, item: 'Emma', rating: 1 },
  ]);
  const model = await run(means, { data });
  const asked = ['Dune', 'Emma', 'Solaris'].map((item) => ({ user: 'bob', item }));
  assert.equal(await model.predict(asked), [4, 1, 3]);
});

test('run: implicit feedback counts 1 per pair, and a missing rating is rejected', async () => {
  const sums = defineRatings({
    tables: () => [],
    maxIter: 1,
    push(ctx) {
      let sum = 0;
      for (const { rating } of ctx.ratings()) sum += rating;
      ctx.sum({ sum });
    },
  });
  const pairs = [
    { user: 'alice', item: 'Dune' },
    { user: 'bob', item: 'Dune' },
  ];
  assert.is((await run(sums, { data: pairs })).sums['sum'], 2);
  const some = [...pairs, { user: 'eve', item: 'Dune', rating: 3 }];
  const error = await run(sums, { data: some }).then(() => 'none', String);
  assert.match(error, /ratings\[0\] must be a finite number/);
});

test('run: a push may call inc once per row', async () => {
  const ones = new Float32Array(1000).fill(1);
  const counts = defineSamples({
    labels: 'none',
    maxIter: 2,
    tables: () => [
      { name: 'wide', rows: 2, columns: 1000 },
      { name: 'narrow', rows: 2, columns: 2, type: 'i32' },
    ],
    push(ctx) {
      for (const { number } of ctx.rows()) {
        ctx.table('wide').inc(number % 2, ones);
        ctx.table('narrow').incColumns(1, [0, 1, 0], [1, 2, 3]);
      }
    },
  });
  const { tables } = await run(counts, { data: Array.from({ length: 6400 }, () => [1]) });
  const rows = tables['wide']!.map((row) => [row[0], row[999]]);
  assert.equal(rows, [
    [6400, 6400],
    [6400, 6400],
  ]);
  assert.equal(Array.from(tables['narrow']![1]!), [4 * 12_800, 2 * 12_800]);
});

test('run: a module is loaded by all threads, with the same result', () =>
  withFolder(async (folder) => {
    mkdirSync(join(folder, 'node_modules'));
    symlinkSync(packageFolder, join(folder, 'node_modules/perpetuum'), 'junction');
    const path = join(folder, 'sum.mjs');
    writeFileSync(
      path,
      `import { defineSamples } from 'perpetuum';
      export const program = defineSamples({
        labels: 'number', maxIter: 3,
        tables: () => [{ name: 'w', rows: 1, columns: 1 }],
        push(ctx) { for (const { x, y } of ctx.rows()) ctx.table('w').inc(0, [0.1 * x[0] * y]); },
        predict: ({ w }, row) => w[0][0],
      });`,
    );
    const { program } = (await import(pathToFileURL(path).href)) as { program: typeof line };
    const ask = { data: X, target: y, consistency: 'bsp' as const };
    const [here, threads] = [await run(program, ask), await run(path, { ...ask, threads: 2 })];
    assert.equal(threads.tables, here.tables);
    await threads.save(join(folder, 'saved'));
    const again = await load(join(folder, 'saved'), program);
    assert.equal(again.tables, here.tables);
    assert.equal(await again.predict([[0, 0]]), await here.predict([[0, 0]]));
    assert.equal(await threads.predict([[0, 0]]), await here.predict([[0, 0]]));
  }));

test.run();
