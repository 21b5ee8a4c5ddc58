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
import { isAddress, isS3, shownAddress } from '../../base/files/address.ts';
import {
  checkOpen,
  fetchFile,
  fetchText,
  removeFile,
  sendFile,
  withOwnFolder,
} from '../../data/remote/folder.ts';
import { writeFailure } from '../../base/files/failure.ts';
import { makeFolder } from '../../base/files/file.ts';
import { placeIn, seesLock, type WeightsPlace } from '../../models/store/model-folder.ts';
import type { Crew } from '../../models/store/crew.ts';
import { filesOf, folderOf, isState, nextFolder } from './files.ts';

const listName = 'states.json';

/** The states in a bucket, each with its part files. @throws ERR_DATA, ERR_CHECKPOINT */
async function listAt(address: string): Promise<ReadonlyMap<string, readonly string[]>> {
  const text = (await fetchText(address, listName)) ?? '[]';
  try {
    const names = (JSON.parse(text) as unknown[]).map(String);
    const states = names.filter(isState);
    return new Map(
      states.map((state) => [
        state,
        names.filter((name) => name.startsWith(`${folderOf(state)}/`)),
      ]),
    );
  } catch (cause) {
    const rule = `${address}/${listName} is no list of states`;
    throw new SystemError('ERR_CHECKPOINT', `${rule}: name another folder`, { cause });
  }
}

const filesIn = (list: Awaited<ReturnType<typeof listAt>>) => [...list].flat(2);

/** Syncs the bucket with the local folder, which may have been deleted. @throws ERR_CONFIG */
async function send(
  address: string,
  folder: string,
  before: Awaited<ReturnType<typeof listAt>>,
): Promise<void> {
  const found = await readdir(folder).catch(() => undefined);
  const now = new Map<string, readonly string[]>();
  for (const name of (found ?? []).filter(isState)) {
    const known = before.get(name);
    now.set(name, known ?? (await filesOf(join(folder, name))));
    if (known === undefined) await sendFile(address, name, join(folder, name));
  }
  if (found === undefined) await removeFile(address, listName);
  else {
    await withOwnFolder(async (own) => {
      const list = join(own, listName);
      await writeFile(list, JSON.stringify(filesIn(now)));
      await sendFile(address, listName, list);
    });
  }
  const names = new Set(filesIn(now));
  const gone = filesIn(before).filter((name) => !names.has(name));
  for (const name of gone) await removeFile(address, name).catch(() => undefined);
}

/**
 * Runs `body` with a local folder of the states. `reads`: it needs their content, not only their names.
 * @throws ERR_CONFIG, ERR_DATA, ERR_CHECKPOINT
 */
export async function withStates<T>(
  directory: string,
  { reads }: { readonly reads: boolean },
  body: (folder: string) => Promise<T>,
): Promise<T> {
  if (!isS3(directory)) {
    if (!isAddress(directory)) return body(resolve(directory));
    const rule = `--checkpoint ${shownAddress(directory)} must be on this machine or in a bucket`;
    throw new SystemError('ERR_CONFIG', `${rule}\nname it as in --checkpoint s3://bucket/state`);
  }
  checkOpen(directory, 'states');
  const address = directory.replace(/\/+$/, '');
  return withOwnFolder(async (own) => {
    const folder = join(own, 'states');
    try {
      const before = await listAt(address);
      await mkdir(folder);
      for (const name of before.keys()) {
        if (reads) await fetchFile(address, name, folder);
        else await writeFile(join(folder, name), '');
      }
      const found = await body(folder);
      await send(address, folder, before);
      return found;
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
export async function beginFiles(directory: string, run: number): Promise<string> {
  const name = await withStates(directory, { reads: false }, (folder) => nextFolder(folder, run));
  if (isS3(directory)) return name;
  try {
    await makeFolder(join(resolve(directory), name));
    return name;
  } catch (cause) {
    throw writeFailure(`--checkpoint ${directory}`, cause);
  }
}

/**
 * Runs `write` with the place for this host's part files in the checkpoint folder. The place is undefined if this host
 * cannot write there; rank 0 then writes for it. All hosts must call this.
 */
export async function withFilesIn<T>(
  directory: string,
  { folder, crew }: { readonly folder: string; readonly crew: Crew },
  write: (place: WeightsPlace | undefined) => Promise<T>,
): Promise<T> {
  const what = `--checkpoint ${directory}`;
  if (!isS3(directory)) {
    const isHere = await seesLock(crew, join(resolve(directory), lockName));
    return write(isHere ? placeIn(join(resolve(directory), folder), what) : undefined);
  }
  const { placeAt, reserveAddress } = await import('../../models/store/remote-model.ts');
  const mayWrite = crew.rank === 0 || (await reserveAddress(directory).catch(() => undefined));
  if (mayWrite === undefined) return write(undefined);
  return withOwnFolder((own) => {
    const address = `${directory.replace(/\/+$/, '')}/${folder}`;
    return write(placeAt(address, { path: join(own, 'part'), what }));
  });
}
