// Creates sparse patterns, and runs the reduce-scatter and the all-gather along their plans (sparse-plan.ts).
import type { Range } from '../../base/ranges.ts';
import { listPeers } from './group.ts';
import { exchangePairwise } from '#node/engine/collectives/relay';
import type { SparseGroup } from './sparse-group.ts';
import { isInGroup } from './sparse-operations.ts';
import type {
  PartitionGroup,
  SparseGather,
  SparsePart,
  SparsePatternSpec,
  SparseReduction,
} from './sparse-operations.ts';
import { assignOwners, listNodes, renumberIndices } from './sparse-owners.ts';
import { buildPlans, type SparsePlan, type StepList } from './sparse-plan.ts';

/** `isFirst`: of the partitions of its node. `firstOwned`: the position of its owned elements in the local vectors. */
type Part = SparsePart & { readonly isFirst: boolean; readonly firstOwned: number };

/** A worker's side of a pattern. `values` and `terms` are the addresses of the host's slot 0. */
export type PatternState = {
  readonly width: number;
  readonly vectors: number;
  readonly values: number;
  readonly terms: number;
  readonly termStride: number;
  readonly parts: readonly Part[];
  readonly plans: readonly SparsePlan[];
};

const allPartitions: PartitionGroup = { first: 0, stride: 1 };

const isSameGroup = (a: PartitionGroup, b: PartitionGroup): boolean =>
  a.first === b.first && a.stride === b.stride;

export function* createPattern<Wait>(
  workers: SparseGroup<Wait>,
  spec: SparsePatternSpec,
): Generator<Wait, PatternState> {
  const { arena, partitions } = workers;
  const { width = 1, vectors = 1, spare = 0, groups = [] } = spec;
  const ownership = yield* assignOwners(workers, spec);
  const firstSlots = new Map<number, number>();
  const { first, last } = workers.hostPartitions[workers.rank]!;
  let boxSlot = 0;
  for (let p = first; p < last; p = ownership.findNode(p).last) {
    firstSlots.set(p, boxSlot);
    boxSlot += ownership.starts(p)[partitions]! + spare;
  }
  const subsets = groups.filter((group) => !isSameGroup(group, allPartitions));
  const planner = { workers, ownership, firstSlots, boxSlot };
  const plans = yield* buildPlans(planner, [allPartitions, ...subsets]);
  // No group needs larger boxes than all partitions do.
  const termStride = plans[0]!.outbox.at(-1)!.last * width * 8;
  const allocated = workers.member === 0 ? [arena.allocate((1 + vectors) * termStride)] : [];
  const [[values = 0] = []] = yield* workers.publish(allocated);
  const terms = values + termStride;
  const parts = listNodes(workers, spec).flatMap((node, i) => {
    const [starts, offset] = [
      ownership.starts(node.first),
      firstSlots.get(node.first)! * width * 8,
    ];
    const local = { values: values + offset, terms: terms + offset, used: starts[partitions]! };
    const renumbering = { node, indices: spec.indices[i]!, positions: local.values };
    return renumberIndices(workers, ownership, renumbering).map(({ at, count }, k) => {
      const partition = node.first + k;
      const owned = { owned: count, ownedIndices: at, firstOwned: starts[partition]! };
      return { partition, ...local, ...owned, termStride, isFirst: k === 0 };
    });
  });
  yield* workers.barrier();
  return { width, vectors, values, terms, termStride, parts, plans };
}

export const findPlan = ({ plans }: PatternState, group = allPartitions): SparsePlan | undefined =>
  plans.find((plan) => isSameGroup(plan.group, group));

/** The host's slots in one vector: their address, the f64 in each, and 1 if they are rounded to f32. */
type Slots = Readonly<Record<'at' | 'width' | 'isF32', number>>;

type Boxes = Readonly<Record<'from' | 'to', readonly Range[]>>;

