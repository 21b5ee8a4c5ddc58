// Base margins in the library: against the equations of the optimum, and on every route that rows take.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import * as library from '../../../src/index.ts';
import { open } from '../../../src/models/anywhere/index.ts';
import { assertClose } from '../../helpers/close-lists.ts';
import { withFolder } from '../../helpers/command.ts';
import { captureRefusal } from '../../helpers/refusal.ts';

const {
  GradientBoostingClassifier,
  GradientBoostingRegressor,
  LogisticRegression,
  PoissonRegressor,
} = library;
test.after(library.close);

const { below } = createPrng(5);
const draw = () => below(2048) / 1024 - 1;
const X = upTo(200).map(() => [draw(), draw()]);
const baseMargin = X.map(([a]) => a! + 2 * draw());
const scores = X.map(([a, b], i) => 0.5 + a! - b! + baseMargin[i]!);
const amounts = scores.map((score) => Math.exp(score + draw()));
const classes = scores.map((score) => Number(score + 2 * draw() > 0));
const toRows = (y: readonly number[]) =>
  X.map(([a, b], i) => ({ a, b, m: baseMargin[i], y: y[i] }));
const options = { threads: 1 };
const trees = { ...options, nEstimators: 8, maxDepth: 2 };

test('generalized linear models solve their score equations, also where rows weigh 0', async () => {
  const sampleWeight = X.map((_, i) => i % 3);
  const call = { baseMargin, sampleWeight };
  const assertOptimal = (residuals: readonly number[]) => {
    const sum = (j: number) =>
      sumBy(upTo(200), (i) => sampleWeight[i]! * residuals[i]! * (X[i]![j] ?? 1));
    assertClose(
      [0, 1, 2].map((j) => sum(j) / 200),
      [0, 0, 0],
      1e-4,
    );
  };
  for (const power of [0, 1, 1.5, 2]) {
    const model = await new library.TweedieRegressor({ ...options, power, alpha: 0 }).fit(
      X,
      amounts,
      call,
    );
    const [a, b] = model.coef;
    const means = X.map((x, i) =>
      (power ? Math.exp : Number)(model.intercept + a! * x[0]! + b! * x[1]! + baseMargin[i]!),
    );
    assertClose(await model.predict(X, { baseMargin }), means);
    assertOptimal(means.map((mean, i) => (amounts[i]! - mean) * (power ? mean ** (1 - power) : 1)));
  }
  const model = await new LogisticRegression({ ...options, penalty: null }).fit(X, classes, call);
  const [[a, b]] = model.coef as [number[]];
  const logOdds = X.map((x, i) => model.intercept[0]! + a! * x[0]! + b! * x[1]! + baseMargin[i]!);
  assertClose(await model.decisionFunction(X, { baseMargin }), logOdds);
  assertOptimal(logOdds.map((score, i) => classes[i]! - 1 / (1 + Math.exp(-score))));
  assertClose(
    [model.summary.metrics['trainAccuracy']!],
    [(await model.score(X, classes, call)).accuracy],
  );
});

test('an exposure is the margin of its logarithm, also beside weights of 0', async () => {
  const sampleWeight = X.map((_, i) => i % 3);
  const exposed = X.map((row, i) => [...row, Math.exp(baseMargin[i]!)]);
  const create = (more = {}) => new PoissonRegressor({ ...options, alpha: 0, ...more });
  const byExposure = await create({ exposure: '2' }).fit(exposed, amounts, { sampleWeight });
  const byMargin = await create().fit(X, amounts, { sampleWeight, baseMargin });
  assertClose(await byExposure.predict(exposed), await byMargin.predict(X, { baseMargin }), 1e-4);
});

