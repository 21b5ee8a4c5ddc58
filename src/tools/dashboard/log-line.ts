// The log format of a run, one JSON object per line: `--log` writes it, the dashboard streams it, and `view` reads it.
// The lines, in order:
//
//   begin                 the job's settings, and its hosts
//   event …               the hosts' events, in order of arrival
//   end                   how the run ended; missing if the run was killed
import type { Fault } from '../../base/errors.ts';
import type { JobEvent, TrainDone, TrainJob } from '../../jobs/job.ts';

/** Time since the run began, by the clock of the watching process. */
type Timestamp = {
  /** Seconds since the start of the run. */
  readonly at: number;
};

export type RunStartLine = Timestamp & {
  /** The type of the line. */
  readonly kind: 'begin';
  /** Version of Perpetuum. */
  readonly version: string;
  /** The command's arguments; absent for a job started through the library. */
  readonly command?: readonly string[];
  readonly model: string;
  readonly data: readonly string[];
  /** Options of the model that were given; others have their defaults. */
  readonly options: TrainJob['options'];
  readonly maxIter: number | null;
  readonly tol: number | null;
  readonly randomState: number;
  /** Threads of each host. */
  readonly threads: number;
  /** Hosts that report to this log: all hosts of a `launch`, or only this one if another launcher started the run. */
  readonly hosts: readonly { readonly rank: number; readonly host: string }[];
  readonly consistency: TrainJob['consistency'];
  readonly staleness: number;
  /** ISO 8601, UTC. */
  readonly startedAt: string;
};

/** Events of hosts that are logged. Profiles, and events meant only for the parent process, are excluded. */
type WatchedEvent = Exclude<
  JobEvent<string>,
  { readonly kind: 'listening' | 'output' | 'profile' | 'saved' | 'finished' }
>;

export type EventLine = Timestamp & { readonly rank: number } & (
    | WatchedEvent
    /** Why this host failed. The `end` line has the reason for the whole run. */
    | { readonly kind: 'fault'; readonly fault: Fault<string> }
  );

export type RunEndLine = Timestamp & {
  readonly kind: 'end';
  readonly exitCode: number;
  readonly done?: TrainDone;
  /** The reason why the exit code is not 0. */
  readonly fault?: Fault<string>;
};

/** One line of a run's log. */
export type LogLine = RunStartLine | EventLine | RunEndLine;

/** The model whose metrics a line has: that of the job, or the one that `auto` has selected. */
export const getLineModel = (line: LogLine, jobModel: string): string =>
  (line.kind === 'end' ? line.done?.bestModel?.model : undefined) ?? jobModel;

/** Kinds of lines that come several times a second. They are points of curves, so they can be downsampled. */
export const frequentKinds = new Set<LogLine['kind']>(['load', 'progress', 'schedule', 'status']);

/** The data embedded in the page of one or several runs. */
export type PageData = {
  /** True if the run is still going, and streams its lines. */
  readonly live: boolean;
  readonly runs: readonly { readonly name: string; readonly lines: readonly LogLine[] }[];
};
