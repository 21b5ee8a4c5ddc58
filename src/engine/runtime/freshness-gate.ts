// The gate in front of a push: waits until the rows that the push will read are as fresh as its bound promises. With
// other hosts, three things must be fresh: the clocks of this host's workers, this host's own rows, and its cached
// rows of other hosts. A row is requested through the mailbox if it is not cached, or if it is too old and its
// owner does not send updates eagerly. For replicated tables, ../parameter-server/replicas/pace.ts decides.
import { minBy } from '../../base/lists.ts';
import { ringAddress } from '../memory/layout.ts';
import { createSender, type RowRequestMessage } from './messages.ts';
import { openRingWriter } from '../memory/ring.ts';
import { AdaptiveStaleness, type ClockTimes } from './adaptive.ts';
import {
  mayRead,
  resolveReadPolicy,
  requiredClock,
  type Policy,
} from '../parameter-server/freshness.ts';
import type { RequestDecision } from './record/worker-log.ts';
import { checkRows } from '../parameter-server/read-copies.ts';
import { createPrefetcher, type Prefetcher } from '#node/engine/runtime/prefetcher';
import { anyAge, createRemoteRows, isEager, isOnDemand, requiredRowClock } from './remote-rows.ts';
import { mayBegin } from '../parameter-server/replicas/pace.ts';
import { readPolicy } from '../parameter-server/table.ts';
import type { DeclaredRows, TablePlan } from '../parameter-server/types.ts';
import { createSetup, type ProgramActorContext } from './context.ts';
import { firstClock } from '#node/engine/runtime/checkpoint/between-passes';
import { findOwnedRows, readsOnlyReplicas, type RunPlan } from './plan.ts';
import type { Reads } from '../program/program.ts';

export type Gate = {
  /** True if a push of `clock` may read the rows that this host has. */
  isOpen(clock: number): boolean;
  /** Asks other hosts for missing declared rows; `isAnswered` returns true when all have arrived. */
  request(clock: number, reads: Reads): void;
  isAnswered(): boolean;
  readonly prefetch: Prefetcher['prefetch'];
  /** How many of the slowest writer's clocks a push would see if it read these rows without waiting. */
  visibleClock(reads: Reads): number;
  /** The same for the remote rows of a table, if they are sent on request: each then has its own age. */
  fetchedClock(table: TablePlan, reads: Reads): number | undefined;
  /** True if the pushes of `clock` see all clocks before it. */
  isBarrier(clock: number): boolean;
  /** If `clock` is a barrier, makes the round before it start at once, and exchange all replicated rows. Call it before that round's clock ends. */
  announceBarrier(clock: number): void;
  /** Lets fetched rows leave the cache, once the push has its copy of them. */
  release(): void;
  /** Reports the times of a clock, for an adaptive bound. */
  recordClockTimes(clock: number, times: ClockTimes): void;
};

const noRows: DeclaredRows = { at: 0, count: 0 };

/** Requests of a worker to other hosts, queued until its mailbox takes them. */
function createRequester({ arena, control, thread }: ProgramActorContext) {
  const ring = ringAddress(arena.layout, thread, 'reports');
  const requests = createSender<RowRequestMessage>(openRingWriter(arena, ring));
  const waiting: RowRequestMessage[] = [];
  let lastId = 0;
  /** Number of requests that a push waits for. */
  let awaited = 0;
  /** Offers the queued requests to the mailbox. If its ring is full, the rest stay queued. */
  const offer = () => {
    let offered = 0;
    for (let next = waiting[0]; next !== undefined && requests.offer(next); next = waiting[0]) {
      waiting.shift();
      offered += 1;
    }
    if (offered > 0) control.wakeMailbox();
  };
  const enqueue = (request: Omit<RowRequestMessage, 'id'>) => {
    lastId += 1;
    waiting.push({ id: lastId, ...request });
  };
  return {
    offer,
    /** Requests rows for a later push, without waiting for them. */
    send(request: Omit<RowRequestMessage, 'id'>): void {
      enqueue(request);
      offer();
    },
    /** Requests rows that the next push waits for. */
    enqueueAwaited(request: Omit<RowRequestMessage, 'id'>): void {
      awaited += 1;
      enqueue(request);
    },
    isAnswered(): boolean {
      if (waiting.length > 0) offer();
      return control.granted(thread) >= awaited;
    },
  };
}

