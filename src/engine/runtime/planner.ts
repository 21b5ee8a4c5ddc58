// Makes the plan of a run (plan.ts): checks what the program declares, and allocates its tables, buffers and logs.
import { minBy } from '../../base/lists.ts';
import { numberWorkers } from '../../base/assignment.ts';
import { limits } from '../../base/limits.ts';
import { SystemError, toFault, withLocation } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { align } from '../memory/address.ts';
import { allocateCleared, type Arena } from '../memory/arena.ts';
import { planPieces } from '../memory/pieces.ts';
import { splitRange, type Range } from '../../base/ranges.ts';
import { planBoard } from './scheduled/board.ts';
import { shouldReplicateSchedule } from '#node/engine/runtime/scheduled/replicated';
import { planScratch } from './scratch.ts';
import { allocateLogs } from '../parameter-server/delta-log.ts';
import { fillTable } from '../parameter-server/initial.ts';
import { planReplication } from '#node/engine/parameter-server/replicas/plan';
import { favoursFlatTrees } from '../parameter-server/replicas/merge-tree.ts';
import { choosePace } from '../parameter-server/replicas/pace.ts';
import { checkReplaced, isLockStep, planTables } from '../parameter-server/table.ts';
import { getRowTraffic } from '../program/internals.ts';
import { countClocks, requireList } from '../program/module.ts';
import type { AnyProgram, BufferSpec, Setup } from '../program/program.ts';
import {
  fillStates,
  createInitialStates,
  partitionStateBuffer,
  planStates,
  stateBytes,
} from './partition-state.ts';
import type { TableSpec } from '../parameter-server/types.ts';
import {
  checkNotReplicated,
  checkShareable,
  completeSpecs,
  listUnfilled,
  planRemoteRows,
} from './plan-tables.ts';
import {
  findWorkerPartitions,
  listHostWorkers,
  runsSchedule,
  selectArena,
  type ClusterInfo,
  type ProgramSource,
  type RunPlan,
  type RunRequest,
} from './plan.ts';

/** Size of the directory of created tables: a header, and an entry per table. */
const createdBytes = 16 + limits.tablesMax * limits.createdTableBytes;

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
    const remedy = msg`use fewer hosts, or start a new run with more --partitions`;
    throw new SystemError('ERR_CONFIG', msg`${rule}, got ${partitions}\n${remedy}`);
  }
  if (partitions > limits.partitionsMax) {
    const rule = msg`--partitions must be at most ${limits.partitionsMax}`;
    throw new SystemError('ERR_CONFIG', msg`${rule}, got ${partitions}`);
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
  const states = call('local', () => createInitialStates(program, setup));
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

/** Clears the program's `summedBuffer`. @throws ERR_PROGRAM if the run cannot sum it */
function planSummedBuffer(
  arena: Arena,
  { name: program, summedBuffer: name }: AnyProgram,
  plan: Pick<RunPlan, 'buffers' | 'bufferBytes' | 'scheduled' | 'pipeline' | 'cluster'>,
): RunPlan['summed'] {
  if (name === undefined) return undefined;
  const refuse = (rule: string): never => {
    throw new SystemError('ERR_PROGRAM', `${program}: summedBuffer ${rule}`);
  };
  if (!plan.scheduled || plan.pipeline > 0) refuse('requires a schedule without a pipeline');
  const names = Object.keys(plan.buffers);
  if (!names.includes(name))
    refuse(`must name a buffer, got "${name}"; the program declares ${names.join(', ') || 'none'}`);
  const [at, bytes] = [plan.buffers[name]!, plan.bufferBytes[name]!];
  if (bytes % 4 !== 0 || bytes > limits.summedBytesMax)
    refuse(`must be whole i32, in at most ${limits.summedBytesMax} bytes, got ${bytes} bytes`);
  arena.wipe(at, bytes);
  return { at, length: bytes / 4, staging: plan.cluster ? arena.allocate(bytes) : 0 };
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
  if (cluster && runsSchedule(cluster)) return { first: 0, last: cluster.workers };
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

type AllocatedPlan = {
  readonly plan: RunPlan;
  readonly specs: readonly TableSpec[];
  readonly setup: Setup<unknown>;
};

const noLogs = { at: 0, bytes: 0, first: 0, grows: false };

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
  const partitions = choosePartitions(program, request, {
    setup: requested,
    isSharded: topology !== undefined,
  });
  const setup: Setup<unknown> = { ...requested, partitions };
  checkPartitions(program, request.program, setup);
  const call = createProgramCaller(program);
  const declared = call('tables', () => requireList(program.tables(setup), 'tables'));
  const specs = completeSpecs(declared, request, { program, workers: total });
  const isScheduled = program.schedule !== undefined;
  const isSharded = topology !== undefined && !isScheduled;
  const programArena = selectArena(arena, request.check);
  const tables = planTables(programArena, specs, request.policy, (rows) =>
    isSharded ? splitRange(rows, topology.size, topology.rank) : { first: 0, last: rows },
  );
  if (program.schedule) checkNotReplicated(tables, 'of a program with schedule');
  if (topology !== undefined && program.schedule !== undefined) checkShareable(program, tables);
  const buffers = planBuffers(arena, program, { setup, call, programArena });
  const deltaBytes = querySize(program, 'deltaBytes', { setup, call });
  const clocks = call('clocks', () => countClocks(program, setup));
  const pipeline = checkPipeline(program, call('pipeline', () => program.pipeline?.(setup)) ?? 0);
  const lockStep = isLockStep(tables) && pipeline === 0;
  const cluster = topology && {
    ...topology,
    firstWorker: hosts[topology.rank]?.first ?? 0,
    workers: total,
    hosts,
    clocks,
    replicatesSchedule: shouldReplicateSchedule({ program, request, setup }, topology),
    remoteRows: isScheduled ? [] : tables.map((table) => planRemoteRows(arena, table, lockStep)),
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
    rowTraffic: specs.map(getRowTraffic),
    created,
    ...buffers,
    pieces: call('pieces', () => planShardedState(arena, program, setup)),
    scratch,
    board: isScheduled ? planBoard(arena, workers) : 0,
    signals: isScheduled ? allocateCleared(arena, workers * 4) : 0,
  };
  checkReplaced(tables, lockStep && !isScheduled && !request.audit);
  const run = { workers, scheduler: threads, cluster, pipeline, scheduled: isScheduled };
  const summed = planSummedBuffer(arena, program, { ...run, ...buffers });
  const plan = { ...request, partitions, ...run, ...planned, summed, lockStep, logs: noLogs };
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
  const staleness = Math.min(
    cap || 1,
    minBy(tables, ({ policy }) => policy.staleness || 1),
  );
  const isExplicit = tables.some(
    ({ id, access }) => access === 'replicated' && (specs[id]!.staleness ?? cap) < Infinity,
  );
  const pace = choosePace(
    { clocks: cluster.clocks, passClocks, hosts: cluster.size },
    { staleness, isExplicit },
  );
  // The trees decide how sums are rounded. With an explicit staleness, the link must not change the result.
  const isFlat = !isExplicit && favoursFlatTrees(cluster);
  const rounds = { pace, isFlat, firstClock: (resume?.pass ?? 0) * passClocks, audit, cap };
  const replication = yield* planReplication(arena, tables, specs, { ...rounds, workers: threads });
  return { ...plan, cluster: { ...cluster, replication } };
}
