// Divides a batch among the worker groups. Batch normalization needs several rows in each group, so if a batch is too
// small for all of them, they take turns: fewer groups work in a step, each on more rows. A pass keeps its number of
// steps.
//
//   step       0  1  2  3       4 groups, 2 of them active
//   group 0    ·  ▇  ·  ▇
//   group 1    ·  ▇  ·  ▇
//   group 2    ▇  ·  ▇  ·
//   group 3    ▇  ·  ▇  ·
import { splitRange, type Range } from '../../base/ranges.ts';
import type { Net } from './network.ts';

export type DutyCycle = {
  /** Number of worker groups whose steps are added up, and of those that work in a step. */
  readonly groupCount: number;
  readonly active: number;
  /** Share of the steps in which a group works. */
  readonly duty: number;
};

/** Fewer rows give means and variances too noisy to normalize by. */
export const minBatchNormRows = 8;

export function planDutyCycle({ layers }: Net, batchSize: number, groupCount: number): DutyCycle {
  const isNormed = layers.some(({ normed }) => normed);
  const active = isNormed
    ? Math.max(1, Math.min(groupCount, Math.floor(batchSize / minBatchNormRows)))
    : groupCount;
  return { groupCount, active, duty: active / groupCount };
}

type Position = Readonly<Record<'workerGroup' | 'rows' | 'steps' | 'step', number>>;

/** The part of its `rows` rows that a worker group takes in one of `steps` steps; empty if the group is idle. */
export function sliceBatch(
  { groupCount, active }: DutyCycle,
  { workerGroup, rows, steps, step }: Position,
): Range {
  const batches = Math.ceil((steps * active) / groupCount);
  const phase = Math.floor(((workerGroup % groupCount) * steps) / groupCount);
  const countBefore = (end: number) => Math.floor((end * batches + phase) / steps);
  const batch = countBefore(step);
  return countBefore(step + 1) > batch ? splitRange(rows, batches, batch) : { first: 0, last: 0 };
}
