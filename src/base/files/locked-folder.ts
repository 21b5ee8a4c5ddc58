// An output folder that one run at a time writes: that of a model, pipeline, checkpoint, log, profile or set of parts.
// Its files are then staged and renamed, one by one (atomic-file.ts) or together (staged-folder.ts).
import { rmdirSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { awaitUnlessAborted, throwIfAborted } from '../abort.ts';
import { SystemError } from '../errors.ts';
import { limits } from '../limits.ts';
import { msg, type Message } from '../message.ts';
import { makeFolder, onEarlyExit } from './atomic-file.ts';
import { toWriteError } from './failure.ts';
import { acquireLock, type Lock, type LockHolder } from './lock.ts';

/** The lock of results that may share their folder with a model or a log, which have locks of their own. */
export const resultLockName = '.perpetuum.lock';

/** How long to wait for another run's lock; by default not at all. */
export type LockWait = {
  readonly waitMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
};

export type LockRequest = LockWait & {
  /** The folder as the user named it, for messages. */
  readonly what: Message;
  readonly lockName: string;
  /** Throws if the folder must not be written. It is called before the lock is put there. */
  readonly check?: (directory: string) => Promise<unknown>;
};

/** Removes `directory` and its parents while they are empty, up to and including the ancestor `first`. */
export function removeCreatedFolders(directory: string, first: string | undefined): void {
  if (first === undefined) return;
  try {
    for (let path = directory; path.length >= first.length; path = dirname(path)) rmdirSync(path);
  } catch {
    // A folder that is not empty stays.
  }
}

export function createBusyError(what: Message, { pid, machine }: Partial<LockHolder>): SystemError {
  const who = pid === undefined ? 'another run' : `another run (process ${pid} on ${machine})`;
  const next = 'wait for it to finish, or choose another folder';
  return new SystemError('ERR_CONFIG', msg`${what}: ${who} is writing there\n${next}`);
}

/**
 * Makes the folder and locks it. `release` also removes the folders that were made for it, if they are still empty.
 * @throws ERR_CONFIG if another run holds the lock; ERR_CONFIG, ERR_LIMIT if the folder cannot be written; ERR_ABORTED
 */
export async function lockFolder(path: string, request: LockRequest): Promise<Lock> {
  const { what, lockName, waitMs = 0, signal, check } = request;
  throwIfAborted(signal);
  const directory = resolve(path);
  const pauseMs = limits.lockHeartbeatMs / 4;
  const deadlineMs = performance.now() + waitMs;
  const retry = () => {
    const leftMs = Math.min(waitMs - pauseMs, deadlineMs - performance.now());
    return lockFolder(path, { ...request, waitMs: leftMs });
  };
  let first: string | undefined;
  const removeCreated = () => removeCreatedFolders(directory, first);
  let lock: Lock | Partial<LockHolder>;
  try {
    first = await makeFolder(directory);
    await check?.(directory);
    lock = await acquireLock(join(directory, lockName), signal);
  } catch (cause) {
    removeCreated();
    // A run that ends without a result removes the folder that it has made.
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT' && waitMs >= 0) return retry();
    throw toWriteError(what, cause);
  }
  if (!('release' in lock)) {
    if (waitMs <= 0) throw createBusyError(what, lock);
    await awaitUnlessAborted(sleep(pauseMs), signal);
    return retry();
  }
  const held = lock;
  const cancelCleanup = onEarlyExit(removeCreated);
  return {
    release() {
      held.release();
      removeCreated();
      cancelCleanup();
    },
  };
}
