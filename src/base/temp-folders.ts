// Temporary folders of a process. A watching process is told of each folder before it is made, and removes the
// folders that a killed process leaves behind.
import { randomBytes } from 'node:crypto';
import { mkdir } from 'node:fs/promises';

let notify: (path: string) => void = () => undefined;

/** Registers a listener, which is called with the path of each new temporary folder. */
export function watchTempFolders(listener: (path: string) => void): void {
  notify = listener;
}

/** Makes a folder that no other user can read, and returns its path: `prefix` and random letters. */
export async function makeTempFolder(prefix: string): Promise<string> {
  const path = `${prefix}${randomBytes(6).toString('hex')}`;
  notify(path);
  await mkdir(path, { mode: 0o700 });
  return path;
}
