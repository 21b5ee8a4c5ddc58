// The graph index of NearestNeighbors: its recall, and that it is reproducible, can grow, and is saved.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { sumBy, upTo } from '../../src/base/lists.ts';
import { createPrng, drawNormal } from '../../src/base/prng.ts';
import { findFitted } from '../../src/apps/api/fitted/fitted.ts';
import { close, load, NearestNeighbors, type NearestNeighborsModel } from '../../src/index.ts';

const directory = mkdtempSync(join(tmpdir(), 'perpetuum-hnsw-'));
test.after(async () => {
  await close();
  rmSync(directory, { recursive: true });
});

const prng = createPrng(2);
const centres = upTo(12).map(() => upTo(12).map(() => 3 * drawNormal(prng)));
/** Sorted by cluster. */
const drawRows = (count: number) =>
  upTo(count).map((i) => centres[Math.floor((12 * i) / count)]!.map((x) => x + drawNormal(prng)));
const [rows, queries] = [drawRows(2000), drawRows(60)];

const settings = {
  algorithm: 'approximate',
  m: 6,
  efConstruction: 30,
  efSearch: 30,
  nNeighbors: 10,
  threads: 1,
} as const;
const fit = (X: number[][], options = {}) =>
  new NearestNeighbors({ ...settings, ...options }).fit(X);
let shared: Promise<NearestNeighborsModel> | undefined;
const getModel = () => (shared ??= fit(rows));

async function measureRecall(model: NearestNeighborsModel, X: number[][], query = {}) {
  const exact = await new NearestNeighbors({ nNeighbors: 10, threads: 1 }).fit(X);
  const [found, wanted] = [
    await model.kneighbors(queries, query),
    await exact.kneighbors(queries, query),
  ];
  const countHits = (i: number) =>
    found.distances[i]!.filter((x) => x <= wanted.distances[i]![9]!).length;
  return sumBy(upTo(queries.length), countHits) / (10 * queries.length);
}

const readLinks = (model: object) => [
  ...findFitted(model)!.tensors.find(({ name }) => name === 'links')!.values,
];

test('hnsw: recall rises with efSearch, and a query meets few rows', async () => {
  const model = await getModel();
  const [low, high] = [
    await measureRecall(model, rows, { efSearch: 1 }),
    await measureRecall(model, rows),
  ];
  assert.ok(low > 0.7 && low < high && high > 0.97, `${low}, ${high}`);
  assert.ok((await measureRecall(model, rows, { filter: (i: number) => i % 3 === 0 })) > 0.97);
  let asked = 0;
  model.kneighborsOne(queries[0]!, { filter: () => ++asked });
  assert.ok(asked > 30 && asked < 250, `${asked}`);
});

test('hnsw: every row can be found, also outliers and equally distant rows', async () => {
  const oneHot = upTo(100).map((i) => upTo(100).map((j) => Number(i === j)));
  const scattered = upTo(300).map((i) => upTo(32).map(() => (1 + (i % 4)) * drawNormal(prng)));
  for (const X of [oneHot, scattered]) {
    const model = await fit(X, { m: 4 });
    assert.is(model.radiusNeighborsOne(X[0]!, 1e9).indices.length, X.length);
  }
});

test('hnsw: the inner product has a high recall, also where a few long rows dominate', async () => {
  const shift = (X: number[][]) => X.map((row) => row.map((x) => x + 12));
  const options = { metric: 'inner-product', nNeighbors: 10, threads: 1 } as const;
  const [model, exact] = [
    await fit(shift(rows), { ...options, m: 12, efConstruction: 60 }),
    await new NearestNeighbors(options).fit(shift(rows)),
  ];
  const [found, wanted] = [await model.kneighbors(queries), await exact.kneighbors(queries)];
  const hits = found.indices.flatMap((list, i) =>
    list.filter((j) => wanted.indices[i]!.includes(j)),
  );
  assert.ok(hits.length > 0.95 * 10 * queries.length, `${hits.length}`);
});

test('hnsw: a filter that allows only far rows gets the exact answer', async () => {
  const filter = upTo(12).map((i) => 1999 - 7 * i);
  assert.is(await measureRecall(await getModel(), rows, { filter }), 1);
});

test('hnsw: one row, a few and many get the same answers', async () => {
  const model = await getModel();
  const many = await model.kneighbors(queries, { efSearch: 1 });
  const few = await model.kneighbors(queries.slice(0, 5), { efSearch: 1 });
  assert.equal([...few], [many.distances.slice(0, 5), many.indices.slice(0, 5)]);
  assert.equal(
    queries.map((row) => model.kneighborsOne(row, { efSearch: 1 }).indices),
    many.indices,
  );
  const filter = () => model.kneighborsOne(rows[0]!);
  assert.throws(
    () => model.kneighborsOne(rows[0]!, { filter }),
    /must not query the index that calls it/,
  );
});

