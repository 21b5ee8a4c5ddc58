// The loop of a worker in a data-parallel program, as a generator (loop.ts).
//
// Two ways to fold:
//   lock-step (every table bsp)   push all ─ gate ─ every worker folds its share of the rows of ALL
//                                 logs, in partition order ─ clock.  Deterministic, no lock.
//   bounded staleness             push ─ lock ─ fold the own logs ─ unlock ─ clock.
//
// With other hosts, lock-step logs are folded by the mailboxes of the rows' owners, in the same order; under
// bounded staleness a fold also adds up the changes for the owners of other rows.
import type { Range } from '../../base/ranges.ts';
import { openDeltaLog } from '../parameter-server/delta-log.ts';
import { foldLog, foldRows, clearReplacedTables } from '../parameter-server/fold.ts';
import { readPolicy } from '../parameter-server/table.ts';
import type { TablePlan } from '../parameter-server/types.ts';
import { accumulate } from '../parameter-server/wire/deltas.ts';
import { foldSlots } from '../parameter-server/wire/slots.ts';
import { adoptTables } from './created-tables.ts';
import {
  createCacheLookup,
  createFoldContext,
  perTable,
  createSetup,
  type ProgramActorContext,
} from './context.ts';
import type { Loop, Step } from './loop.ts';
import {
  firstClock,
  createPassCheckpointer,
  needsPauseToSave,
} from './checkpoint/between-passes.ts';
import { logAddress, findOwnedRows, findWorkerPartitions } from './plan.ts';
import { countClocks } from '../program/module.ts';
import type { PartitionWork } from '../program/program.ts';
import { createPusher } from './pusher.ts';
import { createStagedPush } from './stages.ts';

/** Summary of a worker at the end. `lags[k]`: reads that saw the tables k clocks behind. */
export type WorkerSummary = {
  readonly clocks: number;
  readonly stopped: boolean;
  readonly lags: readonly number[];
  /** The run has ended so that its state can be saved; a new run continues it. */
  readonly rests?: boolean;
  /** For a recorded run. */
  readonly tape?: WorkerRecord;
};

export type WorkerRecord = { readonly worker: number; readonly bytes: Uint8Array };

/**
 * Folds the deltas of a finished clock into the tables; yields the conditions that the fold waits for. Returns true
 * if no worker had deltas: the next clock may then begin without waiting at the gate.
 */
function createFolder(actor: ProgramActorContext): (clock: number) => Generator<Step, boolean> {
  const { plan, control, thread: worker, arena, lock } = actor;
  const { cluster } = plan;
  const partitions = findWorkerPartitions(plan, worker);
  const foldContext = createFoldContext(actor);
  const allLogs = Array.from({ length: plan.partitions }, (_, partition) =>
    openDeltaLog(arena, logAddress(plan, partition), plan.logs.bytes),
  );
  const localLogs = allLogs.slice(partitions.first, partitions.last);
  const replicas = perTable(plan, ({ id }) => cluster?.replicas[id]);
  const listAccumulators = () => replicas().flatMap((replica) => replica?.deltas ?? []);
  const listMarks = () => replicas().flatMap((replica) => (replica ? [replica.touched] : []));
  const caches = createCacheLookup(actor);
  const foldable = ({ rows, cache }: TablePlan) => [cache?.own ?? { first: 0, last: rows }];
  const remoteRows = ({ id, rows }: TablePlan) => {
    const owned = findOwnedRows(cluster, rows);
    if (caches()[id] !== undefined) return [];
    return [
      { first: 0, last: owned.first },
      { first: owned.last, last: rows },
    ];
  };
  const foldLocalLogs = (clock: number) => {
    for (const log of localLogs) {
      foldRows(foldContext, plan.tables, log, { selectRows: foldable, clock });
      if (!cluster) continue;
      if (caches().some(Boolean)) foldSlots(foldContext, plan.tables, caches(), log, clock);
      accumulate(foldContext, listAccumulators(), log, {
        touched: listMarks(),
        selectRows: remoteRows,
        clock,
      });
    }
  };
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
    if (!plan.lockStep) {
      control.setActivity(worker, 'folding');
      lock.write(() => foldLocalLogs(clock));
      control.setClock(worker, clock + 1);
      return false;
    }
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
    const startMs = logAddress(plan, p) / 4;
    const words = (arena.i32[startMs] ?? 0) / 4;
    const stride = Math.max(1, Math.floor(words / sampledWords));
    for (let i = 0; i < words; i += stride) {
      sum = Math.imul(sum ^ (arena.i32[startMs + i] ?? 0), 0x01000193);
    }
  }
  return (sum ^ (sum >>> 15)) & 0xfff_ffff;
}