test('boosting from the scores of a model continues that model', async () => {
  const create = (more = {}) =>
    new GradientBoostingClassifier({ ...trees, learningRate: 0.3, ...more });
  const first = await create().fit(X, classes);
  const margins = { baseMargin: await first.decisionFunction(X) };
  const second = await create().fit(X, classes, margins);
  const whole = await create({ nEstimators: 16 }).fit(X, classes);
  const { logLoss } = await second.score(X, classes, margins);
  assertClose([logLoss], [(await whole.score(X, classes)).logLoss], 0.01);
  const last = [...(await second.stagedPredictProba(X, margins))].at(-1);
  assertClose(last.flat(), (await second.predictProba(X, margins)).flat());
});

test('the loss of a validation set is that of its own margins', async () => {
  const held = baseMargin.map((margin) => margin / 2);
  const model = new GradientBoostingClassifier(trees);
  const byList = await model.fit(X, classes, {
    baseMargin,
    evalSet: { X, y: classes, baseMargin: held },
  });
  const { logLoss } = await byList.score(X, classes, { baseMargin: held });
  assertClose([byList.bestScore], [logLoss]);
  const evalSet = toRows(classes).map((row, i) => ({ ...row, m: held[i] }));
  for (const estimator of [model, library.makePipeline(new library.StandardScaler(), model)]) {
    const fitted = await estimator.fit(toRows(classes), 'y', { baseMargin: 'm', evalSet });
    assertClose([(await fitted.score(evalSet))['logLoss']!], [logLoss]);
  }
  assert.match(
    await captureRefusal(() => model.fit(X, classes, { baseMargin, evalSet: [[X, classes]] })),
    /ERR_CONFIG.*each validation row/,
  );
});

test('folds, searches and pipelines give each row its margin, as a list or a column', async () => {
  const { crossValPredict, gridSearch, makePipeline, StandardScaler } = library;
  const [rows, cv] = [toRows(amounts), [[upTo(120), upTo(80).map((i) => 120 + i)]] as const];
  const model = new PoissonRegressor({ ...options, alpha: 0 });
  const half = await model.fit(X.slice(0, 120), amounts.slice(0, 120), {
    baseMargin: baseMargin.slice(0, 120),
  });
  const expected = await half.predict(X.slice(120), { baseMargin: baseMargin.slice(120) });
  const chain = (last: typeof model) =>
    makePipeline(new StandardScaler(), new library.PCA(options), last);
  for (const predicted of [
    await crossValPredict(model, X, amounts, { cv, baseMargin }),
    await crossValPredict(model, rows, 'y', { cv, baseMargin: 'm' }),
    await crossValPredict(chain(model), X, amounts, { cv, baseMargin }),
    await crossValPredict(chain(model), rows, 'y', { cv, baseMargin: 'm' }),
    await crossValPredict(chain(model.clone({ baseMargin: 'm' })), rows, 'y', { cv }),
  ])
    assertClose(predicted.slice(120), expected, 1e-3);
  const scoring = library.makeScorer(library.meanPoissonDeviance, { greaterIsBetter: false });
  const byList = await gridSearch(model, { alpha: [0, 9] }, X, amounts, {
    cv,
    baseMargin,
    scoring,
  });
  const byName = await gridSearch(model, { alpha: [0, 9] }, rows, 'y', {
    cv,
    baseMargin: 'm',
    scoring,
  });
  assertClose(
    [byList.bestScore],
    [-library.meanPoissonDeviance(amounts.slice(120), expected)],
    1e-3,
  );
  assertClose(
    await byName.bestEstimator.predict(rows),
    await byList.bestEstimator.predict(X, { baseMargin }),
    1e-3,
  );
  const importances = [
    await library.permutationImportance(byList.bestEstimator, X, amounts, {
      baseMargin,
      nRepeats: 1,
    }),
    await library.permutationImportance(byName.bestEstimator, rows, 'y', { nRepeats: 1 }),
  ];
  assertClose(importances[0]!.importancesMean, importances[1]!.importancesMean, 1e-3);
  const curves = [
    await byList.bestEstimator.explain(X, { baseMargin }),
    await byName.bestEstimator.explain(rows.map(({ y: _, ...row }) => row)),
  ].map(({ columns }) => columns[0]!.partialDependence.map(({ score }) => score));
  assertClose(curves[0]!, curves[1]!, 1e-3);
});

