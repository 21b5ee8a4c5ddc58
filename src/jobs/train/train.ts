// The train job, on the actors of one host. ../prepare reads the files and resolves their settings, and stages.ts runs what
// follows. This file decides where: after a search, on all hosts, on rank 0 alone, or again after partitions have moved.
import { ExitStack } from '../../base/exit-stack.ts';
import { toLocalPath } from '../../base/files/address.ts';
import { msg } from '../../base/message.ts';
import { isInputSmall } from '../../base/small-files.ts';
import { singleHostWorld, type World } from '../../base/world.ts';
import { chooseVariant } from '../../engine/memory/kernels.ts';
import type { JobHost } from '../../engine/supervisor/host.ts';
import { countDataPartitions, measureData } from '../../models/core/parallel/partition-count.ts';
import { filterHooks, openHost } from '../host/job-host.ts';
import { computeInlineBytesLimit } from '../host/small.ts';
import type { JobHooks, TrainDone, TrainJob } from '../job.ts';
import {
  findCheckpoints,
  finishLoading,
  prepareJob,
  type LoadRequest,
  type PreparedJob,
} from '../prepare/load.ts';
import { createReadHooks, readUnlessAlone } from '../read/first-read.ts';
import { openJobFiles } from '../read/job-files.ts';
import { choosePartitionCount } from '../read/partition-count.ts';
import { removeSpill } from '../read/spill.ts';
import { readTrainingData, type TrainingData } from '../read/training-data.ts';
import type { Balancer } from '../rebalance/balancer.ts';
import { explainInheritedOptions } from '../resolve/warm-start.ts';
import { runStages, type JobRequest } from './stages.ts';

/** The option for which rank 0 must train alone. Simulated and recorded runs use all hosts, so the model refuses it. */
function findSingleHostOption(host: JobHost, { job, model, world }: PreparedJob) {
  const canTrainAlone = world.size > 1 && host.workAlone !== undefined && job.record === undefined;
  return canTrainAlone ? model.findSingleHostOption?.(job.options) : undefined;
}

/** Makes rank 0 the only host of a training, and reopens the checkpoints for that single host. */
async function switchToSingleHost(
  host: JobHost,
  { hooks, folders }: LoadRequest,
  prepared: PreparedJob,
): Promise<PreparedJob> {
  const option = findSingleHostOption(host, prepared);
  const reason = `${prepared.model.name} is faster on one host with data of this size`;
  const text = option
    ? msg`${option} needs all rows on one host: rank 0 trains alone`
    : 'choose' in prepared.model
      ? 'the hosts share the trials of auto, and rank 0 trains the final model alone'
      : msg`${reason}: rank 0 trains alone; --partitions N would use all hosts`;
  hooks.onEvent({ kind: 'facts', text });
  const world = singleHostWorld(host.threads);
  prepared.resumed?.release();
  const resumed = await findCheckpoints(prepared.job, world, {
    ...hooks,
    onEvent: () => undefined,
  });
  if (resumed) folders.push(resumed);
  return { ...prepared, resumed, world: resumed?.world ?? world };
}

/** Runs a job with a hyperparameter search, for which every host reads all the data. */
async function searchAndTrain(
  host: JobHost,
  request: JobRequest,
  prepared: PreparedJob,
): Promise<TrainDone> {
  const { trainWithSearch } = await import('../search/search-job.ts');
  const { model } = prepared;
  const hooks = filterHooks(prepared.world, request.hooks);
  const world = singleHostWorld(host.threads);
  return trainWithSearch(host, {
    ...prepared,
    job: { ...prepared.job, search: prepared.job.search! },
    hooks,
    async load(job) {
      const read = await readTrainingData(host, model, { job, hooks, world });
      const alone = { ...prepared, job, world, resumed: undefined };
      return finishLoading(host, { ...request, hooks }, alone, read);
    },
    train: (loaded) => runStages(loaded, request),
  });
}

const withWorld = (prepared: PreparedJob, world: World): PreparedJob => ({
  ...prepared,
  world,
  resumed: prepared.resumed && { ...prepared.resumed, world },
});

const withPartitions = (prepared: PreparedJob, partitions: number | undefined): PreparedJob =>
  partitions === undefined ? prepared : withWorld(prepared, { ...prepared.world, partitions });

/** On a rank other than 0: reads all rows, and runs the trials of `auto` that rank 0 hands out. */
async function helpWithTrials(host: JobHost, request: LoadRequest, prepared: PreparedJob) {
  const { onCanEndEarly: _, ...others } = request.hooks;
  const hooks = { ...others, onEvent: () => undefined };
  const alone = { ...prepared, world: singleHostWorld(host.threads), pooled: prepared.world };
  const rows = await readTrainingData(host, prepared.model, { ...alone, hooks });
  await finishLoading(host, { ...request, hooks }, alone, rows);
}

