// Predicts a training's memory by calling the functions that size its buffers. They need only sizes, not rows.
import type { Dataset, Samples } from '../../../engine/dataset/dataset.ts';
import type { AnyProgram, Setup } from '../../../engine/program/program.ts';

/** Sizes of data that is not loaded yet, and the threads that will work on it. */
export type SizeEstimate<Data extends Dataset = Samples> = {
  readonly data: Data;
  readonly threads: number;
  /** Threads of all hosts; `threads` when absent. */
  readonly workers?: number;
  /** Hosts that share the rows; 1 when absent. */
  readonly hosts?: number;
};

/** Bytes of all buffers of a run, and of the terms of a solver's longest sum. */
export function estimateBufferBytes(
  program: AnyProgram & { termBytes?(setup: Setup<unknown>): number },
  { data, threads, workers = threads }: SizeEstimate<Dataset>,
  {
    options,
    partitions,
    hosts = [{ first: 0, last: threads }],
  }: Pick<Setup<unknown>, 'options' | 'partitions'> & Partial<Pick<Setup<unknown>, 'hosts'>>,
): number {
  const setup = { options, data, workers, hosts, partitions, seed: 1 };
  const terms = Math.min(partitions, countTreeVectors({ data, threads, workers }, partitions));
  const termBytes = terms * (program.termBytes?.(setup) ?? 0);
  return (program.buffers?.(setup) ?? []).reduce((sum, { bytes }) => sum + bytes, termBytes);
}

/** Number of vectors that `sumPartitions` allocates on one host. */
export function countTreeVectors(
  { threads, workers = threads }: SizeEstimate<Dataset>,
  partitions: number,
): number {
  const levels = 1 + Math.ceil(Math.log2(Math.max(1, partitions / workers)));
  return Math.min(threads, partitions) * levels;
}
