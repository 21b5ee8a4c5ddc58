// The structure of trees, the trees of a forest, and the stages of boosting agree with the models' predictions.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import * as P from '../../../src/index.ts';
import { allClose, close } from '../../helpers/lab.ts';
import { longTest } from '../../helpers/long.ts';
import { assertRefused } from '../../helpers/refused-calls.ts';

test.after(P.close);

const one = { threads: 1 };

/** Numbers far from 0, missing values, few categories, and so many that they are target encoded. */
const rows = upTo(1500).map((i) => {
  const [size, plan, shop] = [
    5e9 + ((i * 7) % 40),
    ['free', 'pro', 'team'][i % 3]!,
    (i * 11) % 301,
  ];
  const age = i % 13 === 0 ? null : 20 + ((i * 17) % 47);
  const signal =
    (size - 5e9) / 10 + Number(plan === 'pro') * 3 + (age ?? 90) / 20 + 2 * Math.sin(shop);
  return { size, plan, shop: `shop ${shop}`, age, signal: signal + Math.sin(i) };
});
const X = rows.map(({ signal: _, ...features }) => features);
const amounts = rows.map(({ signal }) => 1e9 + signal);
const grades = rows.map(({ signal }) => (signal < 4 ? 'low' : signal < 7 ? 'middle' : 'top'));
const table = { categorical: ['shop'], numeric: ['size'] };

/** The nodes that a row passes, by the documented meaning of the lists alone. */
function walk(tree: P.Tree, row: Record<string, unknown>) {
  const path = [0];
  for (let node = 0; tree.childrenLeft[node] !== -1; path.push(node)) {
    const x = row[tree.featureNames[tree.feature[node]!]!];
    const isLeft =
      x === null
        ? tree.missingGoToLeft[node]
        : (tree.categories[node]?.includes(x as string) ?? Number(x) <= tree.threshold[node]!);
    node = (isLeft ? tree.childrenLeft : tree.childrenRight)[node]!;
  }
  return path;
}

test('tree: walking its JSON finds the leaf of apply, and its value is the prediction', async () => {
  const options = { ...one, maxDepth: 6, table };
  const classifier = await new P.DecisionTreeClassifier(options).fit(X, grades);
  const regressor = await new P.DecisionTreeRegressor(options).fit(X, amounts);
  for (const [model, predictions] of [
    [classifier, (await classifier.predictProba(X)).flat()],
    [regressor, await regressor.predict(X)],
  ] as const) {
    const tree: P.Tree = JSON.parse(JSON.stringify(model.tree));
    assert.equal(tree, model.tree);
    const used = new Set(tree.feature.filter((j) => j >= 0).map((j) => tree.featureNames[j]));
    assert.equal([...used].sort(), ['age', 'plan', 'shop', 'size']);
    const paths = X.map((row) => walk(tree, row));
    const leaves = paths.map((path) => path.at(-1));
    assert.equal(leaves, await model.apply<number>(X));
    allClose(
      leaves.flatMap((leaf) => tree.value[leaf]!),
      predictions,
      1e-6,
      'values',
    );
    assert.is(tree.maxDepth, Math.max(...paths.map(({ length }) => length - 1)));
    assert.is(tree.nodeCount, 2 * tree.nLeaves - 1);
  }
});

test('tree: a node has the weight and the weighted mean of its training rows', async () => {
  const [plain, sampleWeight] = [
    X.map(({ shop: _, ...row }) => row),
    upTo(1500).map((i) => 2 + (i % 5) / 2),
  ];
  const estimator = new P.DecisionTreeRegressor({
    ...one,
    maxDepth: 3,
    table: { numeric: ['size'] },
  });
  for (const weights of [undefined, sampleWeight]) {
    const { tree } = await estimator.fit(plain, amounts, { sampleWeight: weights });
    const paths = plain.map((row) => walk(tree, row));
    for (const node of upTo(tree.nodeCount)) {
      const members = upTo(1500).filter((i) => paths[i]!.includes(node));
      const weight = sumBy(members, (i) => weights?.[i] ?? 1);
      const mean = sumBy(members, (i) => (weights?.[i] ?? 1) * rows[i]!.signal) / weight;
      close(tree.weightedNNodeSamples[node]!, weight, 1e-6 * weight, `weight of ${node}`);
      close(tree.value[node]![0]! - 1e9, mean, 1e-5, `value of ${node}`);
    }
  }
});

test('tree: a split on the month counts January as 1', async () => {
  const days = upTo(120).map((i) => ({
    day: new Date(Date.UTC(2015, i, 15)),
    sales: Number(i % 12 < 2),
  }));
  const { tree } = await new P.DecisionTreeRegressor(one).fit(days, 'sales');
  assert.equal([tree.featureNames[tree.feature[0]!], tree.threshold[0]], ['month of day', 2.5]);
});

const average = (lists: readonly number[][]) =>
  lists[0]!.map((_, i) => sumBy(lists, (list) => list[i]!) / lists.length);

