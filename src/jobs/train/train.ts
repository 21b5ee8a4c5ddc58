// The train job, on the actors of one host: ../prepare reads the files and resolves their settings, and fit.ts runs the stages that follow.
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { limits } from '../../base/limits.ts';
import { isInputSmall } from '../../base/small-files.ts';
import type { World } from '../../base/world.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { toLocalPath } from '../../base/files/address.ts';
import { msg } from '../../base/message.ts';
import type { ThresholdSpec } from '../../models/metrics/operating-point.ts';
import { chooseVariant } from '../../engine/memory/kernels.ts';
import { hasReport } from '../../models/core/evaluate/evaluate.ts';
import type { Session, TrainedModel, TrainOutcome } from '../../models/core/model.ts';
import type { JobHost } from '../../engine/supervisor/host.ts';
import { withRemoteFiles } from '../read/job-files.ts';
import type { Checkpoint } from '../checkpoint/checkpoint.ts';
import { createSession, withHost } from '../host/job-host.ts';
import { withExcerpts, withRowReader } from '../read/input.ts';
import type { JobHooks, TrainDone, TrainJob } from '../job.ts';
import { countFreeBytes } from '../memory/budget.ts';
import { fit } from './fit.ts';
import { attachSchema } from '../../models/core/save/attach-schema.ts';
import { createModelSaver, addHoldoutResults } from '../save/model-saver.ts';
import { computeInlineBytesLimit } from '../host/small.ts';
import { withSpillCleanup } from '../read/spill.ts';
import { finishTraining, type FitResult, type LoadedTraining } from '../save/train-result.ts';
import {
  countTestOverlap,
  evaluateTraining,
  createThresholdMetadata,
} from '../evaluate/holdout-evaluation.ts';
import { createTrainingRequest } from '../prepare/resolve-context.ts';
import {
  type LoadRequest,
  openTrainingCheckpoint,
  resolveThresholdSpec,
  withLoadedTraining,
} from '../prepare/load.ts';
import { readIteration } from '../../engine/program/progress.ts';

/** Interval at which the event loop's lag is sampled. Each sample wakes the thread, and may push a worker aside. */
const lagTickMs = 25;

/** The number of passes done, and who stopped the training if it ended early. */
function describeEnd(outcome: TrainOutcome, host: JobHost, reported: number) {
  const by = host.endedBy;
  if (by === undefined) return { nIter: outcome.nIter };
  return { nIter: Math.min(outcome.nIter, reported || Infinity), stoppedEarly: by };
}

/** Opens the checkpoint, which saves the states of the job. @throws ERR_CONFIG */
async function maybeOpenCheckpoint(
  loaded: LoadedTraining,
  kernels: string,
): Promise<Checkpoint | undefined> {
  const { job, resumed, allHooks: hooks, host } = loaded;
  const opened =
    loaded.checkpoint ?? (await openTrainingCheckpoint(job, resumed, { kernels, hooks, host }));
  if (opened === undefined) return undefined;
  hooks.onCanCheckpoint?.(() => {
    opened.announce();
    host.keepState?.();
  });
  hooks.onCanPause?.(() => {
    host.holdAtState?.();
    host.keepState?.();
  });
  return opened;
}

/** Warns if the threshold for --cost was not tuned on held-out rows, as after an early end. */
function warnOfUntunedCosts(
  { warn }: Session,
  thresholdSpec: ThresholdSpec | undefined,
  { operatingPoint: point }: ReturnType<typeof createThresholdMetadata>,
): void {
  if (thresholdSpec?.costs === undefined || point === undefined) return;
  const reason = msg`no held-out rows were used to tune --cost`;
  const caveat = 'which is optimal if the probabilities are calibrated';
  warn(msg`${reason}: the threshold is ${point.threshold}, ${caveat}`);
}

