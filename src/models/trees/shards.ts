// Divides the columns of a table among hosts and workers, and a host's items among its workers.
import { splitRange, type Range } from '../../base/ranges.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Setup } from '../../engine/program/program.ts';
import { hostOfWorker } from '../core/parallel/phases.ts';

type Topology = Pick<Setup<unknown>, 'hosts' | 'workers' | 'data'>;
type WorkerTopology = Topology & { readonly worker: number };

/** A worker's host, its index there, and the number of workers of that host. */
export function locateWorker({ hosts, worker }: Pick<WorkerTopology, 'hosts' | 'worker'>) {
  const host = hostOfWorker({ hosts }, worker);
  const { first, last } = hosts[host]!;
  return { host, index: worker - first, count: last - first };
}

/** A worker's share of the `items` of its host. */
export function splitOnHost(ctx: WorkerTopology, items: number): Range {
  const { index, count } = locateWorker(ctx);
  return splitRange(items, count, index);
}

/** The columns that each host owns. */
export const listColumnShards = (ctx: Topology): readonly Range[] =>
  ctx.hosts.map(({ first, last }) => ({
    first: workerColumns({ data: ctx.data, worker: first }, ctx.workers).first,
    last: workerColumns({ data: ctx.data, worker: last }, ctx.workers).first,
  }));

/** The columns of one of `workers` workers. They lie in the shard of its host. */
export const workerColumns = (
  { data, worker }: Pick<WorkerTopology, 'data' | 'worker'>,
  workers: number,
): Range => splitRange((data as Samples).columns, workers, worker);
