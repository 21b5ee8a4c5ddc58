// A vector column is one value: in rows, files and single rows, and for every model that reads it.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng, drawNormal } from '../../../src/base/prng.ts';
import * as P from '../../../src/index.ts';
import { withFolder } from '../../helpers/command.ts';

test.before(() => void process.removeAllListeners('warning'));
test.after(P.close);

const [one, prng] = [{ threads: 1 }, createPrng(1)];
const drawVector = (length = 8) => upTo(length).map((j) => Math.fround((1 + j) * drawNormal(prng)));
const vectors = upTo(40).map(() => drawVector());
const rows = vectors.map((v, i) => ({ v, y: 'ab'[i % 2]! }));
const unlabelled = { ...one, table: { drop: ['y'] } };
const readFailure = (call: () => unknown) =>
  Promise.resolve()
    .then(call)
    .then(
      () => 'no error',
      (error) => `${error.code}: ${error.message}`,
    );

const faults: Readonly<Record<string, unknown>> = {
  shorter: drawVector(6),
  longer: drawVector(11),
  'null item': [null, ...drawVector(7)],
  NaN: drawVector().with(7, NaN),
  'word item': [...drawVector(3), 'inf', ...drawVector(4)],
  word: 'pending',
  null: null,
};

class Document {
  declare v: unknown;
  declare y: unknown;
}

test('a faulty vector is an error that names its row; only a model with labels takes null', async () => {
  const [search, logistic] = [new P.NearestNeighbors(unlabelled), new P.LogisticRegression(one)];
  const [index, classifier] = [await search.fit(rows), await logistic.fit(rows, 'y')];
  for (const [name, v] of Object.entries(faults)) {
    const row = 1 + prng.below(39);
    const faulty = rows.with(row, { v, y: 'a' } as never);
    const instances = faulty.map((each) => Object.assign(new Document(), each));
    const calls = [
      () => search.fit(faulty),
      () => new P.NearestNeighbors({ ...unlabelled, warmStart: index }).fit(faulty),
      () => index.kneighbors(faulty),
      () => index.kneighbors(instances),
      ...(v === null ? [] : [() => logistic.fit(faulty, 'y'), () => classifier.predict(faulty)]),
    ];
    for (const [i, call] of calls.entries()) {
      const failure = await readFailure(call);
      assert.match(
        failure,
        new RegExp(`rows\\[${row}\\].*\\bv\\b`),
        `${name}, call ${i}: ${failure}`,
      );
    }
    assert.match(
      await readFailure(() => index.kneighborsOne({ v } as never)),
      /^ERR_.*\bv\b/,
      name,
    );
  }
  const sparse = await logistic.fit(rows.with(3, { v: null, y: 'a' } as never), 'y');
  assert.not.match(sparse.summary.notes.join(), 'dropped');
  assert.ok(sparse.predictOne({ v: null } as never));
});

test('a faulty vector in a file is an error that names its line', () =>
  withFolder(async (folder) => {
    const writers = {
      csv: (cells: unknown[]) => [
        'v,size',
        ...cells.map(
          (v, i) =>
            `"${Array.isArray(v) ? `[${v.join()}]` : ((v as string | null) ?? '')}",${i % 7}`,
        ),
      ],
      jsonl: (cells: unknown[]) =>
        [rows[0]!.v, ...cells].map((v, i) => JSON.stringify({ v, size: i % 7 })),
    };
    for (const [extension, write] of Object.entries(writers)) {
      for (const name of ['shorter', 'longer', 'word item', 'null']) {
        const [data, row] = [join(folder, `rows.${extension}`), prng.below(40)];
        writeFileSync(data, write((vectors as unknown[]).with(row, faults[name])).join('\n'));
        const failure = await readFailure(() =>
          P.train({ ...one, model: 'neighbour-search', data }),
        );
        assert.match(
          failure,
          new RegExp(`^ERR_DATA.*:${row + 2}:1: column "v" must have 8 numbers`),
          `${name}: ${failure}`,
        );
      }
    }
  }));

test('a stored model knows its vector', async () => {
  const model = await P.load('test/testdata/vector-column', P.NearestNeighbors);
  assert.equal(model.kneighborsOne({ v: [2, 1, 0, 2, 1] }, 1).indices, [2]);
  assert.match(await readFailure(() => model.kneighborsOne({ v: null })), /must have 5 numbers/);
});

test('series of many lengths, and gaps that an option asks for, are no faults', async () => {
  const series = rows.map(({ y }, i) => ({ v: drawVector(5 + (i % 4)), y }));
  const model = await new P.LogisticRegression(one).fit(series, 'y');
  assert.is((await model.predict(series)).length, 40);
  const gaps = rows.with(3, { v: faults['NaN'], y: 'a' } as never);
  const filled = await new P.KMeans({
    ...one,
    nClusters: 2,
    table: { drop: ['y'], missing: 'mean' },
  }).fit(gaps);
  assert.is((await filled.predict(gaps)).length, 40);
});

