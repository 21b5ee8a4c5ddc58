// Prepares a training on all hosts: connects them, finds the model and any checkpoint to resume from, and reads the
// data in the form that the model needs.
import { pushAll } from '../../base/lists.ts';
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { importsUserCode, isProgramPath } from '../../base/program-path.ts';
import { countEarlyWorkers, estimateFileEntries } from '../../base/threads.ts';
import { collective, type Communicator } from '../../base/collective.ts';
import type { World } from '../../base/world.ts';
import type { TableOptions } from '../../data/load/sample-options.ts';
import type { Dataset } from '../../engine/dataset/dataset.ts';
import type { ThresholdSpec } from '../../models/metrics/operating-point.ts';
import { catalogue } from '../../models/catalogue.ts';
import { keepCounts } from '../../models/core/holdout/divide-counts.ts';
import { checkWarmStart } from '../../models/core/warm-start/warm-start-checks.ts';
import type { LooseModel } from '../../models/core/model.ts';
import { reserveFolder, type ModelFolder } from '../../models/store/model-folder.ts';
import type { Chooser } from '../../models/auto/model.ts';
import { findModel, loadModels } from '../../models/registry.ts';
import type { JobHost } from '../../engine/supervisor/host.ts';
import type { Checkpoint, ResumeInfo } from '../checkpoint/checkpoint.ts';
import { resolveTraining } from '../resolve/resolve.ts';
import { markInherited } from '../resolve/warm-start.ts';
import { switchToVariant } from './variant.ts';
import { inheritOptions } from './update-job.ts';
import { createResolveContext, createTrainingRequest, updateJob } from './resolve-context.ts';
import { announceJobFiles } from '../read/load-partitions.ts';
import { planPartitions } from '../read/planned-partitions.ts';
import { createSession, filterHooks, joinWorld } from '../host/job-host.ts';
import type { JobHooks, TrainJob } from '../job.ts';
import { createOwnFileTest } from '../guard/own-files.ts';
import { resolveSplitFolder } from './split-folder.ts';
import type { TrainingData, Trainable } from '../read/training-data.ts';
import type { WarmStartModel } from '../apply/saved-model.ts';
import type { LoadedTraining } from '../save/train-result.ts';
import {
  checkEvaluationPossible,
  checkHoldoutAllowed,
  formatUnusedTimeWarning,
  reserveTestRows,
} from '../evaluate/holdout-evaluation.ts';
import { checkReplayedModel } from '../resolve/replay.ts';
import { applyReplay, flattenInput, listJobSources, readReplaySource } from './replay-job.ts';
import { isFixed } from '../../models/core/settings/sources.ts';

async function resolveModel(name: string): Promise<Trainable | Chooser> {
  if (name === 'auto') return (await import('../../models/auto/model.ts')).auto;
  const builtIn = await findModel(name);
  if (builtIn !== undefined) return builtIn as unknown as Trainable;
  if (isProgramPath(name))
    return (await import('#node-lazy/jobs/custom/user-program')).loadUserModel(name);
  const names = catalogue.map((model) => model.name).join(', ');
  const rule = `the model must be one of ${names}, or the path of a program (.js, .mjs, .ts)`;
  throw new SystemError('ERR_CONFIG', `${rule}, got "${name}"`);
}

async function checkSpill({ spill, options }: TrainJob, model: LooseModel): Promise<void> {
  if (spill === undefined) return;
  if (model.mustNotSpill === undefined) {
    const models = await loadModels();
    const supported = models.filter(({ mustNotSpill }) => mustNotSpill).map(({ name }) => name);
    const rule = msg`--spill is for ${supported.join(', ')}`;
    throw new SystemError('ERR_CONFIG', msg`${rule}; ${model.name} keeps its data in memory`);
  }
  const reason = model.mustNotSpill(options);
  if (reason !== undefined) throw new SystemError('ERR_CONFIG', msg`--spill: ${reason} in memory`);
}

/** The checkpoints to resume from, if the job has a folder for them. @throws ERR_CONFIG, ERR_LIMIT, ERR_CHECKPOINT */
export async function findCheckpoints(
  job: TrainJob,
  world: World,
  hooks: JobHooks,
): Promise<ResumeInfo | undefined> {
  const { checkpoint } = job;
  if (checkpoint === undefined) return undefined;
  const { loadResumeInfo } = await import('#node-lazy/jobs/checkpoint/checkpoint');
  return loadResumeInfo({ ...job, checkpoint }, { world, hooks });
}

/** Undefined for a job without checkpoints. All hosts must call this. @throws ERR_CONFIG */
export async function openTrainingCheckpoint(
  job: TrainJob,
  resumed: ResumeInfo | undefined,
  context: { readonly kernels: string; readonly hooks: JobHooks; readonly host: JobHost },
): Promise<Checkpoint | undefined> {
  const { checkpoint } = job;
  if (checkpoint === undefined || resumed === undefined) return undefined;
  const { openJobCheckpoint } = await import('#node-lazy/jobs/checkpoint/checkpoint');
  return openJobCheckpoint({ ...job, checkpoint }, resumed, context);
}

