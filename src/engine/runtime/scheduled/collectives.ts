// Queues the collective operations of a push, and carries them out in the worker's loop when the push has returned.
import { SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { checkAllToAll, checkGather, checkReduction } from '../../collectives/check.ts';
import { allGather, allToAll } from '../../collectives/gather.ts';
import type { Group, Transfer } from '../../collectives/group.ts';
import { planTopology } from '../../collectives/levels.ts';
import {
  evenShards,
  type AllToAll,
  type Collectives,
  type MemoryRange,
  type Reduction,
} from '../../collectives/operations.ts';
import { allReduce, reduceScatter } from '../../collectives/reduce.ts';
import type { Arena } from '../../memory/arena.ts';
import { withBarrier } from '../../program/internals.ts';
import { requireSync } from '../../program/module.ts';
import type { BoundsChecker } from '../bounds.ts';
import type { ActorContext } from '../context.ts';
import type { Step } from '../loop.ts';
import type { ExchangeRequest } from '../messages.ts';
import { listHostWorkers } from '../plan.ts';
import { createBarriers, createBlockingBarrier } from './barriers.ts';
import { Board } from './board.ts';
import { createSparseCalls } from './sparse-calls.ts';

type Call = {
  /** Arguments that must be equal on all hosts. */
  readonly shape: string;
  /** Address that must be equal on all workers of a host. */
  readonly at: number;
  /** Ends with a barrier, unless it does nothing. It also meets the others before it writes a result. */
  run(group: Group<Step>): Iterable<Step>;
  /** True if `run` starts to write at once instead. */
  readonly needsBarrier?: boolean;
  /** The rest of the push, if this call is `afterCollectives`. */
  readonly finish?: () => unknown;
};

export type CollectiveClock = {
  readonly clock: number;
  /** Number of workers that have work, if not all do. */
  readonly active: number | undefined;
  /** Sends a request to the host's mailbox. */
  send(request: ExchangeRequest): Step;
};

export type CollectiveQueue = {
  readonly calls: Collectives;
  /** True if the push has nothing left to compute after the queued calls. */
  readonly isLastStage: () => boolean;
  /** Carries out the queued calls. Returns the rest of the push, if it has one, which may queue further calls. */
  run(clock: CollectiveClock): Generator<Step, (() => unknown) | undefined>;
};

/** A step of FNV-1a. */
const mix = (hash: number, word: number) => Math.imul(hash ^ word, 0x01000193) >>> 0;

function hashShape(hash: number, { shape }: Call): number {
  for (let i = 0; i < shape.length; i++) hash = mix(hash, shape.charCodeAt(i));
  return mix(hash, shape.length);
}

const copyRange = ({ at, bytes }: MemoryRange) => ({ at, bytes });

/** Buffers by purpose. One that is too small is replaced by a larger one: its memory is lost until the run ends. */
function createReserve(arena: Arena) {
  const buffers = new Map<string | number, { at: number; bytes: number }>();
  return (purpose: string | number, needed: number): number => {
    const old = buffers.get(purpose);
    if (old !== undefined && old.bytes >= needed) return old.at;
    const bytes = Math.max(needed, 2 * (old?.bytes ?? 0));
    const at = arena.allocate(bytes);
    buffers.set(purpose, { at, bytes });
    return at;
  };
}

function createCalls(actor: ActorContext, queue: Call[]): Collectives {
  const { arena, plan } = actor;
  const [hosts, rank] = [plan.cluster?.size ?? 1, plan.cluster?.rank ?? 0];
  let received: readonly number[] = [];
  function* runAllToAll(group: Group<Step>, messages: AllToAll) {
    received = yield* allToAll(group, messages);
  }
  const begin = (name: string) => {
    if (plan.scheduled) return { name, hosts, bytes: arena.u8.length };
    const remedy = 'without one, add to a table, whose changes all workers see';
    throw new SystemError('ERR_PROGRAM', `${name} requires a program with a schedule\n${remedy}`);
  };
  const resolve = (reduction: Reduction) => {
    const { type, length, terms, into, leaves = plan.partitions, sparse = false } = reduction;
    const shape = `${type} ${length} ${Array.isArray(terms) && leaves} ${sparse}`;
    return { resolved: { type, length, terms, into, leaves, sparse }, shape, at: into };
  };
  return {
    ...createSparseCalls(actor, {
      begin,
      enqueue: (shape, run) => queue.push({ shape, at: 0, run, needsBarrier: true }),
    }),
    allReduce(reduction) {
      checkReduction(begin('allReduce'), reduction);
      const { resolved, shape, at } = resolve(reduction);
      queue.push({ shape, at, run: (group) => allReduce(group, resolved) });
    },
    reduceScatter(reduction) {
      const shards = [...(reduction.shards ?? evenShards(reduction.length, hosts))];
      checkReduction(begin('reduceScatter'), reduction, { shards, rank });
      const { resolved, shape, at } = resolve(reduction);
      const run: Call['run'] = (group) => reduceScatter(group, resolved, shards);
      queue.push({ shape: `${shape} ${shards.join()}`, at, run });
    },
    allGather(gather) {
      checkGather(begin('allGather'), gather);
      const { at, shards, sparse = false } = gather;
      const copy = { at, shards: [...shards], sparse };
      queue.push({
        shape: `${shards.join()} ${sparse}`,
        at,
        run: (group) => allGather(group, copy),
      });
    },
    allToAll(messages) {
      checkAllToAll(begin('allToAll'), messages);
      const copy = {
        sends: messages.sends.map(copyRange),
        receives: messages.receives.map(copyRange),
      };
      queue.push({ shape: 'allToAll', at: 0, run: (group) => runAllToAll(group, copy) });
    },
    received: () => received,
    afterCollectives(finish) {
      begin('afterCollectives');
      if (typeof finish !== 'function' || queue.some((call) => call.finish !== undefined)) {
        throw new SystemError('ERR_PROGRAM', 'afterCollectives takes one function for each push');
      }
      queue.push({ shape: 'afterCollectives', at: 0, run: () => [], finish });
    },
  };
}

function flatten(transfers: readonly Transfer[]): number[] {
  const triples = [];
  for (const { host, at, bytes } of transfers) triples.push(host, at, bytes);
  return triples;
}

export function createCollectiveQueue(actor: ActorContext, bounds: BoundsChecker): CollectiveQueue {
  const { arena, kernels, control, plan, thread: member } = actor;
  const queue: Call[] = [];
  const board = new Board(arena, plan.board, member);
  const reserve = createReserve(arena);
  /** The clock whose calls are being carried out, and the calls' signature. */
  let current: CollectiveClock;
  let signature = 0;
  function* exchange(
    outgoing: readonly Transfer[],
    incoming: readonly Transfer[],
  ): Generator<Step, number[]> {
    const { clock, send } = current;
    const reply = reserve('reply', 4 * (1 + incoming.length)) / 4;
    Atomics.store(arena.u32, reply, 0);
    const sends = flatten(outgoing);
    const receives = flatten(incoming);
    yield send({ kind: 'exchange', clock, signature, sends, receives, replyAt: 4 * reply });
    control.wakeMailbox();
    const isReady = () => Atomics.load(arena.u32, reply) === 1;
    yield { kind: 'wait', activity: 'waitingForWork', isReady, pollMs: limits.idleWaitMs };
    control.setActivity(member, 'folding');
    return incoming.map((_, i) => arena.u32[reply + 1 + i]!);
  }
  const place = {
    member,
    rank: plan.cluster?.rank ?? 0,
    hosts: listHostWorkers(plan),
    link: plan.cluster ?? {},
  };
  const topology = planTopology(place.rank, place.hosts.length, place.link);
  const fixed = { ...place, topology, arena, kernels, reserve, exchange, solo: () => getGroup(1) };
  // Groups are cached: V8 gives each new generator function a prototype of its own, which is slow.
  const groups: Group<Step>[] = [];
  const getGroup = (members: number): Group<Step> =>
    (groups[members] ??= { ...fixed, members, ...createBarriers(actor, board, members) });
  return {
    calls: { ...createCalls(actor, queue), ...withBarrier(createBlockingBarrier(actor, board)) },
    isLastStage: () => queue.every(({ finish }) => finish === undefined),
    *run(step) {
      if (queue.length === 0) return void board.begin(step.clock, 0, 1);
      if (step.active !== undefined && plan.cluster !== undefined) {
        const rule = `a collective on several hosts needs work for all ${plan.cluster.workers} workers`;
        throw new SystemError('ERR_PROGRAM', `${rule}, but the schedule had ${step.active}`);
      }
      const calls = queue.splice(0);
      const group = getGroup(step.active ?? plan.workers);
      current = step;
      signature = calls.reduce(hashShape, 0x811c9dc5);
      board.begin(
        step.clock,
        calls.reduce((hash, { at }) => mix(hash, at), signature),
        group.members,
      );
      // No result is written while another push still runs, and no worker goes on before all have compared calls.
      for (const call of calls) {
        if (board.reached === 0 && (call.needsBarrier || plan.check)) yield* group.barrier();
        yield* call.run(group);
      }
      if (board.reached === 0) yield* group.barrier();
      const finish = calls.find((call) => call.finish !== undefined)?.finish;
      if (finish === undefined) return undefined;
      return () => bounds.runChecked('pushing', () => requireSync(finish(), 'afterCollectives'));
    },
  };
}
