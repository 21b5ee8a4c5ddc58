// Training in memory: arrays in, arrays out. The supervisor runs in the caller's process, and never blocks it.
import { omitCells } from '../../../base/message.ts';
import { copyFloats } from '../../../base/lists.ts';
import { assert } from '../../../base/assert.ts';
import { cellCost, mapInSteps, type Steps } from '../../../base/steps.ts';
import { tableOptions } from '../../../jobs/options/input-options.ts';
import { checkOptions } from '../../../models/core/options/check-option.ts';
import {
  listDefaults,
  toModelOptions,
  type Metrics,
  type ModelOptions,
  type OptionSpec,
  type OptionTable,
} from '../../../models/core/options/options.ts';
import type { Predictions } from '../../../models/core/predict/predictions.ts';
import type { Session } from '../../../models/core/model.ts';
import type { Consistency } from '../../../engine/parameter-server/freshness.ts';
import { defaultThreads, limitThreadsByMemory } from '../../../base/threads.ts';
import { callOption, guardCallbacks } from '../hosts/callbacks.ts';
import { findThreadShare } from '../hosts/thread-budget.ts';
import { sharedHostPool } from '#node/apps/api/hosts/shared-hosts';
import { checkpointKeys, type CheckpointOptions } from '../options/checkpoint.ts';
import { formatForLibrary } from '../options/option-names.ts';
import type { TableOptions } from '../../../data/load/sample-options.ts';
import { emitWarning } from '../options/emit-warning.ts';
import { copyOptions, toOptionKeys, type OptionKeys } from '../options/resolve-options.ts';
import { withExitStack, type ExitStack } from '../../../base/exit-stack.ts';
import type { WarningHandler } from '../calls/warning-types.ts';
import { whenReady } from '../hosts/core-queue.ts';
import { estimateDataBytes } from '../hosts/data-size.ts';

/** The common part of all fitted and loaded models. */
type FittedModel = { readonly summary: object; save(directory: string): Promise<void> };

/** Options that all estimators share. */
export type CommonOptions = {
  /** Number of worker threads. Default: up to one per core. */
  readonly threads?: number;
  /** The same as `threads`. -1 is one per core. */
  readonly nJobs?: number | null;
  /** Random seed. Default: 1. */
  readonly randomState?: number;
  /** Maximum number of epochs or iterations. Default: depends on the model. */
  readonly maxIter?: number;
  /** The same as `maxIter`. */
  readonly epochs?: number;
  /** Convergence tolerance. Default: depends on the model, as does its meaning. */
  readonly tol?: number;
  /**
   * Consistency model of the parameter server. `'bsp'` gives bit-identical results on any machine. Synchronous models, such
   * as trees and k-means, ignore it. Default: `'essp'`.
   */
  readonly consistency?: Consistency;
  /** Staleness bound: how many clocks a worker's reads may lag behind. Synchronous models ignore it. Default: 1. */
  readonly staleness?: number;
  /** A fitted or loaded model of the same kind, from which training continues. Default: training starts from scratch. */
  readonly warmStart?: FittedModel | undefined;
  /** A fitted or loaded model of the same kind, whose task, column types and hyperparameters are used without any tuning. Default: none. */
  readonly settings?: FittedModel | undefined;
  /** A directory in which `fit` saves its state periodically. The same fit resumes from it after an interruption. Default: no checkpoints. */
  readonly checkpoint?: string | CheckpointOptions;
  /** Overrides the inferred column types, and selects the feature columns. Default: the types are inferred. */
  readonly table?: TableOptions;
  /** Memory limit in bytes for the data and the training on it. Rows that do not fit are read from disk. Default: 80% of the machine's. */
  readonly memory?: number;
  /**
   * Copies input arrays before a call returns, so that you can reuse them at once. With `false`, `fit` and the model's
   * methods save that memory, and the arrays must not change until the call has settled. Default: true.
   */
  readonly copy?: boolean;
  /** Accepted and ignored: nothing is printed. Use `onProgress` and `onMessage`. */
  readonly verbose?: boolean | number;
  /** Cancels every fit of this estimator, which then rejects with ERR_ABORTED. `fit` also takes a signal of its own. Default: none. */
  readonly signal?: AbortSignal | undefined;
  /** Gets the warnings of this estimator and its fits. `fit` also takes an `onWarning` of its own. Default: they are process warnings. */
  readonly onWarning?: WarningHandler | undefined;
  /** Called after each epoch or boosting round with its metrics, such as `{ iteration, objective }`. Models without either, such as naive Bayes and isolation forests, do not call it. */
  onProgress?(values: Metrics): void;
  /** Called with log messages, such as notes about the data. */
  onMessage?(text: string): void;
};

/** The same as `CommonOptions`. */
export type FitOptions = CommonOptions;

