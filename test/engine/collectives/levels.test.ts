// The routes of collectives, for any number of hosts.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import {
  chooseAllReduce,
  listReceives,
  planTopology,
} from '../../../src/engine/collectives/levels.ts';

const sizes = [...upTo(40).map((i) => i + 2), 64, 127, 129, 256];

for (const kind of ['sharded', 'whole', 'flat'] as const) {
  test(`levels: sends match receives, and each shard gets every host's term once (${kind})`, () => {
    for (const size of sizes) {
      const hosts = upTo(size).map((rank) => planTopology(rank, size)[kind]);
      const findTerm = (rank: number) => (rank + 1) ** 3;
      let sums = hosts.map((_, rank) => new Float64Array(size).fill(findTerm(rank)));
      for (const depth of hosts[0].keys()) {
        const unmatched = new Set(
          hosts.flatMap((levels, from) =>
            levels[depth].sends.map(
              ({ host, shards }) => `${from} ${host} ${shards.first} ${shards.last}`,
            ),
          ),
        );
        sums = hosts.map((levels, to) => {
          const next = new Float64Array(size);
          for (const { host, shards } of listReceives(levels[depth])) {
            assert.ok(unmatched.delete(`${host} ${to} ${shards.first} ${shards.last}`));
            for (let shard = shards.first; shard < shards.last; shard++)
              next[shard] += sums[host][shard];
          }
          return next;
        });
        assert.is(unmatched.size, 0);
      }
      const total = sumBy(upTo(size), findTerm);
      sums.forEach((held, rank) =>
        assert.ok(
          held.every((sum, shard) => sum === (kind !== 'sharded' || shard === rank ? total : 0)),
          `${rank} of ${size}`,
        ),
      );
    }
  });
}

test('levels: four times the hosts add four partners', () => {
  const countPartners = (size: number) =>
    upTo(size).map((rank) =>
      sumBy(
        planTopology(rank, size).sharded,
        ({ sends }) => sends.filter(({ host }) => host !== rank).length,
      ),
    );
  assert.equal(
    [1, 4, 16, 64, 256].map((size) => Math.max(...countPartners(size))),
    [0, 3, 7, 11, 15],
  );
});

test('all-reduce: the shorter the vector and the slower the link, the fewer hops', () => {
  const choose = (hosts: number, roundTripMs: number) =>
    [8, 50_000, 300_000, 1e7].map((bytes) => chooseAllReduce(hosts, bytes, { roundTripMs })).join();
  assert.is(choose(2, 0.9), 'whole,whole,sharded,sharded');
  assert.is(choose(2, 50), 'whole,whole,whole,sharded');
  assert.is(choose(16, 0.9), 'whole,sharded,sharded,sharded');
  assert.is(choose(16, 50), 'flat,flat,sharded,sharded');
});

test.run();
