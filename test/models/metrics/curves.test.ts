// Evaluation curves are downsampled for display, and their areas match the report.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import type { Point } from '../../../src/base/chart/frame.ts';
import type { PredictedRows } from '../../../src/models/metrics/classes.ts';
import { computeClassCurves, computeNumberCurves } from '../../../src/models/metrics/curves.ts';
import { evaluateNumbers } from '../../../src/models/metrics/numbers.ts';
import { renderEvaluationPage } from '../../../src/models/metrics/page/html.ts';
import { evaluateAllClasses } from '../../helpers/evaluate-classes.ts';

/** Rows of `K` classes; scores are sure of some, wrong of some, and many are equal. */
function drawScoredRows(rows: number, K: number, seed: number): PredictedRows {
  const prng = createPrng(seed);
  const truth = Int32Array.from({ length: rows }, () => Math.floor(prng.uniform() ** 2 * K));
  const probabilities = new Float32Array(rows * K);
  const best = new Int32Array(rows);
  truth.forEach((label, row) => {
    const parts = Array.from({ length: K }, (_, k) => {
      return Math.ceil(20 * prng.uniform()) + (k === label ? 8 : 0);
    });
    const sum = parts.reduce((all, part) => all + part, 0);
    parts.forEach((part, k) => (probabilities[row * K + k] = part / sum));
    best[row] = parts.indexOf(Math.max(...parts));
  });
  const classes = Array.from({ length: K }, (_, k) => `class ${k}`);
  return { classes, truth, best, probabilities };
}

/** Below straight lines from point to point. */
const below = (points: readonly Point[]) =>
  points
    .slice(1)
    .reduce((sum, [x, y], i) => sum + ((x - points[i]![0]) * (y + points[i]![1])) / 2, 0);

/** Below a flight of stairs. */
const stairs = (points: readonly Point[]) =>
  points.reduce((sum, [x, y], i) => sum + (x - (points[i - 1]?.[0] ?? 0)) * y, 0);

// Between points that are kept x and y grow by 4/200 together: a curve is off by a quarter of that.
for (const [rows, K, off] of [
  [60, 2, 1e-9],
  [20_000, 2, 0.005],
  [20_000, 3, 0.005],
] as const) {
  test(`curves: areas match the report (${rows} rows, ${K} classes)`, () => {
    const judged = drawScoredRows(rows, K, 7);
    const report = evaluateAllClasses(judged)!;
    const curves = computeClassCurves(judged, report);
    assert.is(curves.length, K);
    for (const { label, roc, precision, calibration } of curves) {
      const one = report.classes.find((own) => own.label === label)!;
      assert.ok(Math.abs(below(roc) - one.auc!) < off, `${label}: ${below(roc)}, not ${one.auc}`);
      assert.ok(Math.abs(stairs(precision) - one.averagePrecision!) < 1e-9, label);
      assert.ok(roc.length <= 202 && precision.length <= 101, `${roc.length} points`);
      assert.equal([roc[0], roc.at(-1), precision.at(-1)![0]], [[0, 0], [1, 1], 1]);
      const binned = calibration!.reduce((sum, bin) => sum + bin.observed * bin.rows, 0);
      assert.is(Math.round(binned), one.support, 'every row is in a bin');
    }
  });
}

test('curves: are omitted for empty classes and for models without scores', () => {
  const judged = { ...drawScoredRows(50, 2, 1), classes: ['a', 'b'] };
  const { classes, truth, best } = judged;
  assert.equal(
    computeClassCurves({ classes, truth }, evaluateAllClasses({ classes, truth, best })!),
    [],
  );
  const alone = { ...judged, truth: truth.map(() => 0) };
  assert.equal(computeClassCurves(alone, evaluateAllClasses(alone)!), []);
});

const truth = Float64Array.from({ length: 1000 }, (_, i) => (i * 37) % 1000);
const predicted = truth.map((value, i) => value + (i % 11) - 5);

test('curves: regression errors are grouped by decile', () => {
  const report = evaluateNumbers(truth, predicted)!;
  const { points, errors } = computeNumberCurves(truth, predicted, report);
  assert.is(points.length, 200);
  assert.ok(points.every(([x, y]) => Math.abs(x - y) <= 5));
  assert.ok(points.every(([x], i) => i === 0 || x > points[i - 1]![0]));
  assert.is(errors.length, 10);
  for (const { low, median, high } of errors) assert.equal([low, median, high], [-4, 0, 4]);
});

test('the evaluation page leads with the result, plots the positive class, and escapes labels', () => {
  const judged = { ...drawScoredRows(400, 2, 3), classes: ['no', '<b>yes'] };
  const report = evaluateAllClasses(judged)!;
  const curves = computeClassCurves(judged, report);
  const page = renderEvaluationPage({
    description: 'm on <i>.csv',
    command: 'perpetuum x',
    report,
    curves,
  });
  const [, title] = /<h1>(.*?)<\/h1>/.exec(page)!;
  assert.match(title!, /^Accuracy \d\d\.\d% ±\u00a0\d\.\d on 400 rows$/);
  assert.match(page, /baseline [\d.]+% \(always predict &quot;no&quot;\)/);
  assert.not.match(page, /<b>|<i>|https?:\/\/(?!www\.w3\.org)/);
  assert.match(page, /<option value="1" selected>&lt;b&gt;yes</);
  assert.match(page, /id="class-0" hidden>/);
  assert.match(page, /<footer class="made"><code><span>perpetuum<\/span> <span>x<\/span><\/code>/);
  const numbers = evaluateNumbers(truth, predicted)!;
  const own = { report: numbers, curves: computeNumberCurves(truth, predicted, numbers) };
  const other = renderEvaluationPage({ description: 'm', ...own });
  assert.match(other, /<h1>MAE 2\.73 ±\u00a00\.\d+ on 1,000 rows<\/h1>/);
  assert.not.match(other + page, /NaN|undefined/);
});

test.run();
