// Jobs over files: the commands of the command line, as functions.
import { expandJobWildcards } from '../../../jobs/read/job-wildcards.ts';
import { hostname } from 'node:os';
import {
  formatEvent,
  type JobEvent,
  type JobHooks,
  type TrainDone,
  type TrainJob,
} from '../../../jobs/job.ts';
import type { Watcher } from '../../../jobs/launcher/watcher.ts';
import { guardJob, guardMonitoredJob } from '../../../jobs/guard/output-guard.ts';
import { jobOptions } from '../../../jobs/options/train-options.ts';
import { trainJob } from '../../../jobs/train/train.ts';
import { withSaveQueue } from '../../../base/files/save-queue.ts';
import { findPackageFiles } from '../../../base/package-files.ts';
import { configError, exitCodeOf, toFault } from '../../../base/errors.ts';
import { importsUserCode } from '../../../base/program-path.ts';
import { callOption, guardCallbacks } from '../hosts/callbacks.ts';
import { runOnSharedHost } from '../estimators/estimator.ts';
import { sharedHostPool } from '#node/apps/api/hosts/shared-hosts';
import { createLibraryWording } from '../options/option-names.ts';
import { warnIfUnconverged } from '../fitted/convergence-warning.ts';
import { createLibraryJob } from './train-job.ts';
import type { TrainCallOptions } from './train-options.ts';
import { emitWarning } from '../options/emit-warning.ts';
import { resolveTrainOptions } from './train-option-keys.ts';
import type { TrainResult } from '../results.ts';
import { readAbortOptions, addSignal, type AbortOptions } from '../options/abort-options.ts';
import { toPath } from '../options/paths.ts';
import { withExitStack, type ExitStack } from '../../../base/exit-stack.ts';
import { runCall, runMethod } from '../calls/life-cycle.ts';
import { measureFileBytes } from '../hosts/data-size.ts';
import { copyOptions } from '../options/resolve-options.ts';

type Run = { readonly job: TrainJob; readonly hooks: JobHooks };

/** `checkpoint` may be the directory itself. */
const wording = createLibraryWording(jobOptions.filter(({ name }) => name !== 'checkpoint'));

/** Warnings also reach callers that listen to no events. */
function forwardWarning(event: JobEvent): void {
  if (event.kind === 'warning') emitWarning(event.text, event.code);
}

/** Opens the log of a run, like `--log`. */
async function openLog(
  directory: string,
  { job, hooks }: Run,
  hosts: readonly { readonly rank: number; readonly host: string }[],
): Promise<Watcher> {
  const { openRunLog } = await import('../../../tools/dashboard/run-directory.ts');
  const { watchRun } = await import('../../../tools/dashboard/run-lines.ts');
  const runInfo = { job, hosts, startedAt: new Date().toISOString() };
  const warn = (text: string) => hooks.onEvent({ kind: 'warning', text });
  const log = await openRunLog({ directory, facts: runInfo, rank: 0, logs: 1, warn });
  return watchRun({ runInfo, listeners: [log], nowMs: () => performance.now() });
}

async function trainOnThreads(request: TrainCallOptions, { job, hooks }: Run): Promise<TrainDone> {
  // These options need threads of their own: the shared ones do not check, record or have another timeout.
  if (job.check === true || (request.record ?? request.pushTimeout) !== undefined) {
    await findPackageFiles();
    return trainJob(job, hooks);
  }
  const { threads, consistency } = job;
  const hostRequest = {
    threads,
    dataBytes: measureFileBytes(job.data),
    reproducible: consistency === 'bsp',
    isCustomProgram: importsUserCode(job),
  };
  return withExitStack(async (exits) => {
    const host = await sharedHostPool.take(exits, { ...hostRequest, job: 'fit' }, hooks.signal);
    return trainJob(job, { ...hooks, makeHost: () => host });
  });
}

async function trainHere(request: TrainCallOptions, run: Run): Promise<TrainDone> {
  if (request.minHosts !== undefined) throw configError('minHosts needs hosts', request.hosts);
  if (request.log === undefined) return trainOnThreads(request, run);
  const { job, hooks } = run;
  const watcher = await openLog(request.log, run, [{ rank: 0, host: hostname() }]);
  const onEvent: JobHooks['onEvent'] = (event) => {
    watcher.event(0, event);
    hooks.onEvent(event);
  };
  try {
    const watched = { job: { ...job, watched: true }, hooks: { ...hooks, onEvent } };
    const result = await trainOnThreads(request, watched);
    await watcher.end({ exitCode: 0, done: { command: 'train', result } });
    return result;
  } catch (thrown) {
    const fault = toFault(thrown);
    await watcher.end({ exitCode: exitCodeOf(fault.code), fault });
    throw thrown;
  }
}

