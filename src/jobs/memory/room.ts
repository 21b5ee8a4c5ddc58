// The memory that a job may take for its data, on a host and on its disk.
import { statfs } from 'node:fs/promises';
import { tmpdir, totalmem } from 'node:os';
import { ownAllowance } from '../../base/allowance.ts';
import { SystemError } from '../../base/errors.ts';
import { bytesText } from '../../base/format.ts';
import { limits } from '../../base/limits.ts';
import { emptyBytes } from '../../base/threads.ts';
import type { Housing, Sketch } from '../../data/load/housing.ts';
import { arenaEnd } from '../../memory/layout.ts';
import type { JobHost } from '../../supervisor/host.ts';
import type { TrainJob } from '../job.ts';
import type { LooseModel } from '../../models/contract/model.ts';

/** Default fraction of the machine's memory for a run. The rest is for other programs and the file cache. */
const ownShare = 0.8;

/** Fraction of a host's address space for the needs estimated here. Logs and per-thread memory take the rest. */
export const toldShare = 0.9;

/** The `statfs` type number of tmpfs, the file system in memory. */
const tmpfs = 0x01021994;

/** Bytes of the values of all rows (`numbers`), and of their labels and offsets (`others`). */
export function rowBytes(sketch: Sketch) {
  if (sketch.kind === 'ratings') return { numbers: 12 * sketch.count, others: 0 };
  const { storage, rows, stride, nonzeros } = sketch;
  if (storage === 'csr') return { numbers: 8 * nonzeros, others: 8 * rows };
  return { numbers: rows * stride * (storage === 'u8' ? 1 : 4), others: 4 * rows };
}

/** The folder for temporary files: /var/tmp if /tmp is a tmpfs. */
export async function diskFolder(): Promise<string> {
  const folder = tmpdir();
  return folder === '/tmp' && (await statfs(folder)).type === tmpfs ? '/var/tmp' : folder;
}

export async function freeOn(directory: string): Promise<number> {
  const { bavail, bsize } = await statfs(directory);
  return bavail * bsize;
}

/** @throws ERR_LIMIT */
export async function checkDisk(directory: string, bytes: number): Promise<void> {
  const free = await freeOn(directory);
  if (free > bytes) return;
  const rule = `the rows need ${bytesText(bytes)} of disk in ${directory}`;
  const remedy = 'free some, or set TMPDIR to a folder on a larger disk';
  throw new SystemError('ERR_LIMIT', `${rule}, ${bytesText(free)} are free\n${remedy}`);
}

/**
 * All in bytes. `allowed`: --memory, or the default limit. `addresses`: the host's free address space. `room`: the
 * smaller of the two. `most`: all that the machine or container has for data.
 */
export function roomOf(
  { arena, loaders, threads }: Pick<JobHost, 'arena' | 'loaders' | 'threads'>,
  { memory }: Pick<TrainJob, 'memory'>,
) {
  const addresses = toldShare * (arenaEnd(arena.layout, loaders) - arena.mark());
  const all = Math.min(totalmem(), ownAllowance().bytes);
  const most = all - emptyBytes(threads);
  const allowed = memory ?? Math.min(ownShare * all, most);
  return { allowed, addresses, room: Math.min(addresses, allowed), most };
}

/**
 * File size from which rows are counted before they are loaded, because they may not fit. No training needs more than
 * eight times the size of its text.
 */
export const measuredFrom = (host: Parameters<typeof roomOf>[0], job: Pick<TrainJob, 'memory'>) =>
  job.memory === undefined ? Math.min(limits.measuredBytes, roomOf(host, job).room / 8) : 0;

/** Bytes available for data on an empty host. */
export const emptyRoom = ({
  arena: { layout },
  loaders,
}: Pick<JobHost, 'arena' | 'loaders'>): number =>
  toldShare * (arenaEnd(layout, loaders) - layout.arenaAt);

/** Keeps rows to be scored in memory, or on disk if they exceed `room` bytes. `check` throws if scoring cannot fit. */
export const scoredIn = (
  leastBytes: number,
  room: number,
  check?: (sketch: Sketch) => void,
): Housing => ({
  leastBytes,
  async choose(sketch) {
    check?.(sketch);
    const { numbers, others } = rowBytes(sketch);
    if (numbers + others <= room) return undefined;
    const directory = await diskFolder();
    await checkDisk(directory, numbers);
    return { directory, kept: 0 };
  },
});

/** Always spills all rows to the folder that the user named. */
export const alwaysIn = (directory: string): Housing => ({
  leastBytes: 0,
  choose: () => Promise.resolve({ directory, kept: 0 }),
});

/** True if the model can evaluate rows or ratings that are on disk. `given`: its options, or its facts. */
export const readsFile = (
  { input, mustNotSpill, groupBy }: Pick<LooseModel, 'input' | 'mustNotSpill' | 'groupBy'>,
  given: Readonly<Record<string, unknown>>,
): boolean =>
  // Groups are ranked in memory.
  input !== 'corpus' && mustNotSpill !== undefined && groupBy?.(given) === undefined;

export function noLimit(option: string, why: string): SystemError {
  return new SystemError('ERR_CONFIG', `${option} is of no use here: ${why}\nleave it out`);
}
