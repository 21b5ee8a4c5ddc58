// Voting, stacking and calibration, against what their members give when they are fitted by hand.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { mock } from 'node:test';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createRandom } from '../../../bench/quality/random.ts';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import * as P from '../../../src/index.ts';
import { open } from '../../../src/models/anywhere/index.ts';
import { withFolder } from '../../helpers/command.ts';
import { assertRefused } from '../../helpers/refused-calls.ts';
import { captureWarnings } from '../../helpers/warnings.ts';

process.removeAllListeners('warning');
test.after(P.close);

const random = createRandom(7, 1);
const X = upTo(150).map(() => [random.normal(), random.normal(), 1e9 + random.below(50)]);
const numbers = X.map(([a, b]) => a! + b! ** 2 + 0.5 * random.normal());
const flags = numbers.map((y) => y > 1);
const grades = numbers.map((y) => (y > 2 ? 'high' : y > 0.5 ? 'mid' : 'low'));
const rows = X.map(([a, b], i) => ({
  a: i % 9 === 0 ? null : a!,
  b: b!,
  town: ['Oslo', 'Rome', 'Lima'][i % 3]!,
  grade: grades[i]!,
}));

const threads = 1;
const linear = () => new P.LogisticRegression({ threads, C: 1, standardize: true });
const tree = () => new P.DecisionTreeClassifier({ threads, maxDepth: 3, ccpAlpha: 0 });
const svm = () => new P.LinearSVC({ threads, C: 1, standardize: true });
const pair = () =>
  [
    ['linear', linear()],
    ['tree', tree()],
  ] as const;

function assertClose(actual: readonly unknown[], expected: readonly unknown[], tolerance = 1e-4) {
  const [found, wanted] = [actual.flat() as number[], expected.flat() as number[]];
  assert.is(found.length, wanted.length);
  const error = Math.max(...wanted.map((x, i) => Math.abs(x - found[i]!)));
  assert.ok(error <= tolerance, `differs by ${error}`);
}

const join2 = (a: readonly unknown[], b: readonly unknown[]) =>
  a.map((cells, i) => [cells, b[i]].flat() as number[]);

type Classifier = Pick<P.ClassificationModel<P.AnyLabel>, 'predictProba' | 'predictProbaOne'>;

/** The bytes, single rows and `anywhere` all give the probabilities of the batch. */
async function assertRoutes(model: Classifier, data: readonly object[]) {
  const expected = await model.predictProba(data as never);
  const loaded = await P.load(await P.toBytes(model));
  assert.equal(await loaded.predictProba(data as never), expected);
  assertClose(
    data.map((row) => loaded.predictProbaOne(row as never)),
    expected,
  );
  await withFolder(async (folder) => {
    await loaded.save(folder);
    const card = JSON.parse(readFileSync(join(folder, 'model.json'), 'utf8')) as object;
    const anywhere = open(card, readFileSync(join(folder, 'weights.safetensors')));
    assertClose(
      data.map((row) => anywhere.predictProba(row)),
      expected,
    );
  });
  return loaded;
}

test('voting: soft is the weighted mean, and hard the weighted vote', async () => {
  const members = [await linear().fit(rows, 'grade'), await tree().fit(rows, 'grade')];
  const [a, b] = await Promise.all(members.map((model) => model.predictProba(rows)));
  const voting = new P.VotingClassifier(pair(), { voting: 'soft', weights: [1, 3] });
  const soft = await voting.fit(rows, 'grade');
  assertClose(
    await soft.predictProba(rows),
    a!.map((row, i) => row.map((p, k) => (p + 3 * b![i]![k]!) / 4)),
  );
  assertClose(await soft.transform(rows), join2(a!, b!));
  await assertRoutes(soft, rows);
  const hard = await voting.clone({ voting: 'hard' }).fit(rows, 'grade');
  assert.equal(await hard.predict(rows), await members[1]!.predict(rows));
  await assertRefused(() => hard.predictProba(rows), "voting: 'soft'");
  const tied = await voting.clone({ voting: 'hard', weights: null }).fit(rows, 'grade');
  const votes = await Promise.all(members.map((model) => model.predict(rows)));
  assert.equal(
    rows.map((row) => tied.predictOne(row)),
    votes[0]!.map((vote, i) => [vote, votes[1]![i]!].sort()[0]),
  );
});

