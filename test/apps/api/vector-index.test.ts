// VectorIndex against a Map, and its contracts: errors, overlapping calls, threads and files.
import { getEventListeners } from 'node:events';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { captureVectors } from '../../../src/apps/api/vector-index/inputs.ts';
import { SharedIndex } from '../../../src/apps/api/vector-index/shared-index.ts';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { createPrng, drawNormal, shuffle, type Prng } from '../../../src/base/prng.ts';
import { close, KMeans, load, VectorIndex, type Id } from '../../../src/index.ts';
import { viewLinks } from '../../../src/models/neighbours/hnsw/connect.ts';
import { fuzzAsync } from '../../helpers/fuzz.ts';

const directory = mkdtempSync(join(tmpdir(), 'perpetuum-vector-index-'));
test.after(async () => {
  await close();
  rmSync(directory, { recursive: true });
});

type Vector = readonly number[];
const dot = (x: Vector, y: Vector) => x.reduce((sum, a, j) => sum + a * y[j]!, 0);
const subtract = (x: Vector, y: Vector) => x.map((a, j) => a - y[j]!);
const distances = {
  euclidean: (x: Vector, y: Vector) => Math.hypot(...subtract(x, y)),
  manhattan: (x: Vector, y: Vector) => sumBy(subtract(x, y), Math.abs),
  'inner-product': (x: Vector, y: Vector) => 1 - dot(x, y),
  cosine(x: Vector, y: Vector) {
    const [a, b] = [Math.hypot(...x), Math.hypot(...y)];
    return a === 0 || b === 0 ? 2 * Number(a !== b) : 1 - dot(x, y) / (a * b);
  },
};
type Metric = keyof typeof distances;

const drawVector = (prng: Prng, d: number) => upTo(d).map(() => Math.fround(drawNormal(prng)));
const readFailure = (call: Promise<unknown>) =>
  call.then(
    () => 'no error',
    (error) => `${error.code}: ${error.message}`,
  );

/** Returns the number of hits that are among the true nearest ones. Everything else about them must be right. */
async function checkSearch(
  index: VectorIndex<Id>,
  wanted: ReadonlyMap<Id, Vector>,
  query: Vector,
  options: { k: number; efSearch?: number; filter?: (id: Id) => boolean },
): Promise<number> {
  const measure = (id: Id) => distances[index.params.metric as Metric](query, wanted.get(id)!);
  const hits = await index.search(query, options);
  const allowed = [...wanted.keys()].filter(options.filter ?? (() => true));
  assert.is(hits.length, Math.min(options.k, allowed.length), 'the number of hits');
  assert.is(new Set(hits.map(({ id }) => id)).size, hits.length, 'distinct ids');
  // Each of at most 70 terms is rounded to 24 bits, and none exceeds 200.
  const tolerance = 70 * 200 * 2 ** -24;
  hits.forEach(({ id, distance }, i) => {
    assert.ok(allowed.includes(id), `${id} is deleted or forbidden`);
    assert.ok(Math.abs(distance - measure(id)) <= tolerance, `${distance} for ${measure(id)}`);
    assert.ok(i === 0 || distance >= hits[i - 1]!.distance, 'the nearest first');
  });
  const farthest = allowed.map(measure).sort((a, b) => a - b)[hits.length - 1]!;
  return hits.filter(({ distance }) => distance <= farthest + tolerance).length;
}

