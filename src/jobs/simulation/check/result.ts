// The result of `simulate --check`, as plain data.
import type { ScheduleKind } from '../../../engine/scheduler/schedule.ts';
import type { TableDifference } from '../../../engine/simulator/table-copies.ts';
import type { Overlap } from '../../../engine/simulator/write-watch.ts';

export type ProgramCheck = {
  readonly name: 'threads' | 'hosts' | 'resume' | 'writes';
  readonly outcome: 'passed' | 'failed' | 'skipped';
  /** What was found, and for a failure its likely cause. */
  readonly message: string;
  readonly difference?: TableDifference;
  readonly overlap?: Overlap;
};

export type CurvePoint = Readonly<Record<'updates' | 'clock' | 'objective', number>>;

export type ScheduleCurve = {
  readonly kind: ScheduleKind;
  /** A sample of the reported objectives, with the first and the last. */
  readonly points: readonly CurvePoint[];
  /** The first report at the target or beyond it. */
  readonly reached: CurvePoint | null;
  /** Why the run has ended before its time. */
  readonly error?: string;
};

export type ScheduleComparison = {
  /** The best objective of all runs, and the one that lacks 0.1% of the way there. */
  readonly best: number;
  readonly target: number;
  readonly curves: readonly ScheduleCurve[];
};

export type CheckDone = {
  readonly model: string;
  readonly hosts: number;
  readonly threads: number;
  readonly partitions: number;
  readonly checks: readonly ProgramCheck[];
  readonly passed: boolean;
  readonly schedules?: ScheduleComparison;
  /** For a scheduled program without `schedules`: what it lacks for them. */
  readonly notCompared?: string;
};
