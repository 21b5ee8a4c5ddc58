// Loads a saved model into a host, for jobs that apply it to data: predict, evaluate, explain, recommend, topics.
import { unreachable } from '../base/assert.ts';
import { SystemError } from '../base/errors.ts';
import { soloWorld } from '../base/world.ts';
import type { Dataset } from '../engine/dataset/dataset.ts';
import type { Session, TrainedModel } from '../models/core/model.ts';
import type { ReadsRows } from '../models/store/saved.ts';
import { unusedWith } from '../models/core/unused.ts';
import { loadModels, type AnyModel } from '../models/registry.ts';
import type { JobHost } from '../engine/supervisor/host.ts';
import { openSession, withHost } from './housing.ts';
import { readCorpus, readRatings, readSamples, withLoaders, type Reading } from './input.ts';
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
  readsRows?: ReadsRows,
): Promise<T> =>
  withHost({ threads, makeHost: hooks.makeHost }, async (host) => {
    const opened = await openModel(modelDirectory, host.arena, readsRows);
    const session = openSession(host, hooks, soloWorld(threads));
    unusedWith(opened.model, typed).forEach(session.warn);
    return use({ ...opened, host, session });
  });

/** The error for a model that a command does not support. `can` tests for support. `other`: advice to append. */
export async function notAble(
  directory: string,
  { model }: TrainedModel,
  can: (model: AnyModel) => boolean,
  other = '',
): Promise<SystemError> {
  const able = (await loadModels()).filter(can).map(({ name }) => name);
  const rule = `${directory} must hold a model of ${able.join(' or ')}, got ${model}`;
  return new SystemError('ERR_CONFIG', rule + other);
}

/** Reads data with the classes and columns of the model's training data. */
export function readAs(
  kind: Dataset['kind'],
  reading: Reading,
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

/** Like `readAs`, but starts loader threads just for these files. */
export const readFiles = (
  reading: Omit<Reading, 'pool'>,
  paths: readonly string[],
  { model, trained }: Pick<AppliedModel, 'model' | 'trained'>,
): Promise<Dataset> =>
  withLoaders(
    reading.host,
    (pool) => readAs(model.input, { ...reading, pool }, { paths, trained }),
    paths,
  );
