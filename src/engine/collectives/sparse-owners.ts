// First step of creating a sparse pattern: the hosts agree on the owners (assembly/wire/owners.ts).
//
//   1. an all-reduce of the partitions' bitmaps finds the elements that are in use
//   2. an all-reduce of their claims finds each one's owner; all hosts sort the elements by owner
//   3. each host sends every other host the part of its bitmaps that the other's partitions own
//
// So a host has its own partitions' bitmaps, and those of all partitions only for the elements that it owns.
import { SystemError } from '../../base/errors.ts';
import { splitRange, type Range } from '../../base/ranges.ts';
import { allocateCleared } from '../memory/arena.ts';
import { owners_claim, owners_place } from '../memory/bindings/wire/owners.ts';
import { listPeers, type Group } from './group.ts';
import { allReduce, type ResolvedReduction } from './reduce.ts';
import { exchangePairwise } from '#node/engine/collectives/relay';
import { chunkSizes, forEachChunk, type SparseGroup } from './sparse-group.ts';
import { sparseScratchBytes } from './sparse-operations.ts';
import type { IndexList, SparsePatternSpec } from './sparse-operations.ts';

/** A bitmap of `words` 32-bit words for each partition from `firstPartition` on. They begin with word `firstWord`. */
type Bitmaps = Readonly<Record<'at' | 'words' | 'firstPartition' | 'firstWord', number>>;

const locateBitmap = ({ at, words, firstPartition }: Bitmaps, partition: number) =>
  at + (partition - firstPartition) * words * 4;

/** The `count` elements that any partition uses. The other fields are addresses, named as in the kernels. */
type Elements = Readonly<Record<'count' | 'used' | 'before' | 'table', number>>;

/** Memory that the workers of a host share while they create a pattern. */
export type Ownership = {
  readonly elements: Elements;
  /** The elements of this host's partitions: by index, and in the order of their owners. */
  readonly marks: Bitmaps;
  readonly sorted: Bitmaps;
  /** The same order for all partitions, but only the words of this host's owners. */
  readonly users: Bitmaps;
  /** In that order, the first word of each owner; then the end. */
  readonly firstWords: Int32Array;
  /** Address of this worker's scratch: an i32 for each word of a sorted bitmap, and one more. */
  readonly sortedBefore: number;
  /**
   * For a partition of this host: by owner, the position at which that owner's elements begin in its local vectors.
   * The numbers of its used and of its owned elements follow.
   */
  starts(partition: number): Int32Array;
};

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

/** A barrier at which the leader computes some numbers for all workers. */
const computeOnLeader = <Wait>(group: Group<Wait>, compute: () => readonly number[]) =>
  group.runOnLeader(function* () {
    yield* [];
    return compute();
  });

/** Calls `visit` with each bitmap of the host, and chunks of this worker's share of the words. */
function forEachBitmap(
  group: SparseGroup<unknown>,
  marks: Bitmaps,
  visit: (words: Range & Readonly<Record<'partition' | 'bitmap', number>>) => void,
): void {
  const partitions = group.hostPartitions[group.rank]!;
  const share = splitRange(marks.words, group.members, group.member);
  forEachChunk(
    group,
    { from: share.first, count: share.last - share.first, of: 'words' },
    (first, last) => {
      for (let partition = partitions.first; partition < partitions.last; partition++)
        visit({ first, last, partition, bitmap: locateBitmap(marks, partition) });
    },
  );
}

/** Combines a vector that the workers of a host share with those of the other hosts. */
function combineHosts<Wait>(
  group: Group<Wait>,
  vector: Required<Pick<ResolvedReduction, 'into' | 'length' | 'combine'>>,
) {
  const terms = group.member === 0 ? vector.into : undefined;
  return allReduce(group, { ...vector, type: 'i32', terms, leaves: 1 });
}

