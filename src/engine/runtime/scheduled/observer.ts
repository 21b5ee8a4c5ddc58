// Observes a schedule: emits phase events for watchers, and runs the auditor under --audit. The program reports the
// beginning and end of phases; nothing here affects the run.
import { refuseRenamedFields } from '../../../base/renamed-fields.ts';
import { limits } from '../../../base/limits.ts';
import { createScheduleAuditor } from '../../scheduler/auditor.ts';
import type { ProgramActorContext } from '../context.ts';
import type { BegunPhase, ScheduleContext } from '../../program/program.ts';

export type ScheduleObserver = Pick<ScheduleContext<unknown, unknown>, 'began' | 'ended'> & {
  /** Number of pairs that the auditor has checked; undefined when the run is not audited. */
  readonly auditedPairs: number | undefined;
};

const takeShown = (values: ArrayLike<number> | undefined) =>
  Array.from(values ?? []).slice(0, limits.schedulePickedShown);

/** `context` is a getter, because the observer is created before the schedule's context exists. */
export function createScheduleObserver(
  { events, nowMs, plan, program }: ProgramActorContext,
  context: () => ScheduleContext<unknown, unknown>,
): ScheduleObserver {
  const rule = program.conflict;
  const auditor =
    plan.audit && rule !== undefined
      ? createScheduleAuditor((a, b) => rule(context(), a, b))
      : undefined;
  let lastEmitMs = -Infinity;
  let skipped = 0;
  const emitPhase = (phase: BegunPhase) => {
    refuseRenamedFields('a phase', phase, { fields: ['rejectedCount'], code: 'ERR_PROGRAM' });
    const { number, picked, priorities, rejected = [], rejectedCount } = phase;
    const now = nowMs();
    if (now - lastEmitMs < limits.scheduleEventMs) {
      skipped += 1;
      return;
    }
    const wasSent = events.offer({
      kind: 'schedule',
      clock: context().clock,
      phase: number,
      size: picked.length,
      picked: takeShown(picked),
      priorities: takeShown(priorities),
      skipped,
      rejected: rejected.slice(0, limits.scheduleRejectedShown),
      rejectedCount: rejectedCount ?? rejected.length,
    });
    skipped = wasSent ? 0 : skipped + 1;
    lastEmitMs = now;
  };
  return {
    get auditedPairs() {
      return auditor?.pairs;
    },
    began(phase) {
      auditor?.began(phase.number, phase.picked);
      emitPhase(phase);
    },
    ended(phase) {
      auditor?.ended(phase);
    },
  };
}
