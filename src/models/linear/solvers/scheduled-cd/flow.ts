// Lets a solver's driver keep several tasks in flight. An ordinary call waits for its own task and all earlier ones.
//
//   const ticket = yield* post(ctx, task(ctx, argument));   …   yield* waitFor(ctx, ticket);
import type { AnyProgram } from '../../../../engine/program/program.ts';
import { defineState, type Steps, type TaskCall } from '../../../core/solver/solver.ts';

type FlowContext = { readonly state: object };

/** Counts of clocks. The driver resumes when `pulled` reaches `awaited`. */
const getFlow = defineState(() => ({ sent: 0, pulled: 0, awaited: 0, isPosting: false }));

const pause: readonly TaskCall[] = [];

/** Starts a task that returns nothing. Returns a ticket for `waitFor`. */
export function* post({ state }: FlowContext, call: Steps<void>): Steps<number> {
  const flow = getFlow(state);
  flow.isPosting = true;
  for (let step = call.next(); step.done !== true; step = call.next([])) yield step.value;
  flow.isPosting = false;
  return flow.sent;
}

export function* waitFor({ state }: FlowContext, ticket: number): Steps<void> {
  getFlow(state).awaited = ticket;
  yield pause;
}

/** The `schedule` and `pull` of a solver's program that calls `post`. */
export const createFlowSchedule = (
  program: AnyProgram,
): Required<Pick<AnyProgram, 'schedule' | 'pull'>> => ({
  schedule(ctx) {
    const flow = getFlow(ctx.state as object);
    while (flow.pulled >= flow.awaited) {
      const calls = program.schedule!(ctx) as readonly TaskCall[] | undefined;
      if (calls === pause) continue;
      if (calls !== undefined) flow.sent += 1;
      if (!flow.isPosting) flow.awaited = flow.sent;
      return calls;
    }
    return undefined;
  },
  pull(ctx, replies) {
    getFlow(ctx.state as object).pulled += 1;
    program.pull!(ctx, replies);
  },
});
