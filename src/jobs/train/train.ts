// The train job: load → train → save, on the actors of one host.
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { limits } from '../../base/limits.ts';
import { isInputSmall } from '../../base/small-files.ts';
import type { World } from '../../base/world.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { toLocalPath } from '../../base/files/address.ts';
import type { ThresholdSpec } from '../../models/metrics/operating-point.ts';
import { chooseVariant } from '../../engine/memory/kernels.ts';
import { trainFinite } from '../../models/core/train/finite.ts';
import { hasReport } from '../../models/core/evaluate/evaluate.ts';
import type { Session, TrainedModel, TrainOutcome } from '../../models/core/model.ts';
import type { JobHost } from '../../engine/supervisor/host.ts';
import { withRemoteFiles } from '../read/job-files.ts';
import type { Checkpoint } from '../checkpoint/checkpoint.ts';
import { createSession, withHost } from '../host/job-host.ts';
import { withExcerpts, withRowReader } from '../read/input.ts';
import type { JobHooks, TrainDone, TrainJob } from '../job.ts';
import { countFreeBytes } from '../memory/budget.ts';
import { explainMemoryFailure } from '../memory/shortfall.ts';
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
import {
  createTrainingRequest,
  type LoadRequest,
  resolveThresholdSpec,
  withLoadedTraining,
} from '../prepare/load.ts';

/** Interval at which the event loop's lag is sampled. Each sample wakes the thread, and may push a worker aside. */
const lagTickMs = 25;

/** The number of passes done, and who stopped the training if it ended early. */
function describeEnd(outcome: TrainOutcome, host: JobHost, reported: number) {
  const by = host.endedBy;
  if (by === undefined) return { passes: outcome.passes };
  return { passes: Math.min(outcome.passes, reported || Infinity), stoppedEarly: by };
}

/** Opens the checkpoint, which saves the states of the job. @throws ERR_CONFIG */
async function maybeOpenCheckpoint(
  { job, resumed, allHooks, host: { arena } }: LoadedTraining,
  kernels: string,
): Promise<Checkpoint | undefined> {
  const { checkpoint } = job;
  if (checkpoint === undefined || resumed === undefined) return undefined;
  const { openCheckpoint } = await import('#node-lazy/jobs/checkpoint/checkpoint');
  const context = { kernels, hooks: allHooks, arena };
  return openCheckpoint({ ...job, checkpoint }, resumed, context);
}

/** Warns if the threshold for --cost was not tuned on held-out rows, as after an early end. */
function warnOfUntunedCosts(
  { warn }: Session,
  thresholdSpec: ThresholdSpec | undefined,
  { operatingPoint: point }: ReturnType<typeof createThresholdMetadata>,
): void {
  if (thresholdSpec?.costs === undefined || point === undefined) return;
  const reason = 'no held-out rows were used to tune --cost';
  const caveat = 'which is optimal if the probabilities are calibrated';
  warn(`${reason}: the threshold is ${point.threshold}, ${caveat}`);
}

/** The hooks for the fit. `getPasses` returns the last pass that was reported through them. */
function createFitHooks(
  loaded: LoadedTraining,
  checkpointer: Checkpoint['checkpointer'] | undefined,
) {
  let passes = 0;
  const hooks: JobHooks = {
    ...loaded.hooks,
    checkpointer: checkpointer ?? loaded.hooks.checkpointer,
    onEvent(event) {
      if (event.kind === 'progress') passes = event.values['pass'] ?? passes;
      loaded.hooks.onEvent(event);
    },
  };
  return { hooks, getPasses: () => passes };
}

function startStatusReports({ job, host, startMs, allHooks }: LoadedTraining) {
  const { watched = false } = job;
  const intervalMs = watched === 'listed' ? limits.aliveMs : limits.statusMs;
  return watched === false ? undefined : host.report?.(startMs, allHooks.onEvent, intervalMs);
}

