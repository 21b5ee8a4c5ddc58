// Runs long work in steps without blocking the event loop: signals, deadlines and messages are handled in between.
import { limits } from './limits.ts';
import { throwIfAborted } from './abort.ts';
import { nextTurn, watchTurn } from './next-turn.ts';
import type { Steps } from './steps.ts';

/** Work runs for this long in each turn, even if other work has used up the slice. */
const shareMinMs = 1;

/** When the first long work of this turn of the event loop began. */
let sliceStartMs: number | undefined;

/** When work last continued after a pause. */
let resumedMs = -Infinity;

/** Counts the rest of this turn towards its slice. Work that cannot pause, such as a copy of the caller's arrays, calls this first. */
export function startSlice(startMs = performance.now()): number {
  if (sliceStartMs === undefined) void watchTurn().then(() => (sliceStartMs = undefined));
  return (sliceStartMs ??= startMs);
}

async function awaitNextTurn(): Promise<void> {
  const spentSlice = sliceStartMs;
  await nextTurn();
  // Under fake timers, `watchTurn` does not end the slice.
  if (sliceStartMs === spentSlice) sliceStartMs = undefined;
  // After a callback of I/O, the first pause ends in the same turn: no timer or request has run yet.
  await nextTurn();
  resumedMs = performance.now();
}

/** For a place between two pieces of work: returns a promise for the next turn of the event loop if the time slice is over. */
export function yieldIfDue(): Promise<void> | undefined {
  const nowMs = performance.now();
  const isDue = nowMs - startSlice(nowMs) >= limits.timeSliceMs && nowMs - resumedMs >= shareMinMs;
  return isDue ? awaitNextTurn() : undefined;
}

/**
 * Returns a function for long work to call between its steps. It returns a promise for the next turn of the event loop if
 * the time slice is over. All work in a turn shares one slice, so calls in sequence or side by side do not add up.
 * @throws ERR_ABORTED, from the promise
 */
export function createSlicer(signal: AbortSignal | undefined): () => Promise<void> | undefined {
  let startMs = performance.now();
  const pause = async () => {
    await awaitNextTurn();
    throwIfAborted(signal, 'the run was aborted');
    startMs = performance.now();
  };
  return () => {
    const nowMs = performance.now();
    if (nowMs - startMs < shareMinMs) return undefined;
    return nowMs - startSlice(startMs) < limits.timeSliceMs ? undefined : pause();
  };
}

/** For steps that have to wait for a promise in between: they call `wait`, and must be run by `run`. */
export function createWaiter() {
  let pending: Promise<unknown> | undefined;
  function* runUntilBlocked<T>(steps: Steps<T>): Steps<IteratorResult<void, T>> {
    for (pending = undefined; ; yield) {
      const step = steps.next();
      if (step.done === true || pending !== undefined) return step;
    }
  }
  function* wait<T>(promise: Promise<T>): Steps<T> {
    let result: T | undefined;
    pending = promise.then((value) => (result = value));
    yield;
    return result!;
  }
  async function run<T>(steps: Steps<T>, signal?: AbortSignal): Promise<T> {
    for (;;) {
      const step = await runCooperatively(runUntilBlocked(steps), signal);
      if (step.done === true) return step.value;
      await pending;
    }
  }
  return { wait, run };
}

/** Runs all steps. The event loop is blocked for at most `limits.timeSliceMs` plus one step. */
export async function runCooperatively<T>(
  steps: Iterator<void, T>,
  signal: AbortSignal | undefined,
): Promise<T> {
  const endStep = createSlicer(signal);
  for (;;) {
    const { value, done } = steps.next();
    if (done === true) return value;
    const pause = endStep();
    if (pause !== undefined) await pause;
  }
}
