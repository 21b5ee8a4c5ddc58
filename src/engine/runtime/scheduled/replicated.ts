// On a slow link, every host runs a copy of the schedule, so that no clock waits for rank 0's order (state machine replication,
// Schneider 1990). Hosts send each other their reports (mailbox/report-exchange.ts), and so all copies have the same inputs.
//
//   one scheduler   order ─▶ push ─▶ collectives ─▶ reports ─▶ pull         a hop each
//   replicated      push ─▶ collectives and reports ─▶ pull                 one hop
//
// Only requests from outside depend on time: to end, to save a state, and to pause. Rank 0 samples them when it schedules a clock,
// and all copies act on them once they pull that clock. Each also sends a digest of its orders, so that none can go astray unnoticed.
import { assert } from '../../../base/assert.ts';
import { computeDelayMs, estimateMs } from '../../../base/link.ts';
import { mix } from '../../../base/mix.ts';
import { hasReplicableSchedule } from '../../program/internals.ts';
import type { AnyProgram, Setup } from '../../program/program.ts';
import type { ProgramActorContext } from '../context.ts';
import { openPausing } from '../pausing.ts';
import { isFollower, type ClusterInfo, type RunRequest } from '../plan.ts';
import type { OrderBatch, ReportBatch } from './batches.ts';

type Run = {
  readonly program: AnyProgram;
  readonly request: RunRequest;
  readonly setup: Setup<unknown>;
};

/** Alike on all hosts. Only rank 0 has the state of a run that resumes. */
export function shouldReplicateSchedule(
  { program, request, setup }: Run,
  hosts: ClusterInfo,
): boolean {
  const pays = estimateMs(hosts, { messages: hosts.size - 1 }) < computeDelayMs(hosts);
  const resumes = request.resume !== undefined || request.hasSavedStates === true;
  return pays && !hosts.isMixed && !resumes && hasReplicableSchedule(program, setup);
}

/** The requests travel as one number: the code of an end, then a bit for a state, then 1 + the bytes that a pause may collect. */
const [stateUnit, pauseUnit] = [2 ** 8, 2 ** 9];

/** What a copy of the scheduler adds to its channels. */
export type ScheduleReplica = {
  stamp(orders: readonly OrderBatch[]): readonly OrderBatch[];
  check(reports: ReportBatch): void;
};

/** Returns a context in which the scheduler sees only the requests that all copies have. */
export function replicateScheduler(actor: ProgramActorContext) {
  const { arena, plan, control, keep, nowMs } = actor;
  const pausing = openPausing(arena, plan.workers);
  let [agreed, digest, savedMs] = [0, 0, nowMs() - (plan.keptAgoMs ?? 0)];
  const sampleRequests = () => {
    const isStateDue = control.stateAsked() || nowMs() - savedMs >= (plan.keepEveryMs ?? Infinity);
    const pause = pausing.isAsked() ? 1 + Math.max(0, Math.floor(plan.pauseBytesMax ?? 0)) : 0;
    return control.endAsked() + stateUnit * Number(isStateDue) + pauseUnit * pause;
  };
  const replica: ScheduleReplica = {
    stamp(orders) {
      for (const { values } of orders)
        digest = values.reduce((sum, byte) => mix(sum, byte), digest);
      const requests = isFollower(plan) ? undefined : sampleRequests();
      return orders.map((order) => ({ ...order, digest, requests }));
    },
    check(reports) {
      assert((reports.digest ?? digest) === digest, 'all hosts compute the same schedule');
      agreed = reports.requests ?? agreed;
    },
  };
  const context: ProgramActorContext = {
    ...actor,
    ...(isFollower(plan) && { events: { offer: () => true } }),
    plan: { ...plan, keepEveryMs: plan.keepEveryMs === undefined ? undefined : Infinity },
    control: {
      ...control,
      ...(isFollower(plan) && { endEarly: () => undefined }),
      endAsked: () => agreed % stateUnit,
      stateAsked: () => agreed % pauseUnit >= stateUnit,
    },
    readPauseBytes: () => (agreed < pauseUnit ? undefined : Math.floor(agreed / pauseUnit) - 1),
    ...(keep && {
      keep(snapshot) {
        keep(snapshot);
        savedMs = nowMs();
      },
    }),
  };
  return { context, replica };
}
