// The checkpoint folder, local or in an S3 bucket. A bucket is mirrored in a temporary local folder for each read or
// write:
//
//   fetch states.json ─▶ fetch the states, if needed ─▶ `body` ─▶ upload new states ─▶ upload states.json
//
// Obsolete files are deleted last, so states.json lists only complete files, whenever the job ends. Each host uploads
// its own part files before the state is written, and fetches them when it resumes. At the start of a job the list is
// compared with a listing of the bucket, which repairs a damaged list and finds the files of interrupted saves.
import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { SystemError, toFault } from '../../base/errors.ts';
import { editText, msg } from '../../base/message.ts';
import { isAddress, isS3, redactAddress } from '../../base/files/address.ts';
import {
  requirePlainAddress,
  fetchFile,
  fetchText,
  listFiles,
  removeFile,
  sendFile,
  withTempFolder,
} from '../../data/remote/folder.ts';
import { isMissingFile } from '../../data/remote/failure.ts';
import type { Lock } from '../../base/files/lock.ts';
import { lockFolder } from '../../base/files/locked-folder.ts';
import { toWriteError } from '../../base/files/failure.ts';
import { makeFolder } from '../../base/files/atomic-file.ts';
import {
  folderDestination,
  canSeeLock,
  type WeightsDestination,
} from '../../models/store/model-folder.ts';
import type { HostGroup } from '../../models/store/host-group.ts';
import {
  listPartFiles,
  toPartsFolder,
  isPartFile,
  isState,
  launchRecordName,
  prepareNextFolder,
  removeStates,
  removeUnfinished,
} from './files.ts';

const listName = 'states.json';

type StateList = ReadonlyMap<string, readonly string[]>;

/** The states among `names`, each with its part files. */
const groupByState = (names: readonly string[]): StateList =>
  new Map(
    names
      .filter(isState)
      .map((state) => [state, names.filter((name) => name.startsWith(`${toPartsFolder(state)}/`))]),
  );

/** @throws ERR_DATA, ERR_CHECKPOINT */
async function fetchStateList(address: string): Promise<StateList> {
  const text = (await fetchText(address, listName)) ?? '[]';
  try {
    return groupByState((JSON.parse(text) as unknown[]).map(String));
  } catch (cause) {
    const rule = `${address}/${listName} is not a checkpoint list`;
    throw new SystemError('ERR_CHECKPOINT', `${rule}: choose another folder`, { cause });
  }
}

const flattenList = (list: StateList) => [...list].flat(2);

const sendStateList = (address: string, list: StateList) =>
  withTempFolder(async (temp) => {
    const path = join(temp, listName);
    await writeFile(path, JSON.stringify(flattenList(list)));
    await sendFile(address, listName, path);
  });

/** Rebuilds the list from the bucket's listing, and removes part files without a state. Skipped without a listing. */
async function repairBucket(address: string): Promise<void> {
  const names = (await listFiles(address)) ?? [];
  const list = groupByState(names);
  if (list.size > 0) await sendStateList(address, list);
  const referenced = new Set(flattenList(list));
  const leftovers = names.filter((name) => isPartFile(name) && !referenced.has(name));
  for (const name of leftovers) await removeFile(address, name).catch(() => undefined);
}

/** A state that is listed but missing becomes an empty file, and so counts as damaged. */
async function fetchState(address: string, name: string, folder: string): Promise<void> {
  await fetchFile(address, name, folder).catch(async (thrown: unknown) => {
    if (!isMissingFile(thrown)) throw thrown;
    await writeFile(join(folder, name), '');
  });
}

/** The address of a checkpoint folder in a bucket; undefined for a local folder. @throws ERR_CONFIG for other addresses */
function toBucketAddress(directory: string): string | undefined {
  if (!isAddress(directory)) return undefined;
  if (!isS3(directory)) {
    const rule = msg`--checkpoint ${redactAddress(directory)} must be on this machine or in a bucket`;
    throw new SystemError('ERR_CONFIG', msg`${rule}\nfor example --checkpoint s3://bucket/state`);
  }
  requirePlainAddress(directory, 'states');
  return directory.replace(/(?<!\/)\/+$/, '');
}