/** Trains the model, and evaluates it on held-out rows. `requestedJob`: the job as the user gave it. */
async function fitAndEvaluate(
  loaded: LoadedTraining,
  requestedJob: TrainJob,
  checkpointer: Checkpoint['checkpointer'] | undefined,
) {
  const { job, allHooks, host, world, model, data, test, validation, from } = loaded;
  const { hooks, getPasses } = createFitHooks(loaded, checkpointer);
  const baseSession = {
    ...createSession(host, hooks, world),
    byWork: job.byWork,
    countFreeBytes: () => countFreeBytes(host, job),
  };
  const excerpting = withExcerpts(baseSession, { ...job, remote: hooks.remote }, data);
  const session = withRowReader(excerpting, { input: job.input, data });
  const saver = createModelSaver(job, { host, world }, allHooks);
  const request = createTrainingRequest({ job, world, model }, { data, test, validation, from });
  const trial = { model, request, heldBack: job.heldBack };
  const thresholdSpec = resolveThresholdSpec(job, data);
  const point = createThresholdMetadata(trial, thresholdSpec);
  /** Adds the metadata that is saved with the model. */
  const complete = (trained: TrainedModel): TrainedModel => {
    const { facts, ...named } = attachSchema(trained, data);
    return { ...named, facts: { ...facts, ...point } };
  };
  const arrived = (trained: TrainedModel) => saver.onTrained(complete(trained));
  allHooks.onCanEndEarly?.((by) => saver.endEarly(by));
  const endReport = startStatusReports(loaded);
  // The test file is scored afterwards, as `evaluate` does it.
  const isSkipped = model.skipsTest?.(data as Samples, job.options, world.size) === true;
  const evaluatesHere = !isSkipped && hasReport(model, job.options, data);
  const testData = evaluatesHere ? test : undefined;
  const leakedRows = await countTestOverlap(session, data, testData);
  const lag = monitorEventLoopDelay({ resolution: lagTickMs });
  lag.enable();
  const fitStartMs = performance.now();
  const fitSession = { ...session, arrived, runProgram: loaded.runProgram };
  const rawOutcome = await trainFinite(model.options, job.options, () =>
    model.train(fitSession, evaluatesHere ? { ...request, test: undefined } : request),
  )
    .catch(async (thrown: unknown) => {
      await endReport?.(false);
      throw thrown;
    })
    .finally(() => lag.disable());
  const trained = { ...rawOutcome, trained: complete(rawOutcome.trained) };
  await endReport?.(true);
  const trainedMs = performance.now();
  await arrived(trained.trained);
  const end = describeEnd(trained, host, getPasses());
  const evaluation = await evaluateTraining(session, trained, {
    ...trial,
    // After an early stop, the user should not have to wait for a held-out evaluation.
    heldBack: end.stoppedEarly === undefined ? job.heldBack : undefined,
    testData,
    leakedRows,
    // If the test files were chosen automatically, the result names them.
    ...(job.test.join() !== requestedJob.test.join() && { names: job.test }),
    thresholdSpec,
    trainingMs: trainedMs - fitStartMs,
  });
  const { operatingPoint = point.operatingPoint } = evaluation ?? {};
  if (operatingPoint === point.operatingPoint) warnOfUntunedCosts(session, thresholdSpec, point);
  const metrics = { ...trained.metrics, ...loaded.chosen?.metrics };
  const outcome = addHoldoutResults({ ...trained, metrics }, evaluation);
  const lagMs = Math.max(0, lag.percentile(99) / 1e6 - lagTickMs);
  return { session, saver, outcome, end, test: evaluation, trainedMs, lagMs } satisfies FitResult;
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
    job.profiled === true && new (await import('#node-lazy/engine/supervisor/meters')).Meters();
  const { hostsHere } = job.cluster ?? {};
  const options = { threads, pushTimeoutMs, reproducible, recording, check, hostsHere };
  const folders: LoadRequest['folders'] = [];
  const trainOn = async (loaded: LoadedTraining) => {
    const { host } = loaded;
    if (!loaded.isReloaded) host.takeIdleTime?.(); // Waits so far count as loading.
    const kernels = chooseVariant({ reproducible, check });
    const checkpoint = await maybeOpenCheckpoint(loaded, kernels);
    if (checkpoint !== undefined) {
      hooks.onCanCheckpoint?.(() => {
        checkpoint.announce();
        host.keepState?.();
      });
    }
    const fitResult = await fitAndEvaluate(loaded, job, checkpoint?.checkpointer).catch(
      async (thrown: unknown) => {
        if (loaded.isMoving?.()) await checkpoint?.suspend();
        // Advice on memory is based on all hosts of the job, even if rank 0 has trained alone.
        throw explainMemoryFailure(
          thrown,
          { ...loaded, world: explicitWorld ?? host.world },
          loaded.data,
        );
      },
    );
    await hooks.onTrained?.({ ...fitResult, data: loaded.data });
    return finishTraining(loaded, fitResult, checkpoint);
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
