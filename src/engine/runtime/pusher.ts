// One worker's push: all steps from receiving work to logging the deltas.
import { assert } from '../../base/assert.ts';
import { requireSync } from '../program/module.ts';
import type { Reads } from '../program/program.ts';
import { isLogEmpty, openDeltaLog, type DeltaLog } from '../parameter-server/delta-log.ts';
import type { BoundsChecker } from './bounds.ts';
import { createBoundsChecker } from '#node/engine/runtime/bounds';
import { createViews, type ProgramActorContext } from './context.ts';
import { openTableDirectory, type TableDirectory } from './created-tables.ts';
import { createGate, type Gate } from './freshness-gate.ts';
import { runPieceTask, type PieceTask } from '#node/engine/runtime/checkpoint/piece-tasks';
import type { PieceTransfer, SharedBytes, Signal, WorkerMessage } from './messages.ts';
import { createProgramArrays } from './program-arrays.ts';
import { findStateRange, partitionStateBuffer } from './partition-state.ts';
import { ledgerTable, logAddress, findWorkerPartitions, toGlobalWorker } from './plan.ts';
import { createPushContext, type PushSlot } from './push-context.ts';
import { locksPushes } from './record/lock-order.ts';
import { createRowLocator, type RowLocator } from './row-locator.ts';
import { createTableReader } from './table-reader.ts';
import { createCollectiveQueue, type CollectiveQueue } from './scheduled/collectives.ts';
import { createSignalQueue, type SignalQueue } from './scheduled/signals.ts';
import { createSharing } from './sharing.ts';

export type Pusher = {
  /** The program has said that it is done. */
  readonly hasEnded: boolean;
  /** Histogram of reads by lag, in clocks. */
  readonly lags: readonly number[];
  readonly gate: Gate;
  readonly locator: RowLocator;
  readonly createdTables: TableDirectory;
  /** Requests the rows that `work` reads. Call `push` once `gate.isAnswered()` is true. */
  prepare(work: unknown, slot: PushSlot): void;
  /**
   * Runs the program's push on copies of what it reads; its deltas are in the partition's log afterwards. A push of
   * `count` stages takes one call for each, and all read the copies that the first has taken.
   */
  push(work: unknown, stage?: number, count?: number): unknown;
  /** Runs a runtime task on pieces instead of a push. Returns the number of the file request to wait for, if any. */
  pushPieces(work: PieceTask, slot: PushSlot): number | undefined;
  /** In an audited run, counts this worker's finished clock in the ledger table, via the delta log of its last push. */
  updateLedger(): void;
  readonly runCollectives: CollectiveQueue['run'];
  readonly isLastStage: CollectiveQueue['isLastStage'];
  readonly waitForSignal: SignalQueue['wait'];
  /** Bytes that the last push of a scheduled program shared with other hosts, and the deltas of that push. */
  takeShared(): readonly (SharedBytes | PieceTransfer)[];
};

/** The scheduler saves the state of this worker's partitions, so that state must be sent to the scheduler's host. */
function sharePartitionState(
  { plan, thread }: ProgramActorContext,
  sharing: ReturnType<typeof createSharing>,
): void {
  if (plan.ownState && plan.keepEveryMs !== undefined) {
    const { first, last } = findStateRange(plan.ownState, findWorkerPartitions(plan, thread));
    sharing.share(partitionStateBuffer, first, last - first);
  }
}

/** Opens the delta log of a partition and clock, once for each address. */
function createLogLookup({ arena, plan }: ProgramActorContext, bounds: BoundsChecker) {
  const logs = new Map<number, DeltaLog>();
  return ({ partition, clock }: PushSlot): DeltaLog => {
    const at = logAddress(plan, partition, clock);
    const log =
      logs.get(at) ?? bounds.guard(openDeltaLog(arena, at, plan.logs.bytes, plan.logs.grows));
    logs.set(at, log);
    return log;
  };
}

type SendEarly = (messages: readonly WorkerMessage[]) => void;

/** Everything with which a push reaches other workers. */
function createCommunication(
  actor: ProgramActorContext,
  bounds: BoundsChecker,
  sendEarly?: SendEarly,
) {
  const sharing = createSharing(actor.arena, actor.plan);
  const collectives = createCollectiveQueue(actor, bounds);
  const flush = (signal?: Signal) =>
    sendEarly?.(signal ? [...sharing.take(), signal] : sharing.take());
  const signals = createSignalQueue(actor, bounds, flush);
  const calls = { ...collectives.calls, ...signals.calls };
  const waits = {
    runCollectives: collectives.run,
    isLastStage: collectives.isLastStage,
    waitForSignal: signals.wait,
  };
  return { sharing, calls, waits, flush: () => flush() };
}

/** Creates the pusher, and the program's private state of this worker. `sendEarly` takes what a push flushes. */
export function createPusher(actor: ProgramActorContext, sendEarly?: SendEarly): Pusher {
  const { arena, plan, program } = actor;
  const worker = toGlobalWorker(plan, actor.thread);
  const locator = createRowLocator(actor);
  const views = createViews(actor, locator.locate);
  const arrays = createProgramArrays(arena, plan.check);
  const bounds = createBoundsChecker(actor, arrays);
  const createdTables = openTableDirectory(actor);
  const gate = createGate(actor);
  const reader = createTableReader(actor, { views, bounds, gate, locator });
  const { sharing, calls, waits, flush } = createCommunication(actor, bounds, sendEarly);
  const services = { views, arrays, bounds, createdTables, sharing, calls, flush };
  const context = createPushContext(actor, services);
  const { ctx } = context;

  const getLog = createLogLookup(actor, bounds);
  let prepared: { readonly log: DeltaLog; readonly reads: Reads } | undefined;
  const push: Pusher['push'] = (work, stage = 0, count = 1) => {
    assert(prepared !== undefined, 'a push was prepared');
    const { log, reads } = prepared;
    if (stage === 0) reader.open(ctx.clock, reads, log);
    else arrays.nextPush();
    const partial = bounds.runChecked('pushing', () => {
      const result = requireSync(program.push(ctx, work) as unknown, 'push');
      if (stage === count - 1) locator.close(log);
      return result;
    });
    if (stage < count - 1) return partial;
    views.close();
    actor.gauge?.pushed(log, plan.tables);
    return partial;
  };

  return {
    get hasEnded() {
      return context.hasEnded;
    },
    lags: reader.lags,
    gate,
    locator,
    createdTables,
    ...waits,
    prepare(work, slot) {
      context.begin(slot);
      const log = getLog(slot);
      log.clear();
      arrays.nextPush();
      const reads = requireSync(program.reads?.(ctx, work), 'reads') ?? {};
      prepared = { log, reads };
      gate.request(slot.clock, reads);
      gate.prefetch(slot, (after) => program.prefetch?.(ctx, after === slot ? work : after));
    },
    push: locksPushes(plan) ? (...args) => actor.lock.write(() => push(...args)) : push,
    pushPieces(work, slot) {
      context.begin(slot);
      getLog(slot).clear();
      return runPieceTask(actor, ctx, work);
    },
    updateLedger() {
      if (plan.audit) views.table(ledgerTable).inc(worker, [1]);
    },
    takeShared() {
      sharePartitionState(actor, sharing);
      const at = logAddress(plan, worker, ctx.clock);
      if (isLogEmpty(arena.i32, at)) return sharing.take();
      return sharing.take({ worker, clock: ctx.clock, used: arena.i32[at / 4]! });
    },
  };
}
