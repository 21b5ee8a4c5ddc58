// Missingness in an otherwise constant column is informative: all models learn it, and use it for
// files and single rows.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  GradientBoostingClassifier,
  close,
  crossValidate,
  LogisticRegression,
  RandomForestClassifier,
} from '../../src/index.ts';

test.after(close);

/** Rows that are good where they have a mark. */
const marked = (value: number | string) =>
  Array.from({ length: 240 }, (_, i) => {
    const good = (i * 7) % 12 < 5;
    return { mark: good ? value : null, age: 20 + ((i * 13) % 50), good: good ? 'yes' : 'no' };
  });

const trees = { RandomForestClassifier, GradientBoostingClassifier };
const lines = { LogisticRegression };

for (const value of [1, 0, 4.5, 'x', 'club member']) {
  const rows = marked(value);
  const some = rows.slice(0, 12);
  const wanted = some.map(({ good }) => good);

  for (const [name, Model] of Object.entries(trees)) {
    test(`${name}: a column of ${value} or nothing separates classes`, async () => {
      const model = await new Model({ threads: 1, nEstimators: 10 }).fit(rows, 'good');
      assert.is((await model.score(rows)).accuracy, 1);
      assert.equal(
        some.map((row) => model.predictOne(row)),
        wanted,
        'one row at a time',
      );
      const [first] = (await model.explain(rows)).columns;
      assert.is(first?.name, 'mark');
    });
  }

  for (const [name, Model] of Object.entries(lines)) {
    test(`${name}: a column of ${value} or nothing separates classes`, async () => {
      const model = await new Model({ threads: 1, standardize: true }).fit(rows, 'good');
      assert.is((await model.score(rows)).accuracy, 1);
      assert.equal(
        some.map((row) => model.predictOne(row)),
        wanted,
        'one row at a time',
      );
    });
  }
}

/** The first column is far from zero, and missing in most rows. The label depends on both facts. */
const matrix = Array.from({ length: 240 }, (_, i) => [i % 3 === 2 ? 1.7e9 + (i % 20) : NaN, i % 7]);
const labels = matrix.map(([x]) => (Number.isNaN(x) ? 'none' : x! < 1.7e9 + 10 ? 'early' : 'late'));
const small = matrix.map(([x, z]) => [x! - 1.7e9, z!]);
const forms = {
  rows: [matrix, matrix],
  flat: [{ data: Float32Array.from(small.flat()), shape: [240, 2] }, small],
  sparse: [
    {
      columns: 2,
      rowStart: Int32Array.from({ length: 241 }, (_, i) => 2 * i),
      index: Int32Array.from({ length: 480 }, (_, i) => i % 2),
      value: Float32Array.from(small.flat()),
    },
    small,
  ],
} as const;

for (const [name, Model] of Object.entries(trees)) {
  test(`${name}: NaN in a matrix is a missing value`, async () => {
    const estimator = new Model({ threads: 1, nEstimators: 20 });
    for (const [form, [X, rows]] of Object.entries(forms)) {
      const model = await estimator.fit(X, labels);
      assert.equal(await model.predict(X), labels, form);
      assert.equal(
        rows.map((row) => model.predictOne(row)),
        labels,
        form,
      );
      const folds = await crossValidate(estimator, X, labels, { cv: 2 });
      assert.ok(
        folds.every(({ accuracy }) => accuracy > 0.9),
        form,
      );
    }
  });
}

test('a validation matrix may contain NaN', async () => {
  const estimator = new GradientBoostingClassifier({ threads: 1, nEstimators: 5 });
  const model = await estimator.fit(small, labels, { validation: { X: small, y: labels } });
  assert.ok(model.history.validation.length > 0);
});

test('trees refuse infinity, and other models NaN', async () => {
  const [X] = forms.flat;
  const infinite = { ...X, data: X.data.with(9, Infinity) };
  const refusal = (fit: Promise<unknown>) => fit.then(() => 'accepted', String);
  assert.match(
    await refusal(new GradientBoostingClassifier().fit(infinite, labels)),
    'X[4][1] must be a finite',
  );
  assert.match(await refusal(new LogisticRegression().fit(X, labels)), 'X[0][0] must be a finite');
});

test.run();
