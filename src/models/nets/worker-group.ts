// A worker group is a set of threads, its members, that compute a training step together. There are two kinds:
//
//   all threads of a host      compute one gradient; a member has a share of the rows, then a share of the weights
//   a single partition         with --partitions: computes its own gradients; the steps of all partitions are added
import { splitRange, type Range } from '../../base/ranges.ts';
import { chooseWorkersForShortSteps } from '../../base/threads.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Setup } from '../../engine/program/program.ts';
import type { Execution, Session } from '../core/model.ts';
import { partitionRows, countLocalRows } from '../core/parallel/rows.ts';
import { tableRows, type Layer } from './network.ts';
import { packedRows } from './weights.ts';

export type WorkerGroup = {
  /** Index of the group on this host. */
  readonly index: number;
  /** Index of the group across all hosts. It does not depend on the number of threads. */
  readonly number: number;
  readonly member: number;
  readonly members: number;
  /** The group's rows of the data set. */
  readonly rows: Range;
};

type Topology = Pick<Setup<unknown>, 'data' | 'hosts' | 'workers' | 'partitions'>;

/** Each group has its own batch statistics and optimizer state, so several groups need shuffled rows. */
export const hasSeveralWorkerGroups = ({ hosts, partitions = hosts }: Execution): boolean =>
  partitions > 1;

/** Number of this host's threads that train the network together. `work`: number of steps, and the time and row groups of a step. */
export function countLocalMembers(
  { host, world, byWork }: Session,
  work: Readonly<Record<'steps' | 'stepNs' | 'groups', number>>,
): number {
  if (byWork === undefined || world.size > 1) return host.threads;
  const busy = chooseWorkersForShortSteps(work, host.threads);
  // A step waits for the member with the most groups, so the number is rounded up to one that evens out the shares.
  const even = Math.ceil(work.groups / Math.floor(work.groups / busy));
  return even <= host.threads ? even : busy;
}

/** The host of `partition`, and all partitions of that host. */
export function findHostPartitions(
  { hosts, workers, partitions }: Topology,
  partition: number,
): Range & { readonly host: number } {
  const ranges = hosts.map(({ first, last }, host) => ({
    host,
    first: splitRange(partitions, workers, first).first,
    last: splitRange(partitions, workers, last - 1).last,
  }));
  return ranges.find(({ first, last }) => partition >= first && partition < last)!;
}

export function getWorkerGroup(
  setup: Topology,
  partition: number,
  isHostWide: boolean,
): WorkerGroup {
  const data = setup.data as Samples;
  const { host, first, last } = findHostPartitions(setup, partition);
  if (!isHostWide) {
    const rows = partitionRows(data.rows, setup.partitions, partition);
    return { index: partition - first, number: partition, member: 0, members: 1, rows };
  }
  const rows = { first: data.first, last: data.first + countLocalRows(data) };
  return { index: 0, number: host, member: partition - first, members: last - first, rows };
}

/** The range of a layer's weight rows that a member updates, aligned to `packedRows`. */
export function memberWeightRows({ member, members }: WorkerGroup, inputs: number): Range {
  const { first, last } = splitRange(Math.ceil(inputs / packedRows), members, member);
  return { first: first * packedRows, last: Math.min(inputs, last * packedRows) };
}

/** A member's rows of a layer's table: its weight rows, and for the last member also the rest, such as biases. */
export function memberTableRows(workerGroup: WorkerGroup, layer: Layer): Range {
  const { first, last } = memberWeightRows(workerGroup, layer.inputs);
  return { first, last: workerGroup.member === workerGroup.members - 1 ? tableRows(layer) : last };
}
