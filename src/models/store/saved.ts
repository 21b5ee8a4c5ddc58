// A saved model: a directory with model.json (its facts and training) and weights.safetensors (its numbers). If a
// save is interrupted, readers find the complete old model or the complete new one. Only files are renamed, because a
// folder cannot replace another one.
//
//   1  weights-HASH.safetensors is written       the card still names the old weights
//   2  model.json is replaced                    it names HASH: the new model is complete
//   3  weights-HASH.safetensors becomes weights.safetensors
import { readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type { World } from '../../base/world.ts';
import { closeFile, hashFile, type OpenFile } from './safetensors.ts';
import { bytesOf } from './tensors.ts';
import { writeFailure } from '../../base/files/failure.ts';
import { replaceFile, writeWhole } from '../../base/files/file.ts';
import { isAddress } from '../../base/files/address.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { unhurried } from '../../base/unhurried.ts';
import { cardText, parseCard, readFacts } from './card.ts';
import { copyRows, openTensors } from './filed-rows.ts';
import type { Tensor, TrainedModel } from '../core/model.ts';
import {
  arrivingName,
  cardName,
  folderAt,
  isLeftover,
  lockName,
  openFolder,
  placeIn,
  seesLock,
  weightsName,
  type ModelPlace,
} from './model-folder.ts';
import { withCrew, writeWeights, type CardFacts } from './weights.ts';
import type { Crew } from './crew.ts';

/** Removes files of interrupted saves, and weights that the card does not name. */
async function tidy(directory: string): Promise<void> {
  const { card } = (await readCard(directory).catch(() => undefined)) ?? {};
  const named = card && (card.parts?.map(({ file }) => file) ?? [arrivingName(card.modelHash)]);
  const isOld = (name: string) =>
    (isLeftover(name) && named?.includes(name) !== true) ||
    (name === weightsName && card?.parts !== undefined);
  const left = (await readdir(directory)).filter(isOld);
  await Promise.all(left.map((name) => rm(join(directory, name), { force: true })));
}

/** Calls `save` with the folder at `path`, or with undefined on hosts that do not see the folder of rank 0. */
async function withFolder<T>(
  path: string,
  crew: Crew,
  save: (place: ModelPlace | undefined) => Promise<T>,
): Promise<T> {
  const what = `--out ${path}`;
  const { directory, leave } = crew.rank === 0 ? await openFolder(path) : folderAt(path);
  const at = (name: string) => join(directory, name);
  const isHere = await seesLock(crew, at(lockName));
  const place: ModelPlace = {
    ...placeIn(directory, what),
    async complete(card, { modelHash, parts }) {
      await writeWhole(at(cardName), what, [card]);
      // Renaming may fail while a reader has the old weights open. The new weights then keep their temporary name.
      const named = at(arrivingName(modelHash));
      if (parts === undefined) await replaceFile(named, at(weightsName)).catch(() => undefined);
      await tidy(directory).catch(() => undefined);
    },
  };
  try {
    return await save(isHere ? place : undefined);
  } catch (cause) {
    if (crew.rank === 0) await tidy(directory).catch(() => undefined);
    leave();
    throw writeFailure(what, cause);
  }
}

/**
 * Saves a model, replaces an older one at `path`, and returns the hash. `world`: the hosts of the job. If the model
 * is distributed over them, all of them call this function, and rank 0 gets the hash.
 * @throws ERR_CONFIG or ERR_LIMIT, on all hosts; the older model then stays
 */
export const saveModel = (
  path: string,
  arena: Arena,
  trained: TrainedModel,
  { world, ...card }: CardFacts & { readonly world?: World },
): Promise<string> =>
  withCrew(arena, trained, world, async (crew) => {
    const withPlace = isAddress(path) ? (await import('./remote-model.ts')).withBucket : withFolder;
    return withPlace(path, crew, async (place) => {
      const weights = await writeWeights(crew, trained, place);
      const { model, facts } = trained;
      const text = cardText({ model, ...card, facts, ...weights });
      if (crew.rank === 0) await place!.complete(text, weights);
      return weights.modelHash;
    });
  });

type Card = ReturnType<typeof parseCard>;

async function readCard(directory: string): Promise<Card> {
  const path = join(directory, cardName);
  const text = await readFile(path, 'utf8').catch((cause: unknown) => {
    const { code = '', message } = cause as NodeJS.ErrnoException;
    const remedy = ['ENOENT', 'ENOTDIR'].includes(code)
      ? 'name a directory that `perpetuum train … --out DIR` wrote'
      : `${message}; check its permissions`;
    throw new SystemError('ERR_CHECKPOINT', `${path} cannot be read: ${remedy}`, { cause });
  });
  return parseCard(path, text);
}

export type LoadedModel = Card & { readonly trained: TrainedModel };

type Reading = {
  readonly arena: Arena;
  /** True if a tensor stays on disk and its rows are read on demand. `all`: all tensors of the model. */
  readonly stays: (tensor: Tensor, all: readonly Tensor[]) => boolean;
};

async function readWeights(
  directory: string,
  found: Card,
  { arena, stays }: Reading,
): Promise<LoadedModel> {
  const { model, modelHash, parts } = found.card;
  const facts = readFacts(found.card);
  const { files, tensors } = openTensors(directory, found.card);
  const kept = new Set<OpenFile>();
  try {
    const placed: Tensor[] = [];
    for (const tensor of tensors) {
      if (stays(tensor, tensors)) {
        tensor.files.forEach(({ file }) => kept.add(file));
        placed.push(tensor);
        continue;
      }
      const { files: _, ...named } = tensor;
      const bytes = bytesOf(tensor);
      // Kernels read texts 8 bytes at a time, so the memory after the tensor must be readable.
      const at = arena.allocate(bytes + 8);
      await unhurried(copyRows(tensor, arena.u8.subarray(at, at + bytes)), undefined);
      placed.push({ ...named, at });
    }
    // A model in parts needs no hash of a whole file: each block was checked when it was read.
    const hash = parts ? modelHash : await unhurried(hashFile(files[0]!), undefined);
    if (hash === modelHash) return { ...found, trained: { model, facts, tensors: placed } };
    const rule = `${directory}: ${weightsName} is not the one that ${cardName} was written for`;
    throw new SystemError('ERR_CHECKPOINT', `${rule}: train and save the model again`);
  } catch (error) {
    kept.clear();
    throw error;
  } finally {
    for (const file of files) if (!kept.has(file)) closeFile(file);
  }
}

/** Selects the large tensors that stay on disk and are read row by row: all, none, or the named ones. */
type Staying = boolean | readonly string[];
export type ReadsRows = (found: Card) => Staying | Promise<Staying>;

/** Models of users' programs read single rows of their tables. */
const hasProgram: ReadsRows = ({ card }) => 'program' in card.facts;

const areLarge = (tensors: readonly Tensor[]) =>
  tensors.reduce((sum, tensor) => sum + bytesOf(tensor), 0) > limits.residentBytes;

/**
 * Loads the tensors of the saved model in a folder, or at an address, into the arena.
 * @throws ERR_CHECKPOINT when the directory holds no readable model of this version, or weights
 *   that are not the ones its card was written for.
 */
export async function loadModel(
  directory: string,
  arena: Arena,
  readsRows = hasProgram,
): Promise<LoadedModel> {
  if (isAddress(directory)) {
    const { withModelAt } = await import('./remote-model.ts');
    return withModelAt(directory, (folder) => loadModel(folder, arena, readsRows));
  }
  const mark = arena.mark();
  const found = await readCard(directory);
  const staying = await readsRows(found);
  const stays = (tensor: Tensor, all: readonly Tensor[]) => {
    if (tensor.type === 'U8') return false;
    if (typeof staying === 'boolean') return staying && areLarge([tensor]);
    // The tensors listed in `staying` either all stay on disk, or are all loaded. Their total size decides.
    const isNamed = ({ name }: Tensor) => staying.includes(name);
    return isNamed(tensor) && areLarge(all.filter(isNamed));
  };
  const reading = { arena, stays };
  try {
    return await readWeights(directory, found, reading);
  } catch (error) {
    // If another run has replaced the model after the card was read, the new model is loaded.
    const now = await readCard(directory);
    if (now.card.modelHash === found.card.modelHash) throw error;
    arena.release(mark);
    return readWeights(directory, now, reading);
  }
}
