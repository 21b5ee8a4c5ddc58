// Limits how often a host reports its clocks to the others. Each exchange has a fixed cost in threads and links, so
// short clocks are batched, up to half the staleness bound. Batching never blocks a worker: as soon as all workers of
// this host wait, everything is reported.
import type { Ground } from '../runtime/context.ts';

/** Minimum time between two exchanges. More frequent ones cost more than they gain. */
const usualStrideMs = 2;
const never = 0x7fff_ffff;

export type Pace = {
  /** True if the finished clocks should be reported to the other hosts now. */
  isDue(): boolean;
  /** Time after which to call `isDue` again; undefined: workers call the mailbox when it is due. */
  readonly waitMs: number | undefined;
};

export function openPace({ plan, control, nowMs }: Ground, strideMs: number = usualStrideMs): Pace {
  const { policy, lockStep, workers, cluster } = plan;
  const most = lockStep ? 1 : Math.floor(policy.staleness / 2);
  // With early sending, workers notify at every clock, because links count as idle only while no clock ends.
  const usual = cluster?.sending.early === true ? 1 : most;
  let [toldClock, toldMs] = [0, nowMs()];
  const areWaiting = () => {
    for (let worker = 0; worker < workers; worker++) {
      if (control.activityOf(worker).now !== 'waitingForClocks') return false;
    }
    return true;
  };
  const leftMs = () => toldMs + strideMs - nowMs();
  if (most <= 1) {
    // Workers call the mailbox at every clock.
    control.setDue(never, 0);
    return { isDue: () => true, waitMs: undefined };
  }
  return {
    isDue() {
      const isLate = leftMs() <= 0;
      // Set before the clocks are read, so that no clock is missed.
      control.setDue(toldClock, toldClock + (isLate ? 1 : usual));
      const clock = control.minClock();
      if (clock === toldClock) return isLate;
      if (!isLate && clock - toldClock < most && !areWaiting()) return false;
      [toldClock, toldMs] = [clock, nowMs()];
      control.setDue(toldClock, toldClock + usual);
      return true;
    },
    get waitMs() {
      const left = leftMs();
      return left > 0 ? left : undefined;
    },
  };
}
