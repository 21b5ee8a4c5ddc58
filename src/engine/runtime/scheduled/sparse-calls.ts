// The sparse collectives of a push context: checks their arguments, and queues them with the dense ones.
import { SystemError } from '../../../base/errors.ts';
import type { CheckScope } from '../../collectives/check.ts';
import type { Group } from '../../collectives/group.ts';
import {
  checkPatternSpec,
  checkSparseTransfer,
  checkPatternNodes,
} from '../../collectives/sparse-check.ts';
import type {
  SparseCollectives,
  SparsePattern,
  SparseReduction,
  SparseTransfer,
} from '../../collectives/sparse-operations.ts';
import { locatePartitions, type SparseGroup } from '../../collectives/sparse-group.ts';
import {
  createPattern,
  sparseAllGather,
  sparseReduceScatter,
  type PatternState,
} from '../../collectives/sparse.ts';
import type { ActorContext } from '../context.ts';
import type { Step } from '../loop.ts';

type CallQueue = {
  /** Begins to check a call. */
  begin(name: string): CheckScope;
  /** `shape`: the arguments that must be equal on all workers. */
  enqueue(shape: string, run: (group: Group<Step>) => Generator<Step, void>): void;
};

/** `number` counts the patterns of a run. `members`: how many of the host's workers created this one. */
type Created = { readonly state: PatternState; readonly number: number; readonly members: number };

export function createSparseCalls(
  { plan, control, thread }: ActorContext,
  { begin, enqueue }: CallQueue,
): SparseCollectives {
  const patterns = new Map<SparsePattern, Created>();
  const located = new Map<Group<Step>, SparseGroup<Step>>();
  const locate = (group: Group<Step>) => {
    const poll = () => control.poll(thread);
    if (!located.has(group))
      located.set(group, locatePartitions(group, { partitions: plan.partitions, poll }));
    return located.get(group)!;
  };
  const find = (name: string, pattern: SparsePattern): Created => {
    const created = patterns.get(pattern);
    if (created !== undefined) return created;
    const rule = 'needs a pattern that this worker has created in an earlier push';
    throw new SystemError('ERR_PROGRAM', `${name} ${rule}`);
  };
  function enqueueTransfer<T extends SparseTransfer & Pick<SparseReduction, 'vector'>>(
    { name, transfer, addresses }: { name: string; transfer: T; addresses: readonly number[] },
    run: (workers: SparseGroup<Step>, state: PatternState, transfer: T) => Generator<Step, void>,
  ): void {
    const { pattern, group, precision, vector } = transfer;
    const [scope, { state, number, members }] = [begin(name), find(name, pattern)];
    checkSparseTransfer(scope, state, { ...transfer, addresses });
    enqueue([name, number, group?.first, group?.stride, precision, vector].join(), (workers) => {
      if (workers.members === members) return run(locate(workers), state, transfer);
      const rule = `${name} needs work for the ${members} workers that created the pattern`;
      throw new SystemError('ERR_PROGRAM', `${rule}, but the schedule had ${workers.members}`);
    });
  }
  return {
    createSparsePattern(given) {
      const [scope, spec] = [begin('createSparsePattern'), structuredClone(given)];
      checkPatternSpec(scope, spec, plan.partitions);
      const pattern: SparsePattern = {
        get parts() {
          return find('"parts"', pattern).state.parts;
        },
      };
      const { length, width, vectors, spare, groups } = spec;
      enqueue(JSON.stringify([length, width, vectors, spare, groups]), function* (group) {
        const workers = locate(group);
        checkPatternNodes(scope, spec, { own: workers.ownPartitions, partitions: plan.partitions });
        const state = yield* createPattern(workers, spec);
        patterns.set(pattern, { state, number: patterns.size, members: group.members });
      });
      return pattern;
    },
    sparseReduceScatter(reduction) {
      const transfer = { ...reduction, into: [...reduction.into] };
      const call = { name: 'sparseReduceScatter', transfer, addresses: transfer.into };
      enqueueTransfer(call, sparseReduceScatter);
    },
    sparseAllGather(gather) {
      const transfer = { ...gather, from: [...gather.from] };
      const call = { name: 'sparseAllGather', transfer, addresses: transfer.from };
      enqueueTransfer(call, sparseAllGather);
    },
  };
}
