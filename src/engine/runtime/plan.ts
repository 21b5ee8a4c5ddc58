// The plan of a run: everything a thread needs to take part, as plain data. The supervisor makes it
// once, and actors receive it by structured clone. Large data stays in shared memory.
import { numberWorkers, workerPartitions, type HostWorkers } from '../../base/assignment.ts';
import { assert } from '../../base/assert.ts';
import { limits } from '../../base/limits.ts';
import { SystemError, toFault, withLocation } from '../../base/errors.ts';
import type { Dataset } from '../dataset/dataset.ts';
import { align } from '../memory/address.ts';
import { allocateCleared, type Arena } from '../memory/arena.ts';
import { createGuardedArena } from '../memory/guards.ts';
import { planPieces, type PiecesPlan } from '../memory/pieces.ts';
import type { Policy } from '../parameter-server/freshness.ts';
import type { LockOrderBuffer } from './record/lock-order.ts';
import { splitRange, type Range } from '../../base/ranges.ts';
import { planBoard } from './scheduled/board.ts';
import { planScratch, type ScratchPlan } from './scratch.ts';
import { allocateLogs } from '../parameter-server/delta-log.ts';
import { fillTable } from '../parameter-server/initial.ts';
import { planReplication } from '#node/engine/parameter-server/replicas/plan';
import { chooseLag } from '../parameter-server/replicas/rounds.ts';
import type { ReplicationPlan } from '../parameter-server/replicas/plan.ts';
import { checkReplaced, isLockStep, planTables } from '../parameter-server/table.ts';
import { countClocks, requireList } from '../program/module.ts';
import type { Snapshot } from '../program/passes.ts';
import type { AnyProgram, BufferSpec, Setup } from '../program/program.ts';
import {
  fillStates,
  createInitialStates,
  partitionStateBuffer,
  planStates,
  stateBytes,
} from './partition-state.ts';
import type { PartitionStatePlan } from './partition-state.ts';
import type { TableSpec, TablePlan } from '../parameter-server/types.ts';

/** Source of a program for actors: a built-in name, or the URL of a module that exports `program`. */
export type ProgramSource =
  | { readonly builtIn: string }
  | {
      readonly url: string;
      /** Selects the program's scorer or reader instead of the program itself. */
      readonly part?: 'scorer' | 'reader';
    };

