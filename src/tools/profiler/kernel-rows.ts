// Sums the time of each kernel over all threads of a run, and compares it with the limits of the machine. Pure.
import type { KernelTimes } from '../../engine/memory/kernel-meter.ts';
import type { Work } from '../../engine/wasm/trace-analysis.ts';
import type { RankProfile } from './tracks.ts';
import { findLimit, type Limit } from './roofline.ts';
import type { MachineLimits } from './rates.ts';

export type KernelRow = {
  readonly name: string;
  /** True if the kernel comes from the program's own module. */
  readonly isCustom: boolean;
  readonly calls: number;
  readonly seconds: number;
  /** The kernel's share of the threads' busy time. */
  readonly share: number;
  /** Undefined if the cost of the kernel's calls is unknown. */
  readonly cost?: Work & {
    readonly gigabytesPerSecond: number;
    readonly gigaoperationsPerSecond: number;
    /** The machine limit that the kernel is closest to. With its data in caches, a kernel may exceed a memory limit. */
    readonly limit: Limit;
  };
};

type Sums = KernelTimes & { readonly threads: number };

function addWork(a: Work | undefined, b: Work | undefined): Work | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  const { bytes, operations, loads } = a;
  return {
    bytes: bytes + b.bytes,
    operations: operations + b.operations,
    loads: loads + b.loads,
  };
}

function sumByKernel(threads: readonly RankProfile[]): readonly Sums[] {
  const sums = new Map<string, Sums>();
  for (const { name, isCustom, calls, ms, cost } of threads.flatMap(({ kernels }) => kernels)) {
    const key = `${name} ${isCustom}`;
    const before = sums.get(key);
    sums.set(key, {
      name,
      isCustom,
      calls: calls + (before?.calls ?? 0),
      ms: ms + (before?.ms ?? 0),
      threads: 1 + (before?.threads ?? 0),
      cost: addWork(cost, before?.cost),
    });
  }
  return [...sums.values()];
}

/** Peak rates per thread, per nanosecond, when `threads` threads run the same kernel. */
function peakRates(threads: number, { one, all, threads: threadCount }: MachineLimits): Work {
  const [rates, sharers] = threads === 1 ? [one, 1] : [all, threadCount];
  const perThread = (rate: number) => rate / sharers / 1e9;
  return {
    bytes: perThread(Math.max(rates.readBytes, rates.copyBytes)),
    operations: perThread(rates.fusedOperations ?? rates.operations),
    loads: perThread(rates.randomLoads),
  };
}

function computeCost({ ms, threads, cost }: Sums, machine: MachineLimits): KernelRow['cost'] {
  if (cost === undefined || ms === 0) return undefined;
  const ns = ms * 1e6;
  return {
    ...cost,
    gigabytesPerSecond: cost.bytes / ns,
    gigaoperationsPerSecond: cost.operations / ns,
    limit: findLimit(cost, ns, peakRates(threads, machine)),
  };
}

/** Milliseconds in which a thread was neither waiting nor idle. */
function busyMs({ beganMs, endedMs, causes }: RankProfile): number {
  return endedMs - beganMs - causes.waiting - causes.idle;
}

/** Rows of kernels, the longest time first. */
export function kernelRows(
  threads: readonly RankProfile[],
  machine: MachineLimits,
): readonly KernelRow[] {
  const busy = threads.reduce((sum, thread) => sum + busyMs(thread), 0);
  return [...sumByKernel(threads)]
    .sort((a, b) => b.ms - a.ms)
    .map((sums): KernelRow => {
      const { name, isCustom, calls, ms } = sums;
      const cost = computeCost(sums, machine);
      return { name, isCustom, calls, seconds: ms / 1000, share: ms / busy, ...(cost && { cost }) };
    });
}
