// perpetuum profile kernel --against: compares the times of kernels with another file or commit.
import { existsSync } from 'node:fs';
import { SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { inProfiler } from '../process.ts';
import type { Comparison } from './compare.ts';
import { compileOwn, openKernels, type Compiled } from './compiler.ts';
import { declaredBy } from './declared.ts';
import type { OwnKernel } from './notes.ts';
import type { PairRun, PairTask } from './pair.ts';
import { kernelsOf, type Asked } from './profile-file.ts';
import { sourcesAt } from './revision.ts';

/** Number of runs per comparison. */
export const runsWanted = 11;
/** Smallest relative change that is reported. Code layout alone can cause smaller ones. */
const leastChange = 0.01;

/** The median of the runs, and its 98.8 % confidence interval. */
export type Spread = { readonly median: number; readonly low: number; readonly high: number };

export type Change = {
  /** Relative change of time: (new − old) / old. */
  readonly by: Spread;
  readonly verdict: 'faster' | 'slower' | 'no difference';
};

/**
 * The interval runs from the second smallest to the second largest value. With 11 values it misses the true median
 * only if at least 10 are on the same side of it, which has probability 2 · 12 / 2¹¹.
 */
export function spreadOf(values: readonly number[]): Spread {
  const sorted = values.toSorted((a, b) => a - b);
  const [low = 0, high = 0] = [sorted[1], sorted.at(-2)];
  return { median: sorted[(sorted.length - 1) / 2]!, low, high };
}

/** `ratios`: new time / old time, by run. */
export function changeOf(ratios: readonly number[]): Change {
  const by = spreadOf(ratios.map((ratio) => ratio - 1));
  if (Math.abs(by.median) < leastChange || by.low * by.high <= 0) {
    return { by, verdict: 'no difference' };
  }
  return { by, verdict: by.median < 0 ? 'faster' : 'slower' };
}

/** Nanoseconds per call, before and after, on about `bytes` bytes of data. */
export type SizeChange = Change & {
  readonly bytes: number;
  readonly size: number | undefined;
  readonly beforeNs: Spread;
  readonly afterNs: Spread;
};

export type KernelChange = {
  readonly kernel: OwnKernel;
  readonly sizes: readonly SizeChange[];
  readonly comparison: Comparison;
};

export type Compared = {
  readonly kernels: readonly KernelChange[];
  /** Kernels that the other version lacks, or declares with different parameters. */
  readonly fresh: readonly string[];
  /** Number of processors that other programs used. */
  readonly others: number;
};

/** The other version: compiled from a file, or from the sources of a commit. */
async function openOther(file: string, against: string): Promise<Compiled> {
  if (existsSync(against)) return openKernels(against);
  if (/\.(ts|wasm)$/.test(against)) {
    throw new SystemError('ERR_CONFIG', `${against} is not there\nname a file or a commit`);
  }
  if (file.endsWith('.wasm')) {
    const rule = `a compiled module is compared with another file, got --against ${against}`;
    throw new SystemError(
      'ERR_CONFIG',
      `${rule}\nkeep a copy of the old .wasm file, and pass its path to --against`,
    );
  }
  return compileOwn(file, await sourcesAt(against, file));
}

/** Parameters of the exported functions, as text. */
function signaturesIn(compiled: Compiled): ReadonlyMap<string, string> {
  const declared = declaredBy(compiled);
  return new Map(declared.map(({ name, parameters }) => [name, JSON.stringify(parameters)]));
}

/** Times `wanted` runs, each in its own process. */
async function timeRuns(task: PairTask, wanted: number): Promise<readonly PairRun[]> {
  const runs: PairRun[] = [];
  while (runs.length < wanted) runs.push(...(await inProfiler(task, limits.kernelTimesMs)));
  return runs;
}

/** Result of all runs for one size. */
function sizeChange(runs: readonly PairRun[], kernel: number, at: number): SizeChange | undefined {
  const times = runs.map(({ kernels }) => kernels[kernel]!.sizes[at]);
  const whole = times.filter((time) => time !== undefined);
  if (whole.length < runs.length) return undefined;
  const { bytes, size } = whole[0]!;
  return {
    bytes,
    size,
    beforeNs: spreadOf(whole.map(({ before }) => before)),
    afterNs: spreadOf(whole.map(({ after }) => after)),
    ...changeOf(whole.map(({ before, after }) => after / before)),
  };
}

/** Times the kernels of a file and of `against`, alternately. @throws ERR_CONFIG */
export async function compareFiles(
  asked: Omit<Asked, 'columns'>,
  against: string,
  wanted = runsWanted,
): Promise<Compared> {
  const { file } = asked;
  const after = await openKernels(file);
  const all = kernelsOf(after, asked);
  const before = await openOther(file, against);
  const [own, old] = [after, before].map(signaturesIn);
  const isShared = ({ name }: OwnKernel) => old!.has(name) && old!.get(name) === own!.get(name);
  const kernels = all.filter(isShared);
  const fresh = all.filter((kernel) => !isShared(kernel)).map(({ name }) => name);
  if (kernels.length === 0) {
    const what = `${against} has no kernel with the name and the arguments of ${fresh.join(', ')}`;
    throw new SystemError('ERR_CONFIG', what);
  }
  const { bytes, map } = after;
  const pair = { kernels, after: { bytes, map }, before: before.bytes };
  const runs = await timeRuns({ kind: 'pair', ...pair }, wanted);
  return {
    kernels: kernels.map((kernel, i) => {
      const { sizes, comparison } = runs[0]!.kernels[i]!;
      const changes = sizes.flatMap((_, at) => sizeChange(runs, i, at) ?? []);
      return { kernel, sizes: changes, comparison };
    }),
    fresh,
    others: runs.reduce((sum, { others }) => sum + others, 0) / runs.length,
  };
}
