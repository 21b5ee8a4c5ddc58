// Divides a batch among the crews. Batch normalization needs several rows in each crew, so if a batch is too small for
// all of them, they take turns: fewer crews work in a step, each on more rows. A pass keeps its number of steps.
//
//   step      0  1  2  3       4 crews, 2 of them active
//   crew 0    ·  ▇  ·  ▇
//   crew 1    ·  ▇  ·  ▇
//   crew 2    ▇  ·  ▇  ·
//   crew 3    ▇  ·  ▇  ·
import { rangeOf, type Range } from '../../base/ranges.ts';
import type { Net } from './network.ts';

export type Turns = {
  /** Number of crews on all hosts, and of those that work in a step. */
  readonly crews: number;
  readonly active: number;
  /** Share of the steps in which a crew works. */
  readonly duty: number;
};

/** Fewer rows give means and variances too noisy to normalize by. */
const normedRowsMin = 8;

export function planTurns({ layers }: Net, batchSize: number, crews: number): Turns {
  const isNormed = layers.some(({ normed }) => normed);
  const active = isNormed
    ? Math.max(1, Math.min(crews, Math.floor(batchSize / normedRowsMin)))
    : crews;
  return { crews, active, duty: active / crews };
}

type Position = Readonly<Record<'crew' | 'rows' | 'steps' | 'step', number>>;

/** The part of its `rows` rows that a crew takes in one of `steps` steps; empty if it is not the crew's turn. */
export function sliceBatch({ crews, active }: Turns, { crew, rows, steps, step }: Position): Range {
  const batches = Math.ceil((steps * active) / crews);
  const phase = Math.floor((crew * steps) / crews);
  const countBefore = (end: number) => Math.floor((end * batches + phase) / steps);
  const batch = countBefore(step);
  return countBefore(step + 1) > batch ? rangeOf(rows, batches, batch) : { first: 0, last: 0 };
}
