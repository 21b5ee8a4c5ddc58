// Tables as iterables, streams and columns: each gives the model and the predictions of the same rows in a list.
import { readdirSync } from 'node:fs';
import { Readable } from 'node:stream';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { collectTable } from '../../../src/apps/api/tables/collect.ts';
import { allFields, createFieldRules } from '../../../src/apps/api/tables/field-selection.ts';
import { limits } from '../../../src/base/limits.ts';
import { createPrng } from '../../../src/base/prng.ts';
import {
  GradientBoostingClassifier,
  close,
  crossValidate,
  gridSearch,
  KMeans,
  Lasso,
  LatentDirichletAllocation,
  LogisticRegression,
  MatrixFactorization,
  PCA,
  pipeline,
  RandomForestClassifier,
} from '../../../src/index.ts';
import { withFolder } from '../../helpers/command.ts';
import { captureRefusal } from '../../helpers/refusal.ts';

const options = { threads: 2 };
const prng = createPrng(3);
const createCustomers = (count: number) =>
  Array.from({ length: count }, (_, i) => {
    const [age, plan] = [20 + prng.below(50), ['free', 'pro', 'team'][prng.below(3)]!];
    const spend = i % 9 === 0 ? null : prng.below(9000) / 100;
    const since = new Date(Date.UTC(2020, 0, 1 + prng.below(900)));
    return { age, plan, spend, since, left: age + (plan === 'pro' ? 20 : 0) + prng.below(20) > 60 };
  });
type Customer = ReturnType<typeof createCustomers>[number];

const customers = createCustomers(300);

async function* stream<T>(items: Iterable<T>) {
  for (const item of items) yield await Promise.resolve(item);
}
const inBatches = <T>(rows: readonly T[], size: number) =>
  Array.from({ length: Math.ceil(rows.length / size) }, (_, i) =>
    rows.slice(i * size, (i + 1) * size),
  );
const toColumns = (rows: readonly Customer[]) => ({
  age: Int32Array.from(rows, ({ age }) => age),
  plan: rows.map(({ plan }) => plan),
  spend: Float64Array.from(rows, ({ spend }) => spend ?? NaN),
  since: rows.map(({ since }) => since),
  left: rows.map(({ left }) => left),
});
function* reuseOneObject(rows: readonly Customer[]) {
  const shared = { ...rows[0]! };
  for (const row of rows) yield Object.assign(shared, row);
}

const forms = {
  'a Set': (rows: readonly Customer[]) => new Set(rows),
  'a generator that reuses one object': reuseOneObject,
  'an async generator': (rows: readonly Customer[]) => stream(rows),
  'batches, some of them empty': (rows: readonly Customer[]) =>
    stream([[], ...inBatches(rows, 70), []]),
  'a Node stream': (rows: readonly Customer[]): AsyncIterable<Customer> => Readable.from(rows),
  'an object of arrays': toColumns,
};

let listModel: ReturnType<typeof fitList> | undefined;
const fitList = () => new LogisticRegression(options).fit(customers, 'left');

for (const [name, create] of Object.entries(forms)) {
  test(`sources: ${name} is read like a list`, async () => {
    const expected = await (listModel ??= fitList());
    const model = await new LogisticRegression(options).fit(create(customers), 'left');
    assert.equal([model.classes, model.columns], [[false, true], expected.columns]);
    assert.equal(model.coef, expected.coef);
    assert.equal(await model.predictProba(create(customers)), await model.predictProba(customers));
    assert.equal(await model.score(create(customers)), await model.score(customers));
    assert.equal(await model.predict(create([])), []);
  });
}

test('sources: batches may have separate labels and a field that appears late', async () => {
  const rows = createCustomers(limits.batchCells / 3);
  const y = rows.map(({ left }) => left);
  const X = rows.map(({ age, plan }, i) => ({
    age,
    plan,
    ...(i > rows.length - 500 && { label: i % 7 }),
  }));
  const expected = await new LogisticRegression(options).fit(
    X.map((row, i) => ({ ...row, y: y[i]! })),
    'y',
  );
  assert.equal((await new LogisticRegression(options).fit(X, y)).coef, expected.coef);
  assert.ok(expected.columns.includes('label'));
  const { age, plan } = toColumns(rows);
  const label = X.map((row) => row.label);
  assert.equal(
    (await new LogisticRegression(options).fit({ age, plan, label }, y)).coef,
    expected.coef,
  );
  assert.match(
    await captureRefusal(() => new LogisticRegression().fit(stream(rows), y.slice(1))),
    `y must have ${rows.length} labels`,
  );
});

