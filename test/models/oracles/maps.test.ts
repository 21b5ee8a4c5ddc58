// UMAP's graph, curve, start and new rows against their definitions, and its layout against the shape of the data.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { runToCompletion } from '../../../src/base/steps.ts';
import { allocateIntegers } from '../../../src/engine/memory/integer-arrays.ts';
import * as P from '../../../src/index.ts';
import { storeFloats } from '../../../src/models/core/prepare/row-columns.ts';
import { fitCurve } from '../../../src/models/umap/curve.ts';
import { buildFuzzyGraph } from '../../../src/models/umap/fuzzy-graph.ts';
import { withHost } from '../../helpers/hosts.ts';
import { allClose, close } from '../../helpers/lab.ts';
import { measureSquare, uniteLists, weighDistances } from '../../oracle/umap.ts';
import { defineFamily } from './families.ts';

const oracleTest = defineFamily('maps');
test.after(P.close);

type Points = readonly ArrayLike<number>[];

const fit = (X: readonly number[][], options: P.UMAPOptions = {}): Promise<P.UMAPModel> =>
  new P.UMAP({ threads: 1, nEpochs: 50, ...options }).fit(X);

const sortRows = (points: Points, from: ArrayLike<number>) =>
  points
    .map((point, row) => ({ row, distance: Math.sqrt(measureSquare(point, from)) }))
    .sort((p, q) => p.distance - q.distance);

const listNearest = (points: Points, from: ArrayLike<number>, k: number) =>
  sortRows(points, from)
    .slice(0, k)
    .map(({ row }) => row);

const measureRecall = (lists: readonly number[][], others: readonly number[][]) =>
  sumBy(lists.map((list, i) => list.filter((row) => others[i]!.includes(row)).length)) /
  lists.flat().length;

function drawRows(rows: number, columns: number, seed = 1): number[][] {
  const { uniform } = createPrng(seed);
  return upTo(rows).map(() => upTo(columns).map(() => Math.fround(uniform())));
}

/** A square that is rolled up in three dimensions. */
const roll = drawRows(400, 2).map(([u, v]) =>
  [(1 + u!) * Math.cos(7 * u!), (1 + u!) * Math.sin(7 * u!), 4 * v!].map(Math.fround),
);

/** A start, which no step changes. */
const frozen = { nEpochs: 500, negativeSampleRate: 0, learningRate: 1e-30 };

oracleTest(
  'umap: the graph has the weights of the definition, apart from those that no epoch would use',
  () =>
    withHost(1, (host) => {
      const [X, { arena }, stride, epochs] = [drawRows(60, 4), host, 12, 50];
      const sorted = X.map((row) => sortRows(X, row).slice(0, stride));
      const distances = storeFloats(
        arena,
        Float32Array.from(sorted.flat(), ({ distance }) => distance),
      );
      const indices = allocateIntegers(
        arena,
        sorted.flat().map(({ row }) => row),
      );
      for (const [k, connectivity, mix] of [
        [12, 1, 1],
        [7, 2.5, 0],
        [2, 1, 1],
        [10, 0, 0.3],
      ] as const) {
        const options = {
          nNeighbors: k,
          localConnectivity: connectivity,
          setOpMixRatio: mix,
          epochs,
        };
        const graph = runToCompletion(
          buildFuzzyGraph(host, { rows: 60, k: stride, distances, indices }, options),
        );
        const matrix = uniteLists(
          sorted.map((list) => list.slice(1, k)),
          { connectivity, mix },
        );
        const largest = Math.max(...matrix.flat());
        for (const [head, weights] of matrix.entries()) {
          const found = new Float64Array(60);
          for (
            let edge = arena.i32[graph.starts / 4 + head]!;
            edge < arena.i32[graph.starts / 4 + head + 1]!;
            edge++
          )
            found[arena.i32[graph.tails / 4 + edge]!]! += arena.f32[graph.frequencies / 4 + edge]!;
          const expected = weights.map((w) => (w * epochs < largest ? 0 : w / largest));
          // Distances are rounded to f32, and σ may be a thousandth of them.
          allClose(found, expected, 2 * 1000 * 2 ** -24, `${JSON.stringify(options)}, row ${head}`);
        }
      }
      return Promise.resolve();
    }),
);

