// Jobs of the command line for a host process, with their events and results, as plain data: the guardian sends one
// Job over the process channel and receives JobEvents, then one JobDone or one fault.
import type { Cluster, Factor, TopicsAsk, TopicsListing } from '../models/contract/listings.ts';
import type { Explanation, ExplainRequest } from '../models/explain/explanation.ts';
import type { EarlyEnd } from '../base/signals.ts';
import type { Evaluation } from '../models/contract/evaluate.ts';
import type { Keeping, Session, TrainOutcome } from '../models/contract/model.ts';
import type { Metrics, ModelOptions } from '../models/contract/options.ts';
import type { ClusterPlace } from '../base/place.ts';
import type { Dataset, RatingNames } from '../data/dataset.ts';
import type { Watch } from '../data/load-samples.ts';
import type { Inspection } from '../data/inspect.ts';
import type { FileForm } from '../data/probe/shapes.ts';
import type { RemoteFiles } from '../data/remote/address.ts';
import type { Wish } from '../judging/operating-point.ts';
import type { LinkStatistics } from '../transport/network.ts';
import type { HostStatus, ScheduleEvent } from '../program/events.ts';
import type { ThreadProfile } from '../runtime/meter/thread-profile.ts';
import type { Sending } from '../runtime/plan.ts';
import type { HostOptions, JobHost } from '../supervisor/host.ts';
import type { Consistency, Policy } from '../tables/freshness.ts';
import type { Judged } from '../sim/judge.ts';
import type { Glance } from './glance.ts';
import type { HeldBack } from './held-back.ts';
import type { Learnt } from './learnt.ts';
import type { Unseen } from './unseen.ts';
import type { NetworkOptions } from '../sim/options.ts';
import type { VirtualRun } from '../sim/simulated-runs.ts';
import type { SamplesOptions, TableOptions } from '../data/load/sample-options.ts';
import type { CorpusOptions, TextOptions } from '../data/corpus/options.ts';
import type { Opening } from '../data/tasks.ts';

export type InputOptions = FileForm & {
  /** CSV: name or number of the label column, or `last`. */
  readonly label: string;
  /** Kinds and use of the columns of a table. */
  readonly table?: TableOptions | undefined;
  /** Size to which images are scaled. */
  readonly imageSize?: SamplesOptions['imageSize'];
  /** Options for compressed and converted files, and texts in memory. */
  readonly opening?: Opening & Pick<Watch, 'given'>;
  readonly corpus?: CorpusReading;
  /** Names or numbers of the columns of ratings. */
  readonly columns?: RatingNames;
};

type CorpusReading = Pick<
  CorpusOptions,
  'vocabulary' | 'documents' | 'textColumn' | 'dateColumn' | 'nameColumn' | keyof TextOptions
>;

export type TrainJob = {
  readonly command: 'train';
  /** A built-in model's name, or the path of a module that exports `program`. */
  readonly model: string;
  readonly data: readonly string[];
  readonly test: readonly string[];
  /** Directory to save the model in; undefined saves nothing. */
  readonly out: string | undefined;
  /** Directory for the model if it cannot be written to `out`. */
  readonly outElse?: string | undefined;
  readonly threads: number;
  /** See `Session`. */
  readonly byWork?: boolean | undefined;
  /** Nobody has asked for a staleness: models of the library take a looser one on several hosts. */
  readonly byHosts?: boolean | undefined;
  readonly consistency: Consistency;
  readonly staleness: number;
  readonly partitions: number | undefined;
  readonly passes: number | undefined;
  readonly tolerance: number | undefined;
  readonly seed: number;
  readonly audit: boolean;
  /** Names of the options that the user has set: a message reports those without an effect. */
  readonly typed?: readonly string[] | undefined;
  /** Kernels are checked for accesses out of bounds. */
  readonly check?: boolean | undefined;
  readonly pushTimeoutMs: number;
  readonly input: InputOptions;
  /** Options of the model, checked against its OptionSpecs. */
  readonly options: ModelOptions;
  /** This host's place in a run of several; a run of one host has none. */
  readonly cluster?: ClusterPlace | undefined;
  /** Settings for sending deltas between hosts; whole and at once when absent. */
  readonly sending?: Sending | undefined;
  /** Directory and interval for saving the state of the training; `fresh`: an existing state is not resumed. */
  readonly checkpoint?: {
    readonly directory: string;
    readonly everyMs: number;
    readonly fresh: boolean;
  };
  /** Directory for the files of documents and rows that are not kept in memory. */
  readonly spill?: string | undefined;
  /** Bytes that data and training take at most: rows that do not fit are read from disk. */
  readonly memory?: number | undefined;
  /** Directory of the saved model that training continues from. */
  readonly warmStart?: string | undefined;
  /** Columns of a table are scaled to count alike: see alike.ts. */
  readonly alike?: true | undefined;
  /** Columns with the group and the time of each row. */
  readonly apart?: { readonly group?: string; readonly time?: string };
  /** Rows of the training data that are held out to evaluate the model; none when absent. */
  readonly heldBack?: HeldBack | undefined;
  /** The class of interest, and the threshold for it. */
  readonly wish?: Wish | undefined;
  /** The run is watched: every host reports its state several times a second. */
  readonly watched?: boolean | undefined;
  /** The run is profiled: every thread reports its times at its end. */
  readonly profiled?: boolean | undefined;
  /** Directory for the record that `replay` needs. */
  readonly record?: string | undefined;
};

