// Lanczos reaches its tolerance in float64 on either side of the matrix, and finds all copies of a multiple eigenvalue.
// A sample of tall data saves passes, and hides no direction.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { close, PCA } from '../../../src/index.ts';
import {
  maxColumnsPerDirection,
  minDirections,
} from '../../../src/models/factors/pca/covariance.ts';
import { minSampledRows } from '../../../src/models/factors/pca/lanczos/solver.ts';
import { pca } from '../../../src/models/factors/pca/model.ts';
import { withFolder } from '../../helpers/command.ts';
import { fitSamples } from '../../helpers/fit-cluster.ts';
import { resumeTraining, takeAllCheckpoints } from '../../helpers/resumed.ts';

test.after(close);

type Rows = readonly (readonly number[])[];
const { uniform } = createPrng(1);
const dot = (x: readonly number[], y: ArrayLike<number>) =>
  x.reduce((sum, a, j) => sum + a * y[j]!, 0);

/** Noise, whose flat spectrum takes several restarts. `first`: the scale of the first column. */
const drawRows = (rows: number, columns: number, first = 1): Rows =>
  upTo(rows).map(() =>
    upTo(columns).map((j) => Math.fround((j === 0 ? first : 1) * Math.max(0, uniform() - 0.5))),
  );

/** The factors are orthonormal, and those with variance have ‖C v − θ v‖ ≤ 0.001 θ. */
function checkFactors(X: Rows, factors: readonly ArrayLike<number>[]): void {
  const means = X[0]!.map((_, j) => X.reduce((sum, row) => sum + row[j]!, 0) / X.length);
  const Y = X.map((row) => row.map((x, j) => x - means[j]!));
  factors.forEach((v, t) => {
    factors.forEach((u, s) =>
      assert.ok(Math.abs(dot(Array.from(u), v) - Number(s === t)) < 2 ** -22),
    );
    const z = Y.map((row) => dot(row, v));
    const residual = means.map((_, j) =>
      Y.reduce((sum, row, i) => sum + row[j]! * z[i]!, -dot(z, z) * v[j]!),
    );
    const error = Math.hypot(...residual) / dot(z, z);
    assert.ok(t >= X.length - 1 || error <= 1e-3, `direction ${t}: ${error}`);
  });
}

for (const [name, X, components] of [
  ['the column side', drawRows(200, 151), 11],
  ['the row side', drawRows(201, 403), 3],
  ['a Gram matrix', drawRows(131, 301), 21],
  ['a refinement after the row side', drawRows(40, 101, 2000), 5],
  ['more components than rows', drawRows(7, 50), 13],
] as const) {
  test(`Lanczos finds the eigenvectors with ${name}`, async () => {
    const model = await new PCA({ nComponents: components, threads: 2 }).fit(X);
    assert.ok(model.summary.converged);
    checkFactors(X, model.components);
  });
}

test('weights count like repeated rows on the row side, with and without a Gram matrix', async () => {
  for (const X of [drawRows(70, 150), drawRows(200, 400)]) {
    const options = {
      nComponents: 3,
      sampleWeight: String(X[0]!.length),
      standardize: false,
      threads: 2,
    };
    const { components: factors } = await new PCA(options).fit(
      X.map((row, i) => [...row, 1 + (i % 3)]),
    );
    checkFactors(
      X.flatMap((row, i) => upTo(1 + (i % 3)).map(() => row)),
      factors,
    );
  }
});

test('Lanczos finds an eigenvalue whose multiplicity exceeds the block size', async () => {
  const scales = upTo(300).map((j) => (j < 14 ? 1 : j < 18 ? 0.98 : j / 400));
  const X = scales.flatMap((scale, j) =>
    [scale, -scale].map((x) => scales.map((_, i) => (i === j ? x : 0))),
  );
  const { components: factors } = await new PCA({ nComponents: 12, threads: 2 }).fit(X);
  for (const v of factors) assert.ok(Math.hypot(...v.slice(0, 14)) > 0.99);
});

test('close eigenvalues are not taken for copies at a loose tolerance', async () => {
  const scale = (j: number) => (j < 20 ? 2 + j / 50 : 1);
  const X = upTo(2000).map(() => upTo(400).map((j) => scale(j) * uniform()));
  const countPasses = async (tolerance: number) => {
    const options = { nComponents: 30, tol: tolerance, standardize: false, threads: 1 };
    return (await new PCA(options).fit(X)).summary.nIter;
  };
  const [loose, strict] = [await countPasses(0.1), await countPasses(1e-3)];
  assert.ok(loose < strict, `${loose} and ${strict} passes`);
});

