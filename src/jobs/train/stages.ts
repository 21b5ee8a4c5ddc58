// The stages of a training on files, once its rows are loaded:
//
//     open the checkpoint ──▶ train ──▶ evaluate ──▶ save ──▶ remove the checkpoint
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { limits } from '../../base/limits.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { msg } from '../../base/message.ts';
import type { ThresholdSpec } from '../../models/metrics/operating-point.ts';
import { hasReport } from '../../models/core/evaluate/evaluate.ts';
import type { Session, TrainedModel, TrainOutcome } from '../../models/core/model.ts';
import type { JobHost } from '../../engine/supervisor/host.ts';
import type { Checkpoint } from '../checkpoint/checkpoint.ts';
import { createSession } from '../host/job-host.ts';
import { withExcerpts, withRowReader } from '../read/input.ts';
import type { JobHooks, TrainDone } from '../job.ts';
import { countFreeBytes } from '../memory/budget.ts';
import { abandonFit, trainModel, type Fit } from './fit.ts';
import { attachSchema } from '../../models/core/save/attach-schema.ts';
import { createModelSaver, addHoldoutResults } from '../save/model-saver.ts';
import { removeSpill } from '../read/spill.ts';
import { finishTraining, type LoadedTraining } from '../save/train-result.ts';
import {
  countTestOverlap,
  evaluateTraining,
  createThresholdMetadata,
} from '../evaluate/holdout-evaluation.ts';
import { createTrainingRequest } from '../prepare/resolve-context.ts';
import { type LoadRequest, openTrainingCheckpoint, resolveThresholdSpec } from '../prepare/load.ts';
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

/** Trains, and reports the status of the host meanwhile. Measures that time and the event loop's lag. */
async function watchTraining({ job, host, startMs, allHooks }: LoadedTraining, fit: Fit) {
  const { watched = false } = job;
  const intervalMs = watched === 'listed' ? limits.aliveMs : limits.statusMs;
  const endReport =
    watched === false ? undefined : host.report?.(startMs, allHooks.onEvent, intervalMs);
  const lag = monitorEventLoopDelay({ resolution: lagTickMs });
  lag.enable();
  const fitStartMs = performance.now();
  const outcome = await trainModel(fit)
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

export type JobRequest = LoadRequest & {
  /** The variant of the kernels, which a checkpoint records. */
  readonly kernels: string;
};

/** The training of the loaded rows, and what its evaluation and saving need. */
async function prepareFit(
  loaded: LoadedTraining,
  { job: requested, explicitWorld, kernels }: JobRequest,
) {
  const { job, allHooks, host, world, model, data, test, validation, from } = loaded;
  const { session, getPasses } = createFitSession(loaded);
  // The last training of a search has no checkpoint of its own.
  const saving = { ...job, ...(requested.checkpoint && { checkpoint: requested.checkpoint }) };
  const saver = createModelSaver(saving, { host, world }, allHooks);
  const request = createTrainingRequest({ job, world, model }, { data, test, validation, from });
  const trial = { model, request, holdout: job.holdout };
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
  const fit: Fit = {
    job,
    // Advice on memory is based on all hosts of the job, even if rank 0 has trained alone.
    world: explicitWorld ?? host.world,
    model,
    sources: loaded.sources,
    trials: loaded.trials,
    session: { ...session, arrived, runProgram: loaded.runProgram },
    request: evaluatesHere ? { ...request, test: undefined } : request,
    checkpoint: await maybeOpenCheckpoint(loaded, kernels),
  };
  const evaluation = {
    ...trial,
    isSplitByColumn: job.apart !== undefined,
    testData: evaluatesHere ? test : undefined,
    // If the test files were chosen automatically, the result names them.
    ...(job.test.join() !== requested.test.join() && { names: job.test }),
    thresholdSpec,
    checkpointer: fit.checkpoint?.checkpointer,
    chosenFolds: job.test.length > 0 ? undefined : loaded.chosenFolds,
  };
  return { fit, evaluation, session, saver, point, addThreshold, getPasses };
}

/** Removes the spill files of the rows, however it ends. */
export async function runStages(loaded: LoadedTraining, request: JobRequest): Promise<TrainDone> {
  const { allHooks, host, data, test } = loaded;
  if (!loaded.isReloaded) host.takeIdleTime?.(); // Waits so far count as loading.
  let prepared;
  try {
    prepared = await prepareFit(loaded, request);
    const { fit, evaluation, session, saver, point, addThreshold, getPasses } = prepared;
    allHooks.onCanEndEarly?.((by) => saver.endEarly(by));
    const leakedRows = await countTestOverlap(session, data, evaluation.testData);
    const { outcome: raw, trainedMs, trainingMs, lagMs } = await watchTraining(loaded, fit);
    const isComplete = host.endedBy === undefined;
    const trained = { ...raw, trained: addThreshold(raw.trained) };
    await saver.onTrained(trained.trained);
    const end = describeEnd(trained, host, getPasses());
    const wasStopped = end.stoppedEarly !== undefined;
    const report = await evaluateTraining(session, trained, {
      ...evaluation,
      wasStopped,
      leakedRows,
      trainingMs,
    });
    const { operatingPoint = point.operatingPoint } = report ?? {};
    if (operatingPoint === point.operatingPoint)
      warnOfUntunedCosts(session, evaluation.thresholdSpec, point);
    const metrics = { ...trained.metrics, ...loaded.chosen?.metrics };
    const outcome = addHoldoutResults({ ...trained, metrics }, report);
    const result = { session, saver, outcome, end, test: report, trainedMs, lagMs };
    await allHooks.onTrained?.({ ...result, data });
    const done = await finishTraining(loaded, result);
    // Only now does every reachable host know that the model is finished. A run that loses a host earlier restarts from
    // the checkpoint.
    await fit.checkpoint?.end(isComplete);
    return done;
  } catch (thrown) {
    throw prepared ? await abandonFit(prepared.fit, thrown) : thrown;
  } finally {
    const warn = (text: string) => loaded.hooks.onEvent({ kind: 'warning', text });
    for (const rows of [test, data]) await removeSpill(rows, warn);
  }
}
