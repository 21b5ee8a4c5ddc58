// Assertions for bugs. They stay on in production: a wrong model is worse than a stopped run.

/** A bug in Perpetuum's own code. Not imported from node:assert, which takes every thread 2 ms to load. */
export class AssertionError extends Error {
  constructor(message: string) {
    super(message);
    this.name = 'AssertionError';
  }
}

/** Stops the actor when an invariant is broken. `why` states the invariant, not the failure. */
export function assert(condition: boolean, why: string): asserts condition {
  if (!condition) throw new AssertionError(`invariant broken: ${why}`);
}

/** The last item of a list that cannot be empty, or the item `depth` places before it. */
export function lastItem<T>(items: ArrayLike<T>, depth = 0): T {
  const item = items[items.length - 1 - depth];
  assert(item !== undefined, 'the list has the item');
  return item;
}

/** Ends an exhaustive switch: a new kind that it forgets is a compile error. */
export function unreachable(value: never): never {
  throw new AssertionError(`unreachable: ${JSON.stringify(value)}`);
}
