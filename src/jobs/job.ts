// Jobs, their events and their results, as plain data. The monitor sends one Job to a host process over IPC. It
// receives JobEvents, then one JobDone or one fault.
import type { KeepOptions } from '../data/copy/copier.ts';
import type { TableFormat } from '../base/files/output-formats.ts';
import type { chooseMove } from './rebalance/policy.ts';
import type { CheckDone } from './simulation/check/result.ts';
import type { SizeEstimate } from '../data/load/spill-policy.ts';
import type {
  Cluster,
  Factor,
  TopicsQuery,
  TopicsListing,
} from '../models/core/predict/listings.ts';
import type { Explanation, ExplainRequest } from '../models/explain/explanation.ts';
import type { EarlyEnd } from '../base/signals.ts';
import type { Evaluation } from '../models/core/evaluate/evaluate.ts';
import type { Checkpointer, Session, TrainOutcome } from '../models/core/model.ts';
import type { Metrics, ModelOptions, ScalarOptions } from '../models/core/options/options.ts';
import type { ClusterConfig } from '../base/cluster-config.ts';
import type { Dataset, RatingNames } from '../engine/dataset/dataset.ts';
import type { LoadOptions } from '../data/load-samples.ts';
import type { Inventory } from '../data/data-files.ts';
import type { Fault } from '../base/errors.ts';
import type { Inspection } from '../data/inspect.ts';
import type { FileFormatOptions } from '../data/probe/shapes.ts';
import type { FileLists, RemoteFiles } from '../base/files/address.ts';
import type { ThresholdSpec } from '../models/metrics/operating-point.ts';
import type { LinkStatistics } from '../engine/transport/network.ts';
import type { HostStatus, ScheduleEvent } from '../engine/program/events.ts';
import type { ThreadProfile } from '../engine/runtime/meter/thread-profile.ts';
import type { SendOptions } from '../engine/runtime/plan.ts';
import type { HostOptions, JobHost } from '../engine/supervisor/host.ts';
import type { Consistency, Policy } from '../engine/parameter-server/freshness.ts';
import type { ObjectivePoint } from '../engine/simulator/objective.ts';
import type { Preview } from './predict/preview.ts';
import type { DataSummary } from './read/data-summary.ts';
import type { NetworkOptions } from '../engine/simulator/options.ts';
import type { VirtualRun } from '../engine/simulator/simulated-runs.ts';
import type { SamplesOptions, TableOptions } from '../data/load/sample-options.ts';
import type { CorpusOptions, TextOptions } from '../data/corpus/options.ts';
import type { OpenOptions } from '../data/tasks.ts';
import type { ScalingPrediction } from './scaling/prediction.ts';
import type { SearchSummary } from '../models/search/tune.ts';
import type { SearchSpec } from './search/spec.ts';
import type { HoldoutSpec, HoldoutEvaluation } from './evaluate/holdout-types.ts';
import type { InvalidRowReport } from '../base/invalid-rows.ts';
import type { RowCounts } from '../base/row-counts.ts';
import { formatMessage, type Message, type Wording } from '../base/message.ts';
import type { SettingMap, Settings } from '../models/core/settings/settings.ts';
import type { RoleOptions } from '../data/load-vectors.ts';
import type { MapSettings } from '../models/cluster-map/options.ts';
import type { OptionSources } from '../models/core/settings/sources.ts';

export type InputOptions = FileFormatOptions & {
  /** CSV: name or number of the label column, or `last`. */
  readonly label: string;
  /** Types and roles of a table's columns. */
  readonly table?: TableOptions | undefined;
  /** Size to which images are scaled. */
  readonly imageSize?: SamplesOptions['imageSize'];
  /** How to open compressed and converted files. `given`: input that is passed as text in memory. */
  readonly opening?: OpenOptions &
    Pick<LoadOptions, 'given' | 'namesWrappers' | 'keepsPositions' | 'legacyTypes'>;
  readonly corpus?: CorpusInputOptions;
  /** Names or numbers of the columns of ratings. */
  readonly columns?: RatingNames;
};

