// One budget of threads, passed down. A call that runs several fits divides its budget among them, and they may divide
// theirs again. A share travels with the fit's AbortSignal, which already reaches every nested fit and prediction.
//
//   crossValidate, 16 threads ─▶ 5 folds of 3 ─▶ the members of a stack, whose runs take turns at these 3
import { onAbort } from '../../../base/abort.ts';
import { upTo } from '../../../base/lists.ts';
import { createCoreQueue, type CoreQueue } from './core-queue.ts';

export type ThreadShare = {
  /** The most threads that a job may use at once. */
  readonly threads: number;
  /** The cores that a job reserves in the queue of the process. */
  readonly reserved: number;
  /** The threads of the outermost call. */
  readonly total: number;
  /** The cores of the outermost call. Every run and task takes its workers from them. */
  readonly cores: CoreQueue;
};

const shares = new WeakMap<AbortSignal, ThreadShare>();

export const findThreadShare = (signal: AbortSignal | undefined) => signal && shares.get(signal);

/** Returns `signal`, which now has the share of `source`. */
export function inheritThreadShare(signal: AbortSignal, source: AbortSignal): AbortSignal {
  if (shares.has(source)) shares.set(signal, shares.get(source)!);
  return signal;
}

export type Division = {
  /** The threads of the whole call, within the share of its signal. */
  readonly threads: number;
  /** Tasks that may run at once. */
  readonly lanes: number;
  /** False if one task may be most of the work, as a member of an ensemble may. */
  readonly areEqual: boolean;
  readonly signal: AbortSignal | undefined;
};

/** A task that is shorter would lose more by starting other threads than it gains from them. */
const longTaskMs = 500;

/**
 * Equal tasks get equal shares, and those of an incomplete last wave larger ones. Unequal tasks may each use nearly all
 * threads: those that do take turns, and the others run beside them.
 */
function countTaskThreads({ threads, lanes, areEqual }: Division, wave: number): number {
  if (areEqual) return Math.floor(threads / wave);
  return Math.max(threads - (lanes - 1), Math.ceil(0.75 * threads));
}

/**
 * Calls `run` for 0 … count − 1, each with a signal that has its share. A failure aborts the later tasks.
 * @throws the error of the first task that fails, as a loop would
 */
export async function mapSideBySide<T>(
  count: number,
  requested: Division,
  run: (index: number, signal: AbortSignal | undefined) => Promise<T>,
): Promise<T[]> {
  const outer = findThreadShare(requested.signal);
  const division = { ...requested, lanes: Math.min(requested.lanes, requested.threads, count) };
  const { threads, lanes } = division;
  const results: T[] = [];
  if (lanes <= 1) {
    for (const index of upTo(count)) results.push(await run(index, division.signal));
    return results;
  }
  const { total = threads, cores = createCoreQueue(threads) } = outer ?? {};
  const reserved = Math.max(1, Math.floor(Math.min(threads, outer?.reserved ?? threads) / lanes));
  const running = new Map<number, AbortController>();
  let [next, failedAt, failure, lastMs] = [0, count, undefined as unknown, 0];
  const runTask = async (index: number) => {
    const [controller, startMs] = [new AbortController(), performance.now()];
    const isLast = index >= count - (count % lanes) && lastMs > longTaskMs;
    const own = countTaskThreads(division, isLast ? count % lanes : lanes);
    shares.set(controller.signal, { threads: own, reserved, total, cores });
    running.set(index, controller);
    const stopListening = onAbort(division.signal, () => controller.abort(division.signal!.reason));
    try {
      results[index] = await run(index, controller.signal);
    } catch (error) {
      if (index < failedAt) [failedAt, failure] = [index, error];
      for (const [other, later] of running) if (other > index) later.abort();
    }
    stopListening();
    running.delete(index);
    lastMs = performance.now() - startMs;
  };
  await Promise.all(
    upTo(lanes).map(async () => {
      while (next < failedAt) await runTask(next++);
    }),
  );
  if (failedAt < count) throw failure;
  return results;
}
