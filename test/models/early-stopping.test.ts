// Early stopping survives a few wild validation rows and a plateau, in every model that has it.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createRandom, type Random } from '../../bench/quality/random.ts';
import { sumBy, upTo } from '../../src/base/lists.ts';
import * as library from '../../src/index.ts';
import { findBestStep } from '../../src/models/core/holdout/trial-folds.ts';
import { findPlateauPass } from '../../src/models/nets/pass-loss.ts';

test.after(library.close);

const threads = 1;

function drawRows(random: Random, count: number) {
  return upTo(count).map(() => {
    const [a = 0, b = 0, c = 0] = random.normals(3);
    return { a, b, c, y: a + b * c + 0.1 * random.normal() };
  });
}

for (const name of ['GradientBoostingRegressor', 'MLPRegressor', 'FMRegressor'] as const) {
  test(`early stopping: three wild validation rows cost ${name} nothing`, async () => {
    const random = createRandom(1, 0);
    const [train, valid, fresh] = [400, 200, 300].map((count) => drawRows(random, count));
    const measure = async (evalSet: typeof valid) => {
      const model = await new library[name]({ threads }).fit(train!, 'y', { evalSet: evalSet! });
      return (await model.score(fresh!)).rmse;
    };
    const clean = await measure(valid);
    const wild = { a: 2, b: 2, c: 2 };
    for (const row of [
      { ...wild, y: -1e5 },
      { a: 300, b: 300, c: 300, y: 0 },
    ]) {
      const error = await measure([
        ...valid!,
        row,
        { ...row, c: row.c + 1 },
        { ...row, b: row.b + 1 },
      ]);
      assert.ok(error < 1.25 * clean, `${error} against ${clean}`);
    }
  });
}

// The smaller table has trials on several folds.
for (const [loss, count] of [
  ['tweedie', 3000],
  ['gamma', 800],
] as const) {
  test(`early stopping: rows that the ${loss} loss predicts as almost 0 do not end boosting`, async () => {
    const random = createRandom(2, 0);
    const draw = (isWild: boolean) => {
      const level = isWild || random.chance(0.3) ? 1e-5 : Math.exp(2 * random.uniform());
      return { level, y: isWild ? 6 : level * (1 + 0.1 * random.uniform()) };
    };
    const isTimed = count > 1000;
    const rows = upTo(count).map((i) => draw(i >= count - (isTimed ? 12 : 2)));
    const estimator = new library.GradientBoostingRegressor({ threads, loss });
    const model = await estimator.fit(rows, 'y', isTimed ? { time: upTo(count) } : {});
    const { r2 } = await model.score(upTo(300).map(() => draw(false)));
    assert.ok(r2 > 0.98, `R² ${r2} after ${model.nIter} rounds`);
  });
}

test('early stopping: the error overrules the loss of folds only if it is clearly lower', () => {
  const findStep = (last: number) =>
    findBestStep([{ losses: [NaN, 1, 2, 3], errors: [NaN, 1, 1, last], rows: 10 }]).steps;
  assert.equal([findStep(0.95), findStep(0.8)], [1, 3]);
});

test('early stopping: a factorization machine waits for its interactions', async () => {
  for (const [seed, rows] of [
    [1, 6000],
    [2, 6000],
    [3, 3500],
  ] as const) {
    const random = createRandom(seed, 0);
    const click = () => {
      const [visitor, banner] = [random.below(300), random.below(100)];
      const isClick = (visitor % 2 === banner % 2) !== random.chance(0.1);
      return { visitor: `v${visitor}`, banner: `b${banner}`, click: isClick ? 'yes' : 'no' };
    };
    const model = await new library.FMClassifier({ threads }).fit(upTo(rows).map(click), 'click');
    const { accuracy } = await model.score(upTo(500).map(click));
    assert.ok(accuracy > 0.8, `${seed}: ${accuracy} after ${model.nIter} epochs`);
  }
});

test('early stopping: boosting waits on a plateau, unless the patience is set', async () => {
  const random = createRandom(1, 0);
  const X = upTo(1100).map(() => upTo(10).map(() => random.below(2)));
  const y = X.map((x) => (sumBy(x.slice(0, 4)) + Number(random.chance(0.05))) % 2);
  const measure = async (options: object) => {
    const estimator = new library.GradientBoostingClassifier({ threads, ...options });
    const model = await estimator.fit(X.slice(0, 600), y.slice(0, 600));
    return (await model.score(X.slice(600), y.slice(600))).accuracy;
  };
  const [usual, exact] = [await measure({}), await measure({ earlyStoppingRounds: 20 })];
  assert.ok(usual > exact + 0.15, `${usual} and ${exact}`);
});

test('early stopping: a network waits three times as long while it is no better than a constant', () => {
  const findEnd = (loss: number) =>
    findPlateauPass(() => [0, loss * 2 ** 20 * 100, 100], 50, 10, { loss: 0.5, isLogLoss: false });
  assert.equal([findEnd(0.49), findEnd(0.3)], [31, 11]);
});

test.run();
