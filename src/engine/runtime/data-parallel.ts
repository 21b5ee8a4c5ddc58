// The loop of a worker in a data-parallel program, as a generator (loop.ts).
//
// Two ways to fold:
//   lock-step (every table bsp)   push all ─ gate ─ every worker folds its share of the rows of ALL
//                                 logs, in partition order ─ clock.  Deterministic, no lock.
//   bounded staleness             push ─ fold the own logs, concurrently with other workers (stale-fold.ts) ─ clock.
//
// With other hosts, lock-step logs are folded by the mailboxes of the rows' owners, in the same order; under
// bounded staleness a fold also adds up the changes for the owners of other rows.
import { openPausing } from './pausing.ts';
import { upTo } from '../../base/lists.ts';
import type { Range } from '../../base/ranges.ts';
import { listSegments, openDeltaLog } from '../parameter-server/delta-log.ts';
import { foldLog, clearReplacedTables } from '../parameter-server/fold.ts';
import { readPolicy } from '../parameter-server/table.ts';
import type { TablePlan } from '../parameter-server/types.ts';
import { initializeBases, initializeTables } from './initialize.ts';
import { createStaleFold } from './stale-fold.ts';
import { adoptTables } from './created-tables.ts';
import { createFoldContext, createSetup, type ProgramActorContext } from './context.ts';
import { createExchangeHelper } from '#node/engine/runtime/exchange-helper';
import type { Loop, Step } from './loop.ts';
import {
  describeSavedState,
  firstClock,
  createPassCheckpointer,
  needsPauseToSave,
} from '#node/engine/runtime/checkpoint/between-passes';
import { logAddress, findWorkerPartitions, hasPartitions } from './plan.ts';
import { countClocks } from '../program/module.ts';
import type { PartitionWork } from '../program/program.ts';
import { createPusher } from './pusher.ts';
import { createStagedPush } from './stages.ts';

/** Summary of a worker at the end. `lags[k]`: reads that saw the tables k clocks behind. */
export type WorkerSummary = {
  readonly clocks: number;
  readonly stopped: boolean;
  readonly lags: readonly number[];
  /** In an audited run: reads of replicated rows that were checked. */
  readonly auditedRows?: number;
  /** The run has ended so that its state can be saved; a new run continues it. */
  readonly rests?: boolean;
  /** For a recorded run. */
  readonly tape?: WorkerRecord;
};

export type WorkerRecord = { readonly worker: number; readonly bytes: Uint8Array };

/**
 * Folds the deltas of a lock-step clock into the tables; yields the conditions that the fold waits for. Returns true
 * if no worker had deltas: the next clock may then begin without waiting at the gate.
 */
function createLockStepFold(
  actor: ProgramActorContext,
): (clock: number) => Generator<Step, boolean> {
  const { plan, control, thread: worker, arena } = actor;
  const { cluster } = plan;
  const partitions = findWorkerPartitions(plan, worker);
  const foldContext = createFoldContext(actor);
  const allLogs = Array.from({ length: plan.partitions }, (_, partition) =>
    openDeltaLog(arena, logAddress(plan, partition), plan.logs.bytes),
  );
  const localLogs = allLogs.slice(partitions.first, partitions.last);
  const foldShare = (clock: number) => {
    const share = { index: worker, sliceCount: plan.workers };
    clearReplacedTables(foldContext, plan.tables, share);
    for (const log of allLogs) {
      foldLog(foldContext, plan.tables, log, { share, clock });
    }
  };
  /** True when the mailboxes have folded the logs of all hosts into the tables. */
  const isFolded = (clock: number) => {
    const isBehind = (table: TablePlan) => control.tableClock(table.id) <= clock;
    return control.shardClock() > clock && !plan.tables.some(isBehind);
  };
  return function* (clock) {
    if (localLogs.some((log) => !log.isEmpty())) control.setLogged(worker, clock);
    control.setPushed(worker, clock + 1);
    const isReady = cluster ? () => isFolded(clock) : () => control.minPushed() > clock;
    yield { kind: 'wait', activity: 'waitingForClocks', isReady };
    const isBlank = !cluster && control.isBlank(clock);
    if (!isBlank) control.setActivity(worker, 'folding');
    if (!cluster && !isBlank) foldShare(clock);
    control.setClock(worker, clock + 1);
    return isBlank;
  };
}

