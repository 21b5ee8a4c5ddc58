// Tree ensembles on rows that a tree has not seen: out-of-bag scores, absent categories, noise, and distant targets.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { createRandom } from '../../../bench/quality/random.ts';
import {
  close,
  GradientBoostingRegressor,
  RandomForestClassifier,
  RandomForestRegressor,
} from '../../../src/index.ts';

test.after(() => close());

const threads = 1;
const { uniform, normal, below } = createRandom(3, 0);
const drawMatrix = (rows: number) => upTo(rows).map(() => upTo(4).map(() => normal()));

test('with sample weights, the out-of-bag accuracy of coin flips is that of a coin', async () => {
  const [X, y] = [drawMatrix(500), upTo(500).map(() => below(2))];
  const forest = new RandomForestClassifier({ threads, minSamplesLeaf: 1 });
  const { oobScore } = await forest.fit(X, y, { sampleWeight: y.map(() => 1 + below(9)) });
  // Four standard errors.
  assert.ok(Math.abs(oobScore - 0.5) < 0.1, `${oobScore}`);
});

for (const weighted of [false, true]) {
  test(`a grown forest has the out-of-bag score of one grown at once (weights: ${weighted})`, async () => {
    const X = drawMatrix(300);
    const y = X.map(([a]) => a! + normal());
    const sampleWeight = weighted ? y.map(() => 1 + below(3)) : undefined;
    const fit = (options, rows = 300) =>
      new RandomForestRegressor({ threads, minSamplesLeaf: 3, maxFeatures: 2, ...options }).fit(
        X.slice(0, rows),
        y.slice(0, rows),
        { sampleWeight: sampleWeight?.slice(0, rows) },
      );
    const first = await fit({ nEstimators: 20 });
    const grown = await fit({ nEstimators: 23, warmStart: first });
    assert.is(grown.oobScore, (await fit({ nEstimators: 23 })).oobScore);
    for (const [change, rows] of [
      [{}, 299],
      [{ randomState: 5 }, 300],
    ] as const) {
      const messages: string[] = [];
      const onMessage = (text) => messages.push(text);
      const other = await fit({ nEstimators: 23, warmStart: first, onMessage, ...change }, rows);
      assert.ok(other.oobScore > -1 && other.oobScore < grown.oobScore, `${other.oobScore}`);
      assert.match(messages.join(), 'cover only the 3 added trees');
    }
  });
}

test('categories that a tree lacks have no preferred direction', async () => {
  const effects = upTo(150).map(() => normal());
  const draw = (k: number) => ({ kind: `k${k}`, size: effects[k]!, y: effects[k]! });
  const [frequent, rare] = [
    upTo(1000).map((i) => draw(i % 50)),
    upTo(100).map((k) => draw(50 + k)),
  ];
  const predict = async (sign: number) => {
    const rows = [...frequent, ...rare].map((row) => ({ ...row, y: sign * row.y }));
    const forest = new RandomForestRegressor({ threads, maxFeatures: 1, minSamplesLeaf: 5 });
    return sumBy([...(await (await forest.fit(rows, 'y')).predict(rare))]) / rare.length;
  };
  const bias = ((await predict(1)) + (await predict(-1))) / 2;
  assert.ok(Math.abs(bias) < 0.05, `${bias}`);
});

test('a default forest on noise is hardly worse than a constant, and an explicit leaf size stays', async () => {
  const [X, y] = [drawMatrix(2200), upTo(2200).map(() => below(2))];
  const score = async (options) => {
    const model = await new RandomForestClassifier({ threads, ...options }).fit(
      X.slice(0, 200),
      y.slice(0, 200),
    );
    return (await model.score(X.slice(200), y.slice(200))).brier / 0.25;
  };
  assert.ok((await score({})) < 1.04);
  assert.ok((await score({ minSamplesLeaf: 1 })) > 1.06);
});

for (const weighted of [false, true]) {
  test(`a forest's interval has its coverage on a target without noise (weights: ${weighted})`, async () => {
    const X = upTo(3500).map(() => [uniform(), uniform()]);
    const y = X.map(([a, b]) => Math.sin(5 * a!) + b!);
    const sampleWeight = weighted ? upTo(1500).map(() => 1 + below(3)) : undefined;
    const forest = new RandomForestRegressor({ threads, interval: 80, maxDepth: 6 });
    const model = await forest.fit(X.slice(0, 1500), y.slice(0, 1500), { sampleWeight });
    const intervals = await model.predictIntervals(X.slice(1500));
    const covered = intervals.filter(
      ({ low, high }, i) => low <= y[1500 + i]! && y[1500 + i]! <= high,
    );
    assert.ok(Math.abs(covered.length / 2000 - 0.8) < 0.06, `${covered.length / 2000}`);
  });
}

test('Huber boosting reaches a distant group, but not a lone outlier', async () => {
  const X = upTo(600).map((i) => [i / 600, uniform()]);
  const y = X.map(([a], i) => (i === 100 ? 1e6 : a! > 0.85 ? 500 : 0) + 10 * uniform());
  const options = { threads, loss: 'huber', nEstimators: 100, maxDepth: 3 } as const;
  const model = await new GradientBoostingRegressor(options).fit(X, y);
  const [distant, outlier] = await model.predict([[0.95, 0.5], X[100]!]);
  assert.ok(Math.abs(distant! - 505) < 10, `${distant}`);
  assert.ok(outlier! < 50, `${outlier}`);
});

test.run();
