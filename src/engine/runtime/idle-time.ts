// The time that workers spend not computing, in runs on several hosts.
import { maxBy } from '../../base/lists.ts';

/** Means over workers, in ms. */
export type IdleTime = {
  /** Transfers that no computing overlaps. */
  readonly communicationMs: number;
  /** Waiting for slower workers and for the scheduler. */
  readonly waitingMs: number;
};

export const noIdleTime: IdleTime = { communicationMs: 0, waitingMs: 0 };

export const addIdleTimes = (a: IdleTime, b: IdleTime): IdleTime => ({
  communicationMs: a.communicationMs + b.communicationMs,
  waitingMs: a.waitingMs + b.waitingMs,
});

/**
 * Splits a clock of a scheduled run. What the clock took beyond its slowest push is communication; what a worker's push
 * was shorter than the slowest, and the scheduler's own work, is waiting.
 */
export function splitClock(
  pushesMs: readonly number[],
  {
    workers,
    clockMs,
    schedulerMs,
  }: Readonly<Record<'workers' | 'clockMs' | 'schedulerMs', number>>,
): IdleTime {
  const slowestMs = Math.max(0, maxBy(pushesMs));
  const meanMs = pushesMs.reduce((sum, ms) => sum + ms, 0) / workers;
  const idleMs = Math.max(0, clockMs - meanMs);
  const waitingMs = Math.min(idleMs, slowestMs - meanMs + schedulerMs);
  return { communicationMs: idleMs - waitingMs, waitingMs };
}

/** Splits waits for other hosts. `networkMs`: as much of them as the link's delay and a busy mailbox can explain. */
export function splitWaits(waitedMs: number, networkMs: number): IdleTime {
  const communicationMs = Math.min(waitedMs, networkMs);
  return { communicationMs, waitingMs: waitedMs - communicationMs };
}