/** Tells whether a clock is a barrier: the program's `barrier` says so, or it is the first clock after resuming. */
function createBarrierTest(actor: ProgramActorContext, setup: ReturnType<typeof createSetup>) {
  const { program, plan } = actor;
  const first = plan.resume === undefined ? -1 : firstClock(actor);
  let last = { clock: -1, is: false };
  return (clock: number): boolean => {
    if (last.clock !== clock) last = { clock, is: program.barrier?.(clock, setup) ?? false };
    return last.is || clock === first;
  };
}

/** The bound of a push: its table's bound, or a tighter one with adaptive staleness or at a barrier. */
function createStalenessBound(
  { events, replayLog }: ProgramActorContext,
  policy: Policy,
  isBarrier: Gate['isBarrier'],
) {
  const adaptive =
    policy.consistency === 'auto' ? new AdaptiveStaleness(policy.staleness) : undefined;
  return {
    /** The adapted staleness; undefined if the policy is not `auto`. */
    adapted: () => adaptive?.staleness,
    resolve(tablePolicy: Policy, clock: number, maxStaleness = adaptive?.staleness): Policy {
      const adapted =
        maxStaleness === undefined
          ? tablePolicy
          : { ...tablePolicy, staleness: Math.min(tablePolicy.staleness, maxStaleness) };
      return resolveReadPolicy(adapted, isBarrier(clock));
    },
    finished(clock: number, times: ClockTimes): void {
      // A replay takes the adapted staleness from the replay log.
      if (replayLog?.isReplaying) return;
      const change = adaptive?.step(clock, times);
      if (change === undefined) return;
      const { from, to, waited } = change;
      const reason = `waited ${Math.round(waited * 100)}% of its time`;
      const line = `staleness ${from} → ${to} at clock ${clock}, ${reason}`;
      events.offer({ kind: 'log', line });
    },
  };
}

/** Number of clocks whose updates have reached the stalest of the remote rows. */
function findOldestClock(
  { kernels, plan: { cluster } }: ProgramActorContext,
  table: TablePlan,
  reads: Reads,
): number {
  const { at, count } = reads[table.name] ?? noRows;
  const remoteRows = cluster?.remoteRows[table.id];
  // With a schedule every host has all rows, as the scheduler last shared them.
  if (remoteRows === undefined) return Infinity;
  const { first, last } = findOwnedRows(cluster, table.rows);
  return kernels.rows_oldest(count, at, remoteRows.rowClocks, first, last) - 1;
}

type Requests = {
  readonly bound: ReturnType<typeof createStalenessBound>;
  readonly requester: ReturnType<typeof createRequester>;
};

const listReadTables = ({ tables }: RunPlan) =>
  tables.filter(({ access }) => access === 'snapshot' || access === 'rows');

/** Asks for the rows that the next push lacks. */
function createFetch(
  actor: ProgramActorContext,
  { bound, requester }: Requests,
): Pick<Gate, 'request' | 'release'> {
  const { plan, control, replayLog } = actor;
  const remote = createRemoteRows(actor);
  const isMissing = (table: TablePlan, reads: Reads, required: number): boolean => {
    if (table.access !== 'rows') return !isEager(plan) && control.tableClock(table.id) < required;
    const rows = reads[table.name] ?? noRows;
    checkRows(actor, table, rows, 'reads');
    remote.pin(table, rows);
    return findOldestClock(actor, table, reads) < requiredRowClock(plan, table, required);
  };
  const listRequested = (table: TablePlan, rows: DeclaredRows, required: number): DeclaredRows => {
    if (table.access !== 'rows') return { at: 0, count: -1 };
    // Which rows are fresh depends on timing, which a recording does not have.
    return remote.selectStale(
      table,
      rows,
      replayLog ? anyAge : requiredRowClock(plan, table, required),
    );
  };
  return {
    release: remote.release,
    request(clock, reads) {
      if (plan.cluster === undefined) return;
      const decide = (): RequestDecision => {
        let tables = 0;
        for (const table of listReadTables(plan)) {
          const required = requiredClock(bound.resolve(table.policy, clock), clock);
          if (isMissing(table, reads, required)) tables |= 1 << table.id;
        }
        return { tables, staleness: bound.adapted() ?? -1 };
      };
      const { tables, staleness } = replayLog ? replayLog.decide(decide) : decide();
      const maxStaleness = staleness < 0 ? undefined : staleness;
      for (const table of listReadTables(plan)) {
        if ((tables & (1 << table.id)) === 0) continue;
        const required = requiredClock(bound.resolve(table.policy, clock, maxStaleness), clock);
        const rows = listRequested(table, reads[table.name] ?? noRows, required);
        requester.enqueueAwaited({ table: table.id, ...rows, required });
      }
      requester.offer();
    },
  };
}