/** Adds what the trials of the original run have chosen (../resolve) to the table options that the user has repeated. */
function restoreChosenColumns(input: TrainJob['input'], saved: TableOptions): TrainJob['input'] {
  const given = input.table ?? {};
  const lists = (['text', 'tags', 'categorical'] as const)
    .filter(
      (option) =>
        saved[option] && (given[option] ?? []).every((name) => saved[option]!.includes(name)),
    )
    .map((option) => [option, saved[option]!] as const);
  const table = { ...(saved.tfIdf && { tfIdf: true }), ...given, ...Object.fromEntries(lists) };
  return Object.keys(table).length === 0 ? input : { ...input, table };
}

/** The job for a resumed training. Options that were not given keep the defaults of the original run. */
function applyResumeInfo(requestedJob: TrainJob, resumed: ResumeInfo | undefined): TrainJob {
  const sources = listJobSources(requestedJob);
  const job = {
    ...requestedJob,
    ...(resumed?.warmStartPath !== undefined && { warmStart: resumed.warmStartPath }),
    ...(resumed && {
      input: restoreChosenColumns(requestedJob.input, resumed.table),
      reading: resumed.upgrade.reading,
    }),
  };
  const defaults = Object.entries(resumed?.defaults ?? {});
  const inherited = defaults.filter(([name]) => !isFixed(sources, name));
  if (inherited.length === 0) return job;
  const options = { ...job.options, ...Object.fromEntries(inherited) } as TrainJob['options'];
  return { ...job, options };
}

/** Creates all output folders first, so that a bad path fails before hours of work. */
async function reserveFolders(job: TrainJob, { rank }: World): Promise<readonly ModelFolder[]> {
  const { out, fallbackOut, record } = job;
  const reserve = (path: string) => reserveFolder(path, { isOwn: createOwnFileTest(job, path) });
  if (record !== undefined) {
    await (await import('../simulation/recording-files.ts')).prepareRecordingFolder(record);
  }
  if (out === undefined || rank > 0) return [];
  const folder = await reserve(out);
  if (fallbackOut === undefined) return [folder];
  try {
    return [folder, await reserve(fallbackOut)];
  } catch (thrown) {
    folder.release();
    throw thrown;
  }
}

export type LoadRequest = {
  readonly job: TrainJob;
  readonly hooks: JobHooks;
  /** The hosts of the job. Default: the hosts that this host has joined. */
  readonly explicitWorld: World | undefined;
  readonly startMs: number;
  /** Folders to release when the job ends, with or without an error. */
  readonly folders: Pick<ModelFolder, 'release'>[];
};

/** Opens the warm-start model, if any, on every host. */
async function openWarmStart(
  { warmStart, options }: TrainJob,
  model: LooseModel,
  context: Pick<JobHooks, 'onEvent'> & { readonly world: World; readonly arena: JobHost['arena'] },
): Promise<WarmStartModel | undefined> {
  if (warmStart === undefined) return undefined;
  const { openWarmStartModel } = await import('../apply/saved-model.ts');
  return openWarmStartModel(warmStart, context, (trained) => {
    const variant = model.variants?.find(({ name }) => name === trained.model);
    checkWarmStart(variant ?? model, options, trained);
  });
}

/** The requested threshold or costs for two classes; undefined without a request. */
export function resolveThresholdSpec({ wish }: TrainJob, data: Dataset): ThresholdSpec | undefined {
  if (wish?.threshold === undefined && wish?.costs === undefined) return undefined;
  const label = 'wanted' in data ? data.wanted : undefined;
  return { ...wish, ...(label !== undefined && { label }) };
}

type JobContext = {
  readonly model: Trainable | Chooser;
  readonly world: World;
  readonly hooks: JobHooks;
};

/**
 * `within`: a collective that ends with this, for a job without a user's code.
 * @throws ERR_DATA, on all hosts, if their copies of the program or of the job's files differ
 */
async function verifyHosts(
  job: TrainJob,
  { model, world, hooks }: JobContext,
  within?: Communicator,
): Promise<void> {
  if (job.cluster === undefined || world.size === 1) return;
  if (importsUserCode(job)) {
    const { verifyProgramCopies } = await import('#node-lazy/jobs/custom/program-copies');
    await verifyProgramCopies(world, job, hooks);
  }
  if ((model as LooseModel).readsFiles !== true)
    await (await import('#node-lazy/jobs/host/cluster')).verifyJobFiles(world, job, hooks, within);
}

