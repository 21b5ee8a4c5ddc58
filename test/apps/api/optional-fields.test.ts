// A field that a training row lacked may be absent, and then means null. law-of-batches.test.ts compares the routes of a
// prediction; these are the routes of a training.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  close,
  crossValPredict,
  DummyClassifier,
  GridSearchCV,
  jsonSchemaOf,
  load,
  LogisticRegression,
  makePipeline,
  MLPRegressor,
  NearestNeighbors,
  PCA,
  PolynomialFeatures,
  readTable,
  Ridge,
  StandardScaler,
  UMAP,
  VotingClassifier,
  XGBClassifier,
  type RegressionModel,
  type Row,
} from '../../../src/index.ts';
import { runCommandHere } from '../../helpers/command-in-process.ts';
import { captureRefusal } from '../../helpers/refusal.ts';

const folder = mkdtempSync(join(tmpdir(), 'optional-'));
test.after(async () => {
  await close();
  rmSync(folder, { recursive: true });
});

const orders: Row[] = Array.from({ length: 60 }, (_, i) => ({
  total: (i * 7) % 13,
  rating: i % 4 === 0 ? null : i % 5,
  ...(i % 3 === 0 && { coupon: i % 11 }),
  profit: ((i * 7) % 13) - (i % 3 === 0 ? i % 11 : 0),
}));
const plain = orders.filter((row) => !('coupon' in row));
const ridge = (options = {}) => new Ridge({ threads: 1, alpha: 1, ...options });