/** Common part of the jobs that apply a saved model to data. */
type Scoring = {
  readonly modelDirectory: string;
  readonly data: readonly string[];
  readonly threads: number;
  /** Bytes that data and model take at most; most of the machine's when absent. */
  readonly memory?: number | undefined;
  readonly input: InputOptions;
  /** Names of the options for reading data that the user has set. A warning names the options without effect. */
  readonly typed?: readonly string[] | undefined;
};

export type PredictJob = Scoring & {
  readonly command: 'predict';
  /** File to write, one prediction a line; undefined is standard output. */
  readonly out: string | undefined;
  readonly probabilities: boolean;
  /** Plain lines when absent. */
  readonly as?: 'csv' | 'jsonl' | undefined;
  /** Number of rows that are returned for a person to read, in place of lines for all. */
  readonly glance?: number | undefined;
  /** For csv: cells that a spreadsheet would compute stay as they are. */
  readonly raw?: boolean | undefined;
  /** The data are codes, and the rows that these stand for are written. */
  readonly inverse?: boolean | undefined;
};

export type EvaluateJob = Scoring & {
  readonly command: 'evaluate';
  /** HTML file to write, and the command line that it shows. */
  readonly page?: { readonly file: string; readonly command: string } | undefined;
  /** Ratings that the model was trained on, and how many items are recommended: for ranking metrics. */
  readonly ranking?: { readonly seen: readonly string[]; readonly top: number } | undefined;
};

/** The same train job on simulated hosts, under one policy after the other. */
export type SimulateJob = {
  readonly command: 'simulate';
  /** Its policy, threads and output directory are ignored. */
  readonly train: TrainJob;
  readonly hosts: number;
  readonly threads: number;
  readonly network: NetworkOptions;
  /** Virtual time for the push of one partition, with its unit. */
  readonly push: string;
  /** Seed of delays, losses and stragglers; the job has its own. */
  readonly seed: number;
  readonly policies: readonly Policy[];
  /** The objective that counts as reached; undefined: a little above bsp's at its end. */
  readonly objective: number | undefined;
};

export type InspectJob = {
  readonly command: 'inspect';
  readonly data: readonly string[];
  readonly threads: number;
  readonly input: InputOptions;
};

/** Converts a saved model of trees to XGBoost's JSON, or the other way around. */
export type ConvertJob = {
  readonly command: 'convert';
  readonly from: string;
  readonly to: string;
};

export type ExplainJob = Omit<Scoring, 'memory'> & {
  readonly command: 'explain';
  /** Rows to explain the model with. If they have labels, the explanation shows the loss without each column. */
  readonly data: readonly string[];
  readonly ask: Omit<ExplainRequest<never>, 'data'>;
};

export type TopicsJob = Omit<Scoring, 'memory'> & {
  readonly command: 'topics';
  /** The documents that it was trained on, for their names and dates; none: they have numbers. */
  readonly data: readonly string[];
  readonly ask: TopicsAsk;
  readonly page: { readonly file: string; readonly title: string } | undefined;
};

