// What a model's training is given, and what it returns.
import type { Range } from '../../../base/ranges.ts';
import type { World } from '../../../base/world.ts';
import { msg, type Message } from '../../../base/message.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Event, JobHost, Policy, RunResult } from '../../../engine/supervisor/host.ts';
import type { OpenFile } from '../../store/safetensors.ts';
import type { TensorType } from '../../store/tensors.ts';
import type { Metrics, ModelOptions, OptionSearch, Path, StallReason } from '../options/options.ts';
import type { TopicsSummary } from '../predict/listings.ts';
import type { Settings } from '../settings/settings.ts';
import type { Checkpointer } from './checkpointer.ts';
import type { SharedFacts, AnyFacts } from './facts.ts';
import type { SavedOptions } from '../warm-start/saved-options.ts';

/** Rows that a host has gathered at `at`. `list`: the row numbers, if the host has only some of the requested rows. */
export type GatheredRows = { readonly at: number; readonly list?: Int32Array };

/** Rows of a tensor in an open file. */
export type OnDiskRows = Range & {
  readonly file: OpenFile;
  /** Byte offset of the first row in the file. */
  readonly at: number;
  /** The concatenated SHA-256 hashes of the blocks; absent if one hash covers the whole file. */
  readonly hashes?: Uint8Array;
  /** That hash, in hex. */
  readonly fileHash?: string;
};

/** An array of the model: its shape, and the address of its values in the host's memory. */
export type Tensor = {
  readonly name: string;
  readonly shape: readonly number[];
  /** Address of the values. If `own` is set, only those rows are stored there. */
  readonly at: number;
  /** Type of the values; F32 when absent. */
  readonly type?: TensorType;
  /** The rows on this host, if the tensor is distributed over the hosts. */
  readonly own?: Range;
  /**
   * Set if the rows are not stored in order. Gathers this host's rows in [first, last). Saving calls it for one range
   * at a time, so it may reuse one buffer.
   */
  readonly lay?: (rows: Range) => GatheredRows;
  /** With `lay`: true if the rows are scattered over the hosts. Otherwise every host has them all. */
  readonly isScattered?: boolean;
  /** With `lay`, for predictions that need few rows: writes the `count` rows that the i32 at `list` name to `out`. */
  readonly pick?: (list: number, count: number, out: number) => void;
  /** Set if the rows stay in the saved model's files instead of being loaded. `at` is then unused. */
  readonly files?: readonly OnDiskRows[];
};

/** A trained model: plain metadata (`facts`) for model.json, and tensors for weights.safetensors. */
export type TrainedModel<Facts extends AnyFacts = AnyFacts> = {
  readonly model: string;
  /** Metadata that predictions need besides the tensors: classes, scale, mean, … */
  readonly facts: SharedFacts & Facts;
  readonly tensors: readonly Tensor[];
};

/** A trial that has run: its name, and what it cost. */
export type TrialReport = {
  readonly name: string;
  readonly candidates: number;
  readonly seconds: number;
};

export type Session = {
  readonly host: JobHost;
  /**
   * How a run chooses its number of workers.
   * True if the user gave no thread count: the cost of a step decides.
   * False if the user gave a count: threads stay idle only if they would slow the run down.
   * Absent: all threads work.
   */
  readonly byWork?: boolean | undefined;
  /** Set for a prediction that is short enough to block the caller's thread. */
  readonly isInline?: boolean;
  /** This host trains by itself, with a `world` of its own, while the job's other hosts wait. */
  readonly isLocal?: boolean;
  /** Present if the job's state is saved during the training. */
  readonly checkpointer?: Checkpointer | undefined;
  /** Replaces `host.run` in a training whose partitions may change hosts. */
  readonly runProgram?: JobHost['run'] | undefined;
  /**
   * Called after training and before slow metrics are computed, so that a run that was asked to end can save the model
   * at once. Absent if the trained model is not the job's final model.
   */
  readonly arrived?: ((trained: TrainedModel) => Promise<void>) | undefined;
  /** The hosts that take part; only this one for models that run on one host. */
  readonly world: World;
  readonly signal: AbortSignal;
  onProgress(clock: number, values: Metrics): void;
  onEvent(event: Event, thread: number): void;
  /** Called after each run of a program. */
  onRun?(workers: number, ms: number): void;
  /** Called after each trial, with the number of candidates that it has scored. */
  onTrial?(trial: TrialReport): void;
  /** With a `code`, an estimator also emits it as a process warning. */
  warn(text: Message, code?: 'NOT_CONVERGED' | 'WORSE_THAN_CONSTANT'): void;
  /** Prints a note during the training. */
  say?(text: Message, how?: { readonly transient: true }): void;
  /** First characters of training documents, by document number; documents without texts are left out. */
  excerpts?(documents: readonly number[]): Promise<ReadonlyMap<number, string>>;
  /** Bytes that this host may still allocate within the job's memory limit. */
  readonly countFreeBytes?: () => number;
  /** Reads a file whose rows have the columns of the training data. Every host reads it. */
  readRows?(path: string): Promise<Samples>;
};

