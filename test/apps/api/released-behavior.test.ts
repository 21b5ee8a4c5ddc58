// Behavior that programs of earlier releases rely on, and that the compiler cannot check.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  GradientBoostingClassifier,
  GradientBoostingRegressor,
  close,
  crossValidate,
  gridSearch,
  defineSamples,
  Lasso,
  LogisticRegression,
  MatrixFactorization,
  PCA,
  pipeline,
  run,
  type Step,
  train,
} from '../../../src/index.ts';
import { packageFolder } from '../../helpers/command.ts';

const one = { threads: 1 };
const lasso = new Lasso({ ...one, alpha: 1e-6 });
const createValues = (length: number) => Float64Array.from({ length }, (_, i) => (i * 7919) % 101);
const small = createValues(200);
const asMatrix = (data: Float64Array) => ({ data, shape: [data.length, 1] as const });
/** Too many rows to convert without a pause. */
const many = 300_000;

/** Each makes a call on `values`, which are overwritten as soon as it returns. */
async function createCalls(): Promise<
  Record<string, readonly [number, (values: Float64Array) => Promise<unknown>]>
> {
  const [line, named] = [
    await lasso.fit(asMatrix(small), small),
    await lasso.fit({ a: small }, small),
  ];
  const program = defineSamples({
    labels: 'number',
    maxIter: 1,
    tables: () => [{ name: 'w', rows: 1, columns: 1 }],
    push(ctx) {
      for (const row of ctx.rows()) ctx.sum({ total: row.y });
    },
    predict: (_, row) => row.dot(Float32Array.of(1)),
  });
  const custom = await run(program, { data: asMatrix(small), target: small });
  const factors = await new MatrixFactorization({ ...one, nComponents: 2 }).fit({
    users: small,
    items: small,
    ratings: small,
  });
  const last = async (predictions: Promise<unknown[]>) => (await predictions).slice(-3);
  const rowStart = Int32Array.from({ length: many + 1 }, (_, i) => i);
  const trees = new GradientBoostingRegressor({ ...one, nEstimators: 3 });
  return {
    flat: [many, (values) => last(line.predict(asMatrix(values)))],
    rows: [
      many,
      (values) => last(line.predict(Array.from(values, (_, i) => values.subarray(i, i + 1)))),
    ],
    sparse: [
      many,
      (value) => last(line.predict({ columns: 1, rowStart, index: new Int32Array(many), value })),
    ],
    columns: [many, (a) => last(named.predict({ a }))],
    labels: [
      many,
      (y) =>
        named.score(
          Array.from(y, (a) => ({ a })),
          y,
        ),
    ],
    ratings: [3 * many, (ids) => last(factors.predict({ users: ids, items: ids }))],
    'custom predict': [many, (values) => last(custom.predict(asMatrix(values)))],
    run: [200, async (target) => (await run(program, { data: asMatrix(small), target })).sums],
    validation: [
      200,
      async (y) =>
        (await trees.fit(asMatrix(small), small, { validation: { X: asMatrix(y), y } })).history,
    ],
    crossValidate: [200, (y) => crossValidate(lasso, asMatrix(y), y, { cv: 2 })],
    gridSearch: [
      200,
      async (y) =>
        (await gridSearch(lasso, { alpha: [1] }, asMatrix(small), y, { cv: 2 })).bestEstimator.coef,
    ],
    pipeline: [
      200,
      async (y) => (await pipeline(new PCA(one), lasso).fit(asMatrix(y), y)).predict([[50]]),
    ],
  };
}

test('input arrays are snapshotted at call time', async () => {
  for (const [name, [length, call]] of Object.entries(await createCalls())) {
    const values = createValues(length);
    const expected = await call(values);
    const pending = call(values);
    values[length - 2] = 100;
    assert.equal(await pending, expected, name);
  }
});

test('columns are copied also from an object without a prototype', async () => {
  const x = Float64Array.from({ length: 200_000 }, (_, i) => i % 10);
  const columns = { x, y: x.slice() };
  Object.setPrototypeOf(columns, null);
  const pending = new Lasso(one).fit(columns, 'y');
  x.fill(0);
  assert.is(Math.round((await pending).predictOne({ x: 9 })), 9);
});

test("train's search takes scikit-learn's metric names, and refuses those that it lacks", async () => {
  const data = `${packageFolder}/examples/data/customers.csv`;
  const expected = { roc_auc: 'auc', neg_log_loss: 'logLoss' };
  for (const [scoring, by] of Object.entries(expected)) {
    const search = { space: { lambda: [0.1, 0.001] }, cv: 2, scoring };
    assert.is((await train({ ...one, model: 'logistic', data, search })).search?.scoring, by);
  }
  const search = { space: { lambda: [0.1] }, scoring: 'f1' };
  const refused = train({ ...one, model: 'logistic', data, search });
  assert.match(await refused.then(() => 'accepted', String), 'must be a metric of score');
});

