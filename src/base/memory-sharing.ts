// Divides the memory of machines and cgroups among the hosts of a run that draw on them.
import { statSync } from 'node:fs';
import { totalmem } from 'node:os';
import { attempt } from './attempt.ts';
import { minBy, sumBy } from './lists.ts';
import { getResourceLimits } from './resource-limits.ts';
import { estimateOverheadBytes } from './threads.ts';

/** A machine or a cgroup. Hosts on one machine that have the same `id` share its `bytes`. */
type MemoryPool = { readonly id: string; readonly bytes: number };

export type MemoryPlacement = {
  readonly machine: string;
  readonly threads: number;
  readonly pools: readonly MemoryPool[];
};

/** The machine, and each cgroup around this process that allows less. */
export function detectMemoryPools(): readonly MemoryPool[] {
  const groups = getResourceLimits().memoryGroups.filter(({ bytes }) => bytes < totalmem());
  return [
    { id: '', bytes: totalmem() },
    // Each container sees its own cgroup as the root, so paths do not tell them apart.
    ...groups.map(({ folder, bytes }) => ({
      id: `${attempt(() => statSync(folder).ino) ?? folder}`,
      bytes,
    })),
  ];
}

/**
 * The bytes of each host, by rank: its smallest share of a pool. Beyond the memory of the processes themselves, shares
 * follow the threads, as the rows do.
 */
export function divideMemory(hosts: readonly MemoryPlacement[]): readonly number[] {
  const toKey = ({ machine }: MemoryPlacement, { id, bytes }: MemoryPool) =>
    `${machine} ${id} ${bytes}`;
  const members = new Map<string, number[]>();
  for (const host of hosts)
    for (const key of new Set(host.pools.map((pool) => toKey(host, pool))))
      members.set(key, [...(members.get(key) ?? []), host.threads]);
  const computeShare = (host: MemoryPlacement, pool: MemoryPool) => {
    const threads = members.get(toKey(host, pool))!;
    const overhead = sumBy(threads, estimateOverheadBytes);
    const own = estimateOverheadBytes(host.threads);
    return pool.bytes < overhead
      ? (pool.bytes * own) / overhead
      : own + ((pool.bytes - overhead) * host.threads) / sumBy(threads);
  };
  return hosts.map((host) => minBy(host.pools, (pool) => computeShare(host, pool)));
}