/** Syncs the bucket with the local folder, which may have been deleted. @throws ERR_CONFIG */
async function syncToBucket(address: string, folder: string, before: StateList): Promise<void> {
  const names = await readdir(folder).catch(() => undefined);
  const now = new Map<string, readonly string[]>();
  for (const name of (names ?? []).filter(isState)) {
    const known = before.get(name);
    now.set(name, known ?? (await listPartFiles(join(folder, name))));
    if (known === undefined) await sendFile(address, name, join(folder, name));
  }
  if (names === undefined) {
    await removeFile(address, listName);
    await removeFile(address, launchRecordName).catch(() => undefined);
  } else await sendStateList(address, now);
  const current = new Set(flattenList(now));
  const obsolete = flattenList(before).filter((name) => !current.has(name));
  for (const name of obsolete) await removeFile(address, name).catch(() => undefined);
}

/**
 * Runs `body` with a local folder of the states. `needsContent`: it needs their content, not only their names.
 * @throws ERR_CONFIG, ERR_DATA, ERR_CHECKPOINT
 */
export async function withStates<T>(
  directory: string,
  { needsContent }: { readonly needsContent: boolean },
  body: (folder: string) => Promise<T>,
): Promise<T> {
  const address = toBucketAddress(directory);
  if (address === undefined) return body(resolve(directory));
  return withTempFolder(async (temp) => {
    const folder = join(temp, 'states');
    try {
      const before = await fetchStateList(address);
      await mkdir(folder);
      for (const name of before.keys()) {
        if (needsContent) await fetchState(address, name, folder);
        else await writeFile(join(folder, name), '');
      }
      const result = await body(folder);
      await syncToBucket(address, folder, before);
      return result;
    } catch (thrown) {
      const { code, message } = toFault(thrown);
      const named = editText(message, (text) => text.replaceAll(folder, address));
      throw new SystemError(code, named, { cause: thrown });
    }
  });
}

/** A hidden file, so that a listing of the folder shows only states. */
export const lockName = '.training.lock';

/**
 * Creates and locks the checkpoint folder, and cleans up interrupted saves. A bucket has no lock.
 * @throws ERR_CONFIG if another training holds the lock; ERR_CONFIG, ERR_LIMIT if the folder cannot be written
 */
export async function claimStates(directory: string): Promise<Lock> {
  const address = toBucketAddress(directory);
  if (address !== undefined)
    return repairBucket(address).then(() => ({ release: () => undefined }));
  const folder = resolve(directory);
  const lock = await lockFolder(folder, { what: msg`--checkpoint ${folder}`, lockName });
  await removeUnfinished(folder).catch(() => undefined);
  return lock;
}

/** Removes the states of a training that has finished in another process. @throws as `claimStates` */
export async function discardStates(directory: string): Promise<void> {
  (await claimStates(directory)).release();
  await withStates(directory, { needsContent: false }, removeStates);
}

/**
 * On rank 0: creates an empty parts folder for a run's next state, and returns its name.
 * @throws ERR_CONFIG, ERR_LIMIT
 */
export async function createPartsFolder(directory: string, run: number): Promise<string> {
  const name = await withStates(directory, { needsContent: false }, (folder) =>
    prepareNextFolder(folder, run),
  );
  if (isS3(directory)) return name;
  try {
    await makeFolder(join(resolve(directory), name));
    return name;
  } catch (cause) {
    throw toWriteError(msg`--checkpoint ${directory}`, cause);
  }
}

/**
 * Runs `write` with the destination of this host's part files in the checkpoint folder. It is undefined if this host
 * cannot write there; rank 0 then writes for it. All hosts must call this.
 */
export async function withPartsDestination<T>(
  directory: string,
  { folder, group }: { readonly folder: string; readonly group: HostGroup },
  write: (destination: WeightsDestination | undefined) => Promise<T>,
): Promise<T> {
  const description = msg`--checkpoint ${directory}`;
  if (!isS3(directory)) {
    const isShared = await canSeeLock(group, join(resolve(directory), lockName));
    return write(
      isShared ? folderDestination(join(resolve(directory), folder), description) : undefined,
    );
  }
  const { bucketDestination, isWritable } = await import('../../models/store/remote-model.ts');
  const mayWrite = group.rank === 0 || (await isWritable(directory));
  if (!mayWrite) return write(undefined);
  return withTempFolder((temp) => {
    const address = `${directory.replace(/(?<!\/)\/+$/, '')}/${folder}`;
    return write(bucketDestination(address, { path: join(temp, 'part'), description }));
  });
}
