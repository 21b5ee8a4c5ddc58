// The gate in front of a push: waits until the rows that the push will read are as fresh as its bound promises. With
// other hosts, three things must be fresh: the clocks of this host's workers, this host's own rows, and its cached
// rows of other hosts. A row is requested through the mailbox if it is not cached, or if it is too old and its
// owner does not send updates eagerly.
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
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
import type { RowCache } from '../parameter-server/row-cache.ts';
import {
  checkRows,
  createReusableBuffer,
  type DeclaredRows,
} from '../parameter-server/read-copies.ts';
import { readPolicy } from '../parameter-server/table.ts';
import type { TablePlan } from '../parameter-server/types.ts';
import { createCacheLookup, createSetup, type ProgramActorContext } from './context.ts';
import { firstClock } from './checkpoint/between-passes.ts';
import { findOwnedRows, type ClusterPlan, type RunPlan } from './plan.ts';
import type { Reads } from '../program/program.ts';

export type Gate = {
  /** True if a push of `clock` may read the rows that this host has. */
  isOpen(clock: number): boolean;
  /** Asks other hosts for missing declared rows; `isAnswered` returns true when all have arrived. */
  request(clock: number, reads: Reads): void;
  isAnswered(): boolean;
  /** Asks for rows that pushes from `clock` on will read, without waiting. */
  prefetch(clock: number, reads: Reads): void;
  /** How many of the slowest writer's clocks a push would see if it read these rows without waiting. */
  visibleClock(reads: Reads): number;
  /** True if the pushes of `clock` see all clocks before it. */
  isBarrier(clock: number): boolean;
  /** Lets fetched rows leave the cache, once the push has its copy of them. */
  release(): void;
  /** Reports the times of a clock, for an adaptive bound. */
  recordClockTimes(clock: number, times: ClockTimes): void;
};

/**
 * True if values are sent when clocks advance, rather than on request. In lock-step that is always so: every clock
 * ends when all hosts have all values.
 */
export function isEager({ policy, lockStep }: RunPlan): boolean {
  return lockStep || policy.consistency !== 'ssp';
}

type Caches = ReturnType<typeof createCacheLookup>;

/** Pins the cached rows that a push reads, until the push has copied them. */
function createPins({ arena, lock }: ProgramActorContext, caches: Caches) {
  const pinned: { cache: RowCache; rows: Int32Array }[] = [];
  return {
    pin(table: number, { at, count }: DeclaredRows): void {
      const cache = caches()[table]?.cache;
      if (cache === undefined) return;
      const rows = arena.i32.slice(at / 4, at / 4 + count);
      lock.write(() => {
        for (const row of rows) {
          if (cache.isOwned(row)) continue;
          cache.claim(row);
          cache.pin(row);
        }
      });
      pinned.push({ cache, rows });
    },
    release(): void {
      for (const { cache, rows } of pinned.splice(0)) {
        for (const row of rows) if (!cache.isOwned(row)) cache.unpin(row);
      }
    },
  };
}

const noRows: DeclaredRows = { at: 0, count: 0 };

type PrefetchRows = DeclaredRows & { readonly prefetch: number };

/**
 * Picks remote rows that have the updates of fewer than `needed` clocks. The list of rows stays allocated until
 * they have arrived. Returns undefined if no row is picked, or all prefetches are in use.
 */
