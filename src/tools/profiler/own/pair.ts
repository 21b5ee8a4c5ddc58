// One run of a comparison: times two versions of each kernel alternately, on the same data. Every run has its own
// process, since the memory layout of code and data varies between processes and affects the times.
//
// Samples measure processor time, so time that goes to other programs does not count.
import { Lab } from '../kernel-lab.ts';
import { processorMs, watchLoad } from '../load.ts';
import { repeated } from '../../../engine/wasm/repeat.ts';
import { compareWith, dataFor, explained, open, openBench, sizesOf, trace } from './bench.ts';
import type { Bench, Call } from './bench.ts';
import type { Comparison } from './compare.ts';
import type { Compiled } from './compiler.ts';
import type { OwnKernel } from './notes.ts';

export type PairTask = {
  readonly kind: 'pair';
  readonly kernels: readonly OwnKernel[];
  readonly after: Pick<Compiled, 'bytes' | 'map'>;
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
const callMsMost = 100;

/** Processor time of a call in milliseconds, averaged over `times` calls. */
function sample(run: (times: number) => void, times: number): number {
  const began = processorMs();
  run(times);
  return (processorMs() - began) / times;
}

/** Finds how many calls fill a sample (at least 1), and the time per call. */
function callsFor(run: (times: number) => void): { times: number; ms: number } {
  for (let times = 1; ; times *= 4) {
    const ms = sample(run, times);
    if (ms * times >= sampleMs / 4) return { times: Math.max(1, Math.round(sampleMs / ms)), ms };
  }
}

type Pair = {
  readonly bench: Bench;
  readonly versions: readonly Call[];
  /** Names of the arrays that a call changes. */
  readonly changed: ReadonlySet<string | undefined>;
};

/** The minimum time of each version; undefined if a call takes longer than `mostMs`. */
function timesAt(
  { bench, versions, changed }: Pair,
  bytes: number,
  mostMs: number,
): PairTimes | undefined {
  const { values, regions, size } = dataFor(bench, bytes);
  const kept = regions.filter(({ name }) => changed.has(name));
  const restore = bench.lab.keep(...kept.map(({ at, bytes: length }) => [at, length] as const));
  const runs = versions.map((version) => repeated(version, bench.body.type, values));
  const counts = runs.map(callsFor);
  if (counts.some(({ ms }) => ms > mostMs)) return undefined;
  // Both versions get the same number of calls: a kernel that changes its data then computes with the same numbers.
  const times = Math.min(...counts.map((count) => count.times));
  const least = runs.map(() => Infinity);
  for (let turn = 0; turn < samples; turn++) {
    for (const i of turn % 2 === 0 ? [0, 1] : [1, 0]) {
      restore();
      least[i] = Math.min(least[i]!, sample(runs[i]!, times));
    }
  }
  const [before = 0, after = 0] = least.map((ms) => ms * 1e6);
  return { bytes, size, before, after };
}

function allTimes(pair: Pair): readonly PairTimes[] {
  const sizes: PairTimes[] = [];
  for (const bytes of sizesOf(pair.bench)) {
    const mostMs = sizes.length === 0 ? Infinity : callMsMost;
    const times = explained(pair.bench, bytes, () => timesAt(pair, bytes, mostMs));
    if (times === undefined) break;
    sizes.push(times);
  }
  return sizes;
}

export function timePair({ kernels, before, after }: PairTask): PairRun {
  const lab = new Lab();
  const othersSince = watchLoad();
  const [old, own] = [before, after.bytes].map((bytes) => open(bytes, lab));
  const timed = kernels.map((kernel) => {
    const { name } = kernel;
    const bench = openBench(lab, kernel, after);
    const versions = [old![name]!, own![name]!];
    const { facts } = trace(bench);
    const written = facts.accesses.filter(({ writes }) => writes);
    const changed = new Set(written.map(({ region }) => region));
    const compare = () => compareWith(bench, versions[0]!, facts);
    const comparison = explained(bench, sizesOf(bench)[0]!, compare);
    return { name, sizes: allTimes({ bench, versions, changed }), comparison };
  });
  return { kernels: timed, others: othersSince() };
}
