// The types of the options of `train`: those of the tables in src/jobs/options, and those that only the library has.
import type { CheckpointOptions } from '../options/checkpoint.ts';
import type { ReadValues } from '../../../jobs/options/create-job.ts';
import type * as job from '../../../jobs/options/train-options.ts';
import type { ScalarOptions } from '../../../models/core/options/options.ts';
import type { WrittenOptions } from '../../../models/core/options/written-options.ts';
import type { SearchRange } from '../../../models/search/space.ts';
import type { ThresholdOptions } from '../options/threshold.ts';
import type { JobEvent } from '../results.ts';
import type { WarningHandler } from '../calls/warning-types.ts';

/** How files are read. Each setting is detected by default. */
export type ReadOptions = Omit<ReadValues, 'target'>;

/** A hyperparameter search before the training. The data is loaded once on each host. */
export type TrainSearchOptions<Value = ScalarOptions[string]> = {
  /** A list of values or a range for each option to tune, such as `{ maxDepth: [4, 6], subsample: { min: 0.5, max: 1 } }`. */
  readonly space: Readonly<Record<string, readonly Value[] | SearchRange>>;
  /** Time after which no further trial starts: seconds, or a string such as `'10m'`. Default: no limit. */
  readonly budget?: number | string;
} & Omit<WrittenOptions<typeof job.searchOptions>, 'budget'>;

/** Options of distributed training. All others need `hosts`. */
export type ClusterOptions = {
  /**
   * The hosts to train on: a number of processes on this machine, or names such as `['a:8', 'b:8']` with their numbers
   * of threads. Other machines need Node.js, and an ssh login without a password. A host that lacks the data fetches it
   * from rank 0, except in a search. Default: this process alone.
   */
  readonly hosts?: number | readonly string[];
} & WrittenOptions<typeof job.launchOptions & typeof job.networkOptions>;

/** Options of `train`. `Value` is the type of hyperparameters; `train` also takes arrays, objects and `null`. */
export type TrainFilesOptions<Value = ScalarOptions[string]> = ReadOptions &
  ThresholdOptions &
  ClusterOptions & {
    /** A model name such as `'boosting'`, or the path of a module that exports `program`. */
    readonly model: string;
    /** Paths or URLs of the training data. */
    readonly data: string | readonly string[];
    /** The model's hyperparameters, such as `{ hiddenLayerSizes: [64, 32] }`. Names may also be in kebab case. Default: those of the model. */
    readonly options?: Readonly<Record<string, Value>>;
    /** Column with the sample weights. Default: equal weights. */
    readonly sampleWeight?: string;
    /** Tunes hyperparameters before the training. The result's `search` lists the candidates. Default: no search. */
    readonly search?: TrainSearchOptions<Value>;
    /** Evaluates on this fraction of the rows, between 0 and 1. The saved model is trained on all rows. Default: no evaluation. */
    readonly testSize?: number;
    /** Directory for checkpoints. After an interruption, the same call resumes from them. Default: no checkpoints. */
    readonly checkpoint?: string | CheckpointOptions;
    /** The same as `threads`. -1 is one per core. */
    readonly nJobs?: number;
    /** Cancels the run, which then rejects with ERR_ABORTED. Default: none. */
    readonly signal?: AbortSignal | undefined;
    /** Gets the warnings of the run. Default: they are process warnings. */
    readonly onWarning?: WarningHandler | undefined;
    /** Called with progress reports, notes and warnings. */
    onEvent?(event: JobEvent): void;
  } & Omit<
    WrittenOptions<typeof job.trainOptions>,
    keyof (ReadOptions & ThresholdOptions & ClusterOptions) | 'nJobs'
  >;

/** The options of `train`, with hyperparameters in any form that the estimator classes take. */
export type TrainCallOptions = TrainFilesOptions<ScalarOptions[string] | object | null>;
