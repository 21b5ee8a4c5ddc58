// Reduce-scatter and all-reduce (Thakur, Rabenseifner and Gropp 2005), hierarchically:
//
//   1. the workers of a host add up the host's terms, each a slice of the vector
//   2. the host sends the others of its group their shards of its sum
//   3. the workers add up what has arrived; on many hosts, 2 and 3 repeat with larger groups (levels.ts)
//   4. for an all-reduce, the shards are gathered
//
// So a host sends and adds about one vector (two for an all-reduce), however many hosts and partitions there are. If
// its partitions are not one node of the reduction tree, it sends one vector for each of its largest nodes.
import { hostPartitions } from '../../base/assignment.ts';
import { splitRange, type Range } from '../../base/ranges.ts';
import { align } from '../memory/address.ts';
import { allGather } from './gather.ts';
import type { Group, Lists, Transfer } from './group.ts';
import { chooseAllReduce, type Level } from './levels.ts';
import { elementBytes, evenShards } from './operations.ts';
import type { PartialSum, Reduction, Shards } from './operations.ts';
import { listRoots, mergeTerms, selectAddKernel } from './reduction-tree.ts';
import { integerCodec, sparseCodec, type Codec } from './compression.ts';
import { exchangeKnownSizes } from '#node/engine/collectives/compression';

/** A reduction with its defaults filled in. */
export type ResolvedReduction = Reduction & {
  readonly leaves: number;
  /** A kernel that replaces y ← y + x. */
  readonly combine?: (n: number, x: number, y: number) => unknown;
};

type Task = {
  readonly reduction: ResolvedReduction;
  readonly shards: Shards;
  readonly levels: readonly Level[];
};

/** The largest nodes of a group of hosts, as far as this host holds them. Each address is that of the first of `elements`. */
type Sums = { readonly nodes: readonly PartialSum[]; readonly elements: Range };

/** The leader adds vectors of up to this size alone. That is faster than a second barrier, and than planning on each worker. */
export const leaderSumBytes = 32 * 1024;

function selectCodec({ type, sparse }: Reduction): Codec | undefined {
  if (sparse === true) return sparseCodec;
  return type === 'i32' || type === 'i64' ? integerCodec : undefined;
}

/** Adds vectors within the elements of `slice`. */
function createAdder(
  { kernels }: Group<unknown>,
  { type, combine }: ResolvedReduction,
  { first, last }: Range,
) {
  const offset = first * elementBytes[type];
  const add = combine ?? selectAddKernel(kernels, type);
  return (left: number, right: number) => void add(last - first, right + offset, left + offset);
}

/** The tree, and the leaves of a range of ranks. Single vectors are first added up on their host, which then is a leaf. */
function findLeaves({ hosts }: Group<unknown>, { terms, leaves }: ResolvedReduction, ranks: Range) {
  if (!Array.isArray(terms)) return { leaves: hosts.length, range: ranks };
  const { first } = hostPartitions(hosts, leaves, ranks.first);
  return { leaves, range: { first, last: hostPartitions(hosts, leaves, ranks.last - 1).last } };
}