/** Steps 1 and 2, up to the highest claims. */
function* claimElements<Wait>(group: SparseGroup<Wait>, marks: Bitmaps): Generator<Wait, Elements> {
  const { arena, kernels, partitions } = group;
  const { words } = marks;
  const [used = 0] = yield* computeOnLeader(group, () => [allocateCleared(arena, 2 * words * 4)]);
  const before = used + words * 4;
  forEachBitmap(group, marks, ({ first, last, bitmap }) =>
    kernels.words_or(last - first, bitmap + first * 4, used + first * 4),
  );
  yield* combineHosts(group, { into: used, length: words, combine: kernels.words_or });
  const [count = 0, table = 0] = yield* computeOnLeader(group, () => {
    const length = kernels.occurring_count(words, used, before);
    return [length, allocateCleared(arena, length * 4)];
  });
  const elements = { count, used, before, table };
  forEachBitmap(group, marks, (chunk) =>
    owners_claim(kernels, { ...chunk, ...elements, partitions }),
  );
  // In chunks, since an all-reduce needs several times the memory of its vector.
  for (let first = 0; first < count; first += chunkSizes.indices) {
    const length = Math.min(chunkSizes.indices, count - first);
    yield* combineHosts(group, { into: table + first * 4, length, combine: kernels.i32_max });
  }
  return elements;
}

/** Sorts the elements by owner. Returns the address of `Ownership.firstWords`. */
function sortElements(
  group: SparseGroup<unknown>,
  { count, used, before, table }: Elements,
  words: number,
): number {
  const { arena, kernels, partitions } = group;
  const next = allocateCleared(arena, (2 * partitions + 1) * 4);
  forEachChunk(group, { count: words, of: 'words' }, (first, last) =>
    kernels.owners_count(first, last, partitions, used, before, table, next),
  );
  const [counts, firstWords] = [
    arena.i32.subarray(next / 4),
    arena.i32.subarray(next / 4 + partitions),
  ];
  for (let owner = 0; owner < partitions; owner++) {
    firstWords[owner + 1] = firstWords[owner]! + Math.ceil(counts[owner]! / 32);
    counts[owner] = 32 * firstWords[owner]!;
  }
  forEachChunk(group, { count, of: 'indices' }, (first, last) =>
    kernels.owners_sort(last - first, table + first * 4, next),
  );
  return firstWords.byteOffset;
}

type LocalOwnership = Omit<Ownership, 'users'>;

/** Fills `sortedBefore` for a partition. Returns a function that counts its elements with an earlier owner. */
function countByOwner(
  { arena, kernels }: SparseGroup<unknown>,
  { sorted, firstWords, sortedBefore }: LocalOwnership,
  partition: number,
) {
  const before = arena.i32.subarray(sortedBefore / 4);
  before[sorted.words] = kernels.occurring_count(
    sorted.words,
    locateBitmap(sorted, partition),
    sortedBefore,
  );
  return (owner: number) => before[firstWords[owner]!]!;
}

/** Writes a partition's sorted bitmap, and its `starts`. */
function sortPartition(
  group: SparseGroup<unknown>,
  ownership: LocalOwnership,
  partition: number,
): void {
  const { kernels, partitions } = group;
  const { marks, sorted } = ownership;
  const { used, before, table } = ownership.elements;
  const [from, to] = [locateBitmap(marks, partition), locateBitmap(sorted, partition)];
  forEachChunk(group, { count: marks.words, of: 'words' }, (first, last) =>
    kernels.owners_permute(first, last, from, used, before, table, to),
  );
  const [starts, countBefore] = [
    ownership.starts(partition),
    countByOwner(group, ownership, partition),
  ];
  const owned = countBefore(partition + 1) - countBefore(partition);
  for (let owner = 0; owner <= partitions; owner++)
    starts[owner] = countBefore(owner) + (owner < partition ? owned : 0);
  starts[partition] = 0;
  starts[partitions + 1] = owned;
}