/** Sends and receives ranges of slots, by host. f32 arrive in the second half of their range, and are widened in place. */
function* exchangeAsLeader<Wait>(
  workers: SparseGroup<Wait>,
  { at, width, isF32 }: Slots,
  boxes: Boxes,
): Generator<Wait, void> {
  const { kernels } = workers;
  const locate = (ranges: readonly Range[]) =>
    listPeers(workers).flatMap((host) => {
      const { first, last } = ranges[host]!;
      const bytes = (last - first) * width * (isF32 ? 4 : 8);
      return bytes > 0 ? [{ host, at: at + first * width * 8, bytes }] : [];
    });
  const sends = locate(boxes.from);
  const receives = locate(boxes.to).map((one) => ({ ...one, at: one.at + isF32 * one.bytes }));
  if (isF32) for (const { at, bytes } of sends) kernels.weights_narrow(1, bytes / 4, 0, at, 0, at);
  yield* exchangePairwise(workers, { sends, receives });
  if (isF32) for (const { at, bytes } of receives) kernels.f32_widen(bytes / 4, at, at - bytes);
}

const exchangeSlots = <Wait>(
  workers: SparseGroup<Wait>,
  slots: Slots,
  boxes: Boxes,
): Iterable<Wait> =>
  workers.hosts.length === 1
    ? []
    : workers.runOnLeader(() => exchangeAsLeader(workers, slots, boxes));

export function* sparseReduceScatter<Wait>(
  workers: SparseGroup<Wait>,
  pattern: PatternState,
  { into, vector = 0, factor, group, precision }: SparseReduction,
): Generator<Wait, void> {
  const { arena, kernels } = workers;
  const { width, parts } = pattern;
  const plan = findPlan(pattern, group)!;
  const offset = vector === 'values' ? pattern.values - pattern.terms : vector * pattern.termStride;
  const [at, bytes, isF32] = [pattern.terms + offset, width * 8, Number(precision === 'f32')];
  const merge = (steps: StepList) => {
    workers.poll();
    kernels.scatter_add(steps.count, width, isF32, 1, steps.at, at, at);
  };
  if (isF32) {
    for (const { partition, used, terms, isFirst } of parts) {
      if (isFirst && isInGroup(group, partition))
        kernels.weights_round(used * width, terms + offset, terms + offset);
    }
    yield* workers.barrier();
  }
  for (const { merges, results, copy } of plan.outgoing) {
    merge(merges);
    if (copy) arena.copy(at + copy.outbox * bytes, at + copy.source * bytes, copy.count * bytes);
    else kernels.scatter_collect(results!.count, width, results!.at, at);
  }
  yield* exchangeSlots(workers, { at, width, isF32 }, { from: plan.outbox, to: plan.inbox });
  plan.local.forEach(({ merges, results }, i) => {
    const { owned, firstOwned, terms } = parts[i]!;
    const [cells, sums, to] = [owned * width, terms + offset + firstOwned * bytes, into[i]!];
    merge(merges);
    if (results !== undefined) {
      if (factor === undefined) arena.wipe(to, cells * 8);
      kernels.scatter_add(results.count, width, 0, factor ?? 1, results.at, at, to);
    } else if (factor === undefined) arena.copy(to, sums, cells * 8);
    else kernels.f64_axpy(cells, factor, sums, to);
  });
  yield* workers.barrier();
}

export function* sparseAllGather<Wait>(
  workers: SparseGroup<Wait>,
  pattern: PatternState,
  { from, group, precision }: SparseGather,
): Generator<Wait, void> {
  const { arena, kernels } = workers;
  const { width, parts, values: at } = pattern;
  const plan = findPlan(pattern, group)!;
  const [bytes, isF32] = [width * 8, Number(precision === 'f32')];
  const spread = (steps: StepList, source = at) => {
    workers.poll();
    kernels.scatter_spread(steps.count, width, isF32, steps.at, source, at);
  };
  plan.local.forEach(({ merges, results }, i) => {
    const [{ owned }, values] = [parts[i]!, parts[i]!.values + parts[i]!.firstOwned * bytes];
    if (results !== undefined) spread(results, from[i]);
    else if (isF32) kernels.weights_round(owned * width, from[i]!, values);
    else arena.copy(values, from[i]!, owned * width * 8);
    spread(merges);
  });
  yield* exchangeSlots(workers, { at, width, isF32 }, { from: plan.inbox, to: plan.outbox });
  for (const { merges, results, copy } of plan.outgoing) {
    if (copy) arena.copy(at + copy.source * bytes, at + copy.outbox * bytes, copy.count * bytes);
    else spread(results!);
    spread(merges);
  }
  yield* workers.barrier();
}
