// Rows of many categories and words are almost all zeros. Calls that skip the zeros agree with those that do not.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import * as P from '../../../src/index.ts';
import { findFitted } from '../../../src/apps/api/fitted/fitted.ts';
import { createEncoder } from '../../../src/models/anywhere/samples.ts';
import { createDensityScorer } from '../../../src/models/factors/pca/likelihood.ts';
import { createTensorLookup } from '../../../src/models/store/tensors.ts';
import { assertRefused } from '../../helpers/refused-calls.ts';

const prng = createPrng(1);
const drawWord = () => `w${'abcdefghij'[prng.below(10)]}${'abcdefghij'[prng.below(10)]}`;
const rows = upTo(600).map((i) => ({
  size: i % 7 === 0 ? null : 10 * prng.uniform(),
  shop: `shop ${i % 300}`,
  note: upTo(i % 4)
    .map(drawWord)
    .join(' '),
}));
const y = rows.map((_, i) => i % 3);
const table = { categorical: ['shop'], text: ['note'], missing: 'category' } as const;
const common = { threads: 1, table };
const brief = { ...common, maxIter: 2 };
const few = { ...brief, nComponents: 2 };

function assertClose(
  found: ArrayLike<number> | number,
  expected: ArrayLike<number> | number,
  tolerance = 1e-6,
) {
  const [a, b] = [found, expected].map((x) => (typeof x === 'number' ? [x] : Array.from(x)));
  assert.ok(
    a!.length === b!.length &&
      a!.every((x, k) => Math.abs(x - b![k]!) <= tolerance * (1 + Math.abs(x))),
    `${String(a)} and ${String(b)}`,
  );
}

/** The numbers that a model reads of each row, as dense lists. */
function encodeRows(model: object): number[][] {
  const { facts } = findFitted(model)!;
  return rows.slice(0, 12).map((row) => Array.from(createEncoder(facts as never)(row)));
}

/** Makes a model count the numbers that it reads of its tensors. Returns a function for that count. */
function countReads(model: object): () => number {
  let reads = 0;
  const watch = (values: Float32Array): Float32Array =>
    new Proxy(values, {
      get(target, key) {
        const found = target[key];
        if (key === 'subarray') return (...range) => watch(target.subarray(...range));
        if (typeof found !== 'function' || key === 'constructor')
          return ((reads += Number(/^\d/.test(String(key)))), found);
        return ((reads += target.length), found.bind(target));
      },
    });
  for (const tensor of findFitted(model)!.tensors)
    Object.assign(tensor, { values: watch(tensor.values as Float32Array) });
  return () => reads;
}

test.after(P.close);

const members = [new P.MultinomialNB(common), new P.LogisticRegression({ ...brief, C: 1 })];
for (const [estimator, method] of [
  [members[1], 'predictProbaOne'],
  [members[0], 'predictProbaOne'],
  [new P.FMClassifier(few), 'predictProbaOne'],
  [new P.MLPClassifier({ ...brief, hiddenLayerSizes: [3] }), 'predictProbaOne'],
  [
    new P.VotingClassifier({ estimators: members.map((one, i) => [`m${i}`, one]), voting: 'soft' }),
    'predictProbaOne',
  ],
  [new P.KMeans({ ...brief, nClusters: 4, nInit: 1 }), 'predictOne'],
  [new P.GaussianMixture({ ...few, covarianceType: 'diag' }), 'scoreSampleOne'],
  [new P.PCA({ ...common, nComponents: 2 }), 'transformOne'],
  [new P.NMF(few), 'transformOne'],
  [new P.Autoencoder({ ...brief, hiddenLayerSizes: [2] }), 'transformOne'],
] as const) {
  test(`${estimator.constructor.name}.${method}: a row gives what its dense numbers give, without visiting the vocabulary`, async () => {
    const model = await estimator.fit(rows, method === 'predictProbaOne' ? y : undefined);
    const [getReads, dense] = [countReads(model), encodeRows(model)];
    for (const [i, x] of dense.entries()) assertClose(model[method](rows[i]), model[method](x));
    const before = getReads();
    model[method](rows[3]);
    const reads = getReads() - before;
    assert.ok(reads < dense[0]!.length / 2, `${reads} reads`);
  });
}

