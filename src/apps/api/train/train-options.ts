// The options of `train`. test/apps/api/parity.test.ts holds them against those of `perpetuum train` and `launch`.
import type { CheckpointOptions } from '../options/checkpoint.ts';
import type { TableOptions } from '../../../data/load/sample-options.ts';
import type { Consistency } from '../../../engine/parameter-server/freshness.ts';
import type { InputOptions } from '../../../jobs/job.ts';
import type { ScalarOptions } from '../../../models/core/options/options.ts';
import type { SearchMethod, SearchRange } from '../../../models/search/space.ts';
import type { ThresholdOptions } from '../options/threshold.ts';
import type { JobEvent } from '../results.ts';

/** How files are read. Each setting is detected by default. */
export type ReadOptions = {
  /** The file format. */
  readonly format?: NonNullable<InputOptions['format']>;
  /** The character between the columns of a table. */
  readonly delimiter?: string;
  /** True if the first line has the column names. */
  readonly header?: boolean;
  /** The text encoding, such as `'windows-1252'`. */
  readonly encoding?: string;
  /** The sheet of a workbook, by name or number. Default: the first. */
  readonly sheet?: string | number;
  /** False turns off the rules for reports in text and workbooks: titles, comments, totals and pivot tables. Default: true. */
  readonly tidy?: boolean;
  /** The label column, by name or 0-based index; several for a multi-output model. Default: the last. */
  readonly label?: string | number | readonly string[];
  /** Overrides the inferred column types, and selects the feature columns. */
  readonly table?: TableOptions;
  /** Size in pixels to which all images are scaled. */
  readonly imageSize?: { readonly width: number; readonly height: number };
  /** The user, item and rating columns of a ratings file, by name or index. */
  readonly ratings?: NonNullable<InputOptions['columns']>;
  /** Tokenization, vocabulary and columns of a text corpus. */
  readonly texts?: NonNullable<InputOptions['corpus']>;
};

/** A hyperparameter search before the training. The data is loaded once on each host. */
export type TrainSearchOptions<Value = ScalarOptions[string]> = {
  /** A list of values or a range for each option to tune, such as `{ maxDepth: [4, 6], subsample: { min: 0.5, max: 1 } }`. */
  readonly space: Readonly<Record<string, readonly Value[] | SearchRange>>;
  /** The search method. Default: `'grid'` for lists, `'random'` with a range or `nIter`. */
  readonly method?: SearchMethod;
  /** Number of candidates to draw. Default: 20; a random search with a `budget` draws up to 1000. */
  readonly nIter?: number;
  /** Number of cross-validation folds. Default: 5. */
  readonly cv?: number;
  /** The metric that compares the candidates, such as `'roc_auc'`. Default: accuracy, or R² for regression. */
  readonly scoring?: string;
  /** Time after which no further trial starts: seconds, or a string such as `'10m'`. */
  readonly budget?: number | string;
  /** @deprecated Use `scoring`. */
  readonly by?: string;
  /** @deprecated Use `cv`. */
  readonly folds?: number;
  /** @deprecated Use `nIter`. */
  readonly trials?: number;
};

/** Options of distributed training. All others need `hosts`. */
export type ClusterOptions = {
  /**
   * The hosts to train on: a number of processes on this machine, or names such as `['a:8', 'b:8']` with their numbers
   * of threads. Other machines need Node.js, an ssh login without a password, and the data at the same path.
   */
  readonly hosts?: number | readonly string[];
  /** The ssh command with its options. Default: `'ssh'`. */
  readonly ssh?: string;
  /** The port on which rank 0 listens. Default: one of `portRange`. */
  readonly port?: number;
  /** Ports for the hosts to listen on; each takes the first free one. Default: `'14700-14999'`, or any port on loopback. */
  readonly portRange?: string;
  /** File with the hosts' shared secret, of 16 bytes or more. Default: a new secret for each run. */
  readonly secret?: string;
  /** Turns off the encryption between hosts. */
  readonly insecure?: boolean;
  /** Maximum number of restarts after a lost host. Default: 0, unless `checkpoint` or `spares` is set. */
  readonly maxRestarts?: number;
  /** Number of hosts at the end of `hosts` that stand by to replace lost ones. */
  readonly spares?: number;
  /** Trains while at least this many of `hosts` are up, and takes in the others as they come. Needs `checkpoint`. */
  readonly minHosts?: number;
  /** Seconds that hosts wait for each other at the start. */
  readonly joinTimeout?: number;
  /** Bandwidth limit of each link, in megabits per second. Default: none. */
  readonly linkRate?: number;
  /** Moves rows away from hosts that stay slow. Default: on for most models. */
  readonly rebalance?: boolean;
  /** Sends updates before their clock ends, when a link is idle. */
  readonly sendEarly?: boolean;
  /** With `sendEarly`: which rows are sent first. Default: `'magnitude'`. */
  readonly sendOrder?: 'magnitude' | 'random' | 'first';
  /** Precision of updates on the network. Default: `'full'`. */
  readonly deltaEncoding?: 'full' | 'f16' | 'bf16';
};