type CorpusInputOptions = Pick<
  CorpusOptions,
  'vocabulary' | 'documents' | 'textColumn' | 'dateColumn' | 'nameColumn' | keyof TextOptions
>;

/** Restricts how training data is read: to suit all candidates of a search, or to get the columns that a checkpoint has. */
export type ReadingRules = Pick<
  SamplesOptions,
  | 'needsOrigin'
  | 'roundedRatio'
  | 'examinesSkippedRows'
  | 'keepsLabelTexts'
  | 'mergesMarkers'
  | 'appendsClasses'
  | 'ignoresSigns'
  | 'imputesUnreadable'
  | 'keepsUnixTimes'
  | 'keepsUnnamedParts'
  | 'manyCategories'
  | 'distinctValuesMax'
  | 'hasRatingIds'
  | 'splitsTagsIntoWords'
  | 'keepsWeightLayout'
  | 'keepsPositions'
  | 'keepsColumns'
  | 'legacyTypes'
> &
  Pick<CorpusOptions, 'keepsRawWords'> & {
    readonly ignoresValidationWeights?: boolean;
    /** A warm start does not take the options of its model. */
    readonly inheritsNoOptions?: boolean;
  };

/** What an attempt knows of its launch. */
export type LaunchInfo = {
  /** Who restarts the job. `scheduler`: Slurm or torchrun. */
  readonly by: 'launch' | 'kubernetes' | 'scheduler';
  /** The same for all attempts. */
  readonly id: string;
  /** From 0. A pod does not know it. */
  readonly attempt?: number | undefined;
  /** The files that an earlier host has listed. */
  readonly inventory?: Inventory;
  /** Under a scheduler, for an update: tells apart the runs of one command on other rows. */
  readonly dataHash?: string | undefined;
  readonly hasTrained?: true;
  /** When the newest checkpoint that the launcher has heard of was written. */
  readonly lastCheckpoint?: string;
  /** An earlier rank 0 was allowed to save the model. */
  readonly mayBeSaved?: true;
  /** The size that an elastic run may reach. */
  readonly planned?: { readonly hosts: number; readonly workers: number } | undefined;
};