test('umap: a and b are those of SciPy’s curve_fit, and a given one stays', () => {
  const open = { a: undefined, b: undefined };
  for (const [options, a, b] of [
    [{ minDist: 0.1, spread: 1 }, 1.57694, 0.895061],
    [{ minDist: 0, spread: 1 }, 1.93281, 0.790495],
    [{ minDist: 1, spread: 1 }, 0.114976, 1.92924],
    [{ minDist: 0.5, spread: 10 }, 0.0362229, 0.842055],
    [{ minDist: 0.1, spread: 1, a: 1 }, 1, 1.05472],
    [{ minDist: 0.1, spread: 2, b: 1 }, 0.434543, 1],
  ] as const) {
    const curve = fitCurve({ ...open, ...options });
    allClose([curve.a / a, curve.b / b], [1, 1], 1e-4, JSON.stringify(options));
  }
  assert.throws(() => fitCurve({ ...open, minDist: 2, spread: 1 }), /must be at most/);
});

test('umap: the spectral start of a circle is a circle, and that of a line is ordered', async () => {
  // The leading eigenvectors of a cycle are a cosine and a sine, of any phase.
  const circle = upTo(120).map((i) => [Math.cos((i * Math.PI) / 60), Math.sin((i * Math.PI) / 60)]);
  const { embedding } = await fit(circle, { ...frozen, nNeighbors: 7 });
  for (const place of embedding) close(Math.sqrt(measureSquare(place, [5, 5])), 5, 0.05, 'radius');
  const line = await fit(
    upTo(200).map((i) => [i]),
    { ...frozen, nComponents: 1, nNeighbors: 5 },
  );
  const steps = upTo(17).map(
    (i) => line.embedding[10 * i + 20]![0]! - line.embedding[10 * i + 10]![0]!,
  );
  assert.is(new Set(steps.map(Math.sign)).size, 1);
});

test('umap: groups without links start apart and in their order, also if they have one centre', async () => {
  const groups = [2, 0, 3, 1].flatMap((x, i) =>
    drawRows([60, 5, 30, 5][i]!, 2, i).map(([u, v]) => [50 * x + u!, v!]),
  );
  const { embedding } = await fit(groups, { ...frozen, nComponents: 1, nNeighbors: 5 });
  const order = upTo(100)
    .sort((i, j) => embedding[i]![0]! - embedding[j]![0]!)
    .map((row) => Math.floor(groups[row]![0]! / 50));
  // At a border, the jitter may swap two rows.
  const inner = order.filter((x, i) => x === order[i + 1] && x === order[i - 1]);
  assert.match([...new Set(inner)].join(''), /^(0123|3210)$/);
  const rings = upTo(200).map((i) => [Math.cos(i), Math.sin(i)].map((x) => x * (i < 100 ? 1 : 9)));
  const map = (await fit(rings, { nNeighbors: 8 })).embedding;
  assert.ok(map.every((place, i) => listNearest(map, place, 2).every((j) => j < 100 === i < 100)));
});

for (const options of [
  {},
  { init: 'pca', threads: 2 },
  { randomState: 1, nComponents: 5 },
  { init: 'random', algorithm: 'exact' },
] as const) {
  test(`umap: the map of a rolled square keeps most neighbours (${JSON.stringify(options)})`, async () => {
    const { embedding } = await fit(roll, { nEpochs: 150, ...options });
    const [before, after] = [roll, embedding].map((points: Points) =>
      points.map((point) => listNearest(points, point, 15)),
    );
    assert.ok(measureRecall(before!, after!) > 0.7, `${measureRecall(before!, after!)}`);
  });
}

test('umap: a new row is where the attraction of its neighbours balances, alone or in a batch', async () => {
  const [X, rows] = [roll.slice(30), roll.slice(0, 30)];
  const model = await fit(X, { localConnectivity: 1.5, algorithm: 'exact' });
  const [{ a, b, embedding }, places] = [model, await model.transform(rows)];
  const forces = rows.map((row, i) => {
    const near = sortRows(X, row).slice(0, 15);
    const weights = weighDistances(
      near.map(({ distance }) => distance),
      Math.log2(15),
      1.5,
    );
    const measureLoss = (y: readonly number[]) =>
      sumBy(
        near.map(
          ({ row: j }, rank) =>
            weights[rank]! * Math.log1p(a * (measureSquare(y, embedding[j]!) + 1e-3) ** b),
        ),
      );
    const y = [...places[i]!];
    allClose(model.transformOne(row), y, 1e-4, 'one row');
    return Math.hypot(
      ...y.map((x, t) => (measureLoss(y.with(t, x + 1e-5)) - measureLoss(y)) / 1e-5),
    );
  });
  // A single neighbour pulls with a force of about 1.
  assert.ok(Math.max(...forces) < 0.02, forces.join());
  assert.equal(await model.transform(rows.slice(7, 9)), places.slice(7, 9));
  const recall = measureRecall(
    rows.map((row) => listNearest(X, row, 15)),
    places.map((place) => listNearest(embedding, place, 15)),
  );
  close((await model.score(rows)).neighbourRecall, recall, 1e-9, 'score');
});

