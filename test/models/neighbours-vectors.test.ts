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

test.run();