export type TrainJob = {
  readonly command: 'train';
  /** A built-in model's name, or the path of a module that exports `program`. */
  readonly model: string;
  readonly data: readonly string[];
  readonly test: readonly string[];
  /** Directory to save the model in; undefined saves nothing. */
  readonly out: string | undefined;
  /** Directory for the model if it cannot be written to `out`. */
  readonly fallbackOut?: string | undefined;
  readonly threads: number;
  /** How a run chooses its number of workers: see `Session.byWork`. */
  readonly byWork?: boolean | undefined;
  /** True if the user set no staleness. Built-in models then use a looser bound on several hosts. */
  readonly byHosts?: boolean | undefined;
  /** The staleness if the user set it: it then caps the bounds of replicated rows. */
  readonly stalenessCap?: number | undefined;
  readonly consistency: Consistency;
  readonly staleness: number;
  readonly partitions: number | undefined;
  readonly maxIter: number | undefined;
  readonly tol: number | undefined;
  readonly randomState: number;
  readonly audit: boolean;
  /** Whether partitions move away from slow hosts. Default: if that keeps the model's bits. */
  readonly rebalance?: boolean | undefined;
  /** The options that the user has written. A warning names any that have no effect. */
  readonly sources?: OptionSources | undefined;
  /** Kernels are checked for accesses out of bounds. */
  readonly check?: boolean | undefined;
  readonly pushTimeoutMs: number;
  readonly input: InputOptions;
  /** Options of the model, checked against its OptionSpecs. */
  readonly options: ModelOptions;
  /** This host's place in a multi-host run; absent for a single host. */
  readonly cluster?: ClusterConfig | undefined;
  /** How deltas are sent between hosts. Default: at full precision, without delay. */
  readonly sending?: SendOptions | undefined;
  /** Directory and interval for checkpoints. `fresh`: do not resume from an existing checkpoint. */
  readonly checkpoint?: {
    readonly directory: string;
    readonly everyMs: number;
    readonly fresh: boolean;
  };
  /** Set if the job is restarted automatically. `fresh` then keeps the states that an earlier attempt wrote. */
  readonly launch?: LaunchInfo | undefined;
  /** Directory for documents and rows that are spilled to disk. */
  readonly spill?: string | undefined;
  /** Memory limit for data and training, in bytes. Rows that do not fit are read from disk. */
  readonly memory?: number | undefined;
  /** Directory of the saved model that training continues from. */
  readonly warmStart?: string | undefined;
  /** Directory of the saved model whose settings the training takes. */
  readonly settings?: string | undefined;
  /** What the job has taken of that model, once it is read. */
  readonly replay?: Pick<SamplesOptions, 'template'> & { readonly settings: Settings };
  readonly reading?: ReadingRules | undefined;
  /** Columns with the group and the time of each row. */
  readonly apart?: { readonly group?: string; readonly time?: string };
  /** Rows of the training data that are held out to evaluate the model; none when absent. */
  readonly holdout?: HoldoutSpec | undefined;
  /** A hyperparameter search that precedes the training. */
  readonly search?: SearchSpec | undefined;
  /** The class of interest, and the threshold for it. */
  readonly wish?: ThresholdSpec | undefined;
  /** The run is watched: every host reports its state several times a second, or every second if it is only `listed`. */
  readonly watched?: boolean | 'listed' | undefined;
  /** The run is profiled: every thread reports its times at its end. `capturing`: and calls of custom kernels. */
  readonly profiled?: boolean | 'capturing' | undefined;
  /** Directory for the record that `replay` needs. */
  readonly record?: string | undefined;
};

/** Common part of the jobs that apply a saved model to data. */
type ScoringJob = Pick<TrainJob, 'cluster' | 'launch' | 'sources'> & {
  readonly modelDirectory: string;
  /** The module of the custom algorithm that has trained the model. */
  readonly program?: string | undefined;
  readonly data: readonly string[];
  readonly threads: number;
  /** Memory limit for data and model, in bytes. Default: most of the machine's memory. */
  readonly memory?: number | undefined;
  readonly input: InputOptions;
};

export type PredictJob = ScoringJob & {
  readonly command: 'predict';
  /** File to write, one prediction a line; undefined is standard output. */
  readonly out: string | undefined;
  readonly probabilities: boolean;
  /** Output format; plain lines by default. */
  readonly as?: TableFormat | undefined;
  /** Columns of the input to write before the predictions, in place of the row IDs. Needs `as`. */
  readonly keep?: KeepOptions | undefined;
  /** If set, returns a preview of this many rows instead of writing a line for every row. */
  readonly previewRows?: number | undefined;
  /** For csv: do not escape cells that a spreadsheet would evaluate as formulas. */
  readonly raw?: boolean | undefined;
  /** Inverse transform: the input holds codes, and the reconstructed rows are written. */
  readonly inverse?: boolean | undefined;
};

export type EvaluateJob = ScoringJob & {
  readonly command: 'evaluate';
  /** The column with the sample weights of the metrics. */
  readonly weights?: string;
  /** HTML file to write, and the command line that it shows. */
  readonly page?: { readonly file: string; readonly command: string } | undefined;
  /** For ranking metrics: the files of training ratings, and the number of items to recommend. */
  readonly ranking?: { readonly seen: readonly string[]; readonly top: number } | undefined;
};

