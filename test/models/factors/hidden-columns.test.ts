// A factorization goes on until its small columns are fitted, although the large ones hide them in float32 sums.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { close, DictionaryLearning, NMF } from '../../../src/index.ts';
import { resumeTraining, takeAllCheckpoints } from '../../helpers/resumed.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-hidden-columns-'));
test.after(() => rmSync(folder, { recursive: true }));
test.after(close);
process.removeAllListeners('warning');

const { uniform } = createPrng(7);
const parts = upTo(3).map(() => upTo(6).map(() => (uniform() < 0.5 ? uniform() : 0.02)));
/** Of rank 3, with noise. */
const plain = upTo(150).map(() => {
  const codes = parts.map(() => uniform());
  return upTo(6).map((j) => sumBy(upTo(3), (t) => codes[t]! * parts[t]![j]!) + 0.05 * uniform());
});
const scaleFirst = (s: number) => plain.map(([first, ...others]) => [s * first!, ...others]);
const toSparse = (X: number[][]) => ({
  columns: 6,
  rowStart: upTo(X.length + 1).map((i) => 6 * i),
  index: X.flatMap(() => upTo(6)),
  value: X.flat(),
});
const withGaps = (X: number[][]) =>
  X.map(([a, b, c, d, e, f], i) => ({ a, b, c, d: i % 15 === 0 ? null : d, e, f }));

for (const [form, convert] of Object.entries({ dense: (X: number[][]) => X, toSparse, withGaps })) {
  test(`nmf, ${form}: a large column leaves the loss of the others as it is`, async () => {
    const fit = async (s: number) =>
      (await new NMF({ nComponents: 4, threads: 1 }).fit(convert(scaleFirst(s)))).summary;
    const { objective } = await fit(30);
    for (const s of [3e3, 1e4]) {
      const summary = await fit(s);
      assert.ok(summary.objective < 1.3 * objective, `${summary.objective} for ${objective}`);
      assert.is(summary.converged, true);
    }
  });
}

test('nmf: with a component for each column, the fit of the smallest is exact', async () => {
  const X = scaleFirst(1e4);
  const model = await new NMF({ threads: 1 }).fit(X);
  const restored = await model.inverseTransform(await model.transform(X));
  assert.ok(X.every((row, i) => Math.abs(restored[i]![1]! - row[1]!) < 1e-3));
  assert.is(model.summary.converged, true);
});

for (const batchSize of [0, 32]) {
  test(`a dictionary with batches of ${batchSize} converges beside large columns`, async () => {
    const X = plain.map((row) => row.map((x, j) => x * 1e5 ** (j / 5)));
    const model = await new DictionaryLearning({ nComponents: 8, batchSize, threads: 1 }).fit(X);
    assert.is(model.summary.converged, true);
  });
}

test('nmf resumes before and among the precise passes, also on two hosts', async () => {
  const path = join(folder, 'rows.csv');
  writeFileSync(path, ['a,b,c,d,e,f', ...scaleFirst(1e4)].join('\n'));
  const line = `nmf ${path} --n-components 4 --max-iter 12`;
  const { done, states } = await takeAllCheckpoints(line, { threads: [1] });
  assert.ok(states.length >= 12, `${states.length} states`);
  for (const [turn, state] of [states.at(-11), states.at(-3)].entries()) {
    const resumed = await resumeTraining(line, { threads: turn ? [1, 1] : [1] }, state);
    assert.is(resumed.modelHash, done.modelHash);
  }
});

test.run();
