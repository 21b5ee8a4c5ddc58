// Jobs over files, in the caller's process: the commands of the command line, as functions.
import { hostname } from 'node:os';
import type { JobEvent, JobHooks, TrainDone, TrainJob } from '../../jobs/job.ts';
import { checkOptions } from '../../models/core/check-option.ts';
import { camelCase, type ModelOptions } from '../../models/core/options.ts';
import { runOptions } from '../../models/core/run-options.ts';
import { shouldStandardize } from '../../jobs/data-defaults.ts';
import { trainJob } from '../../jobs/train.ts';
import { limits } from '../../base/limits.ts';
import { findPackageFiles } from '../../base/package-files.ts';
import { configError, exitCodeOf, toFault } from '../../base/errors.ts';
import { isProgramPath } from '../../base/program-path.ts';
import { catalogue } from '../../models/catalogue.ts';
import { createPolicy, type Consistency } from '../../engine/parameter-server/freshness.ts';
import { defaultThreads } from '../../base/threads.ts';
import { withCallbacks } from './callbacks.ts';
import { listGivenOptions, runOnSharedHost, withDefaults } from './estimator.ts';
import { sharedHostPool } from './shared-hosts.ts';
import { toLibraryWording } from './option-names.ts';
import { warnAboutUnknownOptions } from './unknown-options.ts';

/** `everySeconds`: default 300. `fresh`: starts from scratch, even if the folder has a checkpoint. */
type CheckpointOptions = {
  readonly directory: string;
  readonly everySeconds?: number;
  readonly fresh?: boolean;
};

function parseCheckpointOptions({ checkpoint }: TrainFilesOptions): Pick<TrainJob, 'checkpoint'> {
  if (checkpoint === undefined) return {};
  const options = typeof checkpoint === 'string' ? { directory: checkpoint } : checkpoint;
  const { directory, everySeconds = 300, fresh = false } = options;
  if (everySeconds >= 0) return { checkpoint: { directory, everyMs: everySeconds * 1000, fresh } };
  throw configError('everySeconds must be a number >= 0', everySeconds);
}

export type TrainFilesOptions = {
  /** `mlr`, `mf`, or the path of a module that exports `program`. */
  readonly model: string;
  readonly data: string | readonly string[];
  readonly test?: string | readonly string[];
  /** For tables, the column to predict: its name, or its number from 0. The last one by default. */
  readonly label?: string | number;
  /** Directory to save the model in. */
  readonly out?: string;
  /** Directory for the model if it cannot be written to `out`. */
  readonly outElse?: string;
  /** Directory of a saved model from which training continues. */
  readonly warmStart?: string;
  /** Folder for checkpoints: after an interruption, the same call continues from there. */
  readonly checkpoint?: string | CheckpointOptions;
  readonly threads?: number;
  /** Memory limit for data and training, in bytes: rows that do not fit are read from disk. */
  readonly memory?: number;
  readonly consistency?: Consistency;
  readonly staleness?: number;
  readonly passes?: number;
  readonly tolerance?: number;
  readonly seed?: number;
  readonly audit?: boolean;
  /** New folder for a log of the run: `perpetuum view`, `diff` and `rerun` read it. */
  readonly log?: string;
  /** Ends the run if a kernel writes outside its own memory, and reports the location; slower. */
  readonly check?: boolean;
  /** The model's options, as `learningRate` or as `'learning-rate'`. */
  readonly options?: ModelOptions;
  readonly signal?: AbortSignal;
  onEvent?(event: JobEvent): void;
};

const toList = (paths: string | readonly string[] = []): readonly string[] =>
  typeof paths === 'string' ? [paths] : paths;

/** Converts the options of a request to their names on the command line. */
function normalizeOptions({ model: name, options = {} }: TrainFilesOptions) {
  const model = catalogue.find((candidate) => candidate.name === name);
  // Users' programs check their options themselves.
  if (model === undefined) return { specs: [], options };
  const specs = model.options;
  const named = Object.entries(options).map(([key, value]) => {
    const spec = specs.find(
      (candidate) => candidate.name === key || camelCase(candidate.name) === key,
    );
    return [spec?.name ?? key, value] as const;
  });
  const validNames = specs.flatMap((spec) => [camelCase(spec.name), spec.name]);
  warnAboutUnknownOptions(model.name, validNames, options);
  return { specs, options: Object.fromEntries(named) };
}

