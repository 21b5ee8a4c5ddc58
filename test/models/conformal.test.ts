// The conformal rule on drawn errors whose distribution is known, so that the coverage of its bounds is exact.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';
import { runToCompletion } from '../../src/base/steps.ts';
import { boundErrors } from '../../src/models/core/holdout/conformal.ts';

const { uniform } = createPrng(147);

const bound = (percent: number, errors: number[], { weights, groups } = {}) =>
  runToCompletion(
    boundErrors(
      {
        errors: Float64Array.from(errors),
        weights: weights && Float64Array.from(weights),
        groups: groups && Int32Array.from(groups),
      },
      percent,
    ),
  );

/** The share of a uniform distribution on ±`size` between the bounds. */
const cover = ({ low, high }, size = 1) => (Math.min(high, size) - Math.max(low, -size)) / 2 / size;
const drawError = () => 2 * uniform() - 1;

/** Compares the mean of 400 coverages with a range, within three standard errors. */
function assertCoverage(draw: () => number, min: number, max: number) {
  const found = upTo(400).map(draw);
  const mean = sumBy(found) / found.length;
  const margin = (3 * Math.sqrt(sumBy(found, (x) => (x - mean) ** 2))) / found.length;
  assert.ok(mean >= min - margin && mean <= max + margin, `${mean} for ${min}`);
}

for (const [percent, rows] of [
  [50, 3],
  [50, 50],
  [90, 9],
  [90, 25],
  [90, 109],
  [99, 99],
  [99.9, 999],
]) {
  test(`conformal: covers the level, and at most one rank more (${percent}%, ${rows} rows)`, () => {
    const draw = () => cover(bound(percent, upTo(rows).map(drawError)));
    assertCoverage(draw, percent / 100, percent / 100 + 1 / (rows + 1));
  });
}

test('conformal: takes the ranks of split conformal prediction, in any unit of the weights', () => {
  const errors = upTo(199).map((i) => i - 49);
  for (const weights of [undefined, errors.map(() => 0.1), errors.map(() => 1000)]) {
    assert.equal(bound(90, errors, { weights }), { low: -40, high: 140 });
    assert.equal(bound(99, errors, { weights }), { low: -148, high: 148 });
  }
});

test('conformal: covers the weight of rows that are heavy and noisy', () => {
  const draw = () => {
    const weights = upTo(100).map(() => (uniform() < 0.2 ? 8 : 1));
    const errors = weights.map((weight) => weight * drawError());
    const bounds = bound(90, errors, { weights });
    return (2 * cover(bounds, 8) + cover(bounds)) / 3;
  };
  assertCoverage(draw, 0.9, 0.95);
});

test('conformal: counts a group as one row if its errors are alike, and as many if not', () => {
  const groups = upTo(200).map((row) => Math.floor(row / 20));
  const drawAlike = () => upTo(10).flatMap(() => new Array(20).fill(drawError()));
  assertCoverage(() => cover(bound(90, drawAlike(), { groups })), 0.9, 0.92);
  assert.throws(() => bound(95, drawAlike(), { groups }), /200 count as 10/);
  assertCoverage(() => cover(bound(95, groups.map(drawError), { groups })), 0.95, 0.97);
});

test('conformal: refuses a level that needs more rows, and names the highest one', () => {
  const errors = upTo(98).map(drawError);
  assert.throws(() => bound(99, errors), /needs 99 independent rows, got 98: .* 98\.9$/);
  bound(98.9, errors);
  const weights = errors.map((_, row) => (row < 3 ? 1000 : 1));
  assert.throws(() => bound(90, errors, { weights }), /98 count as 3/);
});

test.run();
