// `converged: true` is true where the columns' scales are many orders of magnitude apart.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import { close, MetricLearning, load, NMF, PCA } from '../../../src/index.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-unequal-scales-'));
test.after(async () => {
  rmSync(folder, { recursive: true });
  await close();
});

/** Columns of a Hadamard matrix times `scales`: they are uncorrelated, so the components are the columns themselves. */
function uncorrelated(scales: readonly number[], rows = 128): number[][] {
  const sign = (bits: number): number => (bits === 0 ? 1 : -sign(bits & (bits - 1)));
  return Array.from({ length: rows }, (_, i) =>
    scales.map((scale, j) => scale * sign(i & (j + 1))),
  );
}

const many = Array.from({ length: 100 }, (_, j) => 0.1 / (1 + j));
for (const scales of [
  [1e5, 2, 1, 0.3],
  [1e9, 1e4, 1, 0.3],
  [1e5, 2, 1, ...many],
]) {
  test(`pca: components and whitening are accurate on ${scales.length} columns with scales up to ${scales[0]}`, async () => {
    const X = uncorrelated(scales);
    const model = await new PCA({ nComponents: 3, whiten: true, threads: 1 }).fit(X);
    assert.is(model.summary.converged, true);
    const left = scales.slice(3).reduce((sum, scale) => sum + scale ** 2, 0);
    assert.ok(
      Math.abs(model.summary.objective / left - 1) < 0.01,
      `${model.summary.objective}, not ${left}`,
    );
    const saved = join(folder, `pca-${scales.length}-${scales[0]}`);
    await model.save(saved);
    // Earlier releases would give the third component the code 0.
    const { format } = JSON.parse(readFileSync(join(saved, 'model.json'), 'utf8')) as {
      format: number;
    };
    assert.ok(format === 4 || scales[0]! < 1e6);
    const codes = await (await load(saved, PCA)).transform(X);
    for (let t = 0; t < 3; t++) {
      assert.ok(Math.abs(model.components[t]![t]!) > 0.9999, `component ${t}`);
      const variance = codes.reduce((sum, code) => sum + code[t]! ** 2, 0) / (X.length - 1);
      assert.ok(Math.abs(variance - 1) < 1e-3, `component ${t} has the variance ${variance}`);
    }
  });
}

test('pca: the objective leaves out the rounding errors of many rows', async () => {
  const X = uncorrelated([1.1e9, 1e4, 1, 0.3], 16_384);
  const { objective } = (await new PCA({ nComponents: 3, threads: 1 }).fit(X)).summary;
  assert.ok(Math.abs(objective / 0.09 - 1) < 0.01, `${objective}`);
});

test('pca: directions without variance converge, and are whitened to 0', async () => {
  const X = uncorrelated([1e5, 1]).map(([a = 0, b = 0]) => [a, b, 3 * b, 7]);
  const model = await new PCA({ nComponents: 4, whiten: true, threads: 1 }).fit(X);
  assert.is(model.summary.converged, true);
  assert.equal(
    Array.from((await model.transform(X))[0]!, (code) => Math.round(Math.abs(code))),
    [1, 1, 0, 0],
  );
});

const { uniform } = createPrng(2);
/** Nearly of rank 3. Only the first column is scaled, and it says nothing about the classes. */
const plain = Array.from({ length: 200 }, () => {
  const [a, b] = [uniform(), uniform()];
  return [1 + uniform(), 2 * a + 0.05 * uniform(), a + b, 0.3 * b + 0.05 * uniform(), b + 2 * a];
});
const scaled = plain.map(([first = 0, ...others]) => [1e5 * first, ...others]);

test('dml: the scale of a column does not stall the solver', async () => {
  const classes = plain.map((row) => Number(row[1]! > 1));
  const { summary } = await new MetricLearning({ nComponents: 3, pairs: 500, threads: 1 }).fit(
    scaled,
    classes,
  );
  // The objective is 1 at L = 0, and about that for a map of the first column alone.
  assert.ok(summary.objective < 0.6, `objective ${summary.objective}`);
});

test('nmf: reports convergence for an exact fit, but not for one limited by rounding', async () => {
  for (const loss of ['frobenius', 'kullback-leibler'] as const) {
    const { summary } = await new NMF({ nComponents: 3, betaLoss: loss, threads: 1 }).fit(scaled);
    assert.is(summary.converged, false, loss);
  }
  const exact = plain.map(([a = 0]) => [a, 2 * a, 3 * a]);
  assert.is((await new NMF({ nComponents: 1, threads: 1 }).fit(exact)).summary.converged, true);
});

test.run();
