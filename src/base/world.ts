// The hosts that take part in a job, as one of them sees it. All run the same job, and exchange the values that
// they have to agree on.
import { hostPartitions, numberWorkers } from './assignment.ts';
import { SystemError } from './errors.ts';
import type { Range } from './ranges.ts';

/**
 * Restricts an `allGather` to one receiver or one sender.
 * `only`: rank of the only host that needs the bytes. All other hosts are sent the bytes in `others` instead.
 * `from`: rank of the only host whose bytes are needed. The loss of any other host is then ignored.
 * `to`: with `from`, makes it a message between two hosts. No other host takes part.
 */
export type GatherOptions = {
  readonly only?: number;
  readonly others?: Uint8Array;
  readonly from?: number;
  readonly to?: number;
};

export type World = {
  readonly rank: number;
  readonly size: number;
  /** Worker threads of every host, by rank. */
  readonly threads: readonly number[];
  /** True if some hosts compete for the cores of one machine. */
  readonly sharesCores?: boolean;
  /** Number of partitions, if a resumed state or the model's `cutBy` has set it. */
  readonly partitions?: number;
  /** Partitions by rank, if work has been moved between the hosts: see assignment.ts. */
  readonly shares?: readonly number[] | undefined;
  /**
   * Gathers the bytes of the other hosts, indexed by rank. Every host calls it with the same `name`. The buffer of
   * `bytes` may be detached, and this host's own entry may be empty.
   * @throws ERR_PEER_LOST when a host whose bytes are needed is gone.
   */
  allGather(
    name: string,
    bytes: Uint8Array,
    options?: GatherOptions,
  ): Promise<readonly Uint8Array[]>;
  /**
   * Reads `bytes` bytes at offset `from` of a file that only rank 0 has. Returns fewer only at the end of the file.
   * Rank 0 answers at any time, independent of its own job.
   * @throws rank 0's read error; ERR_PEER_LOST when rank 0 is gone.
   */
  readRemote(path: string, from: number, bytes: number): Promise<Uint8Array>;
};

export function singleHostWorld(threads: number): World {
  return {
    rank: 0,
    size: 1,
    threads: [threads],
    allGather: (_, bytes) => Promise.resolve([bytes]),
    readRemote: () => Promise.reject(new SystemError('ERR_INTERNAL', 'there is no other host')),
  };
}

const minPartitions = 16;

/** Default number of partitions; every worker has at least one. `min`: smallest number that the model allows. */
export function defaultPartitionCount(
  { threads, partitions }: Pick<World, 'threads' | 'partitions'>,
  min = minPartitions,
): number {
  return partitions ?? Math.max(min, countWorkers(threads));
}

function countWorkers(threads: readonly number[]): number {
  return threads.reduce((sum, n) => sum + n, 0);
}

/** The partitions [first, last), out of `partitions`, that belong to the workers of host `rank`. */
export function hostPartitionRange(
  { threads, shares }: Pick<World, 'threads' | 'shares'>,
  partitions: number,
  rank: number,
): Range {
  return hostPartitions(numberWorkers(threads, shares), partitions, rank);
}
