// Runs long work in steps without blocking the event loop: signals, deadlines and messages are handled in between.
import { setImmediate } from 'node:timers/promises';
import { SystemError } from './errors.ts';
import { limits } from './limits.ts';

/** Runs all steps. The event loop is blocked for at most `limits.timeSliceMs` plus one step. */
export async function runCooperatively<T>(
  steps: Iterator<void, T>,
  signal: AbortSignal | undefined,
): Promise<T> {
  let sliceStartMs = performance.now();
  for (;;) {
    const { value, done } = steps.next();
    if (done === true) return value;
    if (performance.now() - sliceStartMs < limits.timeSliceMs) continue;
    await setImmediate();
    if (signal?.aborted) throw new SystemError('ERR_ABORTED', 'the run was aborted');
    sliceStartMs = performance.now();
  }
}