/** Reads the data, and trains on all hosts or on rank 0 alone. */
async function loadAndTrain(
  host: JobHost,
  request: JobRequest,
  { balancer, ...prepared }: PreparedJob & { readonly balancer?: Balancer },
): Promise<TrainDone> {
  const { job, resumed, world, model, from } = prepared;
  const hooks = filterHooks(world, request.hooks);
  const mark = host.arena.mark();
  const [firstHooks, laterHooks] = createReadHooks(hooks);
  const [training, profiles] = [{ job, model, world, host, hooks }, new Map<string, unknown>()];
  const read = (own: JobHooks) =>
    readUnlessAlone({ ...training, hooks: own, from, resumed, profiles });
  const isAlone = findSingleHostOption(host, prepared) !== undefined;
  const loaded = isAlone ? undefined : await (balancer?.load(firstHooks, read) ?? read(firstHooks));
  const { partitions, reloads } = loaded
    ? await choosePartitionCount(training, { loaded, resumed })
    : { partitions: 1, reloads: true };
  const partitioned = withPartitions(prepared, partitions);
  const trainOn = async (updated: PreparedJob, rows: TrainingData) => {
    profiles.clear();
    const training = await finishLoading(host, request, updated, rows);
    return runStages(balancer?.attach(training) ?? training, request);
  };
  if (loaded && !reloads) return trainOn(partitioned, loaded);
  const warn = (text: string) => hooks.onEvent({ kind: 'warning', text });
  for (const data of [loaded?.data, loaded?.test]) await removeSpill(data, warn);
  host.arena.release(mark);
  const reading = {
    job,
    from,
    profiles,
    hooks: loaded ? { ...hooks, onEvent: () => undefined } : laterHooks,
  };
  const readFor = (updated: PreparedJob) =>
    readTrainingData(host, model, { ...reading, world: updated.world });
  if (partitions !== 1) return trainOn(partitioned, await readFor(partitioned));
  const { runOnRankZero } = await import('../host/rank-zero.ts');
  const pooled = 'choose' in model && { pooled: world };
  const trainSingleHost = async () => {
    const alone = await switchToSingleHost(host, request, prepared);
    const rows = await readFor(alone);
    const count = countDataPartitions({ ...alone, options: job.options }, measureData(rows.data));
    return trainOn({ ...withPartitions(alone, count), ...pooled }, rows);
  };
  const help = pooled ? () => helpWithTrials(host, request, prepared) : undefined;
  return runOnRankZero(host, { world, hooks: request.hooks, help }, trainSingleHost);
}

async function chooseHostOptions(job: TrainJob, { makeHost, remote }: JobHooks) {
  const { threads, pushTimeoutMs } = job;
  // Fused multiply-add (FMA) rounds differently between machines, so bsp avoids it to give bit-identical results everywhere.
  // Small jobs avoid FMA, too: without threads their kernels lack it, and the bits must not depend on threads.
  const files = [...job.data, ...job.test].map((path) => toLocalPath(remote, path));
  const reproducible =
    job.consistency === 'bsp' || isInputSmall(files, computeInlineBytesLimit(job));
  const [recording, check] = [job.record !== undefined, job.check === true];
  const meters =
    !!job.profiled &&
    new (await import('#node-lazy/engine/supervisor/meters')).Meters(job.profiled === 'capturing');
  const { hostsHere } = job.cluster ?? {};
  const options = { threads, pushTimeoutMs, reproducible, recording, check, hostsHere };
  return { ...options, ...(meters && { meters }), makeHost };
}

/**
 * Trains on all hosts of `explicitWorld`, by default those that have joined. Each calls this with the same job, except for
 * `threads`. Rank 0 saves the model, and all hosts return its result.
 */
export async function trainJob(
  givenJob: TrainJob,
  givenHooks: JobHooks,
  explicitWorld?: World,
): Promise<TrainDone> {
  const exits = new ExitStack();
  let prepared: PreparedJob | undefined;
  try {
    const [job, hooks] = await openJobFiles(exits, givenJob, givenHooks);
    const startMs = performance.now();
    const folders: LoadRequest['folders'] = [];
    exits.defer(() => folders.forEach((folder) => folder.release()));
    const options = await chooseHostOptions(job, hooks);
    const host = await openHost(exits, options);
    const request = {
      job,
      hooks,
      explicitWorld,
      startMs,
      folders,
      kernels: chooseVariant(options),
    };
    prepared = await prepareJob(host, request);
    if (prepared.job.search !== undefined) return await searchAndTrain(host, request, prepared);
    const { model, world, from } = prepared;
    const { openBalancer } =
      world.size > 1 ? await import('#node-lazy/jobs/rebalance/balancer') : {};
    const balancer = await openBalancer?.({ job: prepared.job, model, world, host, from, hooks });
    if (balancer === undefined) return await loadAndTrain(host, request, prepared);
    return await balancer.repeat((moved, own) =>
      loadAndTrain(host, { ...request, hooks: own }, { ...withWorld(prepared!, moved), balancer }),
    );
  } catch (thrown) {
    throw exits.fail(explainInheritedOptions(thrown, prepared?.inherited));
  } finally {
    await exits.close();
  }
}
