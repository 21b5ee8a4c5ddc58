// Intervals around scores hold the true score about as often as they say: in 95 of 100 samples of rows.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { isLikeGuess, marginOfMean, marginOfShare } from '../../../src/models/metrics/margins.ts';
import { judgeNumbers } from '../../../src/models/metrics/numbers.ts';
import { headline } from '../../../src/models/metrics/words.ts';
import { prngOf } from '../../helpers/lab.ts';
import { judgeClasses } from '../../helpers/judge-classes.ts';

const draws = 2000;

/** The share of draws for which something is true. */
const shareOf = (isTrue: () => boolean) =>
  Array.from({ length: draws }, isTrue).filter(Boolean).length / draws;

test('margins: the true accuracy lies within them, also where hardly any row is wrong', () => {
  const { uniform } = prngOf(1);
  for (const [accuracy, rows] of [
    [0.825, 240],
    [0.5, 20],
    [0.99, 100],
    [0.7, 1000],
  ] as const) {
    const held = shareOf(() => {
      const right = Array.from({ length: rows }, uniform).filter((x) => x < accuracy).length;
      return Math.abs(right / rows - accuracy) <= marginOfShare(right, rows);
    });
    assert.ok(held > 0.93, `${accuracy} of ${rows} rows: ${held}`);
    assert.ok(held < 0.99 || accuracy > 0.9, `${accuracy} of ${rows} rows: ${held}, too wide`);
  }
});

test('margins: the true mean error lies within them', () => {
  const { uniform } = prngOf(2);
  const held = shareOf(() => {
    // Their mean is 1.
    const errors = Array.from({ length: 100 }, () => -Math.log(uniform() + 1e-12));
    const mean = (power: number) => errors.reduce((sum, x) => sum + x ** power, 0) / errors.length;
    return Math.abs(mean(1) - 1) <= marginOfMean(mean(1), mean(2), errors.length);
  });
  assert.ok(held > 0.91 && held < 0.97, String(held));
  const { margin } = judgeNumbers([0, 0, 0, 0], [1, -3, 1, 3])!;
  assert.ok(Math.abs(margin! - 1.96 * Math.sqrt(1 / 3)) < 1e-12, String(margin));
});

test('margins: few rows do not show whether 82.5 % is more than 82.1 %', () => {
  const classes = ['no', 'yes'];
  const judged = (times: number) => {
    const counts = [
      [197 * times, 0],
      [42 * times, times],
    ];
    const pairs = counts.flatMap((row, truth) =>
      row.flatMap((rows, best) => Array.from({ length: rows }, () => [truth, best] as const)),
    );
    return judgeClasses({
      classes,
      truth: Int32Array.from(pairs, ([truth]) => truth),
      best: Int32Array.from(pairs, ([, best]) => best),
    })!;
  };
  const [few, many] = [judged(1), judged(10)];
  assert.equal(headline(few, 'held back'), [
    'Right for 82.5 % (± 5.3 %) of 240 rows held back',
    'always saying "no": 82.1 %',
  ]);
  assert.equal([few, many].map(isLikeGuess), [true, false]);
});

test.run();
