// Unfinished work never replaces finished work. If the output folder has a finished model, a training that was stopped early
// saves its model elsewhere:
//
//   CHECKPOINT/unfinished-model   if it has a checkpoint, until a later run has finished
//   OUT.unfinished                otherwise
//   OUT/unfinished                if OUT is in a bucket or a volume of its own, or its parent cannot be written
import { access, constants, readdir, readFile, realpath, rm, rmdir, stat } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { attempt } from '../../base/attempt.ts';
import { isAddress } from '../../base/files/address.ts';
import { applyPermissionsAt, readPermissions } from '../../base/files/permissions.ts';
import { findUnfinishedFolder, unfinishedName } from '../../base/files/unfinished-path.ts';
import { msg, type Message } from '../../base/message.ts';
import { ignoreRefusal } from '../../data/remote/failure.ts';
import { fetchText, listFiles, removeFile } from '../../data/remote/folder.ts';
import { parseCard } from '../../models/store/card.ts';
import {
  cardName,
  isModelFile,
  reserveFolder,
  type ModelFolder,
} from '../../models/store/model-folder.ts';
import { unfinishedModelName } from '../guard/own-files.ts';
import type { TrainJob } from '../job.ts';

const joinPath = (parent: string, name: string) =>
  isAddress(parent) ? `${parent.replace(/(?<!\/)\/+$/, '')}/${name}` : join(parent, name);

/** Undefined if the folder has no card. @throws if that is unknown */
const readCardText = (folder: string): Promise<string | undefined> =>
  isAddress(folder)
    ? fetchText(folder, cardName).catch(ignoreRefusal)
    : readFile(join(folder, cardName), 'utf8').catch((cause: NodeJS.ErrnoException) =>
        ['ENOENT', 'ENOTDIR'].includes(cause.code ?? '') ? undefined : Promise.reject(cause),
      );

/** A model whose card cannot be read counts as finished: a later release may have saved it, or its server may be down. */
async function findModelState(folder: string): Promise<'none' | 'unfinished' | 'finished'> {
  const text = await readCardText(folder).catch(() => '');
  if (text === undefined) return 'none';
  const cause = attempt(() => parseCard(folder, text).card.training['stoppedEarly']);
  return cause === undefined ? 'finished' : 'unfinished';
}

/** False for a mounted volume: what a container writes beside it is lost with the container. */
async function canWriteBeside(folder: string): Promise<boolean> {
  const parent = dirname(resolve(folder));
  try {
    await access(parent, constants.W_OK);
    return (await stat(parent)).dev === (await stat(folder)).dev;
  } catch {
    return false;
  }
}

async function findFolder({ checkpoint, warmStart, settings }: TrainJob, out: string) {
  if (checkpoint !== undefined) return joinPath(checkpoint.directory, unfinishedModelName);
  const locate = (path: string) => realpath(path).catch(() => path.replace(/(?<!\/)\/+$/, ''));
  const given = [warmStart, settings].filter((path) => path !== undefined);
  const inputs = await Promise.all(given.map(locate));
  const mayReuse = async (folder: string) =>
    (await findModelState(folder)) === 'unfinished' && !inputs.includes(await locate(folder));
  if (!isAddress(out))
    return findUnfinishedFolder(out, { isInside: !(await canWriteBeside(out)), mayReuse });
  // A bucket has no folders to look at.
  const isTaken = async (folder: string) =>
    (await findModelState(folder)) !== 'none' && !(await mayReuse(folder));
  const first = joinPath(out, unfinishedName);
  return (await isTaken(first)) ? `${first}-${Date.now()}` : first;
}

/**
 * Locks the folder for a model that was stopped early and is meant for `out`, and makes it as private as `out`.
 * Undefined if the model can be saved in `out`. @throws ERR_CONFIG, ERR_LIMIT
 */
export async function reserveUnfinishedFolder(
  job: TrainJob,
  out: string,
): Promise<(Pick<ModelFolder, 'release'> & { readonly path: string }) | undefined> {
  if ((await findModelState(out)) !== 'finished') return undefined;
  const path = await findFolder(job, out);
  const { release } = await reserveFolder(path);
  if (!isAddress(path)) await applyPermissionsAt(path, await readPermissions([out, path]));
  return { path, release };
}

/** Says why the model is in `folder` and not in `out`, and how to continue its training. */
export function formatUnfinishedNote(
  { checkpoint }: TrainJob,
  out: string,
  folder: string,
): Message {
  const next = checkpoint
    ? msg`repeat the run to resume it from --checkpoint ${checkpoint.directory}`
    : msg`with --checkpoint, such a run can be resumed`;
  return msg`${out} keeps its finished model; the unfinished one is saved in ${folder}\n${next}`;
}

async function removeModelFiles(folder: string): Promise<void> {
  const isRemote = isAddress(folder);
  const names = isRemote ? ((await listFiles(folder)) ?? []) : await readdir(folder);
  if (names.length === 0 || (await findModelState(folder)) === 'finished') return;
  // The card goes first, so that it never names missing weights.
  for (const name of new Set([cardName, ...names.filter(isModelFile)]))
    await (isRemote ? removeFile(folder, name) : rm(join(folder, name), { force: true }));
  if (!isRemote) await rmdir(folder);
}

/**
 * Removes the unfinished model that the model in `out` supersedes: that of the checkpoint, or else the one that this run
 * has saved in `own`. One that cannot be removed is harmless.
 */
export async function removeUnfinishedModel({ checkpoint }: TrainJob, out: string, own?: string) {
  const folder = checkpoint ? joinPath(checkpoint.directory, unfinishedModelName) : own;
  if (folder !== undefined && resolve(folder) !== resolve(out))
    await removeModelFiles(folder).catch(() => undefined);
}
