// Divides the training of a factorization machine into partitions and clocks.
import { limits } from '../../../base/limits.ts';
import { collective } from '../../../base/collective.ts';
import { sumBy } from '../../../base/lists.ts';
import { defaultPartitionCount, hostPartitionRange } from '../../../base/world.ts';
import { partitionRows } from '../../core/parallel/rows.ts';
import type { Session } from '../../core/model.ts';
import {
  countRowsInFlight,
  countUsefulWorkers,
  trainsSerially,
  type FmRequest,
} from './options.ts';
import { fmProgram, type FmSettings } from './program.ts';

/** Bulk-synchronous results depend on the partitions, so their number is fixed. Otherwise one per worker is fastest. */
export async function chooseParallelism(
  { host, world, byWork, checkpointer }: Session,
  { data, options, policy, partitions: given }: FmRequest,
) {
  const [fixed, isBsp] = [defaultPartitionCount(world), policy.consistency === 'bsp'];
  if (world.size > 1) {
    const workers = sumBy(world.shares ?? world.threads, Number);
    // A checkpoint can resume on other hosts only with the fixed number.
    const [best, other] = isBsp || checkpointer ? [fixed, workers] : [workers, fixed];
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
  const saved =
    checkpointer?.next?.program === fmProgram.name ? checkpointer.next.kept.partitions : undefined;
  const partitions = given ?? saved ?? preferred;
  return { partitions, workers: Math.min(partitions, threads) };
}

/** Hosts exchange their gradients at least this often in an epoch, and after at most this many mini-batches. */
const [minExchanges, maxBatchesPerClock] = [64, 16];

/**
 * The partitions, and the rows of a clock. On several hosts, sending a row costs more than training with it, so a clock has
 * several mini-batches. A host's own features are updated after each; the others share one request and one summed gradient.
 */
export async function planClocks(
  session: Session,
  request: FmRequest,
  { batchSize, cacheRows }: FmSettings,
) {
  const { world, checkpointer } = session;
  const { data, options, policy } = request;
  const parallelism = await chooseParallelism(session, request);
  const { partitions } = parallelism;
  const isFixed = request.partitions !== undefined || policy.staleness === 0;
  if (world.size === 1 || isFixed) return { ...parallelism, batchSize };
  // A checkpoint or a paused run fixes the number of partitions.
  const isPinned = checkpointer !== undefined || (world.shares && world.partitions) !== undefined;
  const perWorker = partitions / sumBy(world.threads, Number);
  const room = isPinned ? perWorker : limits.partitionsMax / partitions;
  const inFlight = countRowsInFlight(data, options, { hosts: world.size, ...policy });
  const cached =
    cacheRows === undefined || cacheRows >= data.columns ? Infinity : cacheRows / inFlight;
  const most = Math.min(maxBatchesPerClock, data.rows / batchSize / minExchanges, room, cached);
  const batches = Math.max(1, Math.floor(most));
  const factor = world.shares ? Math.max(1, Math.round(batches / perWorker)) : batches;
  return {
    partitions: isPinned ? partitions : factor * partitions,
    batchSize: batches * batchSize,
  };
}
