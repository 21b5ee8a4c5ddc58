// Divides the training of a factorization machine into partitions.
import type { LinkedHosts } from '../../../base/link.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { collective } from '../../../base/collective.ts';
import { sumBy } from '../../../base/lists.ts';
import { defaultPartitionCount, hostPartitionRange } from '../../../base/world.ts';
import { partitionRows } from '../../core/parallel/rows.ts';
import type { Session } from '../../core/model.ts';
import { preferSingleHost } from '../../core/parallel/single-host.ts';
import {
  countUsefulWorkers,
  defaultMaxIter,
  estimateEpochNs,
  shardsModel,
  trainsSerially,
  type FmOptions,
  type FmRequest,
} from './options.ts';

/** Bulk-synchronous results depend on the partitions, so their number is fixed. Otherwise one per worker is fastest. */
export async function chooseParallelism(
  { host, world, byWork, checkpointer }: Session,
  { data, options, policy, partitions: given }: FmRequest,
) {
  const [fixed, isBsp] = [defaultPartitionCount(world), policy.consistency === 'bsp'];
  if (world.size > 1) {
    const workers = sumBy(world.shares ?? world.threads, Number);
    // Work can move between hosts only in whole partitions.
    const [best, other] = isBsp || world.partitions ? [fixed, workers] : [workers, fixed];
    // The hosts have loaded the rows of one of the two.
    const { first } = partitionRows(
      data.rows,
      best,
      hostPartitionRange(world, best, world.rank).first,
    );
    const fits = await collective(world, 'partitions', (comm) =>
      comm.allGather(first === data.first),
    );
    return { partitions: given ?? (fits.every(Boolean) ? best : other) };
  }
  const threads = byWork === true ? countUsefulWorkers(data, options, host.threads) : host.threads;
  const preferred = trainsSerially(data, options) ? 1 : isBsp ? fixed : threads;
  const saved = isBsp ? checkpointer?.next?.kept.partitions : undefined;
  const partitions = given ?? saved ?? preferred;
  return { partitions, workers: Math.min(partitions, threads) };
}

/** The round trips of an epoch for each host: the more hosts there are, the shorter their rounds must be. */
const epochTrips = 8;

/** Rank 0 trains alone if its batches are too small to share, or if hosts would wait longer for the link than they save. */
export function chooseFmPartitions(data: Samples, options: FmOptions, hosts: LinkedHosts) {
  if (trainsSerially(data, options)) return 1;
  // The trips are those of default batches on replicated tables.
  if (options.batchSize !== undefined || shardsModel(data, options, hosts.size)) return undefined;
  return preferSingleHost(data, hosts, {
    steps: defaultMaxIter,
    computeNs: estimateEpochNs(data, options),
    roundTrips: 0,
    linkTrips: epochTrips * hosts.size,
    bytes: 0,
  });
}
