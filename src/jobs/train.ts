// The train job: load → train → save, on the actors of one host.
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { areSmall } from '../base/small-files.ts';
import type { World } from '../base/world.ts';
import type { Samples } from '../engine/dataset/dataset.ts';
import { placeAt } from '../base/files/address.ts';
import type { Wish } from '../models/metrics/operating-point.ts';
import { chooseVariant } from '../engine/memory/kernels.ts';
import { trainFinite } from '../models/core/finite.ts';
import { hasReport } from '../models/core/evaluate.ts';
import type { Session, TrainedModel, TrainOutcome } from '../models/core/model.ts';
import type { JobHost } from '../engine/supervisor/host.ts';
import { withAddresses } from './job-files.ts';
import type { Checkpoint } from './checkpoint/checkpoint.ts';
import { openSession, withHost } from './housing.ts';
import { withExcerpts, withRows } from './input.ts';
import type { JobHooks, TrainDone, TrainJob } from './job.ts';
import { failureOf } from './memory/lack.ts';
import { openSaving, withColumns, withUnseen } from './saving.ts';
import { threadlessBytes } from './small.ts';
import { lastUse } from './spill.ts';
import { conclude, type Learnt, type Loaded } from './train-result.ts';
import { countLearnt, judgeUnseen, thresholdFacts } from './unseen.ts';
import { requestOf, type Asked, wishFor, withLoaded } from './load.ts';

/** Interval at which the event loop's lag is sampled. Each sample wakes the thread, and may push a worker aside. */
const lagTickMs = 25;

/** The number of passes done, and who stopped the training if it ended early. */
function endOf(outcome: TrainOutcome, host: JobHost, reported: number) {
  const by = host.endedBy;
  if (by === undefined) return { passes: outcome.passes };
  return { passes: Math.min(outcome.passes, reported || Infinity), stoppedEarly: by };
}

/** Opens the checkpoint, which saves the states of the job. @throws ERR_CONFIG */
async function checkpointOf(
  { job, begun, allHooks, model, host: { arena } }: Loaded,
  kernels: string,
): Promise<Checkpoint | undefined> {
  const { checkpoint } = job;
  if (checkpoint === undefined || begun === undefined) return undefined;
  const { openCheckpoint } = await import('./checkpoint/checkpoint.ts');
  const { partitions } = model;
  const means = { kernels, hooks: allHooks, partitions, arena };
  return openCheckpoint({ ...job, checkpoint }, begun, means);
}

/** Warns if the threshold for --cost was not tuned on held-out rows, as after an early end. */
function tellOfCosts(
  { warn }: Session,
  wish: Wish | undefined,
  { operatingPoint: point }: ReturnType<typeof thresholdFacts>,
): void {
  if (wish?.costs === undefined || point === undefined) return;
  const why = 'no held-back rows were used to tune --cost';
  const holds = 'which is best if the probabilities are calibrated';
  warn(`${why}: the threshold is ${point.threshold}, ${holds}`);
}

