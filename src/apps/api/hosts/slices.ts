// Reads a caller's rows and streams in time slices. Unlike in `runCooperatively`, a step may itself have to wait.
import { limits } from '../../../base/limits.ts';
import { createSlicer } from '../../../base/run-cooperatively.ts';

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
  const endStep = createSlicer(signal);
  return (cells) => {
    untilCheck -= cells;
    if (untilCheck >= 0) return undefined;
    untilCheck = CHECK_CELLS;
    return endStep();
  };
}
