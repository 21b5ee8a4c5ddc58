// The collective operations that a push may request, as in MPI. Like `share`, they are queued. They run in order when
// the push returns, directly between the hosts, and are complete on a host before its results reach `pull`.
import { splitRange, type Range } from '../../base/ranges.ts';
import type { SparseCollectives } from './sparse-operations.ts';

export type ElementType = 'f32' | 'f64' | 'i32' | 'i64';

export const elementBytes: Readonly<Record<ElementType, number>> = {
  f32: 4,
  f64: 8,
  i32: 4,
  i64: 8,
};

/** A range of the host's memory. */
export type MemoryRange = { readonly at: number; readonly bytes: number };

/** The address of a vector that is the sum over the partitions [first, last): a node of the reduction tree. */
export type PartialSum = Range & { readonly at: number };

export type Reduction = {
  readonly type: ElementType;
  readonly length: number;
  /**
   * What this worker adds; the operation overwrites it. Either the address of one vector (undefined: nothing), or the
   * partial sums of its partitions, as `sumPartitions` returns them. Partial sums are added in a fixed tree, so the
   * result is bit-identical on any number of threads and hosts. Single vectors give that guarantee only if their sum is
   * exact, as it is for integers.
   */
  readonly terms: number | undefined | readonly PartialSum[];
  /** Address of the result. All workers of a host must pass the same one, such as that of a buffer. */
  readonly into: number;
  /** Number of leaves of the reduction tree; default: the number of partitions. */
  readonly leaves?: number;
  /** Sends only the nonzero elements and a bitmap, where that is shorter. */
  readonly sparse?: boolean;
};

/** Boundaries of the hosts' shards: host h has [shards[h], shards[h + 1]). */
export type Shards = readonly number[];

export type Gather = {
  readonly at: number;
  /** In bytes from `at`. */
  readonly shards: Shards;
  readonly sparse?: boolean;
};

export type AllToAll = {
  /** What this host sends to each host, itself included. */
  readonly sends: readonly MemoryRange[];
  /** Where the message of each host goes. A message may be shorter than its range. */
  readonly receives: readonly MemoryRange[];
};

/**
 * Collective operations, for programs with `schedule`. All workers of a clock must call the same ones in the same
 * order. On several hosts, every worker must have work in that clock.
 */
export type Collectives = SparseCollectives & {
  /**
   * Sums a vector over all workers, and gives every host the sum.
   *
   *     const terms = sumPartitions(ctx, { type: 'f64', length }, (partition, at) => …);
   *     ctx.allReduce({ type: 'f64', length, terms, into: ctx.buffer('gradient') });
   */
  allReduce(reduction: Reduction): void;
  /**
   * Sums a vector over all workers, and writes each host's shard of the sum to its `into`, which must not overlap the
   * terms. `shards` counts elements; default: `evenShards`.
   */
  reduceScatter(reduction: Reduction & { readonly shards?: Shards }): void;
  /** Each host has its shard of the block at `at`; afterwards every host has the whole block. */
  allGather(gather: Gather): void;
  /** Sends a message from every host to every host. The arguments of a host's first worker count. */
  allToAll(messages: AllToAll): void;
  /** Bytes that the last completed `allToAll` received from each host. */
  received(): readonly number[];
  /**
   * Continues the push when all workers of this host have returned from theirs, and their collectives are complete. This
   * saves the clock that would use the results. What `finish` returns replaces the push's result. It may use buffers and
   * `share`, but no tables. It may call further collectives, and then `afterCollectives` again.
   *
   *     ctx.reduceScatter({ type: 'i64', length, terms, into });
   *     ctx.afterCollectives(() => findLargest(into));
   */
  afterCollectives(finish: () => unknown): void;
};

/** Divides `length` elements evenly among the hosts. */
export const evenShards = (length: number, hosts: number): Shards =>
  Array.from({ length: hosts + 1 }, (_, host) => splitRange(length, hosts, host).first);