test('a warm start and intervals keep the margins', async () => {
  const rows = toRows(scores);
  const create = (more = {}) =>
    new GradientBoostingRegressor({ ...trees, baseMargin: 'm', ...more });
  const warmStart = await create().fit(rows, 'y');
  const continued = await create({ warmStart }).fit(rows, 'y');
  assert.ok((await continued.score(rows)).rmse < (await warmStart.score(rows)).rmse);
  for (const model of [continued, await create({ interval: 80 }).fit(rows, 'y')]) {
    assert.match(
      await captureRefusal(() => model.predict([{ a: 0, b: 0, m: null }])),
      /ERR_DATA.*"m"/,
    );
    if (model === continued) continue;
    const [low, high] = await model.predictIntervals([0, 100].map((m) => ({ a: 0, b: 0, m })));
    assertClose(
      Object.values(high!),
      Object.values(low!).map((end) => end + 100),
    );
    assertClose(
      Object.values(model.intervalOf({ a: 0, b: 0, m: 100, y: 0 })),
      Object.values(high!),
    );
  }
  const without = new GradientBoostingRegressor({ ...trees, warmStart, baseMargin: null });
  assert.match(await captureRefusal(() => without.fit(rows, 'y')), /ERR_CONFIG.*warm start/);
});

test('a saved model has format 8, needs its margin anywhere, and is not exported without it', async () => {
  const model = await new LogisticRegression(options).fit(X, classes, { baseMargin });
  await withFolder(async (folder) => {
    const path = join(folder, 'model');
    await model.save(path);
    const card = JSON.parse(readFileSync(join(path, 'model.json'), 'utf8'));
    assert.is(card.format, 8);
    const opened = open(card, readFileSync(join(path, 'weights.safetensors')));
    const [expected] = await model.predictProba([X[0]!], { baseMargin: [3] });
    assertClose(opened.predictProba(X[0]!, { baseMargin: 3 }), expected!);
    assert.match(await captureRefusal(() => X.map(opened.predict)), /ERR_CONFIG.*base margin/);
    assert.match(
      await captureRefusal(() => library.convert(path, join(folder, 'model.json'))),
      /ERR_CONFIG.*\nexport it to FILE.onnx/,
    );
  });
});

test('margins that are missing, invalid or of no use are errors', async () => {
  const [rows, poisson] = [toRows(amounts), new PoissonRegressor({ ...options, alpha: 0.1 })];
  const byName = await poisson.fit(rows, 'y', { baseMargin: 'm' });
  const plain = await poisson.fit(X, amounts);
  for (const [call, pattern] of [
    [() => byName.predict([{ a: 1, b: 1 }]), /ERR_DATA.*"m"/],
    [
      () => byName.predict([{ a: 1, b: 1, m: null }]),
      /ERR_DATA rows\[0\]: column "m" needs a number/,
    ],
    [() => byName.predictOne({ a: 1, b: 1, m: null } as never), /ERR_CONFIG.*"m"/],
    [() => byName.predict(rows, { baseMargin }), /ERR_CONFIG.*"m"/],
    [() => byName.predict([{ a: 1, b: 1, m: 365 }]), /ERR_DATA.*logarithm/],
    [() => plain.predict(X, { baseMargin }), /ERR_CONFIG.*fitted with/],
    [() => plain.predictOne(X[0]!, { baseMargin: 1 }), /ERR_CONFIG.*fitted with/],
    [() => poisson.fit(X, amounts, { baseMargin: [1] }), /ERR_CONFIG.*200 values/],
    [() => poisson.fit(X, amounts, { baseMargin: baseMargin.with(7, NaN) }), /ERR_CONFIG.*row 7/],
    [
      () => poisson.fit([...rows, { a: 1, b: 1, y: 1 }], 'y', { baseMargin: 'm' }),
      /ERR_DATA.*row 201/,
    ],
    [() => poisson.clone({ baseMargin: 'm' }).fit(rows, 'y', { baseMargin }), /ERR_CONFIG.*both/],
    [
      () => poisson.clone({ exposure: 'y' }).fit(rows, amounts, { baseMargin }),
      /ERR_CONFIG.*exclusive/,
    ],
    [() => new library.LinearSVR(options).fit(X, amounts, { baseMargin }), /ERR_CONFIG.*takes no/],
    [
      () => new library.RandomForestRegressor({ baseMargin: 'm' } as never).fit(rows, 'y'),
      /ERR_CONFIG.*baseMargin/,
    ],
    [
      () => library.crossValScore(new library.DummyClassifier(), X, classes, { baseMargin }),
      /ERR_CONFIG.*takes no/,
    ],
  ] as const)
    assert.match(await captureRefusal(call), pattern, String(call));
});