/** Options of `train`. `Value` is the type of hyperparameters; `train` also takes arrays, objects and `null`. */
export type TrainFilesOptions<Value = ScalarOptions[string]> = ReadOptions &
  ThresholdOptions &
  ClusterOptions & {
    /** A model name such as `'boosting'`, or the path of a module that exports `program`. */
    readonly model: string;
    /** Paths or URLs of the training data. */
    readonly data: string | readonly string[];
    /** The model's hyperparameters, such as `{ hiddenLayerSizes: [64, 32] }`. Names may also be in kebab case. */
    readonly options?: Readonly<Record<string, Value>>;
    /** Alias of `label`. */
    readonly target?: ReadOptions['label'];
    /** Alias of `group`. */
    readonly groups?: string;
    /** Alias of `crossValidate`. */
    readonly cv?: number;
    /** Alias of `positive`. */
    readonly posLabel?: ThresholdOptions['positive'];
    /** Alias of `maxIter`. */
    readonly epochs?: number;
    /** Like `threads`; -1 is all cores. */
    readonly nJobs?: number;
    /** Column with the sample weights. */
    readonly sampleWeight?: string;
    /** Tunes hyperparameters before the training. The result's `search` lists the candidates. */
    readonly search?: TrainSearchOptions<Value>;
    /** Paths or URLs of a test set. */
    readonly test?: string | readonly string[];
    /** Evaluates on this fraction of the rows, between 0 and 1. The saved model is trained on all rows. */
    readonly testSize?: number;
    /** Evaluates by cross-validation with this many folds. */
    readonly crossValidate?: number;
    /** Column whose groups, such as patients, stay together when rows are split. */
    readonly group?: string;
    /** Column with the time of each row. The model is evaluated on the latest rows. */
    readonly time?: string;
    /** With `time`: the number of rows before each test period that are not trained on. Default: 0. */
    readonly timeGap?: number;
    /** Directory to save the model in. */
    readonly out?: string;
    /** Directory for the model if it cannot be written to `out`. */
    readonly fallbackOut?: string;
    /** Directory of a saved model from which training continues. */
    readonly warmStart?: string;
    /** Directory for checkpoints. After an interruption, the same call resumes from them. */
    readonly checkpoint?: string | CheckpointOptions;
    /** Number of worker threads on each host. Default: up to one per core. */
    readonly threads?: number;
    /** Number of data partitions. The default depends on the model. */
    readonly partitions?: number;
    /** Memory limit for data and training, in bytes. Rows that do not fit are read from disk. */
    readonly memory?: number;
    /** Keeps the rows or documents in files in this directory instead of memory. */
    readonly spill?: string;
    /** Consistency model of the parameter server. Default: `'essp'`. */
    readonly consistency?: Consistency;
    /** Staleness bound: how many clocks a worker's reads may lag behind. */
    readonly staleness?: number;
    /** Maximum number of epochs or iterations. The default depends on the model. */
    readonly maxIter?: number;
    /** Convergence tolerance. Its meaning and default depend on the model. */
    readonly tol?: number;
    /** Random seed. Default: 1. */
    readonly randomState?: number;
    /** Checks every read against the staleness bound, and schedules against their conflicts. */
    readonly audit?: boolean;
    /** New directory for a log of the run, which `perpetuum view`, `diff` and `rerun` read. */
    readonly log?: string;
    /** Directory for a recording of the run, which `perpetuum replay` repeats. */
    readonly record?: string;
    /** Ends the run if a kernel writes out of bounds, and reports the location. Slower. */
    readonly check?: boolean;
    /** Seconds after which a push of a custom algorithm counts as an endless loop. */
    readonly pushTimeout?: number;
    /** Cancels the run, which then rejects with ERR_ABORTED. */
    readonly signal?: AbortSignal;
    /** Called with progress reports, notes and warnings. */
    onEvent?(event: JobEvent): void;
    /** @deprecated Use `maxIter`. */
    readonly passes?: number;
    /** @deprecated Use `tol`. */
    readonly tolerance?: number;
    /** @deprecated Use `randomState`. */
    readonly seed?: number;
    /** @deprecated Use `fallbackOut`. */
    readonly outElse?: string;
  };

/** The options of `train`, with hyperparameters in any form that the estimator classes take. */
export type TrainCallOptions = TrainFilesOptions<ScalarOptions[string] | object | null>;
