// The memory that a job may take for its data, on one host.
import { totalmem } from 'node:os';
import { ownAllowance } from '../../base/allowance.ts';
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { emptyBytes } from '../../base/threads.ts';
import type { Sketch } from '../../data/load/housing.ts';
import { arenaEnd } from '../../engine/memory/layout.ts';
import type { JobHost } from '../../engine/supervisor/host.ts';
import type { TrainJob } from '../job.ts';

/** Default fraction of the machine's memory for a run. The rest is for other programs and the file cache. */
const defaultShare = 0.8;

/** Fraction of a host's address space that the estimated need may fill. Logs and per-thread memory take the rest. */
export const estimatedShare = 0.9;

/** Bytes of the values of all rows (`numbers`), and of their labels and offsets (`others`). */
export function rowBytes(sketch: Sketch) {
  if (sketch.kind === 'ratings') return { numbers: 12 * sketch.count, others: 0 };
  const { storage, rows, stride, nonzeros } = sketch;
  // Numeric labels are kept as f32 and as f64.
  const labels = (sketch.labels === 'number' ? 12 : 4) * rows;
  if (storage === 'csr') return { numbers: 8 * nonzeros, others: labels + 4 * rows };
  return { numbers: rows * stride * (storage === 'u8' ? 1 : 4), others: labels };
}

/**
 * All in bytes. `allowed`: --memory, or the default limit. `addresses`: the host's free address space. `room`: the
 * smaller of the two. `most`: all that the machine or container has for data.
 */
export function roomOf(
  { arena, loaders, threads }: Pick<JobHost, 'arena' | 'loaders' | 'threads'>,
  { memory }: Pick<TrainJob, 'memory'>,
) {
  const addresses = estimatedShare * (arenaEnd(arena.layout, loaders) - arena.mark());
  const all = Math.min(totalmem(), ownAllowance().bytes);
  const most = all - emptyBytes(threads);
  const allowed = memory ?? Math.min(defaultShare * all, most);
  return { allowed, addresses, room: Math.min(addresses, allowed), most };
}

/**
 * Files of at least this size may not fit in memory, so their rows are counted before loading. The divisor is 8
 * because no training needs more than eight times the size of its text.
 */
export const measuredFrom = (host: Parameters<typeof roomOf>[0], job: Pick<TrainJob, 'memory'>) =>
  job.memory === undefined ? Math.min(limits.measuredBytes, roomOf(host, job).room / 8) : 0;

/** Bytes available for data on an empty host. */
export const emptyRoom = ({
  arena: { layout },
  loaders,
}: Pick<JobHost, 'arena' | 'loaders'>): number =>
  estimatedShare * (arenaEnd(layout, loaders) - layout.arenaAt);

/** The error for --memory or --spill where the data cannot go to disk. */
export function uselessOptionError(option: string, why: string): SystemError {
  return new SystemError('ERR_CONFIG', `${option} is of no use here: ${why}\nleave it out`);
}
