// A thread's copies of the most used rows of replicated tables (../parameter-server/replicas/hot-rows.ts).
//
//   push begins ── copy ──▶ locate … locate ── merge what is due ──▶ locate … ── merge all ──▶ push ends
//
// Merges take place in calls of `locate`, and the previous push tells how many to expect. A push that would have too few
// calls works on the host's table directly.
import { limits } from '../../base/limits.ts';
import { countMerges, listHotClasses } from '../parameter-server/replicas/hot-rows.ts';
import type { TablePlan, TableSpec } from '../parameter-server/types.ts';
import { createSetup, type ProgramActorContext } from './context.ts';

/** The first `rows` rows of a table are at `at`. */
type Copy = Readonly<Record<'rows' | 'at', number>>;
/** Merges some rows after every `period` calls. */
type Merger = { readonly period: number; merge(): void };

const noCopy: Copy = { rows: 0, at: 0 };

function readUses({ arena }: ProgramActorContext, { uses = [], rows }: TableSpec) {
  const at = 'at' in uses ? uses.at : undefined;
  return typeof at === 'number'
    ? arena.i32.subarray(at / 4, at / 4 + rows)
    : (uses as ArrayLike<number>);
}

/** Only tables with accumulators get copies: the steps on others need not shrink. */
function planCopies(actor: ProgramActorContext) {
  const { arena, plan, program } = actor;
  const tables = plan.tables.filter(
    ({ access, accumulators }) => access === 'replicated' && accumulators > 0,
  );
  if (plan.workers === 1 || tables.length === 0) return [];
  const setup = createSetup(plan);
  const [specs, passClocks] = [program.tables(setup), program.passClocks?.(setup) ?? Infinity];
  return tables.flatMap((table) => {
    const rowsMax = Math.floor(limits.threadCopyBytes / table.rowBytes);
    const classes = listHotClasses(readUses(actor, specs[table.id]!), rowsMax, {
      ...setup,
      passClocks,
    });
    const rows = classes.at(-1)?.last ?? 0;
    if (rows === 0) return [];
    const [at, base] = [
      arena.allocate(rows * table.rowBytes),
      arena.allocate(rows * table.rowBytes),
    ];
    return [{ table, classes, passClocks, rows, at, base }];
  });
}

export function createThreadCopies(actor: ProgramActorContext) {
  const { arena, kernels } = actor;
  let planned: ReturnType<typeof planCopies> | undefined;
  const copies = new Map<TablePlan, Copy>();
  let mergers: Merger[] = [];
  let calls = 0;
  return {
    /** Begins a push. */
    open(clock: number): void {
      if (calls > 0) planned ??= planCopies(actor);
      for (const { table, classes, passClocks, rows, at, base } of planned ?? []) {
        const periods = classes.map(({ uses }) =>
          Math.floor(calls / countMerges(uses, clock, passClocks)),
        );
        if (periods.includes(0)) continue;
        arena.copy(at, table.at, rows * table.rowBytes);
        arena.copy(base, at, rows * table.rowBytes);
        copies.set(table, { rows, at });
        classes.forEach(({ last }, i) => {
          const [from, to] = [(classes[i - 1]?.last ?? 0) * table.rowBytes, last * table.rowBytes];
          const merge = () =>
            kernels.replica_reconcile(to - from, table.at + from, at + from, base + from);
          mergers.push({ period: periods[i]!, merge });
        });
      }
      calls = 0;
    },
    /** Counts a call of `locate`, and returns where the table's first rows are. */
    prepareLocate(table: TablePlan): Copy {
      for (const { period, merge } of mergers) if (calls > 0 && calls % period === 0) merge();
      calls += 1;
      return copies.get(table) ?? noCopy;
    },
    /** Ends the push: all its changes are in the host's tables. */
    close(): void {
      for (const { merge } of mergers) merge();
      mergers = [];
      copies.clear();
    },
  };
}
