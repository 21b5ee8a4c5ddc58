// The last few training rows do not decide the predictions for all later times.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { GradientBoostingRegressor, close, RandomForestRegressor } from '../../../src/index.ts';

test.after(close);

const rows = 12_000;
const toDate = (row: number) => new Date(Date.UTC(2000, 0, 3 + 7 * Math.floor(row / 10)));
// The last bin has 1/255 of the rows in any evenly spaced column, and 2% in one that is known to be a time.
const columns = [
  { name: 'position', toValue: (row: number) => Math.floor(row / 2), unusualRows: 6 },
  { name: 'created_at', toValue: (row: number) => 1.7e9 + 60 * row, unusualRows: 40 },
  { name: 'placed', toValue: toDate, unusualRows: 40 },
];

for (const { name, toValue, unusualRows } of columns) {
  test(`${name}: ${unusualRows} outliers at the end of a series barely affect later predictions`, async () => {
    const table = Array.from({ length: rows }, (_, row) => ({
      [name]: toValue(row),
      y: row < rows - unusualRows ? 0 : -1,
    }));
    const options = { threads: 1, nEstimators: 20, maxDepth: 1 };
    for (const estimator of [
      new GradientBoostingRegressor(options),
      new RandomForestRegressor({ ...options, maxFeatures: 10 }),
    ]) {
      const later = (await estimator.fit(table, 'y')).predictOne({ [name]: toValue(rows + 200) });
      assert.ok(later > -0.25, `${later}`);
    }
  });
}

test.run();
