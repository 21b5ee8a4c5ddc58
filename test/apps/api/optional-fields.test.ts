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
  GridSearchCV,
  jsonSchemaOf,
  load,
  LogisticRegression,
  makePipeline,
  MLPRegressor,
  PCA,
  readTable,
  Ridge,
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

test("handleInvalid: 'null' gives null for an invalid row in every kind of model", async () => {
  const features = orders.map(({ profit: _, ...row }) => row);
  const rows = [features[0]!, { total: 'TBD', rating: 1 }, features[1]!, { total: {}, rating: 1 }];
  const options = { handleInvalid: 'null', onWarning: () => undefined } as const;
  const labels = orders.map((_, i) => i % 2);
  const classifier = await new LogisticRegression({ threads: 1, C: 1 }).fit(features, labels);
  const pca = await new PCA({ threads: 1, nComponents: 2 }).fit(features);
  const calls = [
    [
      await classifier.predictProba(rows, options),
      await classifier.predictProba(features.slice(0, 2)),
    ],
    [await pca.transform(rows, options), await pca.transform(features.slice(0, 2))],
  ] as const;
  for (const [found, [first, second]] of calls) assert.equal(found, [first, null, second, null]);
  assert.match(
    await captureRefusal(() => classifier.predict(rows.slice(0, 2))),
    "handleInvalid: 'null'",
  );
});

test.run();