/** Runs a train job on simulated hosts, once per policy. */
export type SimulateJob = {
  readonly command: 'simulate';
  /** Its policy, threads and output directory are ignored. */
  readonly train: TrainJob;
  readonly hosts: number;
  readonly threads: number;
  readonly network: NetworkOptions;
  /** Virtual time for the push of one partition, with its unit. */
  readonly push: string;
  /** Seed for simulated delays, packet losses and stragglers. The train job has a separate seed. */
  readonly seed: number;
  readonly policies: readonly Policy[];
  /** Target objective. Default: slightly above the final objective of bsp. */
  readonly objective: number | undefined;
  /** Also predict the real time of the training on 1 to 64 hosts. */
  readonly predicts?: boolean;
  /** Check the user's program instead: see simulation/check. */
  readonly checks?: boolean;
};

export type InspectJob = {
  readonly command: 'inspect';
  /** The result may be kept, so it has no cell of a dropped column. */
  readonly omitsCells?: boolean;
  readonly data: readonly string[];
  readonly threads: number;
  readonly input: InputOptions;
};

/** Converts a saved model to another program's format, or back: see convert.ts. */
export type ConvertJob = {
  readonly command: 'convert';
  readonly from: string;
  readonly to: string;
};

/** `keep` and `raw` apply to the file `ask.rows`. */
export type ExplainJob = Omit<ScoringJob, 'memory'> &
  Pick<PredictJob, 'keep' | 'raw'> & {
    readonly command: 'explain';
    /** Rows to explain the model with. If they have labels, the explanation shows the loss without each column. */
    readonly data: readonly string[];
    readonly ask: Omit<ExplainRequest<never>, 'data' | 'rowsFormat'>;
  };

export type TopicsJob = Omit<ScoringJob, 'memory'> & {
  readonly command: 'topics';
  /** The training documents, for their names and dates. If empty, documents are shown by number. */
  readonly data: readonly string[];
  readonly ask: TopicsQuery;
  readonly page: { readonly file: string; readonly title: string } | undefined;
};

/** Recommends items to users, by a saved model of ratings. */
export type RecommendJob = ScoringJob & {
  readonly command: 'recommend';
  readonly users: readonly string[];
  /** File with more users. */
  readonly usersFile?: string | undefined;
  /** Instead of named users: all users of the training data. */
  readonly allUsers?: boolean | undefined;
  /** Instead of users: items to find similar items for. */
  readonly items?: readonly string[] | undefined;
  /** Items that are left out of every list. */
  readonly exclude?: readonly string[] | undefined;
  /** File with the only items that are listed. */
  readonly filterFile?: string | undefined;
  /** Files with ratings of these users, which replace the users' training ratings. */
  readonly ratings?: readonly string[] | undefined;
  /** Number of recommendations per user or item. */
  readonly top: number;
  /** Items with fewer ratings are left out. */
  readonly leastRatings: number;
  /** Files of ratings. Items that a user has rated there are not recommended to that user. */
  readonly data: readonly string[];
  /** File to write; undefined is standard output. */
  readonly out: string | undefined;
  readonly json: boolean;
  /** Output format. By default: text for people, or with `json` JSON events. */
  readonly as?: TableFormat | undefined;
  /** For csv: do not escape cells that a spreadsheet would evaluate as formulas. */
  readonly raw?: boolean | undefined;
};

/** Clusters a file of vectors, and draws its map. */
export type MapJob = {
  readonly command: 'map';
  readonly data: readonly string[];
  readonly threads: number;
  readonly input: InputOptions;
  readonly roles: RoleOptions;
  /** The options of UMAP and HDBSCAN that the user set. */
  readonly settings: MapSettings;
  readonly randomState: number;
  /** Number of clusters to print. */
  readonly show: number;
  /** HTML file to write, and the command line that it shows. */
  /** `isDefault`: the user has not named the file. */
  readonly page: {
    readonly file: string;
    readonly title: string;
    readonly command: string;
    readonly isDefault?: boolean;
  };
  /** File for the rows with their clusters and positions. */
  readonly rows:
    | (Pick<PredictJob, 'keep'> & {
        readonly file: string;
        readonly as: TableFormat;
        readonly raw: boolean;
      })
    | undefined;
};

