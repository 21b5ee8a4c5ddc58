// Base margins with a number for each of more than two classes, in boosting and multinomial logistic regression.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { softmax } from '../../../src/base/softmax.ts';
import * as library from '../../../src/index.ts';
import { open } from '../../../src/models/anywhere/index.ts';
import { assertClose } from '../../helpers/close-lists.ts';
import { withFolder } from '../../helpers/command.ts';
import { captureRefusal } from '../../helpers/refusal.ts';

const { GradientBoostingClassifier, LogisticRegression, makePipeline, StandardScaler } = library;
test.after(library.close);

const { below } = createPrng(7);
const draw = () => below(2048) / 1024 - 1;
const X = upTo(240).map(() => [draw(), draw()]);
const baseMargin = X.map(([a]) => [a! + 2 * draw(), 2 * draw() - 3, 2 * draw() + 1]);
const y = X.map(([a, b], i) => {
  const scores = [a!, 3 - b!, b! - 1].map((score, k) => score + baseMargin[i]![k]! + 2 * draw());
  return scores.indexOf(Math.max(...scores));
});
const names = ['p', 'q', 'r'];
// The columns of the table are in another order than the classes.
const toRows = (margins: readonly number[][]) =>
  margins.map(([p, q, r], i) => ({ r, a: X[i]![0], p, b: X[i]![1], q, y: y[i] }));
const rows = toRows(baseMargin);
const options = { threads: 1 };
const trees = { ...options, nEstimators: 8, maxDepth: 2, learningRate: 0.3 };
const boosting = new GradientBoostingClassifier(trees);
const linear = new LogisticRegression({ ...options, C: 1, standardize: false });
const estimators = [boosting, linear as unknown as typeof boosting];

test('multinomial regression solves its score equations, also with far margins and rows of weight 0', async () => {
  const sampleWeight = X.map((_, i) => i % 3);
  for (const [scale, classes, more] of [
    [1, 3, {}],
    [10, 3, {}],
    [1, 2, { method: 'descent' }],
    [1, 2, { method: 'auto' }],
  ] as const) {
    const margins = baseMargin.map((row) => row.map((margin) => scale * margin));
    const labels = y.map((k) => Math.min(k, classes - 1));
    const given = { baseMargin: classes > 2 ? margins : margins.map((row) => row[1]!) };
    const call = { ...given, sampleWeight };
    const model = await linear.clone(more).fit(X, labels, call);
    const p = X.map((x, i) =>
      softmax(
        upTo(classes).map((k) => {
          const margin = classes > 2 || k > 0 ? margins[i]![k]! : 0;
          const own = k - classes + model.coef.length;
          const [a, b] = model.coef[own] ?? [0, 0];
          return (model.intercept[own] ?? 0) + a! * x[0]! + b! * x[1]! + margin;
        }),
      ),
    );
    assertClose((await model.predictProba(X, given)).flat(), p.flat());
    assertClose((await model.predictLogProba(X, given)).flat().map(Math.exp), p.flat());
    assertClose(model.predictProbaOne(X[0]!, { baseMargin: given.baseMargin[0] }), p[0]!);
    const gradient = (k: number, j: number) =>
      sumBy(
        upTo(240),
        (i) => sampleWeight[i]! * (p[i]![k]! - Number(labels[i] === k)) * (X[i]![j] ?? 1),
      );
    assertClose([gradient(0, 2) / 240, gradient(1, 2) / 240], [0, 0], 1e-3);
    for (let k = 0; classes > 2 && k < classes; k++)
      assertClose([-gradient(k, 0), -gradient(k, 1)], model.coef[k]!, 0.02);
    const { accuracy } = await model.score(X, labels, call);
    assertClose([model.summary.metrics['trainAccuracy']!], [accuracy]);
  }
});

