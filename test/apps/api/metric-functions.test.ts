// The exported metric functions against stored values of scikit-learn (testdata/scikit-learn/metrics.py) and
// values from their formulas, and the train/test split.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import * as library from '../../../src/index.ts';
import { packageFolder } from '../../helpers/command.ts';

const { trainTestSplit } = library;
const isNear = (actual: number, expected: number, tolerance = 1e-12) =>
  assert.ok(Math.abs(actual - expected) < tolerance, `${actual}, not ${expected}`);

type StoredCall = readonly [name: 'f1Score', options: object, value: number | number[][] | null];

/** scikit-learn's positive class is 1, or for a single probability the greater label. Unless a label means yes, ours is the rarer. */
function nameDefaultPositive(
  name: string,
  actual: unknown[],
  predicted: unknown[],
  options: object,
) {
  const {
    average = 'binary',
    labels = actual,
    posLabel,
    positive,
  } = options as Record<string, never>;
  const isOfRate = /^(f1|precision|recall|averagePrecision)Score$/.test(name);
  const all = [
    ...new Set([
      ...actual,
      ...labels,
      ...(isOfRate && !name.startsWith('average') ? predicted : []),
    ]),
  ];
  const lacksYes =
    all.length <= 2 && all.some((label) => [2, 'bad', 'nein'].includes(label as never));
  if (!lacksYes || (posLabel ?? positive) !== undefined) return {};
  if (isOfRate) return average === 'binary' ? { positive: 1 } : {};
  const isOfProbability =
    /^(rocAucScore|logLoss|brierScore)$/.test(name) && typeof predicted[0] === 'number';
  const greater = all.reduce((a, b) => ((a as number) > (b as number) ? a : b));
  return isOfProbability ? { positive: greater } : {};
}

test('metrics: equal those of scikit-learn, for any labels, class counts and weights', () => {
  const text = readFileSync(
    join(packageFolder, 'test/testdata/scikit-learn/metrics.jsonl'),
    'utf8',
  );
  const differences = text
    .trim()
    .split('\n')
    .flatMap((line) => {
      const [actual, predicted, sampleWeight, calls] = JSON.parse(line) as [
        number[],
        number[],
        number[] | null,
        StoredCall[],
      ];
      return calls.flatMap(([name, options, expected]) => {
        const value = library[name](actual, predicted, {
          ...nameDefaultPositive(name, actual, predicted, options),
          ...options,
          ...(sampleWeight && { sampleWeight }),
        });
        const isEqual =
          typeof expected === 'number'
            ? Math.abs(value - expected) < 1e-11
            : JSON.stringify(value) === JSON.stringify(expected);
        return isEqual
          ? []
          : JSON.stringify({ name, options, actual, predicted, sampleWeight, value, expected });
      });
    });
  assert.equal(differences, []);
});

test('metrics: columns follow the sorted labels, and numbers as text their values', () => {
  const columns = [
    [0.9, 0.1],
    [0.1, 0.9],
  ];
  isNear(library.logLoss(['a', 'b'], columns, { labels: ['b', 'a'] }), -Math.log(0.9));
  isNear(library.logLoss(['a', 'b'], columns, { classes: ['b', 'a'] }), -Math.log(0.1));
  isNear(library.logLoss(['2', '10'], columns), -Math.log(0.9));
});

test('metrics: NA is a class among names, whatever is predicted', () => {
  isNear(library.accuracyScore(['NA', 'NA', 'EU'], ['NA', 'EU', 'EU']), 2 / 3);
  isNear(library.accuracyScore(['NA', 'NA', 'EU'], ['EU', 'EU', 'EU']), 1 / 3);
});

test('split: takes the options of scikit-learn', () => {
  const rows = Array.from({ length: 30 }, (_, id) => ({ id }));
  assert.equal(trainTestSplit(rows, { shuffle: false, testSize: 0.1 }).test, rows.slice(27));
  assert.equal(
    trainTestSplit(rows, { trainSize: 0.7, randomState: 4 }),
    trainTestSplit(rows, { testSize: 0.3, randomState: 4 }),
  );
  assert.equal(trainTestSplit(rows, { time: 'id', gap: 4 }), {
    train: rows.slice(0, 20),
    test: rows.slice(24),
  });
});

