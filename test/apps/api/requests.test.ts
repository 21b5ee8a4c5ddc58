// Any JSON that a request may contain, passed to a model as one row or as many.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  close,
  KMeans,
  Lasso,
  LatentDirichletAllocation,
  LogisticRegression,
  MatrixFactorization,
  PCA,
  outOfRangeFeatures,
  type Row,
} from '../../../src/index.ts';
import { captureRefusal } from '../../helpers/refusal.ts';

const options = { threads: 1 };
const rows = Array.from({ length: 40 }, (_, i) => ({
  age: 20 + i,
  city: ['Oslo', 'Paris'][i % 2]!,
  member: i % 3 === 0,
  old: i > 20,
}));
const model = await new LogisticRegression(options).fit(rows, 'old');
const given = { age: 30, city: 'Oslo', member: true };

const anything: readonly (readonly [unknown, RegExp])[] = [
  [null, /^ERR_CONFIG the row must be an object, or a list of \d+ numbers, got null$/],
  [undefined, /^ERR_CONFIG the row must be/],
  ['{}', /^ERR_CONFIG the row must be/],
  [7, /^ERR_CONFIG the row must be/],
  [{}, /^ERR_CONFIG the row must have "age" \(use null for a missing value\)/],
  [{ ...given, age: { x: 1 } }, /^ERR_CONFIG row\.age must be a string, number, .* got { x: 1 }$/],
  [{ ...given, age: [30] }, /^ERR_CONFIG row\.age must be/],
  [{ ...given, age: () => 1 }, /^ERR_CONFIG row\.age must be/],
  [{ ...given, age: Symbol('x') }, /^ERR_CONFIG row\.age must be/],
  [{ ...given, age: { toString: 1 } }, /^ERR_CONFIG row\.age must be/],
];

for (const [row, words] of anything) {
  test(`single-row and batch prediction both reject: ${typeof row} ${/^\S+ (.{30})/.exec(words.source)?.[1]}`, async () => {
    assert.match(await captureRefusal(() => model.predictOne(row as object)), words);
    assert.match(await captureRefusal(() => model.predictProbaOne(row as object)), words);
    assert.match(
      await captureRefusal(() => model.predict([row] as object[])),
      /^ERR_(CONFIG|DATA) rows/,
    );
  });
}

test('values other than a list of rows are refused', async () => {
  for (const data of [null, undefined, 7, 'rows', {}]) {
    assert.match(
      await captureRefusal(() => model.predict(data as never)),
      /^ERR_CONFIG the data must be/,
    );
    assert.match(
      await captureRefusal(() => new Lasso().fit(data as never, 'x')),
      /^ERR_CONFIG the data/,
    );
  }
});

test('names such as __proto__ and constructor are columns and classes like any others', async () => {
  const odd = Array.from({ length: 30 }, (_, i) => {
    const value = (i * 7) % 10;
    const text = `{ "__proto__": ${value}, "constructor": "${['a', 'toString'][i % 2]}" }`;
    return { row: JSON.parse(text) as Row, y: value > 4 ? 'constructor' : '__proto__' };
  });
  const names = odd.map(({ row }) => row);
  const classes = odd.map(({ y }) => y);
  const found = await new LogisticRegression(options).fit(names, classes);
  assert.equal(found.columns.slice(0, 2), ['__proto__', 'constructor=a']);
  assert.is((await found.score(names, classes))['accuracy'], 1);
  assert.is(found.predictOne(names[7]!), 'constructor');
  assert.match(await captureRefusal(() => found.predictOne({})), /must have "__proto__"/);
  assert.is(({} as Record<string, unknown>)['y'], undefined);
  const sparse = [{ constructor: 1, z: 1 }, ...rows.map((_, i) => ({ z: i }))];
  await new KMeans({ ...options, nClusters: 2 }).fit(sparse);
});

