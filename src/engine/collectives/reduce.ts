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
import { listPeers, type Group, type Lists, type Transfer } from './group.ts';
import { elementBytes, evenShards } from './operations.ts';
import type { PartialSum, Reduction, Shards } from './operations.ts';
import { listRoots, mergeTerms, selectAddKernel } from './reduction-tree.ts';
import { integerCodec, sparseCodec, type Codec } from './compression.ts';
import { exchangeKnownSizes } from '#node/engine/collectives/compression';

/** A reduction with its defaults filled in. */
export type ResolvedReduction = Reduction & { readonly leaves: number };

/** A reduction, with each host's shard of the elements and its range of the tree's leaves. */
type Task = {
  readonly reduction: ResolvedReduction;
  readonly findShard: (host: number) => Range;
  readonly leaves: number;
  readonly ranges: readonly Range[];
};

/** If a host would send at most this many bytes, an all-reduce takes one step: every host adds up the whole vector. */
const oneStepBytes = 128 * 1024;

/** The leader adds vectors of up to this size alone. That is faster than a second barrier, and than planning on each worker. */
export const leaderSumBytes = 32 * 1024;

function selectCodec({ type, sparse }: Reduction): Codec | undefined {
  if (sparse === true) return sparseCodec;
  return type === 'i32' || type === 'i64' ? integerCodec : undefined;
}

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

/** This worker's terms, as a list for the board: the address of its vector, or triples [first, last, at]. */
function listTerms(group: Group<unknown>, reduction: ResolvedReduction): number[] {
  const { terms, type, length, leaves } = reduction;
  if (typeof terms === 'number') return [terms];
  if (terms === undefined) {
    if (group.member > 0) return [];
    const zeros = group.reserve('zeros', length * elementBytes[type]);
    group.arena.wipe(zeros, length * elementBytes[type]);
    return [zeros];
  }
  const range = { first: terms[0]?.first ?? 0, last: terms.at(-1)?.last ?? 0 };
  const add = createAdder(group, reduction, { first: 0, last: length });
  const words = [];
  for (const { first, last, at } of mergeTerms(terms, { leaves, range, add }))
    words.push(first, last, at);
  return words;
}

/** Step 1. This worker's slice of the returned nodes is complete. */
function sumOnHost(
  group: Group<unknown>,
  { reduction, leaves, ranges }: Task,
  lists: Lists,
): readonly PartialSum[] {
  const add = createAdder(
    group,
    reduction,
    splitRange(reduction.length, group.members, group.member),
  );
  const range = ranges[group.rank]!;
  if (typeof reduction.terms !== 'object') {
    const at = lists[0]![0]!;
    for (let worker = 1; worker < lists.length; worker++)
      for (const other of lists[worker]!) add(at, other);
    return [{ first: range.first, last: range.last, at }];
  }
  const terms = [];
  for (const words of lists) {
    for (let i = 0; i < words.length; i += 3)
      terms.push({ first: words[i]!, last: words[i + 1]!, at: words[i + 2]! });
  }
  return mergeTerms(terms, { leaves, range, add });
}

/** Step 2, on the leader. Returns the address of the first received node; the others follow at intervals of `stride`. */
function* exchangeNodes<Wait>(
  group: Group<Wait>,
  { reduction, findShard }: Task,
  {
    nodes,
    senders,
    stride,
  }: { nodes: readonly PartialSum[]; senders: readonly number[]; stride: number },
): Generator<Wait, readonly number[]> {
  const size = elementBytes[reduction.type];
  const staging = group.reserve('terms', senders.length * stride);
  const sends: Transfer[] = [];
  for (const host of listPeers(group)) {
    const { first, last } = findShard(host);
    for (const { at } of nodes)
      sends.push({ host, at: at + first * size, bytes: (last - first) * size });
  }
  const { first, last } = findShard(group.rank);
  const bytes = (last - first) * size;
  const receives = senders.map((host, i) => ({ host, at: staging + i * stride, bytes }));
  yield* exchangeKnownSizes(group, { sends, receives }, selectCodec(reduction));
  return [staging];
}

/** Steps 1 to 3, for this worker's slice. */
function* reduceSlice<Wait>(group: Group<Wait>, task: Task, lists: Lists): Generator<Wait, void> {
  const { reduction, leaves, ranges } = task;
  const size = elementBytes[reduction.type];
  const shard = task.findShard(group.rank);
  const nodes = sumOnHost(group, task, lists);
  const terms = nodes.map(({ first, last, at }) => ({ first, last, at: at + shard.first * size }));
  if (group.hosts.length > 1) {
    const stride = align((shard.last - shard.first) * size, 16);
    const senders: number[] = [];
    for (const host of listPeers(group)) {
      for (const { first, last } of listRoots(leaves, ranges[host]!)) {
        terms.push({ first, last, at: senders.length * stride });
        senders.push(host);
      }
    }
    const staging = yield* group.runOnLeader(() =>
      exchangeNodes(group, task, { nodes, senders, stride }),
    );
    for (let i = nodes.length; i < terms.length; i++) terms[i]!.at += staging[0]!;
  }
  const slice = splitRange(shard.last - shard.first, group.members, group.member);
  const add = createAdder(group, reduction, slice);
  const { at } = mergeTerms(terms, { leaves, range: { first: 0, last: leaves }, add })[0]!;
  const offset = slice.first * size;
  const { into } = reduction;
  if (at !== into) group.arena.copy(into + offset, at + offset, (slice.last - slice.first) * size);
}

/** Writes the elements `findShard(rank)` of the sum to `into`. */
function* reduceShard<Wait>(
  group: Group<Wait>,
  reduction: ResolvedReduction,
  findShard: Task['findShard'],
): Generator<Wait, void> {
  const reduce = (workers: Group<Wait>, lists: Lists) => {
    const { leaves, ranges } = assignLeaves(group, reduction);
    return reduceSlice(workers, { reduction, findShard, leaves, ranges }, lists);
  };
  const words = listTerms(group, reduction);
  if (reduction.length * elementBytes[reduction.type] <= leaderSumBytes) {
    yield* group.runOnLeader((lists) => reduce(group.solo(), lists), words);
  } else {
    yield* reduce(group, yield* group.publish(words));
    yield* group.barrier();
  }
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
