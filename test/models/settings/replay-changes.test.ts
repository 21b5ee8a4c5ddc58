// A replay on data in other units, for a changed problem, and around updates.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createRandom } from '../../../bench/quality/random.ts';
import { upTo } from '../../../src/base/lists.ts';
import * as P from '../../../src/index.ts';
import { withFolder } from '../../helpers/command.ts';
import { assertSame } from '../invariance/laws/compare.ts';

process.removeAllListeners('warning');
test.after(P.close);

type Model = P.RegressionModel & Pick<P.ClassificationModel, 'decisionFunction' | 'classes'>;
type Row = Readonly<Record<string, number | string>>;

const random = createRandom(142, 4);
const drawRows = (count: number) =>
  upTo(count).map(() => {
    const [a = 0, b = 0, c = 0, noise = 0] = random.normals(4);
    const amount = Math.exp(1.2 * a - 0.4 * b + 0.3 * noise);
    return { a, b, c, weight: 300 + 600 * random.uniform(), amount };
  });
const [rows, batch] = [drawRows(150), drawRows(40)];

function fit(name: string, options: object, data: readonly Row[] = rows, call: object = {}) {
  const Type = Reflect.get(P, name) as new (options: object) => {
    fit(...data: unknown[]): Promise<Model>;
  };
  const X = data.map(({ amount: _, ...features }) => features);
  const y = data.map((row) => row['amount']);
  return new Type({ threads: 1, ...options }).fit(X, y, call);
}

const respond = async (model: Model, data: readonly Row[] = rows, unit = 1) =>
  (await ('classes' in model ? model.decisionFunction(data) : (model as Model).predict(data))).map(
    (value) => [value].flat().map((x) => x / unit),
  );

const scale = (data: readonly Row[], name: string, factor: number) =>
  data.map((row) => ({ ...row, [name]: factor * Number(row[name]) }));
const classify = (data: typeof rows, cuts = [1]) =>
  data.map((row) => ({ ...row, amount: `class ${cuts.filter((cut) => row.amount > cut).length}` }));
const listChosen = ({ summary }: Model) =>
  Object.entries(summary.settings!.options).flatMap(([name, { source }]) =>
    source === 'rule' || source === 'trial' ? name : [],
  );

const quick = { learningRate: 0.5 };
const regressors: readonly (readonly [string, object])[] = [
  ['Ridge', {}],
  ['PoissonRegressor', {}],
  ['LinearSVR', { loss: 'epsilon_insensitive' }],
  ['ElasticNet', { loss: 'huber' }],
  ['GradientBoostingRegressor', quick],
  ['GradientBoostingRegressor', { ...quick, loss: 'poisson' }],
];

test('a replay gives the same model in another unit of the target or the weights, also in a chain', async () => {
  const classifiers = [['LogisticRegression'], ['LinearSVC'], ['SVC']];
  for (const [name, own] of [...regressors, ...classifiers] as typeof regressors) {
    const isRegressor = regressors.some(([other]) => other === name);
    const data = isRegressor ? rows : classify(rows);
    let settings = await fit(name, { ...own, sampleWeight: 'weight' }, data);
    const expected = await respond(settings);
    for (const unit of [2 ** 14, 2 ** -20]) {
      const scaled = scale(isRegressor ? scale(data, 'amount', unit) : data, 'weight', 1 / unit);
      settings = await fit(name, { settings }, scaled);
      assert.equal(listChosen(settings), []);
      const actual = await respond(settings, rows, isRegressor ? unit : 1);
      assertSame(actual, expected, `${name} ${JSON.stringify(own)} in the unit ${unit}`);
    }
  }
});

test('a replay follows the unit of a matrix, and leaves a value of the user as it is', async () => {
  const y = classify(rows).map((row) => row.amount);
  const toMatrix = (unit: number) => rows.map(({ a, b }) => [unit * a, unit * b]);
  for (const create of [
    (options: object) => new P.LogisticRegression({ threads: 1, ...options }),
    (options: object) => new P.SVC({ threads: 1, ...options }),
  ]) {
    const settings = await create({}).fit(toMatrix(1), y);
    const again = await create({ settings }).fit(toMatrix(1e-6), y);
    assert.ok((await again.score(toMatrix(1e-6), y)).accuracy > 0.85);
  }
  for (const [name, key, data] of [
    ['LogisticRegression', 'C', classify(rows)],
    ['Ridge', 'alpha', rows],
  ] as const) {
    const given = { [key]: 3, sampleWeight: 'weight' };
    const [once, scaled] = [await fit(name, given, data), scale(data, 'weight', 1e-5)];
    const twice = await fit(name, { settings: await fit(name, { settings: once }, data) }, scaled);
    assertSame(await respond(twice), await respond(await fit(name, given, scaled)), name);
  }
});