const sampledWords = 61;

/** A 28-bit hash over evenly spaced words of each delta log. */
function hashLogSample({ arena, plan }: ProgramActorContext, partitions: Range): number {
  let sum = 0;
  for (let p = partitions.first; p < partitions.last; p++) {
    for (const segment of listSegments(arena.i32, logAddress(plan, p))) {
      const words = arena.i32[segment / 4]! >> 2;
      const stride = Math.max(1, Math.floor(words / sampledWords));
      // Skips the header, which has addresses.
      for (let i = 4; i < words; i += stride)
        sum = Math.imul(sum ^ arena.i32[segment / 4 + i]!, 0x01000193);
    }
  }
  return (sum ^ (sum >>> 15)) & 0xfff_ffff;
}

/**
 * Decides how many clocks the run has. It ends before the program's last clock if the program is done, if an early end
 * is requested, or to pause for a checkpoint. The first busy worker of rank 0 sets the last clock, far enough ahead that every other
 * worker learns of it in time.
 */
function createRunLength(actor: ProgramActorContext, isDone: () => boolean) {
  const { plan, control, program, thread, nowMs } = actor;
  const setup = createSetup(plan);
  const totalClocks = countClocks(program, setup);
  const passClocks = program.passClocks?.(setup);
  if (passClocks === undefined) return { clocks: () => totalClocks, isPaused: () => false };
  const leader = upTo(plan.workers).find((worker) => hasPartitions(plan, worker)) ?? 0;
  const isLeader = thread === leader && (plan.cluster?.rank ?? 0) === 0;
  const canCheckpoint = isLeader && needsPauseToSave(actor);
  const savedMs = nowMs() - (plan.keptAgoMs ?? 0);
  const isCheckpointDue = () =>
    canCheckpoint && (control.stateAsked() || nowMs() - savedMs >= (plan.keepEveryMs ?? Infinity));
  const pausing = openPausing(actor.arena, plan.workers);
  const canMove =
    isLeader &&
    plan.pauseBytesMax !== undefined &&
    !plan.ownState &&
    describeSavedState(actor) !== undefined;
  let isPausing = false;
  // At the end of a pass, no worker is more than `ahead` + 1 clocks ahead of another.
  const { passLag = 0 } = plan.cluster?.replication?.pace ?? {};
  const ahead = Math.max(passLag, readPolicy(plan.tables, plan.policy).staleness);
  return {
    clocks(clock: number): number {
      const isEndRequested = control.endAsked() !== 0;
      const shouldEnd = isEndRequested || isDone();
      // The request may be withdrawn until the pass is nearly over.
      const shouldMove = canMove && (clock + ahead + 2) % passClocks === 0 && pausing.isAsked();
      if (isLeader && control.lastClock() === 0 && (shouldEnd || shouldMove || isCheckpointDue())) {
        const last = Math.ceil((clock + ahead + 2) / passClocks) * passClocks;
        if (isEndRequested && last < totalClocks) control.endEarly();
        isPausing = !shouldEnd && last < totalClocks;
        if (isPausing && shouldMove) pausing.markPaused();
        else if (isPausing) control.stateTaken();
        control.setLastClock(Math.min(last, totalClocks));
      }
      return control.lastClock() || totalClocks;
    },
    isPaused: () => isPausing && !isDone(),
  };
}

/** Folds a worker's logs: all of a clock together, or one by one with `Program.foldsEachPush`. */
function createFolder(actor: ProgramActorContext, partitions: Range) {
  const { arena, plan, control, thread, replayLog } = actor;
  const [foldLockStep, foldStale] = [createLockStepFold(actor), createStaleFold(actor)];
  const foldsEachPush =
    actor.program.foldsEachPush === true &&
    plan.tables.every(({ policy }) => policy.consistency !== 'bsp');
  const logs = upTo(partitions.last - partitions.first).map((i) =>
    openDeltaLog(arena, logAddress(plan, partitions.first + i), plan.logs.bytes),
  );
  return {
    foldsEachPush,
    *endPush({ partition, clock }: PartitionWork): Generator<Step, void> {
      if (partition === partitions.last - 1) return;
      if (replayLog?.isReplaying) yield { kind: 'ready' };
      foldStale([logs[partition - partitions.first]!], clock);
    },
    /** Returns true if the next clock need not wait at the gate. */
    *endClock(clock: number): Generator<Step, boolean> {
      replayLog?.check(clock, hashLogSample(actor, partitions));
      if (replayLog?.isReplaying) yield { kind: 'ready' };
      if (plan.lockStep) return yield* foldLockStep(clock);
      foldStale(foldsEachPush ? logs.slice(-1) : logs, clock);
      control.setClock(thread, clock + 1);
      return false;
    },
  };
}

