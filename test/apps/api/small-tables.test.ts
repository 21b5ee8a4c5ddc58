// Defaults on tables that are too small for one holdout.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { createRandom } from '../../../bench/quality/random.ts';
import * as P from '../../../src/index.ts';

test.after(() => P.close());

const threads = 1;

/** The mean of `measure` over ten tables of noise, given 70 training rows and 1,000 test rows. */
async function averageOnNoise(drawLabel, measure): Promise<number> {
  const results: number[] = [];
  for (const number of upTo(10)) {
    const random = createRandom(12, number);
    const rows = upTo(1070).map(() => ({
      ...Object.fromEntries(upTo(20).map((j) => [`x${j}`, random.normal()])),
      y: drawLabel(random),
    }));
    results.push(await measure(rows.slice(0, 70), rows.slice(70)));
  }
  return sumBy(results) / results.length;
}

test('boosting on noise is hardly worse than a constant', async () => {
  const error = await averageOnNoise(
    (random) => random.normal(),
    async (train, rows) => {
      const model = await new P.GradientBoostingRegressor({ threads }).fit(train, 'y');
      return 1 - (await model.score(rows)).r2;
    },
  );
  assert.ok(error < 1.055, `${error}`);
});

test('a network on noise predicts the shares of imbalanced classes', async () => {
  const entropy = -(0.2 * Math.log(0.2) + 0.8 * Math.log(0.8));
  const loss = await averageOnNoise(
    (random) => (random.chance(0.2) ? 'rare' : 'usual'),
    async (train, rows) => {
      const model = await new P.MLPClassifier({ threads }).fit(train, 'y');
      return (await model.score(rows)).logLoss;
    },
  );
  assert.ok(loss < 1.08 * entropy, `${loss / entropy}`);
});

test('a network that stops early lowers its default learning rate, but not a given one', async () => {
  const { normal } = createRandom(12, 3);
  const [X, y] = [upTo(70).map(() => upTo(20).map(() => normal())), upTo(70).map(() => normal())];
  const fit = (options) => new P.MLPRegressor({ threads, ...options }).fit(X, y);
  const [usual, given] = [await fit({}), await fit({ learningRateInit: 0.005 })];
  assert.is(usual.nIter, given.nIter);
  const losses = [given, usual].map(({ summary }) => summary.objective);
  assert.ok(losses[0]! < 0.99 * losses[1]!, losses.join());
});

test('a network does not overfit the rare words of a text', async () => {
  const { normal, normals, below, uniform } = createRandom(12, 5);
  const effects = normals(20);
  const spell = (word: number) =>
    `${100 + word}`.replaceAll(/\d/g, (digit) => `${'bdfgklmnrt'[+digit]}a`);
  const rows = upTo(2000).map(() => {
    const [word, x] = [below(20), normal()];
    const others = upTo(10).map(() => 20 + Math.floor(800 ** uniform()));
    return { review: [word, ...others].map(spell).join(' '), x, y: x + effects[word]! };
  });
  const options = { threads, hiddenLayerSizes: [32], table: { text: ['review'] } };
  const model = await new P.MLPRegressor(options).fit(rows.slice(0, 1000), 'y');
  const { r2 } = await model.score(rows.slice(1000));
  assert.ok(r2 > 0.9, `${r2}`);
});

test('a network does not overfit rare tags', async () => {
  const { normal, normals, below } = createRandom(12, 4);
  const effects = normals(200);
  const rows = upTo(2000).map(() => {
    const [tags, x] = [[below(100), 100 + below(100)], normal()];
    const score = x + sumBy(tags, (tag) => effects[tag]!);
    return { codes: tags.map((tag) => `E${tag}.1`).join(), x, y: Math.exp(score / 2) };
  });
  const options = { threads, activation: 'tanh', table: { tags: ['codes'] } } as const;
  const model = await new P.MLPRegressor(options).fit(rows.slice(0, 1000), 'y');
  const { r2 } = await model.score(rows.slice(1000));
  assert.ok(r2 > 0.9, `${r2}`);
});

test('auto compares all candidates on all folds', async () => {
  const { normal } = createRandom(12, 0);
  const rows = upTo(60).map(() => ({ x: normal(), y: normal() }));
  const messages: string[] = [];
  await new P.AutoRegressor({ threads, onMessage: (text) => messages.push(text) }).fit(rows, 'y');
  const count = (folds) => messages.filter((text) => text.includes(`(${folds},`)).length;
  assert.ok(count('1 fold') > 4);
  assert.is(count('5 folds'), count('1 fold'));
});

test('the unit of the numbers does not change the neighbours of rows with categories', async () => {
  const { normal, below } = createRandom(12, 1);
  // The wide column matters, so it pays to keep the numbers' relative sizes.
  const rows = upTo(300).map(() => {
    const [wide, kind] = [5 * normal(), below(3)];
    return { wide, a: normal(), b: normal(), c: normal(), kind, y: wide / 3 + kind };
  });
  const predict = async (unit) => {
    const table = rows.map(({ wide, a, b, c, kind, y }) => {
      const numbers = { wide: unit * wide, a: unit * a, b: unit * b, c: unit * c };
      return { ...numbers, kind: `kind ${'pqr'[kind]}`, y };
    });
    const model = await new P.KNeighborsRegressor({ threads }).fit(table.slice(0, 200), 'y');
    return (await model.score(table.slice(200))).rmse;
  };
  const [small, large] = [await predict(1), await predict(1024)];
  assert.ok(Math.abs(small / large - 1) < 1e-3, `${small}, ${large}`);
});

test("Ridge's penalty grows until it outweighs many weighted rows of noise", async () => {
  const { normal } = createRandom(12, 2);
  const rows = upTo(2400).map(() => ({
    ...Object.fromEntries(upTo(60).map((j) => [`x${j}`, normal()])),
    weight: 100,
    y: normal(),
  }));
  const model = await new P.Ridge({ threads, sampleWeight: 'weight' }).fit(rows.slice(0, 400), 'y');
  const { r2 } = await model.score(rows.slice(400));
  assert.ok(r2 > -0.03, `${r2}`);
});

test.run();
