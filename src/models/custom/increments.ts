// Tables for pushes in the short form. Increments are first added up for each row of a table, so that a push may
// increment for every data row, but writes each row of a table only once.
import { align } from '../../engine/memory/address.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { PushContext, TableSpec } from '../../engine/program/program.ts';

type View = ReturnType<PushContext<unknown, unknown>['table']>;

/** Widest row that is written as a whole, even if only some columns were incremented. */
const narrow = 64;

const rowBytes = (columns: number) => align(columns * 4, 16) + 16;

/** Size of the delta log: one increment per dense table row, plus 1 MiB for partial rows; at most 64 MiB. */
export function deltaBytesOf(tables: readonly TableSpec[]): number {
  const dense = tables.filter(({ layout = 'dense' }) => layout === 'dense');
  const once = dense.reduce((sum, { rows, columns }) => sum + rows * rowBytes(columns), 0);
  return Math.min(once + 2 ** 20, 2 ** 26);
}

function areFinite(values: ArrayLike<number>): boolean {
  for (let i = 0; i < values.length; i++) if (!Number.isFinite(values[i])) return false;
  return true;
}

/** Opens a worker's tables with collected increments. `placeOf`: index of a row among the declared rows of the push. */
export function openIncrements(
  { f32, i32 }: Arena,
  placeOf: (table: string, row: number) => number,
) {
  const views = new Map<string, { readonly view: View; readonly places: Map<number, number> }>();
  /** `isWhole`: the table holds i32 values. */
  const open = (view: View, isWhole: boolean, changes: Map<number, number>): View => {
    const words = isWhole ? i32 : f32;
    /** Index in `words` of a row's collected increments. */
    const changesOf = (row: number): number => {
      const known = changes.get(row);
      if (known !== undefined) return known;
      const place = view.incRange(row, 1) / 4;
      changes.set(row, place);
      return place;
    };
    const inc: View['inc'] = (row, delta) => {
      // An invalid increment goes to the underlying view, which throws the error.
      if (delta.length !== view.columns || !areFinite(delta)) return view.inc(row, delta);
      const place = changesOf(row);
      for (let j = 0; j < delta.length; j++) words[place + j]! += delta[j]!;
    };
    const incColumns: View['incColumns'] = (row, columns, values) => {
      const known = Array.prototype.every.call(columns, (j) => j >= 0 && j < view.columns);
      if (view.columns > narrow || !known || !areFinite(values)) {
        return view.incColumns(row, columns, values);
      }
      const place = changesOf(row);
      for (let i = 0; i < columns.length; i++) words[place + columns[i]!]! += values[i]!;
    };
    return Object.create(view, { inc: { value: inc }, incColumns: { value: incColumns } }) as View;
  };
  return {
    /** Must be called after each push: increments from later callbacks are refused. */
    end(): void {
      for (const { places } of views.values()) places.clear();
    },
    table(view: View, tables: readonly TableSpec[], name: string): View {
      const known = views.get(name);
      if (known !== undefined) return known.view;
      const spec = tables.find((table) => table.name === name);
      const { layout = 'dense', type, access } = spec ?? {};
      if (layout !== 'dense') return view;
      const places = new Map<number, number>();
      const own = open(view, type === 'i32', places);
      if (access === 'rows') {
        const get: View['get'] = (row) => view.get(placeOf(name, row));
        Object.defineProperty(own, 'get', { value: get });
      }
      views.set(name, { view: own, places });
      return own;
    },
  };
}
