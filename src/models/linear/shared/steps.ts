// Operations on vectors over the columns, encoded as data. Whoever holds the columns runs them: the scheduler, or the
// workers of all hosts (spread.ts). Sums go back to the scheduler.
//
//   ['f64_axpy', 'columns', l2, 'search', 'curved'], ['f64_dot', 'all', 'search', 'curved']
import type { Arena } from '../../../engine/memory/arena.ts';
import type { Kernels } from '../../../engine/memory/signatures.ts';

/** Every n-th partition, from `first` on. */
export type Turn = { readonly first: number; readonly every: number };
export const isInTurn = (turn: Turn | undefined, partition: number): boolean =>
  turn === undefined || partition % turn.every === turn.first;

/** A kernel call: its name, its range (`all` includes the intercept), and its remaining arguments. */
type Call = readonly [
  kernel: keyof Kernels,
  over: 'columns' | 'all',
  ...given: readonly (string | number)[],
];
const isCall = (step: Step): step is Call => step[1] === 'columns' || step[1] === 'all';

export type Step =
  | Call
  | readonly ['clear', vector: string]
  | readonly ['copy', from: string, to: string]
  /** Sets the cells of the intercepts, or returns them. */
  | readonly ['put', vector: string, value: number | readonly number[]]
  | readonly ['get', vector: string]
  /** Sets `count` consecutive vectors, starting with `vector`, to the totals of all partitions' partial sums. */
  | readonly ['sum', count: number, vector: string]
  /** Adds `factor` × the partial sums of the partitions in `turn` to `vector`. */
  | readonly ['add', factor: number, vector: string, turn: Turn]
  /** Sends the vector to all partitions, or only to those in `turn`. */
  | readonly ['show', vector: string, turn?: Turn];

/** Vectors over some of the columns, each followed by cells for the intercepts. */
export type Place = {
  /** Number of cells for the columns: `width` per column. */
  readonly columns: number;
  /** Number of cells including the intercepts, if this place holds them. */
  readonly all: number;
  readonly width: number;
  at(vector: string): number;
  sum(count: number, x: number): void;
  add(factor: number, x: number, turn: Turn): void;
  show(x: number, turn?: Turn): void;
};

type Tools = { readonly arena: Arena; readonly kernels: Kernels };

/** Carries out steps at one place; returns the results of `get` steps and of kernels, in order. */
export function doSteps({ arena, kernels }: Tools, place: Place, steps: readonly Step[]): number[] {
  const { columns, all, width, at } = place;
  const endOf = (vector: string) => at(vector) / 8 + columns;
  const found: number[] = [];
  for (const step of steps) {
    if (isCall(step)) {
      const [name, over, ...given] = step;
      const kernel = kernels[name] as (...args: readonly number[]) => number | undefined;
      const args = given.map((own) => (typeof own === 'string' ? at(own) : own));
      const value = kernel(over === 'all' ? all : columns, ...args);
      if (value !== undefined) found.push(value);
      continue;
    }
    switch (step[0]) {
      case 'clear':
        arena.wipe(at(step[1]), (columns + width) * 8);
        break;
      case 'copy':
        arena.copy(at(step[2]), at(step[1]), (columns + width) * 8);
        break;
      case 'put':
        if (typeof step[2] === 'number') {
          arena.f64.fill(step[2], endOf(step[1]), endOf(step[1]) + width);
        } else arena.f64.set(step[2], endOf(step[1]));
        break;
      case 'get':
        found.push(...arena.f64.subarray(endOf(step[1]), endOf(step[1]) + width));
        break;
      case 'sum':
        place.sum(step[1], at(step[2]));
        break;
      case 'add':
        place.add(step[1], at(step[2]), step[3]);
        break;
      case 'show':
        place.show(at(step[1]), step[2]);
        break;
    }
  }
  return found;
}
