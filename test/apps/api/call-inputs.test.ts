// What a call makes of arguments that were meant for something else: bytes, tensors, shared options, a model as text.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import * as P from '../../../src/index.ts';
import { assertRefused } from '../../helpers/refused-calls.ts';

test.before(() => void process.removeAllListeners('warning'));
test.after(P.close);

const one = { threads: 1 };
const rows = upTo(60).map((i) => ({ day: 60 - i, x: (i * 7) % 11, y: (i * 7) % 11 > 7 }));
const X = rows.map(({ day, x }) => [day, x]);
const y = rows.map((row) => row.y);
const logistic = new P.LogisticRegression({ ...one, C: 1 });
const ridge = new P.Ridge({ ...one, alpha: 1 });

test('bytes are no vector', async () => {
  const blobs = X.map((row) => Buffer.from(Float32Array.from(row).buffer));
  for (const estimator of [new P.KMeans(one), new P.StandardScaler()])
    await assertRefused(() => estimator.fit(blobs), 'a Buffer: for float32 values');
  const index = new P.VectorIndex(one);
  for (const blob of [blobs[0]!, new Uint8Array(blobs[0]!)]) {
    for (const call of [() => index.upsert(['a'], [blob]), () => index.search(blob)])
      assert.match((await call().catch((error) => error))?.message, 'got bytes');
  }
});

test('a matrix of another package is named, with the method that converts it', async () => {
  class Tensor {
    shape = [60, 2];
    data = () => X.flat();
    arraySync = () => X;
  }
  class DenseMatrix {
    isMatrix = true;
    toArray = () => X;
    [Symbol.iterator] = () =>
      X.flat()
        .map((value) => ({ value }))
        .values();
  }
  await assertRefused(
    () => logistic.fit(new Tensor() as never, y),
    'Tensor: pass the result of its arraySync()',
  );
  await assertRefused(() => logistic.fit(new DenseMatrix(), y), 'of its toArray()');
});

test('an option that cannot change the result is accepted, and any other is refused', async () => {
  const model = await logistic.fit(X, y);
  const predicted = await model.predict(X);
  const shared = {
    threads: 1,
    verbose: false,
    randomState: 2,
    groups: y,
    sampleWeight: X.map(([day]) => day!),
  };
  const { signal } = new AbortController();
  assert.equal(await model.predict(X, { ...shared, signal }), predicted);
  assert.is(model.predictOne(X[0]!, shared as object), predicted[0]);
  const ofMetrics: object = { positive: true, threads: 1, randomState: 2, signal };
  assert.is(P.accuracyScore(y, predicted, ofMetrics), P.accuracyScore(y, predicted));
  assert.equal(P.trainTestSplit(X, one as object), P.trainTestSplit(X));
  const refused = {
    'no option thread:': () => model.predict(X, { thread: 1 } as object),
    'must be a number': () => model.predict(X, { threads: 'all' } as object),
    'no option positive': () => P.crossValScore(logistic, X, y, { positive: false } as object),
    'no option randomState': () => logistic.fit(X, y, { randomState: 2 } as object),
    'no option sampleWeight': () =>
      P.adjustedRandScore(y, y, ...([{ sampleWeight: y }] as never as [])),
    'no option threads': () => P.clone(logistic, ...([one] as never as [])),
  };
  for (const [text, call] of Object.entries(refused)) await assertRefused(call, text);
});

test('score and report take options in place of labels that the rows have', async () => {
  const model = await logistic.fit(rows, 'y');
  const weighted = { sampleWeight: 'day' };
  assert.equal(await model.score(rows, weighted), await model.score(rows, undefined, weighted));
  const error = await model.report(rows, { signal: AbortSignal.abort() }).catch((thrown) => thrown);
  assert.is(error.code, 'ERR_ABORTED');
});

test('a model and its SHAP values name the positive class', async () => {
  for (const positive of [true, false]) {
    const model = await logistic.clone({ positive }).fit(rows, 'y');
    const { label, features, values } = await model.shapValues([{ day: 30, x: 10 }]);
    assert.equal([model.positive, label], [positive, positive]);
    assert.is(values[0]![features.indexOf('x')]! > 0, positive);
  }
});

test('TimeSeriesSplit follows the times, and keeps equal ones together', async () => {
  const cv = new P.TimeSeriesSplit({ nSplits: 2, testSize: 10 });
  const listPeriods = async (time: number[]) => {
    const options = { cv, time, returnIndices: true };
    const { indices } = await P.crossValidate(ridge, X, y.map(Number), options);
    return [indices!.train, indices!.test].map((side) =>
      side.map((part) => [part[0], part.at(-1)]),
    );
  };
  const days = rows.map(({ day }) => day);
  assert.equal(await listPeriods(days), [
    [
      [20, 59],
      [10, 59],
    ],
    [
      [10, 19],
      [0, 9],
    ],
  ]);
  assert.equal(await listPeriods(days.map((day) => Math.ceil(day / 6))), [
    [
      [24, 59],
      [12, 59],
    ],
    [
      [12, 23],
      [0, 11],
    ],
  ]);
});

test('a score that a fold cannot have comes with its reason', async () => {
  const messages: string[] = [];
  const onWarning = ({ code, message }: { code: string; message: string }) =>
    code === 'SINGLE_CLASS' && messages.push(message);
  const rare = upTo(60).map((i) => i % 15 === 0);
  await P.crossValScore(logistic, X, rare, { onWarning });
  assert.equal(messages, []);
  await P.crossValScore(logistic, X, rare, { scoring: 'roc_auc', onWarning });
  assert.match(messages[0]!, 'roc_auc is undefined for a fold');
});

test('the error for a misspelt target names the columns', async () => {
  const target: string = 'yy';
  for (const call of [
    () => logistic.fit(rows, target),
    () => logistic.clone({ table: { columns: ['x'] } }).fit(rows, target),
    () => new P.DummyClassifier().fit(rows, target),
    () => P.crossValScore(logistic, rows, target),
  ])
    await assertRefused(call, 'day, x, y');
  await assertRefused(() => P.trainTestSplit(rows, { stratify: target }), 'day, x, y');
});

test('load refuses a model as text, without repeating it', async () => {
  const text = Buffer.from(await P.toBytes(await logistic.fit(X, y))).toString('base64');
  await assertRefused(() => P.load(text), `a text of ${text.length} characters`);
});

test.run();
