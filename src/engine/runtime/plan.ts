// The plan of a run: everything a thread needs to take part, as plain data. The supervisor makes it
// once (planner.ts), and actors receive it by structured clone. Large data stays in shared memory.
import { workerPartitions, type HostWorkers } from '../../base/assignment.ts';
import type { Link } from '../../base/link.ts';
import type { Dataset } from '../dataset/dataset.ts';
import type { Arena } from '../memory/arena.ts';
import { createGuardedArena } from '../memory/guards.ts';
import type { PiecesPlan } from '../memory/pieces.ts';
import type { Policy } from '../parameter-server/freshness.ts';
import type { LockOrderBuffer } from './record/lock-order.ts';
import { splitRange, type Range } from '../../base/ranges.ts';
import type { ScratchPlan } from './scratch.ts';
import type { ReplicationPlan } from '../parameter-server/replicas/plan.ts';
import type { RowTraffic } from '../program/internals.ts';
import type { Snapshot } from '../program/passes.ts';
import type { PartitionStatePlan } from './partition-state.ts';
import type { TablePlan } from '../parameter-server/types.ts';

/** Source of a program for actors: a built-in name, or the URL of a module that exports `program`. */
export type ProgramSource =
  | { readonly builtIn: string }
  | {
      readonly url: string;
      /** Selects the program's scorer, recommender or reader instead of the program itself. */
      readonly part?: 'scorer' | 'recommender' | 'reader';
    };

export type RunPlan = ScratchPlan & {
  readonly program: ProgramSource;
  /** URL of the user's kernel module, if the program has one. */
  readonly userKernels: string | undefined;
  /** URLs of the modules whose functions a built-in program calls. */
  readonly userModules?: readonly string[] | undefined;
  readonly options: unknown;
  readonly data: Dataset;
  readonly workers: number;
  /** The scheduler's thread number on its host. It comes after all worker threads, including idle ones. */
  readonly scheduler: number;
  readonly partitions: number;
  readonly seed: number;
  readonly policy: Policy;
  /** The staleness that the user has set, if any. It caps the bound of every replicated row. */
  readonly stalenessCap?: number | undefined;
  readonly audit: boolean;
  /** The state of an earlier run that this one resumes. */
  readonly resume?: Snapshot | undefined;
  /** True if the job resumes from a checkpoint, whose contents only rank 0 may have. */
  readonly hasSavedStates?: boolean;
  /** Minimum time between two checkpoints; if absent, none are saved. */
  readonly keepEveryMs?: number | undefined;
  /** Time since the job's last checkpoint, so that the interval also holds over a series of short runs. */
  readonly keptAgoMs?: number | undefined;
  /** Size in bytes above which each host saves its part of the sharded state to files. If absent, no host does. */
  readonly filedFrom?: number | undefined;
  /** Set if the run may be paused (pausing.ts): the most bytes of sharded state that rank 0 collects for that. */
  readonly pauseBytesMax?: number | undefined;
  /** A planted bug, for the tests of the auditor: reads start one clock too early. */
  readonly canary: 'early-read' | undefined;
  readonly tables: readonly TablePlan[];
  /** Tables that the workers fill with initial values when they start: see initialize.ts. */
  readonly unfilled: readonly number[];
  /** See `Program.exactPrefetch`. */
  readonly exactPrefetch: boolean;
  /** By table, for those that `tables()` declared. */
  readonly rowTraffic: readonly RowTraffic[];
  /** Number of tables that `tables()` declared; later ones were created during the run. */
  readonly planned: number;
  /** Address of the directory of created tables: see created-tables.ts. */
  readonly created: number;
  /** True if all tables are bulk-synchronous. Pushes then read in place, and folds are deterministic, at a barrier. */
  readonly lockStep: boolean;
  readonly buffers: Readonly<Record<string, number>>;
  readonly bufferBytes: Readonly<Record<string, number>>;
  /** Directories of sharded state. */
  readonly pieces: Readonly<Record<string, PiecesPlan>>;
  /** Layout of the partitions' state in its buffer; undefined if the program keeps none. */
  readonly ownState: PartitionStatePlan | undefined;
  /** Names of the buffers that the run allocated itself. In a checked run they have guards. */
  readonly ownBuffers: readonly string[];
  /**
   * Delta logs of this host's partitions. In a scheduled run, logs belong to workers instead, and the scheduler's host
   * has the logs of all hosts' workers. See logAddress.
   */
  readonly logs: {
    readonly at: number;
    readonly bytes: number;
    readonly first: number;
    readonly grows: boolean;
  };
  /** In a scheduled run: address of the workers' barrier for collectives, see scheduled/board.ts. */
  readonly board: number;
  /** In a scheduled run: address of the workers' signal counters, see scheduled/signals.ts. */
  readonly signals: number;
  readonly summed: SummedBuffer | undefined;
  /** The program has a schedule. */
  readonly scheduled: boolean;
  /** For a scheduled program: number of clocks that may be scheduled ahead of the clock that is pulled next. */
  readonly pipeline: number;
  /** The run's other hosts; undefined when this host runs it alone. */
  readonly cluster: ClusterPlan | undefined;
  /** For a recorded run: memory that records the order in which threads take the table lock. */
  readonly tickets?: LockOrderBuffer | undefined;
  /** For a watched run: address of the threads' gauges, see gauge.ts. */
  readonly gauges?: number;
};

