// Asks other hosts for the rows that a worker's later pushes read.
//
// An exact prefetch looks half the staleness bound ahead, so that a slow link or a stalled owner holds up no push. Only
// rare rows get that old: a frequent row is refreshed by every later prefetch. The rows of all of a worker's
// partitions go into one request.
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { sumBy, upTo } from '../../base/lists.ts';
import { allocateCleared, createReusableBuffer } from '../memory/arena.ts';
import { checkRows } from '../parameter-server/read-copies.ts';
import { readPolicy } from '../parameter-server/table.ts';
import type { DeclaredRows, TablePlan } from '../parameter-server/types.ts';
import { createIdLocalizer } from '../program/distinct-ids.ts';
import { findWorkerPartitions } from './plan.ts';
import type { PushSlot } from './push-context.ts';
import type { Reads } from '../program/program.ts';
import type { ProgramActorContext } from './context.ts';
import type { RowRequestMessage } from './messages.ts';
import { anyAge, createRemoteRows, isEager, requiredRowClock } from './remote-rows.ts';

type Ports = {
  /** Clocks that a read of `table` at `clock` must see. */
  findRequired(table: TablePlan, clock: number): number;
  send(request: Omit<RowRequestMessage, 'id'>): void;
};

/** Names the rows of the push that follows a given one. */
type ListNext = (after: PushSlot) => Reads | undefined;

export type Prefetcher = {
  /** Called before each push. */
  prefetch(push: PushSlot, listNext: ListNext): void;
  /** False while exact prefetches for `clock` are under way. */
  hasArrived(clock: number): boolean;
};

function findDeclaredTable({ plan }: ProgramActorContext, name: string): TablePlan {
  const table = plan.tables.find((candidate) => candidate.name === name);
  if (table?.access === 'rows') return table;
  const rule = 'prefetch() names rows of tables with access "rows"';
  throw new SystemError('ERR_PROGRAM', `${rule}, got table "${name}"`);
}

/** Returns a function that yields, for each table, the distinct remote rows of several pushes. */
function createUnion(actor: ProgramActorContext) {
  const { arena } = actor;
  const [copies, allocate] = [createRemoteRows(actor), createReusableBuffer(arena)];
  const localizers: ReturnType<typeof createIdLocalizer>[] = [];
  const merge = (table: TablePlan, lists: readonly DeclaredRows[]): DeclaredRows => {
    const total = sumBy(lists, ({ count }) => count);
    const joined = allocate(8 * total);
    let end = joined;
    for (const { at, count } of lists) {
      arena.copy(end, at, 4 * count);
      end += 4 * count;
    }
    const localize = (localizers[table.id] ??= createIdLocalizer(actor, table.rows));
    return { at: end, count: localize(total, joined, end) };
  };
  return function* (pushes: readonly PushSlot[], listNext: ListNext) {
    copies.release();
    const byTable = new Map<TablePlan, DeclaredRows[]>();
    for (const push of pushes) {
      for (const [name, rows] of Object.entries(listNext(push) ?? {})) {
        const table = findDeclaredTable(actor, name);
        checkRows(actor, table, rows, 'prefetch');
        byTable.set(table, [
          ...(byTable.get(table) ?? []),
          copies.selectStale(table, rows, anyAge),
        ]);
      }
    }
    for (const [table, lists] of byTable)
      yield [table, lists.length === 1 ? lists[0]! : merge(table, lists)] as const;
  };
}

/** Prefetches whose lists and pins are released together. `cacheShare`: the fraction of a cache that they may pin. */
function createGroup(actor: ProgramActorContext, ports: Ports, cacheShare: number) {
  const { arena, plan } = actor;
  const remote = createRemoteRows(actor);
  const pending = allocateCleared(arena, 4) / 4;
  // An exact prefetch stands in for eager updates, so it also refreshes rows that are within the bound.
  const refreshesAll = plan.exactPrefetch && isEager(plan);
  const isIdle = () => Atomics.load(arena.i32, pending) === 0;
  let issued = 0;
  return {
    isIdle,
    request(clock: number, lists: Iterable<readonly [TablePlan, DeclaredRows]>): void {
      if (isIdle()) {
        remote.release();
        issued = 0;
      }
      for (const [table, rows] of lists) {
        if (!plan.exactPrefetch && issued++ >= limits.prefetchesMax) continue;
        const required = ports.findRequired(table, clock);
        const stale = remote.selectStale(
          table,
          rows,
          refreshesAll ? anyAge : requiredRowClock(plan, table, required),
        );
        const missing = remote.pinSome(table, stale, cacheShare);
        if (missing.count === 0) continue;
        Atomics.add(arena.i32, pending, 1);
        ports.send({ table: table.id, ...missing, required, pending });
      }
    },
  };
}

export function createPrefetcher(actor: ProgramActorContext, ports: Ports): Prefetcher {
  const { exactPrefetch, cluster, tables, policy, workers } = actor.plan;
  if (actor.program.prefetch === undefined || (exactPrefetch && cluster === undefined)) {
    return { prefetch: () => undefined, hasArrived: () => true };
  }
  const halfBound = Math.floor(readPolicy(tables, policy).staleness / 2);
  const depth = exactPrefetch ? Math.min(limits.prefetchesMax, Math.max(1, halfBound)) : 1;
  // Half of a cache is left for the rows that are needed now.
  const groups = upTo(depth).map(() => createGroup(actor, ports, 0.5 / workers / depth));
  const unite = createUnion(actor);
  const { first, last } = findWorkerPartitions(actor.plan, actor.thread);
  let requestedClock = 0;
  return {
    prefetch(push, listNext) {
      if (!exactPrefetch) return groups[0]!.request(push.clock + 1, unite([push], listNext));
      for (let clock = Math.max(requestedClock, push.clock); clock < push.clock + depth; clock++) {
        const pushes = upTo(last - first).map((i) => ({ partition: first + i, clock }));
        requestedClock = clock + 1;
        groups[requestedClock % depth]!.request(requestedClock, unite(pushes, listNext));
      }
    },
    hasArrived: (clock) => !exactPrefetch || groups[clock % depth]!.isIdle(),
  };
}
