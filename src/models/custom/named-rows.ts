// Rows of large tables that a push in the short form reads: the program's `reads` returns their numbers, and `get`
// accepts only these.
import { SystemError } from '../../base/errors.ts';
import { getInternalKernels } from '../../engine/program/internals.ts';
import type { Context, Reads } from '../../engine/program/program.ts';

/** Row numbers by table, in any order, with repetitions. */
export type NamedRows = Readonly<Record<string, Iterable<number>>>;

/** The declared rows of a worker's current push. */
export function createNamedRows(ctx: Context<unknown>) {
  const { array } = ctx;
  const kernels = getInternalKernels(ctx);
  let declared: Reads = {};
  const finders = new Map<string, (row: number) => number>();
  /** Indexes a list, and removes its duplicates. Returns the new count. */
  const index = (table: string, { at, count }: Reads[string]): number => {
    const bits = 33 - Math.clz32(count);
    const buckets = array('i32', 2 ** bits).byteOffset;
    finders.set(table, (row) => kernels.rows_find(row, bits, at, buckets));
    return kernels.rows_distinct(count, bits, at, buckets);
  };
  return {
    /** Declares the named rows to the runtime, in the order of their first occurrence. */
    declare(rows: NamedRows): Reads {
      finders.clear();
      const reads = Object.entries(rows).map(([table, numbers]) => {
        const isList = ArrayBuffer.isView(numbers) || Array.isArray(numbers);
        const values = isList ? (numbers as number[]) : [...(numbers ?? [])];
        const list = array('i32', values.length);
        list.set(values);
        const at = list.byteOffset;
        return [table, { at, count: index(table, { at, count: list.length }) }] as const;
      });
      return Object.fromEntries(reads);
    },
    /** Declares lists without duplicates. They are indexed only if the push calls `get`. */
    declareDistinct(reads: Reads): Reads {
      finders.clear();
      declared = reads;
      return reads;
    },
    /** Index of a row among the declared rows. @throws ERR_PROGRAM for a row that was not declared */
    findPosition(table: string, row: number): number {
      if (!finders.has(table) && declared[table]) index(table, declared[table]);
      const position = Number.isNaN(Number(row)) ? -1 : (finders.get(table)?.(row) ?? -1);
      if (position >= 0) return position;
      const rule = `table "${table}": a push reads the rows that \`reads\` names, and row ${row} is not among them`;
      throw new SystemError('ERR_PROGRAM', rule);
    },
  };
}
