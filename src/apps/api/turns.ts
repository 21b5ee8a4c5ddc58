// A queue for the processor cores: jobs start in order of arrival, as long as there are free cores for their
// threads. A job with more threads than there are cores runs alone.
import { SystemError } from '../../base/errors.ts';

type Turns = {
  /**
   * Resolves when the job may start. Returns undefined if it may start at once.
   * @throws ERR_ABORTED if `signal` fires while the job waits
   */
  take(threads: number, signal: AbortSignal): Promise<void> | undefined;
  /** Ends a turn that was taken for `threads` threads. */
  end(threads: number): void;
  /** Resolves when all pending turns have ended. */
  over(): Promise<void>;
};

export function createTurns(cores: number): Turns {
  const waiting: { readonly threads: number; readonly start: () => void }[] = [];
  const watching: (() => void)[] = [];
  /** Number of threads of running jobs. */
  let busy = 0;

  const begin = (threads: number): boolean => {
    if (busy > 0 && busy + threads > cores) return false;
    busy += threads;
    return true;
  };
  const startNext = () => {
    for (let [next] = waiting; next !== undefined && begin(next.threads); [next] = waiting) {
      waiting.shift();
      next.start();
    }
    if (busy === 0) for (const tell of watching.splice(0)) tell();
  };

  return {
    take(threads, signal) {
      const aborted = () => new SystemError('ERR_ABORTED', 'the run was stopped before its end');
      if (signal.aborted) return Promise.reject(aborted());
      if (waiting.length === 0 && begin(threads)) return undefined;
      return new Promise<void>((resolve, reject) => {
        const one = {
          threads,
          start() {
            signal.removeEventListener('abort', leave);
            resolve();
          },
        };
        const leave = () => {
          waiting.splice(waiting.indexOf(one), 1);
          reject(aborted());
          startNext();
        };
        waiting.push(one);
        signal.addEventListener('abort', leave, { once: true });
      });
    },
    end(threads) {
      busy -= threads;
      startNext();
    },
    async over() {
      if (busy > 0) await new Promise<void>((resolve) => watching.push(resolve));
    },
  };
}
