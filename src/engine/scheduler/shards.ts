// Sharded scheduling for very wide models: the variables are cut into ranges, and one shard picks from each range. A
// shard runs with the worker that holds it, on any thread or host. Shards keep the priorities and do the draws, whose
// cost grows with the number of variables. The coordinator, in the program's scheduler, knows only the proposals and
// the variables in flight.
//
//   coordinator ── order {in flight, ended, left} ──▶ shard s      as part of a work
//               ◀── proposal {candidates, priorities} ──           as part of its partial
//               filter against all flights of all shards ──▶ phase
//
// Proposals are made while earlier phases are being updated, so they take no extra time. The picks do not depend on
// which worker makes them: the program sets the number of shards, not the number of workers, and each order has a
// seed for the draws.
import { pushAll } from '../../base/lists.ts';
import { SystemError } from '../../base/errors.ts';
import { createPrng, type Prng } from '../../base/prng.ts';
import { splitRange, type Range } from '../../base/ranges.ts';
import { createDispatcher, type CandidateSource } from './dispatch.ts';
import {
  checkOptions,
  createPicker,
  toDispatchOptions,
  type Schedule,
  type ScheduleOptions,
} from './schedule.ts';

/** The coordinator's request to a shard. Plain data, since it is sent inside a work item. */
export type PlanOrder = {
  readonly shard: number;
  readonly count: number;
  readonly seed: number;
  /** Variables of the shard's range that are in flight. */
  readonly inFlight: readonly number[];
  /** Variables updated since the last order, and their |Δ|. */
  readonly ended: readonly number[];
  readonly changes: readonly number[];
  /** Proposed variables that were not picked. */
  readonly left: readonly number[];
};

/** A shard's answer to an order. Plain data, since it is sent inside a partial result. */
export type Proposal = {
  readonly shard: number;
  readonly candidates: readonly number[];
  readonly priorities: readonly number[];
};

export type Shard = {
  readonly range: Range;
  plan(order: PlanOrder): Proposal;
  /** Sets priorities of the range's variables, for programs that compute better ones. */
  setPriorities(values: Float64Array): void;
};

/** Creates one shard of a sharded schedule. It proposes variables from its range by their priorities. */
export function createShard(options: ScheduleOptions, shard: number): Shard {
  const { variables, schedulers = 1 } = options;
  const range = splitRange(variables, schedulers, shard);
  const picker = createPicker(options, range);
  return {
    range,
    plan({ count, seed, inFlight, ended, changes, left }) {
      picker.recordChanges(Int32Array.from(ended), Float64Array.from(changes));
      picker.putBack(left);
      const candidates = picker.take(createPrng(seed), count, new Set(inFlight));
      const priorities = Array.from(candidates, (variable) => picker.priority(variable));
      return { shard, candidates: Array.from(candidates), priorities };
    },
    setPriorities: (values) => picker.setPriorities(values),
  };
}

export type Coordinator = Pick<Schedule, 'candidates' | 'next' | 'done'> & {
  /** New orders for every shard that has neither an unused proposal nor a pending order. */
  orders(prng: Prng): readonly PlanOrder[];
  propose(proposals: Iterable<Proposal>): void;
};

type ShardState = {
  readonly range: Range;
  /** True while an order is pending. */
  isPending: boolean;
  proposal: Proposal | undefined;
  ended: number[];
  changes: number[];
  left: number[];
};

export function createCoordinator(options: ScheduleOptions): Coordinator {
  checkOptions(options);
  const { variables, schedulers = 1 } = options;
  const states = Array.from({ length: schedulers }, (_, s): ShardState => {
    const range = splitRange(variables, schedulers, s);
    return { range, isPending: false, proposal: undefined, ended: [], changes: [], left: [] };
  });
  let nextPicker = 0;
  let drawn = new Map<number, number>();
  const source: CandidateSource = {
    draw() {
      for (let tried = 0; tried < schedulers; tried++) {
        const picker = nextPicker;
        nextPicker = (nextPicker + 1) % schedulers;
        const state = states[picker]!;
        const { candidates = [], priorities = [] } = state.proposal ?? {};
        state.proposal = undefined;
        if (candidates.length === 0) continue;
        drawn = new Map(candidates.map((variable, i) => [variable, priorities[i] ?? 0]));
        return { picker, candidates: Int32Array.from(candidates) };
      }
      return undefined;
    },
    putBack: (picker, left) => void pushAll(states[picker]!.left, left),
    recordChanges(picker, picked, changes) {
      pushAll(states[picker]!.ended, picked);
      pushAll(states[picker]!.changes, changes);
    },
    priority: (_, variable) => drawn.get(variable) ?? 0,
  };
  const dispatcher = createDispatcher(source, toDispatchOptions(options));
  return {
    candidates: dispatcher.candidates,
    next: dispatcher.next,
    done: dispatcher.done,
    orders(prng) {
      const orders: PlanOrder[] = [];
      const count = dispatcher.poolSize;
      states.forEach((state, shard) => {
        if (state.isPending || state.proposal !== undefined) return;
        const { range, ended, changes, left } = state;
        const isInRange = (variable: number) => range.first <= variable && variable < range.last;
        const inFlight = [...dispatcher.inFlight, ...dispatcher.pending].filter(isInRange);
        const seed = prng.uint32();
        orders.push({ shard, count, seed, inFlight, ended, changes, left });
        Object.assign(state, { isPending: true, ended: [], changes: [], left: [] });
      });
      return orders;
    },
    propose(proposals) {
      for (const proposal of proposals) {
        const state = states[proposal.shard];
        if (state?.isPending !== true) {
          const what = `schedule: shard ${proposal.shard} proposes without an order`;
          throw new SystemError('ERR_PROGRAM', `${what}: give each order to one shard once`);
        }
        state.isPending = false;
        state.proposal = proposal;
      }
    },
  };
}
