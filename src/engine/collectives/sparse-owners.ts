// First step of creating a sparse pattern: the hosts agree on the owners (assembly/wire/owners.ts).
//
//   1. an all-reduce of the partitions' bitmaps finds the elements that are in use
//   2. an all-reduce of their claims finds each one's owner; all hosts sort the elements by owner
//   3. each host sends every other host the part of its bitmaps that the other's partitions own
//
// So a host has its own partitions' bitmaps, and those of all partitions only for the elements that it owns.
import { SystemError } from '../../base/errors.ts';
import { upTo } from '../../base/lists.ts';
import { splitRange, type Range } from '../../base/ranges.ts';
import { allocateCleared } from '../memory/arena.ts';
import { owners_claim, owners_place } from '../memory/bindings/wire/owners.ts';
import { listPeers, type Group } from './group.ts';
import { allReduce, type ResolvedReduction } from './reduce.ts';
import { exchangePairwise } from '#node/engine/collectives/relay';
import { chunkSizes, forEachChunk, type SparseGroup } from './sparse-group.ts';
import { sparseScratchBytes } from './sparse-operations.ts';
import type { IndexList, SparseNode, SparsePatternSpec } from './sparse-operations.ts';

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
  /** This worker's scratch: a bitmap of each order, and an i32 for each word of either, and one more. */
  readonly scratch: Readonly<Record<'marks' | 'sorted' | 'before' | 'sortedBefore', number>>;
  /** The node that has the local vectors of a partition of this host. */
  findNode(partition: number): Range;
  /** By owner, the position at which its elements begin in these vectors; then their length. */
  starts(partition: number): Int32Array;
};

