// Plans the sparse collectives of one group of partitions. A host keeps its elements in numbered slots:
//
//   [ local vector of each of its partitions, or nodes │ inbox, by sending host │ outbox, by receiving host ]
//
// A reduction adds up the slots of each element in place, in the order of the reduction tree, so it takes one addition
// for each use beyond the first. The sum of each largest node of the host goes to the outbox if the owner is on another
// host, and arrives in that host's inbox. An all-gather runs the same steps backwards. Both sides derive the order of a
// message from the bitmaps: by owner, then by node, then by index.
import { upTo } from '../../base/lists.ts';
import { splitRange, type Range } from '../../base/ranges.ts';
import {
  scatter_count,
  scatter_plan,
  SCATTER_STATE_BYTES,
  ScatterSource,
  ScatterState,
} from '../memory/bindings/wire/scatter.ts';
import { viewStruct } from '../memory/struct.ts';
import { foldTree } from './reduction-tree.ts';
import { isInGroup, type PartitionGroup } from './sparse-operations.ts';
import { forEachChunk, type SparseGroup } from './sparse-group.ts';
import type { Ownership } from './sparse-owners.ts';

/** A leaf of a summation: a local vector, or a node of another host. See assembly/wire/scatter.ts. */
type Source = Range & { readonly host: number; readonly merges: number };

/** `count` pairs of slot numbers at the address `at`. */
export type StepList = { readonly at: number; readonly count: number };

/** The steps that add up some sources, for the elements of one owner. */
export type Summation = {
  readonly merges: StepList;
  /**
   * Where the sums are. They are paired with outbox slots, or with positions among the owner's elements. Undefined if the
   * owner is one of the sources: the sums then are in its own slots.
   */
  readonly results: StepList | undefined;
  /** Replaces `results` if a single source goes to the outbox: `count` adjacent slots on both sides. */
  readonly copy?: Readonly<Record<'source' | 'outbox' | 'count', number>>;
};

export type SparsePlan = {
  readonly group: PartitionGroup;
  /** The slots that are exchanged with each host. */
  readonly inbox: readonly Range[];
  readonly outbox: readonly Range[];
  /** This worker's summations: one for each of its partitions, and its share of those for owners on other hosts. */
  readonly local: readonly Summation[];
  readonly outgoing: readonly Summation[];
};

const findHost = ({ hostPartitions }: SparseGroup<unknown>, partition: number): number =>
  hostPartitions.findIndex(({ last }) => partition < last);

/** Lists the sources of each summation that this host runs for `owner`, in postfix order. */
function listSources(
  { workers, ownership }: Planner<unknown>,
  { first: residue, stride }: PartitionGroup,
  owner: number,
): readonly (readonly Source[])[] {
  const { partitions, rank, hostPartitions } = workers;
  const trees: (readonly Source[])[] = [];
  const isLocal = findHost(workers, owner) === rank;
  const roots = foldTree(
    partitions,
    isLocal ? { first: 0, last: partitions } : hostPartitions[rank]!,
    {
      find(node) {
        const host = findHost(workers, node.first);
        const { last } = host === rank ? ownership.findNode(node.first) : hostPartitions[host]!;
        if (node.last > last) return undefined;
        const first = node.first + ((residue - (node.first % stride) + stride) % stride);
        return (
          trees.push(first < node.last ? [{ first, last: node.last, host, merges: 0 }] : []) - 1
        );
      },
      add(left, right) {
        // Addition commutes. With the owner first, the sums end in its own slots.
        const [head] = trees[right]!;
        const hasOwner = head !== undefined && head.first <= owner && owner < head.last;
        const [a, b] = hasOwner ? [right, left] : [left, right];
        const both = [...trees[a]!, ...trees[b]!];
        const last = both.at(-1)!;
        const isMerge = trees[a]!.length > 0 && trees[b]!.length > 0;
        trees[left] = isMerge ? both.with(-1, { ...last, merges: last.merges + 1 }) : both;
      },
    },
  );
  return roots.map(({ at }) => trees[at]!);
}

