// Hosts merge their distinct values through owners: the result is a single host's, and the traffic stays bounded.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { countOccurrences, upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';
import { allReduceCounts } from '../../src/data/load/distinct-values.ts';
import { withSession } from '../../src/data/load/session.ts';
import { put } from '../helpers/loading.ts';
import {
  closeShares,
  getTestHost,
  loadRatingShares,
  loadShares,
  values,
} from '../helpers/shares.ts';
import { fakeWorlds, type WorldsOptions } from '../helpers/worlds.ts';

test.after(closeShares);

const prng = createPrng(1);

test('distinct values: counts and order are those of a single host, also if a host has none', async () => {
  const draw = (count: number) => upTo(count).map(() => `é ${prng.below(300)}`);
  const shares = [
    [draw(200), [], ['', ' 1']],
    [[], [], []],
    [draw(500), [], draw(9)],
    [draw(50), [], ['😀', '']],
  ];
  const expected = upTo(3).map((i) => [...countOccurrences(shares.flatMap((share) => share[i]!))]);
  await Promise.all(
    fakeWorlds(4).map(async (world) => {
      const maps = shares[world.rank]!.map(countOccurrences);
      await withSession({ ...getTestHost(world.rank), world }, {}, (session) =>
        allReduceCounts(session, maps),
      );
      assert.equal(
        maps.map((map) => [...map]),
        expected,
      );
    }),
  );
});

test('distinct values: a map beyond its limit gets its most frequent keys, and the others get all', async () => {
  const draw = () => upTo(400).map(() => `v${prng.below(1 + prng.below(300))}`);
  const shares = upTo(3).map(() => [draw(), draw().slice(0, 20), draw()]);
  const all = upTo(3).map((i) => [...countOccurrences(shares.flatMap((share) => share[i]!))]);
  const rank = (counts: Iterable<[string, number]>) =>
    [...counts].sort(([a, m], [b, n]) => n - m || (a < b ? -1 : 1)).slice(0, 10);
  const limit = { maxKeys: [100, 100, Infinity], keptKeys: 10 };
  await Promise.all(
    fakeWorlds(3).map(async (world) => {
      const maps = shares[world.rank]!.map(countOccurrences);
      const sizes = await withSession({ ...getTestHost(world.rank), world }, {}, (session) =>
        allReduceCounts(session, maps, limit),
      );
      assert.equal(
        sizes,
        all.map(({ length }) => length),
      );
      assert.ok(maps[0]!.size < 50);
      assert.equal(rank(maps[0]!), rank(all[0]!));
      assert.equal([[...maps[1]!], [...maps[2]!]], all.slice(1));
    }),
  );
});

const [distinct, valueBytes] = [500, 200];
const lines = upTo(20_000).map(
  (row) => `${`u${prng.below(distinct)}`.padEnd(valueBytes, 'x')},${row % 7},${row % 2}\n`,
);
const loads = {
  categories: (path: string, options: WorldsOptions) =>
    loadShares([1, 1, 1, 1], () => [path], {}, options),
  'user ids': (path: string, options: WorldsOptions) =>
    loadRatingShares([1, 1, 1, 1], [path], {}, options),
};

for (const [name, load] of Object.entries(loads)) {
  test(`distinct values: each of four hosts sends ${name} less than twice`, async () => {
    const sent = [0, 0, 0, 0];
    const path = put(getTestHost(), `user,item,rating\n${lines.join('')}`);
    values<unknown>(await load(path, { onMessage: (from, _, bytes) => (sent[from]! += bytes) }));
    assert.ok(Math.max(...sent) < 2 * distinct * valueBytes, sent.join());
  });
}

test.run();