/** Step 3. */
function* exchangeUsers<Wait>(
  group: SparseGroup<Wait>,
  { sorted, firstWords }: LocalOwnership,
): Generator<Wait, Bitmaps> {
  const { arena, rank, partitions, hostPartitions } = group;
  const findWords = (host: number) => {
    const { first, last } = hostPartitions[host]!;
    return { firstWord: firstWords[first]!, words: firstWords[last]! - firstWords[first]! };
  };
  const [own, shape] = [hostPartitions[rank]!, { ...findWords(rank), firstPartition: 0 }];
  /** Returns the number of bytes. */
  const copyWords = (host: number, to: number) => {
    const { firstWord, words } = findWords(host);
    for (let p = own.first; p < own.last; p++)
      arena.copy(
        to + (p - own.first) * words * 4,
        locateBitmap(sorted, p) + firstWord * 4,
        words * 4,
      );
    return (own.last - own.first) * words * 4;
  };
  const [at = 0] = yield* group.runOnLeader(function* () {
    if (hostPartitions.length === 1) return [sorted.at];
    const users = { ...shape, at: arena.allocate(partitions * shape.words * 4) };
    copyWords(rank, locateBitmap(users, own.first));
    let end = arena.allocate((own.last - own.first) * (sorted.words - shape.words) * 4);
    const sends = listPeers(group).map((host) => {
      const send = { host, at: end, bytes: copyWords(host, end) };
      end += send.bytes;
      return send;
    });
    const receives = listPeers(group).map((host) => {
      const { first, last } = hostPartitions[host]!;
      return { host, at: locateBitmap(users, first), bytes: (last - first) * shape.words * 4 };
    });
    yield* exchangePairwise(group, { sends, receives });
    return [users.at];
  });
  return { ...shape, at };
}

export function* assignOwners<Wait>(
  group: SparseGroup<Wait>,
  { length, indices, scratch }: SparsePatternSpec,
): Generator<Wait, Ownership> {
  const { arena, partitions, ownPartitions } = group;
  const { first: firstPartition, last } = group.hostPartitions[group.rank]!;
  const [count, cells] = [last - firstPartition, partitions + 2];
  const [at = 0, table = 0] = yield* computeOnLeader(group, () => [
    scratch ?? arena.allocate(sparseScratchBytes(length, count)),
    arena.allocate(count * cells * 4),
  ]);
  const marks = { at, words: sparseScratchBytes(length, 1) / 4, firstPartition, firstWord: 0 };
  indices.forEach((list, i) =>
    markElements(group, list, { length, bitmap: locateBitmap(marks, ownPartitions.first + i) }),
  );
  const elements = yield* claimElements(group, marks);
  const [order = 0] = yield* computeOnLeader(group, () => [
    sortElements(group, elements, marks.words),
  ]);
  const firstWords = arena.i32.subarray(order / 4, order / 4 + partitions + 1);
  const words = firstWords[partitions]!;
  const [sorted = 0] = yield* computeOnLeader(group, () => [
    allocateCleared(arena, count * words * 4),
  ]);
  const ownership = {
    elements,
    marks,
    sorted: { ...marks, at: sorted, words },
    firstWords,
    sortedBefore: arena.allocate((words + 1) * 4),
    starts: (p: number) =>
      arena.i32.subarray(table / 4 + (p - firstPartition) * cells).subarray(0, cells),
  };
  for (let p = ownPartitions.first; p < ownPartitions.last; p++) sortPartition(group, ownership, p);
  return { ...ownership, users: yield* exchangeUsers(group, ownership) };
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

/** Replaces a partition's indices by local positions. */
export function renumberIndices(
  group: SparseGroup<unknown>,
  ownership: Ownership,
  { partition, indices, ownedIndices, positions, before }: Renumbering,
): void {
  const { arena, kernels, partitions } = group;
  const { elements, marks, sorted, sortedBefore } = ownership;
  const bitmap = locateBitmap(marks, partition);
  const fixed = {
    ...elements,
    bitmap,
    sorted: locateBitmap(sorted, partition),
    sortedBefore,
    firstOwned: countByOwner(group, ownership, partition)(partition),
    owned: ownership.starts(partition)[partitions + 1]!,
    ids: ownedIndices,
  };
  kernels.occurring_count(marks.words, bitmap, before);
  forEachChunk(group, { count: marks.words, of: 'words' }, (first, last) => {
    const out = positions + arena.i32[before / 4 + first]! * 4;
    owners_place(kernels, { ...fixed, first, last, positions: out });
  });
  forEachChunk(group, { count: indices.count, of: 'indices' }, (first, last) =>
    kernels.owners_renumber(last - first, indices.at + first * 4, bitmap, before, positions),
  );
}
