// The settings of linear models and fm: where they come from, that a replay has nothing left to choose, and that one
// penalty has one value.
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { PlainLogistic, PlainMlr } from '../../helpers/model-classes.ts';
import { createRandom } from '../../../bench/quality/random.ts';
import { upTo } from '../../../src/base/lists.ts';
import * as P from '../../../src/index.ts';
import { withFolder } from '../../helpers/command.ts';

test.after(() => P.close());

const { normal } = createRandom(7, 0);
const run = { threads: 1, consistency: 'bsp' } as const;

const draw = (count: number, columns: number, noise = 3) =>
  upTo(count).map(() => {
    const cells = upTo(columns).map(() => normal());
    const y = cells[0]! - cells[1]! + noise * normal();
    return { ...Object.fromEntries(cells.map((x, j) => [`x${j}`, x])), y };
  });
const [wide, tall, exact] = [draw(60, 15), draw(150, 3), draw(150, 3, 0.1)];
const toClasses = (rows: typeof wide) => rows.map((row) => ({ ...row, y: row.y > 0 }));
const toCounts = (rows: typeof wide) => rows.map((row) => ({ ...row, y: Math.floor(row.y ** 2) }));
const three = tall.map((row) => ({ ...row, y: ['a', 'b', 'c'][+(row.y > 1) + +(row.y > -1)] }));

type Rows = readonly Record<string, unknown>[];
const fit = (Class: unknown, options: object, rows: Rows) =>
  new (Class as typeof P.Lasso)({ ...run, ...options }).fit(rows, 'y');

/** A class, its options and rows, and a setting with the rule or trial that must choose it. */
const cases: readonly (readonly [unknown, object, Rows, string, string])[] = [
  [P.LogisticRegression, {}, toClasses(wide), 'C', 'penalty'],
  [PlainLogistic, {}, toClasses(tall), 'C', 'default-c'],
  [PlainMlr, {}, three, 'C', 'default-c'],
  [P.LogisticRegression, { solver: 'sgd', lambda: 3 }, three, 'learningRate', 'sgd-step'],
  [P.SVC, {}, toClasses(tall), 'gamma', 'rbf-grid'],
  [P.SVC, { gamma: 'auto' }, toClasses(tall), 'C', 'rbf-grid'],
  [P.LinearSVR, { loss: 'epsilon_insensitive' }, tall, 'C', 'default-c'],
  [P.Ridge, {}, wide, 'alpha', 'penalty'],
  [P.Lasso, {}, wide, 'bestAlphaRatio', 'lambda-path'],
  [P.Lasso, { cv: 5, path: 8, pathRatio: 0.3 }, exact, 'bestAlphaRatio', 'lambda-path'],
  [P.ElasticNet, {}, exact, 'alphaRatio', 'scaled-lasso'],
  [P.ElasticNet, { loss: 'huber' }, tall, 'delta', 'huber-delta'],
  [
    P.ElasticNet,
    { loss: 'poisson', cv: 4, path: 3 },
    toCounts(tall),
    'bestAlphaRatio',
    'lambda-path',
  ],
  [P.FMRegressor, { validationFraction: 0.3, lambda: 1 }, tall, 'epochs', 'fm-epochs'],
];

for (const [Class, options, rows, name, by] of cases) {
  test(`settings: ${by} chooses ${name} of ${(Class as { name: string }).name}, and a replay keeps it`, async () => {
    const model = await fit(Class, options, rows);
    const chosen = model.summary.settings!.options[name]!;
    assert.is(chosen.by, by);
    const replays = [
      await fit(Class, { settings: model }, rows),
      await fit(Class, { settings: model }, rows.slice(0, 12)),
    ];
    assert.equal(await replays[0]!.predict(rows), await model.predict(rows));
    for (const { summary } of replays) {
      const settings = summary.settings!.options;
      const { value, unit = 1, ...origin } = settings[name]!;
      assert.equal(origin, { source: 'replay', by });
      assert.is(
        Math.fround(Number(value) / unit),
        Math.fround(Number(chosen.value) / (chosen.unit ?? 1)),
      );
      assert.equal(
        Object.keys(settings).filter((key) => /rule|trial/.test(settings[key]!.source)),
        [],
      );
    }
  });
}

test("settings: Ridge's alpha keeps its unit, also on another batch", async () => {
  const model = await fit(P.Ridge, { alpha: 30 }, tall);
  assert.equal(model.summary.settings!.options['alpha'], { value: 30, source: 'user', unit: 1 });
  const { coef } = await fit(P.Ridge, { alpha: 30 }, tall.slice(0, 50));
  assert.equal((await fit(P.Ridge, { settings: model }, tall.slice(0, 50))).coef, coef);
});

test('penalty: a new value replaces a replayed one of another name', async () => {
  for (const [Class, options, rows] of [
    [P.LogisticRegression, { lambda: 0.5 }, toClasses(wide)],
    [P.Lasso, { alpha: 0.5 }, wide],
  ] as const) {
    const settings = await fit(Class, {}, rows);
    const { coef } = await fit(Class, { ...options, standardize: true }, rows);
    assert.equal((await fit(Class, { ...options, settings }, rows)).coef, coef);
  }
});

test('penalty: a new value replaces a saved search, and the reverse', () =>
  withFolder(async (folder) => {
    const [value, search] = [{ alpha: 0.5 }, { cv: 3 }];
    for (const [i, [older, newer]] of [
      [search, value],
      [value, search],
    ].entries()) {
      const [path, fixed] = [join(folder, `${i}`), { standardize: false }];
      await (await fit(P.Lasso, { ...older, ...fixed }, tall)).save(path);
      const loaded = await P.load(path, P.Lasso);
      const { coef } = await fit(P.Lasso, { ...newer, ...fixed }, tall);
      assert.equal((await fit(P.Lasso, { ...loaded.getParams(), ...newer }, tall)).coef, coef);
      assert.equal(new P.Lasso(older).setParams(newer!).params, newer);
    }
  }));

test('fm: a warm start refuses a scaling that its model does not have', async () => {
  const warmStart = await fit(P.FMRegressor, { lambda: 1, maxIter: 1 }, tall);
  const error = await fit(P.FMRegressor, { warmStart, standardize: false }, tall).catch(String);
  assert.match(error as string, /features are standardized/);
});

test.run();