/** A program's `summedBuffer`: `length` i32 at `at`. On several hosts, `staging` has room for as many. */
type SummedBuffer = Readonly<Record<'at' | 'length' | 'staging', number>>;

/** A host's bookkeeping for the rows of a table that other hosts own. */
export type RemoteRowsPlan = {
  /**
   * Deltas of rows that other hosts own, not yet put into a batch. With a row cache, they are indexed by slot. A
   * lock-step run has none: it sends its logs.
   */
  readonly deltas: TablePlan | undefined;
  /** One u8 a row: 1 if the row has deltas that are not in a batch yet. */
  readonly touched: number;
  /**
   * Freshness of the cached rows, one i32 per row: 1 + the number of other hosts' clocks whose updates the row
   * includes. 0 means that the row has never arrived.
   */
  readonly rowClocks: number;
};

/** Settings for sending deltas. */
export type SendOptions = {
  /** Bandwidth limit per link; undefined for no limit. */
  readonly bytesPerSecond: number | undefined;
  /** If true, idle links are used to send deltas before their clock ends. */
  readonly early: boolean;
  /** Order in which rows are sent early. */
  readonly order: 'magnitude' | 'random' | 'first';
  readonly encoding: 'full' | 'f16' | 'bf16';
};

/** Deltas are sent at full precision, as soon as a clock ends. */
export const defaultSendOptions: SendOptions = {
  bytesPerSecond: undefined,
  early: false,
  order: 'magnitude',
  encoding: 'full',
};

export type ClusterPlan = Link & {
  readonly rank: number;
  readonly size: number;
  /** See `World.joinedRanks`. */
  readonly joinedRanks?: readonly number[] | undefined;
  /** Number of the run in its job: the same on every host. */
  readonly run: number;
  /** Global number of this host's first worker. */
  readonly firstWorker: number;
  readonly workers: number;
  /** Workers of each host, by rank. */
  readonly hosts: readonly HostWorkers[];
  readonly clocks: number;
  readonly sending: SendOptions;
  /** Indexed by table. */
  readonly remoteRows: readonly RemoteRowsPlan[];
  /** Present if the run has replicated tables. */
  readonly replication?: ReplicationPlan;
  /** True if every host runs the schedule, and gets no orders: see scheduled/replicated.ts. */
  readonly replicatesSchedule?: boolean;
};

/** Each host's range of global worker numbers. */
export function listHostWorkers({ workers, cluster }: Pick<RunPlan, 'workers' | 'cluster'>) {
  return cluster?.hosts ?? [{ first: 0, last: workers }];
}

/**
 * Address of the delta log of partition `p`. In a scheduled run, `p` is a global worker number, and each worker has a
 * log for each clock that may be in flight.
 */
export function logAddress({ logs, pipeline }: RunPlan, p: number, clock = 0): number {
  const slots = pipeline + 1;
  return logs.at + ((p - logs.first) * slots + (clock % slots)) * logs.bytes;
}