test('the row side is bit-identical on threads and hosts, dense and sparse', async () => {
  const X = drawRows(70, 150);
  const formatSparse = (row: readonly number[]) =>
    ['0', ...row.flatMap((x, j) => (x > 0.4 ? [`${j + 1}:${x}`] : []))].join(' ');
  await withFolder(async (folder) => {
    for (const [name, lines] of Object.entries({
      'rows.csv': X.map(String),
      'rows.svm': X.map(formatSparse),
    })) {
      const fit = { data: join(folder, name), options: { 'n-components': 3 } };
      writeFileSync(fit.data, `${lines.join('\n')}\n`);
      const [one, several] = [await fitSamples(pca, [1], fit), await fitSamples(pca, [1, 2], fit)];
      assert.is(several.hash, one.hash, name);
    }
  });
});

/** The fewest rows that are sampled. Column j is independent noise of variance 1 / (12 (j + 1)), which is its eigenvalue. */
function drawTall(columns: number) {
  const [prng, scales] = [createPrng(2), upTo(columns).map((j) => (j + 1) ** -0.5)];
  const data = new Float32Array(minSampledRows * columns);
  for (let at = 0; at < data.length; at++) data[at] = 1 + scales[at % columns]! * prng.uniform();
  return { data, shape: [minSampledRows, columns] } as const;
}

/** ‖C v − θ v‖ / θ, and θ. */
function measureDirection(
  { data, shape: [n, d] }: ReturnType<typeof drawTall>,
  v: ArrayLike<number>,
) {
  const z = Float64Array.from({ length: n }, (_, i) => {
    let sum = 0;
    for (let j = 0; j < d; j++) sum += data[i * d + j]! * v[j]!;
    return sum;
  });
  const mean = z.reduce((a, b) => a + b) / n;
  const variance = z.reduce((sum, x) => sum + (x - mean) ** 2, 0) / (n - 1);
  const residual = Float64Array.from(v, (x) => -variance * x);
  for (let i = 0; i < n; i++) {
    const factor = (z[i]! - mean) / (n - 1);
    for (let j = 0; j < d; j++) residual[j]! += factor * data[i * d + j]!;
  }
  return { error: Math.hypot(...residual) / variance, variance };
}

/** Too many for the covariance matrix. */
const tallColumns = maxColumnsPerDirection * minDirections + 1;

test('with a sample, tall data reaches the tolerance in three passes', async () => {
  const X = drawTall(tallColumns);
  const model = await new PCA({ nComponents: 5, threads: 2 }).fit(X);
  assert.equal([model.summary.nIter, model.summary.converged], [3, true]);
  const { error, variance } = measureDirection(X, model.components[4]!);
  assert.ok(error <= 1e-3, `${error}`);
  assert.ok(Math.abs(model.explainedVariance[4]! / variance - 1) < 1e-5);
  assert.ok(Math.abs(model.components[4]![4]!) > 0.99);
});

test('a direction is found although the sample lacks it', async () => {
  const X = drawTall(tallColumns);
  const { data } = X;
  // Two rows outside the sample differ only in the last column, which is otherwise 0. So it is correlated with nothing.
  for (let at = tallColumns - 1; at < data.length; at += tallColumns) data[at] = 0;
  data.copyWithin(101 * tallColumns, 100 * tallColumns, 101 * tallColumns);
  const spike = Math.sqrt(minSampledRows / (2 * 12 * 4.5));
  [data[101 * tallColumns - 1], data[102 * tallColumns - 1]] = [spike, -spike];
  const { components } = await new PCA({ nComponents: 5, threads: 2 }).fit(X);
  assert.ok(components[4]![tallColumns - 1]! > 0.99);
});

test('a sampled search with weights is bit-identical on hosts, on disk and after a resume', async () => {
  const { data, shape } = drawTall(48);
  const rows = upTo(shape[0]).map((i) =>
    Array.from(data.subarray(i * shape[1], (i + 1) * shape[1]), (x) => Math.round(300 * x)),
  );
  await withFolder(async (folder) => {
    const file = join(folder, 'rows.csv');
    writeFileSync(file, rows.map((row, i) => `${1 + (i % 3)},${row.join()}\n`).join(''));
    // Without a tolerance, even a few columns take Lanczos.
    const line = `pca ${file} --n-components 3 --sample-weight 0 --no-standardize --tol 0 --max-iter 3`;
    const { done, states } = await takeAllCheckpoints(line, { threads: [1] });
    assert.ok(done.gap! < 1e-4, `${done.gap}`);
    const others = [
      (await takeAllCheckpoints(`${line} --spill ${folder}`, { threads: [1, 2] })).done,
      await resumeTraining(line, { threads: [3] }, states[0]!),
    ];
    for (const { modelHash } of others) assert.is(modelHash, done.modelHash);
  });
});

test.run();
