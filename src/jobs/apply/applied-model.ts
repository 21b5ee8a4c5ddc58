// Loads a saved model into a host, for jobs that apply it to data: predict, evaluate, explain, recommend, topics.
import { createHash } from 'node:crypto';
import { unreachable } from '../../base/assert.ts';
import { SystemError } from '../../base/errors.ts';
import { collective } from '../../base/collective.ts';
import { singleHostWorld, type World } from '../../base/world.ts';
import type { Dataset } from '../../engine/dataset/dataset.ts';
import type { Session, TrainedModel } from '../../models/core/model.ts';
import type { OnDiskSelector } from '../../models/store/saved.ts';
import { listUnusedForSavedModel } from '../options/unused-warnings.ts';
import { loadModels, type AnyModel } from '../../models/registry.ts';
import type { JobHost } from '../../engine/supervisor/host.ts';
import { createSession, filterHooks, joinWorld, withHost } from '../host/job-host.ts';
import {
  readCorpus,
  readRatings,
  readSamples,
  withLoaders,
  type ReadContext,
} from '../read/input.ts';
import type { DistributedJob, JobHooks, PredictJob } from '../job.ts';
import { openModel } from './saved-model.ts';
import { extractPreprocessing } from '../../data/preprocessing.ts';

export type AppliedModel = Awaited<ReturnType<typeof openModel>> & {
  readonly host: JobHost;
  readonly session: Session;
  /** Some host has to fetch input files from rank 0. */
  readonly lacksFiles?: boolean;
};

/** @throws ERR_CONFIG, on all hosts, if they have opened different models */
async function checkSameModel(world: World, directory: string, card: object): Promise<void> {
  const hash = createHash('sha256').update(JSON.stringify(card)).digest('hex');
  const hashes = await collective(world, 'model', (comm) => comm.allGather(hash));
  const rank = hashes.findIndex((other) => other !== hashes[0]);
  if (rank < 0) return;
  const rule = `${directory} must be the same model on all hosts, but differs on ranks 0 and ${rank}`;
  throw new SystemError('ERR_CONFIG', `${rule}\ncopy it to each host, or save it in a bucket`);
}

/** Opens the job's model on a new host, which joins the job's other hosts. `readsRows`: see `openModel`. */
export function withModel<T>(
  job: Pick<PredictJob, 'modelDirectory' | 'program' | 'threads' | 'sources' | 'cluster'>,
  hooks: JobHooks,
  use: (applied: AppliedModel) => Promise<T>,
  readsRows?: OnDiskSelector,
): Promise<T> {
  const { modelDirectory, program, threads, sources = {}, cluster } = job;
  const options = { threads, makeHost: hooks.makeHost, hostsHere: cluster?.hostsHere };
  return withHost(options, async (host) => {
    const world = cluster
      ? await joinWorld(host, job as DistributedJob, hooks)
      : singleHostWorld(threads);
    const { onEvent } = filterHooks(world, hooks);
    const opened = await openModel(modelDirectory, {
      arena: host.arena,
      readsRows,
      onEvent,
      program,
    });
    if (world.size > 1) await checkSameModel(world, modelDirectory, opened.card);
    if (world.size > 1 && program !== undefined) {
      const { verifyProgramCopies } = await import('#node-lazy/jobs/custom/program-copies');
      await verifyProgramCopies(world, { model: program, data: [], options: {} }, hooks);
    }
    const lacksFiles =
      world.size > 1 &&
      !(await (
        await import('#node-lazy/jobs/host/cluster')
      ).verifyJobFiles(world, job as DistributedJob, hooks));
    const session = createSession(host, filterHooks(world, hooks), world);
    for (const text of listUnusedForSavedModel(opened.model, sources)) session.warn(text);
    return use({ ...opened, host, session, lacksFiles });
  });
}

/** Runs `use` on this host, without the job's other hosts. */
export function applyAlone<T>(
  applied: AppliedModel,
  use: (alone: AppliedModel) => Promise<T>,
): Promise<T> {
  const { host, session } = applied;
  if (session.world.size === 1) return use(applied);
  const world = singleHostWorld(host.threads);
  return host.workAlone!(() => use({ ...applied, session: { ...session, world } }));
}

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