test('a replay chooses again if a value of the user has another effect in a new unit', async () => {
  for (const [name, own, data, column] of [
    ['SVC', { C: 0.5 }, classify(rows), 'weight'],
    ['GradientBoostingRegressor', { ...quick, minChildWeight: 9000 }, rows, 'weight'],
    ['ElasticNet', { loss: 'huber', delta: 0.5, cv: 3 }, rows, 'amount'],
  ] as const) {
    const given = { ...own, sampleWeight: 'weight' };
    const settings = await fit(name, given, scale(data, column, 2 ** -12));
    const fresh = await fit(name, given, data);
    for (const repeated of [{}, given]) {
      const again = await fit(name, { ...repeated, settings }, data);
      assert.equal(await respond(again), await respond(fresh), name);
    }
    assert.equal(listChosen(await fit(name, { settings: fresh }, data.slice(20))), [], name);
  }
});

test('a replay chooses again if an option, the margins or the sign of the labels change', async () => {
  const name = 'GradientBoostingRegressor';
  const first = await fit(name, { ...quick, maxDepth: 2 });
  assert.is(first.summary.settings!.options['loss']!.value, 'tweedie');
  const settings = await fit(name, { ...quick, settings: first, randomState: 1 });
  assert.equal(listChosen(settings), [], 'the same options change nothing');
  const refunded = rows.with(7, { ...rows[7]!, amount: -2 });
  const baseMargin = rows.map(({ a }) => Math.exp(a));
  for (const [options, data, call] of [
    [{ learningRate: 0.2 }, rows],
    [{ loss: 'poisson' }, rows],
    [{ baseMargin: 'c' }, rows],
    [{}, refunded],
    [{}, rows, { baseMargin }],
  ] as const) {
    const fresh = await fit(name, { ...quick, maxDepth: 2, ...options }, data, call);
    const again = await fit(name, { settings, ...options }, data, call);
    assert.equal(
      await again.predict(rows, call),
      await fresh.predict(rows, call),
      JSON.stringify(options),
    );
  }
});

test('a replay tunes its penalty again for another kind of penalty', async () => {
  const few = classify(rows.slice(0, 80)).map((row, i) => ({
    ...row,
    a: i % 3 ? row.c ** 3 : row.a,
  }));
  const settings = await fit('LogisticRegression', {}, few);
  assert.is(settings.summary.settings!.options['C']!.by, 'penalty');
  const [again, fresh] = [{ settings }, {}].map((more) => ({ ...more, l1Ratio: 1 }));
  assert.equal(
    await respond(await fit('LogisticRegression', again!, few)),
    await respond(await fit('LogisticRegression', fresh!, few)),
  );
});

