// The interface of a library model, as the supervisor sees it: name, options, training, prediction and saving. The
// model's programs run on the worker and scheduler threads.
import type { Cluster, ListingRequest, TopicsSummary, TopicsListing } from './predict/listings.ts';
import type { Dataset, Labelling, Samples } from '../../engine/dataset/dataset.ts';
import type { TensorType } from '../store/tensors.ts';
import type {
  Metrics,
  ModelOptions,
  Option,
  OptionSpec,
  Path,
  StallReason,
  OptionSearch,
} from './options/options.ts';
import type { CodePredictions, Predictions } from './predict/predictions.ts';
import type { StateRules } from '../store/stored-rules.ts';
import type { SizeEstimate } from './train/size-estimate.ts';
import type { Unused } from './options/unused.ts';
import type { Explainer } from '../explain/explanation.ts';
import type { Range } from '../../base/ranges.ts';
import type { DataSize, World } from '../../base/world.ts';
import type { Snapshot, LocalSlice } from '../../engine/program/passes.ts';
import type { Event, JobHost, Policy, RunResult } from '../../engine/supervisor/host.ts';
import type { SamplesOptions } from '../../data/load/sample-options.ts';
import type { OpenFile } from '../store/safetensors.ts';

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
  /** Set if the rows stay in the saved model's files instead of being loaded. `at` is then unused. */
  readonly files?: readonly OnDiskRows[];
};

/** A trained model: plain metadata (`facts`) for model.json, and tensors for weights.safetensors. */
export type TrainedModel = {
  readonly model: string;
  /** Metadata that predictions need besides the tensors: classes, scale, mean, … */
  readonly facts: Readonly<Record<string, unknown>>;
  readonly tensors: readonly Tensor[];
};

/** Files with the parts of a large state. All hosts of a job save them together; each reads what it needs. */
export type StateFiles = {
  save(parts: readonly LocalSlice[]): Promise<void>;
  read(
    parts: readonly (Omit<LocalSlice, 'at' | 'whole'> & { readonly into: Uint8Array })[],
  ): Promise<void>;
};

/** The saved state of a run. On ranks other than 0, `kept` of a scheduled run has only the header. */
export type SavedRun = {
  readonly program: string;
  readonly parts: readonly string[];
  readonly kept: Snapshot;
  readonly files: StateFiles;
  /** Tells the user that the job resumes from this state. */
  announce(): void;
};

/** Checkpointing: saves the state of each run of a job, and supplies it when the job resumes. */
export type Checkpointer = {
  /** Minimum time between two checkpoints. */
  readonly everyMs: number;
  /** Number of hosts that wrote the state from which the job resumes; undefined for a new job. */
  readonly hosts?: number | undefined;
  /**
   * The state that the next run resumes from, with the names of its program and parts. Undefined if it starts from scratch.
   * States are matched to runs by number, and a run ignores the state of another program. So a solve that may switch
   * programs must run them all in one `shareCheckpoint` session, and skip those that come before `next.program`.
   */
  readonly next?:
    | {
        readonly program: string;
        readonly parts: readonly string[];
        readonly kept: Pick<Snapshot, 'state' | 'partitions'>;
      }
    | undefined;
  /** True if the state also has the columns that occur in no row of the data. */
  readonly hasAllColumns?: boolean | undefined;
  /** True if the state is of a solver that neither centred nor preconditioned its columns. */
  readonly hasRawColumns?: boolean | undefined;
  /** True if the state is of a version without label scaling: it goes on without an offset, and with its defaults. */
  readonly hasRawLabels?: boolean | undefined;
  /** True if the state is of a version in which the windows of lda had 64 tokens for each word. It keeps them. */
  readonly hasShortWindows?: boolean | undefined;
  /** True if the state is of a version whose trees had other bins, encodings and defaults. It keeps them. */
  readonly hasLegacyTrees?: boolean | undefined;
  /** Returns a function that undoes all later calls of `begin`, for a training that starts over. */
  mark?(): () => void;
  /** For migrations: the state of the next run (0) or a later one, whatever its program is. */
  peek?(ahead: number): SavedRun | undefined;
  /**
   * Runs a trial that chooses a hyperparameter, unless a state has its result, which must be plain data. The trials of a
   * series count from 0, and share the run number of the first.
   */
  runTrial?<Result>(index: number, run: (own: Checkpointer) => Promise<Result>): Promise<Result>;
  /**
   * Called when a run of the job begins. `resume`: state from which it continues. A run that `takesOver` has the number
   * of the previous run, whose states it replaces.
   */
  begin(
    program: string,
    takesOver?: boolean,
  ): {
    readonly resume?: Snapshot | undefined;
    /** See `RunRequest`. */
    readonly keptAgoMs?: number;
    keep(snapshot: Snapshot): void;
    /** Stores the parts of large states. Absent if the whole state is passed to `keep`. */
    readonly files?: StateFiles;
  };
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
  warn(text: string): void;
  /** Prints a note during the training. */
  say?(text: string, how?: { readonly transient: true }): void;
  /** First characters of training documents, by document number; documents without texts are left out. */
  excerpts?(documents: readonly number[]): Promise<ReadonlyMap<number, string>>;
  /** Bytes that this host may still allocate within the job's memory limit. */
  readonly countFreeBytes?: () => number;
  /** Reads a file whose rows have the columns of the training data. Every host reads it. */
  readRows?(path: string): Promise<Samples>;
};

