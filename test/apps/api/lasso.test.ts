// Lasso and ElasticNet on arrays, dense and sparse: the same answers, checks, and files.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { ElasticNet, Lasso, load, LogisticRegression, train } from '../../../src/index.ts';
import { runJob } from '../../../src/jobs/run-job.ts';
import { withDefaults } from '../../../src/apps/api/estimators/estimator.ts';
import { lasso } from '../../../src/models/linear/lasso/model.ts';
import { close, createTestPrng } from '../../helpers/lab.ts';
import { createLassoProblem, randomRegression } from '../../helpers/lasso.ts';
import { lassoObjective, solveLasso } from '../../oracle/lasso.ts';
import { captureRefusal } from '../../helpers/refusal.ts';

const data = randomRegression({ storage: 'csr', rows: 80, columns: 20, seed: 31 });
const X = data.values;
const sparse = {
  columns: 20,
  rowStart: X.reduce<number[]>(
    (all, row) => [...all, all.at(-1) + row.filter(Boolean).length],
    [0],
  ),
  index: X.flatMap((row) => row.flatMap((x, j) => (x === 0 ? [] : [j]))),
  value: X.flatMap((row) => row.filter(Boolean)),
};
const options = { tol: 1e-10, threads: 2 };

test('Lasso: dense and sparse input both match the reference solution', async () => {
  const dense = await new Lasso({ ...options, alpha: 0.05 }).fit(X, data.y);
  const other = await new Lasso({ ...options, alpha: 0.05 }).fit(sparse, data.y);
  const problem = createLassoProblem(data, { lambda: 0.05 });
  const best = solveLasso(problem);
  close(dense.summary.objective, lassoObjective(problem, best), 1e-8, 'objective');
  best.beta.forEach((beta, j) => {
    close(dense.coef[j]!, beta, 1e-4, `β ${j}`);
    close(other.coef[j]!, dense.coef[j]!, 1e-5, `sparse β ${j}`);
  });
  const scores = await other.predict(sparse);
  const again = await dense.predict(X);
  scores.forEach((score, i) => {
    const want = X[i]!.reduce((sum, x, j) => sum + x * best.beta[j]!, best.intercept);
    close(score, want, 1e-3, `row ${i}`);
    close(again[i]!, score, 1e-4, `row ${i}`);
  });
});

test('ElasticNet: cross-validation selects the best alpha of the regularization path', async () => {
  const model = await new ElasticNet({ ...options, l1Ratio: 0.3, path: 5 }).fit(X, data.y);
  assert.is(model.path.length, 5);
  assert.is(model.lambda, model.path[4]!.lambda);
  assert.is(model.path[0]!.error, undefined);
  const chosen = await new ElasticNet({ ...options, cv: 3, path: 5 }).fit(sparse, data.y);
  const errors = chosen.path.map(({ error }) => error!);
  assert.is(chosen.lambda, chosen.path[errors.indexOf(Math.min(...errors))]!.lambda);
});

test('Lasso: errors name the invalid option or data', async () => {
  const plain = new Lasso(options);
  for (const [body, words] of [
    [() => plain.fit([], []), 'ERR_CONFIG the data must have rows'],
    [() => plain.fit([[1], [2, 3]], [1, 2]), 'ERR_CONFIG row 1 of X'],
    [() => plain.fit([[1], [NaN]], [1, 2]), 'ERR_CONFIG X[1][0]'],
    [() => plain.fit([[1], [2]], [1]), 'ERR_CONFIG y must have 2'],
    [() => plain.fit([[1], [2]], undefined as never), 'ERR_CONFIG the second argument must be'],
    [
      () => new LogisticRegression().fit([{ a: 1 }], undefined as never),
      'ERR_CONFIG the second argument must be',
    ],
    [() => plain.fit([[1], [2]], [1, Infinity]), 'ERR_CONFIG y[1]'],
    [() => plain.fit({ ...sparse, rowStart: [1, 2] }, [1]), 'ERR_CONFIG rowStart[0]'],
    [() => plain.fit({ ...sparse, columns: 3 }, data.y), 'ERR_CONFIG index['],
    [() => plain.fit({ ...sparse, value: [] }, data.y), 'ERR_CONFIG index and value'],
    [() => new Lasso({ ...options, cv: 1 }).fit(X, data.y), 'ERR_CONFIG cv must'],
  ] as const) {
    const found = await captureRefusal(body);
    assert.ok(found.startsWith(words), `${words}: ${found}`);
  }
  const model = await plain.fit(X, data.y);
  assert.ok(
    (await captureRefusal(async () => model.predict([[1]]))).startsWith('ERR_CONFIG X must'),
  );
});

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-library-lasso-'));
test.after(() => rmSync(folder, { recursive: true }));