test('predict with copy: false reads the array itself', async () => {
  const [model, values] = [await lasso.fit(asMatrix(small), small), createValues(10 * many)];
  const pending = model.predict(asMatrix(values), { copy: false });
  values.fill(0);
  assert.match(await pending.then(() => '', String), 'the data must not change');
});

test('results have their declared array type, also for a column far from zero', async () => {
  const X = Array.from(small, (value) => [1e9 + value]);
  const { intercept, interceptFloat64 } = await new LogisticRegression(one).fit(
    X,
    small.map((value) => Number(value > 50)),
  );
  assert.equal(intercept, Float32Array.from(interceptFloat64));
  const pca = await new PCA(one).fit(X);
  const codes = await pca.transform(X);
  for (const [row] of [codes, pca.components, await pca.inverseTransform(codes)])
    assert.instance(row, Float32Array);
});

test('a custom step gets the labels only if it declares a parameter for them', async () => {
  const [X, y] = [Array.from(small, (value) => [value]), [...small]];
  const received: unknown[] = [];
  const record = (second: unknown) => {
    received.push(second);
    return Promise.resolve({ transform: (rows: number[][]) => Promise.resolve(rows) });
  };
  const steps: Step<number[][], number[][]>[] = [
    { fit: (_: number[][], scale: number = 2) => record(scale) },
    { fit: (_: number[][], labels: number[]) => record(labels) },
  ];
  for (const step of steps) await pipeline(step, lasso).fit(X, y);
  await steps[0]!.fit(X);
  assert.equal(received, [2, y, 2]);
});

test('columns of Extended JSON can be named after their wrappers', async () => {
  const wrap = (value: number) => ({ $numberInt: String(value) });
  const rows = Array.from(small, (a, i) => ({
    a,
    size: wrap(1 + (i % 5)),
    y: wrap(a + 3 * (i % 5)),
    sold: a > 50,
  }));
  const [size, y] = ['size.$numberInt', 'y.$numberInt'] as const;
  const fit = (options: object) =>
    new GradientBoostingClassifier({ ...one, nEstimators: 2, ...options }).fit(rows, 'sold');
  assert.equal((await fit({})).columns, ['a', 'size', 'y']);
  assert.equal((await fit({ table: { drop: [size, y] } })).columns, ['a']);
  assert.equal((await fit({ table: { columns: [size] } })).columns, [size]);
  assert.ok((await fit({ sampleWeight: size })).columns.includes(y));
  for (const target of [y, 'y'] as const) {
    const model = await lasso.fit(rows, target);
    assert.ok(Math.abs(model.weightOf(size) - 3) < 0.01);
    assert.ok((await model.score(rows)).rmse < 0.1);
    const row = { a: 1, size: { $numberInt: 2 }, sold: false };
    const [first] = await model.predict([row], { strict: true });
    assert.ok(Math.abs(first! - model.predictOne(row, { strict: true })) < 1e-3);
  }
});

test('options can name a column whose strings look like vectors', async () => {
  const rows = Array.from(small, (a, i) => ({
    a,
    v: `[${i % 2}, 1, 2, 3, ${i % 3}]`,
    sold: a > 50,
  }));
  const listColumns = async (table: object) =>
    (await new GradientBoostingClassifier({ ...one, nEstimators: 1, table }).fit(rows, 'sold'))
      .columns;
  assert.equal(await listColumns({ categorical: ['v'] }), ['a', 'v']);
  assert.equal(await listColumns({ columns: ['v'] }), await listColumns({ drop: ['a'] }));
});

test('the fields of a class are its columns, also beside _id and toJSON', async () => {
  class Order {
    readonly _id = 'order';
    price = 0;
    margin = 0;
    toJSON() {
      return { price: this.price };
    }
  }
  const rows = Array.from(small, (price) =>
    Object.assign(new Order(), { price, margin: price / 2 }),
  );
  assert.ok(Math.abs((await lasso.fit(rows, 'margin')).weightOf('price') - 0.5) < 1e-3);
});

test.after(close);
test('a grid may list its values in a Set', async () => {
  const grid = { alpha: new Set([10, 1e-6]) } as never;
  assert.equal((await gridSearch(lasso, grid, asMatrix(small), small)).bestParams, { alpha: 1e-6 });
});

test('`factors` is undefined for classifiers and regressors that have none', async () => {
  const labels = small.map((value) => value % 2);
  for (const estimator of [lasso, new LogisticRegression(one)])
    assert.is((await estimator.fit(asMatrix(small), labels)).factors, undefined);
});

test.run();
