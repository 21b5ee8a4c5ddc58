// The gate in front of a push: waits until the rows that the push will read are as fresh as its bound promises. With
// other hosts, three things must be fresh: the clocks of this host's workers, this host's own rows, and its cached
// rows of other hosts. A row is requested through the mailbox if it is not cached, or if it is too old and its
// owner does not send updates eagerly.
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { ringAt } from '../memory/layout.ts';
import { sender, type Wanted } from './messages.ts';
import { openRingWriter } from '../memory/ring.ts';
import { AdaptiveStaleness, type ClockTimes } from './adaptive.ts';
import { mayRead, policyAt, requiredClock, type Policy } from '../parameter-server/freshness.ts';
import type { Asked } from './record/worker-tape.ts';
import type { RowCache } from '../parameter-server/row-cache.ts';
import { checkRows, openPool, type Rows } from '../parameter-server/snapshot.ts';
import { readPolicy } from '../parameter-server/table.ts';
import type { TablePlan } from '../parameter-server/types.ts';
import { cachesOf, setupOf, type Stage } from './context.ts';
import { firstClock } from './keeping/between-passes.ts';
import { ownRows, type ClusterPlan, type RunPlan } from './plan.ts';
import type { Reads } from '../program/program.ts';

export type Gate = {
  /** True if a push of `clock` may read the rows that this host has. */
  isOpen(clock: number): boolean;
  /** Asks other hosts for missing declared rows; `isAnswered` returns true when all have arrived. */
  ask(clock: number, reads: Reads): void;
  isAnswered(): boolean;
  /** Asks for rows that pushes from `clock` on will read, without waiting. */
  prefetch(clock: number, reads: Reads): void;
  /** How many of the slowest writer's clocks a push would see if it read these rows without waiting. */
  seen(reads: Reads): number;
  /** True if the pushes of `clock` see all clocks before it. */
  isBarrier(clock: number): boolean;
  /** Lets fetched rows leave the cache, once the push has its copy of them. */
  release(): void;
  /** Reports the times of a clock, for an adaptive bound. */
  finished(clock: number, times: ClockTimes): void;
};

/**
 * True if values are sent when clocks advance, rather than on request. In lock-step that is always so: every clock
 * ends when all hosts have all values.
 */
export function isEager({ policy, lockStep }: RunPlan): boolean {
  return lockStep || policy.consistency !== 'ssp';
}

type Caches = ReturnType<typeof cachesOf>;

/** Pins the cached rows that a push reads, until the push has copied them. */
function openPins({ arena, lock }: Stage, caches: Caches) {
  const pinned: { cache: RowCache; rows: Int32Array }[] = [];
  return {
    pin(table: number, { at, count }: Rows): void {
      const cache = caches()[table]?.cache;
      if (cache === undefined) return;
      const rows = arena.i32.slice(at / 4, at / 4 + count);
      lock.write(() => {
        for (const row of rows) {
          if (cache.isOwn(row)) continue;
          cache.claim(row);
          cache.pin(row);
        }
      });
      pinned.push({ cache, rows });
    },
    release(): void {
      for (const { cache, rows } of pinned.splice(0)) {
        for (const row of rows) if (!cache.isOwn(row)) cache.unpin(row);
      }
    },
  };
}

const none: Rows = { at: 0, count: 0 };

type Missing = Rows & { readonly prefetch: number };

/**
 * Picks remote rows that have the updates of fewer than `needed` clocks. The list of rows stays allocated until
 * they have arrived. Returns undefined if no row is picked, or all prefetches are in use.
 */
