// Long work as a generator: the caller runs it step by step, and can do other work in between.

export type Steps<T = void> = Generator<void, T>;

/** Runs the generator to its end, and returns its result. */
export function runToCompletion<T>(steps: Iterator<void, T>): T {
  for (;;) {
    const { value, done } = steps.next();
    if (done === true) return value;
  }
}

/** A result that needs no further work. */
export function* toSteps<T>(result: T): Steps<T> {
  yield;
  return result;
}

/** Numbers that a step handles: well below a millisecond of work. */
export const STEP_NUMBERS = 1 << 15;

/** Calls `step` with consecutive ranges of 0 … count − 1, and yields after each. `width`: numbers per index. */
export function* forEachRange(
  count: number,
  width: number,
  step: (first: number, last: number) => void,
): Steps {
  const size = Math.ceil(STEP_NUMBERS / Math.max(1, width));
  for (let first = 0; first < count; first += size) {
    step(first, Math.min(count, first + size));
    yield;
  }
}

/** Reading or writing a cell of a JavaScript object or list takes as long as copying this many numbers. */
export const cellCost = 16;

/** Calls `step` with 0 … count − 1. `width`: numbers per index. */
export const forEachInSteps = (count: number, width: number, step: (index: number) => void) =>
  forEachRange(count, width, (first, last) => {
    for (let index = first; index < last; index++) step(index);
  });

/** The list of `create(0)` … `create(count − 1)`. `width`: numbers per index. */
export function* mapInSteps<T>(
  count: number,
  width: number,
  create: (index: number) => T,
): Steps<T[]> {
  const list: T[] = [];
  yield* forEachRange(count, width, (first, last) => {
    for (let index = first; index < last; index++) list.push(create(index));
  });
  return list;
}
