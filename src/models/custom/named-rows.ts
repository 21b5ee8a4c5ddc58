// Rows of large tables that a push in the short form reads: the program's `reads` returns their numbers, and `get`
// accepts only these.
import { SystemError } from '../../base/errors.ts';
import type { Context, Reads } from '../../engine/program/program.ts';

/** Row numbers by table, in any order, with repetitions. */
export type NamedRows = Readonly<Record<string, Iterable<number>>>;

/** The declared rows of a worker's current push. */
export function createNamedRows() {
  const indices = new Map<string, ReadonlyMap<number, number>>();
  return {
    /** Declares the named rows to the runtime, each once. */
    declare({ array }: Pick<Context<unknown>, 'array'>, rows: NamedRows): Reads {
      const reads = Object.entries(rows).map(([table, numbers]) => {
        const unique = [...new Set(numbers)];
        indices.set(table, new Map(unique.map((row, index) => [row, index])));
        const list = array('i32', unique.length);
        list.set(unique);
        return [table, { at: list.byteOffset, count: unique.length }] as const;
      });
      return Object.fromEntries(reads);
    },
    /** Index of a row among the declared rows. @throws ERR_PROGRAM for a row that was not declared */
    placeOf(table: string, row: number): number {
      const index = indices.get(table)?.get(row);
      if (index !== undefined) return index;
      const rule = `table "${table}": a push reads the rows that \`reads\` names, and row ${row} is not among them`;
      throw new SystemError('ERR_PROGRAM', rule);
    },
  };
}