/** A summation whose elements have been counted. `counts`: those of each source. `sums`: those of any source. */
type Draft = {
  readonly owner: number;
  readonly sources: readonly Source[];
  readonly counts: readonly number[];
  readonly sums: number;
};

export type Planner<Wait> = {
  readonly workers: SparseGroup<Wait>;
  readonly ownership: Ownership;
  /** First slot of each local vector of this host, by its first partition, and the first slot after them. */
  readonly firstSlots: ReadonlyMap<number, number>;
  readonly boxSlot: number;
};

/** `table`: address of scratch for the sources of a summation, and for the state of `scatter_plan`. */
type Builder = Planner<unknown> & { readonly table: number; readonly state: number };

const viewSource = ({ workers, table }: Builder, index: number) =>
  viewStruct(workers.arena, ScatterSource, table + index * ScatterSource.bytes);

/** Writes the sources of a summation to the table. Calls `visit` with the kernels' arguments, for chunks of the owner's words. */
function scanSources(
  builder: Builder,
  {
    owner,
    sources,
    slots = [],
  }: Pick<Draft, 'owner' | 'sources'> & { readonly slots?: readonly number[] },
  visit: (
    chunk: Readonly<Record<'first' | 'last' | 'words' | 'n' | 'marks' | 'sources', number>>,
  ) => void,
): void {
  const { workers, ownership, table } = builder;
  const { users, sorted, firstWords } = ownership;
  const { at, words, firstPartition, firstWord } =
    findHost(workers, owner) === workers.rank ? users : sorted;
  sources.forEach(({ first, last, merges }, i) =>
    viewSource(builder, i).set({
      first: first - firstPartition,
      last: last - firstPartition,
      merges,
      nextSlot: slots[i] ?? 0,
    }),
  );
  const [from, count] = [
    firstWords[owner]! - firstWord,
    firstWords[owner + 1]! - firstWords[owner]!,
  ];
  forEachChunk(workers, { from, count, of: 'words' }, (first, last) =>
    visit({ first, last, words, n: sources.length, marks: at, sources: table }),
  );
}

/** The owners that this worker adds for: its own partitions, and its share of those on other hosts. */
function listOwners({
  partitions,
  hostPartitions,
  rank,
  ownPartitions,
  member,
  members,
}: SparseGroup<unknown>): readonly number[] {
  const [all, { first, last }] = [upTo(partitions), hostPartitions[rank]!];
  const remote = all.toSpliced(first, last - first);
  const share = splitRange(remote.length, members, member);
  return [
    ...all.slice(ownPartitions.first, ownPartitions.last),
    ...remote.slice(share.first, share.last),
  ];
}

function draftSummations(builder: Builder, group: PartitionGroup, owner: number): readonly Draft[] {
  const { workers } = builder;
  return listSources(builder, group, owner).map((sources) => {
    let sums = 0;
    scanSources(builder, { owner, sources }, (chunk) => {
      sums += scatter_count(workers.kernels, { ...chunk, stride: group.stride });
    });
    const counts = sources.map((_, i) => viewSource(builder, i).get('nextSlot'));
    return { owner, sources, counts, sums };
  });
}

/** An inbox or outbox: the slots of each host, and the next one that this worker may assign for each host. */
type Box = { readonly ranges: readonly Range[]; readonly next: number[] };

/** Lays out a box from `slot` on. `counts`: this worker's slots for each host; they follow those of earlier workers. */
function* layOutBox<Wait>(
  workers: SparseGroup<Wait>,
  slot: number,
  counts: readonly number[],
): Generator<Wait, Box> {
  const lists = yield* workers.publish(counts);
  const next: number[] = [];
  const ranges = counts.map((_, host) => {
    const first = slot;
    lists.forEach((list, member) => {
      if (member === workers.member) next.push(slot);
      slot += list[host]!;
    });
    return { first, last: slot };
  });
  return { ranges, next };
}

type Boxes = Readonly<Record<'inbox' | 'outbox', Box>>;