async function runRandomCalls(seed: number): Promise<void> {
  const prng = createPrng(seed);
  const pick = <T>(items: readonly T[]) => items[prng.below(items.length)]!;
  const metric = (Object.keys(distances) as Metric[])[seed % 4]!;
  const [d, idCount, wanted] = [pick([1, 3, 8, 70]), pick([5, 60, 400]), new Map<Id, Vector>()];
  let index = new VectorIndex<Id>({ metric, m: pick([2, 5, 16]), efConstruction: 30, threads: 1 });
  const drawId = () => pick([Number, String, (i: number) => `é\n"${i}`])(prng.below(idCount));
  const drawIds = () => upTo(prng.below(pick([4, 40, 300]))).map(drawId);
  const common = [drawVector(prng, d), drawVector(prng, d), upTo(d).fill(0)];
  const draw = () =>
    prng.below(4) > 0
      ? drawVector(prng, d)
      : pick(common).map((x) => x * 2 ** (seed % 2 && step % 3));
  const upsert = (ids: Id[], vectors = ids.map(draw)) => {
    ids.forEach((id, i) => wanted.set(id, vectors[i]!));
    return ids.length === 1 ? index.upsert(ids[0]!, vectors[0]!) : index.upsert(ids, vectors);
  };
  const remove = async (ids: Id[]) => {
    const count = ids.filter((id) => wanted.delete(id)).length;
    assert.is(Number(await (ids.length === 1 ? index.delete(ids[0]!) : index.delete(ids))), count);
  };
  const refuse = async (ids = [drawId(), drawId()]) => {
    const vectors = [draw(), pick([[...draw(), 1], draw().with(0, pick([NaN, 1e39]))])];
    assert.match(await readFailure(index.upsert(ids, vectors)), /^ERR_DATA/);
  };
  const changes = [
    ...upTo(4).map(() => () => upsert([drawId()])),
    ...upTo(3).map(() => () => remove([drawId()])),
    () => upsert(drawIds()),
    () => remove(prng.below(8) > 0 ? drawIds() : [...wanted.keys()].slice(prng.below(3))),
    () => refuse(),
    // It may see any of the changes beside it.
    () =>
      index.search(draw(), { efSearch: 5, filter: (id) => assert.ok(id !== undefined) ?? true }),
  ];
  let step = 0;
  for (; step < 50; step++) {
    const calls = upTo(1 + prng.below(6)).map(() => pick(changes)());
    if (prng.below(12) === 0) {
      const [folder, saved] = [join(directory, 'drawn'), new Map(wanted)];
      await Promise.all([...calls, index.save(folder), upsert([drawId()])]);
      index = await load<Id>(folder, VectorIndex);
      wanted.clear();
      saved.forEach((vector, id) => wanted.set(id, vector));
    } else await Promise.all(calls);
    assert.equal([index.size, new Set(index.keys())], [wanted.size, new Set(wanted.keys())]);
    for (const id of drawIds()) {
      const vector = index.get(id);
      assert.equal([index.has(id), vector && [...vector]], [wanted.has(id), wanted.get(id)]);
    }
    const [share, k] = [pick([2, 30]), pick([1, 10, 5000])];
    const options = pick([
      { k },
      { k, filter: (id: Id) => String(id).charCodeAt(0) % share === 0 },
    ]);
    await checkSearch(index, wanted, draw(), { ...options, efSearch: 3 });
    const exact = { ...options, efSearch: Infinity };
    const right = await checkSearch(index, wanted, draw(), exact);
    assert.is(right, (await index.search(common[0]!, exact)).length, 'a scan is exact');
  }
}

test('VectorIndex: random changes, searches, saves and loads agree with a Map', () =>
  fuzzAsync({ seeds: 60, quickSeeds: 8 }, runRandomCalls).then(() => undefined));

const prng = createPrng(5);
const centres = upTo(30).map(() => drawVector(prng, 10).map((x) => 4 * x));
const drawNear = (cluster: number) =>
  centres[cluster % 30]!.map((x) => Math.fround(x + drawNormal(prng)));

