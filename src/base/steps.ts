// Long work as a generator: the caller runs it step by step, and can do other work in between.

export type Steps<T = void> = Generator<void, T>;

/** Runs the generator to its end, and returns its result. */
export function runToCompletion<T>(steps: Iterator<void, T>): T {
  for (;;) {
    const { value, done } = steps.next();
    if (done === true) return value;
  }
}
