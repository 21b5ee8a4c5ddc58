// How many clocks each host is behind the fastest one. A host without work is behind nobody, though its clock stands.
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
  const hasWork = ({ clock, doing }: WorkerStatus, worker: number) => {
    const isResting = doing === 'idle' || (isScheduled && doing === 'wait');
    return !isResting || (clock > 0 && clock !== previous?.workers[worker]?.clock);
  };
  const working = workers.filter(hasWork);
  const clocks = (working.length > 0 ? working : workers).map(({ clock }) => clock);
  return { clock: Math.min(...clocks), hasWork: working.length > 0 };
}

type Track = {
  readonly rank: number;
  readonly moments: { readonly items: readonly ClockSample[] };
};

/** The lag of each host that has had work, at the times of its own status reports. */
export function computeLags(hosts: readonly Track[]) {
  const all = hosts.map(({ moments }) => moments.items);
  const working = hosts.filter((_, i) => all[i]!.some(({ hasWork }) => hasWork));
  return working.map(({ rank, moments }) => {
    const places = hosts.map(() => 0);
    const points = moments.items.map(({ at, clock, hasWork }): readonly [number, number] => {
      if (!hasWork) return [at, 0];
      const fastest = all.reduce((most, others, i) => {
        while ((others[places[i]! + 1]?.at ?? Infinity) <= at) places[i]! += 1;
        const other = others[places[i]!];
        return other !== undefined && other.at <= at ? Math.max(most, other.clock) : most;
      }, clock);
      return [at, fastest - clock];
    });
    return { rank, points };
  });
}