/** Repeats a recorded run on this machine, in one thread. */
export type ReplayJob = {
  readonly command: 'replay';
  readonly directory: string;
  /** The modules of the recorded job that the user has named. */
  readonly programs?: readonly string[];
};

/** The jobs that can run on several hosts. */
export type DistributedJob = TrainJob | PredictJob | EvaluateJob | RecommendJob;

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
  | MapJob
  | RecommendJob;

/** A report of a running job: progress, a note or a warning. */
export type JobEvent<Text = Message> =
  /** Loading progress, in bytes over all files. */
  | {
      /** The type of the event. */
      readonly kind: 'load';
      readonly bytesDone: number;
      readonly bytesTotal: number;
    }
  /** A note, such as the shape of the data. A `transient` one is progress, and the next replaces it. */
  | { readonly kind: 'facts'; readonly text: Text; readonly transient?: true }
  /** `code` is set if the library also emits it as a process warning. */
  | {
      readonly kind: 'warning';
      readonly text: Text;
      readonly code?: 'STOPPED_EARLY';
    }
  /** A host was lost, and all hosts restart from the last checkpoint. */
  | {
      readonly kind: 'restart';
      /** Number of the restart, from 1. 0 means that a spare host replaced one that never started. */
      readonly restart: number;
      readonly restartsMax: number;
      /** Hosts that are left. */
      readonly hosts: number;
      readonly text: Text;
    }
  /** The run starts or continues on other hosts, because some have joined or are about to shut down. This is no restart. */
  | {
      readonly kind: 'resize';
      /** Number of hosts from now on. */
      readonly hosts: number;
      /** Names of the hosts that have joined. */
      readonly joined: readonly string[];
      /** Names of the hosts that have left. */
      readonly left: readonly string[];
      readonly text: string;
    }
  /** Rows move between the hosts, because their speeds differ. Lists are indexed by rank. */
  | {
      readonly kind: 'rebalance';
      /** Finished passes; 0 while the data is loading. */
      readonly iteration: number;
      /** The speed of a thread of each host, relative to the fastest. */
      readonly speeds: readonly number[];
      /** Each host's fraction of the rows before the move. */
      readonly before: readonly number[];
      /** Each host's fraction of the rows from now on. */
      readonly shares: readonly number[];
      readonly text: string;
    }
  /** The run was asked to stop early, and its model is saved in `out`. The scores follow. */
  | { readonly kind: 'saved'; readonly out: string }
  /** Rank 0 has the complete result. From here on it saves the model even if other hosts are lost. */
  | { readonly kind: 'finished' }
  /** Metrics of a training step, e.g. pass, passes, objective, rmse, gap. */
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
      /** Set if the output comes from the scheduler thread. */
      readonly scheduler?: true;
    }
  /** The address where rank 0 waits for the other hosts. */
  | { readonly kind: 'listening'; readonly host: string; readonly port: number }
  /** Predictions for standard output. */
  | { readonly kind: 'output'; readonly text: string };

/** An event with its message as text, by default as the command line shows it. */
export function formatEvent(event: JobEvent, wording?: Wording): JobEvent<string> {
  const hasMessage = event.kind === 'facts' || event.kind === 'warning' || event.kind === 'restart';
  return hasMessage ? { ...event, text: formatMessage(event.text, wording) } : event;
}

/** Shares of a run's time that add up to 1. */
export type TimeShares = Readonly<
  Record<'loading' | 'computing' | 'communication' | 'waiting', number>
> & {
  /** Some hosts compete for the cores of one machine. */
  readonly sharedCores: boolean;
  /** Rank 0 did all the work. */
  readonly trainedAlone: boolean;
};

