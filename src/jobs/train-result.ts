// Results of a training: the saved model, the record of the run, and the facts that are printed.
import { limits } from '../base/limits.ts';
import { toldByFirst } from '../base/together.ts';
import type { World } from '../base/world.ts';
import type { Dataset } from '../engine/dataset/dataset.ts';
import type { Choice } from '../models/auto/model.ts';
import type { TrainedModel } from '../models/core/model.ts';
import { isSpread } from '../models/store/windows.ts';
import type { Host, JobHost } from '../engine/supervisor/host.ts';
import { absoluteJob } from './job-files.ts';
import { withThreads } from './housing.ts';
import type { Begun, Checkpoint } from './checkpoint/checkpoint.ts';
import type { JobHooks, TrainDone, Trained, TrainJob } from './job.ts';
import { learntFrom } from './learnt.ts';
import type { Trainable } from './reading.ts';
import type { Saving } from './saving.ts';

declare const PERPETUUM_VERSION: string;

/** A training whose data is loaded into its host's memory. */
export type Loaded = {
  readonly job: TrainJob;
  /** The checkpoints to resume from, if the job has a folder for them. */
  readonly begun: Begun | undefined;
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
  readonly startMs: number;
  readonly loadedMs: number;
};

/** A trained model, before anything is saved. */
export type Learnt = Omit<Trained, 'data'> & {
  readonly saving: Saving;
  readonly trainedMs: number;
  /** Delay of the event loop during the training. */
  readonly lagMs: number;
};

const seconds = (fromMs: number, toMs: number) => (toMs - fromMs) / 1000;

/** Saves the host's record, if one was asked for. */
async function writeRecord(job: TrainJob, host: Host, modelHash: string): Promise<void> {
  const { record } = job;
  if (record === undefined) return;
  const { saveRecord, sizesOf } = await import('./recording-files.ts');
  const own = absoluteJob(job);
  const { variant, records, world } = host;
  const card = {
    version: PERPETUUM_VERSION,
    variant,
    rank: world.rank,
    threads: world.threads,
    job: own,
    files: world.rank === 0 ? await sizesOf([...own.data, ...own.test]) : [],
    modelHash,
  };
  await saveRecord(record, card, records);
}

/** Bytes that this host sent, in total and per link. */
async function trafficOf(host: JobHost): Promise<Pick<TrainDone, 'bytesSent' | 'links'>> {
  const links = await host.linkStatistics();
  return { bytesSent: links.reduce((sum, link) => sum + link.bytesSent, 0), links };
}

/** Facts of the result, without times and hash. */
async function factsOf(
  { job, model, data, world, chosen }: Loaded,
  { session, outcome, end, unseen }: Learnt,
) {
  // A user's program need not predict the label.
  const learnt = 'program' in outcome.trained.facts ? undefined : learntFrom(data, outcome.trained);
  const most = limits.clustersShown;
  const clusters = await model.clusters?.(session, outcome.trained, { data: undefined, most });
  // The topics of nmf already show its factors.
  const isShared = 'shares' in outcome.trained.facts && outcome.topics === undefined;
  const { describeFactors } = isShared ? await import('../models/explain/factors.ts') : {};
  const factors = describeFactors?.(session, model, outcome.trained, most);
  const { trained: _, policy, workers: threads, ...told } = outcome;
  return {
    model: chosen === undefined ? job.model : 'auto',
    ...told,
    ...end,
    ...(learnt && { learnt }),
    ...(chosen && { chosen: { model: job.model, options: chosen.options } }),
    ...(unseen && { unseen }),
    ...(clusters && { clusters }),
    ...(factors && { factors }),
    threads,
    hosts: world.size,
    ...policy,
    seed: job.seed,
  };
}

/** Saves the model and the record; returns the result of rank 0, on all hosts. */
export async function conclude(
  loaded: Loaded,
  learnt: Learnt,
  checkpoint: Checkpoint | undefined,
): Promise<TrainDone> {
  const { job, allHooks, host, world, startMs, loadedMs } = loaded;
  const { session, saving, outcome, end, unseen, trainedMs, lagMs } = learnt;
  const facts = await factsOf(loaded, learnt);
  const save = () => saving.finish({ ...outcome, ...end, unseen });
  // If the model's rows are spread over the hosts, every host takes part in saving it.
  const saved = isSpread(outcome.trained) ? await save() : undefined;
  const done = await toldByFirst(world, async (): Promise<TrainDone> => {
    // Read before the model is saved: nothing may fail after that, even if a lost host stops the run.
    const traffic = await trafficOf(host);
    allHooks.onEvent({ kind: 'finished' });
    const { modelHash, out } = saved ?? (await save());
    return {
      ...facts,
      seconds: {
        load: seconds(startMs, loadedMs),
        train: seconds(loadedMs, trainedMs),
        total: seconds(startMs, performance.now()),
      },
      memoryBytesMax: process.resourceUsage().maxRSS * 1024,
      ...traffic,
      modelHash,
      eventLoopLagP99Ms: lagMs,
      out,
    };
  });
  // Checkpoints are removed only once every reachable host knows that the model is finished. If a host is lost before
  // that, the run restarts from the last checkpoint.
  await checkpoint?.end(end.stoppedEarly === undefined);
  for (const profile of (await host.meters?.end()) ?? []) allHooks.onEvent(profile);
  const threaded = job.record === undefined ? undefined : await withThreads(host);
  if (threaded && done.stoppedEarly === undefined) {
    await writeRecord(job, threaded, done.modelHash);
  } else if (threaded) {
    session.warn('not recorded: a run that was ended early cannot be replayed');
  }
  return done;
}
