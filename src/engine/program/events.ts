// The events that a program and its host report during a run.
import type { Rejection } from '../scheduler/dispatch.ts';

/** Named numbers of a progress report, chosen by the program. */
export type Progress = Readonly<Record<string, number>>;

/** A phase that a schedule has begun: the variables picked and rejected, with the reasons. */
export type ScheduleEvent = {
  readonly kind: 'schedule';
  readonly clock: number;
  readonly phase: number;
  /** Number of variables in the phase. `picked` and `priorities` list only the first few. */
  readonly size: number;
  readonly picked: readonly number[];
  readonly priorities: readonly number[];
  /** The first rejected variables, each with the one that it conflicts with; `rejectedCount` counts all. */
  readonly rejected: readonly Rejection[];
  readonly rejectedCount: number;
  /** Phases since the last event that were not reported. */
  readonly skipped: number;
};

/** The actor that a thread waits for: the slowest worker of its host, another host, or the scheduler here. */
export type WaitTarget =
  | { readonly worker: number }
  | { readonly rank: number }
  | { readonly scheduler: true };

/** A worker's current activity. */
export type WorkerStatus = {
  /** Finished clocks. */
  readonly clock: number;
  readonly activity: 'push' | 'fold' | 'schedule' | 'wait' | 'idle';
  readonly waitsFor?: WaitTarget;
  /** Waiting time since the run began. */
  readonly waitedMs: number;
};

/**
 * A host's state, sent several times a second while the run is watched. Counts are totals since the run began,
 * so that a lost or skipped event does no harm.
 */
export type HostStatus = {
  readonly kind: 'status';
  readonly rank: number;
  /** Time since the job began on this host. */
  readonly atMs: number;
  /** The running program: a model may run several, each from clock 0 on. */
  readonly program: string;
  readonly workers: readonly WorkerStatus[];
  /** The scheduler's activity. Set only for scheduled programs, on the scheduler's host. */
  readonly scheduler?: WorkerStatus;
  /** Finished clocks of every host, by rank, as far as this one knows. */
  readonly hostClocks: readonly number[];
  /** Number of reads by staleness: the index is the lag in clocks. Scheduled programs have none. */
  readonly staleness: readonly number[];
  /** The largest staleness that the run allows; null without a bound. */
  readonly stalenessBound: number | null;
  readonly links: readonly {
    readonly rank: number;
    readonly bytesSent: number;
    readonly bytesReceived: number;
  }[];
  readonly tables: readonly {
    readonly name: string;
    readonly rows: number;
    /** Bytes of rows sent to other hosts. A program's bytes are added only when it has ended. */
    readonly bytesSent: number;
    /** Rows with the most updates, most first; counted in a sample of the updates. */
    readonly hot: readonly { readonly row: number; readonly updates: number }[];
  }[];
  /** Time by kernel, longest first, if the run is profiled. */
  readonly kernels?: readonly { readonly name: string; readonly ms: number }[];
  readonly memoryBytes: number;
};