test('umap: training rows and their copies get their places, also after saving and in a pipeline', async () => {
  const X = [...drawRows(80, 6), ...upTo(20).map(() => upTo(6).map(() => 0)), ...drawRows(10, 6)];
  for (const metric of ['euclidean', 'manhattan', 'cosine'] as const) {
    const model = await fit(X, { metric });
    const loaded = await P.load(await P.toBytes(model), P.UMAP);
    assert.equal(await loaded.transform(X), model.embedding);
    assert.equal(
      X.map((row) => loaded.transformOne(row)),
      model.embedding,
    );
    assert.equal(model.embedding.slice(100), model.embedding.slice(0, 10));
  }
  const steps = [
    new P.StandardScaler(),
    new P.UMAP({ threads: 1, nEpochs: 20 }),
    new P.KMeans({ threads: 1, nClusters: 2 }),
  ] as const;
  const pipeline = await P.makePipeline(...steps).fit(X);
  const loaded = await P.load(await P.toBytes(pipeline), P.PipelineModel);
  assert.equal(await loaded.predict(X), await pipeline.predict(X));
});

test('umap: the rows that the approximate search misses are linked into its index', async () => {
  // In many dimensions, long random rows are the neighbours of no other.
  const X = drawRows(800, 60).map((row, i) => row.map((x) => (x - 0.5) * (1 + (i % 8))));
  const estimator = new P.UMAP({ threads: 1, nEpochs: 1, init: 'random', randomState: 1 });
  const model = await estimator.fit(X);
  const countMoved = (places: Points) =>
    places.filter((place, i) => measureSquare(place, model.embedding[i]!) > 0).length;
  assert.ok(countMoved(await model.transform(X)) <= X.length / 100);
  assert.is(countMoved(await estimator.fitTransform(X)), 0);
});

test('umap: a randomState gives one embedding on any threads', async () => {
  const [one, two, other] = [
    await fit(roll, { randomState: 5 }),
    await fit(roll, { randomState: 5, threads: 2 }),
    await fit(roll, { randomState: 6 }),
  ];
  assert.equal(two.embedding, one.embedding);
  assert.not.equal(other.embedding, one.embedding);
});

test('umap: threads that share a large component and claim small ones give the start of one thread', async () => {
  const X = drawRows(4000, 2).map(([u, v], i) => [u! + (i < 3700 ? 0 : 10 * (1 + (i % 3))), v!]);
  // Many dimensions make a product long enough to be divided.
  const options = { nComponents: 20, nEpochs: 1, randomState: 1 };
  const [one, four] = [await fit(X, options), await fit(X, { ...options, threads: 4 })];
  assert.ok(String(one.embedding) === String(four.embedding));
});

test('umap: few or equal rows give finite places', async () => {
  const tables = [
    [[1, 2]],
    drawRows(2, 1),
    drawRows(5, 3),
    upTo(40).map(() => [0, 0]),
    drawRows(40, 2),
  ];
  const extreme = { a: 1e9, b: 10, learningRate: 1000, repulsionStrength: 1e6, nComponents: 3 };
  for (const X of tables) {
    for (const options of [
      { metric: 'cosine' },
      { init: 'pca' },
      { setOpMixRatio: 0, nNeighbors: 2 },
      extreme,
    ] as const) {
      const model = await fit(X, { ...options, nEpochs: 5 });
      const row = X[0]!.map((x) => x + 0.3);
      const places = [
        ...model.embedding,
        ...(await model.transform([row])),
        model.transformOne(row),
      ];
      assert.ok(
        places.every((place) => place.every(Number.isFinite)),
        `${X.length} rows, ${JSON.stringify(options)}`,
      );
    }
  }
});

test.run();
