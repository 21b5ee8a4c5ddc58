// Reducers: a rule other than A ← A + Δ, applied where the owner of a row receives deltas. Copies of the row on
// other hosts show the plain sum until the owner's value arrives. An optimizer is a reducer whose deltas are gradients.
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type { Arena } from '../memory/arena.ts';
import { rows_add_revised } from '../memory/bindings/linalg/reduce.ts';
import { rows_add_adaptive } from '../memory/bindings/tables/edits.ts';
import { entries_add } from '../memory/bindings/wire/rows.ts';
import { recordKind, type DeltaRecord } from './delta-log.ts';
import { bindOptimizer, countStateBytes, findOptimizerProblem } from './optimizers.ts';
import { intersectRanges, selectRows, type ListedRows } from './row-lists.ts';
import type { TablePlan, TableSpec, FoldContext, RowRange, ReducerPlan } from './types.ts';

/** The reason why a table cannot have its reducer, or undefined. */
export function findReducerProblem(spec: TableSpec): string | undefined {
  const { optimizer, reducer = optimizer, type = 'f32', layout = 'dense', access, columns } = spec;
  const problem = findOptimizerProblem(spec);
  if (problem !== undefined) return problem;
  const what = optimizer ? 'an optimizer' : 'a reducer';
  if (reducer === undefined) return undefined;
  if (layout !== 'dense' || access === 'owned') return `${what} requires dense rows with deltas`;
  if (reducer === 'replace') {
    return spec.cacheRows === undefined ? undefined : 'replace cannot be combined with cacheRows';
  }
  if (columns > limits.reducedColumnsMax) {
    return `a table with ${what} has at most ${limits.reducedColumnsMax} columns`;
  }
  if (typeof reducer === 'object' && 'kernel' in reducer) return undefined;
  if (type !== 'f32') return `${optimizer ? what : 'this reducer'} requires f32 values`;
  if (reducer === 'nonnegative' || reducer === 'adaptiveSum') return undefined;
  if ('kind' in reducer)
    return optimizer ? undefined : 'an optimizer goes into the field `optimizer`';
  const [step, field] =
    'softThreshold' in reducer
      ? [reducer.softThreshold, 'softThreshold']
      : [reducer.adaRevision.initialStep, 'initialStep'];
  return Number.isFinite(step) && step >= 0 ? undefined : `${field} must be a number >= 0`;
}

/** Allocates the state of a table's reducer. */
export function planReducer(
  arena: Arena,
  spec: TableSpec,
  ownedRows: RowRange,
  rowBytes: number,
): ReducerPlan | undefined {
  const { optimizer, reducer: rule = optimizer } = spec;
  if (rule === undefined || rule === 'replace') return undefined;
  const kind = typeof rule === 'object' && 'adaRevision' in rule ? 'adarevision' : optimizer?.kind;
  const optimizerBytes = kind ? countStateBytes(kind, rowBytes) : 0;
  const stateBytes = rule === 'adaptiveSum' ? 16 + 2 * rowBytes : optimizerBytes;
  if (stateBytes === 0) return { how: rule, own: ownedRows, state: 0, stateBytes };
  const bytes = (ownedRows.last - ownedRows.first) * stateBytes;
  const at = arena.allocate(bytes);
  arena.clear(at, bytes);
  return { how: rule, own: ownedRows, state: at - ownedRows.first * stateBytes, stateBytes };
}

/** `count` rows of deltas at `values`, `stride` bytes apart. */
type DeltaRows = ListedRows & { readonly values: number; readonly stride: number };

type Reduce = (count: number, rows: number, deltas: number) => number;

function bindReducer(ctx: FoldContext, table: TablePlan, plan: ReducerPlan, clock: number): Reduce {
  const { kernels, userKernels } = ctx;
  const { how: rule, state, stateBytes } = plan;
  const { rowBytes, at } = table;
  if (rule === 'nonnegative') {
    return (count, rows, deltas) => kernels.rows_add_nonnegative(count, rowBytes, rows, deltas, at);
  }
  if (rule === 'adaptiveSum') {
    const { accumulators } = table;
    const values = table.columns - accumulators;
    return (count, rows, deltas) =>
      rows_add_adaptive(kernels, {
        clock,
        values,
        accumulators,
        count,
        rowBytes,
        rows,
        deltas,
        base: at,
        states: state,
      });
  }
  if ('kind' in rule) return bindOptimizer(kernels, table, rule, clock);
  if ('softThreshold' in rule) {
    const { softThreshold: threshold } = rule;
    return (count, rows, deltas) =>
      kernels.rows_add_shrunk(threshold, count, rowBytes, rows, deltas, at);
  }
  if ('adaRevision' in rule) {
    const { initialStep } = rule.adaRevision;
    return (count, rows, deltas) =>
      rows_add_revised(kernels, {
        alpha: initialStep,
        clock,
        stateBytes,
        count,
        rowBytes,
        rows,
        deltas,
        base: at,
        states: state,
      });
  }
  if (Object.hasOwn(userKernels, rule.kernel)) {
    const kernel = userKernels[rule.kernel]!;
    return (count, rows, deltas) => kernel(count, rowBytes, rows, deltas, at);
  }
  const message = `table "${table.name}": its reducer is an export of the program's kernel module`;
  throw new SystemError('ERR_PROGRAM', `${message}, which has no "${rule.kernel}"`);
}

