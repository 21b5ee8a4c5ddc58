// The number of worker threads. The command line, the library and jobs all need it, so it is in `base`.
import { getMemoryLimit } from './resource-limits.ts';
import { usefulCores } from './cores.ts';
import { configError } from './errors.ts';
import { msg } from './message.ts';
import { limits } from './limits.ts';
import { estimateInputBytes } from './small-files.ts';

/** Resources that a process may use. */
type Resources = {
  /** Cores that are worth a thread. */
  readonly cores: number;
  /** Memory of the machine, or the limit of the container if that is less. */
  readonly bytes: number;
  /** Size of the job's files; Infinity if unknown. */
  readonly fileBytes?: number;
};

/** Memory of a run on this many threads without data. */
export const estimateOverheadBytes = (threads: number): number =>
  limits.processBytes + threads * limits.threadBytes;

/** One worker per core. Fewer if threads would take over half of the memory, or if there is too little data. */
export function chooseThreadCount({ cores, bytes, fileBytes = Infinity }: Resources): number {
  const maxByMemory = Math.floor((bytes / 2 - limits.processBytes) / limits.threadBytes);
  const maxByData = Math.ceil(fileBytes / limits.slowJobBytes);
  return Math.max(1, Math.min(cores, maxByMemory, maxByData, limits.workersMax));
}

/** Read once: every fit and prediction needs it. */
let memoryBytes: number | undefined;

/** Default thread count for a job that reads `files`. If the list is empty, the data size counts as unknown. */
export function defaultThreads(files: readonly string[] = []): number {
  return chooseThreadCount({
    cores: usefulCores(),
    bytes: (memoryBytes ??= getMemoryLimit()),
    ...(files.length > 0 && { fileBytes: estimateInputBytes(files) }),
  });
}

/** The threads of a library call with the option `memory`, which is for the data. They add at most a quarter to it. */
export function limitThreadsByMemory(threads: number, memory = Infinity): number {
  const fitting = Math.floor(memory / 4 / limits.threadBytes);
  return Math.min(
    checkThreads(threads),
    fitting > limits.earlyWorkers ? fitting : limits.earlyWorkers,
  );
}

/** The number of workers n that minimizes workNs / n + n × the time to spawn one. */
export const countWorthwhileWorkers = (workNs: number): number =>
  Math.max(limits.earlyWorkers, Math.floor(Math.sqrt(workNs / limits.workerSpawnNs)));

/** The time of a typical training for each entry of its data, and the bytes of an entry in a file. */
const [trainingEntryNs, entryFileBytes] = [120, 8];

/** The workers to start while data of this many entries is loaded. A run that starts its own has to wait for them. */
export const countEarlyWorkers = (entries: number): number =>
  countWorthwhileWorkers(Number.isFinite(entries) ? entries * trainingEntryNs : 0);

export const estimateFileEntries = (files: readonly string[]): number =>
  estimateInputBytes(files) / entryFileBytes;

/** The time from the spawn of a thread until it can work. */
const threadStartNs = 60_000_000;

/** True if a run of `runNs` on one thread ends sooner if it waits for `wanted` workers, than on those that are `ready`. */
export const isWorthWaiting = (runNs: number, ready: number, wanted: number): boolean =>
  runNs / ready - runNs / wanted > threadStartNs;

/** The largest number of threads, at most `threads`, that `fits`; 0 if none does. */
export function countFittingThreads(threads: number, fits: (threads: number) => boolean): number {
  let count = threads;
  while (count > 0 && !fits(count)) count -= 1;
  return count;
}

/** What each worker adds to a step: the scheduler writes its work and reads its report, one worker after the other. */
const workerMessageNs = 25_000;

/** The number of workers n, at most `threads`, that minimizes a step's time: stepNs / n + n × a worker's messages. */
export function countBusyWorkers(stepNs: number, threads: number): number {
  if (stepNs < 2 * limits.workerStepNs) return 1;
  return Math.min(threads, Math.floor(Math.sqrt(stepNs / workerMessageNs)));
}

/** The number near `workers`, at most `threads`, that gives all workers equally many tasks. A step waits for the one with most. */
export function evenOutWorkers(workers: number, tasks: number, threads: number): number {
  if (workers >= Math.min(tasks, threads)) return Math.min(tasks, threads);
  return Math.min(threads, Math.ceil(tasks / Math.round(tasks / workers)));
}

/**
 * Number of workers, at most `threads`, for a run. `stepNs`: time of a step on one thread. More workers are not always
 * faster: all wait for each other at the end of a step, and each has to load the code of the run.
 */
export function chooseWorkerCount(stepNs: number, threads: number): number {
  const workers = countBusyWorkers(stepNs, threads);
  return stepNs * (1 - 1 / workers) >= limits.sharedStepNs / 2 ? workers : 1;
}

/**
 * Number of workers, at most `threads`, for a run of short steps. `stepNs`: time of a step on one thread. Returns 1
 * unless extra workers save more time than they take to start.
 */
export function chooseWorkersForShortSteps(
  { steps, stepNs }: Readonly<Record<'steps' | 'stepNs', number>>,
  threads: number,
): number {
  // A shorter share of a step would mostly add work: each worker reads all parameters again.
  const workers = Math.max(1, Math.min(threads, Math.floor(stepNs / limits.workerStepNs)));
  const savedNs = steps * (stepNs - stepNs / workers);
  return savedNs < limits.workerStartNs ? 1 : workers;
}

/** @throws ERR_CONFIG for an impossible number of threads */
export function checkThreads(threads: number): number {
  if (Number.isInteger(threads) && threads >= 1 && threads <= limits.workersMax) return threads;
  const rule = msg`--threads must be an integer from 1 to ${limits.workersMax}`;
  throw configError(rule, threads);
}
