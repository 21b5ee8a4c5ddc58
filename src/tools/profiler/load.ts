// Load of other programs on this machine while something is measured.
import { cpus } from 'node:os';

/** Total and busy processor time since boot, in milliseconds, summed over all processors. */
function readCpuTimes(): { readonly totalMs: number; readonly busyMs: number } {
  const times = cpus().map(({ times: { user, nice, sys, irq, idle } }) => {
    const worked = user + nice + sys + irq;
    return { all: worked + idle, worked };
  });
  return {
    totalMs: times.reduce((sum, { all }) => sum + all, 0),
    busyMs: times.reduce((sum, { worked }) => sum + worked, 0),
  };
}

/** Processor time of this process, in milliseconds. */
export function processorMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

/** Starts watching. The returned function gives the mean number of processors that other programs have kept busy. */
export function watchLoad(): () => number {
  const [before, selfBefore] = [readCpuTimes(), processorMs()];
  return () => {
    const [now, selfMs] = [readCpuTimes(), processorMs() - selfBefore];
    const all = now.totalMs - before.totalMs;
    if (all <= 0) return 0;
    return (Math.max(0, now.busyMs - before.busyMs - selfMs) / all) * cpus().length;
  };
}

/** A measurement counts as disturbed if other programs keep at least this many processors busy. */
const disturbedLoad = 0.25;

/** Warns when other programs disturb a measurement; `stillValid` names the figures that are still valid. */
export function loadWarning(others: number, stillValid: string): string | undefined {
  if (others < disturbedLoad) return undefined;
  const busy = `Other processes kept ${others.toFixed(1)} of ${cpus().length} processors busy`;
  return `${busy}: ${stillValid}.`;
}