/** Trains the model, and evaluates it on unseen rows. `asked`: the job as the user gave it. */
async function learn(loaded: Loaded, asked: TrainJob, keeping: Checkpoint['keeping'] | undefined) {
  const { job, allHooks, host, world, model, data, test, validation, from } = loaded;
  let passes = 0;
  const hooks: JobHooks = {
    ...loaded.hooks,
    keeping: keeping ?? loaded.hooks.keeping,
    onEvent(event) {
      if (event.kind === 'progress') passes = event.values['pass'] ?? passes;
      loaded.hooks.onEvent(event);
    },
  };
  const own = { ...openSession(host, hooks, world), byWork: job.byWork };
  const session = withRows(withExcerpts(own, { ...job, remote: hooks.remote }), {
    input: job.input,
    data,
  });
  const saving = openSaving(job, { host, world }, allHooks);
  const request = requestOf({ job, world }, { data, test, validation, from });
  const trial = { model, request, heldBack: job.heldBack };
  const wish = wishFor(job, data);
  const point = thresholdFacts(trial, wish);
  /** Adds the facts that are saved with the model. */
  const complete = (trained: TrainedModel): TrainedModel => {
    const { facts, ...named } = withColumns(trained, data);
    return { ...named, facts: { ...facts, ...point } };
  };
  const arrived = (trained: TrainedModel) => saving.arrived(complete(trained));
  allHooks.onEndable?.((by) => saving.endEarly(by));
  const endReport =
    job.watched === true ? host.report?.(loaded.startMs, allHooks.onEvent) : undefined;
  // The test file is scored afterwards, as `evaluate` does it.
  const isSkipped = model.skipsTest?.(data as Samples, job.options, world.size) === true;
  const judgedHere = !isSkipped && hasReport(model, job.options, data);
  const files = judgedHere ? test : undefined;
  const learntFrom = await countLearnt(session, data, files);
  const lag = monitorEventLoopDelay({ resolution: lagTickMs });
  lag.enable();
  const beganMs = performance.now();
  const learnt = await trainFinite(model.options, job.options, () =>
    model.train({ ...session, arrived }, judgedHere ? { ...request, test: undefined } : request),
  )
    .catch(async (thrown: unknown) => {
      await endReport?.(false);
      throw thrown;
    })
    .finally(() => lag.disable());
  const trained = { ...learnt, trained: complete(learnt.trained) };
  await endReport?.(true);
  const trainedMs = performance.now();
  await arrived(trained.trained);
  const end = endOf(trained, host, passes);
  const unseen = await judgeUnseen(session, trained, {
    ...trial,
    // After an early stop, the user should not have to wait for a held-out evaluation.
    heldBack: end.stoppedEarly === undefined ? job.heldBack : undefined,
    files,
    learntFrom,
    // If the test files were chosen automatically, the result names them.
    ...(job.test.join() !== asked.test.join() && { names: job.test }),
    wish,
    ms: trainedMs - beganMs,
  });
  const { operatingPoint = point.operatingPoint } = unseen ?? {};
  if (operatingPoint === point.operatingPoint) tellOfCosts(session, wish, point);
  const metrics = { ...trained.metrics, ...loaded.chosen?.metrics };
  const outcome = withUnseen({ ...trained, metrics }, unseen);
  const lagMs = Math.max(0, lag.percentile(99) / 1e6 - lagTickMs);
  return { session, saving, outcome, end, unseen, trainedMs, lagMs } satisfies Learnt;
}

async function trainHere(job: TrainJob, hooks: JobHooks, given?: World): Promise<TrainDone> {
  const startMs = performance.now();
  const { threads, pushTimeoutMs } = job;
  const { makeHost } = hooks;
  // Fused multiply-add (FMA) rounds differently between machines, so bsp avoids it to give the same bits everywhere.
  // Small jobs avoid FMA, too: without threads their kernels lack it, and the bits must not depend on threads.
  const files = [...job.data, ...job.test].map((path) => placeAt(hooks.remote, path));
  const reproducible = job.consistency === 'bsp' || areSmall(files, threadlessBytes(job));
  const [recording, check] = [job.record !== undefined, job.check === true];
  const meters =
    job.profiled === true && new (await import('../engine/supervisor/meters.ts')).Meters();
  const { hostsHere } = job.cluster ?? {};
  const options = { threads, pushTimeoutMs, reproducible, recording, check, hostsHere };
  const folders: Asked['folders'] = [];
  const trainOn = async (loaded: Loaded) => {
    const { host } = loaded;
    const kernels = chooseVariant({ reproducible, check });
    const checkpoint = await checkpointOf(loaded, kernels);
    if (checkpoint !== undefined) {
      hooks.onKeepable?.(() => {
        checkpoint.announce();
        host.keepState?.();
      });
    }
    const learnt = await learn(loaded, job, checkpoint?.keeping).catch((thrown: unknown) => {
      // Advice on memory is based on all hosts of the job, even if rank 0 has trained alone.
      throw failureOf(thrown, { ...loaded, world: given ?? host.world }, loaded.data);
    });
    await hooks.onTrained?.({ ...learnt, data: loaded.data });
    return conclude(loaded, learnt, checkpoint);
  };
  const train = (host: JobHost) =>
    withLoaded(host, { job, hooks, given, startMs, folders }, (loaded) => {
      const warn = (text: string) => loaded.hooks.onEvent({ kind: 'warning', text });
      const { data, test } = loaded;
      return lastUse(data, warn, () => lastUse(test, warn, () => trainOn(loaded)));
    });
  try {
    return await withHost({ ...options, ...(meters && { meters }), makeHost }, train);
  } finally {
    folders.forEach((folder) => folder.leave());
  }
}

/**
 * Trains on all hosts of `world`, by default those that have joined. Each calls this with the same job, except for
 * `threads`. Rank 0 saves the model, and all hosts return its result.
 */
export const trainJob = (job: TrainJob, hooks: JobHooks, world?: World): Promise<TrainDone> =>
  withAddresses(job, hooks, (own, ownHooks) => trainHere(own, ownHooks, world));
