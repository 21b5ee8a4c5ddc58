// Saving and loading models between the API and the CLI, and single-row prediction.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  close,
  convert,
  ElasticNet,
  Lasso,
  LatentDirichletAllocation,
  load,
  LogisticRegression,
  MatrixFactorization,
  KNeighborsClassifier,
  pipeline,
  RandomForestClassifier,
  Ridge,
  StandardScaler,
  SVC,
  train,
} from '../../../src/index.ts';
import type { Row } from '../../../src/index.ts';
import { runJob } from '../../../src/jobs/run-job.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { reserveFolder } from '../../../src/models/store/model-folder.ts';
import { captureRefusal } from '../../helpers/refusal.ts';
import { posixTest } from '../../helpers/platform.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-saved-'));
const inFolder = (name: string) => join(folder, name);
const options = { threads: 2 };

const prng = createPrng(3);
const rows = Array.from({ length: 200 }, (_, i) => {
  const size = prng.below(1000) / 100;
  const colour = ['red', 'green', 'dark "blue"'][prng.below(3)]!;
  return {
    size: i % 9 === 0 ? null : size,
    colour,
    sold: prng.below(2) === 1,
    day: new Date(Date.UTC(2020, 0, 1 + prng.below(300))),
    price: size * 3 + (colour === 'red' ? 10 : 0) + prng.below(100) / 100,
    kind: size > 5 ? 2 : 1,
  };
});

const sizes = rows.map(({ size, kind, day }) => ({ size: size ?? 0, kind, day }));

test('save waits while another run holds the folder lock', async () => {
  const model = await new LogisticRegression(options).fit(sizes, 'kind');
  const other = await reserveFolder(inFolder('shared'));
  let isSaved = false;
  const saving = model.save(inFolder('shared')).then(() => (isSaved = true));
  await new Promise((resolve) => setTimeout(resolve, 500));
  assert.is(isSaved, false);
  other.release();
  await saving;
  assert.equal((await load(inFolder('shared'), LogisticRegression)).coef, model.coef);
});

// Windows cannot remove the folder while the heartbeat is being read.
posixTest('save succeeds if the run whose heartbeat it awaits removes the folder', async () => {
  const model = await new LogisticRegression(options).fit(sizes, 'kind');
  const path = inFolder('abandoned');
  mkdirSync(path);
  writeFileSync(
    join(path, 'training.lock'),
    JSON.stringify({ run: 'a', pid: 1, machine: 'elsewhere' }),
  );
  setTimeout(() => rmSync(path, { recursive: true }), 300);
  await model.save(path);
  assert.equal((await load(path, LogisticRegression)).coef, model.coef);
});

test('nonlinear models have no coefficients', async () => {
  for (const model of [
    new RandomForestClassifier({ ...options, nEstimators: 3 }),
    new SVC(options),
    new KNeighborsClassifier({ ...options, sampleWeight: 'size' }),
  ]) {
    const fitted = await model.fit(sizes, 'kind');
    assert.throws(() => fitted.coef, /it is not linear/);
    const refused = await captureRefusal(() => fitted.weightOf('size'));
    assert.match(refused, /^ERR_CONFIG weightOf needs a linear model, got/);
  }
});

test('a date is predicted as a number of days, for one row as for many', async () => {
  const model = await new Lasso({ ...options, alpha: 0.01 }).fit(sizes, 'day');
  const [first = 0] = await model.predict(sizes);
  assert.ok(Math.abs(model.predictOne(sizes[0]!) - first) < 0.01, `${first}`);
});

