// Limits how often a host reports its clocks to the others. Each exchange has a fixed cost in threads and links, so
// short clocks are batched, up to half the staleness bound. Batching never blocks a worker: as soon as all workers of
// this host wait, everything is reported.
import { readPolicy } from '../parameter-server/table.ts';
import type { ActorContext } from '../runtime/context.ts';
import { readsOnlyReplicas } from '../runtime/plan.ts';

/** Minimum time between two exchanges. More frequent ones cost more than they gain. */
const defaultStrideMs = 2;
const never = 0x7fff_ffff;

export type ClockPacer = {
  /** True if the finished clocks should be reported to the other hosts now. */
  isDue(): boolean;
  /** Time after which to call `isDue` again; undefined: workers call the mailbox when it is due. */
  readonly waitMs: number | undefined;
};

export function createClockPacer(
  { plan, control, nowMs }: ActorContext,
  strideMs: number = defaultStrideMs,
): ClockPacer {
  const { tables, policy, lockStep, workers, cluster } = plan;
  const maxBatch =
    lockStep || cluster?.replication ? 1 : Math.floor(readPolicy(tables, policy).staleness / 2);
  // With early sending, workers notify at every clock, because links count as idle only while no clock ends.
  const wakeStride = cluster?.sending.early === true ? 1 : maxBatch;
  let [reportedClock, reportedMs] = [0, nowMs()];
  const areAllWaiting = () => {
    for (let worker = 0; worker < workers; worker++) {
      if (control.activityOf(worker).now !== 'waitingForClocks') return false;
    }
    return true;
  };
  const remainingMs = () => reportedMs + strideMs - nowMs();
  if (maxBatch <= 1) {
    // Workers call the mailbox at every clock.
    control.setDue(never, 0);
    return { isDue: () => true, waitMs: undefined };
  }
  return {
    isDue() {
      const isLate = remainingMs() <= 0;
      // Set before the clocks are read, so that no clock is missed.
      control.setDue(reportedClock, reportedClock + (isLate ? 1 : wakeStride));
      const clock = control.minClock();
      if (clock === reportedClock) return isLate;
      if (!isLate && clock - reportedClock < maxBatch && !areAllWaiting()) return false;
      [reportedClock, reportedMs] = [clock, nowMs()];
      control.setDue(reportedClock, reportedClock + wakeStride);
      return true;
    },
    get waitMs() {
      const remaining = remainingMs();
      return remaining > 0 ? remaining : undefined;
    },
  };
}

/**
 * Tells whether the shards should get the clocks that this host has finished. That costs two messages for every other host, so
 * a run that reads only replicas reports only the clocks that a worker or the end of the run waits for.
 */
export function areShardsDue(
  { plan, control }: ActorContext,
  reported: number,
  finished: number,
): boolean {
  if (!readsOnlyReplicas(plan)) return true;
  const { clocks, replication } = plan.cluster!;
  const awaited = [replication!.firstClock, control.barrierClock(), control.lastClock(), clocks];
  // While a link is full, the workers may get past such a clock.
  return awaited.some((clock) => reported < clock && clock <= finished);
}
