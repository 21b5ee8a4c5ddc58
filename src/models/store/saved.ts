// A saved model: a directory with model.json (its metadata and training) and weights.safetensors (its numbers). If a
// save is interrupted, readers find the complete old model or the complete new one. Only files are renamed, because a
// folder cannot replace another one.
//
//   1  weights-HASH.safetensors is written       the card still names the old weights
//   2  model.json is replaced                    it names HASH: the new model is complete
//   3  weights-HASH.safetensors becomes weights.safetensors
import { readdir, readFile, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { rethrowRefusal, SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { limits } from '../../base/limits.ts';
import type { World } from '../../base/world.ts';
import { closeFile, hashFile, type OpenFile } from './safetensors.ts';
import { tensorBytes } from './tensors.ts';
import { toWriteError } from '../../base/files/failure.ts';
import { replaceFile, withAtomicFile } from '../../base/files/atomic-file.ts';
import { isAddress } from '../../base/files/address.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';
import { serializeCard, parseCard, readCardMetadata } from './card.ts';
import { findSortedClasses } from './class-layout.ts';
import { moveClassesOnHost } from './host-classes.ts';
import { loadTensor, openTensors } from './on-disk-rows.ts';
import type { Tensor, TrainedModel } from '../core/model.ts';
import {
  pendingWeightsName,
  cardName,
  toFolderHandle,
  isLeftover,
  lockName,
  prepareFolder,
  readModelPermissions,
  folderDestination,
  canSeeLock,
  weightsName,
  type ModelDestination,
} from './model-folder.ts';
import { stopOnAbort, withHostGroup, writeWeights, type CardFields } from './weights.ts';
import { createLibraryOnlyError, isVectorIndex, pipelineCardName } from './library-models.ts';
import { loadLatest } from './reload.ts';
import type { HostGroup } from './host-group.ts';

/** Removes files of interrupted saves, and weights that the card does not name. `written`: the card, if this run has written it. */
async function removeStaleFiles(
  directory: string,
  written?: Pick<Card['card'], 'modelHash' | 'parts'>,
): Promise<void> {
  const card = written ?? (await readCard(directory).catch(() => undefined))?.card;
  const named =
    card && (card.parts?.map(({ file }) => file) ?? [pendingWeightsName(card.modelHash)]);
  const isOld = (name: string) =>
    (isLeftover(name) && named?.includes(name) !== true) ||
    (name === weightsName && card?.parts !== undefined);
  const stale = (await readdir(directory)).filter(isOld);
  await Promise.all(stale.map((name) => rm(join(directory, name), { force: true })));
}

/** Calls `save` with the folder at `path`, or with undefined on hosts that do not see the folder of rank 0. */
async function withFolder<T>(
  path: string,
  group: HostGroup & SaveOptions,
  save: (destination: ModelDestination | undefined) => Promise<T>,
): Promise<T> {
  const what = msg`--out ${path}`;
  const { directory, release } =
    group.rank === 0 ? await prepareFolder(path) : toFolderHandle(path);
  const at = (name: string) => join(directory, name);
  const isVisible = await canSeeLock(group, at(lockName));
  const permissions = await readModelPermissions([group.permissionsFrom ?? directory, directory]);
  const destination: ModelDestination = {
    ...folderDestination(directory, what, permissions.weights),
    async complete(card, weights) {
      const { modelHash, parts } = weights;
      const options = { what, permissions: permissions.card, isEntry: true };
      await withAtomicFile(at(cardName), options, (file) => file.write(card));
      // Renaming may fail while a reader has the old weights open. The new weights then keep their temporary name.
      const named = at(pendingWeightsName(modelHash));
      if (parts === undefined) await replaceFile(named, at(weightsName)).catch(() => undefined);
      await removeStaleFiles(directory, weights).catch(() => undefined);
    },
  };
  try {
    return await save(isVisible ? destination : undefined);
  } catch (cause) {
    if (group.rank === 0) await removeStaleFiles(directory).catch(() => undefined);
    release();
    throw toWriteError(what, cause);
  }
}

type SaveOptions = Pick<HostGroup, 'idleHost'> & {
  /** The hosts that save the model together, each with its shard or with a copy of the whole. All of them make the call. */
  readonly world?: World | undefined;
  readonly signal?: AbortSignal | undefined;
  /** The folder of another model, which the new one must not be more readable than. */
  readonly permissionsFrom?: string | undefined;
};

/**
 * Saves a model, replaces an older one at `path`, and returns the hash on rank 0.
 * @throws ERR_CONFIG, ERR_LIMIT or ERR_ABORTED, on all hosts; the older model then stays
 */
export const saveModel = (
  path: string,
  arena: Arena,
  trained: TrainedModel,
  { world, signal, permissionsFrom, idleHost, ...card }: CardFields & SaveOptions,
): Promise<string> =>
  withHostGroup(arena, world, async (group) => {
    const withDestination = isAddress(path)
      ? (await import('./remote-model.ts')).withBucket
      : withFolder;
    return withDestination(path, { ...group, permissionsFrom, signal }, async (destination) => {
      const weights = await writeWeights(
        { ...group, idleHost },
        trained,
        destination && stopOnAbort(destination, signal),
      );
      const { model, facts } = trained;
      const text = serializeCard({ model, ...card, facts, ...weights });
      if (group.rank === 0) await destination!.complete(text, weights);
      return weights.modelHash;
    });
  });

type Card = ReturnType<typeof parseCard>;

async function readCard(directory: string): Promise<Card> {
  const path = join(directory, cardName);
  const text = await readFile(path, 'utf8').catch(async (cause: unknown) => {
    rethrowRefusal(cause);
    if (await stat(join(directory, pipelineCardName)).catch(() => undefined))
      throw createLibraryOnlyError(directory, 'a pipeline');
    const { code = '', message } = cause as NodeJS.ErrnoException;
    const remedy = ['ENOENT', 'ENOTDIR'].includes(code)
      ? 'pass a directory written by `perpetuum train … --out DIR`'
      : `${message}; check its permissions`;
    throw new SystemError('ERR_CHECKPOINT', `${path} cannot be read: ${remedy}`, { cause });
  });
  return parseCard(path, text);
}

export type LoadedModel = Card & { readonly trained: TrainedModel };

type ReadOptions = {
  readonly arena: Arena;
  /** True if a tensor stays on disk and its rows are read on demand. `all`: all tensors of the model. */
  readonly staysOnDisk: (tensor: Tensor, all: readonly Tensor[]) => boolean;
  /** Tensors that stay on disk are read from a private copy of the file. */
  readonly needsCopy: boolean;
  readonly signal: AbortSignal | undefined;
};

/** Parts need no copy: they are named by their content, so another model does not overwrite them. */
async function openWeights(
  directory: string,
  { card }: Card,
  { staysOnDisk, needsCopy }: ReadOptions,
) {
  const opened = openTensors(directory, card);
  const { files, tensors } = opened;
  const staysOpen = tensors.some((tensor) => staysOnDisk(tensor, tensors));
  if (!needsCopy || !staysOpen || card.parts !== undefined) return opened;
  const { withPrivateCopy } = await import('./private-copy.ts');
  const copy = await withPrivateCopy(files[0]!.path, (folder) => openTensors(folder, card));
  if (copy !== undefined) files.forEach(closeFile);
  return copy ?? opened;
}

async function readWeights(
  directory: string,
  parsed: Card,
  options: ReadOptions,
): Promise<LoadedModel> {
  const { arena, staysOnDisk, signal } = options;
  const { model, modelHash, parts } = parsed.card;
  const facts = readCardMetadata(parsed.card);
  const { files, tensors } = await openWeights(directory, parsed, options);
  const stillOpen = new Set<OpenFile>();
  try {
    const loaded: Tensor[] = [];
    for (const tensor of tensors) {
      if (staysOnDisk(tensor, tensors)) {
        tensor.files.forEach(({ file }) => stillOpen.add(file));
        loaded.push(tensor);
        continue;
      }
      loaded.push(await runCooperatively(loadTensor(arena, tensor), signal));
    }
    // A model in parts needs no hash of a whole file: each block was checked when it was read.
    const hash = parts ? modelHash : await runCooperatively(hashFile(files[0]!), signal);
    if (hash === modelHash) return { ...parsed, trained: { model, facts, tensors: loaded } };
    const rule = `${directory}: ${weightsName} does not match ${cardName}`;
    throw new SystemError('ERR_CHECKPOINT', `${rule}: train and save the model again`);
  } catch (error) {
    stillOpen.clear();
    throw error;
  } finally {
    for (const file of files) if (!stillOpen.has(file)) closeFile(file);
  }
}

/** Selects the large tensors that stay on disk and are read row by row: all, none, or the named ones. */
type OnDiskSelection = boolean | readonly string[];
export type OnDiskSelector = (parsed: Card) => OnDiskSelection | Promise<OnDiskSelection>;

/** Models of users' programs read single rows of their tables. */
const hasProgram: OnDiskSelector = ({ card }) => 'program' in card.facts;

const areLarge = (tensors: readonly Tensor[]) =>
  tensors.reduce((sum, tensor) => sum + tensorBytes(tensor), 0) > limits.residentBytes;

/** The card of the saved model in a folder, or at an address. @throws ERR_CHECKPOINT, ERR_DATA */
export const readCardAt = async (path: string): Promise<Card> =>
  isAddress(path) ? (await import('./remote-model.ts')).readRemoteCard(path) : readCard(path);

/** Every save makes a new card file. */
async function readCardVersion(directory: string): Promise<string> {
  const stats = await stat(join(directory, cardName)).catch(() => undefined);
  return `${stats?.ino} ${stats?.ctimeMs}`;
}

/** Repeats `load` if it fails because a save has replaced the model in `directory`. */
export const loadLatestFolder = <T>(directory: string, load: () => Promise<T>): Promise<T> =>
  loadLatest({
    load,
    readVersion: () => readCardVersion(directory),
    isFinal: () => false,
    blindRetries: 0,
  });

/**
 * Loads the tensors of the saved model in a folder, or at an address, into the arena. `isLongLived`: a service keeps the
 * model, while new files may be copied over the old ones.
 * @throws ERR_CHECKPOINT when the directory holds no readable model of this version, or weights
 *   that are not the ones its card was written for.
 */
export async function loadModel(
  directory: string,
  arena: Arena,
  selectOnDisk = hasProgram,
  { isLongLived = false, signal }: { isLongLived?: boolean; signal?: AbortSignal | undefined } = {},
): Promise<LoadedModel> {
  const load = async (folder: string) => {
    const parsed = await readCard(folder);
    // The vectors of an index go straight from the files into its own memory.
    const isIndex = isVectorIndex(parsed.card);
    // It has always had a checksum, and has no rules to be validated by.
    if (isIndex && !parsed.sealed)
      throw new SystemError('ERR_CHECKPOINT', `${directory}: ${cardName} lacks its checksum`);
    const sorted = findSortedClasses(parsed.card);
    const onDisk = isIndex ? ['points'] : !sorted && (await selectOnDisk(parsed));
    const staysOnDisk = (tensor: Tensor, all: readonly Tensor[]) => {
      if (tensor.type === 'U8') return false;
      if (typeof onDisk === 'boolean') return onDisk && areLarge([tensor]);
      // The tensors listed in `onDisk` either all stay on disk, or are all loaded. Their total size decides.
      const isNamed = ({ name }: Tensor) => onDisk.includes(name);
      return isNamed(tensor) && areLarge(all.filter(isNamed));
    };
    // A downloaded model is a private copy already.
    const needsCopy = isLongLived && folder === directory && !isIndex;
    const mark = arena.mark();
    const loaded = await readWeights(folder, parsed, {
      arena,
      staysOnDisk,
      needsCopy,
      signal,
    }).catch((thrown: unknown) => {
      arena.release(mark);
      throw thrown;
    });
    if (sorted === undefined) return loaded;
    const trained = moveClassesOnHost(arena, loaded.trained, sorted);
    return { ...loaded, card: { ...loaded.card, facts: trained.facts }, trained };
  };
  if (isAddress(directory)) {
    return (await import('./remote-model.ts')).withRemoteModel(directory, load);
  }
  return loadLatestFolder(directory, () => load(directory));
}