test('VectorIndex: recall and memory hold while all vectors are replaced, and clusters deleted', async () => {
  const [index, wanted] = [
    new VectorIndex<Id>({ m: 6, efConstruction: 20, threads: 1 }),
    new Map(),
  ];
  const checkRecall = async (clusters: readonly number[]) => {
    let right = 0;
    for (const i of upTo(60))
      right += await checkSearch(index, wanted, drawNear(clusters[i % clusters.length]!), {
        k: 10,
        efSearch: 24,
      });
    assert.ok(right >= 0.95 * 600, `recall ${right / 600}`);
  };
  const grown: number[] = [];
  const { grow } = WebAssembly.Memory.prototype;
  for (const round of upTo(4)) {
    // The first rounds have made room for the deleted nodes that wait.
    if (round === 2)
      WebAssembly.Memory.prototype.grow = function (pages) {
        grown.push(pages);
        return grow.call(this, pages);
      };
    for (const id of shuffle(prng, upTo(1200)))
      await index.upsert(id, wanted.set(id, drawNear(id)).get(id));
  }
  WebAssembly.Memory.prototype.grow = grow;
  assert.equal(grown, []);
  await checkRecall(upTo(30));
  for (const id of upTo(1200)
    .sort((a, b) => (a % 30) - (b % 30))
    .slice(0, 600)) {
    wanted.delete(id);
    await index.delete(id);
  }
  await checkRecall(upTo(30).slice(15));
  for (const cluster of upTo(15)) await checkSearch(index, wanted, drawNear(cluster), { k: 10 });
  let asked = 0;
  await index.search(drawNear(27), { efSearch: 24, filter: () => ++asked });
  assert.ok(asked < 200, `the graph is walked, not scanned: ${asked}`);
});

test('VectorIndex: outliers, equally distant vectors and many copies are all found', async () => {
  const oneHot = upTo(100).map((i) => upTo(100).map((j) => Number(i === j)));
  const scattered = upTo(300).map((i) => drawVector(prng, 32).map((x) => (1 + (i % 4)) * x));
  const collinear = upTo(400).map((i) => (i % 2 ? [2 ** (i % 40), 0, 0] : drawVector(prng, 3)));
  for (const [vectors, metric] of [
    [oneHot, 'euclidean'],
    [scattered, 'euclidean'],
    [collinear, 'cosine'],
  ] as const) {
    const index = new VectorIndex<number>({ metric, m: 4, efConstruction: 20 });
    for (const [id, vector] of vectors.entries()) await index.upsert(id, vector);
    await index.delete(upTo(30));
    // This walk keeps all but one node, so only one without a path escapes it.
    const efSearch = (metric === 'cosine' ? 186 : index.size) - 1;
    for (const id of index.keys())
      assert.is((await index.search(vectors[id]!, { k: 1, efSearch }))[0]!.distance, 0, `${id}`);
  }
});

test('VectorIndex: every vector keeps a path from the entry, without a save', async () => {
  // With few links in many dimensions, later insertions displace all links to some nodes.
  const random = createPrng(7);
  const rows = upTo(300).map((i) => drawVector(random, 64).map((x) => (1 + (i % 4)) * x));
  const index = new SharedIndex({ metric: 'euclidean', m: 4, efConstruction: 20, efSearch: 10 });
  const countLost = () => {
    const { storage, slots } = index.vectors!;
    const [live, reached] = [new Set(slots.values()), new Set([storage.entry])];
    for (const node of reached)
      for (const link of viewLinks(storage, storage.space, node))
        if (live.has(link)) reached.add(link);
    return [...live].filter((node) => !reached.has(node)).length;
  };
  const target = { metric: 'euclidean', dimensions: undefined } as const;
  await index.upsert(captureVectors(upTo(300), rows, target), {});
  assert.is(countLost(), 0, 'after insertions');
  await index.delete(
    upTo(20).map((i) => 4 * i),
    {},
  );
  assert.is(countLost(), 0, 'after deletions');
});

test('VectorIndex: a large upsert gives the same index on any threads, and searches go on', async () => {
  const vectors = upTo(1500).map(drawNear);
  const readHash = async (threads: number) => {
    const index = new VectorIndex<number>({ threads });
    await index.upsert(-1, centres[0]!);
    let [isDone, sizes] = [false, new Set<number>()];
    const call = index.upsert(upTo(1500), vectors).finally(() => (isDone = true));
    for (; !isDone; sizes.add(index.size))
      assert.is((await index.search(centres[0]!, 1))[0]!.id, -1);
    await call;
    assert.ok(sizes.size > 3, `${sizes.size}`);
    await index.save(join(directory, 'threads'));
    return JSON.parse(readFileSync(join(directory, 'threads/model.json'), 'utf8')).modelHash;
  };
  assert.is(await readHash(3), await readHash(1));
});