export const fitOptionKeys: OptionKeys<CommonOptions> & { readonly onWarning: 'function' } = {
  verbose: true,
  nJobs: true,
  epochs: true,
  threads: true,
  randomState: true,
  maxIter: true,
  tol: true,
  consistency: true,
  staleness: true,
  warmStart: true,
  settings: true,
  checkpoint: checkpointKeys,
  table: toOptionKeys(tableOptions) satisfies OptionKeys<TableOptions>,
  copy: 'boolean',
  memory: 'number',
  signal: true,
  onProgress: 'function',
  onMessage: 'function',
  onWarning: 'function',
};

/** The options of a fit that also apply to its model's predictions. */
export function predictionOptions({ threads, consistency, memory, copy }: FitOptions): FitOptions {
  return {
    ...(copy !== undefined && { copy }),
    ...(memory !== undefined && { memory }),
    ...(threads !== undefined && { threads }),
    ...(consistency !== undefined && { consistency }),
  };
}

/** By a session's `warn`, which its copies share. */
const warningsBySession = new WeakMap<Session['warn'], ReadonlySet<string>>();

/** The warnings of a job so far. Those of a training become notes of its summary. */
export const listWarnings = (session: Session): readonly string[] => [
  ...(warningsBySession.get(session.warn) ?? []),
];

type HostOptions = FitOptions & {
  readonly isCustomProgram?: boolean;
  readonly isInline?: boolean;
  readonly dataBytes?: number | undefined;
};

/** The options of a job on `data`, whose size decides whether it may overtake others. */
export const addDataSize = (options: HostOptions, data: unknown): HostOptions =>
  copyOptions(options, { ...options, dataBytes: estimateDataBytes(data) });

/** The threads of a job's host. @throws ERR_CONFIG for an invalid number */
export function countJobThreads({ isInline, threads, memory, signal }: HostOptions): number {
  const own = limitThreadsByMemory(threads ?? (isInline ? 1 : defaultThreads()), memory);
  return Math.min(own, findThreadShare(signal)?.threads ?? own);
}

/** Queues a job for the program's threads, and returns its session: no promise if the job starts at once. */
export function takeSession(
  exits: ExitStack,
  job: 'fit' | 'predict',
  options: HostOptions,
): Session | Promise<Session> {
  const { consistency, isCustomProgram = false, isInline = false } = options;
  const hostRequest = {
    job,
    threads: countJobThreads(options),
    dataBytes: options.dataBytes,
    share: findThreadShare(options.signal),
    reproducible: consistency === 'bsp',
    isCustomProgram,
    isInline,
  };
  const { signal, call } = guardCallbacks(exits, options.signal);
  const reportProgress = (values: Metrics) => call(() => callOption(options, 'onProgress', values));
  const warnings = new Set<string>();
  const warn: Session['warn'] = (text, code) => {
    warnings.add(formatForLibrary(omitCells(text)));
    if (code !== undefined || job === 'fit') call(() => emitWarning(text, code));
  };
  warningsBySession.set(warn, warnings);
  return whenReady(sharedHostPool.take(exits, hostRequest, signal), (host): Session => ({
    host,
    byWork: options.threads === undefined,
    isInline,
    world: host.world,
    signal,
    onProgress: (_, values) => reportProgress(values),
    onEvent: (event) => event.kind === 'progress' && reportProgress(event.values),
    warn,
    say: (text) => call(() => callOption(options, 'onMessage', formatForLibrary(text))),
  }));
}

export const runOnSharedHost = <T>(
  job: 'fit' | 'predict',
  options: HostOptions,
  body: (session: Session) => Promise<T>,
): Promise<T> => withExitStack(async (exits) => whenReady(takeSession(exits, job, options), body));

/** Options of a model: its defaults, overridden by the caller's. @throws ERR_CONFIG for an invalid value */
export function withDefaults(specs: readonly OptionSpec[], overrides: ModelOptions): ModelOptions {
  const unknown = Object.keys(overrides).filter((key) => !specs.some(({ name }) => name === key));
  assert(
    specs.length === 0 || unknown.length === 0,
    `the model has the options ${unknown.join(', ')}`,
  );
  checkOptions(specs, overrides);
  return { ...listDefaults(specs), ...overrides };
}

/** Names of the options that have a value. */
export const listGivenOptions = (options: ModelOptions): string[] =>
  Object.keys(options).filter((name) => options[name] !== undefined);

/** Selects a model's options from the options of a call, and adds its defaults. @throws ERR_CONFIG */
export function resolveModelOptions(
  { table, options }: { readonly table: OptionTable; readonly options: readonly OptionSpec[] },
  settings: object,
): ModelOptions {
  return withDefaults(options, toModelOptions(table, settings));
}

/** Predicted numbers, copied out of the host. */
export function copyNumbers(predictions: Predictions): number[] {
  assert(predictions.kind === 'numbers', 'the model predicts numbers');
  return copyFloats(predictions.values);
}

/** Copies the numbers of each row out of the host's memory. */
export function copyCodes(predictions: Predictions): Steps<Float32Array[]> {
  assert(predictions.kind === 'codes', 'the model turns rows into numbers');
  const [values, { columns }] = [predictions.values.slice() as Float32Array, predictions];
  return mapInSteps(values.length / columns, cellCost, (row) =>
    values.subarray(row * columns, (row + 1) * columns),
  );
}
