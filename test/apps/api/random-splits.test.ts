// Every table of the examples and the tests, split at random, trains on one part and predicts the other.
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { close, readTable, Ridge, trainTestSplit } from '../../../src/index.ts';
import { packageFolder } from '../../helpers/command.ts';

test.after(close);

const [MIN_ROWS, MAX_ROWS] = [20, 160];
/** These tables have one unreadable cell. If it is not among the training rows, no model knows its like. */
const loneCells = { 'survey.csv': 'pending', 'dollars.csv': '€185' };

/** Of files with the same bytes, one. */
const paths = new Map<string, string>(
  globSync('{examples/data,test/testdata}/**/*.{csv,tsv,csv.gz,tsv.gz,parquet,arrow,feather}', {
    cwd: packageFolder,
  })
    .sort()
    .map((path) => [readFileSync(join(packageFolder, path), 'latin1'), path]),
).values();

for (const [seed, path] of [...paths].entries()) {
  test(`a model predicts a random part of its table, also as copies and row by row: ${path}`, async () => {
    const table = await readTable(join(packageFolder, path), { threads: 1 });
    if (table.length < MIN_ROWS) return;
    const stride = Math.ceil(table.length / MAX_ROWS);
    const sample = table.filter((_, i) => i % stride === 0);
    const { train, test: held } = trainTestSplit(sample, { randomState: seed });
    // With targets of their own, all columns are features.
    const y = upTo(train.length).map((i) => i % 7);
    const model = await new Ridge({ threads: 1, alpha: 1 }).fit(train, y);
    const lone = Object.entries(loneCells).find(([name]) => path.endsWith(name))?.[1];
    const rows = held.filter((row) => !lone || !Object.values(row).includes(lone));
    const [predicted, copies] = [await model.predict(rows), [...rows]];
    const tolerance = 1e-3 * Math.max(1, ...predicted.map(Math.abs));
    assert.ok(predicted.length >= sample.length / 5);
    for (const other of [await model.predict(copies), copies.map((row) => model.predictOne(row))])
      assert.ok(predicted.every((value, i) => Math.abs(value - other[i]!) < tolerance));
  });
}

test('amounts in two currencies keep their signs in a table', async () => {
  const path = join(packageFolder, 'test/testdata/releases/7ae501fc3/checkpoints/data/dollars.csv');
  assert.is((await readTable(path, { threads: 1 })).row(7)['price'], '€185');
});

test.run();
