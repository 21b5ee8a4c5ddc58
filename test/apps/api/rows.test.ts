// Models on rows as objects, typed arrays with a shape, and labels of any kind.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { close, Lasso, LogisticRegression, type Row } from '../../../src/index.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { captureRefusal } from '../../helpers/refusal.ts';

const cities = ['Paris', 'Oslo', 'Rome "old"'] as const;

/** Income follows from age and city; some cells are missing. */
function people(count: number): (Row & { readonly age: number | null; readonly rich: boolean })[] {
  const prng = createPrng(5);
  return Array.from({ length: count }, () => {
    const [age, city] = [20 + prng.below(50), cities[prng.below(3)]!];
    const income = 900 * age + (city === 'Oslo' ? 20_000 : 0);
    return {
      age: prng.below(10) === 0 ? null : age,
      city,
      income,
      rich: income > 55_000,
      since: new Date(Date.UTC(2000 + prng.below(20), 2, 1)),
    };
  });
}

const rows = people(300);
const options = { threads: 2, randomState: 3 };

test('rows: fit accepts strings, dates and missing values, and preserves label types', async () => {
  const model = await new LogisticRegression({ ...options, table: { drop: ['income'] } }).fit(
    rows,
    'rich',
  );
  assert.equal([...model.classes].sort(), [false, true]);
  const names = [...model.columns];
  for (const name of ['age', 'city=Paris', 'city=Oslo', 'city=Rome "old"', 'since']) {
    assert.ok(names.includes(name), `${name} in ${names.join()}`);
  }
  assert.not.ok(names.some((name) => /income|rich/.test(name)));
  const found = await model.predict(rows);
  const right = found.filter((label, i) => label === rows[i]!.rich).length;
  assert.ok(right > 0.9 * rows.length, `${right} right`);
  // Other columns in another order, and no label.
  const asked = rows.slice(0, 20).map(({ city, age, since }) => ({ zip: 7, since, city, age }));
  assert.equal(await model.predict(asked), found.slice(0, 20));
});

test('rows: null is missing, not 0', async () => {
  const line = Array.from({ length: 50 }, (_, i) => ({ x: 100 + i, y: 300 + 3 * i }));
  const model = await new Lasso({ ...options, alpha: 1e-4 }).fit(line, 'y');
  assert.equal(model.columns, ['x']);
  const [missing = 0, mean = 0, zero = 0] = await model.predict([
    { x: null },
    { x: 124.5 },
    { x: 0 },
  ]);
  assert.ok(Math.abs(mean - 373.5) < 0.5, `${mean}`);
  assert.is(missing, mean);
  assert.ok(Math.abs(zero) < 2, `${zero}`);
});

test('fit accepts a separate label array and numeric labels', async () => {
  const known = rows.map(({ age, city }) => ({ age, city }));
  const labels = rows.map(({ rich }) => (rich ? 7 : -1));
  const model = await new LogisticRegression(options).fit(known, labels);
  assert.equal([...model.classes].sort(), [-1, 7]);
  assert.ok((await model.predict(known)).every((label) => label === 7 || label === -1));
});

test('fit accepts a typed array with a shape, and labels of any type', async () => {
  const X = Array.from({ length: 40 }, (_, i) => [i % 7, i % 3, i]);
  const y = X.map(([, , i = 0]) => i > 20);
  const flat = { data: Float64Array.from(X.flat()), shape: [40, 3] as const };
  const [a, b, c] = await Promise.all([
    new LogisticRegression(options).fit(X, y),
    new LogisticRegression(options).fit(flat, y),
    new LogisticRegression(options).fit({ ...flat, data: X.flat() }, y),
  ]);
  assert.equal(b.coef, a.coef);
  assert.equal(c.coef, a.coef);
  assert.equal(await b.predict(flat), await a.predict(X));
  assert.ok((await a.predict(X)).includes(true));
});

const X = [
  [1, 2],
  [3, 4],
];
/** No literal, so that it is the program that finds it wrong. */
const misspelt: string = 'b';

const refusals: readonly (readonly [string, () => Promise<unknown>, RegExp])[] = [
  [
    'null among numbers',
    () => new LogisticRegression().fit([[1, null] as unknown as number[], [2, 3]], ['a', 'b']),
    /^ERR_CONFIG X\[0\]\[1\] must be a number; for strings and null, pass rows as objects, got null$/,
  ],
  [
    'a BigInt among numbers',
    () => new LogisticRegression().fit([[1, 7n] as unknown as number[], [2, 3]], ['a', 'b']),
    /must be a number; .* got 7n$/,
  ],
  [
    'an invalid label',
    () => new LogisticRegression().fit(X, ['a', {} as string]),
    /^ERR_CONFIG y\[1\] must be a string, number or boolean, got {}$/,
  ],
  [
    'a mismatched shape',
    () => new LogisticRegression().fit({ data: new Float32Array(5), shape: [2, 3] }, ['a', 'b']),
    /^ERR_CONFIG data must have 2 × 3 numbers, its shape, got 5$/,
  ],
  [
    'an unknown column',
    () => new LogisticRegression().fit([{ a: 1 }, { a: 2 }], misspelt),
    /^ERR_CONFIG target must be a column of the rows: a, got b$/,
  ],
  [
    'an invalid cell value',
    () => new LogisticRegression().fit([{ a: Symbol('x') as unknown as number, b: 1 }], 'b'),
    /^ERR_CONFIG rows\[0\]\.a must be a string, number, boolean, Date or null, got Symbol\(x\)$/,
  ],
  [
    'an invalid regression target',
    () =>
      new Lasso().fit(
        [1, 2, 3, 'x'].map((y, x) => ({ x, y })),
        'y',
      ),
    /^ERR_DATA rows\[3\]: .* 1 of its 4 values are not numbers; found "x"/,
  ],
  [
    'an option out of range',
    () => new LogisticRegression({ learningRate: -1 }).fit(X, ['a', 'b']),
    /^ERR_CONFIG learningRate must be a number above 0, at most 1e38, got -1$/,
  ],
  [
    'an invalid iteration count',
    () => new LogisticRegression({ maxIter: 1.5 }).fit(X, ['a', 'b']),
    /^ERR_CONFIG maxIter must be an integer >= 1, got 1.5$/,
  ],
];

for (const [name, body, words] of refusals) {
  test(`rejects ${name}`, async () => assert.match(await captureRefusal(body), words));
}

test('a model given the wrong kind of input reports the kind it expects', async () => {
  const ofNumbers = await new LogisticRegression(options).fit(X, ['a', 'b']);
  assert.match(
    await captureRefusal(() => ofNumbers.predict([{ a: 1, b: 2 }])),
    /^ERR_CONFIG the model was trained on a numeric matrix: X must be rows of 2 numbers, got objects$/,
  );
  const ofRows = await new LogisticRegression(options).fit(rows, 'rich');
  assert.match(
    await captureRefusal(() => ofRows.predict([{ age: 3 }])),
    /^ERR_DATA rows\[0\] must have .*city/,
  );
});

test.after(close);
test.run();
