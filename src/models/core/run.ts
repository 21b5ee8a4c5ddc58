// Runs programs of the library, and reads their buffers.
import { unreachable } from '../../base/assert.ts';
import { workersFor } from '../../base/threads.ts';
import { together } from '../../base/together.ts';
import { partitionsFor } from '../../base/world.ts';
import type { Dataset } from '../../engine/dataset/dataset.ts';
import type { AnyProgram } from '../../engine/program/program.ts';
import { runWithRests } from '../../engine/supervisor/rests.ts';
import type { Policy, RunHooks, RunResult } from '../../engine/supervisor/host.ts';
import { localSamples } from './parallel/rows.ts';
import { keepingOf } from './keeping.ts';
import type { Session, TrainRequest } from './model.ts';

/** All clocks in step: the result has the same bits on any number of threads and hosts. */
export const lockStep: Policy = { consistency: 'bsp', staleness: 0 };

export type Ask = {
  readonly data: Dataset;
  readonly options: unknown;
  readonly partitions: number;
  /** Location of the user's kernels; absent if there are none. */
  readonly userKernels?: string | undefined;
  /** Approximate nanoseconds of a step on one thread, for `workersFor`; default: a few for each entry of the data. */
  readonly stepNs?: number;
  /** Workers on this host; default: by `stepNs`. */
  readonly workers?: number;
  /** Seed of the run; default 1. */
  readonly seed?: number;
  readonly audit?: boolean;
  /** Policy of the run; default `lockStep`. */
  readonly policy?: Policy;
  /** Handler of the run's events; by default the session's. */
  readonly onEvent?: Session['onEvent'];
  /** See RunHooks. */
  readonly objective?: RunHooks['objective'];
};

/**
 * The description of the data for programs of the library. Every thread gets a copy, so it contains nothing that
 * grows with the columns: a program that needs column names or the like gets them in its options.
 */
function described(data: Dataset): Dataset {
  if (data.kind !== 'samples') return data;
  const { schema: _, ids: __, ...samples } = data;
  return { ...samples, columnNames: [] };
}

/** True if a run of the job was ended early. Only rank 0 knows this, so it tells the others: all hosts must agree. */
export const hasEndedEarly = ({ host, world }: Session): Promise<boolean> =>
  together(world, 'early end', async (talk) => {
    return (await talk.exchange(host.endedBy !== undefined))[0] === true;
  });

/** Passes, tolerance and partitions of a training: from the request, or else the defaults. */
export const limitsOf = (
  { world }: Session,
  {
    passes,
    tolerance,
    partitions = partitionsFor(world),
  }: Pick<TrainRequest<never>, 'passes' | 'tolerance' | 'partitions'>,
  usual: Readonly<Record<'passes' | 'tolerance', number>>,
) => ({
  passes: passes ?? usual.passes,
  tolerance: tolerance ?? usual.tolerance,
  partitions,
});

/** The convergence fields of an outcome, for a solver that stops when `gap` ≤ `tolerance`. */
export const endedBy = (gap: number, { tolerance }: { readonly tolerance: number }) => ({
  tolerance,
  converged: gap <= tolerance,
  gap,
});

/** Number of entries that a pass over the data reads. */
export function entriesOf(data: Dataset): number {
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

/** Number of workers to use on this host. `stepNs`: the duration of a step on a single thread. */
function workersOf({ host, world, byWork }: Session, stepNs: number): number {
  return byWork === true && world.size === 1 ? workersFor(stepNs, host.threads) : host.threads;
}

async function start(
  session: Session,
  program: AnyProgram,
  ask: Ask,
  local: boolean,
): Promise<RunResult> {
  const { data, options, partitions, seed = 1, audit = false, policy = lockStep } = ask;
  const { onEvent = session.onEvent.bind(session), objective } = ask;
  const { stepNs = entryNs * entriesOf(data) } = ask;
  const kept = await keepingOf(local ? { ...session, keeping: undefined } : session, program);
  return runWithRests(
    session,
    program,
    {
      program: { builtIn: program.name },
      userKernels: ask.userKernels,
      canary: undefined,
      data: described(data),
      options,
      partitions,
      seed,
      audit,
      policy,
      local,
      workers: ask.workers ?? workersOf(session, stepNs),
      ...kept.request,
    },
    {
      onEvent,
      signal: session.signal,
      ...(objective && { objective }),
      ...kept.hooks,
    },
  );
}

/** Runs a program on all hosts of the session. */
export function run(session: Session, program: AnyProgram, ask: Ask): Promise<RunResult> {
  return start(session, program, ask, false);
}

/** Default number of partitions for a run on one host. It exceeds the core count of most machines. */
const partitionsHere = 64;

/** Runs a program on this host alone, over its part of the data. */
export function runHere(
  session: Session,
  program: AnyProgram,
  ask: Omit<Ask, 'partitions'> & { readonly partitions?: number },
): Promise<RunResult> {
  const data = ask.data.kind === 'samples' ? localSamples(ask.data) : ask.data;
  const { partitions = Math.max(session.host.threads, partitionsHere) } = ask;
  return start(session, program, { ...ask, data, partitions }, true);
}

export const bufferOf = ({ plan }: RunResult, name: string): number => plan.buffers[name] ?? 0;

/** The f64 cells of a buffer, from its start to the end of memory. */
export function cellsOf({ host }: Session, done: RunResult, name: string): Float64Array {
  return host.arena.f64.subarray(bufferOf(done, name) / 8);
}

/** Bytes of one partition's part of the buffer `sums`: a cache line, which no other thread writes. */
export const sumsBytes = 64;

/** Σ over the partitions, in their order, of the first `count` cells of the buffer `sums`. */
export function totalsOf(session: Session, done: RunResult, count: number): number[] {
  const cells = cellsOf(session, done, 'sums');
  const totals = new Array<number>(count).fill(0);
  for (let p = 0; p < done.plan.partitions; p++) {
    for (let i = 0; i < count; i++) totals[i]! += cells[(p * sumsBytes) / 8 + i]!;
  }
  return totals;
}
