// Numbers that accompany the rows of a data set, such as sample weights: one f64 for each row of the host.
import type { Arena } from '../../memory/arena.ts';
import type { Samples } from '../dataset.ts';

/** Copies a number for each row into the host's memory, and returns its address. */
export function allocateRowValues(arena: Arena, values: ArrayLike<number>): number {
  const at = arena.allocate(values.length * 8 + 16);
  arena.f64.set(values, at / 8);
  return at;
}

/** Copies the offsets of some rows of this host, as far as the data has them. */
export function takeOffsets(
  arena: Arena,
  { offsets, offsetWidth: width = 1 }: Pick<Samples, 'offsets' | 'offsetWidth'>,
  rows: ArrayLike<number>,
): Pick<Samples, 'offsets'> {
  if (offsets === undefined) return {};
  const [at, { f64 }] = [arena.allocate(rows.length * width * 8 + 16), arena];
  for (let i = 0; i < rows.length; i++)
    for (let k = 0; k < width; k++)
      f64[at / 8 + i * width + k] = f64[offsets / 8 + rows[i]! * width + k]!;
  return { offsets: at };
}

/** Turns columns of numbers into consecutive rows. */
export function interleaveColumns(columns: readonly ArrayLike<number>[]): Float64Array {
  const values = new Float64Array(columns.length * columns[0]!.length);
  columns.forEach((column, k) => {
    for (let row = 0; row < column.length; row++) values[row * columns.length + k] = column[row]!;
  });
  return values;
}

/** The groups and times of some rows, as far as the data has them. */
export const takeGroupsAndTimes = (
  { groups, times }: Pick<Samples, 'groups' | 'times'>,
  rows: ArrayLike<number>,
): Pick<Samples, 'groups' | 'times'> => ({
  ...(groups && { groups: Int32Array.from(rows, (row) => groups[row]!) }),
  ...(times && { times: Float32Array.from(rows, (row) => times[row]!) }),
});

export const isWeight = (value: number): boolean => value >= 0 && value < Infinity;

/** Gives the rows their positions in the source, which then follow them. `loaded`: the positions of those that were loaded. */
export function numberRows(data: Samples, loaded?: Int32Array): Samples {
  const length = data.blocks.reduce((sum, { rows }) => sum + rows, 0);
  const rows = data.rowNumbers ?? new Int32Array(length).map((_, row) => data.first + row);
  return { ...data, rowNumbers: loaded ? rows.map((row) => loaded[row]!) : rows };
}
