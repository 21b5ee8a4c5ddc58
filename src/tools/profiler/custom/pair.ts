// One run of a comparison: times two versions of each kernel alternately, on the same data. Every run has its own
// process, since the memory layout of code and data varies between processes and affects the times.
//
// Samples measure processor time, so time that goes to other programs does not count.
import { KernelLab } from '../kernel-lab.ts';
import { processorMs, watchLoad } from '../load.ts';
import { createRepeater } from '../../../engine/wasm/repeat.ts';
import {
  compareWithReference,
  generateData,
  withTrapDiagnosis,
  instantiateInLab,
  createBench,
  listDataSizes,
  traceKernel,
} from './bench.ts';
import type { Bench, Call } from './bench.ts';
import type { Comparison } from './compare.ts';
import type { CompiledKernels } from './compiler.ts';
import type { CustomKernel } from './annotations.ts';

export type PairTask = {
  readonly kind: 'pair';
  readonly kernels: readonly CustomKernel[];
  readonly after: Pick<CompiledKernels, 'bytes' | 'map'>;
  readonly before: Uint8Array;
};

/** Nanoseconds of a call with data of about `bytes` bytes. */
export type PairTimes = {
  readonly bytes: number;
  readonly size: number | undefined;
  readonly before: number;
  readonly after: number;
};

export type PairRun = {
  readonly kernels: readonly {
    readonly name: string;
    readonly sizes: readonly PairTimes[];
    readonly comparison: Comparison;
  }[];
  /** Number of processors that other programs used. */
  readonly others: number;
};

/** Processor time per sample. The system's resolution is a microsecond. */
const sampleMs = 2;
/** Samples of each version. */
const samples = 6;
/** A data size is skipped if a call takes longer than this. The smallest size is always timed. */
const maxCallMs = 100;

/** Processor time of a call in milliseconds, averaged over `times` calls. */
function sample(run: (times: number) => void, times: number): number {
  const began = processorMs();
  run(times);
  return (processorMs() - began) / times;
}

/** Finds how many calls fill a sample (at least 1), and the time per call. */
function calibrateCalls(run: (times: number) => void): { calls: number; ms: number } {
  for (let times = 1; ; times *= 4) {
    const ms = sample(run, times);
    if (ms * times >= sampleMs / 4) return { calls: Math.max(1, Math.round(sampleMs / ms)), ms };
  }
}

type Pair = {
  readonly bench: Bench;
  readonly versions: readonly Call[];
  /** Names of the arrays that a call changes. */
  readonly changed: ReadonlySet<string | undefined>;
};

/** The minimum time of each version; undefined if a call takes longer than `maxMs`. */
function timeSize(
  { bench, versions, changed }: Pair,
  bytes: number,
  maxMs: number,
): PairTimes | undefined {
  const { values, regions, size } = generateData(bench, bytes);
  const written = regions.filter(({ name }) => changed.has(name));
  const restore = bench.lab.snapshot(
    ...written.map(({ at, bytes: length }) => [at, length] as const),
  );
  const runs = versions.map((version) => createRepeater(version, bench.body.type, values));
  const counts = runs.map(calibrateCalls);
  if (counts.some(({ ms }) => ms > maxMs)) return undefined;
  // Both versions get the same number of calls: a kernel that changes its data then computes with the same numbers.
  const times = Math.min(...counts.map((count) => count.calls));
  const minMs = runs.map(() => Infinity);
  for (let round = 0; round < samples; round++) {
    for (const i of round % 2 === 0 ? [0, 1] : [1, 0]) {
      restore();
      minMs[i] = Math.min(minMs[i]!, sample(runs[i]!, times));
    }
  }
  const [before = 0, after = 0] = minMs.map((ms) => ms * 1e6);
  return { bytes, size, before, after };
}

function timeAllSizes(pair: Pair): readonly PairTimes[] {
  const sizes: PairTimes[] = [];
  for (const bytes of listDataSizes(pair.bench)) {
    const maxMs = sizes.length === 0 ? Infinity : maxCallMs;
    const times = withTrapDiagnosis(pair.bench, bytes, () => timeSize(pair, bytes, maxMs));
    if (times === undefined) break;
    sizes.push(times);
  }
  return sizes;
}

export function timePair({ kernels, before, after }: PairTask): PairRun {
  const lab = new KernelLab();
  const othersSince = watchLoad();
  const [old, current] = [before, after.bytes].map((bytes) => instantiateInLab(bytes, lab));
  const timed = kernels.map((kernel) => {
    const { name } = kernel;
    const bench = createBench(lab, kernel, after);
    const versions = [old![name]!, current![name]!];
    const { facts } = traceKernel(bench);
    const written = facts.accesses.filter(({ writes }) => writes);
    const changed = new Set(written.map(({ region }) => region));
    const compare = () => compareWithReference(bench, versions[0]!, facts);
    const comparison = withTrapDiagnosis(bench, listDataSizes(bench)[0]!, compare);
    return { name, sizes: timeAllSizes({ bench, versions, changed }), comparison };
  });
  return { kernels: timed, others: othersSince() };
}
