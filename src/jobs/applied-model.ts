// Loads a saved model into a host, for jobs that apply it to data: predict, evaluate, explain, recommend, topics.
import { unreachable } from '../base/assert.ts';
import { SystemError } from '../base/errors.ts';
import { singleHostWorld } from '../base/world.ts';
import type { Dataset } from '../engine/dataset/dataset.ts';
import type { Session, TrainedModel } from '../models/core/model.ts';
import type { OnDiskSelector } from '../models/store/saved.ts';
import { listUnusedForSavedModel } from '../models/core/unused.ts';
import { loadModels, type AnyModel } from '../models/registry.ts';
import type { JobHost } from '../engine/supervisor/host.ts';
import { createSession, withHost } from './job-host.ts';
import { readCorpus, readRatings, readSamples, withLoaders, type ReadContext } from './input.ts';
import type { JobHooks, PredictJob } from './job.ts';
import { openModel } from './saved-model.ts';
import { extractPreprocessing } from '../data/preprocessing.ts';

export type AppliedModel = Awaited<ReturnType<typeof openModel>> & {
  readonly host: JobHost;
  readonly session: Session;
};

/** Opens the job's model on a new host. `readsRows`: see `openModel`. */
export const withModel = <T>(
  { modelDirectory, threads, typed = [] }: Pick<PredictJob, 'modelDirectory' | 'threads' | 'typed'>,
  hooks: JobHooks,
  use: (applied: AppliedModel) => Promise<T>,
  readsRows?: OnDiskSelector,
): Promise<T> =>
  withHost({ threads, makeHost: hooks.makeHost }, async (host) => {
    const opened = await openModel(modelDirectory, host.arena, readsRows);
    const session = createSession(host, hooks, singleHostWorld(threads));
    listUnusedForSavedModel(opened.model, typed).forEach(session.warn);
    return use({ ...opened, host, session });
  });

/** The error for a model that a command does not support. `advice` is appended to the message. */
export async function unsupportedModelError(
  directory: string,
  { model }: TrainedModel,
  supports: (model: AnyModel) => boolean,
  advice = '',
): Promise<SystemError> {
  const supported = (await loadModels()).filter(supports).map(({ name }) => name);
  const rule = `${directory} must contain a ${supported.join(' or ')} model, got ${model}`;
  return new SystemError('ERR_CONFIG', rule + advice);
}

/** Reads data with the classes and columns of the model's training data. */
export function readForModel(
  kind: Dataset['kind'],
  reading: ReadContext,
  { paths, trained }: { readonly paths: readonly string[]; readonly trained: TrainedModel },
): Promise<Dataset> {
  switch (kind) {
    case 'ratings':
      return readRatings(reading, paths, extractPreprocessing('ratings', trained));
    case 'corpus':
      return readCorpus(reading, paths, extractPreprocessing('corpus', trained));
    case 'samples':
      return readSamples(reading, paths, extractPreprocessing('samples', trained));
    default:
      return unreachable(kind);
  }
}

/** Like `readForModel`, but starts loader threads just for these files. */
export const readFilesForModel = (
  reading: Omit<ReadContext, 'pool'>,
  paths: readonly string[],
  { model, trained }: Pick<AppliedModel, 'model' | 'trained'>,
): Promise<Dataset> =>
  withLoaders(
    reading.host,
    (pool) => readForModel(model.input, { ...reading, pool }, { paths, trained }),
    paths,
  );
