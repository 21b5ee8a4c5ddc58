// Opens a saved model, and finds the code for its kind of model. Every job that uses a saved model starts here.
import { basename } from 'node:path';
import type { Settings } from '../../models/core/settings/settings.ts';
import { readCardOptions } from '../../models/store/card.ts';
import { SystemError, throwConfigError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { collective, type Communicator } from '../../base/collective.ts';
import type { World } from '../../base/world.ts';
import { tensorBytes } from '../../models/store/tensors.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { loadModel, type LoadedModel, type OnDiskSelector } from '#node/models/store/saved';
import {
  createLibraryOnlyError,
  isPlainModel,
  isVectorIndex,
} from '../../models/store/library-models.ts';
import { validateSavedModel } from '../../models/store/stored.ts';
import type { Tensor, TrainedModel } from '../../models/core/model.ts';
import { describeEarlyStop } from '../../models/core/save/early-stop.ts';
import { splitTargets, listTargetNames } from '../../models/core/save/targets.ts';
import { findModel, type AnyModel } from '../../models/registry.ts';
import type { JobHooks } from '../job.ts';

/** The code of a custom model is the `program` that the user has named, never the one that its card names. */
async function resolveModel(
  directory: string,
  trained: TrainedModel,
  program: string | undefined,
): Promise<AnyModel> {
  const { program: stored } = trained.facts;
  if ((stored === undefined) !== (program === undefined)) {
    const file = stored ? ` (${basename(stored)})` : '';
    throwConfigError(
      stored === undefined
        ? msg`--program is for a custom algorithm, but ${directory} contains ${trained.model}\nremove --program`
        : msg`${directory} was trained by a custom algorithm${file}, whose code runs only if you name it\nif you trust it, pass it to predict, evaluate, explain or recommend with --program FILE`,
    );
  }
  if (program !== undefined)
    return (await import('#node-lazy/jobs/custom/user-program')).loadUserModel(program);
  if (isPlainModel(trained)) throw createLibraryOnlyError(directory, `a ${trained.model} model`);
  if (isVectorIndex(trained)) throw createLibraryOnlyError(directory, 'a VectorIndex');
  const model = await findModel(trained.model);
  if (model !== undefined) return model;
  const rule = `${directory} contains a "${trained.model}" model, which this version does not support here`;
  throw new SystemError('ERR_CHECKPOINT', rule);
}

/**
 * Returns a test of whether large tensors may stay on disk, because the model reads only a few of their rows. A
 * built-in model whose card has no checksum is read in full.
 */
const createLazyReadTest =
  (which: 'predictsByRows' | 'recommendsByRows' | 'servesByRows'): OnDiskSelector =>
  async ({ card: { model, facts }, sealed }) =>
    'program' in facts || (sealed && (await findModel(model))?.[which]) || false;
export const predictsByRows = createLazyReadTest('predictsByRows');
export const servesByRows = createLazyReadTest('servesByRows');
export const recommendsByRows = createLazyReadTest('recommendsByRows');

type OpenOptions = Pick<JobHooks, 'onEvent'> & {
  readonly arena: Arena;
  readonly readsRows?: OnDiskSelector | undefined;
};

/**
 * Reads a model for a job, with a warning if its training was stopped early. It needs no code of a custom algorithm.
 * @throws ERR_CHECKPOINT if this version does not know the model, or if it was changed after it was saved
 */
export async function readModel(
  directory: string,
  { arena, readsRows, onEvent }: OpenOptions,
): Promise<LoadedModel> {
  const loaded = await loadModel(directory, arena, readsRows);
  const text = describeEarlyStop(directory, loaded.card);
  if (text !== undefined) onEvent({ kind: 'warning', text, code: 'STOPPED_EARLY' });
  return attachCode(directory, arena, loaded);
}

/** Reads a model, and finds its code. @throws as `readModel`; ERR_CONFIG unless a custom model has its `program` */
export async function openModel(
  directory: string,
  options: OpenOptions & { readonly program?: string | undefined },
): Promise<LoadedModel & { readonly model: AnyModel }> {
  const loaded = await readModel(directory, options);
  return { ...loaded, model: await resolveModel(directory, loaded.trained, options.program) };
}

/** Finds the code of a built-in model that was read from `directory`, and validates the model. @throws as `readModel` */
export async function attachCode(
  directory: string,
  arena: Arena,
  loaded: LoadedModel,
): Promise<LoadedModel & { readonly model?: AnyModel }> {
  const { trained, sealed } = loaded;
  if (trained.facts.program !== undefined) return loaded;
  const model = await resolveModel(directory, trained, undefined);
  const { rules } = model;
  const all = listTargetNames(trained.facts)
    ? splitTargets(trained).map((target) => target.trained)
    : [trained];
  for (const target of sealed || rules === undefined ? [] : all) {
    validateSavedModel(directory, target, { arena, rules: rules! });
  }
  return { ...loaded, model };
}

/** Bytes that rank 0 sends in one round. */
const chunkBytes = 4 * 1024 * 1024;

/** Broadcasts a tensor from rank 0 to the other hosts. */
async function broadcastTensor(
  { gather }: Communicator,
  { rank, arena }: { readonly rank: number; readonly arena: Arena },
  tensor: Tensor,
): Promise<Tensor> {
  const bytes = tensorBytes(tensor);
  // Kernels read texts 8 bytes at a time, so they need padding at the end.
  const at = rank === 0 ? tensor.at : arena.allocate(bytes + 8);
  for (let done = 0; done < bytes; done += chunkBytes) {
    const [from, to] = [at + done, at + Math.min(bytes, done + chunkBytes)];
    const [chunk] = await gather(rank === 0 ? arena.u8.slice(from, to) : new Uint8Array(0));
    if (rank > 0) arena.u8.set(chunk!, from);
  }
  return { ...tensor, at };
}

/** The model of a warm start, with the options and settings that it was trained with. */
export type WarmStartModel = TrainedModel &
  Pick<LoadedModel['card'], 'options'> & { readonly settings?: Settings | undefined };

/**
 * Loads the model in `directory` on rank 0, calls `check` on it, and sends it to all hosts. If its tensors stay on
 * disk, each host opens it instead, and so needs the folder.
 * @throws ERR_CHECKPOINT if it is not a model; ERR_LIMIT if a host has too little memory for it; errors of `check`
 */
export function openWarmStartModel(
  directory: string,
  { world, ...options }: OpenOptions & { readonly world: World },
  check: (trained: TrainedModel) => void,
): Promise<WarmStartModel> {
  const { rank, size } = world;
  const open = async (): Promise<WarmStartModel> => {
    const { trained, card } = await readModel(directory, options);
    const settings = card.training['settings'] as Settings | undefined;
    return { ...trained, options: readCardOptions(card), settings };
  };
  return collective(world, 'first model', async (comm) => {
    const local = rank === 0 ? await open() : undefined;
    if (local !== undefined) check(local);
    if (size === 1) return local!;
    const isLarge = local?.tensors.some(({ files }) => files !== undefined);
    const [first] = await comm.allGather(isLarge ? 'large' : (local ?? null));
    if (first === 'large') return local ?? (await open());
    const trained = first as WarmStartModel;
    const tensors: Tensor[] = [];
    for (const tensor of trained.tensors) {
      tensors.push(await broadcastTensor(comm, { rank, arena: options.arena }, tensor));
    }
    return { ...trained, tensors };
  }).catch((cause: unknown) => {
    if (!(cause instanceof SystemError) || cause.code !== 'ERR_LIMIT') throw cause;
    const rule = msg`--warm-start ${directory}: each host needs the whole model, which does not fit in memory`;
    throw new SystemError('ERR_LIMIT', msg`${rule}\nremove --warm-start`, { cause });
  });
}
