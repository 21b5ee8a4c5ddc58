// Runs programs of the library, and reads their buffers.
import { unreachable } from '../../../base/assert.ts';
import { chooseWorkerCount, evenOutWorkers, isWorthWaiting } from '../../../base/threads.ts';
import { collective } from '../../../base/collective.ts';
import { defaultPartitionCount, minPartitions } from '../../../base/world.ts';
import type { Dataset } from '../../../engine/dataset/dataset.ts';
import type { AnyProgram, Setup } from '../../../engine/program/program.ts';
import { runWithCheckpoints } from '#node/engine/supervisor/checkpoint-barrier';
import { describeAudit } from '../../../engine/supervisor/audit-summary.ts';
import type { Policy, RunHooks, RunResult } from '../../../engine/supervisor/host.ts';
import { localSamples } from '../parallel/rows.ts';
import { countSmallPartitions } from '../parallel/small-data.ts';
import type { Layout } from '../solver/buffers.ts';
import { listBuffers, viewBuffers, type WithBuffers } from '../solver/typed-program.ts';
import { createCheckpointHooks } from './checkpoint-hooks.ts';
import type { Session, TrainRequest } from '../model.ts';

/** All clocks in step: the result is bit-identical on any number of threads and hosts. */
export const lockStep: Policy = { consistency: 'bsp', staleness: 0 };

export type RunOptions = {
  readonly data: Dataset;
  readonly options: unknown;
  readonly partitions: number;
  /** Location of the user's kernels; absent if there are none. */
  readonly userKernels?: string | undefined;
  /** See `RunPlan` and `RunHooks`. */
  readonly userModules?: readonly string[] | undefined;
  readonly onCall?: RunHooks['onCall'];
  /** Approximate nanoseconds of a step on one thread, for `chooseWorkerCount`; default: a few for each entry of the data. */
  readonly stepNs?: number;
  /** Approximate number of steps; default: `typicalSteps` for `run`, 1 for `runLocal`. */
  readonly steps?: number;
  /** The parts into which a step divides; default: the partitions, and at least `minPartitions`. */
  readonly tasks?: number;
  /** Workers on this host; default: by `stepNs`, `steps` and `tasks`. */
  readonly workers?: number;
  /** Seed of the run; default 1. */
  readonly randomState?: number;
  readonly audit?: boolean;
  /** Policy of the run; default `lockStep`. */
  readonly policy?: Policy;
  /** See `RunPlan`. */
  readonly stalenessCap?: number | undefined;
  /** Handler of the run's events; by default the session's. */
  readonly onEvent?: Session['onEvent'];
  /** See RunHooks. */
  readonly objective?: RunHooks['objective'];
};

/**
 * The description of the data for programs of the library. Every thread gets a copy, so it contains nothing that
 * grows with the columns: a program that needs column names or the like gets them in its options.
 */
function stripForWorkers(data: Dataset): Dataset {
  if (data.kind !== 'samples') return data;
  const { schema: _schema, ids: _ids, groups: _groups, times: _times, ...samples } = data;
  return { ...samples, columnNames: [] };
}

/** True if a run of the job was ended early. Only rank 0 knows this, so it tells the others: all hosts must agree. */
export const hasEndedEarly = ({ host, world }: Session): Promise<boolean> =>
  collective(world, 'early end', async (comm) => {
    return (await comm.allGather(host.endedBy !== undefined))[0] === true;
  });

/** Passes, tolerance and partitions of a training: from the request, or else the defaults. */
export const resolveLimits = (
  { world }: Session,
  {
    maxIter,
    tol,
    partitions = defaultPartitionCount(world),
  }: Pick<TrainRequest<never>, 'maxIter' | 'tol' | 'partitions'>,
  defaults: Readonly<Record<'maxIter' | 'tol', number>>,
) => ({
  maxIter: maxIter ?? defaults.maxIter,
  tol: tol ?? defaults.tol,
  partitions,
});

/** The convergence fields of an outcome, for a solver that stops when `gap` ≤ `tolerance`. */
export const convergenceFields = (gap: number, { tol }: { readonly tol: number }) => ({
  tol,
  converged: gap <= tol,
  gap,
});

/** Number of entries that a pass over the data reads. */
export function countEntries(data: Dataset): number {
  switch (data.kind) {
    case 'samples':
      return data.storage === 'csr' ? data.nonzeros : data.rows * data.columns;
    case 'ratings':
      return data.count;
    case 'corpus':
      return data.tokens;
    default:
      return unreachable(data);
  }
}

