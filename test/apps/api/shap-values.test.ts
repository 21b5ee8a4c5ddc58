// `shapValues`: additivity, and the same values for a row alone, in a batch, and from `explain`.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import {
  GradientBoostingClassifier,
  GradientBoostingRegressor,
  close,
  LogisticRegression,
  KNeighborsClassifier,
  RandomForestClassifier,
  RandomForestRegressor,
  type ShapValues,
} from '../../../src/index.ts';

test.after(close);

function assertAdditive({ baseValue, values }: ShapValues, scores: readonly number[]): void {
  assert.is(values.length, scores.length);
  values.forEach((row, i) => {
    const sum = row.reduce((a, b) => a + b, baseValue);
    assert.ok(Math.abs(sum - scores[i]!) < 1e-3, `row ${i}: ${sum}, expected ${scores[i]}`);
  });
}

const prng = createPrng(3);
// Trees target-encode the shop.
const rows = upTo(1800).map((i) => ({
  noise: prng.uniform(),
  shop: `s${i % 300}`,
  plan: ['free', 'team', 'pro'][prng.below(3)]!,
  x: i % 7 === 0 ? null : prng.uniform(),
}));
const labels = rows.map(
  ({ x, plan }, i) => 'abc'[Number((x ?? 1) > 0.5 && plan !== 'pro') + (i % 2)]!,
);
const logOdds = (p: number) => Math.log(p / (1 - p));

for (const [name, estimator, link] of [
  [
    'boosting',
    new GradientBoostingClassifier({
      nEstimators: 5,
      maxDepth: 4,
      earlyStopping: false,
      threads: 2,
    }),
    logOdds,
  ],
  ['forest', new RandomForestClassifier({ nEstimators: 3, minSamplesLeaf: 4, threads: 2 }), Number],
  ['mlr', new LogisticRegression({ lambda: 0.1, threads: 2 }), logOdds],
] as const) {
  test(`shapValues: are additive for ${name} on a table`, async () => {
    const [model, some, options] = [
      await estimator.fit(rows, labels),
      rows.slice(0, 70),
      { label: 'b' },
    ];
    const all = await model.shapValues(some, options);
    assertAdditive(
      all,
      some.map((row) => link(model.predictProbaOne(row)[1]!)),
    );
    assert.equal(all.features.slice(-3), ['shop', 'plan', 'x']);
    assert.equal(await model.shapValues([some[63]!], options), {
      ...all,
      values: [all.values[63]],
    });
    const { row } = await model.explain(some, { ...options, row: 64, show: 1 });
    for (const part of row!.shapValues)
      assert.is(part.value, all.values[63]![all.features.indexOf(part.name)]);
  });
}

test('shapValues: handles deep trees on sparse rows with a large target offset', async () => {
  const index = upTo(600).map((i) => 2 * (i % 150));
  const X = { columns: 300, rowStart: upTo(601), index, value: index.map(() => 1) };
  const model = await new RandomForestRegressor({ nEstimators: 1, minSamplesLeaf: 1 }).fit(
    X,
    index.map((j) => 1e9 + j),
  );
  const result = await model.shapValues(X);
  assert.ok(result.features.length > 100 && result.features.every((j) => Number(j) % 2 === 0));
  assertAdditive(result, await model.predict(X));
});

test('shapValues: handles trees without splits, and rejects invalid calls', async () => {
  const [X, y] = [upTo(20).map((i) => [i]), upTo(20).map((i) => i % 2)];
  const stumps = await new GradientBoostingRegressor({
    nEstimators: 2,
    minChildWeight: 50,
    earlyStopping: false,
  }).fit(X, y);
  assertAdditive(await stumps.shapValues(X), await stumps.predict(X));
  const other = await new KNeighborsClassifier().fit(X, y);
  const refusal = (call: Promise<unknown>) => call.then(() => 'accepted', String);
  assert.match(await refusal(other.shapValues(X)), 'only tree and linear models');
  assert.match(await refusal(other.shapValues(X, { label: 2 })), 'label must be one of 0, 1');
  assert.match(await refusal(stumps.shapValues([])), 'the data must have rows');
});

test('shapValues: states its scale, which the default loss of boosting may change', async () => {
  for (const [spread, scale, link] of [
    [0.1, 'number', Number],
    [12, 'logarithm', Math.log],
  ] as const) {
    const X = upTo(300).map((i) => [i / 300]);
    const y = X.map(([x]) => Math.exp(spread * x! ** 4));
    const model = await new GradientBoostingRegressor({ nEstimators: 5, threads: 1 }).fit(X, y);
    const shap = await model.shapValues(X);
    assert.is(shap.scale, scale);
    assertAdditive(shap, Array.from(await model.predict(X), link));
  }
});

test.run();
