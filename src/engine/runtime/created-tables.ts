// Tables that a program creates while it runs. Their plans are in a directory in shared memory. Every thread of the
// host copies new plans into its own copy of the run's plan: a worker when a clock begins, the mailbox at once. The
// mailbox also tells the other hosts (src/engine/mailbox). All workers create the same tables in the same order, so a table
// has the same number everywhere.
//
//   directory   { count, 0, 0, 0 } and then, entryBytes each, { clock, workers, workers, bytes }
//               and the entry as JSON; `workers`: one bit for each worker that has called createTable
import { assert } from '../../base/assert.ts';
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type { ActorContext } from './context.ts';
import type { RemoteRowsPlan, RunPlan } from './plan.ts';
import { planTable } from './plan-tables.ts';
import type { TableSpec, TablePlan } from '../parameter-server/types.ts';

const entryBytes = limits.createdTableBytes;

export type CreatedTable = { readonly spec: TableSpec; readonly clock: number };
type Entry = CreatedTable & {
  readonly table: TablePlan;
  readonly remoteRows: RemoteRowsPlan | undefined;
};

const canonicalJson = (spec: TableSpec) =>
  JSON.stringify(Object.entries(spec).sort(([a], [b]) => (a < b ? -1 : 1)));

type DirectoryContext = { readonly arena: ActorContext['arena']; readonly plan: RunPlan };

function readEntry({ arena, plan }: DirectoryContext, index: number): Entry {
  const at = plan.created + 16 + index * entryBytes;
  const bytes = arena.u8.slice(at + 16, at + 16 + (arena.i32[at / 4 + 3] ?? 0));
  return JSON.parse(new TextDecoder().decode(bytes)) as Entry;
}

/** Adds tables that were created before `clock` to the plan of this thread; returns them. */
export function adoptTables(context: DirectoryContext, clock: number): readonly CreatedTable[] {
  const { arena, plan } = context;
  const count = Atomics.load(arena.i32, plan.created / 4);
  const adopted: CreatedTable[] = [];
  for (let index = plan.tables.length - plan.planned; index < count; index++) {
    const { table, remoteRows, ...created } = readEntry(context, index);
    if (created.clock >= clock) break;
    // `plan` is this thread's own copy: no other thread sees the list grow.
    (plan.tables as TablePlan[]).push(table);
    if (remoteRows) (plan.cluster?.remoteRows as RemoteRowsPlan[] | undefined)?.push(remoteRows);
    adopted.push(created);
  }
  return adopted;
}

/** The clock in which the first table was created; Infinity if this host knows of none. */
export function findFirstCreatedClock({ arena, plan }: DirectoryContext): number {
  const head = plan.created / 4;
  return Atomics.load(arena.i32, head) > 0 ? arena.i32[head + 4]! : Infinity;
}

function misuseError(name: string, actual: string): SystemError {
  const rule = 'every worker calls createTable with the same table at the same clock';
  return new SystemError('ERR_PROGRAM', `table "${name}": ${rule}, ${actual}`);
}

/** The directory as workers and the mailbox write it: its entries, and which workers have created each table. */
function openEntries(context: DirectoryContext) {
  const { i32, u8 } = context.arena;
  const head = context.plan.created / 4;
  const entryWord = (index: number) => head + 4 + (index * entryBytes) / 4;
  const count = () => Atomics.load(i32, head);
  return {
    count,
    find(name: string): number {
      for (let i = 0; i < count(); i++) if (readEntry(context, i).spec.name === name) return i;
      return -1;
    },
    readClock: (index: number) => i32[entryWord(index)] ?? 0,
    hasCalled: (index: number, worker: number) =>
      ((i32[entryWord(index) + 1 + (worker >>> 5)] ?? 0) & (1 << (worker & 31))) !== 0,
    markCalled(index: number, worker: number): void {
      i32[entryWord(index) + 1 + (worker >>> 5)]! |= 1 << (worker & 31);
    },
    /** Appends an entry; the caller must hold the lock. @throws ERR_LIMIT if it is too long */
    add(entry: Entry): void {
      const index = count();
      const json = new TextEncoder().encode(JSON.stringify(entry));
      const words = entryWord(index);
      if (json.length > entryBytes - 16) {
        const rule = `a created table is described in ${entryBytes - 16} bytes`;
        throw new SystemError('ERR_LIMIT', `${rule}, "${entry.spec.name}" takes ${json.length}`);
      }
      i32.set([entry.clock, 0, 0, json.length], words);
      u8.set(json, words * 4 + 16);
      Atomics.store(i32, head, index + 1);
    },
  };
}

