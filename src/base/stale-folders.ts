// Finds the temporary folders that killed processes have left, by the owner in their names:
//
//     perpetuum-data-4711-9f3c22d1-5be0a7c41d92        purpose, process id, hash of the machine, random
//
// On the same machine and in the same container, a folder is stale once its process has ended. Any other owner shows that
// it lives by touching its folder.
import { createHash } from 'node:crypto';
import { lstat, readdir, rm, utimes } from 'node:fs/promises';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { limits } from './limits.ts';
import { isRunning, readBootId, readPidNamespace } from './running.ts';

const FOLDER_NAME = /^perpetuum-[a-z]+-(\d+)-([\da-f]+)-\w+$/;

const hashMachine = () =>
  createHash('sha256')
    .update([hostname(), readPidNamespace(), readBootId()].join())
    .digest('hex')
    .slice(0, 8);

/** The part of a folder's name that stands for this process. */
export const nameOwner = (): string => `${process.pid}-${hashMachine()}`;

/** Touches a folder for as long as it exists. */
export function keepFolderFresh(path: string): void {
  const touch = () =>
    utimes(path, new Date(), new Date()).catch(({ code }: NodeJS.ErrnoException) => {
      if (code === 'ENOENT') clearInterval(timer);
    });
  const timer = setInterval(() => void touch(), limits.tempHeartbeatMs).unref();
}

async function removeIfStale(directory: string, name: string, machine: string): Promise<void> {
  const [, pid, owner] = FOLDER_NAME.exec(name) ?? [];
  if (owner === undefined) return;
  const path = join(directory, name);
  const stats = await lstat(path);
  if (!stats.isDirectory() || stats.uid !== (process.geteuid?.() ?? stats.uid)) return;
  const isStale =
    owner === machine ? !isRunning(Number(pid)) : Date.now() - stats.mtimeMs > limits.tempSilenceMs;
  if (isStale) await rm(path, { recursive: true, force: true });
}

async function sweep(directory: string): Promise<void> {
  const machine = hashMachine();
  for (const name of await readdir(directory))
    await removeIfStale(directory, name, machine).catch(() => undefined);
}

const sweeps = new Map<string, Promise<void>>();

/** Removes this user's stale folders in a directory, once in a process. It never fails. */
export function removeStaleFolders(directory = tmpdir()): Promise<void> {
  if (!sweeps.has(directory))
    sweeps.set(
      directory,
      sweep(directory).catch(() => undefined),
    );
  return sweeps.get(directory)!;
}
