// Temporary files of this process, for unpacked text and for files fetched from other hosts. Their folder is removed
// when the load ends, or at the latest when the process exits.
import { rmSync } from 'node:fs';
import { mkdir, open, rm, type FileHandle } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import type { ScratchFile } from '../../base/files/address.ts';
import { makeTempFolder } from '../../base/temp-folders.ts';
import { toTempFileError } from '#node/base/files/failure';

const RM_OPTIONS = { recursive: true, force: true, maxRetries: 3 } as const;

/** `parent`: the parent folder, created if needed. `tmpdir()` is called lazily, because browsers have none. */
export function createScratchFiles(parent?: string) {
  const files = new Map<string, FileHandle>();
  let folder: Promise<string> | undefined;
  let created: string | undefined;
  let count = 0;
  const atExit = () => created !== undefined && rmSync(created, RM_OPTIONS);
  const makeFolder = async (directory: string) => {
    await mkdir(directory, { recursive: true });
    created = await makeTempFolder(join(resolve(directory), 'perpetuum-data-'));
    process.once('exit', atExit);
    return created;
  };
  return {
    /** An empty file. @throws ERR_LIMIT when there is no space for it, ERR_CONFIG when it may not be created. */
    async create(): Promise<ScratchFile> {
      const directory = parent ?? tmpdir();
      try {
        folder ??= makeFolder(directory);
        const place = join(await folder, String(count++));
        const file = await open(place, 'wx+', 0o600);
        files.set(place, file);
        return { place, file };
      } catch (error) {
        throw toTempFileError(directory, error);
      }
    },
    /** Removes a file made by `create`; ignores any other path. */
    async drop(path: string) {
      const file = files.get(path);
      if (file === undefined) return;
      files.delete(path);
      await file.close();
      await rm(path, RM_OPTIONS);
    },
    async close() {
      for (const file of files.values()) await file.close();
      files.clear();
      if (created === undefined) return;
      await rm(created, RM_OPTIONS);
      process.off('exit', atExit);
    },
  };
}
