// Large dense data is searched in 7 bits. The result still meets the tolerance in float64, and the reported gap is no less
// than the true one.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { close, PCA, TruncatedSVD } from '../../../src/index.ts';
import { minStreamedEntries } from '../../../src/models/factors/pca/lanczos/solver.ts';
import { createNpy } from '../../helpers/archives.ts';
import { withFolder } from '../../helpers/command.ts';
import { resumeTraining, takeAllCheckpoints } from '../../helpers/resumed.ts';

test.after(close);

const d = 2051;
const n = Math.ceil(minStreamedEntries / d);
const nComponents = 24;

/** Column j is independent noise times `scale(j)`, plus a common factor. */
function draw(scale: (j: number) => number, { rows = n, factor = 0.1 } = {}) {
  const [prng, scales] = [createPrng(2), Float64Array.from(upTo(d), scale)];
  const data = new Float32Array(rows * d);
  for (let i = 0; i < rows; i++) {
    const common = factor * prng.uniform();
    for (let j = 0; j < d; j++) data[i * d + j] = 1 + common + scales[j]! * prng.uniform();
  }
  return { data, shape: [rows, d] } as const;
}
const falling = (j: number) => (j + 1) ** -0.5;

/** ‖C v − θ v‖ / θ, and θ. Much larger directions are left out: the rounding of v to f32 alone has a residual there. */
function measure(data: Float32Array, components, t: number, weights: number[], isCentred = true) {
  const v = components[t];
  const z = weights.map((_, i) => {
    let sum = 0;
    for (let j = 0; j < d; j++) sum += data[i * d + j]! * v[j]!;
    return sum;
  });
  const total = weights.reduce((a, b) => a + b);
  const mean = isCentred ? z.reduce((sum, x, i) => sum + weights[i]! * x, 0) / total : 0;
  const variance = z.reduce((sum, x, i) => sum + weights[i]! * (x - mean) ** 2, 0) / (total - 1);
  const residual = Float64Array.from(v, (x) => -variance * x);
  z.forEach((x, i) => {
    const factor = (weights[i]! * (x - mean)) / (total - 1);
    for (let j = 0; j < d; j++) residual[j]! += factor * data[i * d + j]!;
  });
  for (const larger of components.slice(0, Math.min(t, 6))) {
    const overlap = residual.reduce((sum, x, j) => sum + x * larger[j], 0);
    for (let j = 0; j < d; j++) residual[j]! -= overlap * larger[j];
  }
  return { error: Math.hypot(...residual) / variance, variance };
}

const ones = upTo(n).fill(1);

function check({ data }: ReturnType<typeof draw>, model, weights = ones) {
  const { gap, tol, converged } = model.summary;
  assert.ok(converged);
  for (const t of [0, nComponents - 2, nComponents - 1]) {
    const { error, variance } = measure(data, model.components, t, weights);
    assert.ok(error <= Math.max(1.01 * gap, tol / 10), `${t}: ${error}, for a gap of ${gap}`);
    assert.ok(Math.abs(model.explainedVariance[t] / variance - 1) < 1e-5, `variance ${t}`);
  }
}

const fit = (X: ReturnType<typeof draw>, options = {}, call = {}) =>
  new PCA({ nComponents, threads: 2, ...options }).fit(X, undefined, call);

test('one exact pass reaches the tolerance, with weights too, and a smaller one takes more', async () => {
  const X = draw(falling, { factor: 0 });
  const model = await fit(X);
  assert.is(model.summary.nIter, 1);
  check(X, model);
  const sampleWeight = upTo(n).map((i) => 1 + (i % 5));
  check(X, await fit(X, {}, { sampleWeight }), sampleWeight);
  const precise = await fit(X, { tol: 1e-5 });
  assert.ok(precise.summary.nIter > 1);
  check(X, precise);
  assert.ok((await fit(X, { maxIter: 1 })).summary.gap < 0.05);
  assert.equal((await fit(X, { threads: 1 })).components, model.components);
});

test('one row fewer needs no rounding, and gives the same variances', async () => {
  const X = draw(falling);
  const fewer = await fit({ data: X.data.subarray(d), shape: [n - 1, d] });
  assert.ok(fewer.summary.nIter > 1);
  const ratio = fewer.explainedVariance.at(-1) / (await fit(X)).explainedVariance.at(-1);
  assert.ok(Math.abs(ratio - 1) < 1e-3, `${ratio}`);
});

for (const [name, scale] of Object.entries({
  'a flat spectrum': () => 1,
  'columns of very unequal scales': (j: number) => (j < 6 ? 10 ** (6 - j) : falling(j)),
  'constant columns': (j: number) => (j % 3 === 0 ? falling(j) : 0),
})) {
  test(`rounding meets the tolerance with ${name}`, async () => {
    const X = draw(scale);
    check(X, await fit(X));
  });
}

test('rounding meets the tolerance with wild rows', async () => {
  const X = draw(falling);
  for (const row of [5, 4000, n - 1])
    for (let j = 0; j < d; j++) X.data[row * d + j]! *= 1 + (row % 97) * (j % 7);
  check(X, await fit(X));
});

test('rounding finds all copies of an eigenvalue', async () => {
  // Balanced categories give 21 equal variances, which is more than a narrow block finds.
  const X = draw((j) => 0.01 * falling(j), { rows: 22 * Math.ceil(n / 22) });
  for (let i = 0; i < X.shape[0]; i++) X.data.fill(1, i * d, i * d + 22)[i * d + (i % 22)] = 30;
  const { explainedVariance } = await fit(X);
  assert.ok(explainedVariance[20]! > 0.99 * explainedVariance[0]!, explainedVariance.join());
});

test('a truncated SVD meets the tolerance too', async () => {
  const X = draw(falling);
  const { components } = await new TruncatedSVD({ nComponents, threads: 2 }).fit(X);
  const { error } = measure(X.data, components, nComponents - 1, ones, false);
  assert.ok(error <= 1e-3, `${error}`);
});

test('a rounded search is bit-identical on disk and after a resume, and agrees on hosts', () =>
  withFolder(async (folder) => {
    const file = join(folder, 'rows.npy');
    writeFileSync(file, createNpy("'<f4'", [n, d], draw(falling).data));
    const line = `pca ${file} --n-components ${nComponents} --no-standardize --tol 1e-5 --partitions 12`;
    const { done, states } = await takeAllCheckpoints(line, { threads: [1] });
    const others = [
      (await takeAllCheckpoints(`${line} --spill ${folder}`, { threads: [2] })).done,
      await resumeTraining(line, { threads: [3] }, states[0]!),
    ];
    assert.equal(
      others.map(({ modelHash }) => modelHash),
      [done.modelHash, done.modelHash],
    );
    const shared = (await takeAllCheckpoints(line, { threads: [1, 2] })).done;
    assert.ok(
      shared.nIter === done.nIter && Math.abs(shared.objective / done.objective - 1) < 1e-7,
    );
  }));

test.run();
