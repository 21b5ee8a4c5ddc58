// DBSCAN links only the distinct core points. Copies of rows must give the clusters that weights give.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';
import { close, DBSCAN } from '../../src/index.ts';

const prng = createPrng(1);
const forms = {
  dense: () => [prng.below(12), prng.below(12)],
  sparse: (hot = prng.below(40)) => upTo(40).map((j) => (j === hot ? 1 + prng.below(6) : 0)),
  'with more digits than float32': () => [1e9 * prng.below(3) + prng.below(30)],
};

test.after(close);

for (const [form, draw] of Object.entries(forms)) {
  test(`DBSCAN: four copies of each row cluster like a weight of four (${form})`, async () => {
    const rows = upTo(60).map(() => draw());
    const dbscan = new DBSCAN({ eps: 1.2, minSamples: 8, threads: 1 });
    const { labels } = await dbscan.fit(rows, undefined, { sampleWeight: rows.map(() => 4) });
    assert.ok(new Set(labels).size > 3);
    const repeat = <T>(list: readonly T[]) => list.flatMap((item) => [item, item, item, item]);
    assert.equal((await dbscan.fit(repeat(rows))).labels, repeat(labels));
  });
}

test.run();
