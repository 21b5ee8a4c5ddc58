// How many clocks each host is behind the fastest one. A host without work has no lag, although its clock does not
// advance.
import { minBy } from '../../../base/lists.ts';
import type { HostStatus, WorkerStatus } from '../../../engine/program/events.ts';

/** A host's clock at a time. */
export type ClockSample = {
  readonly at: number;
  readonly clock: number;
  readonly hasWork: boolean;
};

/**
 * The clock of a host's slowest worker, among those that had work since the `previous` status. In a scheduled run, a
 * worker that waits does so for work.
 */
export function sampleClock(
  { workers }: HostStatus,
  previous: HostStatus | undefined,
  isScheduled: boolean,
): Omit<ClockSample, 'at'> {
  const hasWork = ({ clock, activity }: WorkerStatus, worker: number) => {
    const isIdle = activity === 'idle' || (isScheduled && activity === 'wait');
    return !isIdle || (clock > 0 && clock !== previous?.workers[worker]?.clock);
  };
  const working = workers.filter(hasWork);
  const clocks = (working.length > 0 ? working : workers).map(({ clock }) => clock);
  return { clock: minBy(clocks), hasWork: working.length > 0 };
}

type Track = {
  readonly rank: number;
  readonly samples: { readonly items: readonly ClockSample[] };
};

/** The lag of each host that has had work, at the times of its own status reports. */
export function computeLags(hosts: readonly Track[]) {
  const all = hosts.map(({ samples }) => samples.items);
  const working = hosts.filter((_, i) => all[i]!.some(({ hasWork }) => hasWork));
  return working.map(({ rank, samples }) => {
    const cursors = hosts.map(() => 0);
    const points = samples.items.map(({ at, clock, hasWork }): readonly [number, number] => {
      if (!hasWork) return [at, 0];
      const fastest = all.reduce((max, others, i) => {
        while ((others[cursors[i]! + 1]?.at ?? Infinity) <= at) cursors[i]! += 1;
        const other = others[cursors[i]!];
        return other !== undefined && other.at <= at ? Math.max(max, other.clock) : max;
      }, clock);
      return [at, fastest - clock];
    });
    return { rank, points };
  });
}