test('a flat matrix of margins equals their list, and both are read as they were at the call', async () => {
  const pipeline = makePipeline(new StandardScaler(), boosting);
  const expected = await (await pipeline.fit(X, y, { baseMargin })).predictProba(X, { baseMargin });
  const flat = { data: baseMargin.flat(), shape: [240, 3] as const };
  const list = structuredClone(baseMargin);
  const fits = [flat, list].map((given) => pipeline.fit(X, y, { baseMargin: given }));
  for (const values of [flat.data, ...list]) values.fill(0);
  const intact = { baseMargin: { ...flat, data: baseMargin.flat() } };
  for (const model of await Promise.all(fits))
    assert.equal(await model.predictProba(X, intact), expected);
  for (const [data, pattern] of [
    [flat.data.with(22, NaN), /item 1.*row 7/],
    [flat.data.slice(1), /240 × 3/],
  ] as const) {
    const fit = () => boosting.fit(X, y, { baseMargin: { ...flat, data } });
    assert.match(await captureRefusal(fit), pattern);
  }
});

test('boosting starts from the best constants beside the margins', async () => {
  for (const scale of [1, 10]) {
    const call = { baseMargin: baseMargin.map((row) => row.map((margin) => scale * margin)) };
    const model = await boosting.clone({ nEstimators: 1, learningRate: 1e-9 }).fit(X, y, call);
    const p = await model.predictProba(X, call);
    assertClose(
      upTo(3).map((k) => sumBy(p, (row) => row[k]!)),
      upTo(3).map((k) => (240 * (y.filter((own) => own === k).length + 0.5)) / 241.5),
      1e-4,
    );
  }
});

test('boosting from the scores of a model continues that model, as a warm start does', async () => {
  const first = await boosting.fit(X, y);
  const margins = { baseMargin: await first.decisionFunction<number[]>(X) };
  const second = await boosting.fit(X, y, margins);
  const whole = await boosting.clone({ nEstimators: 16 }).fit(X, y);
  const { logLoss } = await second.score(X, y, margins);
  assertClose([logLoss], [(await whole.score(X, y)).logLoss], 0.005);
  const last = [...(await second.stagedPredictProba(X, margins))].at(-1);
  assertClose(last.flat(), (await second.predictProba(X, margins)).flat());
  const warmStart = await boosting.fit(X, y, { baseMargin });
  const [continued, longer] = [
    await boosting.clone({ warmStart }).fit(X, y, { baseMargin }),
    await boosting.clone({ nEstimators: 16 }).fit(X, y, { baseMargin }),
  ];
  assertClose(
    [(await continued.score(X, y, { baseMargin })).logLoss],
    [(await longer.score(X, y, { baseMargin })).logLoss],
    0.005,
  );
  assert.equal(await warmStart.apply(X), await warmStart.apply(X, { baseMargin }));
});

test('a custom objective gets scores with the margins of their classes', async () => {
  const objective = ({ scores, labels, gradients, hessians }: library.ObjectiveBatch) =>
    labels.forEach((label, row) =>
      softmax(Array.from(scores.subarray(3 * row, 3 * row + 3))).forEach((p, k) => {
        gradients[3 * row + k] = p - Number(label === k);
        hessians[3 * row + k] = 2 * p * (1 - p);
      }),
    );
  const [custom, builtIn] = [
    await boosting.clone({ objective }).fit(X, y, { baseMargin }),
    await boosting.fit(X, y, { baseMargin }),
  ];
  assertClose(
    [(await custom.score(X, y, { baseMargin })).logLoss],
    [(await builtIn.score(X, y, { baseMargin })).logLoss],
    0.01,
  );
});

test('the loss of a validation set is that of its own margins', async () => {
  const held = baseMargin.map((row) => row.map((margin) => margin / 2));
  const byList = { baseMargin, evalSet: { X, y, baseMargin: held } };
  const fitted = await boosting.fit(X, y, byList);
  const { logLoss } = await fitted.score(X, y, { baseMargin: held });
  assertClose([fitted.bestScore], [logLoss]);
  const [evalSet, scaled] = [toRows(held), makePipeline(new StandardScaler(), boosting)];
  const chained = await scaled.fit(X, y, byList);
  assertClose([chained.model.bestScore], [logLoss]);
  for (const estimator of [boosting, scaled]) {
    const model = await estimator.fit(rows, 'y', { baseMargin: names, evalSet });
    assertClose([(await model.score(evalSet))['logLoss']!], [logLoss]);
  }
});