function* layOutBoxes<Wait>(
  { workers, boxSlot }: Planner<Wait>,
  drafts: readonly Draft[],
): Generator<Wait, Boxes> {
  const [incoming, outgoing] = [workers.hosts.map(() => 0), workers.hosts.map(() => 0)];
  for (const { owner, sources, counts, sums } of drafts) {
    const ownerHost = findHost(workers, owner);
    if (ownerHost !== workers.rank) outgoing[ownerHost]! += sums;
    sources.forEach(({ host }, i) => (incoming[host]! += host === workers.rank ? 0 : counts[i]!));
  }
  const inbox = yield* layOutBox(workers, boxSlot, incoming);
  return { inbox, outbox: yield* layOutBox(workers, inbox.ranges.at(-1)!.last, outgoing) };
}

/** Reserves `count` slots of a box for `host`; returns the first. */
const takeSlots = ({ next }: Box, host: number, count: number): number =>
  (next[host]! += count) - count;

/** The first slot of each source. A host's nodes lie in the inbox in ascending order, which the sources may not have. */
function assignSlots(
  { workers, ownership, firstSlots }: Builder,
  { owner, sources, counts }: Draft,
  inbox: Box,
): readonly number[] {
  const slots: number[] = [];
  for (const i of [...sources.keys()].sort((a, b) => sources[a]!.first - sources[b]!.first)) {
    const { first, host } = sources[i]!;
    slots[i] =
      host === workers.rank
        ? firstSlots.get(first)! + ownership.starts(first)[owner]!
        : takeSlots(inbox, host, counts[i]!);
  }
  return slots;
}

function buildSummation(
  builder: Builder,
  draft: Draft,
  { group, inbox, outbox }: Boxes & { readonly group: PartitionGroup },
): Summation {
  const { workers, state } = builder;
  const { owner, sources, counts, sums } = draft;
  const host = findHost(workers, owner);
  const isRemote = host !== workers.rank;
  const allocate = (count: number) => ({ at: workers.arena.allocate(count * 8), count });
  const merges = allocate(counts.reduce((total, count) => total + count, 0) - sums);
  if (isRemote && sources.length === 1) {
    const [source = 0] = assignSlots(builder, draft, inbox);
    const copy = { source, outbox: takeSlots(outbox, host, sums), count: sums };
    return { merges, results: undefined, copy };
  }
  const results = !isRemote && isInGroup(group, owner) ? undefined : allocate(sums);
  if (merges.count + (results?.count ?? 0) === 0) return { merges, results };
  const slots = assignSlots(builder, draft, inbox);
  const position = isRemote ? takeSlots(outbox, host, sums) : 0;
  viewStruct(workers.arena, ScatterState, state).set({
    merges: merges.at,
    results: results?.at ?? 0,
    position,
  });
  const fixed = { stride: group.stride, isCompact: Number(isRemote), state };
  scanSources(builder, { owner, sources, slots }, (chunk) =>
    scatter_plan(workers.kernels, { ...chunk, ...fixed }),
  );
  return { merges, results };
}

/** Builds this worker's plan for each group. */
export function* buildPlans<Wait>(
  planner: Planner<Wait>,
  groups: readonly PartitionGroup[],
): Generator<Wait, readonly SparsePlan[]> {
  const { workers } = planner;
  const state = workers.arena.allocate(
    SCATTER_STATE_BYTES + ScatterSource.bytes * workers.partitions,
  );
  const builder = { ...planner, state, table: state + SCATTER_STATE_BYTES };
  const [owners, plans]: [readonly number[], SparsePlan[]] = [listOwners(workers), []];
  for (const group of groups) {
    const drafts = owners.flatMap((owner) => draftSummations(builder, group, owner));
    const { inbox, outbox } = yield* layOutBoxes(planner, drafts);
    const [local, outgoing]: [Summation[], Summation[]] = [[], []];
    for (const draft of drafts) {
      const list = findHost(workers, draft.owner) === workers.rank ? local : outgoing;
      list.push(buildSummation(builder, draft, { group, inbox, outbox }));
    }
    plans.push({ group, inbox: inbox.ranges, outbox: outbox.ranges, local, outgoing });
  }
  return plans;
}
