// Queues the collective operations of a push, and carries them out in the worker's loop when the push has returned.
import { SystemError } from '../../../base/errors.ts';
import { checkAllToAll, checkGather, checkReduction } from '../../collectives/check.ts';
import { allGather, allToAll } from '../../collectives/gather.ts';
import type { Group, Transfer } from '../../collectives/group.ts';
import { evenShards, type Collectives, type Reduction } from '../../collectives/operations.ts';
import { allReduce, reduceScatter } from '../../collectives/reduce.ts';
import type { Arena } from '../../memory/arena.ts';
import { requireSync } from '../../program/module.ts';
import type { BoundsChecker } from '../bounds.ts';
import type { ActorContext } from '../context.ts';
import type { Step } from '../loop.ts';
import type { ExchangeRequest } from '../messages.ts';
import { listHostWorkers } from '../plan.ts';
import { openBoard } from './board.ts';
import { createSparseCalls } from './sparse-calls.ts';

type Call = {
  /** Arguments that must be equal on all hosts. */
  readonly shape: string;
  /** Address that must be equal on all workers of a host. */
  readonly at: number;
  run(group: Group<Step>): Iterable<Step>;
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
  /** Carries out the queued calls. Returns the rest of the push, if it has one, which may queue further calls. */
  run(clock: CollectiveClock): Generator<Step, (() => unknown) | undefined>;
};

/** FNV-1a. */
function hashText(text: string): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  return hash >>> 0;
}

/** Buffers by purpose. One that is too small is replaced by a larger one: its memory is lost until the run ends. */
function createReserve(arena: Arena) {
  const buffers = new Map<string, { at: number; bytes: number }>();
  return (purpose: string, needed: number): number => {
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
  const begin = (name: string) => {
    if (plan.scheduled) return { name, hosts, bytes: arena.u8.length };
    const remedy = 'without one, add to a table, whose changes all workers see';
    throw new SystemError('ERR_PROGRAM', `${name} requires a program with a schedule\n${remedy}`);
  };
  const resolve = (reduction: Reduction) => {
    const { type, length, terms, leaves = plan.partitions, sparse = false } = reduction;
    const shape = `${type} ${length} ${Array.isArray(terms) && leaves} ${sparse}`;
    return { resolved: { ...reduction, leaves }, shape, at: reduction.into };
  };
  return {
    ...createSparseCalls(actor, {
      begin,
      enqueue: (shape, run) => queue.push({ shape, at: 0, run }),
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
      const copy = structuredClone({ sends: messages.sends, receives: messages.receives });
      function* run(group: Group<Step>) {
        received = yield* allToAll(group, copy);
      }
      queue.push({ shape: 'allToAll', at: 0, run });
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

const flatten = (transfers: readonly Transfer[]) =>
  transfers.flatMap(({ host, at, bytes }) => [host, at, bytes]);

export function createCollectiveQueue(actor: ActorContext, bounds: BoundsChecker): CollectiveQueue {
  const { arena, kernels, control, plan, thread: member } = actor;
  const queue: Call[] = [];
  const board = openBoard(arena, plan.board, member);
  const reserve = createReserve(arena);
  /** The clock whose calls are being carried out, the number of its workers, and the calls' signature. */
  let current: CollectiveClock & Readonly<Record<'members' | 'signature', number>>;
  // These generator functions are made only once: V8 gives each new one a prototype of its own, which is slow.
  function* wait(isReady: () => boolean): Generator<Step, void> {
    yield { kind: 'wait', activity: 'waitingForWork', isReady };
    control.setActivity(member, 'folding');
  }
  function* barrier(words: readonly number[] = []) {
    if (current.members === 1) return;
    board.arrive(words);
    control.wakeWorkers();
    yield* wait(() => board.haveArrived(current.members));
  }
  function* publish(words: readonly number[]) {
    if (current.members === 1) return [words];
    yield* barrier(words);
    return Array.from({ length: current.members }, (_, worker) => board.read(worker));
  }
  function* exchange(sends: readonly Transfer[], receives: readonly Transfer[]) {
    const { clock, signature, send } = current;
    const reply = reserve('reply', 4 * (1 + receives.length)) / 4;
    Atomics.store(arena.u32, reply, 0);
    const transfers = { sends: flatten(sends), receives: flatten(receives) };
    yield send({ kind: 'exchange', clock, signature, ...transfers, replyAt: 4 * reply });
    control.callMailbox();
    yield* wait(() => Atomics.load(arena.u32, reply) === 1);
    return [...arena.u32.subarray(reply + 1, reply + 1 + receives.length)];
  }
  const place = { member, rank: plan.cluster?.rank ?? 0, hosts: listHostWorkers(plan) };
  const fixed = { ...place, arena, kernels, reserve, publish, barrier, exchange };
  return {
    calls: createCalls(actor, queue),
    *run(step) {
      if (queue.length === 0) return void board.begin(step.clock, 0);
      if (step.active !== undefined && plan.cluster !== undefined) {
        const rule = `a collective on several hosts needs work for all ${plan.cluster.workers} workers`;
        throw new SystemError('ERR_PROGRAM', `${rule}, but the schedule had ${step.active}`);
      }
      const calls = queue.splice(0);
      const signature = hashText(calls.map(({ shape }) => shape).join(';'));
      board.begin(step.clock, hashText(`${signature} ${calls.map(({ at }) => at).join()}`));
      const { clock, active, send } = step;
      current = { clock, active, send, signature, members: active ?? plan.workers };
      const group: Group<Step> = { ...fixed, members: current.members };
      // No result is written while another push still runs, and no worker goes on before all have compared calls.
      yield* group.barrier();
      for (const call of calls) yield* call.run(group);
      const finish = calls.find((call) => call.finish !== undefined)?.finish;
      // Without results to wait for, and without a pipeline that could bring the next clock early, one barrier is enough.
      if (finish === undefined || calls.length > 1 || plan.pipeline > 0) yield* group.barrier();
      if (finish === undefined) return undefined;
      return () => bounds.runChecked('pushing', () => requireSync(finish(), 'afterCollectives'));
    },
  };
}