/** Recommends items to users, by a saved model of ratings. */
export type RecommendJob = Scoring & {
  readonly command: 'recommend';
  readonly users: readonly string[];
  /** Instead of users: items for which similar ones are wanted. */
  readonly items?: readonly string[] | undefined;
  /** Files with ratings of these users, which replace the users' training ratings. */
  readonly ratings?: readonly string[] | undefined;
  /** Number of items for each. */
  readonly top: number;
  /** Items with fewer ratings are left out. */
  readonly leastRatings: number;
  /** Ratings whose items are not recommended to the same user again; none when empty. */
  readonly data: readonly string[];
  /** File to write; undefined is standard output. */
  readonly out: string | undefined;
  readonly json: boolean;
};

/** Repeats a recorded run on this machine, in one thread. */
export type ReplayJob = { readonly command: 'replay'; readonly directory: string };

export type Job =
  | TrainJob
  | PredictJob
  | EvaluateJob
  | TopicsJob
  | ExplainJob
  | ConvertJob
  | SimulateJob
  | ReplayJob
  | InspectJob
  | RecommendJob;

export type JobEvent =
  /** Reading input: bytes of all files. */
  | { readonly kind: 'load'; readonly bytesDone: number; readonly bytesTotal: number }
  /** A description of the data: rows, columns, classes. */
  | { readonly kind: 'facts'; readonly text: string }
  | { readonly kind: 'warning'; readonly text: string }
  /** A host was lost, and all begin again from the last checkpoint. */
  | {
      readonly kind: 'restart';
      /** Number of the restart, from 1; 0: a spare host has taken the place of one that never began. */
      readonly restart: number;
      readonly restartsMax: number;
      /** Hosts that are left. */
      readonly hosts: number;
      readonly text: string;
    }
  /** The run was asked to end, and its model is saved in `out`; the scores follow. */
  | { readonly kind: 'saved'; readonly out: string }
  /** Rank 0 has all that the result needs: it saves the model even if other hosts are lost. */
  | { readonly kind: 'finished' }
  /** A step of training: names to numbers, e.g. pass, passes, objective, rmse, gap. */
  | { readonly kind: 'progress'; readonly clock: number; readonly values: Metrics }
  /** A phase that a schedule has begun. */
  | ScheduleEvent
  | HostStatus
  | ThreadProfile
  /** Output of a program, printed at once: one line or several. */
  | {
      readonly kind: 'log';
      readonly thread: number;
      readonly line: string;
      /** The thread is the scheduler's. */
      readonly scheduler?: true;
    }
  /** Rank 0 of several hosts waits for the others here. */
  | { readonly kind: 'listening'; readonly host: string; readonly port: number }
  /** Predictions for standard output. */
  | { readonly kind: 'output'; readonly text: string };

export type TrainDone = Omit<TrainOutcome, 'trained' | 'policy' | 'workers'> & {
  readonly model: string;
  readonly threads: number;
  readonly hosts: number;
  readonly consistency: Consistency;
  readonly staleness: number;
  readonly seed: number;
  readonly seconds: { readonly load: number; readonly train: number; readonly total: number };
  readonly memoryBytesMax: number;
  readonly bytesSent: number;
  /** Traffic of this host with each of the others. */
  readonly links: readonly LinkStatistics[];
  /** For models of clusters. */
  readonly clusters?: readonly Cluster[];
  /** For models that know the share of each component. */
  readonly factors?: readonly Factor[];
  /** The predicted column, and the columns that it is predicted from. */
  readonly learnt?: Learnt;
  /** If several models were tried: the best, with its options. */
  readonly chosen?: { readonly model: string; readonly options: ModelOptions };
  /** Quality of the model on unseen rows. */
  readonly unseen?: Unseen;
  readonly modelHash: string;
  /** p99 delay of the supervisor's event loop while training, milliseconds. */
  readonly eventLoopLagP99Ms: number;
  /** Directory of the saved model. */
  readonly out: string | null;
  /** Number of times that all hosts began again after one was lost; absent: none. */
  readonly restarts?: number;
  /** The source of a request that ended the training early. */
  readonly stoppedEarly?: EarlyEnd;
};