/** The session of the training. `getPasses` returns the last pass that was reported through it. */
function createFitSession({ job, hooks, host, world, data }: LoadedTraining) {
  let passes = 0;
  const onEvent: JobHooks['onEvent'] = (event) => {
    if (event.kind === 'progress') passes = readIteration(event.values) ?? passes;
    hooks.onEvent(event);
  };
  const baseSession = {
    ...createSession(host, { ...hooks, onEvent }, world),
    byWork: job.byWork,
    countFreeBytes: () => countFreeBytes(host, job),
  };
  const excerpting = withExcerpts(baseSession, { ...job, remote: hooks.remote }, data);
  return {
    session: withRowReader(excerpting, { input: job.input, data }),
    getPasses: () => passes,
  };
}

/** Reports the status of the host while `train` runs, and measures that time and the event loop's lag. */
async function watchTraining(
  { job, host, startMs, allHooks }: LoadedTraining,
  train: () => Promise<TrainOutcome>,
) {
  const { watched = false } = job;
  const intervalMs = watched === 'listed' ? limits.aliveMs : limits.statusMs;
  const endReport =
    watched === false ? undefined : host.report?.(startMs, allHooks.onEvent, intervalMs);
  const lag = monitorEventLoopDelay({ resolution: lagTickMs });
  lag.enable();
  const fitStartMs = performance.now();
  const outcome = await train()
    .catch(async (thrown: unknown) => {
      await endReport?.(false);
      throw thrown;
    })
    .finally(() => lag.disable());
  await endReport?.(true);
  const trainedMs = performance.now();
  const lagMs = Math.max(0, lag.percentile(99) / 1e6 - lagTickMs);
  return { outcome, trainedMs, trainingMs: trainedMs - fitStartMs, lagMs };
}

type Watched = Awaited<ReturnType<typeof watchTraining>> & {
  readonly leakedRows: Awaited<ReturnType<typeof countTestOverlap>>;
};

/** The stages of a training on files. `requestedJob`: the job as the user gave it. */
function describeFit(loaded: LoadedTraining, requestedJob: TrainJob) {
  const { job, allHooks, host, world, model, data, test, validation, from } = loaded;
  const { session, getPasses } = createFitSession(loaded);
  // The last training of a search has no checkpoint of its own.
  const { checkpoint } = requestedJob;
  const saving = { ...job, ...(checkpoint && { checkpoint }) };
  const saver = createModelSaver(saving, { host, world }, allHooks);
  const request = createTrainingRequest({ job, world, model }, { data, test, validation, from });
  const trial = { model, request, heldBack: job.heldBack };
  const thresholdSpec = resolveThresholdSpec(job, data);
  const point = createThresholdMetadata(trial, thresholdSpec);
  const addThreshold = (trained: TrainedModel) => ({
    ...trained,
    facts: { ...trained.facts, ...point },
  });
  const arrived = (trained: TrainedModel) =>
    saver.onTrained(addThreshold(attachSchema(trained, data)));
  // The test file is scored afterwards, as `evaluate` does it.
  const isSkipped = model.skipsTest?.(data as Samples, job.options, world.size) === true;
  const evaluatesHere = !isSkipped && hasReport(model, job.options, data);
  const testData = evaluatesHere ? test : undefined;
  let watched: Watched;
  return {
    job,
    model,
    sources: loaded.sources,
    trials: loaded.trials,
    session: { ...session, arrived, runProgram: loaded.runProgram },
    request: evaluatesHere ? { ...request, test: undefined } : request,
    async watch(train: () => Promise<TrainOutcome>) {
      allHooks.onCanEndEarly?.((by) => saver.endEarly(by));
      const leakedRows = await countTestOverlap(session, data, testData);
      watched = { ...(await watchTraining(loaded, train)), leakedRows };
      return watched.outcome;
    },
    async evaluate(raw: TrainOutcome, checkpointer: Session['checkpointer']): Promise<FitResult> {
      const { trainedMs, trainingMs, lagMs, leakedRows } = watched;
      const trained = { ...raw, trained: addThreshold(raw.trained) };
      await saver.onTrained(trained.trained);
      const end = describeEnd(trained, host, getPasses());
      const evaluation = await evaluateTraining(session, trained, {
        ...trial,
        wasStopped: end.stoppedEarly !== undefined,
        isSplitByColumn: job.apart !== undefined,
        testData,
        leakedRows,
        // If the test files were chosen automatically, the result names them.
        ...(job.test.join() !== requestedJob.test.join() && { names: job.test }),
        thresholdSpec,
        trainingMs,
        checkpointer,
        // With a test file, held-out rows only tune the threshold.
        chosenFolds: job.test.length > 0 ? undefined : loaded.chosenFolds,
      });
      const { operatingPoint = point.operatingPoint } = evaluation ?? {};
      if (operatingPoint === point.operatingPoint)
        warnOfUntunedCosts(session, thresholdSpec, point);
      const metrics = { ...trained.metrics, ...loaded.chosen?.metrics };
      const outcome = addHoldoutResults({ ...trained, metrics }, evaluation);
      return { session, saver, outcome, end, test: evaluation, trainedMs, lagMs };
    },
    async save(result: FitResult) {
      await allHooks.onTrained?.({ ...result, data });
      return finishTraining(loaded, result);
    },
  };
}

