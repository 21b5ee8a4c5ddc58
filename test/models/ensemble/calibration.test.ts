// The calibration curves against scikit-learn 1.9: `_sigmoid_calibration` and `IsotonicRegression` on the same rows.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { runToCompletion } from '../../../src/base/steps.ts';
import { fitCurves } from '../../../src/models/ensemble/fit-calibration.ts';

const scores = [-2, -1, -1, 0, 0.5, 1, 1, 2, 3, 4];
const targets = [0, 1, 0, 0, 1, 0, 1, 0, 1, 1];
const weights = [1, 2, 1, 3, 1, 1, 2, 0.5, 1, 1];

const fit = (method: 'sigmoid' | 'isotonic', values = scores) =>
  runToCompletion(fitCurves(method, { columns: values.map((x) => [x]), targets, weights }))[0]!;

test('calibration: the sigmoid is that of Platt, in any unit of the scores', () => {
  for (const unit of [1, 2 ** -20, 2 ** 40]) {
    const curve = fit(
      'sigmoid',
      scores.map((x) => x * unit),
    );
    assert.ok('slope' in curve);
    assert.ok(Math.abs(curve.slope * unit - 0.413844) < 1e-5, `${curve.slope}`);
    assert.ok(Math.abs(curve.intercept + 0.108261) < 1e-5, `${curve.intercept}`);
  }
});

test('calibration: the isotonic curve pools ties and weights', () => {
  assert.equal(fit('isotonic'), {
    x: [-2, -1, 0, 0.5, 2, 3, 4],
    y: [0, 1 / 3, 1 / 3, 2 / 3, 2 / 3, 1, 1],
  });
});

test('calibration: equal or infinite scores give a finite curve', () => {
  for (const values of [scores.map(() => 3), scores.with(0, -Infinity)]) {
    for (const method of ['sigmoid', 'isotonic'] as const)
      assert.ok(Object.values(fit(method, values)).flat().every(Number.isFinite), method);
  }
});

test.run();
