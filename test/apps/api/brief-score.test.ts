// Callers that read one metric skip the others, and shuffle a matrix in place. Their results are those of `score`.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import * as P from '../../../src/index.ts';

test.after(P.close);

const { X, y } = P.makeClassification({ nSamples: 300, nFeatures: 5, randomState: 3 });
const numbers = X.map((row) => 3 * row[0] + row[1] * row[2]);
const flat = { data: Float32Array.from(X.flat()), shape: [300, 5] } as const;

for (const [name, estimator, labels, scorings] of [
  ['a classifier', new P.LogisticRegression({ C: 1 }), y, ['accuracy', 'macroF1', 'f1', 'auc']],
  ['a regressor', new P.Ridge({ alpha: 1 }), numbers, ['r2', 'rmse', 'medianAbsoluteError']],
] as const) {
  test(`crossValScore of ${name} has the bits of crossValidate`, async () => {
    for (const scoring of [undefined, ...scorings]) {
      const options = { cv: 3, ...(scoring && { scoring }) };
      const { testScore } = await P.crossValidate(estimator, flat, labels, options);
      assert.ok(testScore.every(Number.isFinite), scoring);
      assert.equal(await P.crossValScore(estimator, flat, labels, options), testScore, scoring);
    }
  });

  test(`permutationImportance of ${name} is that of a scorer that calls score on lists of rows`, async () => {
    const model = await estimator.fit(flat, labels);
    const [metric] = scorings;
    const kept: unknown[] = [];
    const scoring = async (own, rows, truth) => (
      kept.push(rows),
      (await own.score(rows, truth))[metric]
    );
    const before = flat.data.slice();
    const wanted = await P.permutationImportance(model, flat, labels, { nRepeats: 2, scoring });
    const found = await P.permutationImportance(model, flat, labels, { nRepeats: 2 });
    assert.equal(found, wanted);
    assert.equal(flat.data, before);
    // Each list has one shuffled column, and stays as it was.
    const changed = kept
      .slice(1)
      .map((rows) =>
        [0, 1, 2, 3, 4].filter((j) => rows.some((row, i) => row[j] !== before[5 * i + j])),
      );
    assert.equal(
      changed,
      [0, 0, 1, 1, 2, 2, 3, 3, 4, 4].map((j) => [j]),
    );
  });
}

test.run();
