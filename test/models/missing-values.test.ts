// A column with one value and missing cells has information in these: all models learn it, from files and for single
// rows.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Boosting, close, Logistic, Mlr, RandomForest } from '../../src/index.ts';

test.after(close);

/** Rows that are good where they have a mark. */
const marked = (value: number | string) =>
  Array.from({ length: 240 }, (_, i) => {
    const good = (i * 7) % 12 < 5;
    return { mark: good ? value : null, age: 20 + ((i * 13) % 50), good: good ? 'yes' : 'no' };
  });

const trees = { RandomForest, Boosting };
const lines = { Logistic, Mlr };

for (const value of [1, 0, 4.5, 'x', 'club member']) {
  const rows = marked(value);
  const some = rows.slice(0, 12);
  const wanted = some.map(({ good }) => good);

  for (const [name, Model] of Object.entries(trees)) {
    test(`${name}: a column of ${value} or nothing separates classes`, async () => {
      const model = await new Model({ threads: 1, trees: 10 }).fit(rows, 'good');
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

test.run();
