// Asks other hosts for the rows that a worker's later pushes read.
//
// An exact prefetch looks half the staleness bound ahead, so that a slow link or a stalled owner holds up no push. Only
// rare rows get that old: a frequent row is refreshed by every later prefetch.
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { upTo } from '../../base/lists.ts';
import { allocateCleared } from '../memory/arena.ts';
import { checkRows } from '../parameter-server/read-copies.ts';
import { readPolicy } from '../parameter-server/table.ts';
import type { TablePlan } from '../parameter-server/types.ts';
import type { Reads } from '../program/program.ts';
import type { ProgramActorContext } from './context.ts';
import type { RowRequestMessage } from './messages.ts';
import { anyAge, createRemoteRows, isEager, requiredRowClock } from './remote-rows.ts';

type Ports = {
  /** Clocks that a read of `table` at `clock` must see. */
  findRequired(table: TablePlan, clock: number): number;
  send(request: Omit<RowRequestMessage, 'id'>): void;
};

export type Prefetcher = {
  /** Called before each push at `clock`. `listNext` names the rows of the push that follows a given clock. */
  prefetch(clock: number, listNext: (after: number) => Reads | undefined): void;
  /** False while exact prefetches for `clock` are under way. */
  hasArrived(clock: number): boolean;
};

function findDeclaredTable({ plan }: ProgramActorContext, name: string): TablePlan {
  const table = plan.tables.find((candidate) => candidate.name === name);
  if (table?.access === 'rows') return table;
  const rule = 'prefetch() names rows of tables with access "rows"';
  throw new SystemError('ERR_PROGRAM', `${rule}, got table "${name}"`);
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
    request(clock: number, reads: Reads = {}): void {
      if (isIdle()) {
        remote.release();
        issued = 0;
      }
      for (const [name, rows] of Object.entries(reads)) {
        const table = findDeclaredTable(actor, name);
        checkRows(actor, table, rows, 'prefetch');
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
  let firstClock: number | undefined;
  return {
    prefetch(clock, listNext) {
      firstClock ??= clock;
      for (
        let target = clock + (clock === firstClock ? 1 : depth);
        target <= clock + depth;
        target++
      ) {
        groups[target % depth]!.request(target, listNext(target - 1));
      }
    },
    hasArrived: (clock) => !exactPrefetch || groups[clock % depth]!.isIdle(),
  };
}