test('estimators: a forest predicts the mean of its trees, also after saving either', async () => {
  const options = { ...one, nEstimators: 5, maxDepth: 5, table };
  for (const Type of [P.RandomForestClassifier, P.ExtraTreesClassifier]) {
    const forest = await new Type(options).fit(X, grades);
    const each = await Promise.all(
      forest.estimators.map(async (tree) => (await tree.predictProba(X)).flat()),
    );
    allClose(average(each), (await forest.predictProba(X)).flat(), 1e-6, Type.name);
    const last = forest.estimators[4]!;
    assert.equal([last.getDepth(), last.classes], [5, forest.classes]);
    assert.is(P.exportText(last), P.exportText(forest, { tree: 4 }));
    const saved = await P.load(await P.toBytes(last), P.DecisionTreeClassifier);
    assert.equal([saved.tree, saved.getParams()['maxDepth']], [last.tree, 5]);
    assert.equal((await P.load(await P.toBytes(forest))).estimators[4]!.tree, last.tree);
  }
  const forest = await new P.RandomForestRegressor({ ...options, interval: 90 }).fit(X, amounts);
  const each = await Promise.all(forest.estimators.map((tree) => tree.predict(X)));
  allClose(average(each), await forest.predict(X), 1e-5, 'regression');
  close(forest.estimators[2]!.predictOne(X[7]!), each[2]![7]!, 1e-6, 'one row');
  await assertRefused(() => forest.estimators[0]!.estimators, 'it is for forests');
});

test('apply: the outputs of a forest share their leaves, and those of boosting do not', async () => {
  const matrix = upTo(60).map((i) => [Math.sin(i), Math.cos(3 * i)]);
  const y = matrix.map(([a, b]) => [a! + b!, a! * b!]);
  const forest = await new P.ExtraTreesRegressor({ ...one, nEstimators: 3 }).fit(matrix, y);
  const second = forest.estimators[1] as P.RegressionModel;
  assert.equal(await forest.apply(matrix), await second.apply(matrix));
  const boosted = await new P.GradientBoostingRegressor({ ...one, nEstimators: 2 }).fit(matrix, y);
  await assertRefused(() => boosted.apply(matrix), 'use estimators[i].apply');
});

const boosting = { ...one, maxDepth: 3, table };

test('stagedPredict: each stage is the model with that many rounds', async () => {
  const counts = rows.map(({ signal }) => Math.max(0, Math.round(signal)));
  for (const [data, y, more] of [
    [X, amounts, {}],
    [
      X.map((row, i) => ({ ...row, years: 1 + (i % 4) })),
      counts,
      { loss: 'poisson', exposure: 'years' },
    ],
  ] as const) {
    const fit = (nEstimators: number) =>
      new P.GradientBoostingRegressor({ ...boosting, ...more, nEstimators }).fit(data, y);
    const stages = [...(await (await fit(4)).stagedPredict(data))];
    assert.is(stages.length, 4);
    for (const rounds of [1, 3, 4])
      allClose(
        stages[rounds - 1]!,
        await (await fit(rounds)).predict(data),
        2e-5,
        `${rounds} rounds`,
      );
  }
});

test('stagedPredict: a classifier gives labels and probabilities, by its threshold', async () => {
  for (const [y, more] of [
    [grades, {}],
    [grades.map((grade) => grade === 'top'), { threshold: 0.3 }],
  ] as const) {
    const fit = (nEstimators: number) =>
      new P.GradientBoostingClassifier({ ...boosting, ...more, nEstimators }).fit(X, y);
    const model = await fit(4);
    const [labels, shares] = [
      [...(await model.stagedPredict(X))],
      [...(await model.stagedPredictProba(X))],
    ];
    for (const rounds of [2, 4]) {
      const shorter = await fit(rounds);
      assert.equal(labels[rounds - 1], await shorter.predict(X));
      allClose(
        shares[rounds - 1]!.flat(),
        (await shorter.predictProba(X)).flat(),
        1e-6,
        `${rounds} rounds`,
      );
    }
  }
  const tree = await new P.DecisionTreeClassifier({ ...one, maxDepth: 1 }).fit(X, grades);
  await assertRefused(() => tree.stagedPredict(X), 'they are for gradient boosting');
});

test('the Poisson criterion takes counts far from 0, and refuses negative or several targets', async () => {
  const [steps, tree] = [
    [[0], [1], [2], [3]],
    new P.DecisionTreeRegressor({ ...one, criterion: 'poisson' }),
  ];
  const large = [1e6, 1e6 + 1, 1e6 + 40, 1e6 + 41];
  assert.equal(await (await tree.clone({ maxDepth: 1 }).fit(steps, large)).predict([[0], [3]]), [
    1e6 + 0.5,
    1e6 + 40.5,
  ]);
  await assertRefused(
    () => tree.fit(steps, [1, 2, -3, 4]),
    'needs non-negative targets; row 3 has -3',
    'ERR_DATA',
  );
  await assertRefused(
    () =>
      tree.fit(
        steps,
        steps.map(([x]) => [x!, 2 * x!]),
      ),
    'only one target',
  );
  const warmStart = await new P.RandomForestRegressor({ ...boosting, nEstimators: 2 }).fit(
    X,
    amounts,
  );
  const more = new P.RandomForestRegressor({
    ...boosting,
    nEstimators: 4,
    criterion: 'poisson',
    warmStart,
  });
  await assertRefused(() => more.fit(X, amounts), 'cannot continue this model');
});

longTest('tree: a bin with more than 2^24 rows of one class is counted exactly', async () => {
  const rows = 20_000_000;
  const [values, labels] = [new Float32Array(2 * rows), new Int32Array(rows)];
  // The first column is the label. The second finds only half of the positives.
  for (let i = 0; i < rows; i++) {
    labels[i] = values[2 * i] = Number(i % 101 === 0);
    values[2 * i + 1] = Number(i % 202 !== 0);
  }
  const stump = new P.DecisionTreeClassifier({ ...one, maxDepth: 1 });
  const { tree } = await stump.fit({ data: values, shape: [rows, 2] }, labels);
  assert.is(tree.feature[0], 0);
});

test.run();