/** @throws ERR_PROGRAM if the entry at `index` has another clock or spec */
function checkSameTable(
  context: DirectoryContext,
  index: number,
  { spec, clock }: CreatedTable,
): void {
  const existing = readEntry(context, index);
  if (existing.clock !== clock) {
    throw misuseError(spec.name, `it was created at clock ${existing.clock} and again at ${clock}`);
  }
  const [text, other] = [canonicalJson(spec), canonicalJson(existing.spec)];
  if (text !== other) throw misuseError(spec.name, `got ${text} and ${other}`);
}

export type TableDirectory = ReturnType<typeof openTableDirectory>;

export function openTableDirectory(actor: ActorContext) {
  const { arena, plan, control, lock, thread } = actor;
  const directory = openEntries(actor);

  /** Needs the lock. @throws ERR_PROGRAM if a worker of this host has finished `clock` without the table */
  const append = (spec: TableSpec, clock: number): number => {
    const index = directory.count();
    const tableId = plan.planned + index;
    if (tableId >= limits.tablesMax) {
      const rule = `a run has at most ${limits.tablesMax} tables`;
      throw new SystemError('ERR_LIMIT', `${rule}, "${spec.name}" is one more`);
    }
    directory.add({ spec, clock, ...planTable(arena, spec, tableId, plan) });
    // Check only after writing the entry, to avoid a race. A worker that ends this clock meanwhile either sees the
    // entry in `check`, or is caught by this loop.
    for (let worker = 0; worker < plan.workers; worker++) {
      if (control.clock(worker) <= clock) continue;
      throw misuseError(spec.name, `worker ${worker} finished clock ${clock} without calling it`);
    }
    control.wake();
    return index;
  };

  return {
    /** ctx.createTable of this worker. */
    create(spec: TableSpec, clock: number): void {
      if (plan.scheduled) {
        const rule = 'createTable requires a data-parallel program';
        throw new SystemError('ERR_PROGRAM', `${rule}: declare "${spec.name}" in tables()`);
      }
      if (plan.tables.slice(0, plan.planned).some(({ name }) => name === spec.name)) {
        throw new SystemError('ERR_PROGRAM', `tables() declares "${spec.name}" already`);
      }
      lock.write(() => {
        const existing = directory.find(spec.name);
        const index = existing >= 0 ? existing : append(spec, clock);
        checkSameTable(actor, index, { spec, clock });
        directory.markCalled(index, thread);
      });
    },
    /** Registers a table that another host has created, the index-th of the run. */
    register(index: number, created: CreatedTable): void {
      lock.write(() => {
        assert(index <= directory.count(), 'tables are told in their order');
        if (index === directory.count()) append(created.spec, created.clock);
        checkSameTable(actor, index, created);
      });
    },
    /**
     * Checks that this worker created the same tables as others in its clock. Called once the clock is finished, so
     * that later entries of this clock are checked too. @throws ERR_PROGRAM if not
     */
    check(clock: number): void {
      for (let index = directory.count() - 1; index >= 0; index--) {
        if (directory.readClock(index) < clock) break;
        if (directory.readClock(index) > clock || directory.hasCalled(index, thread)) continue;
        const { spec } = readEntry(actor, index);
        throw misuseError(spec.name, `worker ${thread} finished clock ${clock} without calling it`);
      }
    },
  };
}
