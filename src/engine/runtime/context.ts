// Makes the contexts that a program's functions receive, out of a thread's memory and the plan.
import { SystemError } from '../../base/errors.ts';
import type { LocalChannel, Event, Sender } from './messages.ts';
import { limits } from '../../base/limits.ts';
import type { Arena } from '../memory/arena.ts';
import type { Kernels } from '../memory/signatures.ts';
import { stableKernelNames } from '../memory/stable-kernels.ts';
import type { Gauge } from './gauge.ts';
import type { WorkerReplayLog } from './record/worker-log.ts';
import type { Activity, Control } from '../parameter-server/control.ts';
import type { MeteredControl } from './meter/thread-meter.ts';
import type { TableLock } from '../parameter-server/lock.ts';
import { listsBytes } from '../parameter-server/row-lists.ts';
import { createRowCache } from '#node/engine/parameter-server/row-cache';
import type { CachedTable } from '../parameter-server/wire/slots.ts';
import {
  createTableView,
  type Locate,
  type MutableView,
  type TableView,
} from '../parameter-server/views.ts';
import type { TablePlan, FoldContext } from '../parameter-server/types.ts';
import type { ProgramArrays } from './program-arrays.ts';
import { runtimeScratch, programScratch } from './scratch.ts';
import { toProgress } from './progress-values.ts';
import { listHostWorkers, ledgerTable, type RunPlan } from './plan.ts';
import { openShardedState } from './spaces.ts';
import {
  withFreeArrays,
  withInternalKernels,
  withLink,
  withSupervisorCall,
} from '../program/internals.ts';
import type { FileRequest, Snapshot } from '../program/passes.ts';
import type { AnyProgram, Context } from '../program/program.ts';

/** Context of an actor's loop: its thread's number, the host's shared resources, and the plan. */
export type ActorContext = {
  readonly thread: number;
  readonly arena: Arena;
  readonly kernels: Kernels;
  readonly userKernels: Context<unknown>['userKernels'];
  readonly control: Control;
  readonly lock: TableLock;
  readonly events: Sender<Event>;
  readonly plan: RunPlan;
  /** For a run that is recorded or replayed. */
  readonly replayLog?: WorkerReplayLog;
  /** Receives each checkpoint state for saving. */
  readonly keep?: (snapshot: Snapshot) => void;
  /** Asks the supervisor to write or read parts of a state; absent on hosts without threads. See Control.filed. */
  readonly file?: (request: FileRequest) => void;
  /** See `callSupervisor`. */
  readonly callSupervisor?: ((request: unknown) => void) | undefined;
  /** For a worker with its own thread, on a single host, in a run that is not recorded: see `createBlocker`. */
  readonly blockUntil?: (activity: Activity, isReady: () => boolean) => void;
  /** For a run that is watched. */
  readonly gauge?: Gauge;
  /** In a profiled run, the mailbox calls this to report which other host it is waiting for. */
  readonly onStanding?: MeteredControl['onStanding'];
  /** Clock for measuring waits: a simulator has its own. */
  readonly nowMs: () => number;
};

/** Context of an actor's loop that calls functions of the program. */
export type ProgramActorContext = ActorContext & {
  readonly program: AnyProgram;
  /** In a replicated schedule: the most bytes that a pause may collect, while all copies know that one is asked for. */
  readonly readPauseBytes?: () => number | undefined;
  /** Message queues to and from the scheduler, by worker. Only for workers that share the scheduler's thread. */
  readonly localChannels?: readonly LocalChannel[];
};

/** The memory and kernels that this thread uses for folding. */
export function createFoldContext(actor: ActorContext): FoldContext {
  const { arena, kernels, userKernels } = actor;
  let lists: number | undefined;
  return {
    arena,
    kernels,
    userKernels,
    scratchBytes: limits.runScratchBytes,
    get lists() {
      return (lists ??= arena.allocate(listsBytes));
    },
    get scratch() {
      return runtimeScratch(actor);
    },
  };
}

/** Returns a getter for a list with one value per table. The list grows when tables are created later. */
function perTable<T>(plan: RunPlan, create: (table: TablePlan) => T): () => readonly T[] {
  const values: T[] = [];
  return () => {
    for (const table of plan.tables.slice(values.length)) values.push(create(table));
    return values;
  };
}

