// Tables for pushes in the short form. Increments are first added up for each row of a table, so that a push may
// increment for every data row, but writes each row of a table only once.
import type { Arena } from '../../engine/memory/arena.ts';
import type { PushContext, TableSpec } from '../../engine/program/program.ts';

type View = ReturnType<PushContext<unknown, unknown>['table']>;

/** Widest row that is written as a whole, even if only some columns were incremented. */
const narrowColumnsMax = 64;

function areFinite(values: ArrayLike<number>): boolean {
  for (let i = 0; i < values.length; i++) if (!Number.isFinite(values[i])) return false;
  return true;
}

/** Wraps a worker's tables with collected increments. `findRowIndex`: index of a row among the declared rows of the push. */
export function createIncrementBuffer(
  { f32, i32 }: Arena,
  findRowIndex: (table: string, row: number) => number,
) {
  const views = new Map<string, { readonly view: View; readonly changes: Map<number, number> }>();
  /** `isInteger`: the table holds i32 values. */
  const wrap = (view: View, isInteger: boolean, changes: Map<number, number>): View => {
    const words = isInteger ? i32 : f32;
    /** Index in `words` of a row's collected increments. */
    const locateChanges = (row: number): number => {
      const cached = changes.get(row);
      if (cached !== undefined) return cached;
      const start = view.incRange(row, 1) / 4;
      changes.set(row, start);
      return start;
    };
    const inc: View['inc'] = (row, delta) => {
      // An invalid increment goes to the underlying view, which throws the error.
      if (delta.length !== view.columns || !areFinite(delta)) return view.inc(row, delta);
      const start = locateChanges(row);
      for (let j = 0; j < delta.length; j++) words[start + j]! += delta[j]!;
    };
    const incColumns: View['incColumns'] = (row, columns, values) => {
      const inRange = Array.prototype.every.call(columns, (j) => j >= 0 && j < view.columns);
      if (view.columns > narrowColumnsMax || !inRange || !areFinite(values)) {
        return view.incColumns(row, columns, values);
      }
      const start = locateChanges(row);
      for (let i = 0; i < columns.length; i++) words[start + columns[i]!]! += values[i]!;
    };
    return Object.create(view, { inc: { value: inc }, incColumns: { value: incColumns } }) as View;
  };
  return {
    /** Must be called after each push: increments from later callbacks are refused. */
    end(): void {
      for (const { changes } of views.values()) changes.clear();
    },
    table(view: View, tables: readonly TableSpec[], name: string): View {
      const cached = views.get(name);
      if (cached !== undefined) return cached.view;
      const spec = tables.find((table) => table.name === name);
      const { layout = 'dense', type, access } = spec ?? {};
      if (layout !== 'dense') return view;
      const changes = new Map<number, number>();
      const wrapped = wrap(view, type === 'i32', changes);
      if (access === 'rows') {
        const get: View['get'] = (row) => view.get(findRowIndex(name, row));
        Object.defineProperty(wrapped, 'get', { value: get });
      }
      views.set(name, { view: wrapped, changes });
      return wrapped;
    },
  };
}
