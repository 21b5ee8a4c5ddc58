// The 95% confidence intervals of metrics reach their nominal coverage.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  isNoBetterThanBaseline,
  meanMargin,
  proportionMargin,
} from '../../../src/models/metrics/margins.ts';
import { upTo } from '../../../src/base/lists.ts';
import { runToCompletion } from '../../../src/base/steps.ts';
import { createEvaluator } from '../../../src/models/core/evaluate/evaluator.ts';
import { evaluateNumbers } from '../../../src/models/metrics/numbers.ts';
import { formatHeadline } from '../../../src/models/metrics/format.ts';
import { createTestPrng } from '../../helpers/lab.ts';
import { evaluateAllClasses } from '../../helpers/evaluate-classes.ts';

const draws = 2000;

/** The share of draws for which something is true. */
const measureShare = (isTrue: () => boolean) =>
  Array.from({ length: draws }, isTrue).filter(Boolean).length / draws;

test('confidence intervals cover the true accuracy, even near 100%', () => {
  const { uniform } = createTestPrng(1);
  for (const [accuracy, rows] of [
    [0.825, 240],
    [0.5, 20],
    [0.99, 100],
    [0.7, 1000],
  ] as const) {
    const held = measureShare(() => {
      const right = Array.from({ length: rows }, uniform).filter((x) => x < accuracy).length;
      return Math.abs(right / rows - accuracy) <= proportionMargin(right / rows, rows);
    });
    assert.ok(held > 0.93, `${accuracy} of ${rows} rows: ${held}`);
    assert.ok(held < 0.99 || accuracy > 0.9, `${accuracy} of ${rows} rows: ${held}, too wide`);
  }
});

test('confidence intervals cover the true score of rows in groups, however alike a group is', () => {
  const { uniform, below } = createTestPrng(3);
  const draw = () => Math.abs(uniform());
  for (const [count, size, alike] of [
    [100, 3, 1],
    [40, 10, 0.6],
    [8, 20, 0.3],
    [40, 10, 0],
  ] as const) {
    const covered = { classes: 0, numbers: 0 };
    for (let run = 0; run < 400; run++) {
      const sizes = upTo(count).map(() => size - 2 + below(5));
      const groups = sizes.flatMap((rows, group) => upTo(rows).map(() => group));
      const shared = sizes.map(draw);
      const values = Float64Array.from(groups, (group) =>
        draw() < alike ? shared[group]! : draw(),
      );
      const best = Int32Array.from(values, (value) => Number(value < 0.7));
      for (const [predictions, truth] of [
        [{ kind: 'classes', classes: ['a', 'b'], best }, best.map(() => 1)],
        [{ kind: 'numbers', values }, values.map(() => 0)],
      ] as const) {
        const { add, end } = createEvaluator(truth, { groups });
        add(predictions, 0);
        const { report } = runToCompletion(end())!;
        const error =
          report.kind === 'classes' ? report.accuracy - 0.7 : report.meanAbsoluteError - 0.5;
        covered[report.kind] += Number(Math.abs(error) <= report.margin!) / 400;
      }
    }
    // Three standard errors of the simulation are 0.033.
    for (const share of Object.values(covered))
      assert.ok(share > 0.917 && share < 0.995, `${count} groups, ${alike} alike: ${share}`);
  }
});

test('copies do not make a small gain over the baseline significant', () => {
  const truth = Int32Array.from(upTo(1000), (row) => row % 2);
  const best = truth.map((label, row) => (row % 100 < 55 ? label : 1 - label));
  const judge = (groups?: number[]) => {
    const { add, end } = createEvaluator(truth, { groups });
    add({ kind: 'classes', classes: ['a', 'b'], best }, 0);
    return isNoBetterThanBaseline(runToCompletion(end())!.report);
  };
  assert.equal([judge(), judge(upTo(1000).map((row) => row % 100))], [false, true]);
});

test('confidence intervals cover the true mean error', () => {
  const { uniform } = createTestPrng(2);
  const held = measureShare(() => {
    // Their mean is 1.
    const errors = Array.from({ length: 100 }, () => -Math.log(uniform() + 1e-12));
    const mean = (power: number) => errors.reduce((sum, x) => sum + x ** power, 0) / errors.length;
    return Math.abs(mean(1) - 1) <= meanMargin(mean(1), mean(2), errors.length);
  });
  assert.ok(held > 0.91 && held < 0.97, String(held));
  const { margin } = evaluateNumbers([0, 0, 0, 0], [1, -3, 1, 3])!;
  assert.ok(Math.abs(margin! - 1.96 * Math.sqrt(1 / 3)) < 1e-12, String(margin));
});

test('82.5% beats a baseline of 82.1% significantly only with enough rows', () => {
  const classes = ['no', 'yes'];
  const evaluateScaled = (times: number) => {
    const counts = [
      [197 * times, 0],
      [42 * times, times],
    ];
    const pairs = counts.flatMap((row, truth) =>
      row.flatMap((rows, best) => Array.from({ length: rows }, () => [truth, best] as const)),
    );
    return evaluateAllClasses({
      classes,
      truth: Int32Array.from(pairs, ([truth]) => truth),
      best: Int32Array.from(pairs, ([, best]) => best),
    })!;
  };
  const [few, many] = [evaluateScaled(1), evaluateScaled(10)];
  assert.equal(formatHeadline(few, 'of the test set'), [
    'Accuracy 82.5% ± 5.3 on 240 rows of the test set',
    'baseline 82.1% (always predict "no")',
  ]);
  assert.equal([few, many].map(isNoBetterThanBaseline), [true, false]);
});

test.run();
