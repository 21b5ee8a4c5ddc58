// Temporary folders of a process. A watching process is told of each folder before it is made, and removes the
// folders that a killed process leaves behind. If it was killed too, a later run does (stale-folders.ts).
import { randomBytes } from 'node:crypto';
import { mkdir } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { keepFolderFresh, nameOwner, removeStaleFolders } from './stale-folders.ts';

let notify: (path: string) => void = () => undefined;

/** Registers a listener, which is called with the path of each new temporary folder. */
export function watchTempFolders(listener: (path: string) => void): void {
  notify = listener;
}

/** Makes a folder that no other user can read, and returns its path. `purpose`: a word in lower case. */
export async function makeTempFolder(purpose: string, directory = tmpdir()): Promise<string> {
  await removeStaleFolders(directory);
  const name = `perpetuum-${purpose}-${nameOwner()}-${randomBytes(6).toString('hex')}`;
  const path = join(directory, name);
  notify(path);
  await mkdir(path, { mode: 0o700 });
  keepFolderFresh(path);
  return path;
}