test('a reloaded model gives the same batch and single-row predictions', async () => {
  const learnt = await new LogisticRegression({ ...options, table: { drop: ['price'] } }).fit(
    rows,
    'kind',
  );
  await learnt.save(inFolder('kinds'));
  const model = await load(inFolder('kinds'), LogisticRegression);
  assert.equal(model.classes, learnt.classes);
  assert.equal(model.summary, learnt.summary);
  const expected = await learnt.predict(rows);
  assert.equal(await model.predict(rows), expected);
  assert.equal(
    rows.map((row) => model.predictOne(row)),
    expected,
  );
  assert.ok(model.weightOf('size') > 0, 'the larger class is 2');
  assert.is(model.weightOf('size', 1), -model.weightOf('size', 2));
  const probabilities = await model.predictProba(rows);
  rows.forEach((row, i) => {
    const found = model.predictProbaOne(row);
    const near = (p: number, k: number) => Math.abs(p - found[k]!) < 1e-5;
    assert.ok(probabilities[i]!.every(near), `row ${i}: ${found.join()}`);
  });
  const { accuracy = 0 } = await model.score(rows);
  const right = rows.filter(({ kind }, i) => kind === expected[i]).length / rows.length;
  assert.ok(Math.abs(accuracy - right) < 1e-9, `${accuracy}`);
  const known = rows.map(({ kind }) => kind);
  assert.equal(
    await model.score(
      rows.map(({ kind: _, ...row }) => row),
      known,
    ),
    await model.score(rows),
  );
});

test('a loaded regressor has coefficients, R², and matching single-row predictions', async () => {
  const learnt = await new Lasso({ ...options, alpha: 1e-3 }).fit(rows, 'price');
  await learnt.save(inFolder('prices'));
  const model = await load(inFolder('prices'), Lasso);
  const all = await model.predict(rows);
  rows.forEach((row, i) => {
    const one = model.predictOne(row);
    assert.ok(Math.abs(one - all[i]!) < 1e-3, `row ${i}: ${one}, ${all[i]}`);
  });
  assert.is(model.weightOf('size'), model.coef[model.columns.indexOf('size')]);
  assert.ok(model.weightOf('size') > 2 && model.weightOf('colour=red') > 5);
  assert.match(
    await captureRefusal(() => model.weightOf('weight')),
    /^ERR_CONFIG column must be one of/,
  );
  const { r2 = 0 } = await model.score(rows);
  assert.ok(r2 > 0.5 && r2 <= 1, `${r2}`);
  assert.match(
    await captureRefusal(() => model.predictOne({ size: 1 })),
    /^ERR_CONFIG the row must have "colour" \(use null for a missing value\), got size$/,
  );
});

test('predictOne accepts a numeric array and rejects malformed rows', async () => {
  const X = [0, 1, 2, 7, 8, 9].map((x) => [x, 1]);
  const model = await new LogisticRegression(options).fit(X, ['a', 'a', 'b', 'b', 'c', 'c']);
  assert.equal(
    X.map((row) => model.predictOne(row)),
    await model.predict(X),
  );
  assert.is(model.predictOne(Float32Array.of(0, 1)), 'a');
  assert.match(
    await captureRefusal(() => model.predictOne([1])),
    /^ERR_CONFIG the row must be a list of 2 numbers/,
  );
  assert.match(
    await captureRefusal(() => model.predictOne([1, NaN])),
    /^ERR_CONFIG row\[1\] must be/,
  );
  assert.match(
    await captureRefusal(() => model.predictOne({ a: 1 })),
    /^ERR_CONFIG the row must be a list of 2 numbers, got { a: 1 }$/,
  );
});

test("the API and the CLI load each other's models, including decimal-comma settings", async () => {
  const data = inFolder('flats.csv');
  const line = (i: number) => `${i},5;${i % 3};${i > 30 ? 'old' : 'new'}`;
  writeFileSync(
    data,
    `area;rooms;state\n${Array.from({ length: 60 }, (_, i) => line(i)).join('\n')}\n`,
  );
  await train({ model: 'mlr', data, out: inFolder('flats'), threads: 2 });
  const model = await load(inFolder('flats'));
  const asked: Row[] = [
    { area: 3.5, rooms: 0 },
    { area: '7,5', rooms: '1' },
  ];
  assert.equal(
    asked.map((row) => model.predictOne(row)),
    await model.predict(asked),
  );

  await new ElasticNet(options).fit(rows, 'price').then((learnt) => learnt.save(inFolder('net')));
  writeFileSync(inFolder('new.csv'), 'colour,size,day,sold,kind\nred,2,2020-05-01,true,1\n');
  const out = inFolder('scores');
  const input = { label: 'last', format: undefined, delimiter: undefined, header: undefined };
  const job = {
    command: 'predict' as const,
    modelDirectory: inFolder('net'),
    data: [inFolder('new.csv')],
    out,
    threads: 1,
    probabilities: false,
    input,
  };
  await runJob(job, { signal: new AbortController().signal, onEvent: () => undefined });
  const net = await load(inFolder('net'), ElasticNet);
  const one = net.predictOne({ colour: 'red', size: 2, day: '2020-05-01', sold: true, kind: 1 });
  assert.ok(Math.abs(Number(readFileSync(out, 'utf8')) - one) < 1e-3, `${one}`);
});

