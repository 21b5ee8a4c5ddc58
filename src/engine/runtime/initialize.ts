// Initializes the tables of a run. A host's workers fill a table in parallel, unless a function returns its rows one by one:
// then the planning thread fills it.
import { splitRange } from '../../base/ranges.ts';
import { forEachRange } from '../../base/steps.ts';
import { fillTable } from '../parameter-server/initial.ts';
import { createSetup, type ProgramActorContext } from './context.ts';
import type { Step } from './loop.ts';

/** Fills this worker's share of the tables in `plan.unfilled`, and waits until all workers have. */
export function* initializeTables(actor: ProgramActorContext): Generator<Step, void> {
  const { plan, program, control, thread } = actor;
  if (plan.unfilled.length === 0) return;
  const specs = program.tables(createSetup(plan));
  for (const id of plan.unfilled) {
    const fill = {
      initial: specs[id]!.initial!,
      seed: plan.seed,
      part: thread,
      parts: plan.workers,
    };
    for (const _ of fillTable(actor.arena, plan.tables[id]!, fill)) control.poll(thread);
  }
  control.markInitialized();
  yield { kind: 'wait', activity: 'waitingForClocks', isReady: control.isInitialized };
}

/** Copies the initial or restored values of the replicated tables to their bases, before any worker changes them. */
export function* initializeBases(actor: ProgramActorContext): Generator<Step, void> {
  const { arena, plan, control, thread } = actor;
  const replication = plan.cluster?.replication;
  if (replication === undefined) return;
  for (const { id, base } of replication.tables) {
    const { at, rows, rowBytes } = plan.tables[id]!;
    const share = splitRange(rows, plan.workers, thread);
    const copy = (first: number, last: number) => {
      const offset = (share.first + first) * rowBytes;
      arena.copy(base + offset, at + offset, (last - first) * rowBytes);
    };
    for (const _ of forEachRange(share.last - share.first, rowBytes / 32, copy))
      control.poll(thread);
  }
  control.setReplicaClock(replication.firstClock);
  yield { kind: 'wait', activity: 'waitingForClocks', isReady: control.reachStageBarrier() };
}
