// The memory that a job may take for its data, on one host.
import { totalmem } from 'node:os';
import { getResourceLimits } from '../../base/resource-limits.ts';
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
  if (sizes.kind === 'ratings') return { numbers: 12 * sizes.count, others: 0 };
  const { storage, rows, stride, nonzeros } = sizes;
  // Numeric labels are kept as f32 and as f64.
  const labels = (sizes.labels === 'number' ? 12 : 4) * rows;
  if (storage === 'csr')
    return { numbers: (sizes.hasOnlyOnes ? 4 : 8) * nonzeros, others: labels + 4 * rows };
  return { numbers: rows * stride * (storage === 'u8' ? 1 : 4), others: labels };
}

/**
 * All in bytes. `allowed`: --memory, or the default limit. `addresses`: the host's free address space. `budgetBytes`: the
 * smaller of the two. `most`: all that the machine or container has for data.
 */
export function computeMemoryBudget(
  { arena, loaders, threads }: Pick<JobHost, 'arena' | 'loaders' | 'threads'>,
  { memory }: Pick<TrainJob, 'memory'>,
) {
  const addresses = estimatedShare * (arenaEnd(arena.layout, loaders) - arena.mark());
  const total = Math.min(totalmem(), getResourceLimits().bytes);
  const most = total - estimateOverheadBytes(threads);
  const allowed = memory ?? Math.min(defaultShare * total, most);
  return { allowed, addresses, budgetBytes: Math.min(addresses, allowed), most };
}

/** The budget of rows and solver. Only the rows must fit beside all loaders, whose memory the solver takes over. */
export function computeTrainingBudget(
  host: Parameters<typeof computeMemoryBudget>[0],
  job: Pick<TrainJob, 'memory'>,
  sizes: SizeEstimate,
) {
  const [loading, { numbers, others }] = [computeMemoryBudget(host, job), estimateRowBytes(sizes)];
  if (numbers + others > loading.addresses) return loading;
  return computeMemoryBudget(
    { arena: host.arena, threads: host.threads, loaders: Math.min(1, host.loaders) },
    job,
  );
}

/** Bytes of the budget that are not allocated yet, once the data is loaded and the loaders have freed their scratch. */
export function countFreeBytes(
  host: Parameters<typeof computeMemoryBudget>[0],
  job: Pick<TrainJob, 'memory'>,
): number {
  const { arena, threads } = host;
  const { addresses, allowed } = computeMemoryBudget({ arena, threads, loaders: 0 }, job);
  return Math.min(addresses, allowed - (host.arena.mark() - host.arena.layout.arenaAt));
}

/** No training needs more than this multiple of the size of its text. */
export const textExpansion = 8;

/** Files of at least this size may not fit in memory, so their rows are counted before loading. */
export const computePrescanThreshold = (
  host: Parameters<typeof computeMemoryBudget>[0],
  job: Pick<TrainJob, 'memory'>,
) =>
  job.memory === undefined
    ? Math.min(
        limits.rowCountThresholdBytes,
        computeMemoryBudget(host, job).budgetBytes / textExpansion,
      )
    : 0;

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
