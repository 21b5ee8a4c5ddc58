// The memory that a job may take for its data, on one host.
import { minBy } from '../../base/lists.ts';
import { getMemoryLimit } from '../../base/resource-limits.ts';
import { SystemError } from '../../base/errors.ts';
import { msg, type Message } from '../../base/message.ts';
import { limits } from '../../base/limits.ts';
import { estimateOverheadBytes } from '../../base/threads.ts';
import type { SizeEstimate } from '../../data/load/spill-policy.ts';
import { arenaEnd } from '../../engine/memory/layout.ts';
import type { JobHost } from '../../engine/supervisor/host.ts';
import type { TrainJob } from '../job.ts';

/** Default fraction of the machine's memory for a run. The rest is for other programs and the file cache. */
const defaultShare = 0.8;

/** Fraction of a host's address space that the estimated need may fill. Logs and per-thread memory take the rest. */
export const estimatedShare = 0.9;

/** Bytes of the values of all rows (`numbers`), and of their labels and offsets (`others`). */
export function estimateRowBytes(sizes: SizeEstimate) {
  if (sizes.kind === 'ratings')
    return { numbers: (sizes.hasTimes ? 20 : 12) * sizes.count, others: 0 };
  const { storage, rows, stride, nonzeros } = sizes;
  // Numeric labels are also kept as f64, which go where the values go.
  const exact = sizes.labels === 'number' ? 8 * rows : 0;
  if (storage === 'csr')
    return { numbers: (sizes.hasOnlyOnes ? 4 : 8) * nonzeros + exact, others: 8 * rows };
  return { numbers: rows * stride * (storage === 'u8' ? 1 : 4) + exact, others: 4 * rows };
}

/** The default of --memory: the bytes for data, out of the `total` of a process. */
export const computeDefaultMemory = (total: number, threads: number): number =>
  Math.min(defaultShare * total, total - estimateOverheadBytes(threads));

/** The default of a host among others. Processes share the pages of Node itself, so some room is always left. */
const computeSharedMemory = (total: number, threads: number): number =>
  Math.max((1 - defaultShare) * total, computeDefaultMemory(total, threads));

/**
 * All in bytes. `allowed`: --memory, or the default limit. `addresses`: the host's free address space. `budgetBytes`: the
 * smaller of the two. `total`: the host's share of its machine or container. `most`: all of that which is left for data.
 */
export function computeMemoryBudget(
  { arena, loaders, threads, world }: Pick<JobHost, 'arena' | 'loaders' | 'threads' | 'world'>,
  { memory }: Pick<TrainJob, 'memory'>,
) {
  const addresses = estimatedShare * (arenaEnd(arena.layout, loaders) - arena.mark());
  const total = world.memoryShares?.[world.rank] ?? getMemoryLimit();
  const most = total - estimateOverheadBytes(threads);
  const allowed =
    memory ?? (world.size > 1 ? computeSharedMemory : computeDefaultMemory)(total, threads);
  return { allowed, addresses, budgetBytes: Math.min(addresses, allowed), total, most };
}

/** The budget of rows and solver. Only the rows must fit beside all loaders, whose memory the solver takes over. */
export function computeTrainingBudget(
  host: Parameters<typeof computeMemoryBudget>[0],
  job: Pick<TrainJob, 'memory'>,
  sizes: SizeEstimate,
) {
  const [loading, { numbers, others }] = [computeMemoryBudget(host, job), estimateRowBytes(sizes)];
  if (numbers + others > loading.addresses) return loading;
  const { arena, threads, world } = host;
  return computeMemoryBudget({ arena, threads, world, loaders: Math.min(1, host.loaders) }, job);
}

/** Bytes of the budget that are not allocated yet, once the data is loaded and the loaders have freed their scratch. */
export function countFreeBytes(
  host: Parameters<typeof computeMemoryBudget>[0],
  job: Pick<TrainJob, 'memory'>,
): number {
  const { arena, threads, world } = host;
  const { addresses, allowed } = computeMemoryBudget({ arena, threads, world, loaders: 0 }, job);
  return Math.min(addresses, allowed - (host.arena.mark() - host.arena.layout.arenaAt));
}

/** No training needs more than this multiple of the size of its text. */
export const textExpansion = 8;

/**
 * Files of at least this size may not fit in memory, so their rows are counted before loading. Hosts count together, so
 * the one with the least memory decides for all.
 */
export function computePrescanThreshold(
  host: Parameters<typeof computeMemoryBudget>[0],
  job: Pick<TrainJob, 'memory'>,
): number {
  if (job.memory !== undefined) return 0;
  const { memoryShares = [], threads } = host.world;
  const least = Math.min(
    computeMemoryBudget(host, job).budgetBytes,
    minBy(memoryShares.map((total, rank) => computeSharedMemory(total, threads[rank]!))),
  );
  return Math.min(limits.rowCountThresholdBytes, least / textExpansion);
}

/** Bytes available for data on an empty host. */
export const computeEmptyCapacity = ({
  arena: { layout },
  loaders,
}: Pick<JobHost, 'arena' | 'loaders'>): number =>
  estimatedShare * (arenaEnd(layout, loaders) - layout.arenaAt);

/** The error for --memory or --spill where the data cannot go to disk. */
export function uselessOptionError(option: Message, reason: Message): SystemError {
  return new SystemError('ERR_CONFIG', msg`${option} has no effect here: ${reason}\nremove it`);
}
