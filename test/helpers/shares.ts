// The same load on a single host and on several, for the tests of shared loading. The parts of the hosts,
// one after the other, are the data of a single host.
import * as assert from 'uvu/assert';
import { hostPartitionRange, type World } from '../../src/base/world.ts';
import {
  captureLoadError,
  loadPlainRatings,
  loadPlainSamples,
  startHost,
  withChunks,
  type PlainLoad,
  type TestHost,
} from './loading.ts';
import { fakeWorlds, onAll, type WorldsOptions } from './worlds.ts';
import { some } from './long.ts';
import type { SamplesOptions } from '../../src/data/load/sample-options.ts';
import type { RatingsOptions } from '../../src/data/load/rating-options.ts';

const maxHosts = 4;
const hosts: TestHost[] = [];

/** Host `rank` of this process, started on first use. */
export function getTestHost(rank = 0): TestHost {
  return (hosts[rank] ??= startHost(1));
}

export async function closeShares(): Promise<void> {
  await Promise.all(hosts.map((host) => host.close()));
}

/** Numbers of hosts, with the threads of each. */
export const clusterShapes = some([[1, 1], [1], [1, 1, 1, 1], [1, 2, 1]], 1);

type ShareOptions = WorldsOptions & { readonly chunkBytes?: number };

/** A host that takes part in `world`. */
function joinWorld(world: World, chunkBytes: number) {
  assert.ok(world.rank < maxHosts);
  return { ...withChunks(getTestHost(world.rank), chunkBytes), world };
}

/** Loads the same files on all hosts of a cluster. `paths` may differ by rank. */
export function loadShares(
  threads: readonly number[],
  paths: (rank: number) => readonly string[],
  options: SamplesOptions = {},
  { chunkBytes = 1 << 20, ...ask }: ShareOptions = {},
) {
  const worlds = fakeWorlds(threads.length, { ...ask, threads });
  return onAll(worlds, (world) =>
    loadPlainSamples(joinWorld(world, chunkBytes), paths(world.rank), options),
  );
}

export function loadRatingShares(
  threads: readonly number[],
  paths: readonly string[],
  options: RatingsOptions = {},
  { chunkBytes = 1 << 20, ...ask }: ShareOptions = {},
) {
  const worlds = fakeWorlds(threads.length, { ...ask, threads });
  return onAll(worlds, (world) => loadPlainRatings(joinWorld(world, chunkBytes), paths, options));
}

export function values<T>(settled: readonly PromiseSettledResult<T>[]): T[] {
  return settled.map((result) => {
    if (result.status === 'rejected') throw result.reason;
    return result.value;
  });
}

/** The errors of all hosts; "none" for a host without one. */
export function reasons(settled: readonly PromiseSettledResult<unknown>[]): Promise<string[]> {
  const ask = settled.map(async (result) => {
    const again = () =>
      result.status === 'rejected' ? Promise.reject(result.reason as Error) : Promise.resolve();
    const { code, message } = await captureLoadError(getTestHost(), again);
    return `${code} ${message}`;
  });
  return Promise.all(ask);
}

/** The shares are the rows of the hosts' partitions, and together the rows that one host loads. */
export function assertShares(
  shares: readonly PlainLoad[],
  whole: PlainLoad,
  threads: readonly number[],
  what: string,
): void {
  const { data, blockRows, first, ...facts } = whole;
  assert.is(first, 0, what);
  assert.is(
    blockRows.reduce((sum, rows) => sum + rows, 0),
    facts.rows,
    what,
  );
  const partitions = Math.max(
    16,
    threads.reduce((sum, n) => sum + n, 0),
  );
  const at = (partition: number) => Math.floor((facts.rows * partition) / partitions);
  for (const [rank, share] of shares.entries()) {
    const { data: rows, blockRows: sizes, first: from, ...same } = share;
    assert.equal(same, facts, `${what}: facts of host ${rank}`);
    const range = hostPartitionRange({ threads }, partitions, rank);
    assert.equal([from, rows.length], [at(range.first), at(range.last) - at(range.first)], what);
    assert.ok(sizes.every((size) => size > 0) || rows.length === 0, `${what}: no empty blocks`);
  }
  assert.equal(
    shares.flatMap(({ data: rows }) => rows),
    data,
    `${what}: rows`,
  );
}