/** @throws ERR_PROGRAM if an index is out of range */
function markElements(
  group: SparseGroup<unknown>,
  { at, count }: IndexList,
  { length, bitmap }: Readonly<Record<'length' | 'bitmap', number>>,
): void {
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

/** Writes the elements of a node's partitions to the bitmap `out`. */
function uniteBitmaps(group: SparseGroup<unknown>, bitmaps: Bitmaps, node: Range, out: number) {
  group.arena.wipe(out, bitmaps.words * 4);
  for (let partition = node.first; partition < node.last; partition++) {
    group.poll();
    group.kernels.words_or(bitmaps.words, locateBitmap(bitmaps, partition), out);
  }
}

/** Fills the sorted scratch for a node. Returns a function that counts its elements with an earlier owner. */
function countByOwner(
  group: SparseGroup<unknown>,
  { sorted, firstWords, scratch }: LocalOwnership,
  node: Range,
) {
  const before = group.arena.i32.subarray(scratch.sortedBefore / 4);
  uniteBitmaps(group, sorted, node, scratch.sorted);
  before[sorted.words] = group.kernels.occurring_count(
    sorted.words,
    scratch.sorted,
    scratch.sortedBefore,
  );
  return (owner: number) => before[firstWords[owner]!]!;
}

/** Writes the sorted bitmaps of a node's partitions, and its `starts`. */
function sortNode(group: SparseGroup<unknown>, ownership: LocalOwnership, node: Range): void {
  const { kernels, partitions } = group;
  const { marks, sorted } = ownership;
  const { used, before, table } = ownership.elements;
  for (let partition = node.first; partition < node.last; partition++) {
    const [from, to] = [locateBitmap(marks, partition), locateBitmap(sorted, partition)];
    forEachChunk(group, { count: marks.words, of: 'words' }, (first, last) =>
      kernels.owners_permute(first, last, from, used, before, table, to),
    );
  }
  const [starts, countBefore] = [
    ownership.starts(node.first),
    countByOwner(group, ownership, node),
  ];
  const [firstOwned, lastOwned] = [countBefore(node.first), countBefore(node.last)];
  for (let owner = 0; owner <= partitions; owner++) {
    const shift = owner < node.first ? lastOwned - firstOwned : owner < node.last ? -firstOwned : 0;
    starts[owner] = countBefore(owner) + shift;
  }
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

/** The nodes of this worker. Without any in the spec, each partition is one. */
export function listNodes(
  { ownPartitions: { first } }: SparseGroup<unknown>,
  { nodes, indices }: SparsePatternSpec,
): readonly (Range & Partial<SparseNode>)[] {
  return nodes ?? indices.map((_, i) => ({ first: first + i, last: first + i + 1 }));
}

/** The indices of a node with its own bitmaps are only checked, by marking them in `spare`. */
function markNodes(
  group: SparseGroup<unknown>,
  spec: SparsePatternSpec,
  { marks, spare }: { readonly marks: Bitmaps; readonly spare: number },
): void {
  const { length, indices } = spec;
  listNodes(group, spec).forEach(({ first, last, marks: given }, i) => {
    const [bitmap, bytes] = [locateBitmap(marks, first), sparseScratchBytes(length, last - first)];
    if (given === undefined) group.arena.wipe(bitmap, bytes);
    else group.arena.copy(bitmap, given, bytes);
    markElements(group, indices[i]!, { length, bitmap: given === undefined ? bitmap : spare });
  });
}

export function* assignOwners<Wait>(
  group: SparseGroup<Wait>,
  spec: SparsePatternSpec,
): Generator<Wait, Ownership> {
  const [{ arena, partitions }, { length }] = [group, spec];
  const { first: firstPartition, last } = group.hostPartitions[group.rank]!;
  // For each partition: the range of its node, and if it is the first there, the node's `starts`.
  const [count, cells] = [last - firstPartition, partitions + 3];
  const [at = 0, table = 0] = yield* computeOnLeader(group, () => [
    spec.scratch ?? arena.allocate(sparseScratchBytes(length, count)),
    arena.allocate(count * cells * 4),
  ]);
  const viewRecord = (partition: number) =>
    arena.i32.subarray(table / 4 + (partition - firstPartition) * cells).subarray(0, cells);
  const marks = { at, words: sparseScratchBytes(length, 1) / 4, firstPartition, firstWord: 0 };
  const spare = arena.allocate(marks.words * 4);
  markNodes(group, spec, { marks, spare });
  const elements = yield* claimElements(group, marks);
  const [order = 0] = yield* computeOnLeader(group, () => [
    sortElements(group, elements, marks.words),
  ]);
  const firstWords = arena.i32.subarray(order / 4, order / 4 + partitions + 1);
  const words = firstWords[partitions]!;
  const [sorted = 0] = yield* computeOnLeader(group, () => [
    allocateCleared(arena, count * words * 4),
  ]);
  const ownership: LocalOwnership = {
    elements,
    marks,
    sorted: { ...marks, at: sorted, words },
    firstWords,
    scratch: {
      marks: spare,
      before: arena.allocate(marks.words * 4),
      sorted: arena.allocate(words * 4),
      sortedBefore: arena.allocate((words + 1) * 4),
    },
    findNode: (p) => ({ first: viewRecord(p)[0]!, last: viewRecord(p)[1]! }),
    starts: (p) => viewRecord(viewRecord(p)[0]!).subarray(2),
  };
  for (const node of listNodes(group, spec)) {
    for (let p = node.first; p < node.last; p++) viewRecord(p).set([node.first, node.last]);
    sortNode(group, ownership, node);
  }
  return { ...ownership, users: yield* exchangeUsers(group, ownership) };
}

type Renumbering = {
  readonly node: Range;
  readonly indices: IndexList;
  /** Scratch: an i32 for each used element. */
  readonly positions: number;
};

/** Replaces a node's indices by local positions. Returns the indices that each of its partitions owns. */
export function renumberIndices(
  group: SparseGroup<unknown>,
  ownership: Ownership,
  { node, indices, positions }: Renumbering,
): readonly IndexList[] {
  const { arena, kernels } = group;
  const { elements, marks } = ownership;
  const { marks: bitmap, before, sorted, sortedBefore } = ownership.scratch;
  const countBefore = countByOwner(group, ownership, node);
  const firstOwned = countBefore(node.first);
  const owned = countBefore(node.last) - firstOwned;
  const ids = arena.allocate(owned * 4);
  const fixed = { ...elements, bitmap, sorted, sortedBefore, firstOwned, owned, ids };
  uniteBitmaps(group, marks, node, bitmap);
  kernels.occurring_count(marks.words, bitmap, before);
  forEachChunk(group, { count: marks.words, of: 'words' }, (first, last) => {
    const out = positions + arena.i32[before / 4 + first]! * 4;
    owners_place(kernels, { ...fixed, first, last, positions: out });
  });
  forEachChunk(group, { count: indices.count, of: 'indices' }, (first, last) =>
    kernels.owners_renumber(last - first, indices.at + first * 4, bitmap, before, positions),
  );
  return upTo(node.last - node.first).map((i) => {
    const [from, to] = [countBefore(node.first + i), countBefore(node.first + i + 1)];
    return { at: ids + (from - firstOwned) * 4, count: to - from };
  });
}
