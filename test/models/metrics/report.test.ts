// Reports of predictions hold the numbers of scikit-learn 1.2.1, computed once on the same predictions.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { runToCompletion } from '../../../src/base/steps.ts';
import { createLabelledRows } from '../../../src/models/metrics/labelled-rows.ts';
import { evaluateNumbers } from '../../../src/models/metrics/numbers.ts';
import { rankInSteps } from '../../../src/models/metrics/ranking.ts';
import { extractMetrics } from '../../../src/models/metrics/report.ts';
import { formatHeadline, describeCoverage } from '../../../src/models/metrics/format.ts';
import { chooseThreshold } from '../../../src/models/metrics/operating-point.ts';
import { applyThreshold } from '../../../src/models/metrics/positive-class.ts';
import { createEvaluator } from '../../../src/models/core/evaluate/evaluator.ts';
import { createTestPrng } from '../../helpers/lab.ts';
import { evaluateAllClasses } from '../../helpers/evaluate-classes.ts';

/** Probabilities are f32: 7 digits. */
const near = (value: number | null | undefined, wanted: number, what: string) =>
  assert.ok(Math.abs((value ?? NaN) - wanted) < 1e-6, `${what}: ${value}, not ${wanted}`);

const two = {
  truth: '0010001110100100101010010011000000010001',
  second: [
    [34, 38, 56, 28, 37, 62, 75, 57, 57, 37, 52, 22, 41, 45, 39, 32, 82, 55, 81, 51],
    [62, 50, 30, 74, 30, 37, 44, 55, 68, 24, 51, 49, 53, 39, 46, 44, 14, 22, 19, 46],
  ].flat(),
};
const second = two.second.map((percent) => percent / 100);
const ofTwo = {
  classes: ['no', 'yes'],
  truth: Int32Array.from(two.truth, Number),
  best: Int32Array.from(second, (p) => (p >= 0.5 ? 1 : 0)),
  probabilities: Float32Array.from(second.flatMap((p) => [1 - p, p])),
};

const evaluateRanking = (positives: Float64Array, negatives: Float64Array) =>
  runToCompletion(rankInSteps({ scores: positives }, { scores: negatives }));

test('report: the baseline for dates is a date', () => {
  const report = evaluateNumbers([18628, 18630, 18632], [18629, 18630, 18631], { dated: true });
  assert.match(
    formatHeadline(report!).join('; '),
    /^MAE 0.667.* days on .*always predict 2021-01-03/,
  );
});

test('report: warns if interval coverage is far too low', () => {
  const truth = Array.from({ length: 100 }, (_, i) => i);
  const textFor = (inside: number) => {
    const ends = { percent: 90, low: truth.map(() => 0), high: truth.map(() => inside - 1) };
    return describeCoverage(evaluateNumbers(truth, truth, { ends })!) ?? '';
  };
  assert.match(textFor(72), 'Coverage is too low');
  assert.not.match(textFor(85), 'too low');
});

test('report: interval coverage counts the targets inside their intervals', () => {
  const ends = { percent: 50, low: [0, 2, 3, 9], high: [1, 4, 3.5, 10] };
  const report = evaluateNumbers([1, 5, 3.2, NaN], [0.5, 3, 3.2, 9.5], { ends });
  assert.equal(report?.interval, { percent: 50, covered: 2, meanWidth: 3.5 / 3 });
  const said = '50% prediction intervals: coverage 66.7%, mean width 1.17.';
  assert.is(report && describeCoverage(report), said);
});

test('report: binary metrics match scikit-learn', () => {
  const report = evaluateAllClasses(ofTwo)!;
  near(report.accuracy, 0.725, 'accuracy');
  near(report.auc, 0.864010989010989, 'auc');
  near(report.averagePrecision, 0.77663906142167, 'average precision');
  near(report.logLoss, 0.5268760373790504, 'log loss');
  near(report.brier, 0.173165, 'Brier');
  near(report.balancedAccuracy, 0.7225274725274725, 'balanced accuracy');
  near(report.macroF1, 0.7103357472021066, 'macro F1');
  const yes = report.classes[1]!;
  near(yes.precision, 0.5882352941176471, 'precision');
  near(yes.recall, 0.7142857142857143, 'recall');
  near(yes.f1, 0.6451612903225806, 'F1');
  assert.equal(report.confusionMatrix, [
    [19, 7],
    [4, 10],
  ]);
  assert.equal(report.baseline, { label: 'no', accuracy: 26 / 40 });
  assert.equal(report.misclassifications, [
    { actual: 0, predicted: 1, rows: 7 },
    { actual: 1, predicted: 0, rows: 4 },
  ]);
});

const three = {
  truth: '220212011000001000020012201012',
  shares: [
    ['12,10,78 38,09,53 70,11,19 12,39,49 27,44,29 07,02,91 62,18,20 10,58,32 07,76,17 65,28,07'],
    ['58,09,33 58,36,06 51,33,16 45,26,29 46,37,17 53,42,05 46,25,29 40,37,23 50,26,24 39,06,55'],
    ['70,08,22 58,11,31 01,80,19 29,26,45 12,23,65 54,31,15 26,45,29 46,31,23 35,63,02 11,18,71'],
  ],
};

