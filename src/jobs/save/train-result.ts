// Results of a training: the saved model, the recording of the run, and the summary that is printed.
import { limits } from '../../base/limits.ts';
import { broadcast } from '../../base/collective.ts';
import type { World } from '../../base/world.ts';
import type { Dataset, Samples } from '../../engine/dataset/dataset.ts';
import type { ChosenFold } from '../../models/core/holdout/nested-choice.ts';
import type { Choice } from '../../models/auto/model.ts';
import type { TrainedModel, TrialReport } from '../../models/core/model.ts';
import { isShardedModel } from '../../models/store/windows.ts';
import type { Host, JobHost } from '../../engine/supervisor/host.ts';
import { toPortableJob } from '../read/job-files.ts';
import { asThreadedHost } from '../host/job-host.ts';
import type { Checkpoint, ResumeInfo } from '../checkpoint/checkpoint.ts';
import type { JobHooks, TimeShares, TrainDone, Trained, TrainJob } from '../job.ts';
import { summarizeData } from '../read/data-summary.ts';
import type { Trainable } from '../read/training-data.ts';
import type { ModelSaver } from './model-saver.ts';
import { pickRowCounts } from '../../base/row-counts.ts';
import type { SettingSources } from '../resolve/collect-settings.ts';

declare const PERPETUUM_VERSION: string;

/** A training whose data is loaded into its host's memory. */
export type LoadedTraining = {
  readonly job: TrainJob;
  /** The job before the data decided its defaults. A replay repeats their trials. */
  readonly givenJob: TrainJob;
  /** The checkpoints to resume from, if the job has a folder for them. */
  readonly resumed: ResumeInfo | undefined;
  /** Hooks of this process: every rank reports its own status and profile to them. */
  readonly allHooks: JobHooks;
  /** Hooks for messages that rank 0 sends for all hosts. */
  readonly hooks: JobHooks;
  readonly host: JobHost;
  readonly world: World;
  readonly model: Trainable;
  readonly data: Dataset;
  readonly test: Dataset | undefined;
  readonly validation?: Dataset | undefined;
  readonly from: TrainedModel | undefined;
  /** Set for `train auto`. `job` and `model` are then the ones that `auto` chose. */
  readonly chosen?: Choice;
  /** Set if a search or `auto` has chosen the model: the splits that can test it. */
  readonly chosenFolds?: readonly ChosenFold<Samples>[];
  /** Set if `auto` has opened the checkpoint for its trials. */
  readonly checkpoint?: Checkpoint | undefined;
  readonly sources: SettingSources;
  readonly trials: readonly TrialReport[];
  readonly startMs: number;
  readonly loadedMs: number;
  /** See `Session.runProgram`. */
  readonly runProgram?: JobHost['run'];
  /** True if the data was read again in the middle of the training. */
  readonly isReloaded?: boolean;
};

/** A trained model, before anything is saved. */
export type FitResult = Omit<Trained, 'data'> & {
  readonly saver: ModelSaver;
  readonly trainedMs: number;
  /** Delay of the event loop during the training. */
  readonly lagMs: number;
};

const seconds = (fromMs: number, toMs: number) => (toMs - fromMs) / 1000;

/** Saves the host's recording, if one was asked for. */
async function writeRecording(job: TrainJob, host: Host, modelHash: string): Promise<void> {
  const { record } = job;
  if (record === undefined) return;
  const { saveRecording, readFileSizes } = await import('../simulation/recording-files.ts');
  const portable = toPortableJob(job);
  const { variant, records, world } = host;
  const card = {
    version: PERPETUUM_VERSION,
    variant,
    rank: world.rank,
    threads: world.threads,
    job: portable,
    files: world.rank === 0 ? await readFileSizes([...portable.data, ...portable.test]) : [],
    modelHash,
  };
  await saveRecording(record, card, records);
}

/** Bytes that this host sent, in total and per link. */
async function readTraffic(host: JobHost): Promise<Pick<TrainDone, 'bytesSent' | 'links'>> {
  const links = await host.linkStatistics();
  return { bytesSent: links.reduce((sum, link) => sum + link.bytesSent, 0), links };
}

