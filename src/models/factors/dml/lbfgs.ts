// Steps of L-BFGS (Nocedal 1980): directions of descent from the gradient and the last steps.
import type { ScheduleContext } from '../../../engine/program/program.ts';

/** Number of previous steps that L-BFGS uses. */
const memory = 8;

type Memory = Pick<ScheduleContext<unknown, unknown>, 'arena' | 'kernels'>;

/** `steps`: slots of the last steps, oldest first; `next`: total number of steps. */
export type Steps = { next: number; steps: number[] };

export const vectorBytes = (length: number) => (5 + 2 * memory) * length * 8;

/** Lays out the solver's vectors, `length` f64 each, consecutively from address `at`. */
export function openVectors({ arena, kernels }: Memory, at: number, length: number) {
  const place = (i: number) => at + i * length * 8;
  return {
    point: place(0),
    gradient: place(1),
    direction: place(2),
    start: place(3),
    before: place(4),
    change: (i: number) => place(5 + i),
    turn: (i: number) => place(5 + memory + i),
    dot: (x: number, y: number) => kernels.f64_dot(length, x, y),
    add: (a: number, x: number, y: number) => kernels.f64_axpy(length, a, x, y),
    copy: (x: number, y: number) => arena.copy(y, x, length * 8),
  };
}
type Vectors = ReturnType<typeof openVectors>;

/** direction ← −H gradient, with H from the last steps, ordered from oldest to newest. */
function direct(own: Vectors, steps: readonly number[]): void {
  const { gradient, direction, change, turn, dot, add, copy } = own;
  copy(gradient, direction);
  const weights = new Map<number, number>();
  for (const slot of [...steps].reverse()) {
    const weight = dot(change(slot), direction) / dot(change(slot), turn(slot));
    weights.set(slot, weight);
    add(-weight, turn(slot), direction);
  }
  const last = steps.at(-1);
  const size =
    last === undefined
      ? 1 / Math.max(Math.sqrt(dot(gradient, gradient)), Number.MIN_VALUE)
      : dot(change(last), turn(last)) / dot(turn(last), turn(last));
  add(size - 1, direction, direction);
  for (const slot of steps) {
    const weight = dot(turn(slot), direction) / dot(change(slot), turn(slot));
    add(weights.get(slot)! - weight, change(slot), direction);
  }
  add(-2, direction, direction);
}

/** Sets `direction` to a direction of descent, and returns the slope. */
export function descend(own: Vectors, state: Steps): number {
  const { gradient, direction, dot } = own;
  direct(own, state.steps);
  const slope = dot(gradient, direction);
  if (slope < 0) return slope;
  state.steps = [];
  direct(own, state.steps);
  return dot(gradient, direction);
}

/** Stores the step from `start` to `point` for later directions. */
export function remember(own: Vectors, state: Steps): void {
  const { point, start, gradient, before, change, turn, dot, add, copy } = own;
  const slot = state.next++ % memory;
  copy(point, change(slot));
  add(-1, start, change(slot));
  copy(gradient, turn(slot));
  add(-1, before, turn(slot));
  state.steps = state.steps.filter((other) => other !== slot);
  if (dot(change(slot), turn(slot)) > 0) state.steps.push(slot);
}
