// Initializes the tables of a run. A host's workers fill a table in parallel if its values are uniform random numbers;
// otherwise the planning thread fills it.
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
