// Hosts divide the memory of the machines and cgroups that they share, and each plans with its share.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../src/base/lists.ts';
import { divideMemory, type MemoryPlacement } from '../../src/base/memory-sharing.ts';
import { getMemoryLimit } from '../../src/base/resource-limits.ts';
import { withFolder } from '../helpers/command.ts';
import { runInProcess } from '../helpers/jobs-in-process.ts';
import { withCluster } from '../helpers/joined-hosts.ts';

const [MB, GB] = [2 ** 20, 2 ** 30];

/** A host in the nested cgroups of `path`. `limits`: the bytes of each level, from the machine down. */
const place = (
  machine: string,
  path: string,
  threads: number,
  limits: number[],
): MemoryPlacement => ({
  machine,
  threads,
  pools: upTo(path.length + 1).map((level) => ({
    id: path.slice(0, level),
    bytes: limits[level]!,
  })),
});

test('the hosts of a machine or cgroup never have more than it has, and one alone has all', async () => {
  const host = fc.tuple(
    fc.constantFrom('a', 'b'),
    fc.constantFrom('', 'x', 'y', 'xx', 'xy'),
    fc.integer({ min: 1, max: 64 }),
  );
  const limits = fc.array(fc.integer({ min: 50 * MB, max: 2000 * MB }), { minLength: 3 });
  const holds = (drawn: [string, string, number][], bytes: number[]) => {
    const hosts = drawn.map((each) => place(...each, bytes));
    const shares = divideMemory(hosts);
    for (const [rank, { machine, pools }] of hosts.entries()) {
      const isAlone = hosts.filter((other) => other.machine === machine).length === 1;
      const lowest = Math.min(...pools.map((pool) => pool.bytes));
      assert.ok(shares[rank]! > (isAlone ? lowest - 1 : 0));
      for (const pool of pools) {
        const members = shares.filter(
          (_, i) =>
            hosts[i]!.machine === machine && hosts[i]!.pools.some(({ id }) => id === pool.id),
        );
        assert.ok(sumBy(members) < pool.bytes + 1);
      }
    }
  };
  await fc.assert(fc.property(fc.array(host, { minLength: 1 }), limits, holds), { seed: 1 });
});

test('containers of one machine keep their own limits, and more threads get more', () => {
  const containers = ['x', 'y'].map((path) => place('a', path, 1, [64 * GB, GB]));
  assert.equal(divideMemory(containers), [GB, GB]);
  const [one, three] = divideMemory([1, 3].map((threads) => place('a', '', threads, [64 * GB])));
  assert.is(Math.round(three! / one!), 3);
});

test('hosts that join on this machine divide its memory', () =>
  withCluster([1, 1], (hosts) => {
    const half = getMemoryLimit() / 2;
    for (const { world } of hosts) assert.equal(world.memoryShares, [half, half]);
    return Promise.resolve();
  }));

test('a host spills or refuses by its share, whatever the others have, unless --memory is given', () =>
  withFolder(async (folder) => {
    const data = join(folder, 'rows.csv');
    const formatRow = (row: number) =>
      upTo(50)
        .map((column) => (row * column) % 7)
        .join();
    writeFileSync(data, upTo(20_000).map(formatRow).join('\n'));
    const train = async (line: string, memoryShares: readonly number[]) => {
      await withCluster([1, 1], (hosts) =>
        Promise.resolve(hosts.map(({ world }) => Object.assign(world, { memoryShares }))),
      );
      return runInProcess(['train', ...line.split(' '), data], 2).then(
        ({ facts }) => (facts.join().includes('are kept in') ? 'disk' : 'memory'),
        String,
      );
    };
    const kmeans = 'kmeans --n-clusters 2 --max-iter 1 --n-init 1 --partitions 2';
    assert.is(await train(kmeans, [GB, GB]), 'memory');
    assert.is(await train(kmeans, [4 * MB, GB]), 'disk');
    assert.is(await train(`${kmeans} --memory 1G`, [4 * MB, 4 * MB]), 'memory');
    const refusal = await train('neighbours', [GB, MB]);
    assert.match(refusal, /would need at least[^]*divide its memory/, refusal);
  }));

test.run();
