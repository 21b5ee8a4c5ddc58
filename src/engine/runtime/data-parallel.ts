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
import { fold, foldRows, forget } from '../parameter-server/fold.ts';
import type { TablePlan } from '../parameter-server/types.ts';
import { accumulate } from '../parameter-server/wire/deltas.ts';
import { foldSlots } from '../parameter-server/wire/slots.ts';
import { adoptTables } from './created-tables.ts';
import { cachesOf, foldPlaceOf, perTable, setupOf, type Stage } from './context.ts';
import type { Loop, Step } from './loop.ts';
import { firstClock, openPassKeeping, rests } from './keeping/between-passes.ts';
import { logAt, ownRows, partitionsOf } from './plan.ts';
import { clocksOf } from '../program/module.ts';
import type { PartitionWork } from '../program/program.ts';
import { openPusher } from './pusher.ts';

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
function openFolder(stage: Stage): (clock: number) => Generator<Step, boolean> {
  const { plan, control, thread: worker, arena, lock } = stage;
  const { cluster } = plan;
  const own = partitionsOf(plan, worker);
  const place = foldPlaceOf(stage);
  const opened = Array.from({ length: plan.partitions }, (_, partition) =>
    openDeltaLog(arena, logAt(plan, partition), plan.logs.bytes),
  );
  const ownLogs = opened.slice(own.first, own.last);
  const replicas = perTable(plan, ({ id }) => cluster?.replicas[id]);
  const deltasOf = () => replicas().flatMap((replica) => replica?.deltas ?? []);
  const touchedOf = () => replicas().flatMap((replica) => (replica ? [replica.touched] : []));
  const caches = cachesOf(stage);
  const foldable = ({ rows, cache }: TablePlan) => [cache?.own ?? { first: 0, last: rows }];
  const rowsOf = ({ id, rows }: TablePlan) => {
    const mine = ownRows(cluster, rows);
    if (caches()[id] !== undefined) return [];
    return [
      { first: 0, last: mine.first },
      { first: mine.last, last: rows },
    ];
  };
  const gather = (clock: number) => {
    for (const log of ownLogs) {
      foldRows(place, plan.tables, log, { rowsOf: foldable, clock });
      if (!cluster) continue;
      if (caches().some(Boolean)) foldSlots(place, plan.tables, caches(), log, clock);
      accumulate(place, deltasOf(), log, { touched: touchedOf(), rowsOf, clock });
    }
  };
  const foldShare = (clock: number) => {
    const share = { index: worker, of: plan.workers };
    forget(place, plan.tables, share);
    for (const log of opened) {
      fold(place, plan.tables, log, { share, clock });
    }
  };
  /** True when the mailboxes have folded the logs of all hosts into the tables. */
  const isFolded = (clock: number) => {
    const behind = (table: TablePlan) => control.tableClock(table.id) <= clock;
    return control.shardClock() > clock && !plan.tables.some(behind);
  };
  return function* (clock) {
    if (!plan.lockStep) {
      control.setActivity(worker, 'folding');
      lock.write(() => gather(clock));
      control.setClock(worker, clock + 1);
      return false;
    }
    if (ownLogs.some((log) => !log.isEmpty())) control.setLogged(worker, clock);
    control.setPushed(worker, clock + 1);
    const until = cluster ? () => isFolded(clock) : () => control.minPushed() > clock;
    yield { kind: 'wait', why: 'waitingForClocks', until };
    const isBlank = !cluster && control.isBlank(clock);
    if (!isBlank) control.setActivity(worker, 'folding');
    if (!cluster && !isBlank) foldShare(clock);
    control.setClock(worker, clock + 1);
    return isBlank;
  };
}

const sampledWords = 61;

/** A 28-bit hash over evenly spaced words of each delta log. */
function sampleLogs({ arena, plan }: Stage, own: Range): number {
  let sum = 0;
  for (let p = own.first; p < own.last; p++) {
    const from = logAt(plan, p) / 4;
    const words = (arena.i32[from] ?? 0) / 4;
    const stride = Math.max(1, Math.floor(words / sampledWords));
    for (let i = 0; i < words; i += stride) {
      sum = Math.imul(sum ^ (arena.i32[from + i] ?? 0), 0x01000193);
    }
  }
  return (sum ^ (sum >>> 15)) & 0xfff_ffff;
}

