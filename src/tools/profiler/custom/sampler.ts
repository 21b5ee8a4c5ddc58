// Counts how often a marked kernel is at each site: this thread runs it in batches, and another one samples its cell.
//
//   this thread   │ batch 1 │ batch 2 ──── another program ──── │ batch 3 │
//   sampler         ▲ ▲ ▲ ▲   ▲ ▲ ▲   ▲   ▲   ▲   ▲   ▲   ▲ ▲ ▲   ▲ ▲ ▲ ▲
//
// While the kernel's thread is preempted, the sampler keeps counting the same line. So a batch counts only if the
// thread ran without interruption.

import { readFileSync } from 'node:fs';
import { minBy } from '../../../base/lists.ts';

/** Indices of the shared i32 cells: current site, the sampler's start and stop flags, current batch, sample counts. */
const [siteCell, startedCell, endCell, batchCell, countCells] = [0, 16, 32, 33, 48];
const maxBatches = 1024;
export const samplerBytes = (sites: number): number => 4 * (countCells + maxBatches * sites);

/** Mean time between samples. Sampling faster would slow the kernel, by contention for the cell. */
const everyNs = 10_000;
/** Usual sampling time, and the maximum if many batches are interrupted. */
const [targetMs, longestMs] = [120, 5000];
/** A batch counts as interrupted if the thread waited for a processor for more than this share of it. */
const maxWaitShare = 0.02;
/** If the OS reports no waiting time, a batch counts as interrupted if it exceeds the shortest by this factor. */
const interruptionFactor = 1.15;
/** With this many samples a share is accurate to 4 percentage points, at 99.8 % confidence. */
const targetSamples = 1500;

/** The sampling thread. Its intervals are random, so that they do not fall in step with the kernel's loops. */
export function runSampler(memory: WebAssembly.Memory, at: number): void {
  const cells = new Int32Array(memory.buffer, at);
  const sites = Atomics.load(cells, endCell + 2);
  Atomics.store(cells, startedCell, 1);
  Atomics.notify(cells, startedCell);
  let random = 1;
  while (Atomics.load(cells, endCell) === 0) {
    const batch = Atomics.load(cells, batchCell);
    cells[countCells + batch * sites + Atomics.load(cells, siteCell)]! += 1;
    random = (Math.imul(random, 1664525) + 1013904223) >>> 0;
    const next = process.hrtime.bigint() + BigInt(Math.floor((0.5 + random / 2 ** 32) * everyNs));
    while (process.hrtime.bigint() < next);
  }
  Atomics.store(cells, endCell, 2);
  Atomics.notify(cells, endCell);
}

/** Milliseconds that this thread has waited for a processor, which Linux counts; undefined elsewhere. */
function delayMs(): number | undefined {
  try {
    const [, delayNs] = readFileSync('/proc/thread-self/schedstat', 'latin1').split(' ');
    return Number(delayNs) / 1e6;
  } catch {
    return undefined;
  }
}

type Batch = { readonly ms: number; readonly waitedMs: number | undefined };

/** The 1-based indices of the uninterrupted batches. */
function listUninterrupted(batches: readonly Batch[]): readonly number[] {
  const shortest = minBy(batches, ({ ms }) => ms);
  return batches.flatMap(({ ms, waitedMs }, i) => {
    const isUninterrupted =
      waitedMs === undefined ? ms <= interruptionFactor * shortest : waitedMs <= maxWaitShare * ms;
    return isUninterrupted ? [i + 1] : [];
  });
}

export type Samples = {
  /** Number of samples of each site. */
  readonly counts: readonly number[];
  /** False if so many batches were interrupted that the counts are unreliable. */
  readonly isReliable: boolean;
};

type SamplingOptions = {
  readonly sites: number;
  readonly start: () => void;
  /** Runs a batch: calls for about a millisecond. Work that it passes to `unsampled` does not count. */
  readonly run: (unsampled: (work: () => void) => void) => void;
};

/** Runs a marked kernel while another thread samples it. `at`: address of the zeroed cells. */
export function sampleWhile(
  memory: WebAssembly.Memory,
  at: number,
  { sites, start, run }: SamplingOptions,
): Samples {
  const cells = new Int32Array(memory.buffer, at);
  Atomics.store(cells, endCell + 2, sites);
  start();
  Atomics.wait(cells, startedCell, 0);
  // Batch 0 does not count.
  const unsampled = (work: () => void) => {
    const batch = Atomics.exchange(cells, batchCell, 0);
    work();
    Atomics.store(cells, batchCell, batch);
  };
  // The first call compiles the kernel.
  run(unsampled);
  const batches: Batch[] = [];
  const sumBatches = (numbers: readonly number[]): readonly number[] =>
    Array.from({ length: sites }, (_, site) =>
      numbers.reduce((sum, batch) => sum + cells[countCells + batch * sites + site]!, 0),
    );
  const collect = (): Samples => {
    const counts = sumBatches(listUninterrupted(batches));
    const samples = counts.reduce((sum, count) => sum + count, 0);
    // If all batches were interrupted, use their counts anyway.
    return {
      counts: samples > 0 ? counts : sumBatches(batches.map((_, i) => i + 1)),
      isReliable: samples >= targetSamples,
    };
  };
  const began = performance.now();
  let delay = delayMs();
  while (batches.length + 1 < maxBatches) {
    Atomics.store(cells, batchCell, batches.length + 1);
    const from = performance.now();
    run(unsampled);
    const now = performance.now();
    Atomics.store(cells, batchCell, 0);
    const before = delay;
    delay = delayMs();
    const waitedMs = before === undefined || delay === undefined ? undefined : delay - before;
    batches.push({ ms: now - from, waitedMs });
    if (now - began > longestMs || (now - began > targetMs && collect().isReliable)) break;
  }
  Atomics.store(cells, endCell, 1);
  Atomics.wait(cells, endCell, 1);
  return collect();
}