test('stacking: the final estimator learns from out-of-fold outputs, with weights and groups', async () => {
  const call = { sampleWeight: X.map((_, i) => 1 + (i % 3)), groups: X.map((_, i) => i % 6) };
  const folds = { ...call, cv: 3 };
  const clip = (p: number) => Math.min(151 / 152, Math.max(1 / 152, p));
  const outOfFold = join2(
    await P.crossValPredict(svm(), X, flags, { ...folds, method: 'decisionFunction' }),
    (await P.crossValPredict(tree(), X, flags, { ...folds, method: 'predictProba' })).map(([, p]) =>
      Math.log(clip(p!) / clip(1 - p!)),
    ),
  );
  const final = await new P.LogisticRegression({ threads }).fit(outOfFold, flags, call);
  const stack = new P.StackingClassifier(
    [
      ['svm', svm()],
      ['tree', tree()],
    ],
    { cv: 3, threads },
  );
  const model = await stack.fit(X, flags, call);
  assert.equal(model.classes, [false, true]);
  const outputs = await model.transform(X);
  assertClose(await model.predictProba(X), await final.predictProba(outputs), 1e-3);
  assertClose(await model.decisionFunction(X), await final.decisionFunction(outputs), 1e-2);
  await assertRoutes(model, X);
});

test('stacking: a default stack is about as good as its best member, with rare or many classes', async () => {
  const tasks = [
    { size: 3000, classes: 2, spread: 1.5, labelOf: (i: number) => Number(i % 200 === 0) },
    { size: 400, classes: 16, spread: 1, labelOf: (i: number) => i % 16 },
  ];
  for (const { size, classes, spread, labelOf } of tasks) {
    const noise = createRandom(3, classes);
    const centres = upTo(classes).map(() => upTo(5).map(() => spread * noise.normal()));
    const draw = (count: number) => {
      const y = upTo(count).map(labelOf);
      return [y.map((k) => centres[k]!.map((x) => x + noise.normal())), y] as const;
    };
    const members = [
      ['tree', tree()],
      ['bayes', new P.GaussianNB()],
    ] as const;
    const stack = await new P.StackingClassifier(members, { threads }).fit(...draw(size));
    const heldOut = draw(6 * size);
    const [own, best] = await Promise.all(
      [stack, stack.namedEstimators['bayes'] as typeof stack].map((model) =>
        model.score(...heldOut),
      ),
    );
    assert.ok(own!.logLoss < 1.15 * best!.logLoss, `${own!.logLoss} against ${best!.logLoss}`);
    await withFolder(async (folder) => {
      await stack.save(folder);
      assert.match(readFileSync(join(folder, 'model.json'), 'utf8'), '"format": 9');
    });
  }
});

test('stacking: passthrough gives the final estimator the columns of a table or a matrix', async () => {
  const finalEstimator = new P.GradientBoostingClassifier({ nEstimators: 5 });
  const options = { finalEstimator, passthrough: true, cv: 2, threads };
  const model = await new P.StackingClassifier(pair(), options).fit(rows, 'grade');
  const names = (model.finalEstimator as P.ClassificationModel).featureNamesIn;
  assert.equal([names.length, names.slice(0, 3)], [9, ['a', 'b', 'town']]);
  const wide = (await model.transform(rows)).map((outputs, i) => ({
    ...rows[i]!,
    ...Object.fromEntries(outputs.map((p, j) => [names[3 + j]!, p])),
  }));
  const own = await (model.finalEstimator as P.ClassificationModel).predictProba(wide);
  assertClose(await model.predictProba(rows), own);
  await assertRoutes(model, rows);

  const far = numbers.map((y) => y + 1e9);
  const members = [['trees', new P.ExtraTreesRegressor({ nEstimators: 5 })]] as const;
  const ridge = { ...options, finalEstimator: new P.Ridge() };
  const regressor = await new P.StackingRegressor(members, ridge).fit(X, far);
  const inputs = join2(X, await regressor.transform(X));
  const expected = await (regressor.finalEstimator as P.RegressionModel).predict(inputs);
  assertClose(await regressor.predict(X), expected);
  assertClose(
    X.map((row) => regressor.predictOne(row)),
    expected,
  );
});

