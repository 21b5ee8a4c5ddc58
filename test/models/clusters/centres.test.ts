// k-means returns no centre twice.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { close, KMeans } from '../../../src/index.ts';

test.after(close);
process.removeAllListeners('warning');

test('centres are distinct, and as many as the clusters or the distinct rows', async () => {
  for (let seed = 0; seed < 24; seed++) {
    const prng = createPrng(seed);
    const points = upTo(1 + prng.below(12)).map(() => upTo(3).map(() => 5 + prng.uniform()));
    // Most rows are copies of the first few.
    const copies = upTo(100).map(() => points[Math.floor(points.length * prng.uniform() ** 4)]!);
    const X = [...points, ...copies];
    const init = (['parallel', 'k-means++', 'random'] as const)[seed % 3]!;
    const options = { init, batchSize: seed % 2 ? 30 : 0, randomState: seed, threads: 1 };
    const model = await new KMeans(options).fit(X);
    const count = model.clusterCenters.length;
    assert.is(new Set(model.clusterCenters.map(String)).size, count, `seed ${seed}`);
    // A centre of mini-batches may have lost its rows.
    if (options.batchSize === 0) assert.is(count, Math.min(8, points.length), `seed ${seed}`);
    const updated = await new KMeans({ ...options, warmStart: model }).fit(X);
    assert.is(updated.clusterCenters.length, count, `seed ${seed}`);
  }
});

test.run();