test('sources: methods other than fit and predict also read a stream once', async () => {
  const points = customers.map(({ age, spend }) => ({ age, spend }));
  const [kmeans, pca] = [
    new KMeans({ ...options, nClusters: 3 }),
    new PCA({ ...options, nComponents: 2 }),
  ];
  assert.equal(
    (await kmeans.fit(stream(points))).clusterCenters,
    (await kmeans.fit(points)).clusterCenters,
  );
  const components = await pca.fit(points);
  assert.equal(await components.transform(stream(points)), await components.transform(points));
  const forest = new RandomForestClassifier({ ...options, nEstimators: 3 });
  const both = await forest.fitTargets(stream(customers), ['left', 'plan']);
  assert.equal(both.of('left').classes, [false, true]);
  assert.equal(
    await both.predict(stream(customers)),
    customers.map((row) => both.predictOne(row)),
  );
  assert.equal(await both.score(stream(customers)), await both.score(customers));
  const logistic = new LogisticRegression({ ...options, maxIter: 3 });
  const folds = await crossValidate(logistic, customers, 'left', { cv: 2 });
  assert.equal(await crossValidate(logistic, reuseOneObject(customers), 'left', { cv: 2 }), folds);
  assert.equal(await crossValidate(logistic, toColumns(customers), 'left', { cv: 2 }), folds);
  const chain = pipeline(pca, logistic);
  const y = customers.map(({ left }) => left);
  const [fromStream, fromList] = [await chain.fit(stream(points), y), await chain.fit(points, y)];
  assert.equal(await fromStream.predict(stream(points)), await fromList.predict(points));
  const grid = { lambda: [0.01, 1] };
  const { cvResults } = await gridSearch(logistic, grid, stream(customers), 'left', { cv: 2 });
  const expected = await gridSearch(logistic, grid, customers, 'left', { cv: 2 });
  assert.equal(
    cvResults.map(({ metrics }) => metrics),
    expected.cvResults.map(({ metrics }) => metrics),
  );
});

test('sources: ratings and texts can be streamed', async () => {
  const ratings = Array.from({ length: 200 }, (_, i) => ({
    userId: `u${i % 20}`,
    itemId: prng.below(30),
    stars: 1 + (i % 5),
  }));
  const mf = new MatrixFactorization({ threads: 1, nComponents: 2, maxIter: 3 });
  const expected = await (await mf.fit(ratings)).predict(ratings);
  const model = await mf.fit(stream(inBatches(ratings, 64)));
  assert.equal(await model.predict(stream(ratings)), expected);
  const columns = {
    userId: ratings.map((row) => row.userId),
    itemId: ratings.map((row) => row.itemId),
    stars: ratings.map((row) => row.stars),
  };
  assert.equal(await (await mf.fit(columns)).predict(columns), expected);
  const texts = Array.from({ length: 20 }, (_, i) =>
    i % 2 === 0 ? 'river bridge boat' : 'bread oven flour',
  );
  const lda = new LatentDirichletAllocation({
    threads: 1,
    nComponents: 2,
    maxIter: 5,
    consistency: 'bsp',
  });
  assert.equal(
    await (await lda.fit(stream(texts))).transform(new Set(texts)),
    await (await lda.fit(texts)).transform(texts.slice(0, 2)),
  );
});

/** An endless source that notes when it is closed. */
function openCursor(readRow: (i: number) => object | Promise<object>) {
  const state = { rows: 0, closed: 0 };
  const iterator = {
    next: async () => ({ done: false as const, value: await readRow(state.rows++) }),
    return: () => {
      state.closed += 1;
      return Promise.resolve({ done: true as const, value: undefined });
    },
  };
  return { state, cursor: { [Symbol.asyncIterator]: () => iterator } as AsyncIterable<Customer> };
}

