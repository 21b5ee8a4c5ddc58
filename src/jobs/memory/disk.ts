// Rows on disk: the folder for them, its free space, and the rules that send rows there.
import { statfs } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { SystemError } from '../../base/errors.ts';
import { bytesText } from '../../base/format.ts';
import type { Housing, Sketch } from '../../data/load/housing.ts';
import type { LooseModel } from '../../models/core/model.ts';
import { rowBytes } from './room.ts';

/** The `statfs` type number of tmpfs, the file system in memory. */
const tmpfs = 0x01021994;

/** The folder for temporary files: /var/tmp if /tmp is a tmpfs. */
export async function diskFolder(): Promise<string> {
  const folder = tmpdir();
  return folder === '/tmp' && (await statfs(folder)).type === tmpfs ? '/var/tmp' : folder;
}

export async function freeOn(directory: string): Promise<number> {
  const { bavail, bsize } = await statfs(directory);
  return bavail * bsize;
}

/** @throws ERR_LIMIT if `directory` has too little free space for `bytes` */
export async function checkDisk(directory: string, bytes: number): Promise<void> {
  const free = await freeOn(directory);
  if (free > bytes) return;
  const rule = `the rows need ${bytesText(bytes)} of disk in ${directory}`;
  const remedy = 'free some, or set TMPDIR to a folder on a larger disk';
  throw new SystemError('ERR_LIMIT', `${rule}, ${bytesText(free)} are free\n${remedy}`);
}

/** Keeps rows to be scored in memory, or on disk if they exceed `room` bytes. `check` throws if scoring cannot fit. */
export const spillBeyond = (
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
export const spillAlways = (directory: string): Housing => ({
  leastBytes: 0,
  choose: () => Promise.resolve({ directory, kept: 0 }),
});

/** True if the model can evaluate rows or ratings that are on disk. `given`: its options, or its facts. */
export const canReadFromDisk = (
  { input, mustNotSpill, groupBy }: Pick<LooseModel, 'input' | 'mustNotSpill' | 'groupBy'>,
  given: Readonly<Record<string, unknown>>,
): boolean =>
  // Ranking within groups needs the rows in memory.
  input !== 'corpus' && mustNotSpill !== undefined && groupBy?.(given) === undefined;
