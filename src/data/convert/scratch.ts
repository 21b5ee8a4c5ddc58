// Temporary files of this process, for unpacked text and for files fetched from other hosts. Their folder is removed
// when the load ends, or at the latest when the process exits. A table may have one for each of its parts, so a file is
// open only while it is read or written.
import { rmSync, writeFileSync } from 'node:fs';
import { mkdir, open, rm, truncate } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { makeTempFolder } from '#node/base/temp-folders';
import { toTempFileError } from '#node/base/files/failure';

const RM_OPTIONS = { recursive: true, force: true, maxRetries: 3 } as const;

/** Writes to an existing temporary file, from offset `at` on. @throws ERR_LIMIT if the disk is full */
export async function writeScratchBytes(
  place: string,
  bytes: Uint8Array,
  at: number,
): Promise<void> {
  try {
    const file = await open(place, 'r+');
    try {
      for (let done = 0; done < bytes.length;)
        done += (await file.write(bytes, done, bytes.length - done, at + done)).bytesWritten;
    } finally {
      await file.close();
    }
  } catch (cause) {
    throw toTempFileError(dirname(place), cause);
  }
}

/**
 * Gives an existing temporary file its full size, to be filled in any order. Unwritten ranges take no disk space, except
 * on Windows, where Node cannot make a file sparse. @throws ERR_LIMIT if the disk is full
 */
export const reserveScratchBytes = (place: string, bytes: number): Promise<void> =>
  truncate(place, bytes).catch((cause: unknown) =>
    Promise.reject(toTempFileError(dirname(place), cause)),
  );

/** `parent`: the parent folder, created if needed. `tmpdir()` is called lazily, because browsers have none. */
export function createScratchFiles(parent?: string) {
  const files = new Set<string>();
  let folder: Promise<string> | undefined;
  let created: string | undefined;
  let count = 0;
  const atExit = () => created !== undefined && rmSync(created, RM_OPTIONS);
  const makeFolder = async (directory: string) => {
    await mkdir(directory, { recursive: true });
    created = await makeTempFolder('data', resolve(directory));
    process.once('exit', atExit);
    return created;
  };
  return {
    /** The path of an empty file. @throws ERR_LIMIT when there is no space for it, ERR_CONFIG when it may not be created. */
    async create(): Promise<string> {
      const directory = parent ?? tmpdir();
      try {
        folder ??= makeFolder(directory);
        const place = join(await folder, String(count++));
        // Synchronous, so that concurrent calls do not each hold a descriptor.
        writeFileSync(place, '', { flag: 'wx', mode: 0o600 });
        files.add(place);
        return place;
      } catch (error) {
        throw toTempFileError(directory, error);
      }
    },
    /** Removes a file made by `create`; ignores any other path. */
    async drop(path: string) {
      if (files.delete(path)) await rm(path, RM_OPTIONS);
    },
    async close() {
      files.clear();
      if (created === undefined) return;
      await rm(created, RM_OPTIONS);
      process.off('exit', atExit);
    },
  };
}