/** A policy on virtual time. */
export type SimulatedPolicy = Policy &
  Pick<VirtualRun, 'seconds' | 'clocks' | 'waited' | 'traceHash'> & {
    /** Virtual seconds until the global model had the objective; null when it never did. */
    readonly secondsToObjective: number | null;
    /** The model's formula at the final parameters. */
    readonly objective: number;
    /** Clocks that reads lagged behind, on average. */
    readonly meanStaleness: number;
    /** Reads by the clocks that they lagged. */
    readonly stalenessHistogram: readonly number[];
    /** Mean number of bytes that a host has sent. */
    readonly bytesSentPerHost: number;
    /**
     * The objective of the global model during the training, from its beginning to its end, by the owners' rows.
     * Empty if the program has none.
     */
    readonly objectives: readonly Judged[];
    /** End of each pass, and its mean loss with the values that workers had read. */
    readonly passes: readonly { readonly seconds: number; readonly loss: number }[];
    readonly modelHash: string;
  };

export type SimulateDone = Pick<SimulateJob, 'hosts' | 'threads' | 'seed'> & {
  readonly model: string;
  /** The objective that counts as reached; null when the program has none. */
  readonly target: number | null;
  /** Virtual milliseconds of a push, and the median of real ones on this machine. */
  readonly pushMs: number;
  readonly measuredPushMs: number;
  readonly policies: readonly SimulatedPolicy[];
  /** Hash of all policies' traces: equal for equal seeds. */
  readonly traceHash: string;
};

export type ReplayDone = {
  readonly model: string;
  readonly hosts: number;
  readonly objective: number;
  /** Hash of the replayed and of the recorded model: they are equal. */
  readonly modelHash: string;
  /** Number of runs that were replayed in their recorded order, and of runs that are deterministic and need no record. */
  readonly runs: { readonly replayed: number; readonly plain: number };
};

export type JobDone =
  | { readonly command: 'inspect'; readonly files: readonly Inspection[] }
  | { readonly command: 'replay'; readonly result: ReplayDone }
  | { readonly command: 'simulate'; readonly result: SimulateDone }
  | { readonly command: 'train'; readonly result: TrainDone }
  | {
      readonly command: 'predict';
      readonly rows: number;
      readonly out: string | null;
      /** The rows that were asked for in place of lines. */
      readonly glance?: Glance;
    }
  | (Evaluation & {
      readonly command: 'evaluate';
      readonly model: string;
      readonly rows: number;
      /** The page that was written. */
      readonly page?: string;
    })
  | { readonly command: 'recommend'; readonly model: string; readonly out: string | null }
  | { readonly command: 'topics'; readonly model: string; readonly listing: TopicsListing }
  | { readonly command: 'convert'; readonly model: string; readonly to: string }
  | { readonly command: 'explain'; readonly model: string; readonly explanation: Explanation };

/** A trained model, while its data is in the memory of the host. */
export type Trained = {
  readonly session: Session;
  readonly data: Dataset;
  readonly outcome: TrainOutcome;
  readonly end: Pick<TrainDone, 'passes' | 'stoppedEarly'>;
  readonly unseen: Unseen | undefined;
};

export type JobHooks = {
  onEvent(event: JobEvent): void;
  readonly signal: AbortSignal;
  /** Resolves when standard output has room for more, or the job shall stop. */
  outputRoom?(): Promise<void>;
  /**
   * Called with a function that asks for an early end, once one is possible: `ask` returns the reason why it is
   * not, or undefined and the job gives a result of its present state.
   */
  onEndable?(ask: (by: EarlyEnd) => string | undefined): void;
  /** Called with a function that asks for a checkpoint after the present pass, if the job has a folder for them. */
  onKeepable?(ask: () => void): void;
  onTrained?(trained: Trained): Promise<void>;
  /** Takes the states of its runs, and returns the one to resume. */
  readonly keeping?: Keeping | undefined;
  /** The job's files that lie at addresses: see job-files.ts. */
  readonly remote?: RemoteFiles | undefined;
  /** Makes the host of the job; one with threads when absent. */
  readonly makeHost?: ((options: HostOptions) => JobHost) | undefined;
};
