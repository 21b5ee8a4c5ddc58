// Numbers that accompany the rows of a data set, such as sample weights: one f64 for each row of the host.
import type { Arena } from '../../memory/arena.ts';
import type { Samples } from '../dataset.ts';

/** Copies a number for each row into the host's memory, and returns its address. */
export function allocateRowValues(arena: Arena, values: ArrayLike<number>): number {
  const at = arena.allocate(values.length * 8 + 16);
  arena.f64.set(values, at / 8);
  return at;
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