/** Converts a worker's number on this host to its global number. */
export function toGlobalWorker({ cluster }: RunPlan, worker: number): number {
  return (cluster?.firstWorker ?? 0) + worker;
}

/** Partitions of worker `worker` of this host. */
export function findWorkerPartitions(plan: RunPlan, worker: number): Range {
  return workerPartitions(listHostWorkers(plan), plan.partitions, toGlobalWorker(plan, worker));
}

/** False for a worker of this host without partitions. It only keeps pace with the clocks. */
export function hasPartitions(plan: RunPlan, worker: number): boolean {
  const { first, last } = findWorkerPartitions(plan, worker);
  return last > first;
}

/** Rows of a table that this host owns: all of them in a single-host run. */
export function findOwnedRows(cluster: ClusterPlan | undefined, rows: number): Range {
  return splitRange(rows, cluster?.size ?? 1, cluster?.rank ?? 0);
}

/** True if this host runs the schedule of a scheduled run. */
export const runsSchedule = (cluster: ClusterPlan | undefined): boolean =>
  (cluster?.rank ?? 0) === 0 || cluster?.replicatesSchedule === true;

/** True for a copy of rank 0's scheduler. It neither reports nor saves. */
export const isFollower = ({ cluster }: RunPlan): boolean =>
  cluster?.replicatesSchedule === true && cluster.rank > 0;

/**
 * True if the scheduler shares the first worker's thread. Without a pipeline, the two never compute at the same time.
 * A user's program gets a separate scheduler thread, since the program may print, and keep state in its module.
 */
export const hasInlineScheduler = ({ scheduled, pipeline, program, cluster }: RunPlan): boolean =>
  scheduled && pipeline === 0 && 'builtIn' in program && runsSchedule(cluster);

/** The thread that runs the scheduler. */
export const findSchedulerThread = (plan: RunPlan): number =>
  hasInlineScheduler(plan) ? 0 : plan.scheduler;

export const ledgerTable = '#ledger';

type PlannedKey =
  | 'planned'
  | 'unfilled'
  | 'exactPrefetch'
  | 'rowTraffic'
  | 'scheduled'
  | 'board'
  | 'signals'
  | 'summed'
  | 'created'
  | 'tables'
  | 'lockStep'
  | 'buffers'
  | 'bufferBytes'
  | 'ownBuffers'
  | 'pieces'
  | 'ownState'
  | 'scratch'
  | 'logs'
  | 'pipeline'
  | 'workers'
  | 'scheduler'
  | 'cluster'
  | 'tickets'
  | 'gauges';
export type RunRequest = Omit<RunPlan, PlannedKey> & {
  /** If true, the run uses only the rows of this host, independent of the job's other hosts. */
  readonly local?: boolean;
  /** True if the run continues an earlier run of this job, which paused for a checkpoint. */
  readonly goesOn?: boolean;
  /** See `World.shares`. */
  readonly shares?: readonly number[] | undefined;
  /** True if the workers have threads of their own, on which they can initialize tables. */
  readonly hasThreads?: boolean;
  /** Maximum useful number of workers in a run on one host; default: one per thread. */
  readonly workers?: number;
};

/** The hosts of a run, as its plan needs to know them. */
export type ClusterInfo = Pick<
  ClusterPlan,
  'rank' | 'size' | 'run' | 'sending' | 'roundTripMs' | 'joinedRanks'
> & {
  /** Worker threads by rank. */
  readonly threads: readonly number[];
  /** See `World.isMixed`. */
  readonly isMixed?: boolean | undefined;
};

/** Arena for memory that a program's kernels write: with guards in a checked run. */
export const selectArena = (arena: Arena, check = false) =>
  check ? createGuardedArena(arena) : arena;

/** True if pushes read nothing but replicated tables between two barriers. Their rounds then bound the staleness alone. */
export const readsOnlyReplicas = ({ cluster, tables }: RunPlan): boolean =>
  cluster?.replication !== undefined &&
  tables.every(({ access, barrierOnly }) => access === 'replicated' || barrierOnly);