test('report: one-vs-rest metrics for three classes match scikit-learn', () => {
  const shares = three.shares
    .join(' ')
    .split(/[ ,]/)
    .map((percent) => Number(percent) / 100);
  const best = Int32Array.from({ length: 30 }, (_, row) => {
    const own = shares.slice(3 * row, 3 * row + 3);
    return own.indexOf(Math.max(...own));
  });
  const report = evaluateAllClasses({
    classes: ['a', 'b', 'c'],
    truth: Int32Array.from(three.truth, Number),
    best,
    probabilities: Float32Array.from(shares),
  })!;
  near(report.accuracy, 0.9666666666666667, 'accuracy');
  near(report.auc, 0.9903795721187025, 'auc');
  near(report.averagePrecision, 0.9796693121693121, 'average precision');
  near(report.logLoss, 0.5706821319597606, 'log loss');
  near(report.brier, 0.30837333333333333, 'Brier');
  near(report.macroF1, 0.9636062861869313, 'macro F1');
  near(report.balancedAccuracy, 0.9523809523809524, 'balanced accuracy');
  assert.equal(report.confusionMatrix, [
    [15, 0, 0],
    [1, 6, 0],
    [0, 0, 8],
  ]);
});

test('report: unseen labels count as errors, and are excluded from the log loss', () => {
  const truth = Int32Array.from([1, 0, -1, -1]);
  const best = Int32Array.from([1, 0, 0, 1]);
  const probabilities = Float32Array.from([0.25, 0.75, 0.75, 0.25, 0.5, 0.5, 0.5, 0.5]);
  const report = evaluateAllClasses({ classes: ['no', 'yes'], truth, best, probabilities })!;
  assert.equal([report.accuracy, report.unknownClassRows, report.rows], [0.5, 2, 4]);
  near(report.logLoss, -Math.log(0.75), 'log loss');
  assert.is(evaluateAllClasses({ classes: ['no'], truth: new Int32Array(0), best }), undefined);
});

test('report: batched predictions give the same metrics as a single batch', () => {
  const { uniform, below } = createTestPrng(3);
  const rows = 300;
  const truth = Int32Array.from({ length: rows }, () => below(4) - 1);
  const best = Int32Array.from({ length: rows }, () => below(3));
  const probabilities = Float32Array.from({ length: 3 * rows }, uniform);
  const numbers = Float32Array.from({ length: rows }, uniform);
  const values = Float64Array.from({ length: rows }, uniform);
  const [all, own, others] = [
    createEvaluator(truth),
    createEvaluator(truth),
    createEvaluator(numbers),
  ];
  all.add({ kind: 'classes', classes: ['a', 'b', 'c'], best, probabilities }, 0);
  for (const [from, to] of [
    [0, 7],
    [7, 200],
    [200, rows],
  ] as const) {
    const some = {
      best: best.slice(from, to),
      probabilities: probabilities.slice(3 * from, 3 * to),
    };
    own.add({ kind: 'classes', classes: ['a', 'b', 'c'], ...some }, from);
    others.add({ kind: 'numbers', values: values.slice(from, to) }, from);
  }
  assert.equal(runToCompletion(own.end())!.withCurves(), runToCompletion(all.end())!.withCurves());
  assert.equal(runToCompletion(others.end())!.report, evaluateNumbers(numbers, values));
});

test('report: the median and deciles are exact with ties and negative values', () => {
  const { uniform, below } = createTestPrng(8);
  for (const rows of [1, 2, 3, 9, 10, 11, 250, 999]) {
    const spread = 10 ** (below(8) - 4);
    const truth = Array.from({ length: rows }, () => (below(40) - 20) * spread);
    const said = truth.map((value) => value + (uniform() - 0.5) * spread);
    const { medianAbsoluteError, deciles } = evaluateNumbers(truth, said)!;
    const ascending = (values: readonly number[]) => values.toSorted((a, b) => a - b);
    const sizes = ascending(truth.map((value, i) => Math.abs(said[i]! - value)));
    const middle = (sizes[(rows - 1) >> 1]! + sizes[rows >> 1]!) / 2;
    assert.is(medianAbsoluteError, middle, `${rows} rows`);
    const sorted = ascending(truth);
    let first = 0;
    for (const { from, to, rows: own } of deciles) {
      assert.equal([from, to], [sorted[first], sorted[first + own - 1]], `${rows} rows`);
      first += own;
      assert.is.not(sorted[first], to);
    }
    assert.is(first, rows);
  }
});

