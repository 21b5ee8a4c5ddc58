// The rows of other hosts that a worker reads or prefetches: lists them, and keeps them pinned in the host's row caches.
import { createReusableBuffer, type BufferAllocator } from '../memory/arena.ts';
import { directoryPosition, type RowCache } from '../parameter-server/row-cache.ts';
import type { DeclaredRows, TablePlan } from '../parameter-server/types.ts';
import { createCacheLookup, type ActorContext } from './context.ts';
import { findOwnedRows, type RunPlan } from './plan.ts';

/**
 * True if values are sent when clocks advance, rather than on request. In lock-step that is always so: every clock
 * ends when all hosts have all values.
 */
export function isEager({ policy, lockStep }: RunPlan): boolean {
  return lockStep || policy.consistency !== 'ssp';
}

/** True if a host gets a row of `table` only when it asks for that row. */
export const isOnDemand = (plan: RunPlan, { access }: TablePlan): boolean =>
  access === 'rows' && (plan.exactPrefetch || !isEager(plan));

/** Number of clocks whose updates a cached row must have. 0 if owners send eagerly: a cached row then stays fresh. */
export const requiredRowClock = (plan: RunPlan, table: TablePlan, required: number) =>
  isOnDemand(plan, table) ? Math.max(0, required) : 0;

/** As the `required` clock, selects rows of any age. */
export const anyAge = 0x7fff_ffff;

/** Lists and pins last until `release`. */
export function createRemoteRows(actor: ActorContext) {
  const { arena, kernels, lock, plan } = actor;
  const caches = createCacheLookup(actor);
  const buffers: BufferAllocator[] = [];
  let used = 0;
  const allocate = (count: number) =>
    (buffers[used++] ??= createReusableBuffer(arena))(4 * count + 4);
  const pinned: { readonly cache: RowCache; readonly slots: DeclaredRows }[] = [];
  const withDirectory = <T>(section: () => T): T =>
    lock.sweep('write', (advance) => {
      advance(directoryPosition);
      return section();
    });
  /** The rows of other hosts that have not arrived, or have the updates of fewer than `required` clocks. */
  const selectStale = (
    { id, rows }: TablePlan,
    { at, count }: DeclaredRows,
    required: number,
  ): DeclaredRows => {
    const { first, last } = findOwnedRows(plan.cluster, rows);
    const clocks = plan.cluster?.remoteRows[id]?.rowClocks;
    const out = allocate(count);
    // With a schedule every host has all rows, as the scheduler last shared them.
    if (clocks === undefined) return { at: out, count: 0 };
    return { at: out, count: kernels.rows_stale(count, first, last, required, at, clocks, out) };
  };
  return {
    selectStale,
    /** Pins those of the rows that other hosts own. @throws ERR_LIMIT if the cache cannot hold them */
    pin(table: TablePlan, rows: DeclaredRows): void {
      const cache = caches()[table.id]?.cache;
      if (!cache?.evicts) return;
      const remote = selectStale(table, rows, anyAge);
      withDirectory(() => cache.claim(remote, remote.at));
      pinned.push({ cache, slots: remote });
    },
    /** Pins and returns the first of these remote rows, until a `share` of the cache is pinned. */
    pinSome(table: TablePlan, { at, count }: DeclaredRows, share: number): DeclaredRows {
      const cache = caches()[table.id]?.cache;
      if (!cache?.evicts) return { at, count };
      const held = pinned.reduce(
        (sum, pin) => sum + (pin.cache === cache ? pin.slots.count : 0),
        0,
      );
      const quota = Math.floor(table.cache!.slots * share) - held;
      const slots = allocate(count);
      const claimed = withDirectory(() =>
        cache.tryClaim({ at, count: Math.min(count, quota) }, slots),
      );
      pinned.push({ cache, slots: { at: slots, count: claimed } });
      return { at, count: claimed };
    },
    release(): void {
      used = 0;
      if (pinned.length === 0) return;
      withDirectory(() => pinned.splice(0).forEach(({ cache, slots }) => cache.unpin(slots)));
    },
  };
}