/** Caches of other hosts' rows, by table; undefined for a table without a cache. */
export function createCacheLookup({
  arena,
  kernels,
  plan,
}: ActorContext): () => readonly (CachedTable | undefined)[] {
  return perTable(plan, (table) => {
    const remoteRows = plan.cluster?.remoteRows[table.id];
    if (table.cache === undefined || remoteRows === undefined) return undefined;
    const cache = createRowCache({ arena, kernels }, table, table.cache, remoteRows);
    return { cache, deltas: remoteRows.deltas, marks: remoteRows.touched };
  });
}

/** The `Setup` that a program receives, before it starts and in `barrier`. */
export function createSetup(plan: RunPlan) {
  const { options, data, partitions, seed, cluster } = plan;
  const workers = cluster?.workers ?? plan.workers;
  return { options, data, partitions, seed, workers, hosts: listHostWorkers(plan) };
}

/** A custom program gets no other kernels, so that those are free to change. */
const selectStableKernels = (kernels: Kernels) =>
  Object.fromEntries(stableKernelNames.map((name) => [name, kernels[name]])) as unknown as Kernels;

/** Builds the part of the context that all functions of a program share. */
export function createContext(
  actor: ProgramActorContext,
  currentClock: () => number,
  arrays: ProgramArrays,
): Context<unknown> {
  const { arena, kernels, userKernels, plan, thread, events, control } = actor;
  return {
    ...createSetup(plan),
    ...withInternalKernels(kernels),
    ...withLink(plan.cluster),
    ...withFreeArrays(() => arrays.nextPush()),
    ...withSupervisorCall(actor.callSupervisor),
    arena,
    kernels: 'builtIn' in plan.program ? kernels : selectStableKernels(kernels),
    userKernels,
    scratch: programScratch(actor),
    array: arrays.make,
    buffer(name) {
      const at = plan.buffers[name];
      if (at !== undefined) return at;
      const declared = Object.keys(plan.buffers).filter((each) => !each.startsWith('#'));
      const names = declared.join(', ') || 'none';
      throw new SystemError('ERR_PROGRAM', `no buffer "${name}"; the program declares ${names}`);
    },
    pieces: openShardedState(arena, plan),
    poll: () => control.poll(thread),
    report(values) {
      if (typeof values !== 'object' || values === null) {
        const rule = 'report takes an object of numbers, as in ctx.report({ objective: 0.5 })';
        throw new SystemError('ERR_PROGRAM', `${rule}, got ${String(values)}`);
      }
      events.offer({ kind: 'progress', clock: currentClock(), values: toProgress(values) });
    },
  };
}

export type Views = {
  table(name: string): TableView;
  all(): readonly MutableView[];
  /** Closes the tables of a user's program after its push has returned: they refuse later changes. */
  close(): void;
};

/** A view on each table of the plan, found by name. */
export function createViews(actor: ProgramActorContext, locate?: Locate): Views {
  const { arena, kernels, plan } = actor;
  const isCustom = !('builtIn' in plan.program);
  const all = perTable(plan, (table) =>
    createTableView(arena, kernels, table, { isCustom, locate }),
  );
  const byName = new Map<string, MutableView>();
  return {
    all,
    close() {
      // The ledger is written by the runtime, after the push.
      const isClosed = (_: MutableView, id: number) => plan.tables[id]?.name !== ledgerTable;
      if (isCustom) for (const view of all().filter(isClosed)) view.close();
    },
    table(name) {
      if (byName.size < plan.tables.length) {
        all().forEach((view, id) => byName.set(plan.tables[id]?.name ?? '', view));
      }
      const view = byName.get(name);
      if (view !== undefined) return view;
      // Names of the runtime's tables begin with #.
      const declared = plan.tables.filter((table) => !table.name.startsWith('#'));
      const names = declared.map((table) => table.name).join(', ') || 'none';
      throw new SystemError('ERR_PROGRAM', `no table "${name}"; the program declares ${names}`);
    },
  };
}

/**
 * Number of the scheduler's random stream. The scheduler has a stream of its own, so that its random numbers do not
 * depend on the number of workers.
 */
export const schedulerStream = -1;
