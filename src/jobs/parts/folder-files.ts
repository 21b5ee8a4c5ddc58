// The files of an output folder, on a disk or in a bucket. `out` ends with a slash.
import { readdir, readFile, rm } from 'node:fs/promises';
import { dropSystemFiles } from '../../base/files/system-files.ts';
import { SystemError } from '../../base/errors.ts';
import { isAddress } from '../../base/files/address.ts';
import { replaceFile } from '../../base/files/atomic-file.ts';
import { toWriteError } from '../../base/files/failure.ts';
import { limits } from '../../base/limits.ts';
import { awaitAllSettled } from '../../base/lists.ts';
import { msg } from '../../base/message.ts';
import { ignoreRefusal } from '../../data/remote/failure.ts';
import { fetchText, listFiles, moveFile, removeFile } from '../../data/remote/folder.ts';

export async function listNames(out: string): Promise<readonly string[]> {
  if (!isAddress(out)) {
    return readdir(out).then(dropSystemFiles, (cause: unknown) =>
      Promise.reject(toWriteError(msg`--out ${out}`, cause)),
    );
  }
  const names = await listFiles(out);
  // Some tools create an empty object for a folder.
  if (names !== undefined) return dropSystemFiles(names).filter((name) => name !== '');
  const rule = msg`--out ${out} cannot be listed, so parts of an earlier run cannot be ruled out`;
  throw new SystemError(
    'ERR_CONFIG',
    msg`${rule}\ncheck the bucket's name, and the permission s3:ListBucket`,
  );
}

/** Undefined if the file is missing or may not be read. @throws ERR_DATA if the server cannot be reached */
export const readText = (out: string, name: string): Promise<string | undefined> =>
  isAddress(out)
    ? fetchText(out, name).catch(ignoreRefusal)
    : readFile(out + name, 'utf8').catch(() => undefined);

async function changeEach<T>(out: string, items: readonly T[], change: (item: T) => Promise<void>) {
  try {
    for (let at = 0; at < items.length; at += limits.remoteConnections)
      await awaitAllSettled(items.slice(at, at + limits.remoteConnections).map(change));
  } catch (cause) {
    throw toWriteError(msg`--out ${out}`, cause);
  }
}

export const removeNames = (out: string, names: readonly string[]): Promise<void> =>
  changeEach(out, names, (name) =>
    isAddress(out) ? removeFile(out, name) : rm(out + name, { force: true }),
  );

export const renameFiles = (
  out: string,
  renames: readonly (readonly [from: string, to: string])[],
): Promise<void> =>
  changeEach(out, renames, ([from, to]) =>
    isAddress(out) ? moveFile(out, from, to) : replaceFile(out + from, out + to),
  );