/** The result of a training. */
export type TrainDone = Omit<TrainOutcome, 'trained' | 'policy' | 'workers'> & {
  /** Name of the model. */
  readonly model: string;
  /** Number of worker threads that trained on this host. */
  readonly threads: number;
  /** Number of hosts. */
  readonly hosts: number;
  /** The consistency model that was used. */
  readonly consistency: Consistency;
  /** The staleness bound that was used. */
  readonly staleness: number;
  /** The random seed. */
  readonly randomState: number;
  /** Wall time of loading, of training, and in total. */
  readonly seconds: { readonly load: number; readonly train: number; readonly total: number };
  /** On several hosts: where the time went. */
  readonly timeShares?: TimeShares;
  /** Peak resident memory of the process, in bytes. */
  readonly memoryBytesMax: number;
  /** Bytes that this host sent to the others. */
  readonly bytesSent: number;
  /** Traffic of this host with each of the others. */
  readonly links: readonly LinkStatistics[];
  /** For models of clusters. */
  readonly clusters?: readonly Cluster[];
  /** The components, for models that compute the share of each. */
  readonly factors?: readonly Factor[];
  /** What became of the records of the training data. Absent if a custom program reads its files itself. */
  readonly rowCounts?: RowCounts;
  /** The target and the feature columns. */
  readonly training?: DataSummary;
  /** If several models were tried: the best, with its options. An ensemble lists its members. */
  readonly bestModel?: {
    readonly model: string;
    readonly options: ScalarOptions;
    readonly members?: readonly {
      readonly model: string;
      readonly options: ScalarOptions;
      readonly weight: number;
    }[];
  };
  /** The results of a hyperparameter search. Options have their command-line names. */
  readonly search?: SearchSummary<ScalarOptions>;
  /** The evaluation on the test set or on held-out rows. */
  readonly test?: HoldoutEvaluation;
  /** Hash of the model's parameters. Equal hashes mean bit-identical models. */
  readonly modelHash: string;
  /** p99 delay of the supervisor's event loop while training, milliseconds. */
  readonly eventLoopLagP99Ms: number;
  /** Directory of the saved model. */
  readonly out: string | null;
  /** Number of restarts after a lost host; absent if there were none. */
  readonly restarts?: number;
  /** The signal or deadline that ended the training early. */
  readonly stoppedEarly?: EarlyEnd;
};

/** Result of one policy, in virtual time. */
export type SimulatedPolicy = Policy &
  Pick<VirtualRun, 'seconds' | 'clocks' | 'waitFraction' | 'traceHash'> & {
    /** Virtual seconds until the global model reached the target objective; null if it never did. */
    readonly secondsToObjective: number | null;
    /** The model's objective at the final parameters. */
    readonly objective: number;
    /** Mean lag of reads, in clocks. */
    readonly meanStaleness: number;
    /** Number of reads for each lag, in clocks. */
    readonly stalenessHistogram: readonly number[];
    /** Mean number of bytes that a host has sent. */
    readonly bytesSentPerHost: number;
    /**
     * The objective of the global model over the whole training, computed from the owners' rows. Empty if the program
     * has no objective.
     */
    readonly objectives: readonly ObjectivePoint[];
    /** End time of each pass, and its mean loss at the parameter values that the workers read. */
    readonly epochs: readonly { readonly seconds: number; readonly loss: number }[];
    readonly modelHash: string;
  };

export type SimulateDone = Pick<SimulateJob, 'hosts' | 'threads'> & {
  /** The seed of the simulation. */
  readonly randomState: number;
  readonly model: string;
  /** The target objective; null if the program has no objective. */
  readonly target: number | null;
  /** Virtual time of a push, and the median time of real pushes on this machine. */
  readonly pushMs: number;
  readonly measuredPushMs: number;
  readonly policies: readonly SimulatedPolicy[];
  readonly prediction?: ScalingPrediction;
  /** Hash of all policies' traces: equal for equal seeds. */
  readonly traceHash: string;
};

export type { CheckDone };

export type ReplayDone = {
  readonly model: string;
  readonly hosts: number;
  readonly objective: number;
  /** Hash of the replayed and of the recorded model: they are equal. */
  readonly modelHash: string;
  /** Number of runs replayed in their recorded order, and number of deterministic runs, which need no record. */
  readonly runs: { readonly replayed: number; readonly deterministic: number };
};