export type TrainRequest<Data, Values = ModelOptions, Facts extends AnyFacts = AnyFacts> = {
  readonly data: Data;
  readonly test: Data | undefined;
  /** Validation rows for early stopping, for models that support it. */
  readonly validation?: Data | undefined;
  readonly options: Values;
  readonly policy: Policy;
  /** See `RunPlan`. */
  readonly stalenessCap?: number | undefined;
  readonly partitions: number | undefined;
  readonly maxIter: number | undefined;
  readonly tol: number | undefined;
  readonly randomState: number;
  readonly audit: boolean;
  /** For a custom metric: the classes, with the types that the caller's labels have. */
  readonly classLabels?: readonly unknown[];
  /** Only the model's predictions are needed. */
  readonly isTrial?: true;
  /** The model for a warm start. It is of the same kind, and every host has its tensors. */
  readonly from?: TrainedModel<Facts> & SavedOptions;
  /** The settings of another model, which this training takes in place of its rules and trials. */
  readonly replayed?: Settings | undefined;
  /** `standardize` takes a column's scale from its nonzero values, so that rare columns stay regularized. */
  readonly scalesNonzeros?: boolean;
  /** In a warm start on a table: 1 for each column that the saved model lacked, else 0. */
  readonly newColumns?: Uint8Array;
  /** In a warm start: the batch has a class that the saved model lacked. */
  readonly hasNewClasses?: true;
  /** In a warm start: no scale of the saved model changes. */
  readonly keepsScales?: true;
  /** For the checkpoint of a model with `BaseMargin.isNegated`. */
  readonly negatesMargins?: true;
  /** Nothing reads the rows after the training, so a model that `consumesData` may keep them in place. */
  readonly isDataDisposable?: true;
  /** The caller, on a single host, needs the cluster of each row. */
  readonly wantsAssignments?: true;
  /** The rows are one of a series of batches, which together are the training set. */
  readonly isIncremental?: true;
};

export type TrainOutcome = {
  readonly trained: TrainedModel;
  /** The final value of the objective function, computed in float64. */
  readonly objective: number;
  /** Metrics that the training computed, by name. */
  readonly metrics: Metrics;
  /** True if the solver met its tolerance. Null for solvers without a stopping criterion, which run all their passes. */
  readonly converged: boolean | null;
  /** True if the training began at the best constant, and has seen its loss fall. */
  readonly beatsConstant?: boolean;
  /** The final value of the stopping criterion, such as the duality gap. */
  readonly gap: number | null;
  /** The tolerance that `gap` was compared with. */
  readonly tol: number | null;
  /** The gap is compared with `tolerance` × `gapScale`. Default 1. */
  readonly gapScale?: number;
  /** The reason why more passes would not help, if the solver has not converged. */
  readonly stalled?: StallReason;
  /** Present if the model was trained for several λ. */
  readonly path?: Path;
  /** Present if an option was chosen among several values. */
  readonly optionSearch?: OptionSearch;
  /** What the model was trained with. A model's `train` lists only what its rules and trials have chosen. */
  readonly settings?: Settings;
  /** The trials that have run. */
  readonly trials?: readonly TrialReport[];
  /** Present for topic models. */
  readonly topics?: TopicsSummary;
  /** Number of iterations of the parameter server. */
  readonly clocks: number;
  /** Number of epochs, iterations or boosting rounds. With early stopping, boosting gives its best round. */
  readonly nIter: number;
  /** The cluster of each row, if the request wants it and the training has found it anyway. */
  readonly assignments?: Int32Array;
  /** Number of reads for each staleness, in clocks. */
  readonly stalenessHistogram: readonly number[];
  /** The actual policy of the run, and its workers on this host. */
  readonly policy: Policy;
  readonly workers: number;
};

/** The number of audited pairs as a metric; empty if the run had no auditor. */
export function auditMetrics({ auditedPairs }: RunResult): Metrics {
  return auditedPairs === undefined ? {} : { auditedPairs };
}

/** The reply to --audit for scheduled programs without conflicts, whose reads cannot be stale. */
export const nothingToAudit = msg`--audit has nothing to check: this solver is synchronous, so reads are never stale`;