const findElements = ({ shards }: Task, { first, last }: Range): Range => ({
  first: shards[first]!,
  last: shards[last]!,
});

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
  reduction: ResolvedReduction,
  lists: Lists,
): readonly PartialSum[] {
  const add = createAdder(
    group,
    reduction,
    splitRange(reduction.length, group.members, group.member),
  );
  const { leaves, range } = findLeaves(group, reduction, {
    first: group.rank,
    last: group.rank + 1,
  });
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

/** The part of a node of `sums` that has these shards. */
function locateShards(task: Task, { elements }: Sums, node: PartialSum, shards: Range) {
  const size = elementBytes[task.reduction.type];
  const { first, last } = findElements(task, shards);
  return { at: node.at + (first - elements.first) * size, bytes: (last - first) * size };
}

/** What arrives in a level. The addresses of `staged` and `receives` are offsets in `bytes` bytes of staging memory. */
function planArrivals(group: Group<unknown>, task: Task, level: Level, held: Sums) {
  const elements = findElements(task, level.shards);
  const stride = align((elements.last - elements.first) * elementBytes[task.reduction.type], 16);
  const [kept, staged, receives]: [PartialSum[], PartialSum[], Transfer[]] = [[], [], []];
  const arriving = { nodes: staged, elements };
  for (const source of level.sources) {
    if (source.receives.every(({ host }) => host === group.rank)) {
      for (const node of held.nodes) {
        const { at } = locateShards(task, held, node, level.shards);
        kept.push({ first: node.first, last: node.last, at });
      }
      continue;
    }
    const { leaves, range } = findLeaves(group, task.reduction, source.group);
    for (const { first, last } of listRoots(leaves, range)) {
      const node = { first, last, at: staged.length * stride };
      staged.push(node);
      for (const { host, shards } of source.receives)
        receives.push({ host, ...locateShards(task, arriving, node, shards) });
    }
  }
  return { elements, kept, staged, receives, bytes: staged.length * stride };
}

/** Step 2, on the leader. Returns the address of the staging memory. */
function* exchangeNodes<Wait>(
  group: Group<Wait>,
  task: Task,
  {
    depth,
    held,
    arrivals,
  }: { depth: number; held: Sums; arrivals: ReturnType<typeof planArrivals> },
): Generator<Wait, readonly number[]> {
  const staging = group.reserve(depth, arrivals.bytes);
  const [sends, own, receives]: [Transfer[], Transfer[], Transfer[]] = [[], [], []];
  for (const { host, shards } of task.levels[depth]!.sends) {
    for (const node of held.nodes)
      (host === group.rank ? own : sends).push({ host, ...locateShards(task, held, node, shards) });
  }
  for (const { host, at, bytes } of arrivals.receives) {
    if (host === group.rank) group.arena.copy(staging + at, own.shift()!.at, bytes);
    else receives.push({ host, at: staging + at, bytes });
  }
  yield* exchangeKnownSizes(group, { sends, receives }, selectCodec(task.reduction));
  return [staging];
}

const findSlice = ({ members, member }: Group<unknown>, { first, last }: Range) =>
  splitRange(last - first, members, member);

/** Steps 2 and 3. This worker's slice of the result is complete. */
function* reduceLevel<Wait>(
  group: Group<Wait>,
  task: Task,
  depth: number,
  held: Sums,
): Generator<Wait, Sums> {
  const level = task.levels[depth]!;
  const arrivals = planArrivals(group, task, level, held);
  const { elements, kept: terms } = arrivals;
  const [staging] = yield* group.runOnLeader(() =>
    exchangeNodes(group, task, { depth, held, arrivals }),
  );
  for (const { first, last, at } of arrivals.staged) terms.push({ first, last, at: staging! + at });
  const add = createAdder(group, task.reduction, findSlice(group, elements));
  const { leaves, range } = findLeaves(group, task.reduction, level.group);
  return { nodes: mergeTerms(terms, { leaves, range, add }), elements };
}

/** Steps 1 to 3, for this worker's slice. */
function* reduceSlice<Wait>(group: Group<Wait>, task: Task, lists: Lists): Generator<Wait, void> {
  const { reduction, levels } = task;
  const { type, length, into } = reduction;
  let sums: Sums = {
    nodes: sumOnHost(group, reduction, lists),
    elements: { first: 0, last: length },
  };
  for (let depth = 0; depth < levels.length; depth++)
    sums = yield* reduceLevel(group, task, depth, sums);
  const [{ at }, size] = [sums.nodes[0]!, elementBytes[type]];
  const { first, last } = findSlice(group, sums.elements);
  if (at !== into) group.arena.copy(into + first * size, at + first * size, (last - first) * size);
}

/** Writes the shards that this host holds after the last level to `into`. */
function* reduceShards<Wait>(group: Group<Wait>, task: Task): Generator<Wait, void> {
  const { reduction } = task;
  const words = listTerms(group, reduction);
  if (reduction.length * elementBytes[reduction.type] <= leaderSumBytes) {
    yield* group.runOnLeader((lists) => reduceSlice(group.solo(), task, lists), words);
  } else {
    yield* reduceSlice(group, task, yield* group.publish(words));
    yield* group.barrier();
  }
}

export const reduceScatter = <Wait>(
  group: Group<Wait>,
  reduction: ResolvedReduction,
  shards: Shards,
): Generator<Wait, void> =>
  reduceShards(group, { reduction, shards, levels: group.topology.sharded });

export function* allReduce<Wait>(
  group: Group<Wait>,
  reduction: ResolvedReduction,
): Generator<Wait, void> {
  const { type, length, into, sparse = false } = reduction;
  const size = elementBytes[type];
  const shards = evenShards(length, group.hosts.length);
  const way = chooseAllReduce(group.hosts.length, length * size, group.link);
  if (way !== 'sharded')
    return yield* reduceShards(group, { reduction, shards, levels: group.topology[way] });
  yield* reduceScatter(group, { ...reduction, into: into + shards[group.rank]! * size }, shards);
  yield* allGather(group, { at: into, shards: shards.map((first) => first * size), sparse });
}