test('sources: a stream is closed after an invalid row, and when the target is misspelt', async () => {
  const invalid = openCursor((i) => ({ ...customers[i]!, ...(i === 5 && { age: Symbol('age') }) }));
  assert.match(
    await captureRefusal(() => new LogisticRegression().fit(invalid.cursor, 'left')),
    /^ERR_CONFIG rows\[5\]\.age must be/,
  );
  assert.equal(invalid.state, { rows: 6, closed: 1 });
  const endless = openCursor(() => ({ age: 1, Left: true }));
  assert.match(
    await captureRefusal(() => new LogisticRegression().fit(endless.cursor, 'left')),
    'target must be a column of the rows: age, Left',
  );
  assert.ok(endless.state.rows < 2 * limits.targetSearchRows && endless.state.closed === 1);
});

test('sources: an abort closes a stream that waits, and one that never yields to the event loop', async () => {
  for (const waits of [true, false]) {
    const stop = new AbortController();
    const { cursor, state } = openCursor((i) => {
      if (i === 9) setImmediate(() => stop.abort());
      return waits && i === 9 ? new Promise(() => {}) : customers[i % 300]!;
    });
    assert.match(
      await captureRefusal(() =>
        new LogisticRegression({ signal: stop.signal }).fit(cursor, 'left'),
      ),
      /^ERR_ABORTED/,
    );
    assert.is(state.closed, 1);
  }
  const unread = Readable.from(customers);
  await captureRefusal(() =>
    new LogisticRegression({ signal: AbortSignal.abort() }).fit(unread, 'left'),
  );
  assert.ok(unread.destroyed);
});

test('sources: stream errors propagate, and a consumed stream is rejected', async () => {
  const lost = new Error('connection lost');
  const { cursor } = openCursor((i) => (i < 9 ? customers[i]! : Promise.reject(lost)));
  assert.is(
    await new LogisticRegression().fit(cursor, 'left').catch((error: unknown) => error),
    lost,
  );
  const once = stream(customers);
  await new LogisticRegression(options).fit(once, 'left');
  assert.match(
    await captureRefusal(() => new LogisticRegression().fit(once, 'left')),
    /^ERR_CONFIG .*can be read only once/,
  );
});

test('sources: a stream may itself use the threads', async () => {
  const first = await new LogisticRegression(options).fit(customers, 'left');
  async function* filter() {
    for (const batch of inBatches(customers, 150)) {
      await first.predict(batch);
      yield batch;
    }
  }
  assert.equal(await first.predict(filter()), await first.predict(customers));
});

test('sources: a stream beyond the memory limit goes to disk, and leaves no file', async () => {
  const [rows, width] = [30_000, 100];
  const names = Array.from({ length: width }, (_, j) => `x${j}`);
  const pool = Array.from({ length: 500 }, () =>
    Object.fromEntries(names.map((name) => [name, prng.below(1000) / 7])),
  );
  const labelled = pool.map((row) => ({ ...row, y: row['x0']! > row['x1']! }));
  await withFolder(async (folder) => {
    const before = process.env['TMPDIR'];
    process.env['TMPDIR'] = folder;
    let files = 0;
    function* read() {
      for (let i = 0; i < rows / pool.length; i++) yield labelled;
      files = readdirSync(folder, { recursive: true }).length;
    }
    try {
      const settings = { ...options, maxIter: 2, consistency: 'bsp' } as const;
      const model = await new LogisticRegression({ ...settings, memory: 10 * 2 ** 20 }).fit(
        read(),
        'y',
      );
      assert.ok(files >= 2, 'a folder with the batches');
      assert.match(model.summary.notes.join(), /of rows are kept in /);
      const predictions = await model.predict(read());
      assert.equal(predictions.slice(-500), await model.predict(pool));
      assert.is(predictions.length, rows);
      assert.equal(
        readdirSync(folder).filter((name) => !/^perpetuum-\d+$/.test(name)),
        [],
      );
    } finally {
      if (before === undefined) delete process.env['TMPDIR'];
      else process.env['TMPDIR'] = before;
    }
  });
});

const withTrap = <T extends object>(row: T, name: string) =>
  Object.defineProperty(row, name, {
    enumerable: true,
    get: () => assert.unreachable(`${name} was read`),
  });