test('metrics: classification metrics have the expected values', () => {
  const actual = ['yes', 'yes', 'yes', 'no', 'no', null];
  const predicted = ['yes', 'no', 'no', 'no', 'no', 'yes'];
  assert.equal(library.confusionMatrix(actual, predicted), [
    [2, 0],
    [2, 1],
  ]);
  assert.is(library.classificationReport(actual, predicted).rows, 5);
  isNear(library.accuracyScore(actual, predicted), 3 / 5);
  isNear(library.balancedAccuracyScore(actual, predicted), 2 / 3);
  isNear(library.precisionScore(actual, predicted), 1);
  isNear(library.precisionScore(actual, predicted, { positive: 'no' }), 1 / 2);
  isNear(library.recallScore(actual, predicted), 1 / 3);
  isNear(library.f1Score(actual, predicted), 1 / 2);
  isNear(library.f1Score(actual, predicted, { average: 'weighted' }), (3 / 2 + 4 / 3) / 5);
  isNear(library.recallScore([0, 1, 2, 2], [0, 2, 2, 1]), (1 + 0 + 1 / 2) / 3);
  assert.throws(() => library.accuracyScore([1, 0], [1]), /must be 2 predictions/);
});

test('metrics: ranking and probability metrics have the expected values', () => {
  const [actual, p] = [
    [0, 0, 1, 1],
    [0.1, 0.4, 0.35, 0.8],
  ];
  const columns = p.map((one) => [one, 1 - one]);
  isNear(library.rocAucScore(actual, p), 3 / 4);
  isNear(
    library.rocAucScore(
      actual,
      p.map((one) => 1e9 + one),
    ),
    3 / 4,
  );
  isNear(library.rocAucScore(actual, columns, { classes: [1, 0] }), 3 / 4);
  isNear(library.averagePrecisionScore(actual, p), (1 + 2 / 3) / 2);
  isNear(library.logLoss(actual, p), -Math.log(0.9 * 0.6 * 0.35 * 0.8) / 4, 1e-6);
  isNear(library.brierScore(actual, p), (0.01 + 0.16 + 0.4225 + 0.04) / 4, 1e-6);
  assert.throws(() => library.logLoss(actual, [0, 0, 1, 2]), /probability must be from 0 to 1/);
  assert.ok(Number.isNaN(library.rocAucScore([1, 1], [0.1, 0.2], { classes: [0, 1] })));
});

test('metrics: regression metrics have the expected values', () => {
  const [actual, predicted] = [
    [1, 2, 3, 6],
    [1, 3, 5, 1],
  ];
  isNear(library.meanSquaredError(actual, predicted), 30 / 4);
  isNear(library.rootMeanSquaredError(actual, predicted), Math.sqrt(30 / 4));
  isNear(library.meanAbsoluteError(actual, predicted), 2);
  isNear(library.medianAbsoluteError(actual, predicted), 1.5);
  assert.is(library.regressionReport(actual, predicted).baseline.value, 3);
  isNear(library.r2Score(actual, predicted), 1 - 30 / 14);
});

const rows = Array.from({ length: 100 }, (_, id) => {
  return { id, sick: id % 10 === 0, patient: `p${id % 20}`, day: (id * 37) % 100 };
});

test('split: is seeded and stratified, and puts each row in exactly one set', () => {
  const split = (seed: number) => trainTestSplit(rows, { stratify: 'sick', randomState: seed });
  for (const seed of [1, 2, 3, 4]) {
    const { train, test } = split(seed);
    assert.equal([test.length, test.filter(({ sick }) => sick).length], [20, 2]);
    assert.equal(
      [...train, ...test].sort((a, b) => a.id - b.id),
      rows,
    );
  }
  assert.equal(split(1), split(1));
  assert.not.equal(split(1), split(2));
  const y = rows.map(({ sick }) => sick);
  const { XTest, yTest } = trainTestSplit(
    rows.map(({ id }) => [id]),
    y,
    { testSize: 0.5 },
  );
  assert.equal(
    yTest,
    XTest.map(([id]) => y[id!]),
  );
  assert.is(yTest.filter(Boolean).length, 5);
  assert.throws(() => trainTestSplit(rows, { testSize: rows.length }), /between 0 and 1/);
});

test('split: keeps groups together, and tests on the latest rows', () => {
  const { train, test } = trainTestSplit(rows, { groups: 'patient' });
  const known = new Set(train.map(({ patient }) => patient));
  assert.equal([test.length, test.some(({ patient }) => known.has(patient))], [20, false]);
  const later = trainTestSplit(rows, { time: 'day', testSize: 0.1 }).test;
  assert.equal(
    later,
    rows.filter(({ day }) => day >= 90),
  );
});

test.run();
