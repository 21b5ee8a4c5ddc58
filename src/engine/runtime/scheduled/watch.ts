// Observes a schedule: emits phase events for watchers, and runs the auditor under --audit. The program reports the
// beginning and end of phases; nothing here affects the run.
import { limits } from '../../../base/limits.ts';
import { createScheduleAuditor } from '../../scheduler/auditor.ts';
import type { Stage } from '../context.ts';
import type { BegunPhase, ScheduleContext } from '../../program/program.ts';

export type Watch = Pick<ScheduleContext<unknown, unknown>, 'began' | 'ended'> & {
  /** Number of pairs that the auditor has checked; undefined when the run is not audited. */
  readonly auditedPairs: number | undefined;
};

const numbers = (values: ArrayLike<number> | undefined) =>
  Array.from(values ?? []).slice(0, limits.schedulePickedShown);

/** `context` is a getter, because the watch is opened before the schedule's context exists. */
export function openWatch(
  { events, nowMs, plan, program }: Stage,
  context: () => ScheduleContext<unknown, unknown>,
): Watch {
  const rule = program.conflict;
  const auditor =
    plan.audit && rule !== undefined
      ? createScheduleAuditor((a, b) => rule(context(), a, b))
      : undefined;
  let shownMs = -Infinity;
  let skipped = 0;
  const show = ({ number, picked, priorities, rejected = [], turnedDown }: BegunPhase) => {
    const now = nowMs();
    if (now - shownMs < limits.scheduleEventMs) {
      skipped += 1;
      return;
    }
    const said = events.offer({
      kind: 'schedule',
      clock: context().clock,
      phase: number,
      size: picked.length,
      picked: numbers(picked),
      priorities: numbers(priorities),
      skipped,
      rejected: rejected.slice(0, limits.scheduleRejectedShown),
      turnedDown: turnedDown ?? rejected.length,
    });
    skipped = said ? 0 : skipped + 1;
    shownMs = now;
  };
  return {
    get auditedPairs() {
      return auditor?.pairs;
    },
    began(phase) {
      auditor?.began(phase.number, phase.picked);
      show(phase);
    },
    ended(phase) {
      auditor?.ended(phase);
    },
  };
}