test("a user's estimator passes the margins on, or is refused", async () => {
  const { crossValScore, makePipeline, StandardScaler } = library;
  const ridge = new library.Ridge(options);
  const wrap = (fit: typeof ridge.fit) => ({ params: {}, clone: () => wrap(fit), fit });
  const passing = wrap((...parts: [never, never]) => ridge.fit(...parts));
  const dropping = wrap((rows: never, y: never) => ridge.fit([...(rows as [])], y));
  for (const [rows, y, call] of [
    [X, scores, { baseMargin }],
    [toRows(scores), 'y', { baseMargin: 'm' }],
  ] as [never, never, object][]) {
    const folds = { ...call, cv: 2 };
    assert.equal(
      await crossValScore(passing, rows, y, folds),
      await crossValScore(ridge, rows, y, folds),
    );
    for (const run of [
      () => crossValScore(dropping, rows, y, folds),
      () => makePipeline(new StandardScaler(), dropping).fit(rows, y, call),
    ])
      assert.match(await captureRefusal(run), /ERR_CONFIG your own fit ignores baseMargin/);
  }
});

test('a fold with one class to train on predicts it, whatever the margins', async () => {
  const [first, second] = [0, 1].map((k) => upTo(200).filter((i) => classes[i] === k));
  const call = { baseMargin, cv: [[first!, second!]] as const };
  assert.equal(await library.crossValScore(new LogisticRegression(options), X, classes, call), [0]);
});

test('ensembles take margins, however they arrive', async () => {
  const [rows, member] = [toRows(classes), new LogisticRegression({ ...options, C: 1e4 })];
  const named = member.clone({ baseMargin: 'm' });
  const scaled = library.makePipeline(new library.StandardScaler(), named);
  for (const create of [
    (one: library.EnsembleMember) =>
      new library.VotingClassifier([['one', one]], { voting: 'soft' }),
    (one: library.EnsembleMember) => new library.StackingClassifier([['one', one]], { cv: 2 }),
    (one: library.EnsembleMember) => new library.CalibratedClassifierCV(one, { cv: 2 }),
  ]) {
    const listed = await create(member).fit(X, classes, { baseMargin });
    const expected = (await listed.predictProba(X, { baseMargin })).flat();
    assertClose(listed.predictProbaOne(X[0]!, { baseMargin: baseMargin[0] }), expected.slice(0, 2));
    assert.match(await captureRefusal(() => listed.predict(X)), /ERR_CONFIG.*baseMargin/);
    for (const one of [named, scaled]) {
      const model = await create(one).fit(rows, 'y');
      const probabilities = await model.predictProba(rows);
      assertClose(probabilities.flat(), expected, 1e-3);
      assertClose(model.predictProbaOne(rows[0]!), probabilities[0]!);
    }
  }
});

test.run();
