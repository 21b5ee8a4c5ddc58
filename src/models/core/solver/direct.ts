// Runs a driver's tasks as plain calls on its own thread: without a message or a collective.
import {
  elementBytes,
  type PartialSum,
  type Reduction,
} from '../../../engine/collectives/operations.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { Steps } from '../../../engine/program/steps.ts';

/** Every so many steps go through the scheduler after all, so that a host without threads serves its event loop. */
export const stepsPerTurn = 32;

/** The all-reduce of a worker that has all partitions, and so a single term. */
export const createLocalAllReduce =
  (arena: Arena) =>
  ({ type, length, terms, into }: Reduction): void =>
    arena.copy(into, (terms as readonly PartialSum[])[0]!.at, length * elementBytes[type]);

type Caller<Call> = {
  /** Undefined for the engine's own work, such as that of a checkpoint, which the worker's loop must do. */
  findTask(this: void, call: Call): (() => unknown) | undefined;
  /** A step still counts as a clock, so that reports and random numbers do not depend on how it ran. */
  skipClock(this: void): void;
};

export function* callDirectly<Call>(
  steps: Steps<Call, unknown>,
  { findTask, skipClock }: Caller<Call>,
): Steps<Call, unknown> {
  for (let [step, count] = [steps.next(), 1]; step.done !== true; count++) {
    const tasks = step.value.map(findTask);
    const isScheduled = count % stepsPerTurn === 0 || tasks.includes(undefined);
    const replies = isScheduled ? yield step.value : tasks.map((task) => task!());
    if (!isScheduled) skipClock();
    step = steps.next(replies);
  }
}