/**
 * Decides how many clocks the run has. It ends before the program's last clock if the program is done, if an early end
 * is requested, or to pause for a checkpoint. Worker 0 of rank 0 sets the last clock, far enough ahead that every other
 * worker learns of it in time.
 */
function createRunLength(actor: ProgramActorContext, isDone: () => boolean) {
  const { plan, control, program, thread, nowMs } = actor;
  const setup = createSetup(plan);
  const totalClocks = countClocks(program, setup);
  const passClocks = program.passClocks?.(setup);
  if (passClocks === undefined) return { clocks: () => totalClocks, isPaused: () => false };
  const isLeader = thread === 0 && (plan.cluster?.rank ?? 0) === 0;
  const canCheckpoint = isLeader && needsPauseToSave(actor);
  const startMs = nowMs();
  const isCheckpointDue = () =>
    canCheckpoint && (control.stateAsked() || nowMs() - startMs >= (plan.keepEveryMs ?? Infinity));
  let isPausing = false;
  // No worker is more than `ahead` + 1 clocks ahead of another.
  const ahead = readPolicy(plan.tables, plan.policy).staleness;
  return {
    clocks(clock: number): number {
      const isEndRequested = control.endAsked() !== 0;
      const shouldEnd = isEndRequested || isDone();
      if (isLeader && control.lastClock() === 0 && (shouldEnd || isCheckpointDue())) {
        const last = Math.ceil((clock + ahead + 2) / passClocks) * passClocks;
        if (isEndRequested && last < totalClocks) control.endEarly();
        isPausing = !shouldEnd && last < totalClocks;
        if (isPausing) control.stateTaken();
        control.setLastClock(Math.min(last, totalClocks));
      }
      return control.lastClock() || totalClocks;
    },
    isPaused: () => isPausing && !isDone(),
  };
}

/** A worker's loop over all clocks. Its summary is complete when the generator ends or is stopped. */
export function createDataParallelLoop(actor: ProgramActorContext): Loop<WorkerSummary> {
  const { plan, control, thread: worker, nowMs } = actor;
  const pusher = createPusher(actor);
  const length = createRunLength(actor, () => pusher.hasEnded);
  const pushStages = createStagedPush(actor, pusher);
  const endClock = createFolder(actor);
  const partitions = findWorkerPartitions(plan, worker);
  const { gate } = pusher;
  const { replayLog } = actor;
  const checkpointer = createPassCheckpointer(actor);
  let clock = firstClock(actor);
  let isReady = false;

  function* steps(): Generator<Step, void> {
    if (checkpointer && clock > 0) yield* checkpointer.restore();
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
      if (!replayLog?.isReplaying && !isReady) yield* wait(() => gate.isOpen(clock));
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
      }
      pusher.updateLedger();
      gate.recordClockTimes(clock, { waitedMs, busyMs: nowMs() - startMs - waitedMs });
      replayLog?.check(clock, hashLogSample(actor, partitions));
      if (replayLog?.isReplaying) yield { kind: 'ready' };
      isReady = yield* endClock(clock);
      pusher.createdTables.check(clock);
    }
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
      ...(length.isPaused() && { rests: true }),
      ...(replayLog && { tape: { worker, bytes: replayLog.bytes() } }),
    }),
  };
}
