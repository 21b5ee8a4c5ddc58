// The result of a run: the summaries of its actors, added up.
import type { MailboxSummary } from '../mailbox/run.ts';
import type { Arena } from '../memory/arena.ts';
import type { WorkerSummary } from '../runtime/data-parallel.ts';
import { splitWaits, type IdleTime } from '../runtime/idle-time.ts';
import type { RunPlan } from '../runtime/plan.ts';
import { checkRecorded, type RunRecording } from '../runtime/record/run-recording.ts';
import { readLockOrder } from '../runtime/record/lock-order.ts';
import type { SchedulerSummary } from '../runtime/scheduler-loop.ts';

export type Summary = WorkerSummary | SchedulerSummary | MailboxSummary;

export type RunResult = {
  readonly plan: RunPlan;
  readonly clocks: number;
  /** Histogram of reads by lag; empty for a scheduled program, which has no stale reads. */
  readonly stalenessHistogram: readonly number[];
  /** The run has ended so that its state can be saved; a new run continues it. Only rank 0 knows. */
  readonly rests?: boolean;
  /** See SchedulerSummary. */
  readonly auditedPairs?: number | undefined;
  /** See WorkerSummary. */
  readonly auditedRows?: number;
  /** Bytes of rows that this host sent to others, by table. */
  readonly tableBytes: readonly number[];
};

/** Adds two lists element-wise. */
export function addLists(a: readonly number[], b: readonly number[]): readonly number[] {
  return Array.from({ length: Math.max(a.length, b.length) }, (_, i) => (a[i] ?? 0) + (b[i] ?? 0));
}

/** Combines the results of the runs before and after a checkpoint barrier. */
export function mergeRunResults(before: RunResult | undefined, last: RunResult): RunResult {
  if (before === undefined) return last;
  const { stalenessHistogram, tableBytes, auditedRows = 0 } = before;
  return {
    ...last,
    auditedRows: auditedRows + (last.auditedRows ?? 0),
    stalenessHistogram: addLists(stalenessHistogram, last.stalenessHistogram),
    tableBytes: addLists(tableBytes, last.tableBytes),
  };
}

export function toRunResult(plan: RunPlan, outcomes: readonly Summary[]): RunResult {
  const lags: number[] = [];
  // Use the clocks of the worker that paused the run: with unbounded staleness, others may be passes ahead.
  const paused = outcomes.find((summary) => 'rests' in summary && summary.rests === true);
  let auditedPairs: number | undefined;
  let [maxClocks, auditedRows] = [0, 0];
  let tableBytes: readonly number[] = [];
  for (const { clocks: done, ...summary } of outcomes) {
    maxClocks = Math.max(maxClocks, done);
    if ('tableBytes' in summary) ({ tableBytes } = summary);
    if ('auditedPairs' in summary) ({ auditedPairs } = summary);
    if ('auditedRows' in summary) auditedRows += summary.auditedRows ?? 0;
    if ('lags' in summary) summary.lags.forEach((n, lag) => (lags[lag] = (lags[lag] ?? 0) + n));
  }
  while (lags.at(-1) === 0) lags.pop();
  return {
    plan,
    clocks: paused?.clocks ?? maxClocks,
    rests: paused !== undefined,
    stalenessHistogram: lags,
    auditedPairs,
    auditedRows,
    tableBytes,
  };
}

/** Idle time in a run on several hosts. Only rank 0 knows it for a scheduled run. */
export function findIdleTime({ workers }: RunPlan, summaries: readonly Summary[]): IdleTime {
  let [waitedMs, delayedMs, busyMs] = [0, 0, 0];
  for (const summary of summaries) {
    if ('idleTime' in summary) return summary.idleTime;
    if ('waitedMs' in summary) waitedMs += Number(summary.waitedMs);
    if ('delayedMs' in summary) delayedMs += Number(summary.delayedMs);
    if ('busyMs' in summary) busyMs = summary.busyMs ?? 0;
  }
  return splitWaits(waitedMs / workers, delayedMs / workers + busyMs);
}

/** The recording of a run, from which `replay` repeats it. */
export function toRunRecording(
  arena: Arena,
  plan: RunPlan,
  summaries: readonly Summary[],
): RunRecording {
  checkRecorded(plan);
  if (plan.tickets === undefined) return { kind: 'plain', scheduled: plan.scheduled };
  const workers: Uint8Array[] = [];
  let inputs: Uint8Array | undefined;
  for (const summary of summaries) {
    if ('tape' in summary && summary.tape) workers[summary.tape.worker] = summary.tape.bytes;
    if ('inputs' in summary) ({ inputs } = summary);
  }
  return { kind: 'timed', tickets: readLockOrder(arena, plan.tickets), workers, inputs };
}