/**
 * Decides how many clocks the run has. It ends before the program's last clock if the program is done, if an early end
 * is requested, or to pause for a checkpoint. Worker 0 of rank 0 sets the last clock, far enough ahead that every other
 * worker learns of it in time.
 */
function openLength(stage: Stage, isDone: () => boolean) {
  const { plan, control, program, thread, nowMs } = stage;
  const setup = setupOf(plan);
  const all = clocksOf(program, setup);
  const pass = program.passClocks?.(setup);
  if (pass === undefined) return { clocks: () => all, rests: () => false };
  const decides = thread === 0 && (plan.cluster?.rank ?? 0) === 0;
  const canRest = decides && rests(stage);
  const beganMs = nowMs();
  const isTired = () =>
    canRest && (control.stateAsked() || nowMs() - beganMs >= (plan.keepEveryMs ?? Infinity));
  let isResting = false;
  // No worker is more than `ahead` + 1 clocks ahead of another.
  const bounds = plan.tables.map(({ policy }) => policy).concat(plan.policy);
  const ahead = Math.max(...bounds.map(({ staleness }) => staleness));
  return {
    clocks(clock: number): number {
      const isAsked = control.endAsked() !== 0;
      const ends = isAsked || isDone();
      if (decides && control.lastClock() === 0 && (ends || isTired())) {
        const last = Math.ceil((clock + ahead + 2) / pass) * pass;
        if (isAsked && last < all) control.endEarly();
        isResting = !ends && last < all;
        if (isResting) control.stateTaken();
        control.setLastClock(Math.min(last, all));
      }
      return control.lastClock() || all;
    },
    rests: () => isResting && !isDone(),
  };
}

/** A worker's loop over all clocks. Its summary is complete when the generator ends or is stopped. */
export function dataParallelWorker(stage: Stage): Loop<WorkerSummary> {
  const { plan, control, thread: worker, nowMs } = stage;
  const pusher = openPusher(stage);
  const length = openLength(stage, () => pusher.hasEnded);
  const endClock = openFolder(stage);
  const own = partitionsOf(plan, worker);
  const { gate } = pusher;
  const { tape } = stage;
  const keeping = openPassKeeping(stage);
  let clock = firstClock(stage);
  let isReady = false;

  function* steps(): Generator<Step, void> {
    if (keeping && clock > 0) yield* keeping.restore();
    for (; clock < length.clocks(clock); clock++) {
      if (keeping) yield* keeping.meet(clock);
      adoptTables(stage, clock);
      let waitedMs = 0;
      const from = nowMs();
      const wait = function* (until: () => boolean): Generator<Step, void> {
        if (until()) return;
        const since = nowMs();
        yield { kind: 'wait', why: 'waitingForClocks', until };
        waitedMs += nowMs() - since;
      };
      if (!tape?.plays && !isReady) yield* wait(() => gate.isOpen(clock));
      for (let partition = own.first; partition < own.last; partition++) {
        control.setActivity(worker, 'pushing');
        const work: PartitionWork = { partition, clock };
        pusher.prepare(work, work);
        if (tape?.plays) yield { kind: 'ready' };
        else yield* wait(() => gate.isAnswered());
        control.setActivity(worker, 'pushing');
        pusher.push(work);
        yield { kind: 'pushed', clock, partition };
      }
      pusher.enterLedger();
      gate.finished(clock, { waitedMs, busyMs: nowMs() - from - waitedMs });
      tape?.check(clock, sampleLogs(stage, own));
      if (tape?.plays) yield { kind: 'ready' };
      isReady = yield* endClock(clock);
      pusher.created.check(clock);
    }
    // Saves the state of a run that ends early, so that another run can continue it.
    if (keeping && clock < clocksOf(stage.program, setupOf(plan))) yield* keeping.meet(clock);
  }
  return {
    steps: steps(),
    summary: (stopped) => ({
      clocks: clock,
      stopped,
      lags: pusher.lags,
      ...(length.rests() && { rests: true }),
      ...(tape && { tape: { worker, bytes: tape.bytes() } }),
    }),
  };
}
