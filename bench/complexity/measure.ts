// Measures the calls of a job in processor time and memory, which other load on the machine hardly changes.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { attempt } from '../../src/base/attempt.ts';
import type { Library } from '../quality/library.ts';
import type { Context, Cost, Costs, Job } from './job.ts';

/** In the first pass, a call that is shorter than this is repeated. */
const shortMs = 8;
/** A suspect is timed in batches of calls. Each has at least this processor time, and so its share of garbage collections. */
const [batchMs, batches] = [60, 3];

/** Starts a new peak of the resident set, and returns a function for its rise. That is 0 except on Linux. */
function watchMemory(): () => number {
  const readPeak = () =>
    Number(/VmHWM:\s*(\d+)/.exec(readFileSync('/proc/self/status', 'utf8'))![1]);
  const start = attempt(() => (writeFileSync('/proc/self/clear_refs', '5'), readPeak()));
  return () => (start === undefined ? 0 : Math.max(0, readPeak() - start) / 1024);
}

/** Returns a function for the processor time of all threads from now on. */
function watchProcessor(): () => number {
  const start = process.cpuUsage();
  return () => {
    const { user, system } = process.cpuUsage(start);
    return (user + system) / 1000;
  };
}

/** Refines `firstMs`, the processor time of the first call. */
type Timer = (call: () => unknown, firstMs: number) => Promise<number>;

/** The processor's clock is coarse, and includes compilers. So a short call counts with its quickest repetition. */
const timeQuickly: Timer = async (call, firstMs) => {
  if (firstMs > shortMs) return firstMs;
  let ms = Infinity;
  for (let calls = 0, totalMs = 0; calls < 2000 && (calls < 2 || totalMs < shortMs / 2); calls++) {
    const startMs = performance.now();
    await call();
    const elapsedMs = performance.now() - startMs;
    [ms, totalMs] = [Math.min(ms, elapsedMs), totalMs + elapsedMs];
  }
  // A call that waits for threads or files takes longer than it computes.
  return Math.min(ms, Math.max(firstMs, shortMs / 2));
};

/** The mean processor time of a call in the cheapest batch. The clock on the wall has no part in it. */
const timeInBatches: Timer = async (call, firstMs) => {
  let ms = Infinity;
  for (let batch = 0, totalMs = 0; batch < batches && totalMs < 30 * batchMs; batch++) {
    const readMs = watchProcessor();
    let calls = 0;
    // Reading the clock takes as long as a call for one row, so the calls between two readings double.
    for (let more = 1; readMs() < batchMs; calls += more, more = calls)
      for (let i = 0; i < more; i++) await call();
    [ms, totalMs] = [Math.min(ms, readMs() / calls), totalMs + readMs()];
  }
  return firstMs < batchMs ? ms : Math.min(ms, firstMs);
};

async function measureCall<T>(call: () => T | Promise<T>, timer: Timer): Promise<[T, Cost]> {
  const [readMiB, readMs] = [watchMemory(), watchProcessor()];
  const result = await call();
  const [firstMs, MiB] = [readMs(), readMiB()];
  return [result, { ms: await timer(call, firstMs), MiB }];
}

/** `suspects`: the only calls to measure, with more repetitions. */
export async function measureJob(
  P: Library,
  job: Job,
  size: number,
  suspects?: ReadonlySet<string>,
): Promise<Costs> {
  const isSkipped = (name: string) => suspects?.has(name) === false;
  const timer = suspects ? timeInBatches : timeQuickly;
  const costs: Costs = {};
  const time: Context['time'] = async (name, call) => {
    // Later calls need the results of these.
    const isNeeded = name.startsWith('fit') || (name === 'save' && !isSkipped('load'));
    if (isSkipped(name)) return isNeeded ? call() : undefined;
    try {
      const [result, cost] = await measureCall(call, timer);
      costs[name] = cost;
      return result;
    } catch (error) {
      if (!(error instanceof P.SystemError)) throw error;
      costs[name] = error.message.split('\n')[0]!;
      return undefined;
    }
  };
  const timeRow: Context['timeRow'] = async (name, call) => {
    await time(name, call);
    if (typeof costs[name] === 'object')
      costs[name] = { ...(await measureCall(call, timer))[1], isRowCall: true };
  };
  const folder = mkdtempSync(join(tmpdir(), 'perpetuum-bench-'));
  try {
    await job.run({ P, size, folder, time, timeRow });
  } finally {
    rmSync(folder, { recursive: true });
  }
  return costs;
}