export type MapDone = {
  readonly rows: number;
  readonly dimensions: number;
  /** The columns that were used. `vector` is null for a format without named columns. */
  readonly columns: Readonly<Record<'vector' | 'text' | 'id', string | null>> & {
    readonly colorBy: readonly string[];
  };
  readonly settings: SettingMap;
  /** The largest first. A typical row has its index in the data, from 0. */
  readonly clusters: readonly {
    readonly cluster: number;
    readonly rows: number;
    readonly typical: { readonly index: number; readonly id?: string; readonly text?: string };
  }[];
  readonly noiseRows: number;
  readonly page: string;
  readonly out: string | null;
};

/** `rowCounts`: of the data that a saved model was applied to. */
export type JobDone = CommandResult & { readonly rowCounts?: RowCounts };

type CommandResult =
  | { readonly command: 'inspect'; readonly files: readonly Inspection[] }
  | (MapDone & { readonly command: 'map' })
  | { readonly command: 'replay'; readonly result: ReplayDone }
  | { readonly command: 'simulate'; readonly result: SimulateDone | CheckDone }
  | { readonly command: 'train'; readonly result: TrainDone }
  | {
      readonly command: 'predict';
      readonly rows: number;
      readonly out: string | null;
      /** Those of the `rows` that have no prediction. */
      readonly invalidRows?: InvalidRowReport;
      /** The preview, if the job asked for one. */
      readonly preview?: Preview;
    }
  | (Evaluation & {
      readonly command: 'evaluate';
      readonly model: string;
      readonly rows: number;
      /** The page that was written. */
      readonly page?: string;
      /** The model is a recommender with times, whose baseline is the recent best sellers. */
      readonly hasTrends?: true;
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
  readonly end: Pick<TrainDone, 'nIter' | 'stoppedEarly'>;
  readonly test: HoldoutEvaluation | undefined;
};

export type JobHooks = {
  onEvent(event: JobEvent): void;
  readonly signal: AbortSignal;
  /** Resolves when standard output can take more text, or when the job is stopped. */
  outputDrained?(): Promise<void>;
  /**
   * Called once the job can end early, with a function that requests it. `request` returns the reason if it refuses.
   * Otherwise it returns undefined, and the job finishes with its current state.
   */
  onCanEndEarly?(request: (by: EarlyEnd) => string | undefined): void;
  /** If the job has a checkpoint folder, called with a function that requests a checkpoint after the current pass. */
  onCanCheckpoint?(request: () => void): void;
  /** Like `onCanCheckpoint`, but the job then waits to be stopped. It calls `onPaused` once that checkpoint is saved. */
  onCanPause?(request: () => void): void;
  onPaused?(): void;
  /** Set if `perpetuum launch` may restart the job: see launcher/ledger.ts. */
  readonly launcher?: {
    onInventory(inventory: Inventory): void;
    onCheckpoint(written: string): void;
    /** This host cannot take part. */
    onUnfit(fault: Fault): void;
    /** On rank 0: resolves when the launcher has heard all that was said so far. */
    sync(): Promise<void>;
    /** Resolves when the model may be saved. */
    requestCommit(result: Partial<TrainDone>): Promise<void>;
  };
  onTrained?(trained: Trained): Promise<void>;
  /** Saves the checkpoints of the job's runs, and returns the one to resume from. */
  readonly checkpointer?: Checkpointer | undefined;
  /** Called with the estimated sizes of large training data, before it is parsed. */
  onSizes?(sizes: SizeEstimate): void;
  /** Replaces the policy that moves partitions, and the interval at which it is asked. */
  readonly rebalancing?: { readonly policy: typeof chooseMove; readonly intervalMs: number };
  /** The job's remote files: see job-files.ts. */
  readonly remote?: RemoteFiles | undefined;
  readonly fileLists?: FileLists | undefined;
  /** Creates the job's host. Default: a host with threads. */
  readonly makeHost?: ((options: HostOptions) => JobHost) | undefined;
};
