// Unfinished work never replaces finished work. If the output folder has a finished model, the model of a training that
// was stopped early is saved in a folder of its own, until a later run has finished:
//
//   CHECKPOINT/unfinished-model   with --checkpoint
//   OUT/unfinished-model          without
import { readFile, rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { attempt } from '../../base/attempt.ts';
import { isAddress } from '../../base/files/address.ts';
import { msg, type Message } from '../../base/message.ts';
import type { EarlyEnd } from '../../base/signals.ts';
import { ignoreRefusal } from '../../data/remote/failure.ts';
import { fetchText, listFiles, removeFile } from '../../data/remote/folder.ts';
import { parseCard } from '../../models/store/card.ts';
import { cardName } from '../../models/store/model-folder.ts';
import { unfinishedModelName } from '../guard/own-files.ts';
import type { TrainJob } from '../job.ts';

type OutputFolders = Pick<TrainJob, 'out' | 'fallbackOut' | 'checkpoint'>;

const locateUnfinishedModel = (parent: string) =>
  isAddress(parent)
    ? `${parent.replace(/\/+$/, '')}/${unfinishedModelName}`
    : join(parent, unfinishedModelName);

/** Undefined if the folder has no card. @throws if that is unknown */
const readCardText = (folder: string): Promise<string | undefined> =>
  isAddress(folder)
    ? fetchText(folder, cardName).catch(ignoreRefusal)
    : readFile(join(folder, cardName), 'utf8').catch((cause: NodeJS.ErrnoException) =>
        ['ENOENT', 'ENOTDIR'].includes(cause.code ?? '') ? undefined : Promise.reject(cause),
      );

/** A model whose card cannot be read counts as finished: a later release may have saved it, or its server may be down. */
async function hasFinishedModel(folder: string): Promise<boolean> {
  const text = await readCardText(folder).catch(() => '');
  if (text === undefined) return false;
  return attempt(() => parseCard(folder, text).card.training['stoppedEarly']) === undefined;
}

/** The folder for a model that `cause` has stopped early, and that is meant for `out`. */
export async function chooseUnfinishedFolder(
  { checkpoint }: OutputFolders,
  out: string,
  cause: EarlyEnd,
): Promise<string> {
  // A run with a deadline and no checkpoint is not meant to go on: its model is the result that the user asked for.
  const isTimeBudget = cause === 'deadline' && checkpoint === undefined;
  if (isTimeBudget || !(await hasFinishedModel(out))) return out;
  return locateUnfinishedModel(checkpoint?.directory ?? out);
}

/** Says why the model is in `folder` instead of `out`, and how to continue its training. */
export function formatUnfinishedNote(
  { checkpoint }: OutputFolders,
  out: string,
  folder: string,
): Message {
  const next =
    checkpoint === undefined
      ? msg`use --checkpoint to make a run resumable; most models can continue with --warm-start ${folder}`
      : msg`repeat the run to resume it from --checkpoint ${checkpoint.directory}`;
  return msg`${out} keeps its finished model; the unfinished one is saved in ${folder}\n${next}`;
}

async function removeUnlessFinished(folder: string): Promise<void> {
  const names = isAddress(folder) ? ((await listFiles(folder)) ?? []) : undefined;
  if (names?.length === 0 || (await hasFinishedModel(folder))) return;
  if (names === undefined) return rm(folder, { recursive: true, force: true });
  // The card goes first, so that it never names missing weights.
  for (const name of new Set([cardName, ...names])) await removeFile(folder, name);
}

/** Removes the unfinished models that the model in `out` supersedes. One that cannot be removed is harmless. */
export async function removeUnfinishedModels(job: OutputFolders, out: string): Promise<void> {
  const parents = [job.checkpoint?.directory, job.out, job.fallbackOut];
  await Promise.allSettled(
    parents
      .filter((parent) => parent !== undefined)
      .map(locateUnfinishedModel)
      .filter((folder) => resolve(folder) !== resolve(out))
      .map(removeUnlessFinished),
  );
}
