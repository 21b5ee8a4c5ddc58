// Gives a push the addresses of rows that it changes in place: the host's own copy of a replicated table, or else private
// copies. In an audited run it checks every located row of a replicated table against that row's staleness bound.
import { SystemError } from '../../base/errors.ts';
import type { DeltaLog } from '../parameter-server/delta-log.ts';
import { createRowEditor, type ReadRows, type RowEditor } from '../parameter-server/row-edits.ts';
import type { DeclaredRows, TablePlan } from '../parameter-server/types.ts';
import { formatViolation } from './auditor.ts';
import type { ProgramActorContext } from './context.ts';
import { toGlobalWorker } from './plan.ts';
import { createThreadCopies } from './thread-copies.ts';

export type RowLocator = ReturnType<typeof createRowLocator>;

/** @throws ERR_PROGRAM unless the table's rows can be changed in place */
function checkLocatable({ name, layout, type, access, reducer, replaces }: TablePlan): void {
  const takesGradients = typeof reducer?.how === 'object' && 'kind' in reducer.how;
  if (layout === 'dense' && type === 'f32' && access !== 'none' && !takesGradients && !replaces)
    return;
  const rule =
    'locate needs a dense f32 table that the push reads, and whose deltas are differences';
  throw new SystemError('ERR_PROGRAM', `table "${name}": ${rule}\nwrite access: 'replicated'`);
}

export function createRowLocator(actor: ProgramActorContext) {
  const { arena, kernels, plan } = actor;
  const editors = new Map<TablePlan, RowEditor>();
  const threadCopies = createThreadCopies(actor);
  const audits = new Map(plan.cluster?.replication?.tables.map(({ id, audit }) => [id, audit]));
  let push: { readonly clock: number; readonly reads: readonly ReadRows[] } | undefined;
  let auditedRows = 0;

  const auditRows = (table: TablePlan, { at, count }: DeclaredRows, clock: number) => {
    const audit = audits.get(table.id);
    if (audit === undefined) return;
    auditedRows += count;
    const row = kernels.replica_audit(count, clock, at, audit.stamps, audit.bounds);
    if (row < 0) return;
    const [seen, bound] = [arena.i32[audit.stamps / 4 + row]!, arena.i32[audit.bounds / 4 + row]!];
    const worker = toGlobalWorker(plan, actor.thread);
    const violation = formatViolation({ worker, clock, required: clock - bound, seen });
    throw new SystemError('ERR_STALENESS', `table "${table.name}", row ${row}: ${violation}`);
  };
  const getEditor = (table: TablePlan): RowEditor => {
    if (!editors.has(table)) {
      checkLocatable(table);
      editors.set(table, createRowEditor(actor, table));
    }
    return editors.get(table)!;
  };
  return {
    /** Reads of replicated rows that were checked. */
    get auditedRows() {
      return auditedRows;
    },
    /** Begins a push. `reads`: what it reads, by table. */
    open(clock: number, reads: readonly ReadRows[]): void {
      push = { clock, reads };
      threadCopies.open(clock);
    },
    /** `rows` are valid. */
    locate(table: TablePlan, rows: DeclaredRows, out: number): void {
      if (push === undefined)
        throw new SystemError(
          'ERR_PROGRAM',
          `table "${table.name}": locate is allowed only in push`,
        );
      if (table.access !== 'replicated' && table.access !== 'owned')
        return getEditor(table).locate(push.reads[table.id]!, rows, out);
      auditRows(table, rows, push.clock);
      const copy = threadCopies.prepareLocate(table);
      kernels.rows_locate(rows.count, table.rowBytes, copy.rows, rows.at, table.at, copy.at, out);
    },
    /** Ends the push: the changes of its private copies become deltas. */
    close(log: DeltaLog): void {
      for (const [{ id }, editor] of editors) editor.commit(push!.reads[id]!, log);
      threadCopies.close();
      push = undefined;
    },
  };
}
