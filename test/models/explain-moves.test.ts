// Changing a feature as an explanation describes yields the stated prediction, for every model and
// class.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  GradientBoostingClassifier,
  GradientBoostingRegressor,
  close,
  MLPClassifier,
  ElasticNet,
  Lasso,
  LogisticRegression,
  KNeighborsClassifier,
  RandomForestClassifier,
  RandomForestRegressor,
  LinearSVC,
  LinearSVR,
} from '../../src/index.ts';
import type { Explanation } from '../../src/index.ts';
import { createPrng } from '../../src/base/prng.ts';

test.after(close);

type Row = { a: number; b: number; member: boolean; place: string };

const prng = createPrng(11);
const normal = () =>
  Math.sqrt(-2 * Math.log(prng.uniform() + 1e-9)) * Math.cos(6.2832 * prng.uniform());
const round = (x: number) => Math.round(10 * x) / 10;
/** Columns that go together, as those of real tables do. */
const table = Array.from({ length: 200 }, (): Row => {
  const size = normal();
  return {
    a: round(50 + 20 * size),
    b: round(5 + 2 * size + normal()),
    member: prng.uniform() < 0.3,
    place: ['town', 'village', 'woods'][prng.below(3)]!,
  };
});

/** Grows with a, and most of all in town; members have less. */
const computeLevel = ({ a, b, member, place }: Row) =>
  0.06 * (a - 50) +
  0.2 * (b - 5) -
  (member ? 1.5 : 0) +
  (place === 'town' ? 1 : 0) +
  0.8 * normal();
const levels = table.map(computeLevel);
/** Classes from low to high; what moves rows out of the middle has no one direction. */
const labelByLevel = (names: readonly string[], ends: readonly number[]) =>
  table.map((row, i) => ({ ...row, y: names[ends.filter((end) => levels[i]! > end).length]! }));
const labelled = {
  two: labelByLevel(['low', 'high'], [0.8]),
  three: labelByLevel(['low', 'middle', 'top'], [-0.7, 1]),
  four: labelByLevel(['rare', 'less', 'more', 'top'], [-2.2, 0, 1]),
};

const shownAs = (unit: Explanation['unit'], score: number) => {
  if (unit === 'logarithm') return Math.exp(score);
  return unit === 'log odds' ? 1 / (1 + Math.exp(-score)) : score;
};
const mean = (values: readonly number[]) => values.reduce((sum, x) => sum + x, 0) / values.length;
const logOdds = (p: number) => Math.log(p / (1 - p));

/** The value of a cell by the text that an explanation has for it. */
const parseCell = (name: string, at: string) =>
  name === 'member' ? at === 'yes' : name === 'place' ? at : Number(at);

/** Rows after a change such as `10 more` or `town, not woods`, and before it. */
function changed(name: string, change: string): readonly [before: Row[], after: Row[]] {
  const [one = '', other] = change.split(', not ');
  const put = (at: string) => table.map((row) => ({ ...row, [name]: parseCell(name, at) }));
  if (other !== undefined) return [put(other), put(one)];
  const step = Number.parseFloat(change);
  const own = name as 'a' | 'b';
  return [table, table.map((row) => ({ ...row, [own]: row[own] + step }))];
}

type Predicts = (row: Row) => number;

/** Compares the curves, whose first and last point are the farthest apart, with predictions. */
function checkCurves(
  { columns, unit }: Explanation,
  predict: Predicts,
  { most, what }: { readonly most: number; readonly what: string },
) {
  assert.ok(columns.length >= 3, `${what}: ${columns.length} columns`);
  for (const { name, partialDependence } of columns) {
    const ends = [partialDependence[0]!, partialDependence.at(-1)!];
    const found: number[] = [];
    for (const { value } of ends) {
      found.push(mean(table.map((row) => predict({ ...row, [name]: parseCell(name, value) }))));
    }
    const said = ends.map(({ score }) => shownAs(unit, score));
    const text = `${what}, ${name}: says ${said.join(' to ')}, is ${found.join(' to ')}`;
    const [own, real] = [said[1]! - said[0]!, found[1]! - found[0]!];
    assert.ok(Math.abs(own - real) <= most, text);
    if (Math.abs(real) > most / 2) assert.ok(own * real > 0, text);
  }
}

/** Compares effects with predictions: the said odds, applied to each row, lead to about the same chances. */
function checkEffects(
  { columns, unit }: Explanation,
  predict: Predicts,
  { most, what }: { readonly most: number; readonly what: string },
) {
  for (const { name, effect } of columns) {
    if (effect === undefined) continue;
    const [before, after] = changed(name, effect.change).map((rows) => rows.map(predict));
    const told = before!.map((x) => {
      if (unit === 'logarithm') return x * Math.exp(effect.scoreChange);
      return unit === 'log odds'
        ? shownAs(unit, logOdds(x) + effect.scoreChange)
        : x + effect.scoreChange;
    });
    const [own, real] = [mean(told) - mean(before!), mean(after!) - mean(before!)];
    const text = `${what}, ${name}: ${effect.change} adds ${own}, is ${real}`;
    assert.ok(Math.abs(own - real) <= most, text);
    if (Math.abs(real) > most / 2) assert.ok(own * real > 0, text);
  }
}

