// Unfinished work never replaces finished work. If the output folder has a finished model, a training that was stopped early
// saves its model in CHECKPOINT/unfinished-model, until a later run has finished. A training without a checkpoint cannot be
// resumed, so its model is its result.
import { readFile, rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { attempt } from '../../base/attempt.ts';
import { isAddress } from '../../base/files/address.ts';
import { msg, type Message } from '../../base/message.ts';
import { ignoreRefusal } from '../../data/remote/failure.ts';
import { fetchText, listFiles, removeFile } from '../../data/remote/folder.ts';
import { parseCard } from '../../models/store/card.ts';
import { cardName } from '../../models/store/model-folder.ts';
import { unfinishedModelName } from '../guard/own-files.ts';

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

/** The folder for a model that was stopped early, and that is meant for `out`. `states`: the folder of the checkpoint. */
export const chooseUnfinishedFolder = async (states: string, out: string): Promise<string> =>
  (await hasFinishedModel(out)) ? locateUnfinishedModel(states) : out;

/** Says why the model is not in `out`, and how to continue its training. */
export const formatUnfinishedNote = (states: string, out: string): Message =>
  msg`${out} keeps its finished model; the unfinished one is saved in ${locateUnfinishedModel(states)}\nrepeat the run to resume it from --checkpoint ${states}`;

async function removeUnlessFinished(folder: string): Promise<void> {
  const names = isAddress(folder) ? ((await listFiles(folder)) ?? []) : undefined;
  if (names?.length === 0 || (await hasFinishedModel(folder))) return;
  if (names === undefined) return rm(folder, { recursive: true, force: true });
  // The card goes first, so that it never names missing weights.
  for (const name of new Set([cardName, ...names])) await removeFile(folder, name);
}

/** Removes the unfinished model that the model in `out` supersedes. One that cannot be removed is harmless. */
export async function removeUnfinishedModel(states: string, out: string): Promise<void> {
  const folder = locateUnfinishedModel(states);
  if (resolve(folder) !== resolve(out)) await removeUnlessFinished(folder).catch(() => undefined);
}