test('VectorIndex: an invalid call names its cause, and changes nothing', async () => {
  const index = new VectorIndex();
  assert.equal(await index.search([1, 2, 3, 4]), []);
  assert.match(await readFailure(index.upsert('a', [1, NaN, 3, 4])), /'a'.*NaN at position 1/);
  const vector = [1, 2];
  const first = index.upsert('a', vector);
  vector[0] = 9;
  const overlapping = readFailure(index.upsert('b', [1, 2, 3]));
  await first;
  assert.match(await overlapping, /ERR_DATA.*'b' has 3 values/);
  const loose = index as unknown as Record<string, (...args: unknown[]) => Promise<unknown>>;
  const refusals: [string, unknown[], RegExp][] = [
    ['upsert', ['b', [1, 2, 3]], /ERR_DATA.*'b' has 3 values, but the other vectors have 2/],
    [
      'upsert',
      [
        ['b', 'c'],
        [
          [1, 2],
          [1, null],
        ],
      ],
      /ERR_DATA.*'c'.*null at position 1/,
    ],
    ['upsert', ['b', [1, '2']], /ERR_DATA.*'2' at position 1/],
    ['upsert', ['b', []], /ERR_DATA.*must be an array/],
    ['upsert', ['b', [1e30, 0]], /ERR_DATA.*norm/],
    ['upsert', [['b'], { data: [1, 2, 3], shape: [1, 3] }], /ERR_DATA.*has 3 values/],
    ['upsert', [['b', 'c'], [[1, 2]]], /ERR_CONFIG.*2 ids need as many vectors/],
    ['upsert', [undefined, [1, 2]], /ERR_CONFIG.*an id must be/],
    ['upsert', ['b', [1, 2], { title: 'x' }], /ERR_CONFIG.*no option title/],
    ['upsert', ['b', [1, 2], { signal: AbortSignal.abort() }], /ERR_ABORTED/],
    ['delete', [['a', 1n]], /ERR_CONFIG.*ids\[1\].*String\(id\)/],
    ['search', [[1]], /ERR_DATA.*the query has 1 values/],
    ['search', [[1, 2], 0], /ERR_CONFIG.*k must be/],
    ['search', [[1, 2], { ef: 3 }], /ERR_CONFIG.*no option ef/],
    ['search', [[1, 2], 3, () => false], /ERR_CONFIG.*one object/],
    ['search', [[1, 2], { filter: () => Promise.resolve(false) }], /ERR_CONFIG.*a promise/],
  ];
  const failures = refusals.map(([name, args]) => readFailure(loose[name]!(...args)));
  for (const [i, failure] of failures.entries()) assert.match(await failure, refusals[i]![2]);
  assert.equal(await index.search([1, 2], Infinity), [{ id: 'a', distance: 0 }]);
  assert.throws(() => new VectorIndex({ m: 1 }), /m must be an integer from 2 to 256/);
});

test('VectorIndex: a call beyond the memory is refused as a whole', async () => {
  const index = new VectorIndex<number>({ m: 256, metric: 'inner-product' });
  const [ids, data] = [upTo(1_100_000), new Float32Array(1_100_000)];
  const failure = await readFailure(index.upsert(ids, { data, shape: [ids.length, 1] }));
  assert.match(failure, /ERR_LIMIT: an index holds at most \d+ vectors/);
  assert.equal([index.size, index.dimensions], [0, undefined]);
});