function writeFile(name: string, text: string): string {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

const writeRecords = (name: string, rows: readonly Row[]) =>
  writeFile(name, rows.map((row) => `${JSON.stringify(row)}\n`).join(''));

async function trainOnFiles(...files: string[]) {
  const out = `${files[0]}-model`;
  const { code, err } = await runCommandHere([
    'train',
    'elastic-net',
    ...files,
    '--label',
    'profit',
    '--out',
    out,
  ]);
  assert.is(code, 0, err);
  return load<RegressionModel>(out);
}

test('every route of a training makes the absent field optional, and no other', async () => {
  const file = writeRecords('orders.jsonl', orders);
  const withCoupon = orders.filter((row) => 'coupon' in row);
  const search = new GridSearchCV(ridge(), { alpha: [1, 2] }, { cv: 2 });
  const models = {
    rows: await ridge().fit(orders, 'profit'),
    undefined: await ridge().fit(
      orders.map((row) => ({ coupon: undefined, ...row })),
      'profit',
    ),
    stream: await ridge().fit(orders.values(), 'profit'),
    readTable: await ridge().fit(await readTable(file), 'profit'),
    file: await trainOnFiles(file),
    parts: await trainOnFiles(writeRecords('a.jsonl', plain), writeRecords('b.jsonl', withCoupon)),
    search: (await search.fit(orders, 'profit')).bestEstimator,
    pipeline: await makePipeline(new PCA({ threads: 1, nComponents: 2 }), ridge()).fit(
      orders,
      'profit',
    ),
    update: await ridge({ warmStart: await ridge().fit(withCoupon, 'profit') }).fit(
      orders,
      'profit',
    ),
  };
  for (const [route, model] of Object.entries(models) as [string, RegressionModel][]) {
    const row = { total: 3, rating: 2 };
    const expected = model.predictOne({ ...row, coupon: null });
    assert.is(model.predictOne(row), expected, route);
    assert.ok(Math.abs((await model.predict([row]))[0]! - expected) < 1e-4, route);
    const refusal = await captureRefusal(() => model.predict([row, { total: 3 }]));
    assert.match(refusal, /^ERR_DATA rows\[1\] must have "rating"/, route);
  }
});

test('scores, updates, columns and files may lack an optional field', async () => {
  const model = await ridge().fit(orders, 'profit');
  assert.equal(
    await model.score(plain),
    await model.score(plain.map((row) => ({ ...row, coupon: null }))),
  );
  const updated = await ridge({ warmStart: model }).fit(plain, 'profit');
  assert.equal(jsonSchemaOf(updated).required, ['total', 'rating']);
  const expected = await model.predict([{ total: 3, rating: 2, coupon: null }]);
  assert.equal(await model.predict({ total: [3], rating: [2] }), expected);
  const path = join(folder, 'saved');
  await model.save(path);
  const { out } = await runCommandHere([
    'predict',
    path,
    writeFile('plain.csv', 'total,rating\n3,2\n'),
  ]);
  assert.ok(Math.abs(Number(out) - expected[0]!) < 1e-4, out);
  assert.is((await runCommandHere(['evaluate', path, writeRecords('plain.jsonl', plain)])).code, 0);
});

test('a field that a later batch adds is optional', async () => {
  const estimator = new MLPRegressor({ threads: 1, hiddenLayerSizes: [3] });
  await estimator.partialFit(plain, 'profit');
  const model = await estimator.partialFit(
    plain.map((row, i) => ({ ...row, stray: i % 7 })),
    'profit',
  );
  assert.is(model.predictOne(plain[0]!), model.predictOne({ ...plain[0], stray: null }));
  assert.is((await model.predict(plain)).length, plain.length);
});

test('a fold may have the only row that lacks a field', async () => {
  const { total: _, ...lacking } = orders[5]!;
  const predictions = await crossValPredict(ridge(), orders.with(5, lacking), 'profit', { cv: 2 });
  assert.is(predictions.length, orders.length);
});

const features = orders.map((_, i): Row => ({
  total: (i * 7) % 13,
  rating: i % 5,
  coupon: i % 11,
}));
const labels = orders.map((_, i) => i % 2);
const [first, second] = features as [Row, Row];
const untidy: Row[] = [
  first,
  { ...first, total: 'TBD' },
  second,
  { ...first, total: {} as string },
];
const withNulls = { handleInvalid: 'null', onWarning: () => undefined } as const;
const logistic = () => new LogisticRegression({ threads: 1, C: 1 });
const pca = () => new PCA({ threads: 1, nComponents: 2 });
const search = () => new GridSearchCV(logistic(), { C: [1, 2] }, { cv: 2 });

/** A few valid rows are encoded in the caller's thread, which rounds otherwise. */
function assertClose(found: unknown[], expected: unknown[], route: string): void {
  const round = (_: string, value: unknown) =>
    typeof value === 'number' ? Math.round(value * 1e4) : value;
  assert.is(JSON.stringify(found, round), JSON.stringify(expected, round), route);
}

test("handleInvalid: 'null' gives null for an invalid row in every kind of model", async () => {
  const estimators = {
    logistic: logistic(),
    boosting: new XGBClassifier({ threads: 1, nEstimators: 2 }),
    umap: new UMAP({ threads: 1, nEpochs: 5, nNeighbors: 5, randomState: 1 }),
    search: search(),
    voting: new VotingClassifier({
      estimators: [
        ['a', logistic()],
        ['b', makePipeline(pca(), logistic())],
      ],
      voting: 'soft',
    }),
    pipeline: makePipeline(pca(), logistic()),
    scaled: makePipeline(new StandardScaler(), pca(), logistic()),
    transformers: makePipeline(new PolynomialFeatures(), pca()),
    'a search as the only step': makePipeline(search()),
    baseline: makePipeline(pca(), new DummyClassifier()),
  };
  const methods = {
    umap: ['transform'],
    transformers: ['transform'],
    voting: ['predictProba', 'transform'],
    boosting: ['apply', 'decisionFunction'],
  } as Record<string, string[]>;
  type Methods = Record<string, (rows: Row[], options?: object) => Promise<unknown[]>>;
  for (const [name, estimator] of Object.entries(estimators)) {
    const model = (await (estimator as LogisticRegression).fit(
      features,
      labels,
    )) as unknown as Methods;
    for (const method of methods[name] ?? ['predict', 'predictProba', 'predictLogProba']) {
      const route = `${method} of ${name}`;
      const [a, b] = await model[method]!([first, second]);
      assertClose(await model[method]!(untidy, withNulls), [a, null, b, null], route);
      assert.equal(await model[method]!([untidy[1]!], withNulls), [null], route);
      assert.match(
        await captureRefusal(() => model[method]!(untidy)),
        "handleInvalid: 'null'",
        route,
      );
    }
  }
});

test('a pipeline keeps the base margins with their rows, and warns of the invalid ones', async () => {
  const baseMargin = labels.map((_, i) => i / 60);
  const model = await makePipeline(pca(), logistic()).fit(features, labels, { baseMargin });
  const [a, b] = await model.decisionFunction([first, second], { baseMargin: [1, 3] });
  const warnings: string[] = [];
  const onWarning = ({ message }: { message: string }) => void warnings.push(message);
  const found = await model.decisionFunction(untidy.values(), {
    ...withNulls,
    onWarning,
    baseMargin: [1, 2, 3, 4],
  });
  assertClose(found, [a, null, b, null], 'decisionFunction');
  assert.match(warnings.join(), /2 of 4 rows have no prediction\nrows\[1\]/);
});

test('a call that lacks handleInvalid does not advise it', async () => {
  const boosting = await new XGBClassifier({ threads: 1, nEstimators: 2 }).fit(features, labels);
  const pipeline = await makePipeline(pca(), logistic()).fit(features, labels);
  const neighbours = await new NearestNeighbors({ threads: 1 }).fit(features);
  const rows = [first, { ...first, total: 1e300 }];
  for (const call of [
    () => boosting.stagedPredict(rows),
    () => pipeline.score(rows, [0, 1]),
    () => neighbours.kneighbors(rows),
  ]) {
    const refusal = await captureRefusal(call);
    assert.match(refusal, 'rows[1]', refusal);
    assert.not.match(refusal, 'handleInvalid');
  }
  assert.match(
    await captureRefusal(() => neighbours.kneighbors(rows, withNulls)),
    /^ERR_CONFIG .*handleInvalid/,
  );
});

test.run();
