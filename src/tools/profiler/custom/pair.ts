// One run of a comparison: times two versions of each kernel alternately, on the same data. Every run has its own
// process, since the memory layout of code and data varies between processes and affects the times.
//
// Samples measure processor time, so time that goes to other programs does not count.
import { minBy } from '../../../base/lists.ts';
import { userConstants } from '../../../engine/memory/layout.ts';
import { createRepeater } from '../../../engine/wasm/repeat.ts';
import { processorMs, watchLoad } from '../load.ts';
import { findUncapturedLine, getVersion, instantiateInLab, withTrapDiagnosis } from './bench.ts';
import type { Bench, Input, InputLabel } from './bench.ts';
import type { Comparison } from './compare.ts';
import type { CompiledKernels } from './compiler.ts';
import type { CustomKernel } from './annotations.ts';
import { openWorkload } from './workload.ts';

export type PairTask = {
  readonly kind: 'pair';
  readonly kernels: readonly CustomKernel[];
  readonly after: Pick<CompiledKernels, 'bytes' | 'map'>;
  readonly before: Uint8Array;
};

/** Nanoseconds of a call. */
export type PairTimes = {
  readonly label: InputLabel;
  readonly before: number;
  readonly after: number;
};

export type PairRun = {
  readonly kernels: readonly {
    readonly name: string;
    readonly sizes: readonly PairTimes[];
    readonly comparison: Comparison;
    readonly uncapturedLine: number | undefined;
  }[];
  /** Number of processors that other programs used. */
  readonly others: number;
};

/** Processor time per sample. The system's resolution is a microsecond. */
const sampleMs = 2;
/** Samples of each version. */
const samples = 6;
/** A generated data size is skipped if a call takes longer than this. The smallest size is always timed. */
const maxCallMs = 100;

/** Two readings of the processor time may be this much closer than the truth. */
const resolutionMs = 0.002;

/** Makes the given number of calls, and returns the milliseconds of one. */
type Sample = (times: number) => number;

function sampleMean(run: (times: number) => void, times: number): number {
  const began = processorMs();
  run(times);
  return (processorMs() - began) / times;
}

/**
 * Times calls one by one, with `again` in between, and returns the fastest. The wall clock is exact for a short call,
 * and processor time for one that was interrupted.
 */
function sampleFastest(run: (times: number) => void, again: () => void, times: number): number {
  let fastestMs = Infinity;
  for (let i = 0; i < times; i++) {
    again();
    const [beganProcessorMs, beganMs] = [processorMs(), performance.now()];
    run(1);
    const [wallMs, usedMs] = [performance.now() - beganMs, processorMs() - beganProcessorMs];
    fastestMs = Math.min(fastestMs, wallMs, usedMs > 0 ? usedMs + resolutionMs : Infinity);
  }
  return fastestMs;
}

/** Finds how many calls fill a sample (at least 1), and the time per call. */
function calibrateCalls(sample: Sample): { calls: number; ms: number } {
  for (let times = 1; ; times *= 4) {
    const ms = sample(times);
    if (ms * times >= sampleMs / 4) return { calls: Math.max(1, Math.round(sampleMs / ms)), ms };
  }
}

/** The minimum time of each version; undefined if a call takes longer than `maxMs`. */
function timeInput(bench: Bench, input: Input, maxMs: number): PairTimes | undefined {
  const { lab, body } = bench;
  const { values, written, again } = input.load();
  const restoreData = lab.snapshot(...written);
  const versions = [bench.reference!, getVersion(bench)].map((version): Sample => {
    const run = createRepeater(instantiateInLab(version, lab), body.type, values);
    const { from, to } = userConstants;
    const restoreConstants = lab.snapshot([from, to - from]);
    return (times) => {
      restoreConstants();
      return again ? sampleFastest(run, again, times) : sampleMean(run, times);
    };
  });
  const counts = versions.map(calibrateCalls);
  if (counts.some(({ ms }) => ms > maxMs)) return undefined;
  // Both versions get the same number of calls: a kernel that changes its data then computes with the same numbers.
  const times = minBy(counts, (count) => count.calls);
  const minMs = versions.map(() => Infinity);
  for (let round = 0; round < samples; round++) {
    for (const i of round % 2 === 0 ? [0, 1] : [1, 0]) {
      restoreData();
      minMs[i] = Math.min(minMs[i]!, versions[i]!(times));
    }
  }
  const [before = 0, after = 0] = minMs.map((ms) => ms * 1e6);
  return { label: input.label, before, after };
}

function timeInputs(bench: Bench, inputs: readonly Input[]): readonly PairTimes[] {
  const sizes: PairTimes[] = [];
  for (const input of inputs) {
    const maxMs = sizes.length === 0 || bench.kernel.replay ? Infinity : maxCallMs;
    const times = withTrapDiagnosis(bench, input, () => timeInput(bench, input, maxMs));
    if (times === undefined) break;
    sizes.push(times);
  }
  return sizes;
}

export function timePair({ kernels, before, after }: PairTask): PairRun {
  const othersSince = watchLoad();
  const timed = kernels.map((kernel) => {
    const { name } = kernel;
    const reference = { bytes: before, name };
    const { bench, inputs, main, compare } = openWorkload({ kernel, compiled: after, reference });
    const uncapturedLine = findUncapturedLine(bench, [main]);
    const comparison = withTrapDiagnosis(bench, inputs[0]!, () => compare(reference));
    return { name, sizes: timeInputs(bench, inputs), comparison, uncapturedLine };
  });
  return { kernels: timed, others: othersSince() };
}
