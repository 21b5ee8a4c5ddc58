// Which host and worker has which partition. Loaders, plans, collectives and models all use this one rule.
//
// Partitions are split evenly over the workers, unless the hosts have `shares`: numbers of partitions by rank, which a
// job sets to move work away from a slow host. They are scaled to any number of partitions above that of the workers.
import { splitRange, type Range } from './ranges.ts';

/** A host's range of global worker numbers. `share`: its range of partitions, if the hosts have shares. */
export type HostWorkers = Range & { readonly share?: Range };

function accumulate(counts: readonly number[]): readonly Range[] {
  let first = 0;
  return counts.map((count) => ({ first, last: (first += count) }));
}

/** Gives each host consecutive worker numbers. */
export function numberWorkers(
  threads: readonly number[],
  shares?: readonly number[],
): readonly HostWorkers[] {
  const hosts = accumulate(threads);
  return shares ? accumulate(shares).map((share, rank) => ({ ...hosts[rank]!, share })) : hosts;
}

/** The partitions of a worker, out of `count`. */
export function workerPartitions(
  hosts: readonly HostWorkers[],
  count: number,
  worker: number,
): Range {
  const end = hosts.at(-1)!;
  if (end.share === undefined || count <= end.last) return splitRange(count, end.last, worker);
  const host = hosts.find(({ last }) => worker < last)!;
  const total = end.share.last;
  // Rank 0 always has the first partition.
  const scale = (bound: number) => bound && Math.max(1, Math.round((bound * count) / total));
  const [from, to] = [scale(host.share!.first), scale(host.share!.last)];
  const { first, last } = splitRange(to - from, host.last - host.first, worker - host.first);
  return { first: from + first, last: from + last };
}

/** The partitions of a host, out of `count`. */
export const hostPartitions = (
  hosts: readonly HostWorkers[],
  count: number,
  rank: number,
): Range => ({
  first: workerPartitions(hosts, count, hosts[rank]!.first).first,
  last: workerPartitions(hosts, count, hosts[rank]!.last - 1).last,
});

/** The worker that has `partition`. */
export function findPartitionWorker(
  hosts: readonly HostWorkers[],
  count: number,
  partition: number,
): number {
  let worker = hosts.find((_, rank) => partition < hostPartitions(hosts, count, rank).last)!.first;
  while (workerPartitions(hosts, count, worker).last <= partition) worker += 1;
  return worker;
}
