// Rows without a label are left out of trainings and scores, for classes and for numbers, as on the command line.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  close,
  crossValidate,
  MetricLearning,
  gridSearch,
  Lasso,
  LogisticRegression,
  KNeighborsRegressor,
  RandomForestClassifier,
  type Cell,
} from '../../../src/index.ts';

const options = { threads: 2 };
/** Objects and rows of numbers have different defaults for scaling. */
const unscaled = { ...options, standardize: false };
const missingValues = { null: null, undefined, NaN, 'an empty text': '', 'N/A': 'N/A', '?': '?' };

/** Every fifth row has no label: `gap` stands there. */
function rowsWith(gap: Cell) {
  return Array.from({ length: 60 }, (_, i) => {
    const [a, b] = [i % 7, i % 3];
    const known = i % 5 !== 0;
    return { a, b, kind: known ? (a > 3 ? 'high' : 'low') : gap, size: known ? 2 * a + b : gap };
  });
}

for (const [name, gap] of Object.entries(missingValues)) {
  test(`unlabeled rows are skipped, with a label column or a separate y: ${name}`, async () => {
    const all = rowsWith(gap);
    const rows = all.map(({ a, b, kind }) => ({ a, b, kind }));
    const known = rows.filter((_, i) => i % 5 !== 0);
    const X = rows.map(({ a, b }) => [a, b]);
    const kinds = rows.map(({ kind }) => kind) as string[];
    const sizes = all.map(({ size }) => size) as number[];
    const [ofRows, beside, ofNumbers, alone] = await Promise.all([
      new LogisticRegression(unscaled).fit(rows, 'kind'),
      new LogisticRegression(unscaled).fit(
        rows.map(({ a, b }) => ({ a, b })),
        kinds,
      ),
      new LogisticRegression(unscaled).fit(X, kinds),
      new LogisticRegression(unscaled).fit(known, 'kind'),
    ]);
    for (const model of [ofRows, beside, ofNumbers]) {
      assert.equal(model.classes, ['high', 'low']);
      assert.match(model.summary.notes.join(), /12 rows with no label/);
      assert.equal(model.coef, alone.coef);
    }
    const scores = await alone.score(known);
    assert.equal(await ofRows.score(rows), scores);
    assert.equal(
      await ofRows.score(
        X.map(([a, b]) => ({ a, b })),
        kinds,
      ),
      scores,
    );
    assert.equal(await ofNumbers.score(X, kinds), scores);
    const sized = all.map(({ a, b, size }) => ({ a, b, size }));
    const line = await new Lasso(unscaled).fit(sized, 'size');
    const flat = await new Lasso(unscaled).fit(X, sizes);
    assert.equal(flat.coef, line.coef);
    assert.ok((await line.score(sized))['r2'] > 0.99);
    assert.equal(await flat.score(X, sizes), await line.score(sized));
  });
}

test('a skipped row leaves no category and no mean, and a row index stays one', async () => {
  const isUsed = (_: unknown, i: number) => i % 3 !== 1;
  const rows = Array.from({ length: 90 }, (_, i) => ({
    running: i,
    plan: isUsed(0, i) ? `plan ${i % 2}` : 'skipped',
    size: isUsed(0, i) ? (i * 5) % 7 : 1e7,
    y: (i * 5) % 7 > 3,
  }));
  const used = rows.filter(isUsed).map(({ running: _, ...row }) => row);
  const expected = await new LogisticRegression(unscaled).fit(used, 'y');
  const blank = (name: string) =>
    rows.map((row, i) => (isUsed(0, i) ? row : { ...row, [name]: null }));
  const sampleWeight = rows.map((_, i) => Number(isUsed(0, i)));
  const later = [{ plan: 'skipped', size: null }];
  for (const model of [
    await new LogisticRegression(unscaled).fit(blank('y'), 'y'),
    await new LogisticRegression({ ...unscaled, table: { missing: 'drop' } }).fit(
      blank('size'),
      'y',
    ),
    await new LogisticRegression(unscaled).fit(rows, 'y', { sampleWeight }),
  ]) {
    assert.equal(model.columns, expected.columns);
    const [[p], [q]] = [await model.predictProba(later), await expected.predictProba(later)];
    assert.ok(Math.abs(p![0]! - q![0]!) < 1e-3, `${p![0]} is not ${q![0]}`);
  }
});

test('cross-validation and grid search give finite scores despite unlabeled rows', async () => {
  const rows = rowsWith(null);
  const folds = { cv: 3 };
  const models = [
    crossValidate(new RandomForestClassifier({ ...options, nEstimators: 5 }), rows, 'kind', folds),
    crossValidate(new KNeighborsRegressor(options), rows, 'size', folds),
    crossValidate(new MetricLearning({ ...options, maxIter: 2 }), rows, 'kind', folds),
  ];
  for (const scores of await Promise.all(models)) {
    for (const score of scores) assert.ok(Object.values(score).every(Number.isFinite));
  }
  const found = await gridSearch(new Lasso(unscaled), { alpha: [10, 0.01] }, rows, 'size', folds);
  assert.is(found.bestParams.alpha, 0.01);
});

test('the row number in an error counts unlabeled rows too', async () => {
  const refused = (fit: Promise<unknown>) => fit.then(() => 'nothing', String);
  const X = [[1], [2], [Infinity]];
  assert.match(await refused(new Lasso().fit(X, [null, 1, 2])), /X\[2\]\[0\] must be a finite/);
  assert.match(await refused(new Lasso().fit([[1], [2]], [null, Infinity])), /y\[1\] must be/);
  assert.match(
    await refused(new LogisticRegression().fit([[1], [2]], [null, null])),
    /y must have labels/,
  );
});

test.after(close);
test.run();
