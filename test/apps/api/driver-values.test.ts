// Labels, ratings, ids, groups and times in the types that database drivers return.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  close,
  crossValidate,
  Lasso,
  load,
  LogisticRegression,
  MatrixFactorization,
} from '../../../src/index.ts';
import { open } from '../../../src/models/anywhere/index.ts';
import { Decimal, Long, ObjectId, toModelInstance } from '../../helpers/driver-values.ts';
import { captureRefusal } from '../../helpers/refusal.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-values-'));
test.after(async () => {
  await close();
  rmSync(folder, { recursive: true });
});

const options = { threads: 1 };
const xs = Array.from({ length: 40 }, (_, i) => (i % 2) + i / 1000);
const X = xs.map((x) => [x]);

for (const [name, given, expected = given] of [
  ['BigInts', [0n, 1n]],
  ['long BigInts', [9007199254740992n, 9007199254740993n]],
  ['strings with a zero fraction', ['1.0', '2.0']],
  ['long numeric strings', ['9007199254740992', '9007199254740993']],
  ['Buffers', [Buffer.of(0), Buffer.of(1)], [0, 1]],
  ['decimals', [new Decimal('1.50'), new Decimal('2')], [1.5, 2]],
] as const) {
  test(`labels keep their type and value, also after saving: ${name}`, async () => {
    const y = xs.map((_, i) => given[i % 2]!);
    const rows = xs.map((x, i) => ({ x, y: y[i] }));
    const estimator = new LogisticRegression(options);
    const fromNumbers = await estimator.fit(X, y);
    assert.equal(await fromNumbers.predict(X.slice(0, 2)), expected);
    assert.is((await fromNumbers.score(X, y)).accuracy, 1);
    const model = await estimator.fit(rows, 'y');
    assert.equal(await model.predict(rows.slice(0, 2)), expected);
    assert.is((await model.score(rows)).accuracy, 1);
    const path = join(folder, name);
    await model.save(path);
    const loaded = await load(path);
    const card = JSON.parse(readFileSync(join(path, 'model.json'), 'utf8')) as object;
    const anywhere = open(card, readFileSync(join(path, 'weights.safetensors')));
    assert.equal([loaded.predictOne({ x: 0 }), anywhere.predict({ x: 1 })], expected);
  });
}

test('1, 1n, "1", "1.0" and true are one class', async () => {
  const spellings = [0, 1, 0n, 1n, '0', '1', '0.0', '1.0', false, true];
  const y = xs.map((_, i) => spellings[i % spellings.length]!);
  const rows = xs.map((x) => ({ x }));
  for (const data of [X, rows] as (typeof rows)[]) {
    const model = await new LogisticRegression(options).fit(data, y);
    assert.equal([model.classes, (await model.score(data, y)).accuracy], [[0, 1], 1]);
  }
});

test('regression targets may be decimals and BigInts', async () => {
  const y = xs.map((_, i) => (i % 2 === 0 ? new Decimal(2.5) : 7n));
  const plain = xs.map((_, i) => (i % 2 === 0 ? 2.5 : 7));
  const estimator = new Lasso(options);
  const [model, expected] = [await estimator.fit(X, y), await estimator.fit(X, plain)];
  assert.equal(await model.predict(X), await expected.predict(X));
});

const FIRST_ID = 2n ** 60n;
/** Users like the items of their own parity. */
const ratings = Array.from({ length: 200 }, (_, k) => {
  const [user, item] = [k % 20, Math.floor(k / 20)];
  return { user, item, rating: user % 2 === item % 2 ? 4.5 : 1.5 };
});

test('ratings: long IDs round-trip without collisions, and fields are found by name', async () => {
  const estimator = new MatrixFactorization({ ...options, nComponents: 2 });
  const plain = await estimator.fit(ratings);
  const expected = await plain.predict(ratings);
  const long = ratings.map(({ user, item, rating }) => ({
    user: new Long(FIRST_ID + BigInt(user)),
    item: FIRST_ID + BigInt(item),
    rating: String(rating),
  }));
  const model = await estimator.fit(long);
  assert.equal(await model.predict(long), expected);
  const [best] = await model.recommend(long[1]!.user, { top: 1 });
  assert.is(best!.item - FIRST_ID, BigInt((await plain.recommend(1, { top: 1 }))[0]!.item));
  const named = ratings.map(({ user, item, rating }) =>
    toModelInstance({
      userId: new ObjectId(`${user}`),
      movie_id: item,
      stars: new Decimal(rating),
    }),
  );
  assert.equal(await (await estimator.fit(named)).predict(named), expected);
});

test('ratings: an unused quantity field is reported, and an invalid rating is rejected', async () => {
  const purchases = ratings.map(({ user, item }) => ({ user, item, quantity: 2 }));
  const { summary } = await new MatrixFactorization({ ...options, nComponents: 2 }).fit(purchases);
  assert.match(summary.notes.join(), /"quantity" is not used/);
  const refusal = await captureRefusal(() =>
    new MatrixFactorization().fit([{ user: 1, item: 1, rating: null }]),
  );
  assert.match(refusal, /^ERR_CONFIG ratings\[0\] must be a finite number, got null$/);
});

test('folds: groups and times of any type split the rows alike', async () => {
  const y = xs.map((x, i) => x + (i % 7));
  const validate = (folds: object) => crossValidate(new Lasso(options), X, y, folds);
  const groups = xs.map((_, i) => i % 8);
  const expected = await validate({ groups });
  assert.equal(await validate({ groups: groups.map((k) => FIRST_ID + BigInt(k)) }), expected);
  assert.equal(await validate({ groups: groups.map((k) => new ObjectId(`${k}`)) }), expected);
  const times = xs.map((_, i) => 1_700_000_000 + ((i * 7) % 40));
  assert.equal(await validate({ time: times.map(String) }), await validate({ time: times }));
});

test('errors show a short excerpt of a value', async () => {
  const many = Array.from({ length: 5000 }, (_, id) => ({ id }));
  const calls = [
    () => new LogisticRegression({ maxIter: many as never }).fit(X, xs),
    () => new MatrixFactorization().fit([{ user: many as never, item: 1, rating: 1 }]),
    () => new MatrixFactorization().fit([{ user: 1, item: 1, rating: many as never }]),
    () => new Lasso().fit([[1], [2]], [1, many as never]),
  ];
  for (const call of calls) {
    assert.match(await captureRefusal(call), /, got \[ (\{ id: … \}, ){5}… \]$/);
  }
  const floats = await captureRefusal(() =>
    new LogisticRegression().fit([[1]], [new Float32Array(1e6) as never]),
  );
  assert.match(floats, /, got Float32Array \[ 0, 0, 0, 0, 0, … \]$/);
  assert.ok(
    (await captureRefusal(() => new Lasso().fit([[1]], ['x'.repeat(1e5) as never]))).length < 400,
  );
});

test.run();