function openPicker(stage: Stage, cluster: ClusterPlan, caches: Caches) {
  const { arena, control, thread, lock } = stage;
  const pools = Array.from({ length: limits.prefetchesMax }, () => openPool(arena));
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
    pinned.forEach((held, slot) => {
      if (held === undefined || (busy & (1 << slot)) !== 0) return;
      for (const row of held.rows) held.cache.unpin(row);
      pinned[slot] = undefined;
    });
  };
  return (table: TablePlan, { at, count }: Rows, needed: number): Missing | undefined => {
    const replica = cluster.replicas[table.id];
    if (replica === undefined) return undefined;
    const own = ownRows(cluster, table.rows);
    const clocks = replica.rowClocks / 4;
    const missing = arena.i32
      .subarray(at / 4, at / 4 + count)
      .filter((row) => row < own.first || row >= own.last)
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
function openAsking({ arena, control, thread }: Stage) {
  const ring = ringAt(arena.layout, thread, 'reports');
  const wants = sender<Wanted>(openRingWriter(arena, ring));
  const waiting: Wanted[] = [];
  let asked = 0;
  /** Number of requests that a push waits for. */
  let awaited = 0;
  /** Offers the queued requests to the mailbox. If its ring is full, the rest stay queued. */
  const offer = () => {
    let offered = 0;
    for (let next = waiting[0]; next !== undefined && wants.offer(next); next = waiting[0]) {
      waiting.shift();
      offered += 1;
    }
    if (offered > 0) control.wake();
  };
  const ask = (want: Omit<Wanted, 'id'>) => {
    asked += 1;
    waiting.push({ id: asked, ...want });
  };
  return {
    offer,
    /** Requests rows for a later push, without waiting for them. */
    ask,
    /** Requests rows that the next push waits for. */
    need(want: Omit<Wanted, 'id'>): void {
      awaited += 1;
      ask(want);
    },
    isAnswered(): boolean {
      if (waiting.length > 0) offer();
      return control.granted(thread) >= awaited;
    },
  };
}

/** Tells whether a clock is a barrier: the program's `barrier` says so, or it is the first clock after resuming. */
function openBarriers(stage: Stage, setup: ReturnType<typeof setupOf>) {
  const { program, plan } = stage;
  const first = plan.resume === undefined ? -1 : firstClock(stage);
  let last = { clock: -1, is: false };
  return (clock: number): boolean => {
    if (last.clock !== clock) last = { clock, is: program.barrier?.(clock, setup) ?? false };
    return last.is || clock === first;
  };
}

/** Number of clocks whose updates a cached row must have. 0 if owners send eagerly: a cached row then stays fresh. */
const neededOf = (plan: RunPlan, required: number) => (isEager(plan) ? 0 : Math.max(0, required));

/** The bound of a push: its table's bound, or a tighter one with adaptive staleness or at a barrier. */
function openBound({ events, tape }: Stage, policy: Policy, isBarrier: Gate['isBarrier']) {
  const adaptive =
    policy.consistency === 'auto' ? new AdaptiveStaleness(policy.staleness) : undefined;
  return {
    /** The adapted staleness; undefined if the policy is not `auto`. */
    adapted: () => adaptive?.staleness,
    of(own: Policy, clock: number, most = adaptive?.staleness): Policy {
      const adapted =
        most === undefined ? own : { ...own, staleness: Math.min(own.staleness, most) };
      return policyAt(adapted, isBarrier(clock));
    },
    finished(clock: number, times: ClockTimes): void {
      // A replay takes the adapted staleness from the tape.
      if (tape?.plays) return;
      const change = adaptive?.step(clock, times);
      if (change === undefined) return;
      const { from, to, waited } = change;
      const why = `waited ${Math.round(waited * 100)} % of its time`;
      const line = `staleness ${from} → ${to} at clock ${clock}, ${why}`;
      events.offer({ kind: 'log', line });
    },
  };
}

/** Checks the freshness of the remote rows that a push reads. */
function openAges({ arena, control, kernels, plan }: Stage, pins: ReturnType<typeof openPins>) {
  const eager = isEager(plan);
  /** Number of clocks whose updates have reached the stalest remote row that the push reads. */
  const oldestOf = (
    { replicas, ...place }: ClusterPlan,
    { id, name, rows }: TablePlan,
    reads: Reads,
  ) => {
    const { at, count } = reads[name] ?? none;
    const replica = replicas[id];
    // With a schedule every host has all rows, as the scheduler last shared them.
    if (replica === undefined) return Infinity;
    const own = ownRows({ replicas, ...place }, rows);
    return kernels.rows_oldest(count, at, replica.rowClocks, own.first, own.last) - 1;
  };
  /** True if rows that a push reads of `table` must be fetched from other hosts. */
  const isMissing = (
    cluster: ClusterPlan,
    table: TablePlan,
    reads: Reads,
    required: number,
  ): boolean => {
    if (table.access !== 'rows') return !eager && control.tableClock(table.id) < required;
    const rows = reads[table.name] ?? none;
    checkRows(arena, table, rows, 'reads');
    pins.pin(table.id, rows);
    // With eager pushes, a row only has to arrive once.
    return oldestOf(cluster, table, reads) < neededOf(plan, required);
  };
  return { oldestOf, isMissing };
}

/** Asks for the rows that later pushes read, without waiting for them. */
function openPrefetch(
  stage: Stage,
  {
    bound,
    asking,
    caches,
  }: {
    readonly bound: ReturnType<typeof openBound>;
    readonly asking: ReturnType<typeof openAsking>;
    readonly caches: Caches;
  },
): Gate['prefetch'] {
  const { arena, plan } = stage;
  const pick = plan.cluster && openPicker(stage, plan.cluster, caches);
  return (clock, reads) => {
    for (const [name, rows] of Object.entries(reads)) {
      const table = plan.tables.find((candidate) => candidate.name === name);
      if (table?.access !== 'rows') {
        const rule = 'prefetch() names rows of tables with access "rows"';
        throw new SystemError('ERR_PROGRAM', `${rule}, got table "${name}"`);
      }
      checkRows(arena, table, rows, 'prefetch');
      const required = requiredClock(bound.of(table.policy, clock), clock);
      const missing = pick?.(table, rows, neededOf(plan, required));
      if (missing === undefined) continue;
      asking.ask({ table: table.id, ...missing, required });
    }
    asking.offer();
  };
}

export function openGate(stage: Stage): Gate {
  const { plan, control, program, tape } = stage;
  const { cluster } = plan;
  const policyNow = () => readPolicy(plan.tables, plan.policy);
  const eager = isEager(plan);
  const isRead = ({ access }: TablePlan) => access !== 'none' && access !== 'owned';
  const read = () => plan.tables.filter(isRead);
  const asking = openAsking(stage);
  const caches = cachesOf(stage);
  const setup = setupOf(plan);
  const inStep = program.inStep?.(setup) ?? false;
  const isBarrier = openBarriers(stage, setup);
  const bound = openBound(stage, policyNow(), isBarrier);
  const pins = openPins(stage, caches);
  const { oldestOf, isMissing } = openAges(stage, pins);

  return {
    isOpen(clock) {
      // A planted bug, for the tests of the auditor.
      const gateClock = plan.canary === 'early-read' ? clock - 1 : clock;
      const may = (own: Policy, seen: number) => mayRead(bound.of(own, clock), gateClock, seen);
      const tightest = policyNow();
      if (!may(tightest, control.minClock())) return false;
      if (inStep && control.minClock() < clock) return false;
      if (cluster === undefined) return true;
      if (!may(tightest, control.shardClock())) return false;
      return !eager || read().every(({ id, policy: own }) => may(own, control.tableClock(id)));
    },
    ask(clock, reads) {
      if (cluster === undefined) return;
      const find = (): Asked => {
        let tables = 0;
        for (const table of read()) {
          const required = requiredClock(bound.of(table.policy, clock), clock);
          if (isMissing(cluster, table, reads, required)) tables |= 1 << table.id;
        }
        return { tables, staleness: bound.adapted() ?? -1 };
      };
      const { tables, staleness } = tape ? tape.ask(find) : find();
      const most = staleness < 0 ? undefined : staleness;
      for (const { id, name, policy: own, access } of read()) {
        if ((tables & (1 << id)) === 0) continue;
        const rows = access === 'rows' ? (reads[name] ?? none) : { at: 0, count: -1 };
        const required = requiredClock(bound.of(own, clock, most), clock);
        asking.need({ table: id, ...rows, required });
      }
      asking.offer();
    },
    isAnswered: asking.isAnswered,
    prefetch: openPrefetch(stage, { bound, asking, caches }),
    seen(reads) {
      const local = control.minClock();
      if (cluster === undefined) return local;
      const cached = read().map((table) => {
        // Rows fetched on request each have their own age. Rows sent eagerly share the clock of their table.
        const asked = !eager && table.access === 'rows';
        return asked ? oldestOf(cluster, table, reads) : control.tableClock(table.id);
      });
      return Math.min(local, control.shardClock(), ...cached);
    },
    isBarrier,
    release: () => pins.release(),
    finished: bound.finished,
  };
}