const options = { threads: 1 };
const classifiers = {
  logistic: () => new LogisticRegression(options),
  mlr: () => new LogisticRegression(options),
  svm: () => new LinearSVC({ ...options, calibrationFolds: 3 }),
  'random-forest': () => new RandomForestClassifier({ ...options, nEstimators: 20 }),
  boosting: () => new GradientBoostingClassifier({ ...options, nEstimators: 20 }),
  neighbours: () => new KNeighborsClassifier({ ...options, nNeighbors: 15 }),
  dnn: () => new MLPClassifier({ ...options, hiddenLayerSizes: '8', maxIter: 20 }),
};
/**
 * How far curves may be off without rows. Those of trees follow the training rows down the branches, where columns that go
 * together change together.
 */
const alone: Readonly<Record<string, number>> = {
  logistic: 0.1,
  mlr: 0.1,
  svm: 0.1,
  'random-forest': 0.2,
  boosting: 0.2,
};

for (const [name, make] of Object.entries(classifiers)) {
  for (const [kind, rows] of Object.entries(labelled)) {
    if (name === 'logistic' && kind !== 'two') continue;
    test(`explain: stated effects match the predictions of ${name} (${kind} classes)`, async () => {
      const model = await make().fit(rows, 'y');
      const sums = { mean: 0, row: 0, start: 0 };
      for (const [k, label] of model.classes.entries()) {
        const predict: Predicts = (own) => model.predictProbaOne(own)[k]!;
        const what = `${name}, ${label}`;
        const byRows = await model.explain(table, { label, row: 7 });
        checkCurves(byRows, predict, { most: 1e-3, what });
        checkEffects(byRows, predict, { most: 0.05, what });
        const { row, unit, baseValue: own } = byRows;
        sums.mean += shownAs(unit, own!);
        sums.row += shownAs(unit, row!.score);
        sums.start += shownAs(unit, row!.baseValue);
        const chance = predict(table[6]!);
        assert.ok(Math.abs(shownAs(unit, row!.score) - chance) < 1e-3, `${what}: row 7`);
        const adds = row!.shapValues.reduce((sum, part) => sum + part.value, row!.baseValue);
        assert.ok(Math.abs(adds - row!.score) < 1e-6, `${what}: its parts add up`);
        const most = alone[name];
        if (most === undefined) continue;
        const byItself = await model.explain(undefined, { label });
        checkCurves(byItself, predict, { most, what: `${what} alone` });
        checkEffects(byItself, predict, { most: 0.05, what: `${what} alone` });
      }
      for (const [what, sum] of Object.entries(sums)) {
        assert.ok(Math.abs(sum - 1) < 1e-3, `the classes have ${sum} in all: ${what}`);
      }
    });
  }
}

const numbers = table.map((row, i) => ({ ...row, y: 100 + 10 * levels[i]! }));
const counts = table.map((row, i) => ({ ...row, y: Math.round(Math.exp(1 + 0.4 * levels[i]!)) }));
const linear = { rows: numbers, most: 0.5, alone: 0.5 };
const trees = { rows: numbers, most: 0.5, alone: 10 };
const regressors = {
  lasso: { make: () => new Lasso(options), ...linear },
  svr: { make: () => new LinearSVR(options), ...linear },
  'random-forest': {
    make: () => new RandomForestRegressor({ ...options, nEstimators: 20 }),
    ...trees,
  },
  boosting: {
    make: () => new GradientBoostingRegressor({ ...options, nEstimators: 20 }),
    ...trees,
  },
  'elastic-net of counts': {
    make: () => new ElasticNet({ ...options, loss: 'poisson', standardize: false }),
    rows: counts,
    most: 0.3,
    alone: 0.3,
  },
  'boosting of counts': {
    make: () => new GradientBoostingRegressor({ ...options, nEstimators: 20, loss: 'poisson' }),
    rows: counts,
    most: 0.3,
    alone: 1,
  },
};

for (const [what, { make, rows, most, alone: loose }] of Object.entries(regressors)) {
  test(`explain: stated effects match the regression predictions of ${what}`, async () => {
    const model = await make().fit(rows, 'y');
    const predict: Predicts = (row) => model.predictOne(row);
    const byRows = await model.explain(table);
    checkCurves(byRows, predict, { most: 0.01, what });
    checkEffects(byRows, predict, { most, what });
    const byItself = await model.explain();
    checkCurves(byItself, predict, { most: loose, what: `${what} alone` });
    checkEffects(byItself, predict, { most, what: `${what} alone` });
  });
}

test.run();
