// Starts a user's program from the tables of a saved model. New users, items and words start as they do without one.
import type { AnyProgram } from '../../engine/program/program.ts';
import type { TableRow } from '../../engine/program/table-rows.ts';
import { throwWarmStartError } from '../core/warm-start/warm-start-checks.ts';
import type { TrainedTables } from './row-list.ts';

type Table = ReturnType<AnyProgram['tables']>[number];
type Initial = NonNullable<Table['initial']>;

/** The saved rows, followed by the table's own initial values. @throws ERR_CONFIG */
function continueRows(table: Table, saved: readonly TableRow[]): Initial {
  const { name, columns, type, initial = () => new Float32Array(columns) } = table;
  const savedColumns = saved[0]?.length ?? columns;
  if (savedColumns !== columns)
    throwWarmStartError(
      `table "${name}" has ${columns} columns, but ${savedColumns} in the model`,
      "use the model's options and the columns of its data, or train a new model",
    );
  if (typeof initial === 'function') return (row, prng) => saved[row] ?? initial(row, prng);
  if ('fill' in initial)
    return {
      fill(rows, arena) {
        if (rows.last > saved.length) initial.fill(rows, arena);
        const cells = type === 'i32' ? arena.i32 : arena.f32;
        for (let row = rows.first; row < Math.min(rows.last, saved.length); row++)
          cells.set(saved[row]!, (rows.at + (row - rows.first) * rows.rowBytes) / 4);
      },
    };
  const { uniform } = initial;
  const widths = Array.from({ length: columns }, (_, k) =>
    typeof uniform === 'number' ? uniform : uniform[k]!,
  );
  return (row, prng) => saved[row] ?? widths.map((width) => width * (2 * prng.uniform() - 1));
}

/** A copy of the program whose tables start with the saved rows. */
export const withSavedTables = (program: AnyProgram, saved: TrainedTables): AnyProgram => ({
  ...program,
  tables: (setup) =>
    program.tables(setup).map((table) => {
      const rows = saved[table.name];
      return rows === undefined ? table : { ...table, initial: continueRows(table, rows) };
    }),
});
