// PCA of tall, dense data takes one pass, and finds the eigenvectors of the covariance in float64.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import { close, PCA } from '../../../src/index.ts';
import { pca } from '../../../src/models/factors/pca/model.ts';
import { withFolder } from '../../helpers/command.ts';
import { fitSamples } from '../../helpers/fit-cluster.ts';
import { covariance, eigenpairs } from '../../oracle/eigen.ts';

test.after(close);

const [count, d] = [10_000, 11];

/** Rows of correlated integers below 256. `change` maps each value. */
function drawRows(change: (x: number, column: number) => number): number[][] {
  const prng = createPrng(1);
  return Array.from({ length: count }, () => {
    let x = prng.below(100);
    return Array.from({ length: d }, (_, j) =>
      Math.fround(change((x = (x >> 1) + prng.below(100)), j)),
    );
  });
}

type Fitted = { readonly components: readonly ArrayLike<number>[] };

/** Each direction v has ‖C v − θ v‖ ≤ share · θ, where θ is the eigenvalue of its rank. */
function checkDirections({ components }: Fitted, X: readonly number[][], share: number): void {
  const C = covariance(X);
  const pairs = eigenpairs(C);
  components.forEach((v, t) => {
    const { value } = pairs[t]!;
    const residual = C.map((row, i) => row.reduce((sum, c, j) => sum + c * v[j]!, -value * v[i]!));
    const error = Math.hypot(...residual) / value;
    assert.ok(error <= share, `direction ${t}: ${error}`);
  });
}

/** Each value is off by 2·10⁻⁴ of its column's deviation, which averages out over the rows. */
const quantized = 4 * 2e-4 * Math.sqrt(d / count);

for (const [name, change] of Object.entries<(x: number, column: number) => number>({
  'far from 0': (x, j) => x / 8 + 1e6 * (j % 3),
  'with a constant column': (x, j) => (j === 4 ? 7.3 : x / 3),
  'of tiny values': (x) => x * 1e-15,
})) {
  test(`PCA takes one pass on data ${name}`, async () => {
    const X = drawRows(change);
    const model = await new PCA({ nComponents: 4, threads: 2 }).fit(X);
    assert.equal([model.summary.nIter, model.summary.converged], [1, true]);
    checkDirections(model, X, quantized);
  });
}

test('a variance ratio target also takes one pass; weights equal repeated rows', async () => {
  const X = drawRows((x) => x / 3);
  const repeated = X.flatMap((row) => (row[0]! > row[5]! ? [row, row, row] : [row]));
  const rows = X.map((row) => ({
    ...Object.fromEntries(row.map((x, j) => [`x${j}`, x])),
    w: row[0]! > row[5]! ? 3 : 1,
  }));
  const model = await new PCA({
    nComponents: 0.8,
    sampleWeight: 'w',
    standardize: false,
    threads: 2,
  }).fit(rows);
  const values = eigenpairs(covariance(repeated)).map(({ value }) => value);
  const sum = (k: number) => values.slice(0, k).reduce((a, b) => a + b, 0);
  assert.is(
    model.components.length,
    values.findIndex((_, k) => sum(k) >= 0.8 * sum(d)),
  );
  assert.is(model.summary.nIter, 1);
  checkDirections(model, repeated, quantized);
});

test('components with very small variance are refined in extra passes', async () => {
  const X = drawRows((x, j) => (j === 0 ? 300_000.5 * x : x));
  const model = await new PCA({ nComponents: 3, threads: 2 }).fit(X);
  assert.ok(model.summary.nIter > 1 && model.summary.converged);
  const pairs = eigenpairs(covariance(X));
  model.components.forEach((v, t) => {
    const cosine = pairs[t]!.vector.reduce((sum, x, j) => sum + x * v[j]!, 0);
    assert.ok(1 - Math.abs(cosine) < 1e-4, `direction ${t}: ${cosine}`);
  });
});

test('many directions of many columns need no refinement', async () => {
  const [columns, { uniform }] = [392, createPrng(2)];
  const data = Float32Array.from({ length: count * columns }, uniform);
  const estimator = new PCA({ nComponents: columns / 8, threads: 2 });
  const { summary } = await estimator.fit({ data, shape: [count, columns] });
  assert.equal([summary.nIter, summary.converged], [1, true]);
});

test('bytes and floats are bit-identical on threads and hosts', async () => {
  await withFolder(async (folder) => {
    for (const unit of [1, 0.25]) {
      const X = drawRows((x) => unit * x);
      const data = join(folder, `rows-${unit}.csv`);
      writeFileSync(data, X.map((row) => `${row.join(',')}\n`).join(''));
      const fit = { data, options: { 'n-components': 3 } };
      const [one, several] = [await fitSamples(pca, [1], fit), await fitSamples(pca, [1, 2], fit)];
      assert.equal([several.hash, several.objective], [one.hash, one.objective]);
      const rest = eigenpairs(covariance(X))
        .slice(3)
        .reduce((sum, { value }) => sum + value, 0);
      const error = Math.abs((one.objective * count) / (count - 1) / rest - 1);
      assert.ok(error < quantized, `objective: ${error}`);
    }
  });
});

test.run();