test('ensembles: a member may be a pipeline, an ensemble, a baseline or a fitted model', async () => {
  const table = X.map(([a, b, at], i) => ({ a: a!, b: b!, at: at!, y: flags[i]! }));
  const steps = [
    new P.StandardScaler(),
    new P.PolynomialFeatures(),
    new P.PCA({ nComponents: 4, whiten: true }),
  ];
  const estimators = [
    ['pipeline', P.makePipeline(...steps, linear())],
    ['calibrated', new P.CalibratedClassifierCV(svm(), { cv: 2 })],
    ['baseline', new P.DummyClassifier()],
    ['fitted', await tree().fit(table.slice(0, 50), 'y')],
  ] as const;
  const model = await new P.VotingClassifier(estimators, { voting: 'soft', threads }).fit(
    table,
    'y',
  );
  const own = await model.transform(table);
  const mean = own.map((row) => [0, 1].map((k) => sumBy(upTo(4), (m) => row[2 * m + k]!) / 4));
  assertClose(await model.predictProba(table), mean);
  const loaded = (await assertRoutes(model, table)) as unknown as typeof model;
  assert.equal(await loaded.transform(table), own);
  assert.equal(await loaded.score(table), await model.score(table));
  assert.equal(
    await (await loaded.clone({ threads }).fit(table, 'y')).predictProba(table),
    await model.predictProba(table),
  );
});

test('calibration: a fitted model gets the class frequencies of the weighted rows', async () => {
  const fitted = await tree().fit(X.slice(0, 60), flags.slice(0, 60));
  const [held, y] = [X.slice(60), flags.slice(60)];
  const sampleWeight = y.map((flag, i) => (i % 5 === 0 ? 0 : flag ? 3 : 1));
  const calibrated = new P.CalibratedClassifierCV(fitted, { method: 'isotonic', cv: 'prefit' });
  const model = await calibrated.fit(held, y, { sampleWeight });
  const shares = await model.predictProba(held);
  const weigh = (values: readonly number[]) =>
    sumBy(upTo(y.length), (i) => values[i]! * sampleWeight[i]!);
  assertClose([weigh(shares.map(([, p]) => p!))], [weigh(y.map(Number))], 1e-3);
  await assertRoutes(model, held);
});

test('calibration: several classes, with the models of the folds or one of all rows', async () => {
  for (const ensemble of [true, false]) {
    const model = await new P.CalibratedClassifierCV(svm(), { ensemble, cv: 3 }).fit(rows, 'grade');
    assert.is(model.estimators.length, ensemble ? 3 : 1);
    assertClose(
      (await model.predictProba(rows)).map((row) => sumBy(row)),
      rows.map(() => 1),
    );
    assert.ok((await model.score(rows)).logLoss < 1);
    await assertRoutes(model, rows);
  }
});

test('calibration: folds that hold out a single class share one curve', async () => {
  const sorted = upTo(X.length).sort((a, b) => Number(flags[a]) - Number(flags[b]));
  const splitByClass = (held: (row: number) => boolean) => [
    sorted.filter((row) => !held(row)),
    sorted.filter(held),
  ];
  const cv = [false, true].map((flag) =>
    splitByClass((row) => row % 2 === 0 && flags[row] === flag),
  );
  const fit = (options: object) =>
    new P.CalibratedClassifierCV(linear(), { cv: cv as never, ...options }).fit(X, flags);
  const pooled = await fit({ ensemble: false });
  assert.ok((await pooled.score(X, flags)).auc > 0.7);
  assert.equal(await (await fit({})).predictProba(X), await pooled.predictProba(X));
  await assertRefused(() => fit({ ensemble: true }), 'use ensemble: false');
});