test('hnsw: the graph depends on the seed, and not on the threads', async () => {
  const links = readLinks(await getModel());
  assert.equal(readLinks(await fit(rows, { threads: 3 })).join(), links.join());
  assert.is.not(readLinks(await fit(rows, { randomState: 2 })).join(), links.join());
});

test('hnsw: thousands of copies of a row do not cut the graph, and are all found', async () => {
  const X = [...upTo(3000).map(() => rows[0]!), ...rows];
  const model = await fit(X);
  assert.ok((await measureRecall(model, X)) > 0.97);
  assert.equal(model.kneighborsOne(rows[0]!, 1000).indices, upTo(1000));
  assert.equal(model.radiusNeighborsOne(rows[0]!, 0).indices, upTo(3001));
  assert.equal(
    model.kneighborsOne(rows[0]!, { nNeighbors: 2, filter: (i) => i % 2 === 1 }).indices,
    [1, 3],
  );
});

test('hnsw: partialFit adds rows to the graph, and leaves the links of far rows alone', async () => {
  const estimator = new NearestNeighbors(settings);
  const first = await estimator.partialFit(rows.slice(0, 1000));
  const before = readLinks(first);
  await estimator.partialFit(rows.slice(1000, 1100));
  const model = await estimator.partialFit([...rows.slice(1100), rows[5]!]);
  const after = readLinks(model);
  assert.ok(before.filter((link, i) => link === after[i]).length > 0.9 * before.length);
  assert.ok((await measureRecall(model, [...rows, rows[5]!])) > 0.95);
  assert.equal(model.kneighborsOne(rows[5]!, 2).indices, [5, 2000]);
  assert.is(first.nSamplesFit, 1000);
});

test('hnsw: a warm start keeps the graph and its m, or indexes an exact model', async () => {
  const warmStart = await getModel();
  const kept = await new NearestNeighbors({ warmStart, threads: 1 }).fit([queries[0]!]);
  assert.is(readLinks(kept).length, 2001 * 12);
  const refusal = await fit([queries[0]!], { warmStart, m: 8 }).then(() => '', String);
  assert.match(refusal, /the model has .*m.* 6, but this run has 8/);
  const exact = await new NearestNeighbors({ threads: 1 }).fit(rows.slice(0, 1990));
  assert.equal(
    readLinks(await fit(rows.slice(1990), { warmStart: exact })).join(),
    readLinks(warmStart).join(),
  );
});

test('hnsw: a saved index opens with its graph, in format 8; the exact search keeps its format', async () => {
  const readFormat = async (model: NearestNeighborsModel) => {
    await model.save(directory);
    return JSON.parse(readFileSync(join(directory, 'model.json'), 'utf8')).format;
  };
  for (const algorithm of ['auto', 'brute', 'kd_tree', 'ball_tree', 'exact'] as const)
    assert.is(
      await readFormat(await new NearestNeighbors({ algorithm, threads: 1 }).fit(queries)),
      1,
    );
  assert.is(
    await readFormat(await new NearestNeighbors({ metric: 'ip', threads: 1 }).fit(queries)),
    8,
  );
  const model = await getModel();
  model.kneighborsOne(rows[0]!);
  assert.is(await readFormat(model), 8);
  const opened = await load(directory, NearestNeighbors);
  assert.equal(readLinks(opened).join(), readLinks(model).join());
  assert.equal(
    await opened.kneighbors(queries, { efSearch: 1 }),
    await model.kneighbors(queries, { efSearch: 1 }),
  );
});

test('hnsw: a saved graph that leads out of its rows, or in a circle, is refused', async () => {
  const model = await fit(queries);
  const damages = { links: 60, upperLinks: 60, copies: 0 };
  for (const [name, value] of Object.entries(damages)) {
    const { values } = findFitted(model)!.tensors.find((tensor) => tensor.name === name)!;
    const [kept] = values;
    values[0] = value;
    await model.save(directory);
    values[0] = kept!;
    const card = join(directory, 'model.json');
    const { checksum: _, ...unsealed } = JSON.parse(readFileSync(card, 'utf8'));
    writeFileSync(card, JSON.stringify(unsealed));
    assert.match(await load(directory, NearestNeighbors).then(() => '', String), `"${name}"`);
  }
});

test.run();