test('columns, positions and lists give the same model, in folds and pipelines too', async () => {
  const cv = [[upTo(160).map((i) => 80 + i), upTo(80)]] as const;
  const matrix = X.map((row, i) => [...row, ...baseMargin[i]!.toReversed()]);
  for (const model of estimators) {
    const part = await model.fit(X.slice(80), y.slice(80), { baseMargin: baseMargin.slice(80) });
    const expected = (await part.predictProba(X, { baseMargin })).slice(0, 80).flat();
    const chain = (last: typeof model) =>
      makePipeline(new StandardScaler({ withStd: false }), last);
    const predict = (estimator: object, ...[data, labels, call]: [unknown, unknown, object?]) =>
      library.crossValPredict(estimator as never, data as never, labels as never, {
        ...call,
        cv,
        method: 'predictProba',
      }) as Promise<number[][]>;
    for (const predicted of [
      await predict(model, X, y, { baseMargin: baseMargin.map((row) => Float32Array.from(row)) }),
      await predict(model, rows, 'y', { baseMargin: names }),
      await predict(model, matrix, y, { baseMargin: '4,3,2' }),
      await predict(model.clone({ baseMargin: names }), rows, 'y'),
      await predict(chain(model), X, y, { baseMargin }),
      await predict(chain(model), rows, 'y', { baseMargin: names }),
      await predict(chain(model.clone({ baseMargin: names })), rows, 'y'),
    ])
      assertClose(predicted.slice(0, 80).flat(), expected, 1e-3);
    const chained = await chain(model).fit(rows, 'y', { baseMargin: names });
    assertClose(chained.predictProbaOne(rows[5]!), (await chained.predictProba(rows))[5]!);
    const importances = await library.permutationImportance(chained, rows, 'y', { nRepeats: 1 });
    assert.is(importances.importancesMean.length, 2);
  }
});

test('raw scores, SHAP values and saved models include the margins', async () => {
  for (const estimator of estimators) {
    const model = await estimator.fit(rows, 'y', { baseMargin: names });
    const p = await model.predictProba(rows);
    assertClose((await model.decisionFunction<number[]>(rows)).flatMap(softmax), p.flat());
    for (const label of [0, 2])
      for (const some of [rows, rows.slice(0, 1)]) {
        const { features, values, baseValue } = await model.shapValues(some, { label });
        assert.equal(features, ['a', 'b', 'p,q,r']);
        assertClose(
          values.map((row) => 1 / (1 + Math.exp(-baseValue - sumBy([...row])))),
          some.map((_, i) => p[i]![label]!),
        );
      }
    const byList = await estimator.fit(X, y, { baseMargin });
    const [named, listed] = [
      await model.explain(rows),
      await byList.explain(X, { y, baseMargin }),
    ].map(({ columns }) => columns[0]!.partialDependence.map(({ score }) => score));
    assertClose(named!, listed!, 1e-3);
    await withFolder(async (folder) => {
      await model.save(folder);
      const card = JSON.parse(readFileSync(join(folder, 'model.json'), 'utf8'));
      assert.is(card.format, 8);
      const opened = open(card, readFileSync(join(folder, 'weights.safetensors')));
      assertClose(opened.predictProba(rows[3]!), p[3]!);
      assert.match(
        await captureRefusal(() => opened.predict({ ...rows[3], q: null })),
        /3 numbers/,
      );
    });
  }
});

test('rows keep their margins in a prediction of several parts', async () => {
  const model = await boosting.fit(X, y, { baseMargin });
  const repeat = <T>(list: readonly T[]) => upTo(547).flatMap(() => list);
  const predicted = await model.predict(repeat(X), { baseMargin: repeat(baseMargin) });
  assert.equal(predicted.slice(-240), await model.predict(X, { baseMargin }));
});

