// One worker's push: all steps from receiving work to logging the deltas.
import { assert } from '../../base/assert.ts';
import { atOnce } from '../program/module.ts';
import type { Reads } from '../program/program.ts';
import { openDeltaLog, type DeltaLog } from '../parameter-server/delta-log.ts';
import { openBounds } from './bounds.ts';
import { makeViews, type Stage } from './context.ts';
import { openCreatedTables, type CreatedTables } from './created-tables.ts';
import { openGate, type Gate } from './freshness-gate.ts';
import { doPieceWork, type PieceWork } from './keeping/piece-works.ts';
import type { Passed, Shared } from './messages.ts';
import { openOwnArrays } from './own-arrays.ts';
import { bytesOf, ownBuffer } from './own-state.ts';
import { ledgerTable, logAt, partitionsOf, runWorker } from './plan.ts';
import { openPushContext, type Turn } from './push-context.ts';
import { openReading } from './reading.ts';
import { openSharing } from './sharing.ts';

export type Pusher = {
  /** The program has said that it is done. */
  readonly hasEnded: boolean;
  /** Histogram of reads by lag, in clocks. */
  readonly lags: readonly number[];
  readonly gate: Gate;
  readonly created: CreatedTables;
  /** Requests the rows that `work` reads. Call `push` once `gate.isAnswered()` is true. */
  prepare(work: unknown, turn: Turn): void;
  /** Runs the program's push on copies of what it reads; its deltas are in the partition's log afterwards. */
  push(work: unknown): unknown;
  /** Runs a runtime task on pieces instead of a push. Returns the number of the file request to wait for, if any. */
  pushPieces(work: PieceWork, turn: Turn): number | undefined;
  /** In an audited run, counts this worker's finished clock in the ledger table, via the delta log of its last push. */
  enterLedger(): void;
  /** Bytes that the last push of a scheduled program shared with other hosts, and the deltas of that push. */
  shared(): readonly (Shared | Passed)[];
};

/** Opens the pusher, and creates the program's private state of this worker. */
export function openPusher(stage: Stage): Pusher {
  const { arena, plan, program } = stage;
  const worker = runWorker(plan, stage.thread);
  const views = makeViews(stage);
  const arrays = openOwnArrays(arena, plan.check);
  const bounds = openBounds(stage, arrays);
  const created = openCreatedTables(stage);
  const gate = openGate(stage);
  const reading = openReading(stage, { views, bounds, gate });
  const sharing = openSharing(arena, plan);
  const context = openPushContext(stage, { views, arrays, bounds, created, sharing });
  const { ctx } = context;

  const logs = new Map<number, DeltaLog>();
  const logOf = ({ partition, clock }: Turn): DeltaLog => {
    const at = logAt(plan, partition, clock);
    const log = logs.get(at) ?? bounds.guard(openDeltaLog(arena, at, plan.logs.bytes));
    logs.set(at, log);
    return log;
  };
  let prepared: { readonly log: DeltaLog; readonly reads: Reads } | undefined;

  return {
    get hasEnded() {
      return context.hasEnded;
    },
    lags: reading.lags,
    gate,
    created,
    prepare(work, turn) {
      context.begin(turn);
      const log = logOf(turn);
      log.clear();
      arrays.nextPush();
      const reads = atOnce(program.reads?.(ctx, work), 'reads') ?? {};
      prepared = { log, reads };
      gate.ask(turn.clock, reads);
      const ahead = program.prefetch?.(ctx, work);
      if (ahead !== undefined) gate.prefetch(turn.clock + 1, ahead);
    },
    push(work) {
      assert(prepared !== undefined, 'a push was prepared');
      const { log, reads } = prepared;
      reading.open(ctx.clock, reads, log);
      const push = () => atOnce(program.push(ctx, work) as unknown, 'push');
      const done = bounds.within('pushing', push);
      views.close();
      stage.gauge?.pushed(log, plan.tables);
      return done;
    },
    pushPieces(work, turn) {
      context.begin(turn);
      logOf(turn).clear();
      return doPieceWork(stage, ctx, work);
    },
    enterLedger() {
      if (plan.audit) views.table(ledgerTable).inc(worker, [1]);
    },
    shared() {
      // The scheduler saves the state of this worker's partitions, so that state must be sent to the scheduler's host.
      if (plan.ownState && plan.keepEveryMs !== undefined) {
        const { first, last } = bytesOf(plan.ownState, partitionsOf(plan, stage.thread));
        sharing.share(ownBuffer, first, last - first);
      }
      const at = logAt(plan, worker, ctx.clock);
      const used = plan.cluster === undefined ? 0 : (arena.i32[at / 4] ?? 0);
      return sharing.take({ worker, clock: ctx.clock, used });
    },
  };
}