function areReplicasFresh(actor: ProgramActorContext, clock: number, isBarrier: boolean): boolean {
  const { replication } = actor.plan.cluster!;
  const first = actor.control.replicaClock();
  if (replication === undefined || clock <= first) return true;
  const last = Math.max(first + 1, Atomics.load(actor.arena.i32, replication.roundEnd / 4));
  return !isBarrier && mayBegin(replication.pace, { first, last }, clock);
}

export function createGate(actor: ProgramActorContext): Gate {
  const { plan, control, program } = actor;
  const { cluster } = plan;
  const currentPolicy = () => readPolicy(plan.tables, plan.policy);
  const requester = createRequester(actor);
  const setup = createSetup(plan);
  const hostLockstep = program.hostLockstep?.(setup) ?? false;
  const isBarrier = createBarrierTest(actor, setup);
  const bound = createStalenessBound(actor, currentPolicy(), isBarrier);
  const { prefetch, hasArrived } = createPrefetcher(actor, {
    findRequired: ({ policy }, clock) => requiredClock(bound.resolve(policy, clock), clock),
    send: requester.send,
  });
  const fetchedClock = (table: TablePlan, reads: Reads) =>
    isOnDemand(plan, table) ? findOldestClock(actor, table, reads) : undefined;
  const replicaClock = () => (cluster?.replication ? control.replicaClock() : Infinity);
  const skipsShards = (clock: number) => readsOnlyReplicas(plan) && !isBarrier(clock);
  const { request, release } = createFetch(actor, { bound, requester });

  return {
    isOpen(clock) {
      // A planted bug, for the tests of the auditor.
      const gateClock = plan.canary === 'early-read' ? clock - 1 : clock;
      const isFresh = (tablePolicy: Policy, seen: number) =>
        mayRead(bound.resolve(tablePolicy, clock), gateClock, seen);
      const tightest = currentPolicy();
      if (!isFresh(tightest, control.minClock())) return false;
      if (hostLockstep && control.minClock() < clock) return false;
      if (cluster === undefined) return true;
      requester.offer();
      if (!hasArrived(clock)) return false;
      if (!areReplicasFresh(actor, gateClock, isBarrier(clock))) return false;
      if (skipsShards(clock)) return true;
      if (!isFresh(tightest, control.shardClock())) return false;
      return (
        !(isEager(plan) || control.hasRounds()) ||
        listReadTables(plan).every(({ id, policy }) => isFresh(policy, control.tableClock(id)))
      );
    },
    request(clock, reads) {
      if (!skipsShards(clock)) request(clock, reads);
    },
    release,
    isAnswered: requester.isAnswered,
    prefetch,
    fetchedClock,
    visibleClock(reads) {
      if (cluster === undefined) return control.minClock();
      if (readsOnlyReplicas(plan)) return Math.min(control.minClock(), replicaClock());
      const cached = listReadTables(plan).map(
        (table) => fetchedClock(table, reads) ?? control.tableClock(table.id),
      );
      return Math.min(control.minClock(), control.shardClock(), replicaClock(), minBy(cached));
    },
    isBarrier,
    announceBarrier(clock) {
      if (cluster && clock < cluster.clocks && isBarrier(clock)) control.setBarrierClock(clock);
    },
    recordClockTimes: bound.finished,
  };
}
