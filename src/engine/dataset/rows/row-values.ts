// Numbers that accompany the rows of a data set, such as sample weights: one f64 for each row of the host.
import type { Arena } from '../../memory/arena.ts';

/** Copies a number for each row into the host's memory, and returns its address. */
export function allocateRowValues(arena: Arena, values: ArrayLike<number>): number {
  const at = arena.allocate(values.length * 8 + 16);
  arena.f64.set(values, at / 8);
  return at;
}
