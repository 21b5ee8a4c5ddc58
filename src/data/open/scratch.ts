// Temporary files of this process, for unpacked text and for files fetched from other hosts. Their folder is removed
// when the load ends, or at the latest when the process exits.
import { rmSync } from 'node:fs';
import { mkdir, open, rm, type FileHandle } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import type { ScratchFile } from '../../base/files/address.ts';
import { makeOwnFolder } from '../../base/own-folders.ts';
import { temporaryFailure } from '../../base/files/failure.ts';

const all = { recursive: true, force: true, maxRetries: 3 } as const;

/** `given`: the parent folder, created if needed. `tmpdir()` is called lazily, because browsers have none. */
export function openScratchFiles(given?: string) {
  const files = new Map<string, FileHandle>();
  let folder: Promise<string> | undefined;
  let made: string | undefined;
  let count = 0;
  const atExit = () => made !== undefined && rmSync(made, all);
  const makeFolder = async (directory: string) => {
    await mkdir(directory, { recursive: true });
    made = await makeOwnFolder(join(resolve(directory), 'perpetuum-data-'));
    process.once('exit', atExit);
    return made;
  };
  return {
    /** An empty file. @throws ERR_LIMIT when there is no room for it, ERR_CONFIG when it may not be created. */
    async create(): Promise<ScratchFile> {
      const directory = given ?? tmpdir();
      try {
        folder ??= makeFolder(directory);
        const place = join(await folder, String(count++));
        const file = await open(place, 'wx+', 0o600);
        files.set(place, file);
        return { place, file };
      } catch (error) {
        throw temporaryFailure(directory, error);
      }
    },
    /** Removes a file made by `create`; ignores any other path. */
    async drop(place: string) {
      const file = files.get(place);
      if (file === undefined) return;
      files.delete(place);
      await file.close();
      await rm(place, all);
    },
    async close() {
      for (const file of files.values()) await file.close();
      files.clear();
      if (made === undefined) return;
      await rm(made, all);
      process.off('exit', atExit);
    },
  };
}