export type TrainRequest<Data, Values = ModelOptions> = {
  readonly data: Data;
  readonly test: Data | undefined;
  /** Validation rows for early stopping, for models that support it. */
  readonly validation?: Data | undefined;
  readonly options: Values;
  readonly policy: Policy;
  /** See `RunPlan`. */
  readonly stalenessCap?: number | undefined;
  readonly partitions: number | undefined;
  readonly passes: number | undefined;
  readonly tolerance: number | undefined;
  readonly seed: number;
  readonly audit: boolean;
  /** The model for a warm start. It is of the same kind, and every host has its tensors. */
  readonly from?: TrainedModel & { readonly options?: Readonly<Record<string, unknown>> };
  /** In a warm start on a table: 1 for each column that the saved model lacked, else 0. */
  readonly newColumns?: Uint8Array;
};

export type TrainOutcome = {
  readonly trained: TrainedModel;
  /** The final value of the objective function, computed in float64. */
  readonly objective: number;
  /** Metrics that the training computed, by name. */
  readonly metrics: Metrics;
  /** True if the solver met its tolerance. Null for solvers without a stopping criterion, which run all their passes. */
  readonly converged: boolean | null;
  /** The final value of the stopping criterion, such as the duality gap. */
  readonly gap: number | null;
  /** The tolerance that `gap` was compared with. */
  readonly tolerance: number | null;
  /** The gap is compared with `tolerance` × `gapScale`. Default 1. */
  readonly gapScale?: number;
  /** The reason why more passes would not help, if the solver has not converged. */
  readonly stalled?: StallReason;
  /** Present if the model was trained for several λ. */
  readonly path?: Path;
  /** Present if an option was chosen among several values. */
  readonly optionSearch?: OptionSearch;
  /** Present for topic models. */
  readonly topics?: TopicsSummary;
  /** Number of iterations of the parameter server. */
  readonly clocks: number;
  /** Number of epochs, iterations or boosting rounds. With early stopping, boosting gives its best round. */
  readonly passes: number;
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
export const nothingToAudit =
  '--audit has nothing to check: this solver is synchronous, so reads are never stale';

/** An item's index and its predicted rating. */
export type ScoredItem = { readonly item: number; readonly score: number };

/** Best first. `known`: false for a user without ratings in the training data. */
export type Recommendations = {
  readonly known: boolean;
  readonly items: readonly ScoredItem[];
};

/** A user's rating of an item, minus the model's label offset. `item` is the item's index. */
export type UserRating = { readonly item: number; readonly rating: number };

export type RecommendRequest = {
  readonly users: readonly {
    /** The user's index, or −1 for an unknown user. */
    readonly user: number;
    /** Items that the user knows, which are not recommended. */
    readonly known: ArrayLike<number>;
    /** Ratings that replace the user's training ratings; the rated items are not recommended. */
    readonly ratings?: readonly UserRating[];
  }[];
  readonly top: number;
  /** Only items with at least this many training ratings are recommended. */
  readonly leastRatings: number;
};

/** Purpose of a model: to predict a column, to find patterns, or to learn from non-tabular data. */
export type Purpose = 'column' | 'patterns' | 'media';

export type SimilarItemsRequest = Pick<RecommendRequest, 'top' | 'leastRatings'> & {
  readonly items: readonly number[];
};

export type RankingRequest<Data> = {
  /** Held-out ratings. */
  readonly data: Data;
  /** Ratings that the model was trained on: their items are not recommended. */
  readonly seen: Data;
  /** Number of recommended items. */
  readonly top: number;
};

export type Codes<Data> = {
  /** Returns the number of code columns, and the prefix of their names. */
  of(facts: TrainedModel['facts']): Pick<CodePredictions, 'name' | 'columns'>;
  /** Reconstructs approximate rows from their codes. */
  restore(session: Session, trained: TrainedModel, codes: Data): Promise<CodePredictions>;
};

/** How a training is divided. `partitions`: the number that the user gave. Memory estimates know only `hosts`. */
export type Execution = {
  readonly hosts: number;
  readonly partitions?: number | undefined;
  readonly policy?: Policy;
};

export type Model<Data extends Dataset> = {
  readonly name: string;
  /** The text in `perpetuum models`: what the model is for, and the usual name of its method. */
  readonly summary: string;
  /** The objective, with an explanation of its symbols in the lines below; absent if it has no closed formula. */
  readonly formula?: string;
  /** Absent for users' programs. */
  readonly purpose?: Purpose;
  /** The most common options, in order; help shows the others only with --help all. */
  readonly everyday?: readonly string[];
  readonly input: Data['kind'];
  /** Kind of the samples' labels; classes when absent. `none`: labels are not used. */
  readonly labels?: Labelling;
  /**
   * Kind of the labels, if it depends on options. `settings`: the training options, or the facts of a trained model.
   * `either`: classes, or numbers if there are many distinct labels.
   */
  labelsBy?(settings: Readonly<Record<string, unknown>>): Labelling | 'either';
  /** True if the model supports several targets (jointly or one model each), or several labels per document. */
  readonly several?: boolean;
  /** For models that rank rows in groups: name of the column with the groups, from the options or the model's facts. */
  groupBy?(settings: Readonly<Record<string, unknown>>): string | undefined;
  /**
   * Turns off one-hot encoding and imputation: a category is stored as its index, and a missing cell as NaN.
   * The value 'numbers' turns off only imputation, unless --missing asks for it.
   */
  readonly coded?: SamplesOptions['coded'];
  /**
   * True if columns with thousands of categories cost the model little: trees encode them by the label, and linear models
   * read them as sparse rows. Other models leave them out.
   */
  takesManyCategories?(options: ModelOptions): boolean;
  /** Set if the model takes sample weights. */
  readonly weightRules?: SamplesOptions['weightRules'];
  /** Why subtracting a constant from a column would change what the model means. Columns then get no offsets. */
  readonly needsOrigin?: string;
  /** The model reads its files itself: its data consists of file names. */
  readonly readsFiles?: boolean;
  /** Every host holds all of the data, not only its own partitions. */
  readonly whole?: boolean;
  /** True if the training state is split across the hosts, so that each holds only a share. */
  spreads?(data: Data, options: ModelOptions): boolean;
  /** True if the training needs the names (ids) of the rows, too. */
  readonly ids?: boolean;
  /** Default number of partitions: see parallel/partition-count.ts. Undefined: one for each worker, and at least 16. */
  countPartitions?(size: DataSize, options: ModelOptions): number | undefined;
  /**
   * Overrides `countPartitions` on several hosts, unless undefined. With 1, rank 0 trains alone if it has the memory
   * (src/jobs/read/partition-count.ts).
   */
  choosePartitions?(data: Data, options: ModelOptions, hosts: number): number | undefined;
  /** True if hosts should load one partition per worker, unless the run is bulk-synchronous or checkpointed. */
  readonly prefersPartitionPerWorker?: boolean;
  /**
   * Set if the model works with any `World.shares`, so that partitions can move away from a slow host. `rounded`: that
   * changes its last digits, so the user must ask for it.
   */
  readonly rebalancing?: 'exact' | 'rounded';
  /** Caps the default staleness on several hosts, for a model whose clocks are long. */
  readonly defaultStalenessMax?: number;
  /** True if the solver needs shuffled rows, because it depends on their order (shuffling.ts). Options may be absent. */
  shuffles?(options: ModelOptions, execution: Execution): boolean;
  /** True if these rows need no shuffle after all. All hosts must call it, and get the same answer. */
  skipsShuffle?(session: Session, request: TrainRequest<Data>): Promise<boolean>;
  /** True if words may be weighted by rarity. A trial decides whether to weight them (src/jobs/adapt/word-weights.ts). */
  readonly weighsWords?: boolean;
  /** For models that can train on data spilled to disk (`spill`): the reason why these options forbid it, if any. */
  mustNotSpill?(options: ModelOptions): string | undefined;
  /** Bytes that a training allocates besides its data, computed from the data's sizes. */
  needs?(sizeEstimate: SizeEstimate<Data>, options: ModelOptions): number;
  /** Bytes that a training adds to the file that holds its rows. */
  writes?(data: Data, options: ModelOptions, hosts?: number): number;
  /** Options that have no effect with these options and this data. Maps command-line names to reasons. */
  unused?(options: ModelOptions, data: Data): Unused<string>;
  /** The reason why training with these options cannot continue from a trained model. */
  refuseWarmStart?(options: ModelOptions): string | undefined;
  /** The reason why a classifier has no probabilities; a function of a model's facts or training options. */
  readonly noProbabilities?: string | ((facts: TrainedModel['facts']) => string | undefined);
  /** The reason why a saved model with these facts cannot predict, and advice; undefined: it can. */
  noPredictions?(facts: TrainedModel['facts']): string | undefined;
  /** True if `train` cannot score test data on this many hosts. It warns of that itself. */
  skipsTest?(data: Data, options: ModelOptions, hosts: number): boolean;
  /** Validates a saved model's facts and tensors. Used if its card has no checksum. */
  readonly rules?: (stored: StateRules) => void;
  /** For models of ratings: true if the options ask for user–item counts as input. Undefined: the files decide. */
  takesPairs?(options: ModelOptions): boolean | undefined;
  readonly options: readonly OptionSpec[];
  /** Default number of passes in help: a number, or a text with the number for each solver. */
  readonly defaultPasses: number | string;
  /** Meaning of --tol, and its default; absent if the model ignores the option. */
  readonly tolerance?: Option<number>;
  train(session: Session, request: TrainRequest<Data>): Promise<TrainOutcome>;
  evaluate(session: Session, trained: TrainedModel, data: Data): Promise<Metrics>;
  predict(
    session: Session,
    trained: TrainedModel,
    data: Data,
    options: { readonly probabilities: boolean },
  ): Promise<Predictions>;
  /**
   * Large tensors that may stay in their files, because `predict`, `evaluate` and `topics` read single rows: all
   * tensors, or the named ones.
   */
  readonly predictsByRows?: true | readonly string[];
  /** Large tensors that may stay in their files for `recommend`. */
  readonly recommendsByRows?: readonly string[];
  /** Large tensors that may stay in their files for `predictOne`. */
  readonly servesByRows?: readonly string[];
  /** For a sharded model: returns one with the rows that `predict` needs for this host's data. All hosts must call it. */
  fetchShards?(session: Session, trained: TrainedModel, data: Data): Promise<TrainedModel>;
  /** For topic models: lists the topics. */
  topics?(session: Session, trained: TrainedModel, request: ListingRequest): Promise<TopicsListing>;
  /**
   * For models whose effects follow from their parameters: how columns change the score of a class, or the predicted
   * number. Undefined: this trained model has no such explanation.
   */
  explain?(
    session: Session,
    trained: TrainedModel,
    request: { readonly one: number; readonly data: Data | undefined },
  ): Explainer | undefined | Promise<Explainer | undefined>;
  /** For models of clusters: describes them. `data`: rows to count instead of the training rows. */
  clusters?(
    session: Session,
    trained: TrainedModel,
    request: { readonly data: Data | undefined; readonly most: number },
  ): Promise<readonly Cluster[]>;
  /** For models that express rows as combinations of vectors: the name of the tensor with those vectors. */
  readonly factors?: string;
  /** For models that turn rows into codes, and back. */
  readonly codes?: Codes<Data>;
  /** For models of ratings: the best items of users, best first. */
  recommend?(
    session: Session,
    trained: TrainedModel,
    request: RecommendRequest,
  ): Promise<readonly Recommendations[]>;
  /** For models of ratings: the indices of all users of the training data. */
  listUsers?(session: Session, trained: TrainedModel): Promise<Int32Array>;
  /** For models of ratings: compares the recommended items with the items that users like. */
  ranking?(
    session: Session,
    trained: TrainedModel,
    request: RankingRequest<Data>,
  ): Promise<Metrics>;
  /** For models of ratings: the most similar items of each item. */
  itemsAlike?(
    session: Session,
    trained: TrainedModel,
    request: SimilarItemsRequest,
  ): Promise<readonly (readonly ScoredItem[])[]>;
};

/** Any model or `auto`, as the code that reads data sees it. The data type is erased; `input` checks it at run time. */
export type LooseModel = Omit<Model<Samples>, 'train' | 'evaluate' | 'predict' | 'input'> & {
  readonly input: Dataset['kind'];
};
