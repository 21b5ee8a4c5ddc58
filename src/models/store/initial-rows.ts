// Initialises a program's tables with the rows of a trained model.
import type { AnyProgram } from '../../engine/program/program.ts';

/** Maps a table's name to a function that returns its initial rows. */
export type InitialRows = Readonly<Record<string, (row: number) => ArrayLike<number>>>;

/** A copy of the program in which the tables named in `rows` start with those rows. */
export function withInitialRows<P extends AnyProgram>(program: P, rows: InitialRows): P {
  return {
    ...program,
    tables: (setup) =>
      program.tables(setup).map((spec) => {
        const initial = rows[spec.name];
        return initial === undefined ? spec : { ...spec, initial };
      }),
  };
}