/** Converts messages of a job from names of the command line to names of the library. */
function translateEvent(event: JobEvent): JobEvent {
  const hasText = event.kind === 'warning' || event.kind === 'facts';
  return hasText ? { ...event, text: toLibraryWording(event.text) } : event;
}

/** Trains, and logs the run like `--log` if there is a folder for it. */
async function withLog(
  directory: string | undefined,
  { job, hooks }: { readonly job: TrainJob; readonly hooks: JobHooks },
  train: (job: TrainJob, hooks: JobHooks) => Promise<TrainDone>,
): Promise<TrainDone> {
  if (directory === undefined) return train(job, hooks);
  const { openRunLog } = await import('../../tools/dashboard/run-directory.ts');
  const { watchRun } = await import('../../tools/dashboard/run-lines.ts');
  const hosts = [{ rank: 0, host: hostname() }];
  const runInfo = { job, hosts, startedAt: new Date().toISOString() };
  const warn = (text: string) => hooks.onEvent({ kind: 'warning', text });
  const log = await openRunLog({ directory, facts: runInfo, rank: 0, logs: 1, warn });
  const watcher = watchRun({ runInfo, listeners: [log], nowMs: () => performance.now() });
  const onEvent: JobHooks['onEvent'] = (event) => {
    watcher.event(0, event);
    hooks.onEvent(event);
  };
  try {
    const result = await train({ ...job, watched: true }, { ...hooks, onEvent });
    await watcher.end({ exitCode: 0, done: { command: 'train', result } });
    return result;
  } catch (thrown) {
    const fault = toFault(thrown);
    await watcher.end({ exitCode: exitCodeOf(fault.code), fault });
    throw thrown;
  }
}

/**
 * Trains on files.
 *
 *     const options = { lambda: 1e-4 };
 *     const done = await train({ model: 'mlr', data: 'a9a.gz', out: 'model', options });
 *
 * Runs on threads of this process and does not block its event loop.
 * @throws SystemError; match its `code`.
 */
export async function train(request: TrainFilesOptions): Promise<TrainDone> {
  checkOptions(runOptions, request);
  const { specs, options } = normalizeOptions(request);
  const job: TrainJob = {
    command: 'train',
    model: request.model,
    data: toList(request.data),
    test: toList(request.test),
    out: request.out,
    threads: request.threads ?? defaultThreads(),
    byWork: request.threads === undefined,
    ...createPolicy(request.consistency, request.staleness),
    partitions: undefined,
    passes: request.passes,
    tolerance: request.tolerance,
    seed: request.seed ?? 1,
    audit: request.audit ?? false,
    pushTimeoutMs: limits.pushTimeoutMs,
    input: { label: `${request.label ?? 'last'}` },
    options: withDefaults(specs, options),
    ...(specs.length > 0 && { typed: listGivenOptions(options) }),
    ...(shouldStandardize({ options: specs }, options) && { alike: true }),
    ...(request.outElse !== undefined && { outElse: request.outElse }),
    ...(request.warmStart !== undefined && { warmStart: request.warmStart }),
    ...parseCheckpointOptions(request),
    ...(request.memory !== undefined && { memory: request.memory }),
  };
  const { threads } = job;
  const hostRequest = { job: 'fit' as const, threads, reproducible: job.consistency === 'bsp' };
  const isCustomProgram = isProgramPath(job.model);
  return withCallbacks(request.signal, (signal, call) => {
    const onEvent = (event: JobEvent) => call(() => request.onEvent?.(translateEvent(event)));
    return withLog(request.log, { job, hooks: { signal, onEvent } }, async (loggedJob, hooks) => {
      // `check` needs its own threads: the shared ones run kernels that are built without assertions.
      if (request.check === true) {
        await findPackageFiles();
        return trainJob({ ...loggedJob, check: true }, hooks);
      }
      return sharedHostPool.use({ ...hostRequest, isCustomProgram }, signal, (host) =>
        trainJob(loggedJob, { ...hooks, makeHost: () => host }),
      );
    });
  });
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
export async function convert(from: string, to: string): Promise<void> {
  const { convertJob } = await import('../../jobs/convert.ts');
  await runOnSharedHost('predict', { threads: 1 }, undefined, (host, { signal }) => {
    const hooks = { signal, onEvent: () => undefined, makeHost: () => host };
    return convertJob({ command: 'convert', from, to }, hooks);
  });
}
