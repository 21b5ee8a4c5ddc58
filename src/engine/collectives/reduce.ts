// Reduce-scatter and all-reduce (Thakur, Rabenseifner and Gropp 2005), hierarchically:
//
//   1. the workers of a host add up the host's terms, each a slice of the vector
//   2. the host sends every other host that host's shard of its sum
//   3. the workers add up what has arrived for the host's shard
//   4. for an all-reduce, the shards are gathered
//
// So a host sends and adds about one vector (two for an all-reduce), however many hosts and partitions there are. If
// its partitions are not one node of the reduction tree, it sends one vector for each of its largest nodes.
import { hostPartitions } from '../../base/assignment.ts';
import { splitRange, type Range } from '../../base/ranges.ts';
import { align } from '../memory/address.ts';
import { allGather } from './gather.ts';
import { listPeers, type Group } from './group.ts';
import { elementBytes, evenShards } from './operations.ts';
import type { PartialSum, Reduction, Shards } from './operations.ts';
import { listRoots, mergeTerms, selectAddKernel } from './reduction-tree.ts';
import { exchangeKnownSizes } from './zero-skipping.ts';

/** A reduction with its defaults filled in. */
export type ResolvedReduction = Reduction & { readonly leaves: number };

/** If a host would send at most this many bytes, an all-reduce takes one step: every host adds up the whole vector. */
const oneStepBytes = 128 * 1024;

/** Adds vectors within the elements of `slice`. */
function createAdder({ kernels }: Group<unknown>, { type }: Reduction, { first, last }: Range) {
  const offset = first * elementBytes[type];
  const add = selectAddKernel(kernels, type);
  return (left: number, right: number) => void add(last - first, right + offset, left + offset);
}

/**
 * The leaves of the tree, and those of each host. Single vectors are first added up on their host, which then is a leaf.
 */
function assignLeaves({ hosts }: Group<unknown>, { terms, leaves }: ResolvedReduction) {
  if (!Array.isArray(terms)) {
    return { leaves: hosts.length, ranges: hosts.map((_, h) => ({ first: h, last: h + 1 })) };
  }
  return { leaves, ranges: hosts.map((_, host) => hostPartitions(hosts, leaves, host)) };
}

function* sumVectorsOnHost<Wait>(
  group: Group<Wait>,
  reduction: Reduction,
  term: number | undefined,
): Generator<Wait, readonly PartialSum[]> {
  const { arena, rank, member, members } = group;
  let at = term;
  if (at === undefined && member === 0) {
    const bytes = reduction.length * elementBytes[reduction.type];
    at = group.reserve('zeros', bytes);
    arena.wipe(at, bytes);
  }
  const [sum, ...others] = (yield* group.publish(at === undefined ? [] : [at])).flat();
  const add = createAdder(group, reduction, splitRange(reduction.length, members, member));
  for (const other of others) add(sum!, other);
  return [{ first: rank, last: rank + 1, at: sum! }];
}

/** Step 1. This worker's slice of the returned nodes is complete. */
function* sumOnHost<Wait>(
  group: Group<Wait>,
  reduction: ResolvedReduction,
): Generator<Wait, readonly PartialSum[]> {
  const { terms, length, leaves } = reduction;
  if (typeof terms !== 'object') return yield* sumVectorsOnHost(group, reduction, terms);
  const covered = { first: terms[0]?.first ?? 0, last: terms.at(-1)?.last ?? 0 };
  const addWhole = createAdder(group, reduction, { first: 0, last: length });
  const merged = mergeTerms(terms, { leaves, range: covered, add: addWhole });
  const lists = yield* group.publish(merged.flatMap(({ first, last, at }) => [first, last, at]));
  const words = lists.flat();
  const all = Array.from({ length: words.length / 3 }, (_, i) => ({
    first: words[3 * i]!,
    last: words[3 * i + 1]!,
    at: words[3 * i + 2]!,
  }));
  const add = createAdder(group, reduction, splitRange(length, group.members, group.member));
  const range = assignLeaves(group, reduction).ranges[group.rank]!;
  return mergeTerms(all, { leaves, range, add });
}

/** Step 2. Returns the nodes of all hosts, at the address of the first element of this host's shard. */
function* exchangeShards<Wait>(
  group: Group<Wait>,
  reduction: ResolvedReduction,
  { nodes, findShard }: { nodes: readonly PartialSum[]; findShard: (host: number) => Range },
): Generator<Wait, readonly PartialSum[]> {
  const size = elementBytes[reduction.type];
  const locate = (at: number, host: number) => {
    const { first, last } = findShard(host);
    return { host, at: at + first * size, bytes: (last - first) * size };
  };
  const local = nodes.map((node) => ({ ...node, at: locate(node.at, group.rank).at }));
  if (group.hosts.length === 1) return local;
  const { leaves, ranges } = assignLeaves(group, reduction);
  const peers = listPeers(group);
  const expected = peers.flatMap((host) =>
    listRoots(leaves, ranges[host]!).map(({ first, last }) => ({ first, last, host })),
  );
  const { bytes } = locate(0, group.rank);
  const stride = align(bytes, 16);
  const layOut = (at: number) =>
    expected.map((node, i) => ({ ...node, at: at + i * stride, bytes }));
  yield* group.barrier();
  let staging = 0;
  if (group.member === 0) {
    staging = group.reserve('terms', expected.length * stride);
    const sends = peers.flatMap((host) => nodes.map(({ at }) => locate(at, host)));
    yield* exchangeKnownSizes(group, { sends, receives: layOut(staging) }, reduction.sparse);
  }
  const [leader] = yield* group.publish([staging]);
  return [...local, ...layOut(leader![0]!)];
}

/** Steps 1 to 3: writes the elements `findShard(rank)` of the sum to `into`. */
function* reduceShard<Wait>(
  group: Group<Wait>,
  reduction: ResolvedReduction,
  findShard: (host: number) => Range,
): Generator<Wait, void> {
  const nodes = yield* sumOnHost(group, reduction);
  const terms = yield* exchangeShards(group, reduction, { nodes, findShard });
  const { first, last } = findShard(group.rank);
  const slice = splitRange(last - first, group.members, group.member);
  const { leaves } = assignLeaves(group, reduction);
  const add = createAdder(group, reduction, slice);
  const [root] = mergeTerms(terms, { leaves, range: { first: 0, last: leaves }, add });
  const size = elementBytes[reduction.type];
  const [offset, bytes] = [slice.first * size, (slice.last - slice.first) * size];
  const { into } = reduction;
  if (root!.at !== into) group.arena.copy(into + offset, root!.at + offset, bytes);
  yield* group.barrier();
}

export const reduceScatter = <Wait>(
  group: Group<Wait>,
  reduction: ResolvedReduction,
  shards: Shards,
): Generator<Wait, void> =>
  reduceShard(group, reduction, (host) => ({ first: shards[host]!, last: shards[host + 1]! }));

export function* allReduce<Wait>(
  group: Group<Wait>,
  reduction: ResolvedReduction,
): Generator<Wait, void> {
  const { type, length, into, sparse = false } = reduction;
  const size = elementBytes[type];
  if (length * size * (group.hosts.length - 1) <= oneStepBytes) {
    return yield* reduceShard(group, reduction, () => ({ first: 0, last: length }));
  }
  const shards = evenShards(length, group.hosts.length);
  yield* reduceScatter(group, { ...reduction, into: into + shards[group.rank]! * size }, shards);
  yield* allGather(group, { at: into, shards: shards.map((first) => first * size), sparse });
}