/** The steps before the data is read: joins the hosts, finds checkpoints and model, and adapts the job to them. */
export async function prepareJob(
  host: JobHost,
  { job: requestedJob, hooks, explicitWorld, folders }: LoadRequest,
) {
  host.wake(countEarlyWorkers(estimateFileEntries(requestedJob.data)));
  const joined = await joinWorld(host, requestedJob, hooks);
  const resumed = await findCheckpoints(requestedJob, explicitWorld ?? joined, hooks);
  if (resumed) folders.push(resumed);
  const continued = applyResumeInfo(requestedJob, resumed);
  const world = resumed?.world ?? explicitWorld ?? joined;
  const source =
    continued.settings === undefined
      ? undefined
      : await readReplaySource(continued.settings, world, hooks);
  const { model: requested, job: located } = await collective(
    world,
    'model',
    async (comm) => {
      const isReplayedAuto = source !== undefined && continued.model === 'auto';
      if (isReplayedAuto && isProgramPath(source.model)) checkReplayedModel('auto', source.model);
      const found = await resolveModel(isReplayedAuto ? source.model : continued.model);
      const { job, model: resolved } = switchToVariant(
        { job: continued, model: found },
        source?.model,
      );
      const settled = source ? applyReplay(job, resolved, source) : job;
      pushAll(folders, await reserveFolders(settled, world));
      const context = { model: resolved, world, hooks };
      const split = await resolveSplitFolder(settled, { ...context, comm });
      await announceJobFiles({ ...context, job: split }, comm);
      if (!importsUserCode(split)) await verifyHosts(split, context, comm);
      return { model: resolved, job: split };
    },
    { endsWithRound: true },
  );
  if (importsUserCode(located)) await verifyHosts(located, { model: requested, world, hooks });
  const { onEvent } = filterHooks(world, hooks);
  const from = await openWarmStart(located, requested, { world, arena: host.arena, onEvent });
  checkHoldoutAllowed(located.holdout, from);
  // A resumed training has its options from the checkpoint.
  const inherits = from && requestedJob.warmStart !== undefined && !resumed?.states.length;
  const { job: switched, model } = switchToVariant({ job: located, model: requested }, from?.model);
  const { job, inherited } = inheritOptions(switched, model, inherits ? from : undefined);
  await checkSpill(job, model);
  const prepared = { job, model, from, inherited, sources: listJobSources(requestedJob) };
  const planned = planPartitions(world, { job, model }, onEvent);
  return { ...prepared, world: planned, resumed: resumed && { ...resumed, world: planned } };
}

export type PreparedJob = Awaited<ReturnType<typeof prepareJob>> & {
  /** The hosts of the job, if each reads all rows to run trials of `auto`. `world` is then this host alone. */
  readonly pooled?: World;
};

/** The steps after the data is read. */
export async function finishLoading(
  host: JobHost,
  { hooks: allHooks, startMs }: LoadRequest,
  { resumed, world, from, inherited, sources, pooled, ...requested }: PreparedJob,
  given: TrainingData,
): Promise<LoadedTraining> {
  const read = resumed?.upgrade.keepsCounts ? { ...given, data: keepCounts(given.data) } : given;
  const { job, model } = switchToVariant(requested, read.data);
  const hooks = filterHooks(world, allHooks);
  const session = createSession(host, hooks, world);
  const timeWarning = formatUnusedTimeWarning(job, from);
  if (timeWarning) session.warn(timeWarning);
  const request = createTrainingRequest({ job, world, model }, { ...read, from });
  const trial = { model, request, holdout: job.holdout };
  const check = () => checkEvaluationPossible(session, trial, resolveThresholdSpec(job, read.data));
  // Only some hosts may have rows on disk.
  if (job.holdout?.asked) await collective(world, 'holdout', () => Promise.resolve(check()));
  else check();
  if ('choose' in model) allHooks.onCanEndEarly?.((by) => host.endEarly?.(by));
  const readMs = performance.now();
  const isResumed = resumed !== undefined && resumed.states.length > 0;
  const reserve = async (data: Dataset) => ({
    splits: await reserveTestRows(session, job, {
      model,
      request: { ...request, data: data as never },
    }),
    choosesOnAllRows: resumed?.upgrade.choosesOnAllRows === true,
  });
  const keepsScaling = resumed?.defaults['standardize'] !== undefined;
  const resolved = await resolveTraining(
    {
      ...createResolveContext({ host, hooks, job, world, model, from }, read),
      isResumed,
      keepsScaling,
      reserveTestRows: reserve,
      trialSite: { job, pooled, hooks: allHooks },
      openCheckpoint: async (setup) =>
        (pooled?.rank ?? 0) > 0 || resumed?.upgrade.lacksAutoTrials
          ? undefined
          : openTrainingCheckpoint(updateJob(job, setup), resumed, {
              kernels: host.variant ?? 'release',
              hooks: allHooks,
              host,
            }),
    },
    markInherited({ options: job.options, table: job.input.table, read }, inherited),
  );
  const { notes = [], chosen } = resolved;
  for (const note of notes) session.say?.(note);
  return {
    resumed,
    allHooks,
    hooks,
    host,
    world,
    from,
    startMs,
    ...resolved.read,
    givenJob: job,
    job: updateJob(job, { ...resolved, model: chosen?.model.name ?? job.model }),
    model: resolved.model,
    sources: { options: sources, input: flattenInput(job), resolved: resolved.settings ?? {} },
    trials: resolved.trials,
    checkpoint: resolved.checkpoint,
    // The trials of auto count as training.
    ...(chosen
      ? { chosen, chosenFolds: chosen.folds, loadedMs: readMs }
      : { loadedMs: performance.now() }),
  };
}