test('VectorIndex: an abort leaves a sound index, as does a filter that throws or calls it', async () => {
  const [index, stop] = [new VectorIndex<Id>({ m: 4, threads: 1 }), new AbortController()];
  const vectors = upTo(2000).map(drawNear);
  const failure = readFailure(index.upsert(upTo(2000), vectors, { signal: stop.signal }));
  while (index.size === 0) await index.search(centres[0]!);
  stop.abort();
  assert.match(await failure, /ERR_ABORTED/);
  const wanted = new Map(index.keys().map((id) => [id, vectors[id as number]!]));
  let calls = 0;
  const failing = index.search(centres[0]!, {
    filter: () => ++calls > 9 && assert.unreachable('own'),
  });
  assert.match(await readFailure(failing), /own/);
  const inner: Promise<unknown>[] = [];
  const filter = (id: Id) => inner.length > 3 || inner.push(index.search(wanted.get(id)!)) > 0;
  assert.is(await checkSearch(index, wanted, centres[0]!, { k: 10, filter }), 10);
  await Promise.all(inner);
  await index.upsert(upTo(2000), vectors);
  assert.is((await index.search(centres[0]!, Infinity)).length, 2000);
});

test('VectorIndex: a call that is aborted while it waits leaves no listener', async () => {
  const [index, stop] = [new VectorIndex<number>({ m: 4, threads: 1 }), new AbortController()];
  const first = index.upsert(upTo(2000), upTo(2000).map(drawNear));
  const failure = readFailure(index.delete(1, { signal: stop.signal }));
  stop.abort();
  assert.match(await failure, /ERR_ABORTED/);
  assert.equal(getEventListeners(stop.signal, 'abort'), []);
  await first;
});

test('VectorIndex: of the vectors of one id in a call, the last counts', async () => {
  const index = new VectorIndex<number>({ m: 4, threads: 1 });
  await index.upsert(
    upTo(900).map((row) => row % 400),
    upTo(900).map((row) => [row, 1]),
  );
  assert.equal(
    upTo(400).map((id) => index.get(id)![0]),
    upTo(400).map((id) => id + (id < 100 ? 800 : 400)),
  );
  assert.equal(await index.search([500, 1], 1), [{ id: 100, distance: 0 }]);
});

test('VectorIndex: its files keep the options, and nothing of a deleted vector', async () => {
  const [folder, options] = [
    join(directory, 'files'),
    { metric: 'cosine', m: 5, efConstruction: 7, efSearch: 9 } as const,
  ];
  await new VectorIndex(options).save(folder);
  const index = await load(folder, VectorIndex);
  assert.equal([index.params, index.dimensions], [options, undefined]);
  await index.upsert(
    [...upTo(99).map(String), 'secret'],
    [...upTo(99).map(drawNear), upTo(10).fill(1234.5)],
  );
  await index.delete('secret');
  await index.save(folder);
  const bytes = readFileSync(join(folder, 'weights.safetensors'));
  assert.not(
    bytes.includes('secret') || bytes.includes(Buffer.from(Float32Array.of(1234.5).buffer)),
  );
  assert.instance(await load(folder), VectorIndex);
  assert.match(await readFailure(load(folder, KMeans)), /use load\(…, VectorIndex\)/);
  const { checksum: _, ...card } = JSON.parse(readFileSync(join(folder, 'model.json'), 'utf8'));
  assert.is(card.format, 9);
  writeFileSync(join(folder, 'model.json'), JSON.stringify(card));
  assert.match(await readFailure(load(folder, VectorIndex)), /ERR_CHECKPOINT.*checksum/);
});

test('VectorIndex: a stored index opens, and can change', async () => {
  const index = await load<Id>('test/testdata/vector-index', VectorIndex);
  const wanted = new Map<Id, Vector>(
    upTo(40).map((i) => [i % 2 ? i : `${i}`, [i % 30, 1, (i % 30) % 7]]),
  );
  wanted.set('zero', [0, 0, 0]).set('double', [6, 2, 6]);
  assert.equal(new Map(index.keys().map((id) => [id, [...index.get(id)!]])), wanted);
  await index.upsert(3, wanted.set(3, [1, -1, 0]).get(3)!);
  for (const query of wanted.values())
    assert.is(await checkSearch(index, wanted, query, { k: 3, efSearch: 12 }), 3);
});

test.run();