async function launchTraining(request: TrainCallOptions, run: Run): Promise<TrainDone> {
  const { planLaunch, trainOnHosts } = await import('./train-hosts.ts');
  const plan = planLaunch(request);
  const hosts = plan.ranks.map(({ rank, host }) => ({ rank, host }));
  const watcher = request.log === undefined ? undefined : await openLog(request.log, run, hosts);
  const job = { ...run.job, ...(watcher && { watched: true }) };
  return trainOnHosts(request, { ...run, plan, job, watcher });
}

/**
 * Trains a model on files, like `perpetuum train`. It runs on threads of this process, without blocking its event loop,
 * or with `hosts` on several processes or machines.
 * @example const done = await train({ model: 'boosting', data: 'churn.csv', label: 'churned', out: 'model' });
 * @throws SystemError; match its `code`.
 */
export function train(options: TrainCallOptions): Promise<TrainResult> {
  return runCall(options, (captured) => {
    const request = resolveTrainOptions(captured);
    // `runCall` leaves data to its readers, but this is a list of paths.
    const data = Array.isArray(request.data) ? request.data.slice() : request.data;
    return trainFiles(copyOptions(request, { ...request, data }), options);
  });
}

/** `options`: the caller's own object, whose method `onEvent` may be. */
function trainFiles(request: TrainCallOptions, options: TrainCallOptions): Promise<TrainResult> {
  const callbacks = {
    onEvent:
      typeof request.onEvent === 'function' ? request.onEvent.bind(options) : request.onEvent,
  };
  const runTraining = async (exits: ExitStack, awaitTurn?: () => Promise<unknown>) => {
    const { signal, call } = guardCallbacks(exits, request.signal, wording);
    const onEvent = (event: JobEvent) => {
      call(() => forwardWarning(event));
      call(() => callOption(callbacks, 'onEvent', formatEvent(event, wording)));
    };
    const run = {
      job: await expandJobWildcards(await createLibraryJob(request)),
      hooks: { signal, onEvent },
    };
    await awaitTurn?.();
    await guardMonitoredJob(run.job, {
      inputs: [{ path: request.secret }],
      outputs: [{ option: 'log', path: request.log, folder: 'log' }],
    });
    const result = await (request.hosts === undefined ? trainHere : launchTraining)(request, run);
    if (result.stoppedEarly === undefined) warnIfUnconverged(request.model, result);
    return result;
  };
  const { out, signal } = request;
  return typeof out === 'string'
    ? withSaveQueue(out, { signal, isTraining: true }, (awaitTurn) =>
        withExitStack((exits) => runTraining(exits, awaitTurn)),
      )
    : withExitStack(runTraining);
}

/**
 * Converts a saved model to the format of another program, or a model of another program to a saved model, like
 * `perpetuum convert`.
 *
 *     await convert('boosted', 'boosted.json');     // for XGBoost
 *     await convert('lightgbm.txt', 'taken-over');  // for load('taken-over')
 *
 * @throws ERR_CONFIG, or ERR_DATA for a file that is not a supported model
 */
export function convert(
  from: string | URL,
  to: string | URL,
  options?: AbortOptions,
): Promise<void>;
export function convert(...args: [from: unknown, to: unknown, ...extra: unknown[]]): Promise<void> {
  return runMethod(args, (captured) => convertModel(...captured));
}

async function convertModel(from: unknown, to: unknown, ...extra: unknown[]): Promise<void> {
  const options = addSignal<AbortOptions & { threads: number }>(
    { threads: 1 },
    readAbortOptions('convert', extra).signal,
  );
  const rule = 'convert takes two paths or URLs';
  const job = { command: 'convert', from: toPath(from, rule), to: toPath(to, rule) } as const;
  await withSaveQueue(job.to, options, async (awaitTurn) => {
    await awaitTurn();
    await guardJob(job);
    const { convertJob } = await import('../../../jobs/apply/convert.ts');
    await runOnSharedHost('predict', options, ({ host, signal }) => {
      const hooks = { signal, onEvent: forwardWarning, makeHost: () => host };
      return convertJob(job, hooks, true);
    });
  });
}
