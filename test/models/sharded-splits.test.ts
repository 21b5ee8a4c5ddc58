// Rows that are sharded over hosts are split, and thresholds chosen, as on one host.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { concatArrays } from '../../src/base/concat.ts';
import { upTo } from '../../src/base/lists.ts';
import { createPrng, skipDraws } from '../../src/base/prng.ts';
import { runToCompletion } from '../../src/base/steps.ts';
import { reduceOverHosts } from '../../src/models/core/evaluate/evaluate-hosts.ts';
import { findShardedPositions } from '../../src/models/core/holdout/sharded-order.ts';
import { chooseThreshold } from '../../src/models/metrics/operating-point.ts';
import { drawKeys, findPositions } from '../../src/models/splits/row-order.ts';
import { fakeWorlds } from '../helpers/worlds.ts';

test('skipDraws: continues where drawing would have', () => {
  const prng = createPrng(5);
  const draws = upTo(70_001).map(() => prng.uint32());
  for (const count of [0, 1, 2, 127, 128, 70_000])
    assert.is(skipDraws(createPrng(5), count).uint32(), draws[count]);
});

/** Uneven ranges of rows, some of them empty. */
function drawRanges(rows: number, hosts: number, seed: number) {
  const { below } = createPrng(seed, 1);
  const ends = [0, ...upTo(hosts - 1).map(() => (below(4) ? below(rows + 1) : 0)), rows].sort(
    (a, b) => a - b,
  );
  return upTo(hosts).map((rank) => ({ first: ends[rank]!, last: ends[rank + 1]! }));
}

const labellings: Readonly<
  Record<
    string,
    (rows: number, below: (n: number) => number) => Int32Array | Float32Array | undefined
  >
> = {
  'no labels': () => undefined,
  // As texts, 10 precedes 2.
  'twelve classes': (rows, below) => Int32Array.from(upTo(rows), () => below(12)),
  'sorted classes': (rows) => Int32Array.from(upTo(rows), (row) => Number(row > 2)),
  'repeated numbers': (rows, below) =>
    Float32Array.from(upTo(rows), () => [-0, 0, NaN, 1, 1.5, -1, 1e-7, 15][below(8)]!),
  'half distinct numbers': (rows) => Float32Array.from(upTo(rows), (row) => row % (rows / 2)),
  'one more distinct number': (rows) =>
    Float32Array.from(upTo(rows), (row) => row % (rows / 2 + 1)),
};

for (const [name, drawLabels] of Object.entries(labellings)) {
  test(`sharded rows have the positions of one host (${name})`, async () => {
    for (const [rows, hosts] of [
      [2, 3],
      [40, 2],
      [600, 7],
    ] as const) {
      const [seed, labels] = [rows, drawLabels(rows, createPrng(rows).below)];
      const ranges = drawRanges(rows, hosts, seed);
      const parts = await Promise.all(
        fakeWorlds(hosts).map((world) => {
          const own = ranges[world.rank]!;
          return findShardedPositions(
            world,
            { own, rows, labels: labels?.slice(own.first, own.last) },
            seed,
          );
        }),
      );
      const keys = drawKeys(seed, { first: 0, last: rows });
      assert.equal(concatArrays(parts, Int32Array), findPositions({ keys, labels }, rows));
    }
  });
}

test('sharded predictions give the threshold of one host, with ties and weights', async () => {
  for (const seed of upTo(30)) {
    const { below, uniform } = createPrng(seed);
    const [rows, hosts, levels] = [1 + below(80), 2 + below(4), 2 + below(30)];
    const shares = upTo(rows).map(() => (0.5 + below(levels)) / levels);
    const truth = Int32Array.from(shares, (share) => Number(uniform() < share));
    const weights = seed % 2 ? Float64Array.from(shares, () => 0.1 + uniform()) : undefined;
    const select = ({ first, last }: Record<'first' | 'last', number>) => ({
      classes: ['no', 'yes'],
      best: truth.slice(first, last),
      truth: truth.slice(first, last),
      weights: weights?.slice(first, last),
      probabilities: Float32Array.from(
        shares.slice(first, last).flatMap((share) => [1 - share, share]),
      ),
    });
    const spec = { label: 'yes', costs: { missed: 1 + below(4), falseAlarm: 1 + below(4) } };
    const expected = runToCompletion(chooseThreshold(select({ first: 0, last: rows }), spec));
    const ranges = drawRanges(rows, hosts, seed);
    const found = await Promise.all(
      fakeWorlds(hosts).map((world) =>
        reduceOverHosts(world, (reducer) =>
          chooseThreshold(select(ranges[world.rank]!), spec, reducer),
        ),
      ),
    );
    assert.equal(
      found,
      upTo(hosts).map(() => expected),
      `seed ${seed}`,
    );
  }
});

test.run();
