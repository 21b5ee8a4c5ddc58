// Rows of large tables that a push in the short form reads: the program's `reads` returns their numbers, and `get`
// accepts only these.
import { SystemError } from '../../base/errors.ts';
import type { Context, Reads } from '../../engine/program/program.ts';

/** Row numbers by table, in any order, with repetitions. */
export type NamedRows = Readonly<Record<string, Iterable<number>>>;

/** The declared rows of a worker's current push. */
export function openNamedRows() {
  const places = new Map<string, ReadonlyMap<number, number>>();
  return {
    /** Declares the named rows to the runtime, each once. */
    declare({ array }: Pick<Context<unknown>, 'array'>, rows: NamedRows): Reads {
      const reads = Object.entries(rows).map(([table, numbers]) => {
        const once = [...new Set(numbers)];
        places.set(table, new Map(once.map((row, place) => [row, place])));
        const list = array('i32', once.length);
        list.set(once);
        return [table, { at: list.byteOffset, count: once.length }] as const;
      });
      return Object.fromEntries(reads);
    },
    /** Index of a row among the declared rows. @throws ERR_PROGRAM for a row that was not declared */
    placeOf(table: string, row: number): number {
      const place = places.get(table)?.get(row);
      if (place !== undefined) return place;
      const rule = `table "${table}": a push reads the rows that \`reads\` names, and row ${row} is not among them`;
      throw new SystemError('ERR_PROGRAM', rule);
    },
  };
}
