// Lets a solver's driver keep several tasks in flight. An ordinary call waits for its own task and all earlier ones.
import { post, type StepState, type Ticket } from '../../../../engine/program/steps.ts';
import type { Steps, TaskCall } from '../../../core/solver/solver.ts';

/** Starts a task that has one step, and returns nothing. Returns a ticket for `waitFor`. */
export const postTask = (
  ctx: { readonly state: StepState<TaskCall, unknown> },
  call: Steps<void>,
): Steps<Ticket<unknown>> => post(ctx, call.next().value as readonly TaskCall[]);
