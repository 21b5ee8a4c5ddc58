// Fits the tables that a program declares to a run: adds the runtime's own, and allocates what several hosts need for them.
import { minBy } from '../../base/lists.ts';
import { assert } from '../../base/assert.ts';
import { SystemError } from '../../base/errors.ts';
import { align } from '../memory/address.ts';
import { allocateCleared, type Arena } from '../memory/arena.ts';
import type { Policy } from '../parameter-server/freshness.ts';
import { planTables } from '../parameter-server/table.ts';
import type { Snapshot } from '../program/passes.ts';
import type { AnyProgram } from '../program/program.ts';
import type { TableSpec, TablePlan } from '../parameter-server/types.ts';
import {
  findOwnedRows,
  ledgerTable,
  selectArena,
  type RemoteRowsPlan,
  type RunPlan,
  type RunRequest,
} from './plan.ts';

/**
 * The ledger, a hidden table of an audited run: row w counts the clocks of worker w that were folded in. The ledger
 * stands in for all tables that are read, so it gets the smallest of their staleness bounds. Replicated tables have
 * stamps of their own, so beside them it holds back no worker between barriers.
 */
function ledgerSpec(workers: number, specs: readonly TableSpec[], run: Policy): TableSpec {
  const read = specs.filter(({ access }) => access !== 'none');
  const bounds = read.map(({ staleness = run.staleness }) => staleness);
  const staleness = bounds.length === 0 ? run.staleness : minBy(bounds);
  return {
    name: ledgerTable,
    rows: workers,
    columns: 1,
    type: 'i32',
    staleness,
    barrierOnly: true,
  };
}

export function planRemoteRows(arena: Arena, table: TablePlan, lockStep: boolean): RemoteRowsPlan {
  if (table.access === 'replicated') return { deltas: undefined, touched: 0, rowClocks: 0 };
  const allocate = (bytes: number) => allocateCleared(arena, bytes);
  const bytes = (table.cache ? table.cache.slots + 1 : table.rows) * table.rowBytes;
  const deltas = lockStep
    ? undefined
    : { ...table, reducer: undefined, cache: undefined, at: allocate(bytes) };
  const touched = allocate(table.rows + 16);
  const rowClocks = table.access === 'rows' ? allocate(table.rows * 4) : 0;
  return { deltas, touched, rowClocks };
}

/** @throws ERR_PROGRAM for a replicated table, which the `kind` of table cannot be */
export function checkNotReplicated(tables: readonly TablePlan[], kind: string): void {
  const table = tables.find(({ isInPlace }) => isInPlace);
  if (table === undefined) return;
  const rule = `a table ${kind} cannot be replicated`;
  throw new SystemError('ERR_PROGRAM', `table "${table.name}": ${rule}\nremove its access`);
}

/** Allocates a table that is created while `plan` runs, as number `id`. */
export function planTable(
  arena: Arena,
  spec: TableSpec,
  id: number,
  { policy, lockStep, cluster, check }: RunPlan,
): { readonly table: TablePlan; readonly remoteRows: RemoteRowsPlan | undefined } {
  const [first] = planTables(selectArena(arena, check), [spec], policy, (rows) =>
    findOwnedRows(cluster, rows),
  );
  assert(first !== undefined, 'one table was planned');
  const table = { ...first, id };
  checkNotReplicated([table], 'created during a run');
  if (lockStep && table.policy.consistency !== 'bsp') {
    const rule = `table "${spec.name}": this run is bulk-synchronous, and so is a table created in it`;
    throw new SystemError('ERR_PROGRAM', `${rule}, got staleness ${table.policy.staleness}`);
  }
  return { table, remoteRows: cluster && planRemoteRows(arena, table, lockStep) };
}

/** Refuses sparse tables: hosts of a scheduled run share bytes by their offset in a table, and sparse rows may move. */
export function checkShareable(program: AnyProgram, tables: readonly TablePlan[]): void {
  const sparse = tables.find(({ layout }) => layout === 'sparse');
  if (sparse === undefined) return;
  const rule = `a program with schedule has no sparse tables on several hosts`;
  const actual = `${program.name} has "${sparse.name}"`;
  throw new SystemError('ERR_CONFIG', `${rule}, ${actual}: make it dense, or use one host`);
}

/** The runtime's tables, whose names begin with #, may have a row for each partition of the run that was saved. */
function keepSavedRows(spec: TableSpec, resume: Snapshot | undefined): TableSpec {
  const bytes = resume?.parts[spec?.name]?.length ?? resume?.filed?.[spec?.name];
  if (bytes === undefined || !spec.name.startsWith('#')) return spec;
  return { ...spec, rows: Math.max(spec.rows, Math.floor(bytes / align(4 * spec.columns, 16))) };
}

/** An explicit staleness also caps a replicated table that declares a larger one. */
function capStaleness(spec: TableSpec, cap = Infinity): TableSpec {
  const isAbove = spec?.access === 'replicated' && (spec.staleness ?? 0) > cap;
  return isAbove ? { ...spec, staleness: cap } : spec;
}

/**
 * Replicated tables and those with declared rows are the large ones. A function may keep state between its calls, so one thread calls it for all
 * rows in order.
 */
export const listUnfilled = (specs: readonly TableSpec[]): readonly number[] =>
  specs.flatMap(({ access, initial }, id) =>
    (access === 'rows' || access === 'replicated') && typeof initial === 'object' ? [id] : [],
  );

/** The tables of a run: those that the program declares, fitted to the request, and the ledger of an audit. */
export function completeSpecs(
  declared: readonly TableSpec[],
  { resume, stalenessCap, audit, policy }: RunRequest,
  { program, workers }: { readonly program: AnyProgram; readonly workers: number },
): readonly TableSpec[] {
  const specs = declared.map((spec) => capStaleness(keepSavedRows(spec, resume), stalenessCap));
  const hasLedger = audit && program.schedule === undefined;
  return hasLedger ? [...specs, ledgerSpec(workers, specs, policy)] : specs;
}
