// perpetuum profile kernel --against: compares the times of kernels with another file or commit.
import { existsSync } from 'node:fs';
import { pushAll } from '../../../base/lists.ts';
import { SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { runInProfiler } from '../process.ts';
import type { InputLabel } from './bench.ts';
import type { Comparison } from './compare.ts';
import { compileCustomKernels, loadKernelFile, type CompiledKernels } from './compiler.ts';
import { listDeclarations } from './declarations.ts';
import type { CustomKernel } from './annotations.ts';
import type { PairRun, PairTask } from './pair.ts';
import { selectKernels, type ProfileRequest } from './profile-file.ts';
import { createCommitReader } from './revision.ts';

/** Number of runs per comparison. */
export const comparisonRuns = 11;
/** Smallest relative change that is reported. Code layout alone can cause smaller ones. */
const minChange = 0.01;

/** The median of the runs, and its 98.8 % confidence interval. */
export type MedianInterval = {
  readonly median: number;
  readonly low: number;
  readonly high: number;
};

export type Change = {
  /** Relative change of time: (new − old) / old. */
  readonly by: MedianInterval;
  readonly verdict: 'faster' | 'slower' | 'no difference';
};

/**
 * The interval runs from the second smallest to the second largest value. With 11 values it misses the true median
 * only if at least 10 are on the same side of it, which has probability 2 · 12 / 2¹¹.
 */
export function medianInterval(values: readonly number[]): MedianInterval {
  const sorted = values.toSorted((a, b) => a - b);
  const [low = 0, high = 0] = [sorted[1], sorted.at(-2)];
  return { median: sorted[(sorted.length - 1) / 2]!, low, high };
}

/** `ratios`: new time / old time, by run. */
export function classifyChange(ratios: readonly number[]): Change {
  const by = medianInterval(ratios.map((ratio) => ratio - 1));
  if (Math.abs(by.median) < minChange || by.low * by.high <= 0) {
    return { by, verdict: 'no difference' };
  }
  return { by, verdict: by.median < 0 ? 'faster' : 'slower' };
}

/** Nanoseconds per call, before and after. */
export type SizeChange = Change &
  InputLabel & {
    readonly beforeNs: MedianInterval;
    readonly afterNs: MedianInterval;
  };

export type KernelChange = {
  readonly kernel: CustomKernel;
  readonly sizes: readonly SizeChange[];
  readonly comparison: Comparison;
  readonly uncapturedLine?: number | undefined;
};

export type FileComparison = {
  readonly kernels: readonly KernelChange[];
  /** Kernels that the other version lacks, or declares with different parameters. */
  readonly fresh: readonly string[];
  /** Kernels that the capture has no calls of. */
  readonly uncaptured?: readonly string[];
  /** Number of processors that other programs used. */
  readonly others: number;
};

/** The other version: compiled from a file, or from the sources of a commit. */
async function loadBaseline(file: string, against: string): Promise<CompiledKernels> {
  if (existsSync(against)) return loadKernelFile(against);
  if (/\.(ts|wasm)$/.test(against)) {
    throw new SystemError('ERR_CONFIG', `${against} does not exist\npass a file or a commit`);
  }
  if (file.endsWith('.wasm')) {
    const rule = `a compiled module is compared with another file, got --against ${against}`;
    throw new SystemError(
      'ERR_CONFIG',
      `${rule}\nkeep a copy of the old .wasm file, and pass its path to --against`,
    );
  }
  return compileCustomKernels(file, await createCommitReader(against, file));
}

/** Parameters of the exported functions, as text. */
function listSignatures(compiled: CompiledKernels): ReadonlyMap<string, string> {
  const declared = listDeclarations(compiled);
  return new Map(declared.map(({ name, parameters }) => [name, JSON.stringify(parameters)]));
}

/** Times `runCount` runs, each in its own process. */
async function timeRuns(task: PairTask, runCount: number): Promise<readonly PairRun[]> {
  const runs: PairRun[] = [];
  while (runs.length < runCount) pushAll(runs, await runInProfiler(task, limits.kernelTimesMs));
  return runs;
}

/** Result of all runs for one size. */
function sizeChange(runs: readonly PairRun[], kernel: number, at: number): SizeChange | undefined {
  const times = runs.map(({ kernels }) => kernels[kernel]!.sizes[at]);
  const complete = times.filter((time) => time !== undefined);
  if (complete.length < runs.length) return undefined;
  return {
    ...complete[0]!.label,
    beforeNs: medianInterval(complete.map(({ before }) => before)),
    afterNs: medianInterval(complete.map(({ after }) => after)),
    ...classifyChange(complete.map(({ before, after }) => after / before)),
  };
}

/** Times the kernels of a file and of `against`, alternately. @throws ERR_CONFIG */
export async function compareFiles(
  request: Omit<ProfileRequest, 'columns'>,
  against: string,
  runCount = comparisonRuns,
): Promise<FileComparison> {
  const { file } = request;
  const after = await loadKernelFile(file);
  const { kernels: all, uncaptured } = selectKernels(after, request);
  const before = await loadBaseline(file, against);
  const [current, old] = [after, before].map(listSignatures);
  const isShared = ({ name }: CustomKernel) =>
    old!.has(name) && old!.get(name) === current!.get(name);
  const kernels = all.filter(isShared);
  const unmatched = all.filter((kernel) => !isShared(kernel)).map(({ name }) => name);
  if (kernels.length === 0) {
    const what = `${against} has no kernel with the name and the arguments of ${unmatched.join(', ')}`;
    throw new SystemError('ERR_CONFIG', what);
  }
  const { bytes, map } = after;
  const pair = { kernels, after: { bytes, map }, before: before.bytes };
  const runs = await timeRuns({ kind: 'pair', ...pair }, runCount);
  return {
    kernels: kernels.map((kernel, i) => {
      const { sizes, comparison, uncapturedLine } = runs[0]!.kernels[i]!;
      const changes = sizes.flatMap((_, at) => sizeChange(runs, i, at) ?? []);
      return { kernel, sizes: changes, comparison, uncapturedLine };
    }),
    fresh: unmatched,
    uncaptured,
    others: runs.reduce((sum, { others }) => sum + others, 0) / runs.length,
  };
}
