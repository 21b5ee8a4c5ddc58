// The workers of a sparse collective, with their partitions.
import { hostPartitions, workerPartitions } from '../../base/assignment.ts';
import type { Range } from '../../base/ranges.ts';
import type { Group } from './group.ts';

/** A group of workers, and the partitions that they hold. */
export type SparseGroup<Wait> = Group<Wait> & {
  readonly partitions: number;
  /** The partitions of each host, and those of this worker. */
  readonly hostPartitions: readonly Range[];
  readonly ownPartitions: Range;
  /** Called between kernels, as `ctx.poll`. */
  poll(): void;
};

export function locatePartitions<Wait>(
  group: Group<Wait>,
  { partitions, poll }: Pick<SparseGroup<Wait>, 'partitions' | 'poll'>,
): SparseGroup<Wait> {
  const { rank, member, members } = group;
  // On one host, a clock may give work to only some workers.
  const hosts = group.hosts.length === 1 ? [{ first: 0, last: members }] : group.hosts;
  return {
    ...group,
    partitions,
    poll,
    hostPartitions: hosts.map((_, host) => hostPartitions(hosts, partitions, host)),
    ownPartitions: workerPartitions(hosts, partitions, hosts[rank]!.first + member),
  };
}

/** Indices and words of bitmaps per kernel call: about a millisecond. V8 optimizes a kernel only between calls. */
export const chunkSizes = { indices: 1 << 18, words: 1 << 13 } as const;

export function forEachChunk(
  { poll }: Pick<SparseGroup<unknown>, 'poll'>,
  {
    from = 0,
    count,
    of,
  }: { readonly from?: number; readonly count: number; readonly of: keyof typeof chunkSizes },
  visit: (first: number, last: number) => void,
): void {
  for (let first = from, end = from + count; first < end; first += chunkSizes[of]) {
    poll();
    visit(first, Math.min(end, first + chunkSizes[of]));
  }
}
