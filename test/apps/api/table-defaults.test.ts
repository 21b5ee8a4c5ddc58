// The default regularization of a table: tuned by trials, and independent of units and of a model's name.
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createRandom } from '../../../bench/quality/random.ts';
import * as P from '../../../src/index.ts';
import { withFolder } from '../../helpers/command.ts';
import { writeCsv } from '../../helpers/rows-csv.ts';

test.after(() => P.close());

const threads = 1;
const { normal } = createRandom(4, 0);

const drawNumbers = (columns: number) =>
  Object.fromEntries(upTo(columns).map((j) => [`x${j}`, normal()]));

const assertClose = (actual: number, expected: number, tolerance: number) =>
  assert.ok(Math.abs(actual / expected - 1) < tolerance, `${actual} is not ${expected}`);

test('logistic regression has one default by every name, in any unit of a wide table', () =>
  withFolder(async (folder) => {
    const rows = upTo(700)
      .map(() => drawNumbers(30))
      .map((x) => ({ ...x, y: x['x0']! + normal() > 0 ? 'a' : 'b' }));
    const scaled = rows.map(({ y, ...x }) => ({
      ...Object.fromEntries(Object.entries(x).map(([name, value]) => [name, 100 * value])),
      y,
    }));
    const model = await new P.LogisticRegression({ threads }).fit(rows.slice(0, 150), 'y');
    const { logLoss } = await model.score(rows.slice(150));
    const [data, test] = [scaled.slice(0, 150), scaled.slice(150)].map((part, i) =>
      writeCsv(join(folder, `${i}.csv`), part),
    );
    for (const name of ['logistic', 'mlr']) {
      const { metrics } = await P.train({
        model: name,
        data: data!,
        test: test!,
        label: 'y',
        threads,
      });
      assertClose(metrics['logLoss']!, logLoss, 2e-3);
    }
  }));

test('the default penalty of a table ignores the unit of the weights, and that of a matrix does not', async () => {
  const rows = upTo(100).map(() => drawNumbers(2));
  const y = rows.map((x) => Number(x['x0']! + normal() > 0));
  for (const Estimator of [P.LogisticRegression, P.LinearSVC, P.Ridge]) {
    const measureChange = async (X) => {
      const fit = async (weight) =>
        (await new Estimator({ threads }).fit(X, y, { sampleWeight: y.map(() => weight) })).coef;
      const [plain, small] = [await fit(1), await fit(1e-3)].map((all) => [...all].flat()[0]);
      return small / plain;
    };
    assertClose(await measureChange(rows), 1, 1e-3);
    assert.ok((await measureChange(rows.map(Object.values))) < 0.5, Estimator.name);
  }
});

for (const Regressor of [
  P.Ridge,
  P.LinearSVR,
  P.PoissonRegressor,
  P.FMRegressor,
] as unknown as (typeof P.Ridge)[]) {
  test(`${Regressor.name}: the default does not fit the noise of a wide table, in any unit of the target`, async () => {
    const rows = upTo(2080).map(() => ({ ...drawNumbers(40), y: 10 + normal() }));
    const measure = async (unit: number) => {
      const scaled = rows.map((row) => ({ ...row, y: unit * row.y }));
      const model = await new Regressor({ threads }).fit(scaled.slice(0, 80), 'y');
      return (await model.score(scaled.slice(80))).rmse / unit;
    };
    const rmse = await measure(1);
    assert.ok(rmse < 1.06, `${rmse}`);
    assertClose(await measure(1e5), rmse, 0.01);
  });
}

test('with many rows, the default of a robust regression does not shrink small effects away', async () => {
  const rows = upTo(6000)
    .map(() => drawNumbers(2))
    .map((x) => ({ ...x, y: x['x0']! + 0.01 * x['x1']! + 0.001 * normal() }));
  const { coef } = await new P.ElasticNet({ threads, loss: 'huber' }).fit(rows, 'y');
  assertClose(coef[1]!, 0.01, 0.2);
});

test('a network that finds nothing in a small table predicts about a constant', async () => {
  const rows = upTo(1060).map(() => ({ ...drawNumbers(10), y: normal() }));
  const model = await new P.MLPRegressor({ threads }).fit(rows.slice(0, 60), 'y');
  const predictions = await model.predict(rows.slice(60));
  assert.ok(
    Math.max(...predictions) - Math.min(...predictions) < 1,
    predictions.slice(0, 9).join(),
  );
});

test('an explicit penalty is not tuned', async () => {
  const rows = upTo(60).map(() => ({ ...drawNumbers(30), y: normal() }));
  const model = await new P.Ridge({ threads, alpha: 1, standardize: true }).fit(rows, 'y');
  assert.equal(model.summary.notes, []);
  assert.match((await new P.Ridge({ threads }).fit(rows, 'y')).summary.notes.join(), /using alpha/);
});

test.run();
