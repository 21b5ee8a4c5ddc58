// Runs long work in steps without blocking the event loop: signals, deadlines and messages are handled in between.
import { limits } from './limits.ts';
import { throwIfAborted } from './abort.ts';
import { nextTurn } from './next-turn.ts';

/** Work runs for this long in each turn, even if other work has used up the slice. */
const shareMinMs = 1;

/** When the first long work of this turn of the event loop began. */
let sliceStartMs: number | undefined;

/**
 * Returns a function for long work to call between its steps. It returns a promise for the next turn of the event loop if
 * the time slice is over. All work in a turn shares one slice, so calls in sequence or side by side do not add up.
 * @throws ERR_ABORTED, from the promise
 */
export function createSlicer(signal: AbortSignal | undefined): () => Promise<void> | undefined {
  let startMs = performance.now();
  const pause = async () => {
    await nextTurn();
    throwIfAborted(signal, 'the run was aborted');
    startMs = performance.now();
  };
  return () => {
    const nowMs = performance.now();
    if (nowMs - startMs < shareMinMs) return undefined;
    if (sliceStartMs === undefined) {
      sliceStartMs = startMs;
      void nextTurn().then(() => (sliceStartMs = undefined));
    }
    return nowMs - sliceStartMs < limits.timeSliceMs ? undefined : pause();
  };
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
