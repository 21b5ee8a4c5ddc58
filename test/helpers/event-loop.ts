// Measures for how long a call keeps the event loop from turning.
import { existsSync, readFileSync } from 'node:fs';
import { setImmediate } from 'node:timers/promises';

const statistics = `/proc/self/task/${process.pid}/schedstat`;
const { threadCpuUsage } = process as { threadCpuUsage?: () => NodeJS.CpuUsage };

/**
 * The processor time of the main thread in ms, which other threads and processes do not affect. Without Linux or Node.js
 * 22.19, it is the time that the event loop was not idle, which includes waiting for a core: use an idle machine then.
 */
function createThreadClock(): () => number {
  if (existsSync(statistics)) return () => parseInt(readFileSync(statistics, 'utf8')) / 1e6;
  if (threadCpuUsage === undefined) return () => performance.eventLoopUtilization().active;
  return () => {
    const { user, system } = threadCpuUsage();
    return (user + system) / 1000;
  };
}

const readThreadMs = createThreadClock();

/** The longest processor time between two turns of the event loop, from the call until it has settled. */
export async function measureLongestTurn(call: () => Promise<unknown>): Promise<number> {
  await setImmediate();
  let [lastMs, longestMs] = [readThreadMs(), 0];
  const tick = () => {
    const nowMs = readThreadMs();
    [lastMs, longestMs] = [nowMs, Math.max(longestMs, nowMs - lastMs)];
  };
  const timer = setInterval(tick, 1);
  await call().finally(() => clearInterval(timer));
  tick();
  return longestMs;
}