test('ensembles: a fitted model needs rows of its own classes', async () => {
  const fitted = await tree().fit(
    X,
    grades.map((grade) => (grade === 'low' ? 'mid' : grade)),
  );
  const calibrated = new P.CalibratedClassifierCV(fitted);
  for (const estimator of [calibrated, new P.StackingClassifier([['tree', fitted]])])
    await assertRefused(() => estimator.fit(X, grades), 'fitted model, got "low"', 'ERR_DATA');
  await assertRefused(
    () =>
      calibrated.fit(
        X,
        X.map(() => 'mid'),
      ),
    'need two classes',
  );
});

test('ensembles: curves and default final estimators suit any unit of weights and targets', async () => {
  const [narrow, unit] = [X.map((row) => row.slice(0, 2)), 2 ** -12];
  const weigh = (scale: number) => ({ sampleWeight: X.map((_, i) => scale * (1 + (i % 3))) });
  for (const estimator of [
    new P.CalibratedClassifierCV(tree(), { cv: 2 }),
    new P.StackingClassifier([['tree', tree()]], { cv: 2, threads }),
  ]) {
    const predict = async (scale: number) =>
      (await estimator.fit(narrow, flags, weigh(scale))).predictProba(narrow);
    assertClose(await predict(unit), await predict(1));
  }
  const stack = new P.StackingRegressor([['line', new P.LinearRegression()]], { cv: 2, threads });
  const predict = async (scale: number) => {
    const model = await stack.fit(
      narrow,
      numbers.map((y) => scale * y),
    );
    return (await model.predict(narrow)).map((y) => y / scale);
  };
  assertClose(await predict(unit), await predict(1), 1e-3);
});

const createTunedVote = () =>
  new P.VotingClassifier(
    [
      ['unused', 'drop'],
      ['tuned', new P.KNeighborsClassifier({ threads })],
    ],
    { voting: 'soft' },
  );

test('stacking: the folds replay the members of a nested ensemble', async () => {
  /** Messages to the threads are a measure of work that no load affects. */
  async function countMessages(member: P.EnsembleMember) {
    const spy = mock.method(MessagePort.prototype, 'postMessage');
    await new P.StackingClassifier([['one', member]], { cv: 3, threads }).fit(X, flags);
    spy.mock.restore();
    return spy.mock.callCount();
  }
  const nested = await countMessages(createTunedVote());
  const plain = await countMessages(new P.KNeighborsClassifier({ threads }));
  assert.ok(nested <= 1.1 * plain, `${nested} against ${plain}`);
});

test('calibration: the clone of a loaded nested ensemble replays nothing', async () => {
  const fresh = new P.CalibratedClassifierCV(createTunedVote(), { cv: 2 });
  const loaded = await P.load(await P.toBytes(await fresh.fit(X, flags)), P.CalibratedClassifierCV);
  const other = numbers.map((y) => y > 2);
  assert.equal(
    await (await loaded.clone().fit(X, other)).predictProba(X),
    await (await fresh.fit(X, other)).predictProba(X),
  );
});

test('ensembles: a loaded one has its splitter, and asks for folds that it cannot store', async () => {
  const pairs = new P.KFold(2).split(X);
  const own = { split: () => pairs };
  for (const cv of [new P.RepeatedKFold({ nSplits: 2, nRepeats: 2, randomState: 5 }), pairs, own]) {
    const model = await new P.CalibratedClassifierCV(tree(), { cv }).fit(X, flags);
    const loaded = await P.load(await P.toBytes(await P.load(await P.toBytes(model))));
    const isStored = cv !== pairs && cv !== own;
    const error = await loaded
      .clone()
      .fit(X, flags)
      .then(() => '', String);
    assert.is(/pass them again as cv/.test(error), !isStored, error);
    const again = await loaded.clone(isStored ? {} : { cv }).fit(X, flags);
    assert.equal(await again.predictProba(X), await model.predictProba(X));
  }
});