test('recommenders with string IDs and topic models survive save and load', async () => {
  const ratings = ['ann', 'bob', 'eve'].flatMap((user, u) =>
    ['Dune', 'Emma', 'Ulysses'].map((item, i) => ({ user, item, rating: 1 + ((u + i) % 5) })),
  );
  const learnt = await new MatrixFactorization({ ...options, nComponents: 2 }).fit(ratings);
  await learnt.save(inFolder('ratings'));
  const model = await load(inFolder('ratings'), MatrixFactorization);
  assert.equal(await model.predict(ratings), await learnt.predict(ratings));
  assert.equal(await model.recommend('ann', { top: 2 }), await learnt.recommend('ann', { top: 2 }));

  const texts = Array.from({ length: 20 }, (_, i) => (i % 2 ? 'red green blue' : 'one two three'));
  const topics = await new LatentDirichletAllocation({
    ...options,
    nComponents: 2,
    maxIter: 5,
  }).fit(texts);
  await topics.save(inFolder('topics'));
  const again = await load(inFolder('topics'), LatentDirichletAllocation);
  assert.equal(again.topics, topics.topics);
  assert.equal(await again.transform(texts), await topics.transform(texts));
  assert.match(
    await captureRefusal(() => load(inFolder('topics'))),
    /^ERR_CONFIG .*topics contains lda: use load\(…, LatentDirichletAllocation\)$/,
  );
  assert.match(await captureRefusal(() => load(inFolder('nothing'))), /^ERR_CHECKPOINT /);
});

test('save, load and convert take file URLs, and refuse values that are no paths', async () => {
  const toUrl = (name: string) => pathToFileURL(inFolder(`100% #${name}`));
  const [X, y] = [
    [[1], [2], [4]],
    [2, 4, 8],
  ];
  const model = await new Ridge().fit(X, y);
  const piped = await pipeline(new StandardScaler(), new Ridge()).fit(X, y);
  for (const [name, fitted] of Object.entries({ model, piped })) {
    await fitted.save(toUrl(name));
    for (const place of [toUrl(name), toUrl(name).href, inFolder(`100% #${name}`)])
      assert.is((await load(place)).predictOne([3]), fitted.predictOne([3]));
    const refusal = await captureRefusal(() => fitted.save(undefined as never));
    assert.match(refusal, /^ERR_CONFIG save takes the path/);
  }
  writeFileSync(toUrl('rows.csv'), 'x,y\n1,2\n2,4\n4,8\n');
  await train({ model: 'lasso', data: toUrl('rows.csv') as never, out: toUrl('out') as never });
  assert.equal((await load(toUrl('out'))).featureNamesIn, ['x']);
  await convert(toUrl('model'), toUrl('model.onnx'));
  assert.ok(readFileSync(toUrl('model.onnx')).length > 0);
  const refusal = await captureRefusal(() => train({ model: 'lasso', data: [{}] as never }));
  assert.match(refusal, /^ERR_CONFIG train takes the paths/);
  assert.match(await captureRefusal(() => load(null as never)), /^ERR_CONFIG load takes the path/);
  assert.match(await captureRefusal(() => load('file://a:b/c')), /^ERR_CONFIG a file: URL must/);
});

test.after(async () => {
  rmSync(folder, { recursive: true });
  await close();
});
test.run();
