// Runs asynchronous tasks one at a time, in the order of their calls. A task never starts before its call has returned.
import { createAbortError, onAbort } from '../../../base/abort.ts';
import { yieldIfDue } from '../../../base/run-cooperatively.ts';

/** @throws ERR_ABORTED if `signal` fires while the task waits */
export type TakeTurn = <T>(task: () => T | Promise<T>, signal?: AbortSignal) => Promise<T>;

export function createTurns(): TakeTurn {
  let last: Promise<void> = Promise.resolve();
  return (task, signal) =>
    new Promise((resolve, reject) => {
      const stopListening = onAbort(signal, () => reject(createAbortError(signal!)));
      last = last
        .then(async () => {
          // Otherwise a long series of short tasks would starve timers and I/O.
          await yieldIfDue();
          stopListening();
          if (!signal?.aborted) resolve(await task());
        })
        .catch(reject);
    });
}