test('train: selects the label by name or index; a headerless model takes array rows', async () => {
  const [named, plain, out] = ['named.csv', 'plain.csv', 'labelled'].map((name) =>
    join(folder, name),
  );
  const rows = X.map((row, i) => [data.y[i], ...row.slice(0, 3)].join(',') + '\n').join('');
  writeFileSync(named!, `price,a,b,c\n${rows}`);
  writeFileSync(plain!, rows);
  const job = { model: 'lasso', threads: 1, out: out! };
  const ofLast = await train({ ...job, data: plain! });
  const byName = await train({ ...job, data: named!, label: 'price' });
  const byNumber = await train({ ...job, data: plain!, label: 0 });
  assert.is(byName.modelHash, byNumber.modelHash);
  assert.is.not(byName.modelHash, ofLast.modelHash);
  const model = await load(out!);
  assert.ok(Number.isFinite(model.predictOne([1, 2, 3])));
  const row = { a: 1, b: 2, c: 3 };
  assert.throws(() => model.predictOne(row), /the row must have "1"/);
  assert.is(model.predictOne({ 1: 1, 2: 2, 3: 3 }), model.predictOne([1, 2, 3]));
});

test('lasso: a model trained from a file can be saved, evaluated and used to predict', async () => {
  const path = join(folder, 'data.csv');
  writeFileSync(path, X.map((row, i) => [data.y[i], ...row].join(',') + '\n').join(''));
  const out = join(folder, 'model');
  const input = { format: undefined, label: '0', delimiter: undefined, header: undefined };
  const hooks = { signal: new AbortController().signal, onEvent: () => undefined };
  const job = { command: 'train', model: 'lasso', data: [path], test: [path], out } as const;
  const rest = { threads: 2, consistency: 'bsp', staleness: 0, partitions: undefined } as const;
  const done = await runJob(
    {
      ...job,
      ...rest,
      maxIter: undefined,
      tol: 1e-8,
      randomState: 1,
      audit: false,
      pushTimeoutMs: 20_000,
      input,
      options: withDefaults(lasso.options, { 'alpha-ratio': 0.05 }),
    },
    hooks,
  );
  assert.is(done.command, 'train');
  const metrics = done.command === 'train' ? done.result.metrics : {};
  assert.ok(metrics['r2']! > 0.5);
  close(metrics['rmse']!, metrics['trainRmse']!, 1e-12, 'the test set is the training set');
  const common = { modelDirectory: out, data: [path], threads: 1, input };
  const scored = await runJob({ command: 'evaluate', ...common }, hooks);
  if (scored.command === 'evaluate')
    close(scored.metrics['rmse']!, metrics['rmse']!, 1e-12, 'rmse');
  const to = join(folder, 'scores');
  await runJob({ command: 'predict', ...common, out: to, probabilities: false }, hooks);
  const scores = readFileSync(to, 'utf8').trim().split('\n').map(Number);
  const squares = scores.map((score, i) => (score - data.y[i]!) ** 2);
  const rmse = Math.sqrt(squares.reduce((sum, square) => sum + square, 0) / 80);
  close(rmse, metrics['rmse']!, 1e-6, 'predictions');
  assert.type(train, 'function');
});

test('Lasso: a warm start takes no step at the optimum, and no more than a cold start elsewhere', async () => {
  const prng = createTestPrng(1);
  const rows = Array.from({ length: 200 }, () => {
    let walk = 30 * prng.uniform();
    return Array.from({ length: 60 }, () => (walk += prng.uniform() - 0.5));
  });
  const y = rows.map((row) => row.reduce((sum, x, j) => sum + x * Math.sin(j), prng.uniform()));
  const settings = { alpha: 1e-3, tol: 1e-4, threads: 2 };
  const solved = await new Lasso(settings).fit(rows, y);
  const again = await new Lasso({ ...settings, warmStart: solved }).fit(rows, y);
  assert.equal([again.summary.nIter, again.summary.converged], [0, true]);
  const exact = { ...settings, ...options, alpha: 1e-4 };
  const cold = (await new Lasso(exact).fit(rows, y)).summary;
  const warm = (await new Lasso({ ...exact, warmStart: solved }).fit(rows, y)).summary;
  assert.ok(warm.converged && warm.nIter <= cold.nIter, `${warm.nIter} and ${cold.nIter} passes`);
});

test.run();
