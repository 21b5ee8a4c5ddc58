// The queue of jobs. Nothing tells in advance how long a job will run, so the queue watches the clock instead:
//
//   waiting jobs ── oldest first, when cores are free ───────────────────▶ run
//        └───────── small ones that have waited `overtakeAfterMs`, newest first ▶ run beside the others, one at a time
//
// An overtaker that turns out to be long makes room for the next. Overtakers take no cores from the queue, so they delay no
// job's start. The newest goes first, so that a request does not wait for a batch of jobs that has arrived before it.
import { onAbort } from '../../../base/abort.ts';
import { createCoreQueue } from './core-queue.ts';
import { limits } from '../../../base/limits.ts';

/** `isSmall`: its data is so small that it may run beside jobs that use all cores and most of the memory. */
type Job = { readonly threads: number; readonly isSmall: boolean };

type EndJob = () => void;

function createOvertakingLane() {
  const waiting: ((end: EndJob) => void)[] = [];
  let running = 0;
  /** The overtaker that has not yet turned out to be long. */
  let newest: object | undefined;
  const startNext = () => {
    if (newest !== undefined || running === limits.overtakersMax || waiting.length === 0) return;
    const job = (newest = {});
    const makeRoom = () => {
      if (newest === job) newest = undefined;
      startNext();
    };
    const timer = setTimeout(makeRoom, limits.longJobMs).unref();
    running += 1;
    waiting.pop()!(() => {
      clearTimeout(timer);
      running -= 1;
      makeRoom();
    });
  };
  /** Calls `start` in the job's turn. Returns a function that takes it out of the lane before that. */
  return (start: (end: EndJob) => void): (() => void) => {
    const timer = setTimeout(() => {
      waiting.push(start);
      startNext();
    }, limits.overtakeAfterMs).unref();
    return () => {
      clearTimeout(timer);
      if (waiting.includes(start)) waiting.splice(waiting.indexOf(start), 1);
    };
  };
}

/**
 * Returns a function that queues a job. Its result ends the job, and is no promise if the job may start at once.
 * @throws ERR_ABORTED if `signal` fires while the job waits
 */
export function createJobQueue(cores: number) {
  const queue = createCoreQueue(cores);
  const overtake = createOvertakingLane();
  return ({ threads, isSmall }: Job, signal: AbortSignal): EndJob | Promise<EndJob> => {
    const end = () => queue.end(threads);
    if (!signal.aborted && queue.tryTake(threads)) return end;
    const leaving = new AbortController();
    const stopListening = onAbort(signal, () => leaving.abort());
    const turn = queue.take(threads, leaving.signal)!;
    let endOvertaking: EndJob | undefined;
    const leaveLane = isSmall
      ? overtake((endJob) => {
          endOvertaking = endJob;
          leaving.abort();
        })
      : undefined;
    const leave = () => {
      stopListening();
      leaveLane?.();
    };
    return turn.then(
      () => {
        leave();
        // Both turns may come at once.
        endOvertaking?.();
        return end;
      },
      (thrown: unknown) => {
        leave();
        if (endOvertaking === undefined) throw thrown;
        return endOvertaking;
      },
    );
  };
}
