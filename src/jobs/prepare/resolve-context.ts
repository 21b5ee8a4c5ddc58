// What the resolve stage (../resolve) needs of a job that reads files: its request, and further readings of its data.
import { SystemError } from '../../base/errors.ts';
import { singleHostWorld } from '../../base/world.ts';
import { adaptPolicyToHosts } from '../../engine/parameter-server/freshness.ts';
import type { LooseModel, Session, TrainRequest } from '../../models/core/model.ts';
import { listDefaults } from '../../models/core/options/options.ts';
import type { ResolveContext } from '../resolve/resolve.ts';
import type { DefaultsContext, TrainingSetup } from '../resolve/data-defaults-types.ts';
import { createSession } from '../host/job-host.ts';
import type { TrainJob } from '../job.ts';
import { isPiped } from '../memory/shortfall.ts';
import { removeSpill } from '../read/spill.ts';
import { readTrainingData, type TrainingData } from '../read/training-data.ts';
import type { LoadedTraining } from '../save/train-result.ts';
import { listJobSources } from './replay-job.ts';

export function createTrainingRequest(
  {
    job,
    world,
    model,
  }: Pick<LoadedTraining, 'job' | 'world'> & {
    readonly model: Pick<LoadedTraining['model'], 'defaultStalenessMax'>;
  },
  { from, ...datasets }: Pick<LoadedTraining, 'data' | 'test' | 'validation' | 'from'>,
): TrainRequest<never> {
  const { consistency, staleness, partitions, maxIter, tol, randomState, audit, options } = job;
  const requested = { consistency, staleness };
  const isLoose = job.byHosts === true && world.size > 1;
  const loose = adaptPolicyToHosts(requested, world.size);
  const capped = Math.min(loose.staleness, model.defaultStalenessMax ?? Infinity);
  const policy = isLoose ? { ...loose, staleness: capped } : requested;
  const { stalenessCap } = job;
  const run = { options, policy, stalenessCap, partitions, maxIter, tol, randomState, audit };
  const replayed = job.replay?.settings;
  return { ...datasets, ...run, replayed, ...(from && { from }) } as unknown as TrainRequest<never>;
}

/** The job with the model and the settings that the data has decided. */
export const updateJob = (
  job: TrainJob,
  { options, table, model }: Omit<TrainingSetup<unknown>, 'read'> & { readonly model?: string },
): TrainJob => ({
  ...job,
  ...(model && { model }),
  options,
  input: { ...job.input, ...(table && { table }) },
});

/** Reads the data a second time, for a trial. @throws ERR_LIMIT for a pipe, or if either copy is on disk */
async function readInMemory(
  first: TrainingData,
  { job, warn }: Pick<Session, 'warn'> & { readonly job: TrainJob },
  read: () => Promise<TrainingData>,
) {
  if ([...job.data, ...job.test].some(isPiped))
    throw new SystemError('ERR_LIMIT', 'a pipe can be read only once');
  const isOnDisk = ({ data, test }: TrainingData) =>
    [data, test].some((each) => each !== undefined && 'spill' in each && each.spill !== undefined);
  const second = isOnDisk(first) ? undefined : await read();
  if (second !== undefined && !isOnDisk(second)) return second;
  for (const data of [second?.data, second?.test]) await removeSpill(data, warn);
  throw new SystemError('ERR_LIMIT', 'the data does not fit into memory twice');
}

type Training = Pick<LoadedTraining, 'host' | 'hooks' | 'job' | 'world' | 'from'> &
  Pick<ResolveContext<TrainingData>, 'model'>;

export function createResolveContext(training: Training, read: TrainingData) {
  const { host, hooks, job, world, model, from } = training;
  const session = createSession(host, hooks, world);
  const quiet = { ...hooks, onEvent: () => undefined, checkpointer: undefined };
  const readAgain = (reader: LooseModel, changed: TrainJob, readers = world) =>
    readTrainingData(host, reader, { job: changed, hooks: quiet, world: readers, from });
  const { task = 'auto', 'sample-weight': weights } = job.options;
  const shared = { task, ...(weights !== undefined && { 'sample-weight': weights }) };
  const readAlone = async () => {
    const alone = singleHostWorld(host.threads);
    const all = await readInMemory(read, { ...session, job }, () => readAgain(model, job, alone));
    const context = createResolveContext({ ...training, hooks: quiet, world: alone }, all);
    return { context: { ...context, session: { ...context.session, isLocal: true } }, read: all };
  };
  const context: ResolveContext<TrainingData> & DefaultsContext<TrainingData> = {
    session,
    model,
    request: { ...createTrainingRequest(training, { ...read, from }), test: undefined },
    sources: listJobSources(job),
    trialSite: { job },
    warnOfUnused: session.warn,
    template: job.replay?.template,
    ...(world.size > 1 && { readAlone }),
    reload: (settings) =>
      readInMemory(read, { ...session, job }, () => readAgain(model, updateJob(job, settings))),
    readCoded(coded, table) {
      const options = { ...listDefaults(coded.options), ...shared };
      return readAgain(coded, updateJob(job, { model: coded.name, options, table }));
    },
  };
  return context;
}
