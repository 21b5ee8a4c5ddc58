// Measures the calls of a job in processor time and memory, which other load on the machine hardly changes.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { attempt } from '../../src/base/attempt.ts';
import type { Library } from '../quality/library.ts';
import type { Context, Cost, Job } from './job.ts';

const shortMs = 8;

/** Starts a new peak of the resident set, and returns a function for its rise. That is 0 except on Linux. */
function watchMemory(): () => number {
  const readPeak = () =>
    Number(/VmHWM:\s*(\d+)/.exec(readFileSync('/proc/self/status', 'utf8'))![1]);
  const start = attempt(() => (writeFileSync('/proc/self/clear_refs', '5'), readPeak()));
  return () => (start === undefined ? 0 : Math.max(0, readPeak() - start) / 1024);
}

/** The processor's clock is coarse, and includes compilers and collectors. So a short call counts with its quickest repetition. */
async function measureCall<T>(call: () => T | Promise<T>, repeatedMs: number): Promise<[T, Cost]> {
  const [readMiB, start] = [watchMemory(), process.cpuUsage()];
  const result = await call();
  const [{ user, system }, MiB] = [process.cpuUsage(start), readMiB()];
  const cpuMs = (user + system) / 1000;
  if (cpuMs > repeatedMs) return [result, { ms: cpuMs, MiB }];
  let ms = Infinity;
  for (
    let calls = 0, totalMs = 0;
    calls < 2000 && (calls < 2 || totalMs < repeatedMs / 2);
    calls++
  ) {
    const startMs = performance.now();
    await call();
    const elapsedMs = performance.now() - startMs;
    [ms, totalMs] = [Math.min(ms, elapsedMs), totalMs + elapsedMs];
  }
  // A call that waits for threads or files takes longer than it computes.
  return [result, { ms: Math.min(ms, Math.max(cpuMs, shortMs / 2)), MiB }];
}

/** The cost of each call, or the message of its refusal. */
export type Costs = Record<string, Cost | string>;

/** `suspects`: the only calls to measure, with more repetitions. */
export async function measureJob(
  P: Library,
  job: Job,
  size: number,
  suspects?: ReadonlySet<string>,
): Promise<Costs> {
  const isSkipped = (name: string) => suspects?.has(name) === false;
  const repeatedMs = suspects ? 100 : shortMs;
  const costs: Costs = {};
  const time: Context['time'] = async (name, call) => {
    // Later calls need the results of these.
    const isNeeded = name.startsWith('fit') || (name === 'save' && !isSkipped('load'));
    if (isSkipped(name)) return isNeeded ? call() : undefined;
    try {
      const [result, cost] = await measureCall(call, repeatedMs);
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
      costs[name] = { ...(await measureCall(call, repeatedMs))[1], isRowCall: true };
  };
  const folder = mkdtempSync(join(tmpdir(), 'perpetuum-bench-'));
  try {
    await job.run({ P, size, folder, time, timeRow });
  } finally {
    rmSync(folder, { recursive: true });
  }
  return costs;
}
