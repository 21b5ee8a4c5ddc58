// Runs long work in steps without blocking the event loop: signals, deadlines and messages are handled in between.
import { setImmediate } from 'node:timers/promises';
import { SystemError } from './errors.ts';
import { limits } from './limits.ts';

/** Runs all steps. The event loop is blocked for at most `limits.turnMs` plus one step. */
export async function unhurried<T>(
  steps: Iterator<void, T>,
  signal: AbortSignal | undefined,
): Promise<T> {
  let sinceMs = performance.now();
  for (;;) {
    const { value, done } = steps.next();
    if (done === true) return value;
    if (performance.now() - sinceMs < limits.turnMs) continue;
    await setImmediate();
    if (signal?.aborted) throw new SystemError('ERR_ABORTED', 'the run was stopped before its end');
    sinceMs = performance.now();
  }
}
