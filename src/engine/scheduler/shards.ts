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
import { SystemError } from '../../base/errors.ts';
import { createPrng, type Prng } from '../../base/prng.ts';
import { rangeOf, type Range } from '../../base/ranges.ts';
import { createDispatcher, type Source } from './dispatch.ts';
import {
  checkOptions,
  createPicker,
  dispatchOptions,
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

export function createShard(options: ScheduleOptions, shard: number): Shard {
  const { variables, schedulers = 1 } = options;
  const range = rangeOf(variables, schedulers, shard);
  const picker = createPicker(options, range);
  return {
    range,
    plan({ count, seed, inFlight, ended, changes, left }) {
      picker.learn(Int32Array.from(ended), Float64Array.from(changes));
      picker.back(left);
      const candidates = picker.take(createPrng(seed), count, new Set(inFlight));
      const priorities = Array.from(candidates, (variable) => picker.priority(variable));
      return { shard, candidates: Array.from(candidates), priorities };
    },
    setPriorities: (values) => picker.setPriorities(values),
  };
}

export type Coordinator = Omit<Schedule, 'setPriorities'> & {
  /** New orders for every shard that has neither an unused proposal nor a pending order. */
  orders(prng: Prng): readonly PlanOrder[];
  propose(proposals: Iterable<Proposal>): void;
};

type Post = {
  readonly range: Range;
  /** True while an order is pending. */
  asked: boolean;
  proposal: Proposal | undefined;
  ended: number[];
  changes: number[];
  left: number[];
};

export function createCoordinator(options: ScheduleOptions): Coordinator {
  checkOptions(options);
  const { variables, schedulers = 1 } = options;
  const posts = Array.from({ length: schedulers }, (_, s): Post => {
    const range = rangeOf(variables, schedulers, s);
    return { range, asked: false, proposal: undefined, ended: [], changes: [], left: [] };
  });
  let turn = 0;
  let drawn = new Map<number, number>();
  const source: Source = {
    draw() {
      for (let tried = 0; tried < schedulers; tried++) {
        const picker = turn;
        turn = (turn + 1) % schedulers;
        const post = posts[picker]!;
        const { candidates = [], priorities = [] } = post.proposal ?? {};
        post.proposal = undefined;
        if (candidates.length === 0) continue;
        drawn = new Map(candidates.map((variable, i) => [variable, priorities[i] ?? 0]));
        return { picker, candidates: Int32Array.from(candidates) };
      }
      return undefined;
    },
    back: (picker, left) => void posts[picker]!.left.push(...left),
    learn(picker, picked, changes) {
      posts[picker]!.ended.push(...picked);
      posts[picker]!.changes.push(...changes);
    },
    priority: (_, variable) => drawn.get(variable) ?? 0,
  };
  const dispatcher = createDispatcher(source, dispatchOptions(options));
  return {
    candidates: dispatcher.candidates,
    next: dispatcher.next,
    done: dispatcher.done,
    orders(prng) {
      const orders: PlanOrder[] = [];
      const count = dispatcher.poolSize;
      posts.forEach((post, shard) => {
        if (post.asked || post.proposal !== undefined) return;
        const { range, ended, changes, left } = post;
        const own = (variable: number) => range.first <= variable && variable < range.last;
        const inFlight = [...dispatcher.inFlight, ...dispatcher.pending].filter(own);
        const seed = prng.uint32();
        orders.push({ shard, count, seed, inFlight, ended, changes, left });
        Object.assign(post, { asked: true, ended: [], changes: [], left: [] });
      });
      return orders;
    },
    propose(proposals) {
      for (const proposal of proposals) {
        const post = posts[proposal.shard];
        if (post?.asked !== true) {
          const what = `schedule: shard ${proposal.shard} proposes without an order`;
          throw new SystemError('ERR_PROGRAM', `${what}: give each order to one shard once`);
        }
        post.asked = false;
        post.proposal = proposal;
      }
    },
  };
}