test('a row lists its few columns, and a refused row leaves nothing behind', async () => {
  const { facts } = findFitted(await members[0]!.fit(rows, y))!;
  const encode = createEncoder(facts as never);
  const expected = Array.from(encode(rows[3]!));
  const { nonzeros } = encode(rows[3]!) as { nonzeros?: number[] };
  assert.equal(
    nonzeros,
    [...expected.keys()].filter((j) => expected[j] !== 0),
  );
  await assertRefused(() => encode({ size: 1, shop: 'shop 9' }), 'must have "note"');
  assert.equal(Array.from(encode(rows[3]!)), expected);
});

for (const [estimator, method] of [
  [new P.KMeans({ ...brief, nClusters: 4, nInit: 1 }), 'transform'],
  [new P.PCA({ ...common, nComponents: 3 }), 'scoreSamples'],
] as const) {
  test(`${estimator.constructor.name}.${method}: sparse rows give what the formula gives`, async () => {
    const model = await estimator.fit(rows);
    const [found, dense] = [await model[method](rows.slice(0, 12)), encodeRows(model)];
    const fitted = findFitted(model)!;
    const scoreDense =
      method === 'transform' ? createDistances(fitted) : createDensity(model, fitted);
    for (const [i, x] of dense.entries()) assertClose(found[i], scoreDense(x));
  });
}

test('GaussianMixture: a diagonal one of sparse rows is that of the same rows with their zeros', async () => {
  const dense = upTo(90).map((i) =>
    upTo(40).map((j) => (j === i % 7 ? 1 + (i % 5) : 0) + (j === 39 ? 9 * (i % 2) : 0)),
  );
  const columnsOf = (x: number[]) => upTo(40).filter((j) => x[j] !== 0);
  const sparse = {
    columns: 40,
    rowStart: upTo(91).map((i) => dense.slice(0, i).flatMap(columnsOf).length),
    index: dense.flatMap(columnsOf),
    value: dense.flat().filter(Boolean),
  };
  const options = { threads: 1, nComponents: 2, covarianceType: 'diag' } as const;
  const fit = (X) => new P.GaussianMixture(options).fit(X);
  const [found, expected] = [await fit(sparse), await fit(dense)];
  assert.is(findFitted(found)!.facts.storage, 'csr');
  assertClose(await found.scoreSamples(sparse), await expected.scoreSamples(dense));
});

test('Autoencoder: the codes of sparse rows are those of one row, and need no decoder', async () => {
  const model = await new P.Autoencoder({ ...brief, hiddenLayerSizes: [3, 2, 3] }).fit(rows);
  const expected = rows.map((row) => model.transformOne(row));
  const { facts } = findFitted(model)!;
  // A transform that ran the decoder would have no memory for this many outputs.
  Object.assign(facts, { outputs: 2 ** 28 });
  for (const [i, code] of (await model.transform(rows)).entries())
    assertClose(code, expected[i]!, 2 ** -24 * (facts.features as number));
});

function createDistances({ tensors }) {
  const { floats } = createTensorLookup(tensors);
  const [centres, scales] = [floats('centres'), floats('scales')];
  return (x: number[]) =>
    upTo(4).map((k) =>
      Math.hypot(...x.map((value, j) => scales[j]! * (value - centres[k * x.length + j]!))),
    );
}

function createDensity({ noiseVariance }, { facts: { variances }, tensors }) {
  return createDensityScorer({ variances, noiseVariance, tensors: createTensorLookup(tensors) });
}

test('KNeighborsClassifier: standardized rows of many categories are stored sparsely', async () => {
  const options = { ...common, nNeighbors: 1, standardize: true };
  const model = await new P.KNeighborsClassifier(options).fit(rows, y);
  const points = findFitted(model)!.tensors.find(({ name }) => name === 'points')!;
  assert.ok(points.values.length < 10 * rows.length, `${points.values.length} numbers`);
  assert.equal(await model.predict(rows), y);
});

test('a linear model explains a column with more categories than a call has arguments', async () => {
  const shops = upTo(130_000).map((i) => ({ shop: `shop ${i}`, amount: i % 2 }));
  const options = { alpha: 1, maxIter: 2, threads: 1, table: { categorical: ['shop'] } };
  const model = await new P.Ridge(options).fit(shops, 'amount');
  assert.ok(model.columns.length > 125_000, `${model.columns.length} columns`);
  assert.equal(
    (await model.explain()).columns.map(({ name }) => name),
    ['shop'],
  );
});

test.run();
