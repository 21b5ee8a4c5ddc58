// A queue for the processor cores: jobs start in order of arrival, as long as there are free cores for their
// threads. A job with more threads than there are cores runs alone.
import { onAbort } from '../../../base/abort.ts';
import { SystemError } from '../../../base/errors.ts';
import { isPromise } from '../../../base/built-ins.ts';

/** Calls `next` at once, unless `value` is a promise. */
export const whenReady = <T, U>(value: T | Promise<T>, next: (value: T) => U | Promise<U>) =>
  isPromise(value) ? value.then(next) : next(value);

export type CoreQueue = {
  /**
   * Resolves when the job may start. Returns undefined if it may start at once.
   * @throws ERR_ABORTED if `signal` fires while the job waits
   */
  take(threads: number, signal: AbortSignal): Promise<void> | undefined;
  /** Takes the cores if the job may start at once. */
  tryTake(threads: number): boolean;
  /** Releases the cores that were acquired for `threads` threads. */
  end(threads: number): void;
  isBusy(): boolean;
  /** Resolves when all pending jobs have ended. */
  drained(): Promise<void>;
};

export function createCoreQueue(cores: number): CoreQueue {
  const waiting: { readonly threads: number; readonly start: () => void }[] = [];
  const drainListeners: (() => void)[] = [];
  /** Number of threads of running jobs. */
  let busy = 0;

  const tryAcquire = (threads: number): boolean => {
    if (busy > 0 && busy + threads > cores) return false;
    busy += threads;
    return true;
  };
  const startNext = () => {
    for (let [next] = waiting; next !== undefined && tryAcquire(next.threads); [next] = waiting) {
      waiting.shift();
      next.start();
    }
    if (busy === 0) for (const notify of drainListeners.splice(0)) notify();
  };

  const tryTake = (threads: number) => waiting.length === 0 && tryAcquire(threads);

  return {
    tryTake,
    take(threads, signal) {
      const aborted = () => new SystemError('ERR_ABORTED', 'the run was aborted');
      if (signal.aborted) return Promise.reject(aborted());
      if (tryTake(threads)) return undefined;
      return new Promise<void>((resolve, reject) => {
        const waiter = {
          threads,
          start() {
            stopListening();
            resolve();
          },
        };
        waiting.push(waiter);
        const stopListening = onAbort(signal, () => {
          waiting.splice(waiting.indexOf(waiter), 1);
          reject(aborted());
          startNext();
          stopListening();
        });
      });
    },
    end(threads) {
      busy -= threads;
      startNext();
    },
    isBusy: () => busy > 0,
    async drained() {
      if (busy > 0) await new Promise<void>((resolve) => drainListeners.push(resolve));
    },
  };
}
