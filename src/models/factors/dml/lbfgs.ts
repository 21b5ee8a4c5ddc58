// Steps of L-BFGS (Nocedal 1980): directions of descent from the gradient and the last steps.
import type { ScheduleContext } from '../../../engine/program/program.ts';

/** Number of previous steps that L-BFGS uses. */
const historySize = 8;

type Runtime = Pick<ScheduleContext<unknown, unknown>, 'arena' | 'kernels'>;

/** `steps`: slots of the last steps, oldest first; `next`: total number of steps. */
export type LbfgsHistory = { next: number; steps: number[] };

export const lbfgsBytes = (length: number) => (5 + 2 * historySize) * length * 8;

/** Lays out the solver's vectors, `length` f64 each, consecutively from address `at`. */
export function createLbfgsVectors({ arena, kernels }: Runtime, at: number, length: number) {
  const vectorAddress = (i: number) => at + i * length * 8;
  return {
    point: vectorAddress(0),
    gradient: vectorAddress(1),
    direction: vectorAddress(2),
    start: vectorAddress(3),
    before: vectorAddress(4),
    change: (i: number) => vectorAddress(5 + i),
    turn: (i: number) => vectorAddress(5 + historySize + i),
    dot: (x: number, y: number) => kernels.f64_dot(length, x, y),
    add: (a: number, x: number, y: number) => kernels.f64_axpy(length, a, x, y),
    copy: (x: number, y: number) => arena.copy(y, x, length * 8),
  };
}
type LbfgsVectors = ReturnType<typeof createLbfgsVectors>;

/** direction ← −H gradient, with H from the last steps, ordered from oldest to newest. */
function computeDirection(vectors: LbfgsVectors, steps: readonly number[]): void {
  const { gradient, direction, change, turn: gradientChange, dot, add, copy } = vectors;
  copy(gradient, direction);
  const weights = new Map<number, number>();
  for (const slot of [...steps].reverse()) {
    const weight = dot(change(slot), direction) / dot(change(slot), gradientChange(slot));
    weights.set(slot, weight);
    add(-weight, gradientChange(slot), direction);
  }
  const last = steps.at(-1);
  const scale =
    last === undefined
      ? 1 / Math.max(Math.sqrt(dot(gradient, gradient)), Number.MIN_VALUE)
      : dot(change(last), gradientChange(last)) / dot(gradientChange(last), gradientChange(last));
  add(scale - 1, direction, direction);
  for (const slot of steps) {
    const weight = dot(gradientChange(slot), direction) / dot(change(slot), gradientChange(slot));
    add(weights.get(slot)! - weight, change(slot), direction);
  }
  add(-2, direction, direction);
}

/** Sets `direction` to a direction of descent, and returns the slope. */
export function findDescentDirection(vectors: LbfgsVectors, state: LbfgsHistory): number {
  const { gradient, direction, dot } = vectors;
  computeDirection(vectors, state.steps);
  const slope = dot(gradient, direction);
  if (slope < 0) return slope;
  state.steps = [];
  computeDirection(vectors, state.steps);
  return dot(gradient, direction);
}

/** Stores the step from `start` to `point` for later directions. */
export function recordStep(vectors: LbfgsVectors, state: LbfgsHistory): void {
  const { point, start, gradient, before, change, turn: gradientChange, dot, add, copy } = vectors;
  const slot = state.next++ % historySize;
  copy(point, change(slot));
  add(-1, start, change(slot));
  copy(gradient, gradientChange(slot));
  add(-1, before, gradientChange(slot));
  state.steps = state.steps.filter((other) => other !== slot);
  if (dot(change(slot), gradientChange(slot)) > 0) state.steps.push(slot);
}
