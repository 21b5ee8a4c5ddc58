// Divides work on rows that every host has. graph.ts and hnsw/build.ts then gather the results.
import { sumBy } from '../../base/lists.ts';
import type { Range } from '../../base/ranges.ts';
import type { World } from '../../base/world.ts';

/** A host's share of `count` items, in proportion to its threads. */
export function findHostShare({ threads }: World, count: number, rank: number): Range {
  const findStart = (host: number) =>
    Math.floor((count * sumBy(threads.slice(0, host))) / sumBy(threads));
  return { first: findStart(rank), last: findStart(rank + 1) };
}
