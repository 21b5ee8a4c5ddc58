// First step of creating a sparse pattern: the hosts exchange a bitmap of each partition's elements. From these each
// worker derives the owners (assembly/wire/owners.ts) and the local positions of its partitions' elements.
import { hostPartitions, workerPartitions } from '../../base/assignment.ts';
import { SystemError } from '../../base/errors.ts';
import type { Range } from '../../base/ranges.ts';
import { owners_place } from '../memory/bindings/wire/owners.ts';
import { allGather } from './gather.ts';
import type { Group } from './group.ts';
import { sparseScratchBytes } from './sparse-operations.ts';
import type { IndexList, SparsePatternSpec } from './sparse-operations.ts';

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

/** Memory that the workers of a host share while they create a pattern. */
export type Ownership = {
  /** Address of the partitions' bitmaps, and the number of 32-bit words in each. */
  readonly marks: number;
  readonly words: number;
  /**
   * For a partition of this host: by owner, the position at which that owner's elements begin in its local vectors.
   * The numbers of its used and of its owned elements follow.
   */
  starts(partition: number): Int32Array;
};

/** Indices and words of bitmaps per kernel call: about a millisecond. V8 optimizes a kernel only between calls. */
const chunkSizes = { indices: 1 << 18, words: 1 << 13 } as const;

export function forEachChunk(
  { poll }: Pick<SparseGroup<unknown>, 'poll'>,
  { count, of }: { readonly count: number; readonly of: keyof typeof chunkSizes },
  visit: (first: number, last: number) => void,
): void {
  for (let first = 0; first < count; first += chunkSizes[of]) {
    poll();
    visit(first, Math.min(count, first + chunkSizes[of]));
  }
}

/** @throws ERR_PROGRAM if an index is out of range */
function markElements(
  group: SparseGroup<unknown>,
  { at, count }: IndexList,
  { length, bitmap }: Readonly<Record<'length' | 'bitmap', number>>,
): void {
  group.arena.wipe(bitmap, sparseScratchBytes(length, 1));
  forEachChunk(group, { count, of: 'indices' }, (first, last) => {
    const outside = group.kernels.owners_mark(last - first, length, at + first * 4, bitmap);
    if (outside < 0) return;
    const rule = `createSparsePattern: indices are 0 to ${length - 1}`;
    const found = group.arena.i32[at / 4 + first + outside];
    throw new SystemError('ERR_PROGRAM', `${rule}, got ${found} at position ${first + outside}`);
  });
}

function findStarts(group: SparseGroup<unknown>, ownership: Ownership, partition: number): void {
  const { kernels, partitions } = group;
  const { marks, words } = ownership;
  const starts = ownership.starts(partition).fill(0);
  forEachChunk(group, { count: words, of: 'words' }, (first, last) =>
    kernels.owners_count(first, last, words, partitions, partition, marks, starts.byteOffset),
  );
  const owned = starts[partition]!;
  let used = owned;
  for (let owner = 0; owner < partitions; owner++) {
    const count = starts[owner]!;
    starts[owner] = owner === partition ? 0 : used;
    if (owner !== partition) used += count;
  }
  starts.set([used, owned], partitions);
}

/** Exchanges the bitmaps, and counts the elements of the host's partitions by owner. */
export function* assignOwners<Wait>(
  group: SparseGroup<Wait>,
  { length, indices, scratch }: SparsePatternSpec,
): Generator<Wait, Ownership> {
  const { arena, partitions, hostPartitions, ownPartitions } = group;
  const [bitmapBytes, cells] = [sparseScratchBytes(length, 1), partitions + 2];
  const allocate = () => [
    scratch ?? arena.allocate(partitions * bitmapBytes),
    arena.allocate(partitions * cells * 4),
  ];
  const [[marks = 0, table = 0] = []] = yield* group.publish(group.member === 0 ? allocate() : []);
  indices.forEach((list, i) =>
    markElements(group, list, { length, bitmap: marks + (ownPartitions.first + i) * bitmapBytes }),
  );
  yield* group.barrier();
  const shards = [0, ...hostPartitions.map(({ last }) => last * bitmapBytes)];
  yield* allGather(group, { at: marks, shards, sparse: true });
  const starts = (p: number) => arena.i32.subarray(table / 4 + p * cells).subarray(0, cells);
  const ownership = { marks, words: bitmapBytes / 4, starts };
  for (let p = ownPartitions.first; p < ownPartitions.last; p++) findStarts(group, ownership, p);
  yield* group.barrier();
  return ownership;
}

type Renumbering = {
  readonly partition: number;
  readonly indices: IndexList;
  /** Address that gets the indices of the owned elements. */
  readonly ownedIndices: number;
  /** Scratch: an i32 for each used element, and one for each word of a bitmap. */
  readonly positions: number;
  readonly before: number;
};

/** Replaces a partition's indices by local positions. It uses up the partition's `starts`. */
export function renumberIndices(
  group: SparseGroup<unknown>,
  { marks, words, starts }: Ownership,
  { partition, indices, ownedIndices, positions, before }: Renumbering,
): void {
  const { arena, kernels, partitions } = group;
  const [bitmap, next] = [marks + partition * words * 4, starts(partition).byteOffset];
  kernels.occurring_count(words, bitmap, before);
  forEachChunk(group, { count: words, of: 'words' }, (first, last) => {
    const out = positions + arena.i32[before / 4 + first]! * 4;
    owners_place(kernels, {
      first,
      last,
      words,
      partitions,
      partition,
      marks,
      next,
      positions: out,
      ids: ownedIndices,
    });
  });
  forEachChunk(group, { count: indices.count, of: 'indices' }, (first, last) =>
    kernels.owners_renumber(last - first, indices.at + first * 4, bitmap, before, positions),
  );
}
