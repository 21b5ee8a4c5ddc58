// Runs long loops in the caller's thread in slices, and yields to the event loop between them.
import { setImmediate } from 'node:timers/promises';
import { SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';

/** Number of steps between two checks of the elapsed time. */
const STEPS = 16;

/**
 * Calls `step` with 0 … count − 1. The calls below index `first` are synchronous, and the rest run in slices. Returns a
 * promise for the rest, or undefined if all calls were synchronous.
 */
export function forEachCooperatively(
  count: number,
  first: number,
  step: (index: number) => void,
): Promise<void> | undefined {
  const syncCount = Math.min(count, first);
  for (let i = 0; i < syncCount; i++) step(i);
  function* remaining() {
    for (let i = syncCount; i < count; i++) {
      if ((i - syncCount) % STEPS === 0) yield;
      step(i);
    }
  }
  return syncCount === count ? undefined : runCooperatively(remaining(), undefined);
}

/** The result of a step that is usually synchronous: a promise only if the caller must wait. */
export type Pending = Promise<void> | undefined;

/** Calls `step` with 0 … count − 1. The calls are synchronous until one of them returns a promise. */
export function forEachInTurn(count: number, step: (index: number) => Pending): Pending {
  let next = 0;
  const advance = (): Pending => {
    while (next < count) {
      const pending = step(next++);
      if (pending !== undefined) return pending;
    }
    return undefined;
  };
  const finish = async (first: Promise<void>) => {
    for (let pending: Pending = first; pending !== undefined; pending = advance()) await pending;
  };
  const pending = advance();
  return pending && finish(pending);
}

/** Cells between two checks of the elapsed time. */
const CHECK_CELLS = 1 << 10;

/**
 * Returns a function that is told how many cells were just read, and yields to the event loop when a time slice is
 * over. It never does so within the first `limits.capturedCells`. Its promise rejects if the signal has fired.
 */
export function createPacer(signal: AbortSignal | undefined): (cells: number) => Pending {
  let untilCheck: number = limits.capturedCells;
  let sliceStartMs = performance.now();
  const pause = async () => {
    await setImmediate();
    if (signal?.aborted) throw createAbortError();
    sliceStartMs = performance.now();
  };
  return (cells) => {
    untilCheck -= cells;
    if (untilCheck >= 0) return undefined;
    untilCheck = CHECK_CELLS;
    return performance.now() - sliceStartMs < limits.timeSliceMs ? undefined : pause();
  };
}

export const createAbortError = (): SystemError =>
  new SystemError('ERR_ABORTED', 'the call was stopped while it read its rows');
