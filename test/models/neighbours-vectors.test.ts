// The elements of an embedding share one scale, so its neighbours are those by Euclidean distance.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createRandom } from '../../bench/quality/random.ts';
import { upTo } from '../../src/base/lists.ts';
import { close, NearestNeighbors } from '../../src/index.ts';

test.after(close);

test('neighbours of an embedding column are those of its matrix, after a first batch of any size', async () => {
  const random = createRandom(1, 0);
  const embed = () => random.normals(24).map((x, j) => x / (1 + j));
  const [vectors, queries] = [upTo(80).map(embed), upTo(10).map(embed)];
  const toRows = (all: typeof vectors) => all.map((embedding) => ({ embedding }));
  const matrix = await new NearestNeighbors({ threads: 1 }).fit(vectors);
  const { indices } = await matrix.kneighbors(queries);
  for (const first of [1, 2, 79]) {
    const estimator = new NearestNeighbors({ threads: 1 });
    await estimator.partialFit(toRows(vectors.slice(0, first)));
    const grown = await estimator.partialFit(toRows(vectors.slice(first)));
    assert.equal((await grown.kneighbors(toRows(queries))).indices, indices, `${first} rows`);
  }
});

test('a batch that is searched by short vectors gets the neighbours of small batches', async () => {
  const [random, columns, points, rows] = [createRandom(2, 0), 512, 2100, 2100];
  const waves = upTo(6).map(() => random.normals(columns));
  const data = new Float32Array((points + rows) * columns);
  for (let at = 0; at < data.length; at += columns) {
    const weights = random.normals(waves.length);
    for (let j = 0; j < columns; j++)
      data[at + j] = waves.reduce(
        (sum, wave, f) => sum + wave[j]! * weights[f]!,
        ((at * j) % 11) / 9,
      );
  }
  const slice = (first: number, count: number) => ({
    data: data.slice(first * columns, (first + count) * columns),
    shape: [count, columns] as const,
  });
  const model = await new NearestNeighbors({ threads: 2, standardize: false }).fit(
    slice(0, points),
  );
  const all = await model.kneighbors(slice(points, rows));
  for (const first of [0, rows - 100]) {
    const { indices, distances } = await model.kneighbors(slice(points + first, 100));
    assert.equal(all.indices.slice(first, first + 100), indices);
    assert.equal(all.distances.slice(first, first + 100), distances);
  }
});

test.run();