async function trainOnHost(
  job: TrainJob,
  hooks: JobHooks,
  explicitWorld?: World,
): Promise<TrainDone> {
  const startMs = performance.now();
  const { threads, pushTimeoutMs } = job;
  const { makeHost } = hooks;
  // Fused multiply-add (FMA) rounds differently between machines, so bsp avoids it to give bit-identical results everywhere.
  // Small jobs avoid FMA, too: without threads their kernels lack it, and the bits must not depend on threads.
  const files = [...job.data, ...job.test].map((path) => toLocalPath(hooks.remote, path));
  const reproducible =
    job.consistency === 'bsp' || isInputSmall(files, computeInlineBytesLimit(job));
  const [recording, check] = [job.record !== undefined, job.check === true];
  const meters =
    !!job.profiled &&
    new (await import('#node-lazy/engine/supervisor/meters')).Meters(job.profiled === 'capturing');
  const { hostsHere } = job.cluster ?? {};
  const options = { threads, pushTimeoutMs, reproducible, recording, check, hostsHere };
  const folders: LoadRequest['folders'] = [];
  const trainOn = (loaded: LoadedTraining) => {
    const { host } = loaded;
    if (!loaded.isReloaded) host.takeIdleTime?.(); // Waits so far count as loading.
    return fit({
      ...describeFit(loaded, job),
      // Advice on memory is based on all hosts of the job, even if rank 0 has trained alone.
      world: explicitWorld ?? host.world,
      openCheckpoint: () => maybeOpenCheckpoint(loaded, chooseVariant({ reproducible, check })),
    });
  };
  const train = (host: JobHost) =>
    withLoadedTraining(host, { job, hooks, explicitWorld, startMs, folders }, (loaded) => {
      const warn = (text: string) => loaded.hooks.onEvent({ kind: 'warning', text });
      const { data, test } = loaded;
      return withSpillCleanup(data, warn, () =>
        withSpillCleanup(test, warn, () => trainOn(loaded)),
      );
    });
  try {
    return await withHost({ ...options, ...(meters && { meters }), makeHost }, train);
  } finally {
    folders.forEach((folder) => folder.release());
  }
}

/**
 * Trains on all hosts of `world`, by default those that have joined. Each calls this with the same job, except for
 * `threads`. Rank 0 saves the model, and all hosts return its result.
 */
export const trainJob = (job: TrainJob, hooks: JobHooks, world?: World): Promise<TrainDone> =>
  withRemoteFiles(job, hooks, (localJob, localHooks) => trainOnHost(localJob, localHooks, world));
