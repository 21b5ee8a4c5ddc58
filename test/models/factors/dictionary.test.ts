// Dictionaries: the objective is that of the formula in float64, atoms of length 1 are found again, and each method
// for codes is correct.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { close, DictionaryLearning, type DictionaryLearningOptions } from '../../../src/index.ts';
import { createPrng } from '../../../src/base/prng.ts';

test.after(close);

const prng = createPrng(12);
const d = 16;
const unit = (vector: readonly number[]) => {
  const length = Math.hypot(...vector);
  return vector.map((x) => x / length);
};
const atoms = Array.from({ length: 12 }, () =>
  unit(Array.from({ length: d }, () => prng.uniform() - 0.5)),
);
/** Rows of two atoms each. */
const X = Array.from({ length: 900 }, () => {
  const [a, b] = [prng.below(12), prng.below(12)];
  const [x, y] = [3 + 2 * prng.uniform(), -3 - 2 * prng.uniform()];
  return Array.from({ length: d }, (_, j) => x * atoms[a]![j]! + y * atoms[b]![j]!);
});

async function fit(options: DictionaryLearningOptions) {
  const model = await new DictionaryLearning({ nComponents: 12, threads: 2, ...options }).fit(X);
  const codes = await model.transform(X);
  const { components: factors } = model;
  for (const atom of factors) assert.ok(Math.hypot(...atom) < 1 + 1e-5, 'no atom is longer than 1');
  return { model, codes, factors };
}

for (const batchSize of [0, 100]) {
  test(`recovers planted atoms and reports the correct objective (batch size ${batchSize})`, async () => {
    const lambda = 0.1;
    const { model, codes, factors } = await fit({
      alpha: lambda,
      batchSize,
      maxIter: 100,
      tol: 1e-5,
    });
    let objective = 0;
    X.forEach((row, i) => {
      const code = codes[i]!;
      code.forEach((c) => (objective += lambda * Math.abs(c)));
      row.forEach((x, j) => {
        const y = factors.reduce((sum, atom, t) => sum + code[t]! * atom[j]!, 0);
        objective += (x - y) ** 2 / 2;
      });
    });
    const own = model.summary.objective;
    assert.ok(Math.abs(own - objective) < 1e-4 * objective, `${own}, in float64 ${objective}`);
    // After whole passes it may stay with others that cost hardly more.
    if (batchSize === 0) return;
    const found = atoms.filter((atom) =>
      factors.some((other) => {
        const product = other.reduce((sum, x, j) => sum + x * atom[j]!, 0);
        return Math.abs(product) > 0.97 * Math.hypot(...other);
      }),
    );
    assert.ok(found.length >= 10, `${found.length} of 12 atoms`);
  });
}

test('OMP respects the nonzero limit, and the threshold transform soft-thresholds', async () => {
  const { codes, model } = await fit({
    alpha: 0.1,
    transformAlgorithm: 'omp',
    transformNNonzeroCoefs: 2,
  });
  const counts = codes.map((code) => code.filter((c) => c !== 0).length);
  assert.ok(counts.every((count) => count <= 2) && counts.includes(2));
  const { error = 1 } = await model.score(X);
  assert.ok(error < 0.3, `two atoms make most of a row: ${error}`);
  const above = await fit({ alpha: 2, transformAlgorithm: 'threshold' });
  above.codes.slice(0, 20).forEach((code, i) =>
    above.factors.forEach((atom, t) => {
      const product = atom.reduce((sum, x, j) => sum + x * X[i]![j]!, 0);
      const want = Math.sign(product) * Math.max(0, Math.abs(product) - 2);
      assert.ok(Math.abs(code[t]! - want) < 1e-4, `row ${i}: ${code[t]}, not ${want}`);
    }),
  );
});

test('the non-negativity constraint is enforced on request', async () => {
  const positive = X.map((row) => row.map(Math.abs));
  const model = await new DictionaryLearning({ nComponents: 8, nonNegative: true, threads: 2 }).fit(
    positive,
  );
  assert.ok(model.components.every((atom) => atom.every((x) => x >= 0)));
  assert.ok((await model.transform(positive)).every((code) => code.every((c) => c >= 0)));
  const refused = await new DictionaryLearning({ nonNegative: true }).fit(X).then(
    () => 'nothing',
    (error: Error) => error.message,
  );
  assert.match(refused, /all values must be non-negative/);
});

test.run();