function createPrefetchPicker(actor: ProgramActorContext, cluster: ClusterPlan, caches: Caches) {
  const { arena, control, thread, lock } = actor;
  const pools = Array.from({ length: limits.prefetchesMax }, () => createReusableBuffer(arena));
  const pinned = pools.map((): { cache: RowCache; rows: Int32Array } | undefined => undefined);
  /** Pins rows in the cache until they have arrived; leaves out rows for which the cache has no free slot. */
  const pin = (cache: RowCache, rows: Int32Array) =>
    lock.write(() =>
      rows.filter((row) => {
        if (cache.tryClaim(row) === undefined) return false;
        cache.pin(row);
        return true;
      }),
    );
  const release = (busy: number) => {
    pinned.forEach((entry, slot) => {
      if (entry === undefined || (busy & (1 << slot)) !== 0) return;
      for (const row of entry.rows) entry.cache.unpin(row);
      pinned[slot] = undefined;
    });
  };
  return (
    table: TablePlan,
    { at, count }: DeclaredRows,
    needed: number,
  ): PrefetchRows | undefined => {
    const replica = cluster.replicas[table.id];
    if (replica === undefined) return undefined;
    const owned = findOwnedRows(cluster, table.rows);
    const clocks = replica.rowClocks / 4;
    const missing = arena.i32
      .subarray(at / 4, at / 4 + count)
      .filter((row) => row < owned.first || row >= owned.last)
      .filter((row) => (arena.i32[clocks + row] ?? 0) <= needed);
    const busy = control.prefetching(thread);
    release(busy);
    const free = pools.findIndex((_, slot) => (busy & (1 << slot)) === 0);
    const pool = pools[free];
    if (missing.length === 0 || pool === undefined) return undefined;
    const cache = caches()[table.id]?.cache;
    const rows = cache ? pin(cache, missing) : missing;
    if (rows.length === 0) return undefined;
    if (cache) pinned[free] = { cache, rows };
    const list = pool(rows.byteLength);
    arena.i32.set(rows, list / 4);
    control.beginPrefetch(thread, free);
    return { at: list, count: rows.length, prefetch: free };
  };
}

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
    if (offered > 0) control.wake();
  };
  const enqueue = (request: Omit<RowRequestMessage, 'id'>) => {
    lastId += 1;
    waiting.push({ id: lastId, ...request });
  };
  return {
    offer,
    /** Requests rows for a later push, without waiting for them. */
    enqueue,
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

/** Number of clocks whose updates a cached row must have. 0 if owners send eagerly: a cached row then stays fresh. */
const requiredRowClock = (plan: RunPlan, required: number) =>
  isEager(plan) ? 0 : Math.max(0, required);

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

/** Checks the freshness of the remote rows that a push reads. */
function createAgeChecks(
  { arena, control, kernels, plan }: ProgramActorContext,
  pins: ReturnType<typeof createPins>,
) {
  const eager = isEager(plan);
  /** Number of clocks whose updates have reached the stalest remote row that the push reads. */
  const findOldestClock = (
    { replicas, ...topology }: ClusterPlan,
    { id, name, rows }: TablePlan,
    reads: Reads,
  ) => {
    const { at, count } = reads[name] ?? noRows;
    const replica = replicas[id];
    // With a schedule every host has all rows, as the scheduler last shared them.
    if (replica === undefined) return Infinity;
    const owned = findOwnedRows({ replicas, ...topology }, rows);
    return kernels.rows_oldest(count, at, replica.rowClocks, owned.first, owned.last) - 1;
  };
  /** True if rows that a push reads of `table` must be fetched from other hosts. */
  const isMissing = (
    cluster: ClusterPlan,
    table: TablePlan,
    reads: Reads,
    required: number,
  ): boolean => {
    if (table.access !== 'rows') return !eager && control.tableClock(table.id) < required;
    const rows = reads[table.name] ?? noRows;
    checkRows(arena, table, rows, 'reads');
    pins.pin(table.id, rows);
    // With eager pushes, a row only has to arrive once.
    return findOldestClock(cluster, table, reads) < requiredRowClock(plan, required);
  };
  return { findOldestClock, isMissing };
}

/** Asks for the rows that later pushes read, without waiting for them. */
function createPrefetch(
  actor: ProgramActorContext,
  {
    bound,
    requester,
    caches,
  }: {
    readonly bound: ReturnType<typeof createStalenessBound>;
    readonly requester: ReturnType<typeof createRequester>;
    readonly caches: Caches;
  },
): Gate['prefetch'] {
  const { arena, plan } = actor;
  const pick = plan.cluster && createPrefetchPicker(actor, plan.cluster, caches);
  return (clock, reads) => {
    for (const [name, rows] of Object.entries(reads)) {
      const table = plan.tables.find((candidate) => candidate.name === name);
      if (table?.access !== 'rows') {
        const rule = 'prefetch() names rows of tables with access "rows"';
        throw new SystemError('ERR_PROGRAM', `${rule}, got table "${name}"`);
      }
      checkRows(arena, table, rows, 'prefetch');
      const required = requiredClock(bound.resolve(table.policy, clock), clock);
      const missing = pick?.(table, rows, requiredRowClock(plan, required));
      if (missing === undefined) continue;
      requester.enqueue({ table: table.id, ...missing, required });
    }
    requester.offer();
  };
}

/** Tells how many of the slowest writer's clocks a push would see without waiting. */
function createVisibleClockReader(
  { plan, control }: ProgramActorContext,
  listReadTables: () => readonly TablePlan[],
  findOldestClock: ReturnType<typeof createAgeChecks>['findOldestClock'],
): Gate['visibleClock'] {
  const { cluster } = plan;
  const eager = isEager(plan);
  return (reads) => {
    const local = control.minClock();
    if (cluster === undefined) return local;
    const cached = listReadTables().map((table) => {
      // Rows fetched on request each have their own age. Rows sent eagerly share the clock of their table.
      const isOnDemand = !eager && table.access === 'rows';
      return isOnDemand ? findOldestClock(cluster, table, reads) : control.tableClock(table.id);
    });
    return Math.min(local, control.shardClock(), ...cached);
  };
}

export function createGate(actor: ProgramActorContext): Gate {
  const { plan, control, program, replayLog } = actor;
  const { cluster } = plan;
  const currentPolicy = () => readPolicy(plan.tables, plan.policy);
  const eager = isEager(plan);
  const isRead = ({ access }: TablePlan) => access !== 'none' && access !== 'owned';
  const listReadTables = () => plan.tables.filter(isRead);
  const requester = createRequester(actor);
  const caches = createCacheLookup(actor);
  const setup = createSetup(plan);
  const inStep = program.inStep?.(setup) ?? false;
  const isBarrier = createBarrierTest(actor, setup);
  const bound = createStalenessBound(actor, currentPolicy(), isBarrier);
  const pins = createPins(actor, caches);
  const { findOldestClock, isMissing } = createAgeChecks(actor, pins);

  return {
    isOpen(clock) {
      // A planted bug, for the tests of the auditor.
      const gateClock = plan.canary === 'early-read' ? clock - 1 : clock;
      const isFresh = (tablePolicy: Policy, seen: number) =>
        mayRead(bound.resolve(tablePolicy, clock), gateClock, seen);
      const tightest = currentPolicy();
      if (!isFresh(tightest, control.minClock())) return false;
      if (inStep && control.minClock() < clock) return false;
      if (cluster === undefined) return true;
      if (!isFresh(tightest, control.shardClock())) return false;
      return (
        !eager ||
        listReadTables().every(({ id, policy: tablePolicy }) =>
          isFresh(tablePolicy, control.tableClock(id)),
        )
      );
    },
    request(clock, reads) {
      if (cluster === undefined) return;
      const decide = (): RequestDecision => {
        let tables = 0;
        for (const table of listReadTables()) {
          const required = requiredClock(bound.resolve(table.policy, clock), clock);
          if (isMissing(cluster, table, reads, required)) tables |= 1 << table.id;
        }
        return { tables, staleness: bound.adapted() ?? -1 };
      };
      const { tables, staleness } = replayLog ? replayLog.decide(decide) : decide();
      const maxStaleness = staleness < 0 ? undefined : staleness;
      for (const { id, name, policy: tablePolicy, access } of listReadTables()) {
        if ((tables & (1 << id)) === 0) continue;
        const rows = access === 'rows' ? (reads[name] ?? noRows) : { at: 0, count: -1 };
        const required = requiredClock(bound.resolve(tablePolicy, clock, maxStaleness), clock);
        requester.enqueueAwaited({ table: id, ...rows, required });
      }
      requester.offer();
    },
    isAnswered: requester.isAnswered,
    prefetch: createPrefetch(actor, { bound, requester, caches }),
    visibleClock: createVisibleClockReader(actor, listReadTables, findOldestClock),
    isBarrier,
    release: () => pins.release(),
    recordClockTimes: bound.finished,
  };
}