test('report: order statistics are exact for 1.5 million values with many ties', () => {
  const { uniform, below } = createTestPrng(9);
  const rows = 1_500_000;
  const kinds = [
    () => below(3) - 1,
    () => 1 + uniform() / 2 ** 40,
    () => -1e-300 * uniform(),
    () => (below(5) === 0 ? uniform() - 0.5 : 7),
  ];
  for (const draw of kinds) {
    const values = Float64Array.from({ length: rows }, draw);
    const wanted = values.toSorted();
    const places = [0, 1, 149_999, 750_000, 750_001, rows - 1];
    const found = runToCompletion(
      runToCompletion(createLabelledRows(values, undefined)).sortedAt(
        (row) => values[row]!,
        places,
      ),
    );
    assert.equal(
      found,
      places.map((place) => wanted[place]),
    );
  }
});

test('report: computes regression metrics and errors by decile', () => {
  const truth = [
    [37.7, 23, 27.1, 52.8, 58, 43.7, 47.3, 57.7, 46.5, 56.9, 40.8, 43.1, 39.9],
    [47.8, 49.8, 51.4, 52.3, 50.6, 46, 31.9, 63.2, 45.3, 63.5, 67.4, 51.6],
  ].flat();
  const said = [
    [37.4, 21.5, 26.3, 59.2, 55.8, 39, 49, 54.7, 51.9, 59.6, 43.3, 48.3, 42.6],
    [53.4, 54.8, 53.6, 49.7, 54, 39, 31.9, 59.4, 47.3, 67, 67.8, 47.4],
  ].flat();
  // A row without a number is left out.
  const report = evaluateNumbers([...truth, NaN], [...said, 7])!;
  near(report.rmse, 3.6704223190254286, 'rmse');
  near(report.meanAbsoluteError, 3.152, 'mean absolute error');
  near(report.medianAbsoluteError, 2.7, 'median absolute error');
  near(report.r2, 0.8795958768594715, 'r2');
  assert.is(report.rows, 25);
  const rows = report.deciles.map((decile) => decile.rows);
  assert.is(
    rows.reduce((sum, count) => sum + count, 0),
    25,
  );
  assert.is(report.deciles.length, 10);
  const ends = report.deciles.map(({ from, to }) => [from, to]);
  assert.equal(
    ends.flat(),
    [...ends.flat()].sort((a, b) => a - b),
  );
  assert.is(report.deciles.at(-1)!.to, 67.4);
  const flat = evaluateNumbers([5, 5, 5], [5, 6, 4])!;
  assert.equal([flat.r2, flat.deciles.length, 'r2' in extractMetrics(flat)], [null, 1, false]);
});

test('ranking: ties count half', () => {
  const areas = [
    [[1, 2], [0, 0.5], 1],
    [[1, 2], [1, 2], 0.5],
    [[0], [1, 2], 0],
    [[1, 3], [1, 2], 5 / 8],
  ] as const;
  for (const [ones, zeros, area] of areas) {
    assert.is(evaluateRanking(Float64Array.from(ones), Float64Array.from(zeros))?.auc, area);
  }
  assert.is(evaluateRanking(new Float64Array(0), new Float64Array(1)), undefined);
  assert.is(evaluateRanking(Float64Array.of(NaN), new Float64Array(1)), undefined);
});

test('binary metrics refer to the requested positive class', () => {
  const of = (wanted: number) => evaluateAllClasses({ ...ofTwo, positiveIndex: wanted })!;
  for (const wanted of [0, 1]) {
    const { averagePrecision, classes, positiveClass: named } = of(wanted);
    assert.is(named, ofTwo.classes[wanted]);
    assert.is(averagePrecision, classes[wanted]!.averagePrecision);
  }
  assert.ok(of(0).averagePrecision !== of(1).averagePrecision);
  const turned = { ...ofTwo, classes: ['ja', 'nein'] };
  assert.is(evaluateAllClasses(turned)!.positiveClass, 'ja');
});

test('operating point: the selected threshold minimizes the cost', () => {
  const cost = (
    threshold: number,
    { missed, falseAlarm }: { missed: number; falseAlarm: number },
  ) => {
    const best = applyThreshold(ofTwo.classes, ofTwo.probabilities, { label: 'yes', threshold });
    return best.reduce((sum, said, row) => {
      if (said === ofTwo.truth[row]) return sum;
      return sum + (said === 1 ? falseAlarm : missed);
    }, 0);
  };
  for (const costs of [
    { missed: 10, falseAlarm: 1 },
    { missed: 1, falseAlarm: 1 },
    { missed: 1, falseAlarm: 7 },
    { missed: 0, falseAlarm: 1 },
  ]) {
    const { threshold } = runToCompletion(chooseThreshold(ofTwo, { costs }));
    const least = Math.min(...Array.from({ length: 101 }, (_, i) => cost(i / 100 + 0.005, costs)));
    assert.is(cost(threshold, costs), least, JSON.stringify({ costs, threshold }));
  }
  const other = runToCompletion(chooseThreshold(ofTwo, { label: 'no', threshold: 0.9 }));
  assert.equal(other, { label: 'no', threshold: 0.9 });
  const many = { ...ofTwo, classes: ['a', 'b', 'c'] };
  assert.throws(
    () => runToCompletion(chooseThreshold(many, { threshold: 0.2 })),
    /are for binary classification/,
  );
});

test.run();