test('costs choose the threshold of a replay again if its probabilities may differ', async () => {
  const [name, data] = ['LogisticRegression', classify(rows.map((row) => ({ ...row, a: row.c })))];
  const own = { C: 1, costs: { falseNegative: 3, falsePositive: 1 } };
  const read = async (...call: Parameters<typeof fit>) =>
    ((await fit(...call)) as unknown as P.ClassificationModel).threshold;
  const settings = await fit(name, own, data);
  const first = await read(name, own, data);
  assert.is(await read(name, { settings }, data.slice(50)), first);
  const later = await read(name, own, data.slice(50));
  assert.is.not(later, first);
  assert.is(await read(name, { ...own, settings }, data.slice(50)), later, 'explicit costs tune');
  const cheap = { costs: { falseNegative: 1, falsePositive: 3 } };
  assert.is(
    await read(name, { settings, ...cheap }, data),
    await read(name, { C: 1, ...cheap }, data),
  );
  const tiny = { sampleWeight: data.map(() => 1e-4) };
  for (const [options, call] of [[{ C: 1e-4 }], [{}, tiny]] as const) {
    const fresh = await read(name, { ...own, ...options }, data, call);
    assert.is.not(fresh, first);
    assert.is(await read(name, { settings, ...options }, data, call), fresh);
  }
  await withFolder(async (folder) => {
    const path = join(folder, 'rows.csv');
    writeFileSync(path, [Object.keys(data[0]!), ...data.map(Object.values)].join('\n'));
    const train = async (out: string, more: object) => {
      await P.train({ model: 'logistic', data: path, out: join(folder, out), threads: 1, ...more });
      return (await P.load<P.ClassificationModel>(join(folder, out))).threshold;
    };
    const [{ costs }, options] = [own, { C: 1e-4 }];
    const [strong, weak] = [
      await train('a', { costs, options: { C: 1 } }),
      await train('b', { costs, options }),
    ];
    assert.is.not(strong, weak);
    assert.is(await train('c', { settings: join(folder, 'a') }), strong);
    assert.is(await train('d', { settings: join(folder, 'c'), options }), weak);
    writeFileSync(path, [Object.keys(data[0]!), ...data.slice(50).map(Object.values)].join('\n'));
    const tuned = await train('e', { costs, options: { C: 1 } });
    assert.is.not(tuned, strong);
    assert.is(await train('f', { settings: join(folder, 'a'), costs }), tuned);
  });
});

test('costs give a replay on the same rows the threshold of the first fit, whose trials it skips', () =>
  withFolder(async (folder) => {
    const data = classify(rows.map((row) => ({ ...row, b: row.c })));
    const costs = { falseNegative: 3, falsePositive: 1 };
    const read = (model: unknown) => (model as P.ClassificationModel).threshold;
    const settings = await fit('GradientBoostingClassifier', { costs }, data);
    const again = await fit('GradientBoostingClassifier', { costs, settings }, data);
    assert.is(read(again), read(settings));
    const path = join(folder, 'rows.csv');
    writeFileSync(path, [Object.keys(data[0]!), ...data.map(Object.values)].join('\n'));
    const train = async (out: string, more = {}) => {
      await P.train({ model: 'boosting', data: path, out: join(folder, out), costs, ...more });
      return read(await P.load(join(folder, out)));
    };
    const first = await train('a');
    assert.is.not(first, 0.25);
    assert.is(await train('b', { settings: join(folder, 'a') }), first);
  }));

test('an update keeps the settings of its full training, and its guard if it replays them', async () => {
  for (const [name, options] of [
    ['GradientBoostingRegressor', quick],
    ['RandomForestRegressor', { nEstimators: 8 }],
    ['MLPRegressor', { hiddenLayerSizes: [4], maxIter: 6 }],
  ] as const) {
    const full = await fit(name, options);
    const updated = await fit(name, { warmStart: full, settings: full, randomState: 1 }, batch);
    const { rounds, nEstimators, maxIter } = updated.summary.settings!.options;
    assert.not.ok(
      [rounds, nEstimators, maxIter].some((one) => one?.source === 'replay'),
      name,
    );
    const twice = await P.load(
      await P.toBytes(await fit(name, { warmStart: updated, maxIter: 1 }, batch)),
    );
    assert.equal(await respond(await fit(name, { settings: twice })), await respond(full), name);
  }
});

test('a replay of a binary logistic regression takes a third class', () =>
  withFolder(async (folder) => {
    const [two, three] = [classify(rows), classify(rows, [0.5, 2])];
    const settings = await fit('LogisticRegression', {}, two);
    assert.is((await fit('LogisticRegression', { settings }, three)).classes.length, 3);
    const train = (name: string, table: readonly Row[], more = {}) => {
      const [data, out] = [join(folder, `${name}.csv`), join(folder, name)];
      writeFileSync(data, [Object.keys(table[0]!), ...table.map(Object.values)].join('\n'));
      return P.train({ model: 'logistic', data, out, threads: 1, ...more });
    };
    const second = await train('second', three, { settings: (await train('first', two)).out });
    assert.is((await train('third', three, { settings: second.out })).modelHash, second.modelHash);
  }));

test.run();