/**
 * Applies the table's reducer to the delta rows that this host owns and that lie in `within`. Returns −1, or a row that
 * is not finite. Uses the scratch of `ctx`.
 */
export function reduceRows(
  ctx: FoldContext,
  table: TablePlan,
  deltas: DeltaRows,
  scope: { readonly within: RowRange; readonly clock: number },
): number {
  const { reducer: plan, rowBytes, columns } = table;
  if (plan === undefined) return -1;
  const { kernels, scratch } = ctx;
  const { values, stride } = deltas;
  const range = intersectRanges(plan.own, scope.within);
  let reduce: Reduce | undefined;
  for (const { count, rows, picks, offset } of selectRows(ctx, deltas, { range, rowBytes })) {
    const n = kernels.rows_compact(
      count,
      columns,
      stride,
      rows,
      picks,
      values + offset * stride,
      scratch,
    );
    if (n === 0) continue;
    kernels.rows_preload(n, rowBytes, rows, table.at);
    if (plan.stateBytes > 0) kernels.rows_preload(n, plan.stateBytes, rows, plan.state);
    reduce ??= bindReducer(ctx, table, plan, scope.clock);
    const badRow = reduce(n, rows, scratch);
    if (badRow >= 0) return badRow;
  }
  return -1;
}

/** A zeroed scratch row for deltas, outside the part of the scratch that `reduceRows` uses. */
function zeroScratchRow(ctx: FoldContext, { rowBytes }: TablePlan): number {
  const at = ctx.scratch + 8 * limits.reducedColumnsMax;
  ctx.arena.wipe(at, rowBytes);
  return at;
}

/** Reduces sparse entries of one row. The number of entries is the i32 at `counts`. */
export function reduceEntries(
  ctx: FoldContext,
  table: TablePlan,
  entries: { row: number; counts: number; columns: number; values: number },
  scope: { readonly within: RowRange; readonly clock: number },
): number {
  const { row: first, counts, columns, values } = entries;
  const { rowBytes } = table;
  const isFloat = table.type === 'f32' ? 1 : 0;
  const row = zeroScratchRow(ctx, table);
  const badRow = entries_add(ctx.kernels, {
    isFloat,
    set: 0,
    count: 1,
    rowBytes,
    rows: 0,
    counts,
    columns,
    values,
    base: row,
  });
  if (badRow >= 0) return first;
  const singleRow = { list: 0, first, count: 1, values: row, stride: rowBytes };
  return reduceRows(ctx, table, singleRow, scope);
}

/** Reduces the values of `count` consecutive columns of one row, from `column` on. */
export function reduceSpan(
  ctx: FoldContext,
  table: TablePlan,
  span: { row: number; column: number; count: number; values: number },
  scope: { readonly within: RowRange; readonly clock: number },
): number {
  const { u8 } = ctx.arena;
  const row = zeroScratchRow(ctx, table);
  u8.copyWithin(row + 4 * span.column, span.values, span.values + 4 * span.count);
  const stride = table.rowBytes;
  return reduceRows(ctx, table, { list: 0, first: span.row, count: 1, values: row, stride }, scope);
}

export function reduceRecord(
  ctx: FoldContext,
  table: TablePlan,
  record: DeltaRecord,
  scope: { readonly within: RowRange; readonly clock: number },
): number {
  const { kind, first, count, keys, values } = record;
  const stride = table.rowBytes;
  if (kind === recordKind.entries) {
    return reduceEntries(
      ctx,
      table,
      { row: first, counts: keys - 4, columns: keys, values },
      scope,
    );
  }
  if (kind === recordKind.span) {
    const column = ctx.arena.i32[keys / 4] ?? 0;
    return reduceSpan(ctx, table, { row: first, column, count, values }, scope);
  }
  const list = kind === recordKind.rows ? keys : 0;
  return reduceRows(ctx, table, { list, first, count, values, stride }, scope);
}
