// Orders the saves of this thread to one folder or bucket by their calls. A lock (locked-folder.ts) only keeps writers
// apart: of those that wait for it, any may come next.
//
// A training is a writer too, but no second one waits for it, and a save only for a while: it may take hours.
import { readlinkSync, realpathSync } from 'node:fs';
import { basename, dirname, join, posix, resolve } from 'node:path';
import { awaitUnlessAborted } from '../abort.ts';
import { attempt } from '../attempt.ts';
import { limits } from '../limits.ts';
import { isAddress, redactAddress } from './address.ts';
import { createBusyError, type LockWait } from './locked-folder.ts';

/** Each promise resolves once all such writers so far have ended. */
type Queue = Readonly<Record<'saves' | 'trainings', Promise<unknown> | undefined>>;

const queues = new Map<string, Queue>();

/** As in Linux. */
const linksMax = 40;

/** An absolute path without links. Its last steps need not exist, and neither do the targets of links. */
function resolveLinks(path: string, linksLeft = linksMax): string {
  const real = attempt(() => realpathSync.native(path));
  if (real !== undefined || dirname(path) === path) return real ?? path;
  const parent = resolveLinks(dirname(path), linksLeft);
  const target = linksLeft > 0 ? attempt(() => readlinkSync(path)) : undefined;
  if (target === undefined) return join(parent, basename(path));
  return resolveLinks(resolve(parent, target), linksLeft - 1);
}

/** The same for all spellings of a place. Where a file system tells case apart, two folders may share a queue, which is harmless. */
function toQueueName(path: string): string {
  const place = isAddress(path)
    ? posix.normalize(`${redactAddress(path)}/`)
    : resolveLinks(resolve(path));
  return place.normalize().toLowerCase();
}

/** @throws ERR_ABORTED; ERR_CONFIG if they go on for longer than `waitMs` */
async function awaitTrainings(path: string, ended: Promise<unknown>, { waitMs, signal }: LockWait) {
  const { promise, resolve: finish, reject } = Promise.withResolvers<unknown>();
  const timer = setTimeout(() => reject(createBusyError(redactAddress(path), {})), waitMs);
  void ended.then(finish);
  await awaitUnlessAborted(promise, signal).finally(() => clearTimeout(timer));
}

type Writer = { readonly signal?: AbortSignal | undefined; readonly isTraining?: boolean };

/**
 * Takes a place in the queue of `path` before it returns, and keeps it until `write` has ended. `write` must await its
 * turn before it touches the folder, and then learns how it may wait for the lock.
 * @throws ERR_ABORTED, ERR_CONFIG, from `awaitTurn`
 */
export async function withSaveQueue<T>(
  path: string,
  { signal, isTraining = false }: Writer,
  write: (awaitTurn: () => Promise<LockWait>) => Promise<T>,
): Promise<T> {
  const name = toQueueName(path);
  const deadlineMs = performance.now() + limits.saveWaitMs;
  const before = queues.get(name) ?? { saves: undefined, trainings: undefined };
  const own = Promise.withResolvers<void>();
  const kind = isTraining ? 'trainings' : 'saves';
  // A writer that gives up early must not let later ones overtake those before it.
  const queue = { ...before, [kind]: own.promise.then(() => before[kind]) };
  queues.set(name, queue);
  void Promise.all([queue.saves, queue.trainings]).then(() => {
    if (queues.get(name) === queue) queues.delete(name);
  });
  const planWait = () => ({ signal, waitMs: Math.max(0, deadlineMs - performance.now()) });
  try {
    return await write(async () => {
      await awaitUnlessAborted(Promise.resolve(before.saves), signal);
      if (before.trainings && !isTraining) await awaitTrainings(path, before.trainings, planWait());
      return planWait();
    });
  } finally {
    own.resolve();
  }
}