test('ensembles: with times, no model learns from later rows', async () => {
  const time = upTo(X.length);
  const calibrated = new P.CalibratedClassifierCV(tree(), { cv: 2 });
  const changed = flags.map((flag, i) => (i < 100 ? flag : !flag));
  const models = [
    await calibrated.fit(X, flags, { time }),
    await calibrated.fit(X, changed, { time }),
  ];
  const [a, b] = await Promise.all(models.map((model) => model.estimators[1]!.predictProba(X)));
  assert.equal(a, b);
});

test('ensembles: a class of one row keeps its column', async () => {
  for (const y of [grades.with(0, 'rare'), X.map((_, i) => (i === 0 ? 'rare' : 'usual'))]) {
    for (const estimator of [
      new P.StackingClassifier(
        [
          ['svm', svm()],
          ['tree', tree()],
        ],
        { cv: 2, threads },
      ),
      new P.CalibratedClassifierCV(svm(), { cv: 2 }),
      new P.CalibratedClassifierCV(svm(), { cv: 2, ensemble: false }),
    ]) {
      const model = await estimator.fit(X, y);
      assert.equal(model.classes, [...new Set(y)].sort());
      assertClose(
        (await model.predictProba(X)).map((row) => sumBy(row)),
        X.map(() => 1),
      );
    }
  }
});

test('ensembles: nested options in clone, getParams and searches', async () => {
  const stack = new P.StackingClassifier(pair(), { cv: 2, threads });
  const changed = stack.clone({ tree__maxDepth: 1, finalEstimator__C: 9, linear: 'drop' });
  assert.equal(
    [changed.getParams()['tree__maxDepth'], changed.getParams()['finalEstimator__C']],
    [1, 9],
  );
  assert.is(stack.getParams()['tree__maxDepth'], 3);
  assert.equal(Object.keys((await changed.fit(X, flags)).namedEstimators), ['tree']);
  const voting = new P.VotingClassifier([['tree', tree()]]);
  const search = await P.gridSearch(voting, { tree__maxDepth: [1, 3] }, X, grades, { cv: 2 });
  assert.equal(search.bestParams, { tree__maxDepth: 3 });
});

test('ensembles: what they cannot do is refused', async () => {
  const own = { fit: () => Promise.resolve({ predict: () => [] }) };
  const clusters = P.makePipeline(new P.KMeans({ nClusters: 2, threads }), linear());
  const fit = (member: P.EnsembleMember, options = {}) =>
    new P.VotingClassifier([['one', member]], options).fit(X, flags);
  await assertRefused(() => new P.VotingClassifier([linear()] as never), 'takes named estimators');
  await assertRefused(() => new P.VotingClassifier(pair(), { weights: [1] }), 'weights must be 2');
  await assertRefused(() => new P.VotingClassifier(pair(), { forest__C: 1 }), 'linear__ or tree__');
  await assertRefused(() => fit(own), 'one is a custom one');
  await assertRefused(() => fit(clusters), 'the step kmeans');
  await assertRefused(() => fit(new P.Ridge({ threads })), 'one must be a classifier');
  await assertRefused(
    () => new P.VotingClassifier([['one', new P.Ridge()]]).fit(X, grades),
    'one must be a classifier',
  );
  await assertRefused(() => fit(svm(), { voting: 'soft' }), 'CalibratedClassifierCV');
  await assertRefused(() => fit(tree(), { signal: AbortSignal.abort() }), 'abort', 'ERR_ABORTED');
  await assertRefused(
    () => new P.CalibratedClassifierCV(svm(), { cv: 'prefit' }).fit(X, flags),
    'must be a fitted model',
  );
  const model = await new P.VotingClassifier(pair()).fit(X, flags);
  await assertRefused(() => model.predict([[NaN, 0, 1e9]]), 'finite number for the member linear');
  const replay = () => new P.LogisticRegression({ settings: model }).fit(X, flags);
  assert.equal(await captureWarnings(() => assertRefused(replay, 'from a single model')), []);
});

test.run();