test('fields that are not used are never read', async () => {
  const expected = await new GradientBoostingClassifier({ ...options, nEstimators: 3 }).fit(
    customers.map(({ age, left }) => ({ size: { age }, left })),
    'left',
  );
  const rows = customers.map(({ age, left }) =>
    withTrap({ size: withTrap({ age }, 'lazy'), left }, 'orders'),
  );
  for (const table of [{ drop: ['orders', 'size.lazy'] }, { columns: ['size.age'] }]) {
    const model = await new GradientBoostingClassifier({ ...options, nEstimators: 3, table }).fit(
      rows,
      'left',
    );
    assert.equal(await model.score(rows), await expected.score(rows));
  }
  class Entity {
    readonly #age: number;
    constructor(age: number) {
      this.#age = age;
    }
    get ['size.age']() {
      return this.#age;
    }
    toJSON() {
      assert.unreachable('the whole row was read');
    }
  }
  const predictions = await expected.predict(rows);
  assert.equal(await expected.predict(customers.map(({ age }) => new Entity(age))), predictions);
  assert.equal(
    await expected.predict(customers.map(({ age }) => withTrap({ size: { age } }, 'left'))),
    predictions,
  );
  assert.equal(
    await expected.predict(withTrap({ 'size.age': toColumns(customers).age }, 'other')),
    predictions,
  );
  assert.equal(await expected.predict([{ size: null }]), [expected.predictOne({ size: null })]);
});

test('cells of one column may have any mix of types', async () => {
  const rows = Array.from({ length: 60 }, (_, i) => ({ x: i, y: 3 * i }));
  const mixed = rows.map(({ x, y }) => ({ x: [x, `${x}`, BigInt(x)][x % 3]!, y }));
  const fit = async (X: readonly { readonly x: unknown; readonly y: number }[]) =>
    (await new Lasso(options).fit(X, 'y')).coef;
  assert.equal(await fit(mixed), await fit(rows));
  const flags = rows.map(({ x, y }) => ({ x: x > 30, y }));
  assert.equal(
    await fit(flags.map(({ x, y }, i) => ({ x: i % 2 === 0 ? x : `${x}`, y }))),
    await fit(flags),
  );
});

test('sources: closing a collected table releases its batches', async () => {
  const collected = await collectTable(customers, {
    selection: allFields,
    rules: createFieldRules({}, []),
    targets: [],
    beside: [],
    hasClasses: false,
  });
  assert.ok(collected.table.batches.length > 0);
  await collected.close();
  assert.is(collected.table.batches.length, 0);
});

test('sources: a wider table does not get more batches, each with a cost for every column', async () => {
  const row = Object.fromEntries(Array.from({ length: 5000 }, (_, j) => [`x${j}`, j]));
  const collected = await collectTable(Array(100).fill(row), {
    selection: allFields,
    rules: createFieldRules({}, []),
    targets: [],
    beside: [],
    hasClasses: false,
  });
  assert.equal(
    collected.table.batches.map(({ rows }) => rows),
    [64, 36],
  );
  await collected.close();
});

test('sources: a row with too much text is refused with its place, and not read again and again', async () => {
  const estimator = new LogisticRegression({ ...options, table: { text: ['note'] } });
  for (const at of [0, 7]) {
    const rows = customers.slice(0, 30).map((row, i) => ({ ...row, note: `word ${i}` }));
    rows[at]!.note = 'a '.repeat(0.75 * limits.lineBytesMax);
    const error = await estimator.fit(rows, 'left').catch((thrown) => thrown);
    assert.match(error.message, `rows[${at}]: the texts of a row can have at most 8388608 bytes`);
  }
});

const cyclic: Record<string, unknown> = { left: true };
cyclic['owner'] = { account: cyclic };

for (const [X, words] of [
  [Promise.resolve(customers), /got a Promise: await it first$/],
  [{ command: 'SELECT', rows: customers }, /got the result of a query: pass its rows$/],
  [customers[0], /put a single row in a list/],
  [new Float32Array(4), /got a Float32Array: pass \{ data, shape/],
  [{ age: [1, 2], left: [true] }, /the column left must have 2 values, as age has, got 1$/],
  [stream([[1, 2]]), /rows\[0\] must be an object with a field for each column/],
  [[cyclic], /rows\[0\]\.owner\.account\.owner must not contain itself/],
] as const) {
  test(`sources: refused with ${words.source}`, async () => {
    assert.match(
      await captureRefusal(() => new LogisticRegression().fit(X as never as Customer[], 'left')),
      words,
    );
  });
}

test.after(close);
test.run();
