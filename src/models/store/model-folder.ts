// The folder of a saved model. It is checked before the training, which may take hours, and stays reserved for one
// run until the run ends.
import { rmdirSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { isAddress } from '../../base/files/address.ts';
import { writeFailure } from '../../base/files/failure.ts';
import { makeFolder, onEarlyExit, openWhole, type WholeFile } from '../../base/files/file.ts';
import { runOf, takeLock, type Holder } from '../../base/files/lock.ts';
import { isForeign, type ModelCard } from './card.ts';
import type { Crew } from './crew.ts';

export const cardName = 'model.json';
export const weightsName = 'weights.safetensors';
export const lockName = 'training.lock';

/** A file with weights that is being written: `finish` gives it its name. */
type WeightsFile = Pick<WholeFile, 'write' | 'discard'> & { finish(name: string): Promise<void> };

/** The destination for a host's weights. */
export type WeightsPlace = { open(): Promise<WeightsFile> };

/** The destination for rank 0's model. `complete` adds the card to the written weights, and replaces an older model. */
export type ModelPlace = WeightsPlace & {
  complete(card: string, weights: Pick<ModelCard, 'modelHash' | 'parts'>): Promise<void>;
};

/** A local folder as destination. `what`: the folder as the user named it, for error messages. */
export const placeIn = (directory: string, what: string): WeightsPlace => ({
  async open() {
    const file = await openWhole(join(directory, 'weights'), what);
    return { ...file, finish: (name) => file.finish(join(directory, name)) };
  },
});

/** Discards weights: for a model that is only hashed, and on hosts that only send their rows. */
export const nowhere: WeightsPlace = {
  open: () =>
    Promise.resolve({
      write: () => new Promise((resolve) => setImmediate(resolve)),
      finish: () => Promise.resolve(),
      discard: () => Promise.resolve(),
    }),
};

/** Temporary name of new weights, until the card refers to them. */
export const arrivingName = (modelHash: string) => `weights-${modelHash.slice(0, 16)}.safetensors`;

/** Files that a killed run has left behind. */
export const isLeftover = (name: string) =>
  /^weights-[0-9a-f]{16}\.safetensors$|\.new-\d+-\d+$/.test(name);

/** True for this library's own files: leftovers and locks. The checkpoint lock may be in the same folder. */
const isOurs = (name: string) => isLeftover(name) || name.replace(/^\./, '').startsWith(lockName);

/** @throws ERR_CONFIG unless the folder is empty or has a saved model; changes nothing */
async function checkFree(directory: string): Promise<void> {
  const names = (await readdir(directory)).filter((name) => !isOurs(name));
  const rule = `--out ${directory} must be a new directory or one with a saved model`;
  if (names.includes(cardName)) {
    const text = await readFile(join(directory, cardName), 'utf8');
    if (!isForeign(text)) return;
    throw new SystemError('ERR_CONFIG', `${rule}; its ${cardName} is another program's`);
  }
  if (names.length === 0) return;
  throw new SystemError('ERR_CONFIG', `${rule}; it has other files`);
}

/** Removes `directory` and its parents while they are empty, up to and including the ancestor `first`. */
function removeMade(directory: string, first: string | undefined): void {
  if (first === undefined) return;
  try {
    for (let path = directory; path.length >= first.length; path = dirname(path)) rmdirSync(path);
  } catch {
    // A folder that is not empty stays.
  }
}

export type ModelFolder = {
  readonly directory: string;
  /** Removes folders that were made for a model that was not saved. */
  leave(): void;
};

/** A handle on the folder at `path` that neither creates nor reserves it, for hosts other than rank 0. */
export const folderAt = (path: string): ModelFolder => ({
  directory: resolve(path),
  leave: () => undefined,
});

/** True if this host sees rank 0's lock at `path`. The folder is then shared, and this host can write there too. */
export async function seesLock({ rank, talk }: Crew, path: string): Promise<boolean> {
  const [holder] = await talk.exchange(await runOf(path));
  return rank === 0 || (holder !== null && holder === (await runOf(path)));
}

/** Makes the folder if it does not exist. @throws ERR_CONFIG, ERR_LIMIT when no model can be saved */
export async function openFolder(path: string): Promise<ModelFolder> {
  // Also removes the trailing slash that shell completion adds.
  const directory = resolve(path);
  let first: string | undefined;
  try {
    first = await makeFolder(directory);
    await checkFree(directory);
  } catch (cause) {
    removeMade(directory, first);
    throw writeFailure(`--out ${path}`, cause);
  }
  return { directory, leave: () => removeMade(directory, first) };
}

function busy(path: string, { pid, machine }: Partial<Holder>): SystemError {
  const who = pid === undefined ? 'another run' : `another run (process ${pid} on ${machine})`;
  const next = 'wait until it has ended, or name another folder';
  return new SystemError('ERR_CONFIG', `--out ${path}: ${who} saves its model there\n${next}`);
}

/** Opens the folder and locks it until `leave` is called. `waitMs`: how long to wait for another run's lock. */
export async function reserveFolder(path: string, waitMs = 0): Promise<ModelFolder> {
  if (isAddress(path)) return (await import('./remote-model.ts')).reserveAddress(path);
  const place = await openFolder(path);
  try {
    const lock = await takeLock(join(place.directory, lockName));
    if (!('release' in lock)) {
      if (waitMs <= 0) throw busy(path, lock);
      const pauseMs = limits.lockBeatMs / 4;
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
      // The other run may have removed the folder.
      return await reserveFolder(path, waitMs - pauseMs);
    }
    const done = onEarlyExit(place.leave);
    return {
      ...place,
      leave() {
        lock.release();
        place.leave();
        done();
      },
    };
  } catch (cause) {
    place.leave();
    throw writeFailure(`--out ${path}`, cause);
  }
}

/**
 * Calls `save` with the folder locked. Otherwise two runs that save there at once would remove each other's weights.
 * @throws ERR_CONFIG if another training holds the lock
 */
export async function whileReserved<T>(path: string, save: () => Promise<T>): Promise<T> {
  // Buckets have no locks.
  if (isAddress(path)) return save();
  const { leave } = await reserveFolder(path, limits.saveWaitMs);
  try {
    return await save();
  } finally {
    leave();
  }
}