test('strict: unknown columns, unknown categories and texts in place of numbers are refused', async () => {
  const strict = { strict: true };
  const cases: readonly (readonly [object, RegExp])[] = [
    [{ ...given, zip: 1 }, /ERR_DATA (row|rows\[0\])\.zip is not a column of the training data/],
    [{ ...given, city: 'Rome' }, /ERR_DATA (row|rows\[0\])\.city must be one of .*, got "Rome"$/m],
    [{ ...given, age: '30' }, /ERR_DATA (row|rows\[0\])\.age must be a number, got "30"$/m],
    [{ ...given, member: 'maybe' }, /ERR_DATA (row|rows\[0\])\.member must be true or false/],
  ];
  for (const [row, words] of cases) {
    if (!/member/.test(words.source)) assert.is(typeof model.predictOne(row), 'boolean');
    assert.match(await captureRefusal(() => model.predictOne(row, strict)), words);
    assert.match(await captureRefusal(() => model.predictProbaOne(row, strict)), words);
    assert.match(await captureRefusal(() => model.predict([row], strict)), words);
  }
  const fine = { ...given, old: true, city: null };
  assert.is(model.predictOne(fine, strict), model.predictOne(fine));
  assert.equal(await model.predict([fine], strict), [model.predictOne(fine)]);
});

test('an unparsable date is flagged, and strict mode rejects it', async () => {
  const dated = rows.map(({ old }, i) => ({ since: `2021-03-${10 + (i % 19)}`, old }));
  const found = await new LogisticRegression(options).fit(dated, 'old');
  const wrong = { since: 'garbage' };
  assert.equal(outOfRangeFeatures(found, wrong), ['since']);
  assert.match(
    await captureRefusal(() => found.predictOne(wrong, { strict: true })),
    'must be a date',
  );
  for (const since of ['2021-03-12', new Date('2021-03-12'), 'NA', null]) {
    assert.equal(outOfRangeFeatures(found, { since }), []);
    assert.is(typeof found.predictOne({ since }, { strict: true }), 'boolean');
  }
});

test('nested objects are flattened into columns, as in a JSON file', async () => {
  const nested = rows.map(({ age, city, old }) => ({ home: { city, at: { age } }, old }));
  const found = await new LogisticRegression(options).fit(nested, 'old');
  const [flat, row] = [{ 'home.city': 'Oslo', 'home.at.age': 30 }, nested[10]!];
  for (const checks of [{}, { strict: true }]) {
    const chances = found.predictProbaOne(flat, checks);
    assert.equal(found.predictProbaOne(row, checks), chances);
    const [many = []] = await found.predictProba([row], checks);
    many.forEach((chance, i) => assert.ok(Math.abs(chance - chances[i]!) < 1e-6));
  }
  const { row: why } = await found.explain([row], { row: 1 });
  assert.equal(why?.shapValues.map(({ name }) => name).sort(), ['home.at.age', 'home.city']);
  assert.equal(outOfRangeFeatures(found, { home: { city: 'Rome', at: { age: 99 } } }).length, 2);
  assert.is(typeof found.predictOne({ home: null }), 'boolean');
  const withoutAge = { home: { city: 'Oslo', at: null } };
  assert.is(found.predictOne(withoutAge, { strict: true }), found.predictOne(withoutAge));
  const misspelt = { home: { city: 'Oslo', att: null } };
  assert.match(
    await captureRefusal(() => found.predictOne(misspelt, { strict: true })),
    'home.att',
  );
  const lacking = { home: { city: 'Oslo' } };
  assert.match(await captureRefusal(() => found.predictOne(lacking)), /must have "home.at.age"/);
  const circular = { home: {} };
  circular.home = circular;
  assert.match(await captureRefusal(() => found.predict([circular])), /^ERR_(CONFIG|DATA) rows/);
});

test('an empty list of rows has an empty list of predictions', async () => {
  assert.equal(await model.predict([]), []);
  assert.equal(await model.predictProba([]), []);
  const X = rows.map(({ age }) => [age, age % 7]);
  assert.equal(
    await (
      await new Lasso(options).fit(
        X,
        X.map(([x]) => x!),
      )
    ).predict([]),
    [],
  );
  assert.equal(await (await new KMeans({ ...options, nClusters: 2 }).fit(X)).predict([]), []);
  assert.equal(await (await new PCA({ ...options, nComponents: 1 }).fit(X)).transform([]), []);
  const ratings = rows.map(({ age, city }) => ({ user: age % 5, item: city, rating: age % 4 }));
  assert.equal(
    await (await new MatrixFactorization({ ...options, nComponents: 2 }).fit(ratings)).predict([]),
    [],
  );
  const texts = rows.map(({ city }) => `${city} bridge river`);
  assert.equal(
    await (
      await new LatentDirichletAllocation({ ...options, nComponents: 2 }).fit(texts)
    ).transform([]),
    [],
  );
});

test.after(close);
test.run();
