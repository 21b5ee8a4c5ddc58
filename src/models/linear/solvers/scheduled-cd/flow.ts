// Schedules written as generators, for programs with several work items in flight. The generator yields either work to
// send, or the number of work items that must have been pulled before it resumes.
import type { ScheduleContext } from '../../../../engine/program/program.ts';

/** `pulled`: the generator resumes once this many work items have been pulled in total. */
export type FlowStep<Work> = readonly Work[] | { readonly pulled: number };
export type Flow<Work, T = void> = Generator<FlowStep<Work>, T, void>;

export type FlowState<Work> = {
  flow: Flow<Work> | undefined;
  pulled: number;
  /** The value of `pulled` that the generator is waiting for. */
  awaited: number;
};

/** The `startSchedule`, `schedule` and `pull` of a program whose schedule is `flow`. */
export function createFlowSchedule<Options, Work, State extends FlowState<Work>>(
  flow: (ctx: ScheduleContext<Options, State>) => Flow<Work>,
) {
  type Ctx = ScheduleContext<Options, State>;
  return {
    startSchedule: () => ({ flow: undefined, pulled: 0, awaited: 0 }) as State,
    schedule(ctx: Ctx): readonly Work[] | undefined {
      const { state } = ctx;
      state.flow ??= flow(ctx);
      while (state.pulled >= state.awaited) {
        const { done, value } = state.flow.next();
        if (done === true) return undefined;
        if (!('pulled' in value)) return value;
        state.awaited = value.pulled;
      }
      return undefined;
    },
    pull(ctx: Ctx): void {
      ctx.state.pulled += 1;
    },
  };
}
