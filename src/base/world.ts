// The hosts that take part in a job, as one of them sees it. All run the same job, and exchange the values that
// they have to agree on.
import { hostPartitions, numberWorkers } from './assignment.ts';
import { SystemError } from './errors.ts';
import type { Link } from './link.ts';
import type { Range } from './ranges.ts';

export type GatherOptions = Link & {
  /** Makes it an all-to-all: host r is sent only the bytes from `ends[r − 1]` to `ends[r]`. */
  readonly ends?: readonly number[];
  /** Rank of the only host that sends. The loss of any other host is then ignored. */
  readonly from?: number;
  /** With `from`, makes it a message between two hosts. Other hosts need not call; if they do, they get nothing. */
  readonly to?: number;
  /** The ranks that take part, if not all do. The loss of any other host is ignored. */
  readonly among?: readonly number[];
  /** The workers compute meanwhile, so the wait is no idle time. */
  readonly isBackground?: boolean;
};

/** The bytes of an `allGather` that are sent to host `to`. */
export const selectMessage = (bytes: Uint8Array, to: number, { ends }: GatherOptions = {}) =>
  ends === undefined ? bytes : bytes.subarray(ends[to - 1] ?? 0, ends[to]);

/** True if an `allGather` has a message from one host to the other. */
export const hasMessage = (
  sender: number,
  receiver: number,
  { from, to, among }: GatherOptions = {},
) =>
  sender !== receiver &&
  (from ?? sender) === sender &&
  (to ?? receiver) === receiver &&
  among?.includes(receiver) !== false;

export type World = Link & {
  readonly rank: number;
  readonly size: number;
  /** Worker threads of every host, by rank. */
  readonly threads: readonly number[];
  /** True if some hosts compete for the cores of one machine. */
  readonly sharesCores?: boolean;
  /** True if the hosts differ in their processors, kernels or Node.js, so that they may round differently. */
  readonly isMixed?: boolean | undefined;
  /** Bytes of every host, by rank: its share of its machine and its cgroups. Absent if hosts have not joined. */
  readonly memoryShares?: readonly number[];
  /** Number of partitions, if a checkpoint or the size of the data has fixed it. */
  readonly partitions?: number;
  /** The number of hosts that an elastic run may reach. */
  readonly plannedSize?: number;
  /** Partitions by rank, if work has been moved between the hosts: see assignment.ts. */
  readonly shares?: readonly number[] | undefined;
  /** Set if other hosts of the job have been left out: the ranks with which these have joined. */
  readonly joinedRanks?: readonly number[] | undefined;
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
   * Reads `bytes` bytes at offset `from` of another host's file. Returns fewer only at the end of the file.
   * That host answers at any time, independent of its own job.
   * @throws its read error; ERR_PEER_LOST when it is gone.
   */
  readRemote(file: HostFile, from: number, bytes: number): Promise<Uint8Array>;
  /** The time until a host has answered a probe, in ms. Absent if hosts have not joined. @throws ERR_PEER_LOST */
  readonly ping?: ((rank: number) => Promise<number>) | undefined;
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

export const minPartitions = 16;

/** The sizes that the number of partitions follows. `entries`: the values that a pass reads. */
export type DataSize = Readonly<Record<'entries' | 'columns', number>>;

/** The number of partitions: the fixed one, or else one for each worker and at least `min`. */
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

/** A file on the disk of one host. */
export type HostFile = { readonly rank: number; readonly path: string };