export type RunPlan = ScratchPlan & {
  readonly program: ProgramSource;
  /** URL of the user's kernel module, if the program has one. */
  readonly userKernels: string | undefined;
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
  /** Minimum time between two checkpoints; if absent, none are saved. */
  readonly keepEveryMs?: number | undefined;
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

/** A host's bookkeeping for one table, in a run on several hosts. */
export type ReplicaPlan = {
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

export type ClusterPlan = {
  readonly rank: number;
  readonly size: number;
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
  readonly replicas: readonly ReplicaPlan[];
  /** Present if the run has replicated tables. */
  readonly replication?: ReplicationPlan;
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

/** Size of the directory of created tables: a header, and an entry per table. */
const createdBytes = 16 + limits.tablesMax * limits.createdTableBytes;

/**
 * True if the scheduler shares the first worker's thread. Without a pipeline, the two never compute at the same time.
 * A user's program gets a separate scheduler thread, since the program may print, and keep state in its module.
 */
export const hasInlineScheduler = ({ scheduled, pipeline, program, cluster }: RunPlan): boolean =>
  scheduled && pipeline === 0 && 'builtIn' in program && (cluster?.rank ?? 0) === 0;

/** The thread that runs the scheduler. */
export const findSchedulerThread = (plan: RunPlan): number =>
  hasInlineScheduler(plan) ? 0 : plan.scheduler;

export const ledgerTable = '#ledger';

type PlannedKey =
  | 'planned'
  | 'unfilled'
  | 'exactPrefetch'
  | 'scheduled'
  | 'board'
  | 'signals'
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
export type ClusterInfo = Pick<ClusterPlan, 'rank' | 'size' | 'run' | 'sending'> & {
  /** Worker threads by rank. */
  readonly threads: readonly number[];
};

/**
 * The ledger, a hidden table of an audited run: row w counts the clocks of worker w that were folded in. The ledger
 * stands in for all tables that are read, so it gets the smallest of their staleness bounds.
 */
function ledgerSpec(workers: number, specs: readonly TableSpec[], run: Policy): TableSpec {
  const read = specs.filter(({ access }) => access !== 'none');
  const bounds = read.map(({ staleness = run.staleness }) => staleness);
  const staleness = bounds.length === 0 ? run.staleness : Math.min(...bounds);
  return { name: ledgerTable, rows: workers, columns: 1, type: 'i32', staleness };
}

function planReplica(arena: Arena, table: TablePlan, lockStep: boolean): ReplicaPlan {
  if (table.access === 'replicated') return { deltas: undefined, touched: 0, rowClocks: 0 };
  const allocate = (bytes: number) => allocateCleared(arena, bytes);
  const bytes = (table.cache ? table.cache.slots + 1 : table.rows) * table.rowBytes;
  const deltas = lockStep
    ? undefined
    : { ...table, reducer: undefined, cache: undefined, at: allocate(bytes) };
  const touched = allocate(table.rows + 16);
  const rowClocks = table.access === 'rows' ? allocate(table.rows * 4) : 0;
  return { deltas, touched, rowClocks };
}

/** Arena for memory that a program's kernels write: with guards in a checked run. */
export const selectArena = (arena: Arena, check = false) =>
  check ? createGuardedArena(arena) : arena;

/** @throws ERR_PROGRAM for a replicated table, which the `kind` of table cannot be */
function checkNotReplicated(tables: readonly TablePlan[], kind: string): void {
  const table = tables.find(({ isInPlace }) => isInPlace);
  if (table === undefined) return;
  const rule = `a table ${kind} cannot be replicated`;
  throw new SystemError('ERR_PROGRAM', `table "${table.name}": ${rule}\nremove its access`);
}

/** Allocates a table that is created while `plan` runs, as number `id`. */
export function planTable(
  arena: Arena,
  spec: TableSpec,
  id: number,
  { policy, lockStep, cluster, check }: RunPlan,
): { readonly table: TablePlan; readonly replica: ReplicaPlan | undefined } {
  const [first] = planTables(selectArena(arena, check), [spec], policy, (rows) =>
    findOwnedRows(cluster, rows),
  );
  assert(first !== undefined, 'one table was planned');
  const table = { ...first, id };
  checkNotReplicated([table], 'created during a run');
  if (lockStep && table.policy.consistency !== 'bsp') {
    const rule = `table "${spec.name}": this run is bulk-synchronous, and so is a table created in it`;
    throw new SystemError('ERR_PROGRAM', `${rule}, got staleness ${table.policy.staleness}`);
  }
  return { table, replica: cluster && planReplica(arena, table, lockStep) };
}

/** Refuses sparse tables: hosts of a scheduled run share bytes by their offset in a table, and sparse rows may move. */
function checkShareable(program: AnyProgram, tables: readonly TablePlan[]): void {
  const sparse = tables.find(({ layout }) => layout === 'sparse');
  if (sparse === undefined) return;
  const rule = `a program with schedule has no sparse tables on several hosts`;
  const actual = `${program.name} has "${sparse.name}"`;
  throw new SystemError('ERR_CONFIG', `${rule}, ${actual}: make it dense, or use one host`);
}

/**
 * Validates the pipeline depth. With a pipeline, pushes run while earlier clocks are pulled. Pushes must then read
 * copies, and each clock needs its own log. @throws ERR_PROGRAM if `pipeline` is out of range
 */
function checkPipeline(program: AnyProgram, pipeline: number): number {
  if (Number.isInteger(pipeline) && pipeline >= 0 && pipeline <= limits.pipelineMax)
    return pipeline;
  const rule = `pipeline must be an integer from 0 to ${limits.pipelineMax}`;
  throw new SystemError('ERR_PROGRAM', `${program.name}: ${rule}, got ${pipeline}`);
}

/** Number of partitions. A resumed run keeps the saved number, unless the program's result does not depend on it. */
function choosePartitions(
  program: AnyProgram,
  { resume, partitions }: RunRequest,
  { setup, isSharded }: { readonly setup: Setup<unknown>; readonly isSharded: boolean },
): number {
  if (resume === undefined || resume.partitions === partitions) return partitions;
  if (program.canRepartition?.(setup) === true) return partitions;
  if (!isSharded) return resume.partitions;
  const rule = `the checkpointed run had ${resume.partitions} partitions`;
  const actual = `these hosts split the rows into ${partitions}`;
  throw new SystemError(
    'ERR_CONFIG',
    `${rule}, and ${actual}: resume with the same number of hosts`,
  );
}

/** The runtime's tables, whose names begin with #, may have a row for each partition of the run that was saved. */
function keepSavedRows(spec: TableSpec, resume: Snapshot | undefined): TableSpec {
  const bytes = resume?.parts[spec?.name]?.length ?? resume?.filed?.[spec?.name];
  if (bytes === undefined || !spec.name.startsWith('#')) return spec;
  return { ...spec, rows: Math.max(spec.rows, Math.floor(bytes / align(4 * spec.columns, 16))) };
}

/** An explicit staleness also caps a replicated table that declares a larger one. */
function capStaleness(spec: TableSpec, cap = Infinity): TableSpec {
  const isAbove = spec?.access === 'replicated' && (spec.staleness ?? 0) > cap;
  return isAbove ? { ...spec, staleness: cap } : spec;
}

/** @throws ERR_CONFIG if there are too many partitions, or too few for a user's data-parallel program */
function checkPartitions(
  program: AnyProgram,
  source: ProgramSource,
  { partitions, workers, hosts }: Setup<unknown>,
): void {
  // `ctx.end` of partition 0 must reach rank 0, which ends the run.
  const needed = Math.ceil(workers / hosts[0]!.last);
  if (partitions < needed && program.schedule === undefined && 'url' in source) {
    const rule = `these hosts need at least ${needed} partitions, so that rank 0 has one`;
    const remedy = 'use fewer hosts, or start a new run with more --partitions';
    throw new SystemError('ERR_CONFIG', `${rule}, got ${partitions}\n${remedy}`);
  }
  if (partitions > limits.partitionsMax) {
    const rule = `--partitions must be at most ${limits.partitionsMax}`;
    throw new SystemError('ERR_CONFIG', `${rule}, got ${partitions}`);
  }
}

type ProgramCaller = <T>(what: string, action: () => T) => T;

/** Calls a function of the program; an error says which function threw it. */
const createProgramCaller =
  ({ name }: AnyProgram): ProgramCaller =>
  (what, action) => {
    try {
      return action();
    } catch (thrown) {
      const { code, message } = toFault(thrown, 'ERR_PROGRAM');
      throw new SystemError(code, withLocation(message, `${what} of program "${name}"`), {
        cause: thrown,
      });
    }
  };

/** Calls the program's `deltaBytes` or `scratchBytes`, if it has one. @throws ERR_PROGRAM for NaN and sizes below 0 */
function querySize(
  program: AnyProgram,
  what: 'deltaBytes' | 'scratchBytes',
  { setup, call }: { readonly setup: Setup<unknown>; readonly call: ProgramCaller },
): number | undefined {
  return call(what, () => {
    const bytes = program[what]?.(setup);
    if (bytes === undefined || bytes >= 0) return bytes;
    throw new SystemError(
      'ERR_PROGRAM',
      `${what} must be a number of bytes, 0 or more, got ${bytes}`,
    );
  });
}

/** Allocates in `programArena` the buffers that a program names, and the buffer for the state of its partitions. */
function planBuffers(
  arena: Arena,
  program: AnyProgram,
  {
    setup,
    call,
    programArena,
  }: { setup: Setup<unknown>; call: ProgramCaller; programArena: Arena },
): Pick<RunPlan, 'buffers' | 'bufferBytes' | 'ownBuffers' | 'ownState'> {
  const states = call('own', () => createInitialStates(program, setup));
  const ownState = states && planStates(states);
  const stateSpec: BufferSpec[] = [];
  if (ownState) stateSpec.push({ name: partitionStateBuffer, bytes: stateBytes(ownState) });
  const buffers: Record<string, number> = {};
  const bufferBytes: Record<string, number> = {};
  const ownBuffers: string[] = [];
  for (const { name, bytes, at } of call('buffers', () => [
    ...requireList<BufferSpec>(program.buffers?.(setup) ?? [], 'buffers'),
    ...stateSpec,
  ])) {
    if (at === undefined) ownBuffers.push(name);
    buffers[name] = at ?? programArena.allocate(bytes);
    bufferBytes[name] = bytes;
  }
  if (states) fillStates(arena, { ownState, buffers }, states);
  return { buffers, bufferBytes, ownBuffers, ownState };
}

/** Allocates the directories of sharded state. A piece gets memory when it is made, or arrives from another host. */
function planShardedState(
  arena: Arena,
  program: AnyProgram,
  setup: Setup<unknown>,
): RunPlan['pieces'] {
  const counts = Object.entries(program.pieces?.(setup) ?? {});
  return Object.fromEntries(counts.map(([name, count]) => [name, planPieces(arena, count)]));
}

/** Default size of a push's delta log, for scheduled programs without `deltaBytes`. Their logs are sent as they are, so they cannot grow. */
function defaultDeltaBytes({ tables, program }: RunPlan): number {
  if (tables.length === 0 && 'builtIn' in program) return 0;
  const dense = tables.filter((table) => table.layout === 'dense' && table.access !== 'owned');
  const denseBytes = dense.reduce((sum, table) => sum + table.rows * table.rowBytes, 0);
  return Math.min(denseBytes + 2 ** 20, 2 ** 26);
}

/** Range of the partitions, or in a scheduled run of the workers, whose delta logs this host has. */
function findLoggedRange(plan: RunPlan): Range {
  const { scheduled, workers, cluster } = plan;
  if (!scheduled) {
    return {
      first: findWorkerPartitions(plan, 0).first,
      last: findWorkerPartitions(plan, workers - 1).last,
    };
  }
  if (cluster?.rank === 0) return { first: 0, last: cluster.workers };
  return listHostWorkers(plan)[cluster?.rank ?? 0] ?? { first: 0, last: workers };
}

/** Allocates the delta logs of this host. `declared`: the program's `deltaBytes`. */
function planLogs(arena: Arena, plan: RunPlan, declared: number | undefined): RunPlan['logs'] {
  const { first, last } = findLoggedRange(plan);
  const grows = declared === undefined && !plan.scheduled;
  const bytes = align(grows ? 0 : (declared ?? defaultDeltaBytes(plan)), 4096) + 4096;
  return {
    at: allocateLogs(arena, bytes, (last - first) * (plan.pipeline + 1)),
    bytes,
    first,
    grows,
  };
}

/**
 * Replicated tables and those with declared rows are the large ones. A function may keep state between its calls, so one thread calls it for all
 * rows in order.
 */
const listUnfilled = (specs: readonly TableSpec[]): readonly number[] =>
  specs.flatMap(({ access, initial }, id) =>
    (access === 'rows' || access === 'replicated') && typeof initial === 'object' ? [id] : [],
  );

/** The tables of a run: those that the program declares, fitted to the request, and the ledger of an audit. */
function completeSpecs(
  declared: readonly TableSpec[],
  { resume, stalenessCap, audit, policy }: RunRequest,
  { program, workers }: { readonly program: AnyProgram; readonly workers: number },
): readonly TableSpec[] {
  const specs = declared.map((spec) => capStaleness(keepSavedRows(spec, resume), stalenessCap));
  const hasLedger = audit && program.schedule === undefined;
  return hasLedger ? [...specs, ledgerSpec(workers, specs, policy)] : specs;
}

type AllocatedPlan = {
  readonly plan: RunPlan;
  readonly specs: readonly TableSpec[];
  readonly setup: Setup<unknown>;
};

/** Allocates tables, buffers and logs in the arena and writes down where they are. */
function allocatePlan(
  arena: Arena,
  program: AnyProgram,
  request: RunRequest,
  threads: number,
  topology: ClusterInfo | undefined,
): AllocatedPlan {
  const { options, data, seed } = request;
  const workers = topology === undefined ? (request.workers ?? threads) : threads;
  const total = topology?.threads.reduce((sum, each) => sum + each, 0) ?? workers;
  const hosts = numberWorkers(topology?.threads ?? [workers], topology && request.shares);
  const requested = { options, data, workers: total, hosts, partitions: request.partitions, seed };
  const isDistributed = topology !== undefined;
  const partitions = choosePartitions(program, request, {
    setup: requested,
    isSharded: isDistributed,
  });
  const setup: Setup<unknown> = { ...requested, partitions };
  checkPartitions(program, request.program, setup);
  const call = createProgramCaller(program);
  const declared = call('tables', () => requireList(program.tables(setup), 'tables'));
  const specs = completeSpecs(declared, request, { program, workers: total });
  const isSharded = topology !== undefined && program.schedule === undefined;
  const programArena = selectArena(arena, request.check);
  const tables = planTables(programArena, specs, request.policy, (rows) =>
    isSharded ? splitRange(rows, topology.size, topology.rank) : { first: 0, last: rows },
  );
  if (program.schedule) checkNotReplicated(tables, 'of a program with schedule');
  if (topology !== undefined && program.schedule !== undefined) checkShareable(program, tables);
  const buffers = planBuffers(arena, program, { setup, call, programArena });
  const deltaBytes = querySize(program, 'deltaBytes', { setup, call });
  const clocks = call('clocks', () => countClocks(program, setup));
  const isScheduled = program.schedule !== undefined;
  const pipeline = checkPipeline(program, call('pipeline', () => program.pipeline?.(setup)) ?? 0);
  const lockStep = isLockStep(tables) && pipeline === 0;
  const cluster = topology && {
    rank: topology.rank,
    size: topology.size,
    run: topology.run,
    sending: topology.sending,
    firstWorker: hosts[topology.rank]?.first ?? 0,
    workers: total,
    hosts,
    clocks,
    replicas: isScheduled ? [] : tables.map((table) => planReplica(arena, table, lockStep)),
  };
  const created = arena.allocate(createdBytes);
  arena.clear(created, createdBytes);
  const scratch = {
    at: planScratch(arena, threads),
    bytes: querySize(program, 'scratchBytes', { setup, call }) ?? limits.runScratchBytes,
  };
  const planned = {
    tables,
    planned: tables.length,
    unfilled: request.hasThreads === true && !isScheduled ? listUnfilled(specs) : [],
    exactPrefetch: program.exactPrefetch === true,
    created,
    ...buffers,
    pieces: call('pieces', () => planShardedState(arena, program, setup)),
    scratch,
    board: isScheduled ? planBoard(arena, workers) : 0,
    signals: isScheduled ? allocateCleared(arena, workers * 4) : 0,
  };
  checkReplaced(tables, lockStep && !isScheduled && !request.audit);
  const run = { workers, scheduler: threads, cluster, pipeline, scheduled: isScheduled };
  const base = { ...request, partitions, ...run, ...planned, lockStep };
  const plan = { ...base, logs: { at: 0, bytes: 0, first: 0, grows: false } };
  return { plan: { ...plan, logs: planLogs(arena, plan, deltaBytes) }, specs, setup };
}

/** Bytes that are cleared in one step. */
const stepBytes = 16 * 2 ** 20;

/** Plans a run, and gives its tables their initial values. Works in steps, since large tables take long. */
export function* planRun(
  arena: Arena,
  program: AnyProgram,
  request: RunRequest,
  threads: number,
  topology?: ClusterInfo,
): Generator<void, RunPlan> {
  const uncleared: { readonly at: number; readonly bytes: number }[] = [];
  const clear = (at: number, bytes: number) => void uncleared.push({ at, bytes });
  const { plan, specs, setup } = allocatePlan(
    { ...arena, clear },
    program,
    request,
    threads,
    topology,
  );
  for (const { at, bytes } of uncleared) {
    for (let done = 0; done < bytes; done += stepBytes) {
      arena.clear(at + done, Math.min(stepBytes, bytes - done));
      yield;
    }
  }
  const call = createProgramCaller(program);
  for (const [id, { initial }] of specs.entries()) {
    if (initial === undefined || plan.unfilled.includes(id)) continue;
    const filling = fillTable(arena, plan.tables[id]!, {
      initial,
      seed: plan.seed,
      part: 0,
      parts: 1,
    });
    while (call('initial values', () => filling.next()).done !== true) yield;
  }
  const { cluster, tables, audit, resume, stalenessCap: cap = Infinity } = plan;
  if (!cluster || !tables.some(({ access }) => access === 'replicated')) return plan;
  const passClocks = program.passClocks?.(setup) ?? cluster.clocks;
  const lag = chooseLag(Math.min(cap || 1, ...tables.map(({ policy }) => policy.staleness || 1)));
  const rounds = { passClocks, firstClock: (resume?.pass ?? 0) * passClocks, audit, cap, lag };
  const replication = yield* planReplication(arena, tables, specs, rounds);
  return { ...plan, cluster: { ...cluster, replication } };
}