test("a vector's dimensions are scaled alike, and not at all if it is the only column", async () => {
  const query = drawVector();
  const plain = (await new P.NearestNeighbors(one).fit(vectors)).kneighborsOne(query);
  const alone = await new P.NearestNeighbors(unlabelled).fit(rows);
  assert.equal([...alone.kneighborsOne({ v: query })], [...plain]);
  const beside = await new P.NearestNeighbors(one).fit(vectors.map((v) => ({ v, size: 3 })));
  assert.equal(beside.kneighborsOne({ v: query, size: 3 }).indices, plain.indices);
  const options = { ...unlabelled, standardize: true };
  const [scaled, matrix] = [
    await new P.PCA({ ...options, nComponents: 2 }).fit(rows),
    await new P.PCA({ ...one, nComponents: 2 }).fit(vectors),
  ];
  assert.ok(Math.abs(scaled.explainedVarianceRatio[0]! - matrix.explainedVarianceRatio[0]!) < 1e-3);
  const cluster = (own: object, X: object[]) =>
    new P.KMeans({ ...own, nClusters: 3, nInit: 1 }).fitPredict(X as never);
  assert.equal(
    await cluster(options, rows),
    await cluster({ ...one, standardize: false }, vectors),
  );
});

test('a grown model keeps its options, also in its clone and after loading', async () => {
  const options = { metric: 'cosine', algorithm: 'approximate', m: 5, nNeighbors: 3 } as const;
  const warmStart = await new P.NearestNeighbors({ ...one, ...options }).fit(vectors);
  const grown = await new P.NearestNeighbors({ warmStart, efSearch: 9 }).partialFit([drawVector()]);
  for (const model of [grown, await P.load(await P.toBytes(grown), P.NearestNeighbors)])
    assert.equal(JSON.parse(JSON.stringify(model.clone().getParams())), {
      ...options,
      efSearch: 9,
    });
});

test('cosine rows that are normalized in place give the model of rows that are copied', async () => {
  const X = [...vectors, upTo(8).fill(0)];
  const estimator = new P.NearestNeighbors({ ...one, metric: 'cosine' });
  const warmStart = await estimator.fit(X.slice(0, 1));
  const [whole, copied] = [
    await estimator.fit(X),
    await estimator.clone({ warmStart }).fit(X.slice(1)),
  ];
  assert.equal([...(await whole.kneighbors(X, 41))], [...(await copied.kneighbors(X, 41))]);
  assert.equal(P.outOfRangeFeatures(whole, vectors[0]!), []);
});

test('queries refuse a third argument and list their own options; first ones share one memory', async () => {
  const index = await new P.NearestNeighbors({
    ...one,
    algorithm: 'approximate',
    m: 2,
    efConstruction: 2,
    efSearch: 1,
  }).fit(upTo(500).map(() => drawVector()));
  const loose = index as unknown as Record<string, (...args: unknown[]) => unknown>;
  for (const name of ['kneighbors', 'kneighborsOne', 'radiusNeighbors', 'radiusNeighborsOne']) {
    const query = name.endsWith('One') ? vectors[0] : vectors;
    assert.match(await readFailure(() => loose[name]!(query, 3, () => false)), /third argument/);
    assert.match(
      await readFailure(() => loose[name]!(query, { qqq: 3 })),
      /it has (nNeighbors|radius), filter/,
    );
  }
  const { Instance } = WebAssembly;
  let instances = 0;
  // Each copy of the graph has an instance of the kernels. This one outlasts a time slice, so that its query pauses.
  const construct = (_: unknown, args: never[]) => {
    const instance = Reflect.construct(Instance, args);
    if ('measurePairs' in instance.exports && ++instances)
      for (const endMs = performance.now() + 20; performance.now() < endMs;);
    return instance;
  };
  Object.assign(WebAssembly, { Instance: new Proxy(Instance, { construct }) });
  await Promise.all(upTo(4).map((i) => index.kneighbors([vectors[i]!], 1))).finally(() =>
    Object.assign(WebAssembly, { Instance }),
  );
  assert.is(instances, 1);
});

test('a radius for a hierarchy that was standardized by default is refused', async () => {
  const points = vectors.map(([east, north]) => ({ east, north }));
  const fit = (options = {}) => new P.HDBSCAN({ ...one, ...options }).fit(points);
  assert.match(
    await readFailure(async () => (await fit()).dbscanClustering(1)),
    /ERR_CONFIG.*no unit/,
  );
  for (const standardize of [true, false])
    assert.is((await fit({ standardize })).dbscanClustering(1).length, 40);
});

test('an option that fills the memory is named', () =>
  withFolder(async (folder) => {
    const data = join(folder, 'points.csv');
    writeFileSync(data, ['a,b', ...upTo(30_000).map(() => drawVector(2).join())].join('\n'));
    const request = {
      ...one,
      model: 'hdbscan',
      data,
      memory: 2 ** 29,
      options: { minClusterSize: 9000, alpha: 2 },
    };
    assert.match(
      await readFailure(() => P.train(request)),
      /ERR_LIMIT[^]*lower (options\.)?minClusterSize: /,
    );
  }));

test.run();