/** Splits the time of a job that has joined other hosts. Undefined for any other. */
function computeTimeShares({
  host,
  world,
  startMs,
  loadedMs,
  isReloaded,
}: LoadedTraining): TimeShares | undefined {
  const idle = host.takeIdleTime?.();
  if (idle === undefined || host.world.size === 1) return undefined;
  const totalMs = performance.now() - startMs;
  const loading = (loadedMs - startMs) / totalMs;
  const [communication, waiting] = [idle.communicationMs / totalMs, idle.waitingMs / totalMs];
  return {
    loading,
    computing: Math.max(0, 1 - loading - communication - waiting),
    communication,
    waiting,
    sharedCores: host.world.sharesCores === true,
    trainedAlone: world.size === 1 && isReloaded !== true,
  };
}

/** The result, without times and hash. */
async function summarizeResult(
  { job, model, data, world, chosen }: LoadedTraining,
  { session, outcome, end, test }: FitResult,
) {
  // A user's program need not predict the label.
  const dataSummary =
    'program' in outcome.trained.facts ? undefined : summarizeData(data, outcome.trained);
  const max = limits.clustersShown;
  const clusters = await model.clusters?.(session, outcome.trained, { data: undefined, most: max });
  // The topics of nmf already show its factors.
  const hasShares = 'shares' in outcome.trained.facts && outcome.topics === undefined;
  const { describeFactors } = hasShares ? await import('../../models/explain/factors.ts') : {};
  const factors = describeFactors?.(session, model, outcome.trained, max);
  const members = chosen?.members && { members: chosen.members };
  const { trained: _, policy, workers: threads, ...reported } = outcome;
  return {
    model: chosen === undefined ? job.model : 'auto',
    ...reported,
    ...end,
    ...pickRowCounts(data),
    ...(dataSummary && { training: dataSummary }),
    ...(chosen && { bestModel: { model: job.model, options: chosen.options, ...members } }),
    ...(test && { test }),
    ...(clusters && { clusters }),
    ...(factors && { factors }),
    threads,
    hosts: world.size,
    ...policy,
    randomState: job.randomState,
  };
}

/** Saves the model and the recording; returns the result of rank 0, on all hosts. */
export async function finishTraining(
  loaded: LoadedTraining,
  fitResult: FitResult,
): Promise<TrainDone> {
  const { job, allHooks, host, world, startMs, loadedMs } = loaded;
  const { session, saver, outcome, end, test, trainedMs, lagMs } = fitResult;
  // Every host has the centers, and their description is longer than they are. So it is not broadcast.
  const { clusters, ...summary } = await summarizeResult(loaded, fitResult);
  const scored = { ...outcome, ...end, test };
  const measureTimes = () => ({
    load: seconds(startMs, loadedMs),
    train: seconds(loadedMs, trainedMs),
    total: seconds(startMs, performance.now()),
  });
  const result = { ...summary, ...(clusters && { clusters }), seconds: measureTimes() };
  const commit = allHooks.launcher?.requestCommit(result);
  // If the model's rows are sharded across the hosts, it cannot be saved without any of them.
  if (isShardedModel(outcome.trained)) await commit;
  const sharded = isShardedModel(outcome.trained) ? await saver.finish(scored) : undefined;
  // Read before the model is saved: nothing may fail after that, even if a lost host stops the run.
  const traffic = world.rank === 0 ? await readTraffic(host) : undefined;
  if (world.rank === 0) allHooks.onEvent({ kind: 'finished' });
  await commit;
  const saved = sharded ?? (await saver.tryInShares(scored));
  const done = await broadcast(world, async (): Promise<TrainDone> => {
    const { modelHash, out } = saved ?? (await saver.finish(scored));
    const timeShares = computeTimeShares(loaded);
    return {
      ...summary,
      ...(timeShares && { timeShares }),
      seconds: measureTimes(),
      memoryBytesMax: process.resourceUsage().maxRSS * 1024,
      ...traffic!,
      modelHash,
      eventLoopLagP99Ms: lagMs,
      out,
    };
  });
  for (const profile of (await host.meters?.end()) ?? []) allHooks.onEvent(profile);
  const threaded = job.record === undefined ? undefined : await asThreadedHost(host);
  if (threaded && done.stoppedEarly === undefined) {
    await writeRecording(loaded.givenJob, threaded, done.modelHash);
  } else if (threaded) {
    session.warn('not recorded: a run that was stopped early cannot be replayed');
  }
  return { ...done, ...(clusters && { clusters }) };
}