/** Makes a worker help with the exchange of replicated tables. A single worker would only take turns with the mailbox. */
function createExchangeWaits(actor: ProgramActorContext) {
  const { plan, control } = actor;
  const replication = plan.workers > 1 ? plan.cluster?.replication : undefined;
  const help = replication && createExchangeHelper(actor, replication);
  return {
    helpUntil: (isReady: () => boolean) => help?.(isReady) ?? isReady,
    /** The last round has all rows. */
    *helpWithLastRound(clock: number): Generator<Step, void> {
      if (!help || clock === replication.firstClock) return;
      const isReady = help(() => control.replicaClock() >= clock);
      yield { kind: 'wait', activity: 'waitingForClocks', isReady };
    },
  };
}

/** A worker's loop over all clocks. Its summary is complete when the generator ends or is stopped. */
export function createDataParallelLoop(actor: ProgramActorContext): Loop<WorkerSummary> {
  const { plan, control, thread: worker, nowMs } = actor;
  const pusher = createPusher(actor);
  const length = createRunLength(actor, () => pusher.hasEnded);
  const pushStages = createStagedPush(actor, pusher);
  const partitions = findWorkerPartitions(plan, worker);
  const { foldsEachPush, endPush, endClock } = createFolder(actor, partitions);
  const { helpUntil, helpWithLastRound } = createExchangeWaits(actor);
  const { gate } = pusher;
  const { replayLog } = actor;
  const checkpointer = createPassCheckpointer(actor);
  let clock = firstClock(actor);
  const { addBusyMs } = openPausing(actor.arena, plan.workers);
  let [isReady, busyMs] = [false, 0];

  function* steps(): Generator<Step, void> {
    yield* initializeTables(actor);
    if (checkpointer && clock > 0) yield* checkpointer.restore();
    yield* initializeBases(actor);
    for (; clock < length.clocks(clock); clock++) {
      if (checkpointer) yield* checkpointer.barrier(clock);
      adoptTables(actor, clock);
      let waitedMs = 0;
      const startMs = nowMs();
      const wait = function* (isReady: () => boolean): Generator<Step, void> {
        if (isReady()) return;
        const since = nowMs();
        yield { kind: 'wait', activity: 'waitingForClocks', isReady };
        waitedMs += nowMs() - since;
      };
      if (!replayLog?.isReplaying && !isReady) yield* wait(helpUntil(() => gate.isOpen(clock)));
      addBusyMs(worker, busyMs);
      for (let partition = partitions.first; partition < partitions.last; partition++) {
        control.setActivity(worker, 'pushing');
        const work: PartitionWork = { partition, clock };
        pusher.prepare(work, work);
        if (replayLog?.isReplaying) yield { kind: 'ready' };
        else yield* wait(() => gate.isAnswered());
        control.setActivity(worker, 'pushing');
        if (pushStages) yield* pushStages(work);
        else {
          pusher.push(work);
          yield { kind: 'pushed', clock, partition };
        }
        if (foldsEachPush) yield* endPush(work);
      }
      if (partitions.last > partitions.first) pusher.updateLedger();
      busyMs = nowMs() - startMs - waitedMs;
      gate.recordClockTimes(clock, { waitedMs, busyMs });
      gate.announceBarrier(clock + 1);
      isReady = yield* endClock(clock);
      pusher.createdTables.check(clock);
    }
    yield* helpWithLastRound(clock);
    // Saves the state of a run that ends early, so that another run can continue it.
    if (checkpointer && clock < countClocks(actor.program, createSetup(plan)))
      yield* checkpointer.barrier(clock);
  }
  return {
    steps: steps(),
    summary: (stopped) => ({
      clocks: clock,
      stopped,
      lags: pusher.lags,
      auditedRows: pusher.locator.auditedRows,
      ...(length.isPaused() && { rests: true }),
      ...(replayLog && { tape: { worker, bytes: replayLog.bytes() } }),
    }),
  };
}