test('a column with a comma in its name is still one margin', async () => {
  const table = X.map(([a], i) => ({ a, 'p,q': baseMargin[i]![0], y: Number(y[i] === 0) }));
  for (const estimator of [boosting, makePipeline(new StandardScaler(), boosting)]) {
    const model = await estimator.fit(table, 'y', { baseMargin: 'p,q' });
    assert.equal(
      await model.predict([
        { a: 0, 'p,q': 50 },
        { a: 0, 'p,q': -50 },
      ]),
      [1, 0],
    );
  }
});

test('margins that do not match the classes are errors', async () => {
  const pairs = baseMargin.map((row) => row.slice(1));
  const wide = baseMargin.map((row) => [...row, 0]);
  const [withoutOne, ones] = [false, true].map((is) =>
    upTo(240).filter((i) => (y[i] === 1) === is),
  );
  for (const model of estimators) {
    const byList = await model.fit(X, y, { baseMargin });
    const byName = await model.fit(rows, 'y', { baseMargin: names });
    for (const [call, pattern] of [
      [() => model.fit(X, y, { baseMargin: pairs }), /3 classes.*\(0, 1, 2\), got 2/],
      [() => model.fit(X, y, { baseMargin: wide }), /3 classes.*got 4/],
      [() => model.fit(X, y, { baseMargin: y }), /3 classes.*got 1/],
      [() => model.fit(rows, 'y', { baseMargin: ['p', 'q'] }), /3 classes.*got 2/],
      [() => model.fit(rows, 'y', { baseMargin: ['p', 'q', 's'] }), /"s"/],
      [() => model.fit(rows, 'y', { baseMargin: ['p', 'q,r'] }), /no comma/],
      [() => model.fit(X, y, { baseMargin: baseMargin.slice(1) }), /240 values/],
      [() => model.fit(X, y, { baseMargin: baseMargin.with(7, [1, 2]) }), /row 7 must have 3/],
      [() => model.fit(X, y, { baseMargin: baseMargin.with(7, [1, NaN, 2]) }), /item 1.*row 7/],
      [() => model.fit(X, y, { baseMargin, sampleWeight: y }), /classes 1 and 2.*got 3/],
      [
        () => library.crossValScore(model, X, y, { baseMargin, cv: [[withoutOne!, ones!]] }),
        /classes 0 and 2.*each fold/,
      ],
      [() => byList.predict(X), /3 classes, got none/],
      [() => byList.predict(X, { baseMargin: y }), /3 classes, got 1/],
      [() => byList.decisionFunction(X, { baseMargin: wide }), /3 classes, got 4/],
      [() => byList.predictOne(X[0]!, { baseMargin: 0 }), /3 numbers/],
      [
        () => byName.predict([{ ...rows[0], q: null }]),
        /ERR_DATA rows\[0\]: column "q" needs a number/,
      ],
      [() => byName.predict(rows, { baseMargin: names.toReversed() }), /"p,q,r"/],
      [
        () => model.clone({ warmStart: byName }).fit(rows, 'y', { baseMargin: names.toReversed() }),
        /warm start/,
      ],
      [
        () => model.clone({ warmStart: byList }).fit(X, y.with(0, 3), { baseMargin: wide }),
        /warm start/,
      ],
    ] as const)
      assert.match(await captureRefusal(call), pattern, String(call));
  }
  for (const [call, pattern] of [
    [
      () => boosting.fit(X, y, { baseMargin, evalSet: { X, y, baseMargin: pairs } }),
      /validation row.*got 2/,
    ],
    [
      () => boosting.fit(X, y, { baseMargin, evalSet: { X, y, baseMargin: names } }),
      /list of numbers/,
    ],
    [() => new library.Ridge(options).fit(X, y, { baseMargin }), /one number for each row, got 3/],
    [() => linear.clone({ solver: 'sgd', baseMargin: names }).fit(rows, 'y'), /Newton/],
  ] as const)
    assert.match(await captureRefusal(call), pattern, String(call));
});

test.run();
