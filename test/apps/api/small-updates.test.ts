// A default warm start neither memorizes a small batch of the same kind, nor ignores one that has changed.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createRandom } from '../../../bench/quality/random.ts';
import { close, GradientBoostingRegressor, MLPRegressor } from '../../../src/index.ts';

test.after(() => close());

const { normal } = createRandom(8, 0);
const drawRows = (count: number, slope = 1) =>
  upTo(count).map(() => {
    const [a, b, c] = [normal(), normal(), normal()];
    return { a, b, c, y: slope * a + b * b + normal() };
  });

for (const [Regressor, exact] of [
  [GradientBoostingRegressor, { nEstimators: 200 }],
  [MLPRegressor, { maxIter: 400 }],
] as unknown as [typeof MLPRegressor, object][]) {
  test(`${Regressor.name}: a batch counts by its share, unless it has changed`, async () => {
    const fit = (rows, options = {}) => new Regressor({ threads: 1, ...options }).fit(rows, 'y');
    const warmStart = await fit(drawRows(600));
    const measureRatio = async (batch, test, options = {}) => {
      const updated = await fit(batch, { warmStart, ...options });
      return ((await updated.score(test)).rmse / (await warmStart.score(test)).rmse) ** 2;
    };
    const test = drawRows(2000);
    for (const rows of [3, 30, 60]) {
      const ratio = await measureRatio(drawRows(rows), test);
      assert.ok(ratio < 1.05, `${rows} rows: ${ratio}`);
    }
    assert.ok((await measureRatio(drawRows(60), test, exact)) > 1.1, 'an explicit length is exact');
    assert.ok(
      (await measureRatio(drawRows(100, -2), drawRows(1000, -2))) < 0.3,
      'a change is learned',
    );
  });
}

test.run();
