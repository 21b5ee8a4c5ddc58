// The checkpoint folder, local or in an S3 bucket. A bucket is mirrored in a temporary local folder for each read or
// write:
//
//   fetch states.json ─▶ fetch the states, if needed ─▶ `body` ─▶ upload new states ─▶ upload states.json
//
// Obsolete files are deleted last, so states.json lists only complete files, whenever the job ends. Each host uploads
// its own part files before the state is written, and fetches them when it resumes.
import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { SystemError, toFault } from '../../base/errors.ts';
import { isAddress, isS3, redactAddress } from '../../base/files/address.ts';
import {
  requirePlainAddress,
  fetchFile,
  fetchText,
  removeFile,
  sendFile,
  withTempFolder,
} from '../../data/remote/folder.ts';
import { toWriteError } from '../../base/files/failure.ts';
import { makeFolder } from '../../base/files/atomic-file.ts';
import {
  folderDestination,
  canSeeLock,
  type WeightsDestination,
} from '../../models/store/model-folder.ts';
import type { HostGroup } from '../../models/store/host-group.ts';
import { listPartFiles, toPartsFolder, isState, prepareNextFolder } from './files.ts';

const listName = 'states.json';

/** The states in a bucket, each with its part files. @throws ERR_DATA, ERR_CHECKPOINT */
async function fetchStateList(address: string): Promise<ReadonlyMap<string, readonly string[]>> {
  const text = (await fetchText(address, listName)) ?? '[]';
  try {
    const names = (JSON.parse(text) as unknown[]).map(String);
    const states = names.filter(isState);
    return new Map(
      states.map((state) => [
        state,
        names.filter((name) => name.startsWith(`${toPartsFolder(state)}/`)),
      ]),
    );
  } catch (cause) {
    const rule = `${address}/${listName} is no list of states`;
    throw new SystemError('ERR_CHECKPOINT', `${rule}: name another folder`, { cause });
  }
}

const flattenList = (list: Awaited<ReturnType<typeof fetchStateList>>) => [...list].flat(2);

/** Syncs the bucket with the local folder, which may have been deleted. @throws ERR_CONFIG */
async function syncToBucket(
  address: string,
  folder: string,
  before: Awaited<ReturnType<typeof fetchStateList>>,
): Promise<void> {
  const names = await readdir(folder).catch(() => undefined);
  const now = new Map<string, readonly string[]>();
  for (const name of (names ?? []).filter(isState)) {
    const known = before.get(name);
    now.set(name, known ?? (await listPartFiles(join(folder, name))));
    if (known === undefined) await sendFile(address, name, join(folder, name));
  }
  if (names === undefined) await removeFile(address, listName);
  else {
    await withTempFolder(async (temp) => {
      const list = join(temp, listName);
      await writeFile(list, JSON.stringify(flattenList(now)));
      await sendFile(address, listName, list);
    });
  }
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
  if (!isS3(directory)) {
    if (!isAddress(directory)) return body(resolve(directory));
    const rule = `--checkpoint ${redactAddress(directory)} must be on this machine or in a bucket`;
    throw new SystemError('ERR_CONFIG', `${rule}\nname it as in --checkpoint s3://bucket/state`);
  }
  requirePlainAddress(directory, 'states');
  const address = directory.replace(/\/+$/, '');
  return withTempFolder(async (temp) => {
    const folder = join(temp, 'states');
    try {
      const before = await fetchStateList(address);
      await mkdir(folder);
      for (const name of before.keys()) {
        if (needsContent) await fetchFile(address, name, folder);
        else await writeFile(join(folder, name), '');
      }
      const result = await body(folder);
      await syncToBucket(address, folder, before);
      return result;
    } catch (thrown) {
      const { code, message } = toFault(thrown);
      throw new SystemError(code, message.replaceAll(folder, address), { cause: thrown });
    }
  });
}

/** A hidden file, so that a listing of the folder shows only states. */
export const lockName = '.training.lock';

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
    throw toWriteError(`--checkpoint ${directory}`, cause);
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
  const description = `--checkpoint ${directory}`;
  if (!isS3(directory)) {
    const isShared = await canSeeLock(group, join(resolve(directory), lockName));
    return write(
      isShared ? folderDestination(join(resolve(directory), folder), description) : undefined,
    );
  }
  const { bucketDestination, reserveAddress } = await import('../../models/store/remote-model.ts');
  const mayWrite = group.rank === 0 || (await reserveAddress(directory).catch(() => undefined));
  if (mayWrite === undefined) return write(undefined);
  return withTempFolder((temp) => {
    const address = `${directory.replace(/\/+$/, '')}/${folder}`;
    return write(bucketDestination(address, { path: join(temp, 'part'), description }));
  });
}
