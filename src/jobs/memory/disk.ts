// Rows on disk: the folder for them, its free space, and the rules that send rows there.
import { statfs } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { advice } from '../../base/platform-advice.ts';
import { SystemError } from '../../base/errors.ts';
import { formatBytes } from '../../base/format.ts';
import type { SpillPolicy, SizeEstimate } from '../../data/load/spill-policy.ts';
import type { LooseModel } from '../../models/core/model.ts';
import { estimateRowBytes } from './budget.ts';

/** The `statfs` type number of tmpfs, the file system in memory. */
const tmpfs = 0x01021994;

/** The folder for temporary files: /var/tmp if /tmp is a tmpfs. */
export async function findDiskFolder(): Promise<string> {
  const folder = tmpdir();
  return folder === '/tmp' && (await statfs(folder)).type === tmpfs ? '/var/tmp' : folder;
}

export async function readFreeBytes(directory: string): Promise<number> {
  const { bavail, bsize } = await statfs(directory);
  return bavail * bsize;
}

/** @throws ERR_LIMIT if `directory` has too little free space for `bytes` */
export async function checkDisk(directory: string, bytes: number): Promise<void> {
  const free = await readFreeBytes(directory);
  if (free > bytes) return;
  const rule = `the rows need ${formatBytes(bytes)} of disk in ${directory}`;
  const remedy = `free up space, or set ${advice.tempVariable} to a folder on a larger disk`;
  throw new SystemError('ERR_LIMIT', `${rule}, ${formatBytes(free)} are free\n${remedy}`);
}

/** Keeps rows to be scored in memory, or on disk if they exceed `capacity` bytes. `check` throws if scoring cannot fit. */
export const spillBeyond = (
  minBytes: number,
  capacity: number,
  check?: (estimate: SizeEstimate) => void,
): SpillPolicy => ({
  minBytes,
  async choose(estimate) {
    check?.(estimate);
    const { numbers, others } = estimateRowBytes(estimate);
    if (numbers + others <= capacity) return undefined;
    const directory = await findDiskFolder();
    await checkDisk(directory, numbers);
    return { directory, kept: 0 };
  },
});

/** Always spills all rows to the folder that the user named. */
export const spillAlways = (directory: string): SpillPolicy => ({
  minBytes: 0,
  choose: () => Promise.resolve({ directory, kept: 0 }),
});

/** True if the model can evaluate rows or ratings that are on disk. `settings`: its options, or its saved metadata. */
export const canReadFromDisk = (
  { input, mustNotSpill, groupBy }: Pick<LooseModel, 'input' | 'mustNotSpill' | 'groupBy'>,
  settings: Readonly<Record<string, unknown>>,
): boolean =>
  // Ranking within groups needs the rows in memory.
  input !== 'corpus' && mustNotSpill !== undefined && groupBy?.(settings) === undefined;
