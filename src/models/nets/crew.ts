// A crew is a group of threads, its members, that compute a training step together. There are two kinds:
//
//   all threads of a host      compute one gradient; a member has a share of the rows, then a share of the weights
//   a single partition         with --partitions: computes its own gradients; the steps of all partitions are added
import { rangeOf, type Range } from '../../base/ranges.ts';
import { workersForShortSteps } from '../../base/threads.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Setup } from '../../engine/program/program.ts';
import type { Execution, Session } from '../core/model.ts';
import { partitionRows, rowsHere } from '../core/parallel/rows.ts';
import { packedRows } from './weights.ts';

export type Crew = {
  /** Index of the crew on this host. */
  readonly index: number;
  /** Index of the crew across all hosts. It does not depend on the number of threads. */
  readonly number: number;
  readonly member: number;
  readonly members: number;
  /** The crew's rows of the data set. */
  readonly rows: Range;
};

type Division = Pick<Setup<unknown>, 'data' | 'hosts' | 'workers' | 'partitions'>;

/** Each crew has its own batch statistics and optimizer state, so several crews need shuffled rows. */
export const hasSeveralCrews = ({ hosts, partitions = hosts }: Execution): boolean =>
  partitions > 1;

/** Number of this host's threads that train the network together. `work`: number of steps, and time of a step. */
export function membersHere(
  { host, world, byWork }: Session,
  work: Readonly<Record<'steps' | 'stepNs', number>>,
): number {
  if (byWork === undefined || world.size > 1) return host.threads;
  return workersForShortSteps(work, host.threads);
}

/** The host of `partition`, and all partitions of that host. */
export function partitionsHere(
  { hosts, workers, partitions }: Division,
  partition: number,
): Range & { readonly host: number } {
  const ranges = hosts.map(({ first, last }, host) => ({
    host,
    first: rangeOf(partitions, workers, first).first,
    last: rangeOf(partitions, workers, last - 1).last,
  }));
  return ranges.find(({ first, last }) => partition >= first && partition < last)!;
}

export function crewOf(setup: Division, partition: number, together: boolean): Crew {
  const data = setup.data as Samples;
  const { host, first, last } = partitionsHere(setup, partition);
  if (!together) {
    const rows = partitionRows(data.rows, setup.partitions, partition);
    return { index: partition - first, number: partition, member: 0, members: 1, rows };
  }
  const rows = { first: data.first, last: data.first + rowsHere(data) };
  return { index: 0, number: host, member: partition - first, members: last - first, rows };
}

/** The range of a layer's weight rows that a member updates, aligned to `packedRows`. */
export function weightsOf({ member, members }: Crew, inputs: number): Range {
  const { first, last } = rangeOf(Math.ceil(inputs / packedRows), members, member);
  return { first: first * packedRows, last: Math.min(inputs, last * packedRows) };
}
