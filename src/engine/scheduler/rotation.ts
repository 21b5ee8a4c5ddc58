// Distributes items over workers. For blocks that rotate between hosts, see src/models/core/parallel/phases.ts.
import { minBy } from '../../base/lists.ts';
import { splitRange, type Range } from '../../base/ranges.ts';

/**
 * Distributes items over workers, the heaviest first to the least loaded (longest processing time first, Graham
 * 1969): the busiest worker has at most 4/3 of the best possible load.
 */
export function balance<T>(
  items: readonly T[],
  workers: number,
  cost: (item: T) => number,
): readonly T[][] {
  const loads = new Array<number>(workers).fill(0);
  const shares: T[][] = loads.map(() => []);
  const byCost = items.map((item, index) => ({ item, index, cost: cost(item) }));
  byCost.sort((a, b) => b.cost - a.cost || a.index - b.index);
  for (const { item, cost: itemCost } of byCost) {
    const lightest = loads.indexOf(minBy(loads));
    shares[lightest]?.push(item);
    loads[lightest] = (loads[lightest] ?? 0) + itemCost;
  }
  return shares;
}

/** Cuts 0 … count into one range for each worker. */
export function ranges(count: number, workers: number): readonly Range[] {
  return Array.from({ length: workers }, (_, worker) => splitRange(count, workers, worker));
}
