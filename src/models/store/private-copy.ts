// A private copy of a model's weights, for a service that reads rows from the file for as long as it runs. `cp new/* live/`
// writes into the existing file, which would change the model under the service.
import { constants, copyFile, rm, stat, statfs } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { makeTempFolder } from '../../base/temp-folders.ts';
import { weightsName } from './model-folder.ts';

/** The type of tmpfs in statfs(2). A copy there would take the memory that reading from disk is meant to save. */
const tmpfsType = 0x01021994;

/**
 * Copies the weights at `path` into a temporary folder, calls `open` on that folder, and removes it: the open file lives
 * on without a name. Undefined if no copy can be made, or if it would take more than half of the free space.
 */
export async function withPrivateCopy<T>(
  path: string,
  open: (folder: string) => T,
): Promise<T | undefined> {
  let folder: string | undefined;
  try {
    const [{ size }, { type, bavail, bsize }] = await Promise.all([stat(path), statfs(tmpdir())]);
    if (type === tmpfsType || 2 * size > bavail * bsize) return undefined;
    folder = await makeTempFolder('model');
    await copyFile(path, join(folder, weightsName), constants.COPYFILE_FICLONE);
    return open(folder);
  } catch {
    return undefined;
  } finally {
    if (folder) await rm(folder, { recursive: true, force: true }).catch(() => undefined);
  }
}
