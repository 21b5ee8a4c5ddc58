// The folder of a saved model. It is checked before the training, which may take hours, and stays reserved for one
// run until the run ends.
import { readdir, readFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { formatTruncatedList } from '../../base/lists.ts';
import { dropSystemFiles } from '../../base/files/system-files.ts';
import { SystemError } from '../../base/errors.ts';
import { msg, type Message } from '../../base/message.ts';
import { limits } from '../../base/limits.ts';
import { isAddress } from '../../base/files/address.ts';
import { toWriteError } from '../../base/files/failure.ts';
import { makeFolder, openAtomicFile, type AtomicFile } from '../../base/files/atomic-file.ts';
import { readLockRunId } from '../../base/files/lock.ts';
import { lockFolder, removeCreatedFolders, type LockWait } from '../../base/files/locked-folder.ts';
import { readPermissions, type Permissions } from '../../base/files/permissions.ts';
import { isTempName } from '../../base/files/temp-name.ts';
import { isForeignCard, type ModelCard } from './card.ts';
import type { HostGroup } from './host-group.ts';
import { nextTurn } from '../../base/next-turn.ts';

export const cardName = 'model.json';
export const weightsName = 'weights.safetensors';
export const lockName = 'training.lock';

/** A file with weights that is being written: `finish` gives it its name. */
type WeightsFile = Pick<AtomicFile, 'write' | 'discard'> & { finish(name: string): Promise<void> };

/** The destination for a host's weights. */
export type WeightsDestination = { open(): Promise<WeightsFile> };

/** The destination for rank 0's model. `complete` adds the card to the written weights, and replaces an older model. */
export type ModelDestination = WeightsDestination & {
  complete(card: string, weights: Pick<ModelCard, 'modelHash' | 'parts'>): Promise<void>;
};

/** A local folder as destination. `what`: the folder as the user named it, for error messages. */
export const folderDestination = (
  directory: string,
  what: Message,
  permissions?: Permissions,
): WeightsDestination => ({
  async open() {
    const file = await openAtomicFile(join(directory, 'weights'), what, {
      permissions,
      isEntry: true,
    });
    return { ...file, finish: (name) => file.finish(join(directory, name)) };
  },
});

/** Discards weights: for a model that is only hashed, and on hosts that only send their rows. */
export const nullDestination: WeightsDestination = {
  open: () =>
    Promise.resolve({
      write: nextTurn,
      finish: () => Promise.resolve(),
      discard: () => Promise.resolve(),
    }),
};

/** Temporary name of new weights, until the card refers to them. */
export const pendingWeightsName = (modelHash: string) =>
  `weights-${modelHash.slice(0, 16)}.safetensors`;

const isWeights = (name: string) => /^weights(-[0-9a-f]{16})?\.safetensors$/.test(name);

/** Files that a killed save has left behind. */
export const isLeftover = (name: string) =>
  /^weights-[0-9a-f]{16}\.safetensors$/.test(name) ||
  (isTempName(name) && /^(model\.json|weights((-[0-9a-f]{16})?\.safetensors)?)\.new-/.test(name));

/** True for leftovers and locks. The checkpoint lock may be in the same folder. */
const isOurs = (name: string) => isLeftover(name) || name.replace(/^\./, '').startsWith(lockName);

/** True for every file that a save may put into the folder of a model. */
export const isModelFile = (name: string) => name === cardName || isWeights(name) || isOurs(name);

/** The permissions for the files of a model that takes the place of those in `folders`. Weights have changing names. */
export async function readModelPermissions(folders: readonly string[]) {
  const read = async (isWanted: (name: string) => boolean) => {
    const list = async (folder: string) =>
      (await readdir(folder).catch(() => [])).filter(isWanted).map((name) => join(folder, name));
    return readPermissions((await Promise.all(folders.map(list))).flat());
  };
  const [card, weights] = [await read((name) => name === cardName), await read(isWeights)];
  return { card: card ?? weights, weights: weights ?? card };
}

export type Reservation = LockWait & {
  /** True for entries of the folder that are other outputs of the same command. */
  readonly isOwn?: ((name: string) => boolean) | undefined;
};

/** The folders that this process has reserved. */
const reservations = new Map<string, Reservation>();

/** `entries`: those of a folder, on disk or in a bucket. @throws ERR_CONFIG unless it is empty or has a saved model */
export async function checkUsable(
  directory: string,
  entries: readonly string[],
  { isOwn, readCard }: Reservation & { readonly readCard: () => Promise<string> },
): Promise<void> {
  const names = dropSystemFiles(entries).filter(
    (name) => !isOurs(name) && !isTempName(name) && !isOwn?.(name),
  );
  const rule = msg`--out ${directory} must be a new directory or one with a saved model`;
  if (names.includes(cardName)) {
    const text = await readCard();
    // What is not even JSON is a damaged card only beside weights, or if it begins like one.
    const mayBeDamaged = entries.some(isWeights) || /^(\{\s*"format": \d+,\s*"model"|$)/.test(text);
    if (!isForeignCard(text) && (mayBeDamaged || text.includes('"modelHash"'))) return;
    throw new SystemError('ERR_CONFIG', msg`${rule}; its ${cardName} belongs to another program`);
  }
  if (names.length === 0) return;
  throw new SystemError(
    'ERR_CONFIG',
    msg`${rule}; it has other files (${formatTruncatedList(names)})`,
  );
}

export type ModelFolder = {
  readonly directory: string;
  /** Removes folders that were made for a model that was not saved. */
  release(): void;
};

/** A handle on the folder at `path` that neither creates nor reserves it, for hosts other than rank 0. */
export const toFolderHandle = (path: string): ModelFolder => ({
  directory: resolve(path),
  release: () => undefined,
});

/** True if this host sees rank 0's lock at `path`. The folder is then shared, and this host can write there too. */
export async function canSeeLock({ rank, comm }: HostGroup, path: string): Promise<boolean> {
  const [holder] = await comm.allGather(await readLockRunId(path));
  return rank === 0 || (holder !== null && holder === (await readLockRunId(path)));
}

async function checkFolder(directory: string, { isOwn }: Reservation): Promise<void> {
  const readCard = () => readFile(join(directory, cardName), 'utf8');
  await checkUsable(directory, await readdir(directory), { isOwn, readCard });
}

/** Makes the folder if it does not exist. @throws ERR_CONFIG, ERR_LIMIT when no model can be saved */
export async function prepareFolder(path: string): Promise<ModelFolder> {
  // Also removes the trailing slash that shell completion adds.
  const directory = resolve(path);
  let first: string | undefined;
  try {
    first = await makeFolder(directory);
    await checkFolder(directory, reservations.get(directory) ?? {});
  } catch (cause) {
    removeCreatedFolders(directory, first);
    throw toWriteError(msg`--out ${path}`, cause);
  }
  return { directory, release: () => removeCreatedFolders(directory, first) };
}

/** Opens the folder and locks it until `release` is called. */
export async function reserveFolder(
  path: string,
  reservation: Reservation = {},
): Promise<ModelFolder> {
  if (isAddress(path))
    return (await import('#node-lazy/models/store/remote-model')).reserveAddress(path, reservation);
  const directory = resolve(path);
  const lock = await lockFolder(directory, {
    what: msg`--out ${path}`,
    lockName,
    waitMs: reservation.waitMs,
    signal: reservation.signal,
    check: () => checkFolder(directory, reservation),
  });
  reservations.set(directory, reservation);
  return {
    directory,
    release() {
      reservations.delete(directory);
      lock.release();
    },
  };
}

/**
 * Calls `save` with the folder locked. Otherwise two runs that save there at once would remove each other's weights.
 * @throws ERR_CONFIG if another training holds the lock; ERR_ABORTED
 */
export async function withReservedFolder<T>(
  path: string,
  { waitMs = limits.saveWaitMs, signal }: LockWait,
  save: () => Promise<T>,
): Promise<T> {
  // Buckets have no locks.
  if (isAddress(path)) {
    const { checkAddress } = await import('#node-lazy/models/store/remote-model');
    await checkAddress(path, { signal });
    return save();
  }
  const { release } = await reserveFolder(path, { waitMs, signal });
  try {
    return await save();
  } finally {
    release();
  }
}