const entryNs = 4;
/** The steps of a solver that runs until it converges. */
const typicalSteps = 30;

/** Number of workers to use on this host. */
function countRunWorkers({ host, world, byWork }: Session, request: RunOptions): number {
  if (byWork !== true || world.size > 1) return host.threads;
  const { stepNs = entryNs * countEntries(request.data), steps = typicalSteps } = request;
  const worthwhile = host.announceWork?.(steps * stepNs);
  const workers = chooseWorkerCount(stepNs, Math.min(host.threads, worthwhile ?? Infinity));
  const { tasks = Math.max(request.partitions, minPartitions) } = request;
  const wanted = evenOutWorkers(workers, tasks, host.threads);
  const ready = host.countReadyWorkers?.() ?? wanted;
  if (wanted <= ready || !request.steps || isWorthWaiting(steps * stepNs, ready, wanted))
    return wanted;
  // The others start meanwhile, for the next run.
  host.wake(wanted);
  return evenOutWorkers(ready, tasks, ready);
}

/** Says what --audit has verified. */
export function reportAudit(session: Session, result: RunResult): void {
  const text = describeAudit(result);
  if (text !== undefined) session.say?.(text);
}

/** A program, with the layout of its buffers if they are typed: see typed-program.ts. */
type Runnable<L extends Layout> = AnyProgram & { bufferLayout?(setup: Setup<unknown>): L };
type NoBuffers = Record<never, never>;

/** A finished run, with this host's buffers. */
export type TypedRun<L extends Layout> = RunResult & WithBuffers<L>;

async function start<L extends Layout>(
  session: Session,
  program: Runnable<L>,
  request: RunOptions,
  local: boolean,
): Promise<TypedRun<L>> {
  const { data, options, partitions, randomState = 1, audit = false, policy = lockStep } = request;
  const { onEvent = session.onEvent.bind(session), objective } = request;
  const checkpoint = await createCheckpointHooks(
    local ? { ...session, checkpointer: undefined } : session,
    program,
  );
  // Only the planner knows the whole setup, so the layout is taken when it asks for the buffers.
  let layout = {} as L;
  const buffers = (setup: Setup<unknown>) => listBuffers((layout = program.bufferLayout!(setup)));
  const startMs = performance.now();
  const result = await runWithCheckpoints(
    session,
    program.bufferLayout ? { ...program, buffers } : program,
    {
      program: { builtIn: program.name },
      userKernels: request.userKernels,
      ...(request.userModules && { userModules: request.userModules }),
      canary: undefined,
      data: stripForWorkers(data),
      options,
      partitions,
      seed: randomState,
      audit,
      policy,
      stalenessCap: request.stalenessCap,
      local,
      workers:
        request.workers ??
        Math.min(countRunWorkers(session, request), local ? partitions : Infinity),
      ...checkpoint.request,
    },
    {
      onEvent,
      onCall: request.onCall,
      signal: session.signal,
      ...(objective && { objective }),
      ...checkpoint.hooks,
    },
  );
  session.onRun?.(result.plan.workers, performance.now() - startMs);
  reportAudit(session, result);
  const buffer = (name: string) => result.plan.buffers[name]!;
  return { ...result, buffers: viewBuffers({ arena: session.host.arena, buffer }, layout) };
}

/** Runs a program on all hosts of the session. */
export function run<L extends Layout = NoBuffers>(
  session: Session,
  program: Runnable<L>,
  request: RunOptions,
): Promise<TypedRun<L>> {
  return start(session, program, request, session.isLocal === true);
}

/** Default number of partitions for a run on one host. It exceeds the core count of most machines. */
const localPartitions = 64;

/** Runs a program on this host alone, over its part of the data. */
export function runLocal<L extends Layout = NoBuffers>(
  session: Session,
  program: Runnable<L>,
  request: Omit<RunOptions, 'partitions'> & { readonly partitions?: number },
): Promise<TypedRun<L>> {
  const data = request.data.kind === 'samples' ? localSamples(request.data) : request.data;
  const useful = Math.min(localPartitions, data.kind === 'samples' ? data.rows : Infinity);
  // The work on a rating depends on the number of items.
  const { stepNs = data.kind === 'samples' ? entryNs * countEntries(data) : Infinity } = request;
  const small = countSmallPartitions(stepNs / entryNs);
  const { partitions = small ?? Math.max(session.host.threads, useful) } = request;
  return start(session, program, { steps: 1, ...request, data, partitions }, true);
}
