// Counts the cores that are worth using. A bulk-synchronous run waits for its slowest thread in every clock, so slow
// cores beside fast ones can cost more than they add.
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { maxBy } from './lists.ts';
import { getResourceLimits } from './resource-limits.ts';

/**
 * Number of cores to use when each gets the same work. Picks the n fastest cores, with the n that maximises
 * n × (speed of the slowest of them).
 */
export function chooseCoreCount(speeds: readonly number[]): number {
  const sorted = [...speeds].sort((a, b) => b - a);
  const sums = sorted.map((speed, i) => speed * (i + 1));
  return sums.lastIndexOf(maxBy(sums)) + 1;
}

/** Number of performance cores of an Apple processor, from the output of `sysctl hw`. */
export function parsePerformanceCores(text: string): number | undefined {
  const levels = new Map<string, { name?: string; logicalcpu?: string }>();
  for (const [, level = '', key = '', value = ''] of text.matchAll(
    /^hw\.(perflevel\d+)\.(name|logicalcpu): (.*)$/gm,
  )) {
    levels.set(level, { ...levels.get(level), [key]: value });
  }
  const fast = [...levels].filter(([level, { name }]) =>
    name === undefined ? level === 'perflevel0' : name !== 'Efficiency',
  );
  return fast.reduce((sum, [, { logicalcpu }]) => sum + Number(logicalcpu), 0) || undefined;
}

function countLinuxFastCores(): number | undefined {
  const speeds: number[] = [];
  const file = () => `/sys/devices/system/cpu/cpu${speeds.length}/cpu_capacity`;
  while (existsSync(file())) speeds.push(Number(readFileSync(file(), 'utf8')));
  return speeds.length === 0 ? undefined : chooseCoreCount(speeds);
}

function countFastCores(): number | undefined {
  try {
    if (process.platform === 'linux') return countLinuxFastCores();
    if (process.platform !== 'darwin' || process.arch !== 'arm64') return undefined;
    return parsePerformanceCores(
      execFileSync('/usr/sbin/sysctl', ['hw'], {
        encoding: 'utf8',
        timeout: 1000,
        stdio: ['ignore', 'pipe', 'ignore'],
      }),
    );
  } catch {
    return undefined; // Systems that do not report speeds: every core counts.
  }
}

let cached: { readonly count: number | undefined } | undefined;

/** Cores that this process may keep busy. A container's CPU quota may be lower than the machine's core count. */
export function usableCores(): number {
  return Math.min(availableParallelism(), Math.max(1, Math.ceil(getResourceLimits().cores)));
}

/** The usable cores without the slow ones, which would delay the others. */
export function usefulCores(): number {
  cached ??= { count: countFastCores() };
  return Math.min(usableCores(), cached.count ?? Infinity);
}
