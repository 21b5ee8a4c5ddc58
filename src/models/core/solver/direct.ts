// Runs a driver's tasks as plain calls on its own thread: without a clock, a message or a collective.
import {
  elementBytes,
  type PartialSum,
  type Reduction,
} from '../../../engine/collectives/operations.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { Steps, TaskCall } from './solver.ts';

/** Every so many steps take a clock after all, in which a host without threads serves its event loop. */
const stepsPerClock = 32;

/** The all-reduce of a worker that has all partitions, and so a single term. */
export const createLocalAllReduce =
  (arena: Arena) =>
  ({ type, length, terms, into }: Reduction): void =>
    arena.copy(into, (terms as readonly PartialSum[])[0]!.at, length * elementBytes[type]);

/** `findTask` returns undefined for the engine's own work, such as that of a checkpoint, which needs a clock. */
export function* callDirectly(
  steps: Steps<void>,
  findTask: (call: TaskCall) => (() => unknown) | undefined,
): Steps<void> {
  for (let [step, count] = [steps.next(), 1]; step.done !== true; count++) {
    const tasks = step.value.map(findTask);
    const needsClock = count % stepsPerClock === 0 || tasks.includes(undefined);
    step = steps.next(needsClock ? yield step.value : tasks.map((task) => task!()));
  }
}
