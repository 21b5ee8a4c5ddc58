// Principal components match the float64 covariance eigenvectors for any storage format, threads,
// hosts and offset.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { close, KMeans, load, LogisticRegression, PCA, pipeline } from '../../../src/index.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { pca } from '../../../src/models/factors/pca/model.ts';
import { fitSamples } from '../../helpers/fit-cluster.ts';
import { covariance, eigenpairs } from '../../oracle/eigen.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-pca-'));
test.after(async () => {
  rmSync(folder, { recursive: true });
  await close();
});

/** Rows of d small integers, many of them 0, that vary by fewer directions than columns. */
function drawRows(count: number, d: number, seed = 1): number[][] {
  const prng = createPrng(seed);
  const along = Array.from({ length: 8 }, () => Array.from({ length: d }, () => prng.below(4)));
  return Array.from({ length: count }, () => {
    const own = along.map((_, t) => prng.below(9 - t));
    return Array.from({ length: d }, (_, j) => {
      const value = along.reduce((sum, vector, t) => sum + own[t]! * vector[j]!, prng.below(3));
      return Math.max(0, value - 25);
    });
  });
}

const near = (got: number, want: number, share: number, label: string) =>
  assert.ok(Math.abs(got - want) <= share * Math.abs(want) + 1e-9, `${label}: ${got}, not ${want}`);

/** The model has the k largest eigenpairs of rows, and their products with them. */
async function check(X: readonly (readonly number[])[], k: number, tolerance = 1e-5) {
  const model = await new PCA({ nComponents: k, threads: 2, tol: tolerance }).fit(X);
  const pairs = eigenpairs(covariance(X));
  const total = pairs.reduce((sum, { value }) => sum + value, 0);
  const kept = pairs.slice(0, k).reduce((sum, { value }) => sum + value, 0);
  near(model.summary.metrics['explained']!, kept / total, 1e-6, 'explained');
  const means = X[0]!.map((_, j) => X.reduce((sum, row) => sum + row[j]!, 0) / X.length);
  const found = await model.transform(X);
  model.components.forEach((vector, t) => {
    const wanted = pairs[t]!.vector;
    const product = vector.reduce((sum, x, j) => sum + x * wanted[j]!, 0);
    near(Math.abs(product), 1, 1e-5, `component ${t} is that of the covariance`);
    const spread = Math.sqrt(pairs[0]!.value);
    for (const i of [0, 7, X.length - 1]) {
      const z = X[i]!.reduce((sum, x, j) => sum + (x - means[j]!) * vector[j]!, 0);
      assert.ok(Math.abs(found[i]![t]! - z) < 1e-5 * spread, `row ${i}: ${found[i]![t]}, not ${z}`);
    }
  });
  const { distance = NaN } = await model.score(X);
  near(distance, model.summary.objective, 1e-5, 'the objective is that of the rows');
  return model;
}

test('components are eigenvectors of the covariance, in truncated and full PCA', async () => {
  await check(drawRows(300, 5), 2);
  await check(drawRows(500, 40), 6);
  await check(drawRows(60, 4), 4);
});

test('PCA handles more columns than rows, and large offsets', async () => {
  await check(drawRows(20, 70), 5);
  await check(
    drawRows(400, 12).map((row) => row.map((x, j) => x + 1000 * (j + 1))),
    4,
  );
});

test('bytes, floats and sparse rows have the same components, on threads and hosts', async () => {
  const X = drawRows(400, 24);
  const options = { nComponents: 5, threads: 2, tol: 1e-6 };
  const dense = await new PCA(options).fit(X);
  const entries = X.map((row) => row.flatMap((x, j) => (x === 0 ? [] : [[j, x] as const])));
  const rowStart = entries.reduce((all, row) => [...all, (all.at(-1) ?? 0) + row.length], [0]);
  const index = entries.flat().map(([column]) => column);
  const value = entries.flat().map(([, x]) => x);
  const matrix = { columns: 24, rowStart, index, value };
  const sparse = await new PCA(options).fit(matrix);
  const codes = [await dense.transform(X), await sparse.transform(matrix)] as const;
  sparse.components.forEach((vector, t) => {
    const apart = Math.max(...vector.map((x, j) => Math.abs(x - dense.components[t]![j]!)));
    assert.ok(apart < 1e-4, `component ${t}: ${apart}`);
    assert.ok(Math.abs(codes[0][3]![t]! - codes[1][3]![t]!) < 1e-2, `row 3, component ${t}`);
  });
  writeFileSync(join(folder, 'bytes.csv'), `${X.map((row) => row.join(',')).join('\n')}\n`);
  const fit = { data: join(folder, 'bytes.csv'), options: { 'n-components': 5 } };
  const results = [];
  for (const threads of [[1], [3], [1, 2]]) results.push(await fitSamples(pca, threads, fit));
  for (const { hash, objective } of results) {
    assert.is(hash, results[0]!.hash, 'the same on threads and hosts');
    assert.ok(Math.abs(objective - dense.summary.objective) < 1e-4 * objective);
  }
});

test('standardization gives columns of different scales equal influence', async () => {
  const prng = createPrng(3);
  const X = Array.from({ length: 500 }, () => {
    const x = prng.uniform();
    return [x, x + prng.uniform() / 9, 1e4 * prng.uniform()];
  });
  const largest = async (standardize: boolean) => {
    const { components: factors } = await new PCA({ nComponents: 1, standardize, threads: 2 }).fit(
      X,
    );
    return factors[0]!.map(Math.abs).indexOf(Math.max(...factors[0]!.map(Math.abs)));
  };
  assert.is(await largest(false), 2);
  assert.ok((await largest(true)) < 2);
});

test('PCA fits row objects, works in a pipeline, saves and loads, and rejects bad input', async () => {
  const rows = drawRows(90, 6).map(([x, y, z], i) => ({
    x,
    y: i % 9 ? y : null,
    z,
    kind: 'ab'[i % 2],
  }));
  const model = await new PCA({ nComponents: 2, threads: 2 }).fit(rows);
  assert.equal(model.columns, ['x', 'y', 'z', 'kind=a', 'kind=b']);
  await model.save(join(folder, 'saved'));
  const again = await load(join(folder, 'saved'), PCA);
  assert.equal(await again.transform(rows), await model.transform(rows));
  const X = drawRows(200, 10);
  const labels = X.map((row) => (row[0]! + row[1]! > 30 ? 'high' : 'low'));
  const steps = await pipeline(
    new PCA({ nComponents: 8 }),
    new LogisticRegression({ threads: 2 }),
  ).fit(X, labels);
  const { accuracy = 0 } = await steps.score(X, labels);
  assert.ok(accuracy > 0.9, `${accuracy}`);
  const refused = (job: Promise<unknown>) =>
    job.then(
      () => 'nothing',
      (error: Error) => error.message,
    );
  assert.match(
    await refused(load(join(folder, 'saved'), KMeans)),
    /contains pca: use load\(…, PCA\)/,
  );
  const many = new PCA({ nComponents: 7 }).fit(drawRows(9, 6));
  assert.match(await refused(many), /nComponents must be at most the number of columns, 6, got 7/);
});

test.run();
