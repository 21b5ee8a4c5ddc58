// How a training saves its state, and resumes from it. src/jobs/checkpoint implements this.
import type { Snapshot, LocalSlice } from '../../../engine/program/passes.ts';
import type { SettingMap } from '../settings/settings.ts';

/** Files with the parts of a large state. All hosts of a job save them together; each reads what it needs. */
export type StateFiles = {
  save(parts: readonly LocalSlice[]): Promise<void>;
  read(
    parts: readonly (Omit<LocalSlice, 'at' | 'whole'> & { readonly into: Uint8Array })[],
  ): Promise<void>;
};

/** The saved state of a run. On ranks other than 0, `kept` of a scheduled run has only the header. */
export type SavedRun = {
  readonly program: string;
  readonly parts: readonly string[];
  readonly kept: Snapshot;
  readonly files: StateFiles;
  /** Tells the user that the job resumes from this state. */
  announce(): void;
};

/** An auxiliary training, such as a cross-validation fold, of which the job needs only a result. */
export type Trial = {
  /** Tells it from the other trials between the same two runs. */
  readonly name: string;
  /** Its runs count among those of the training, because stored checkpoints number them so. */
  readonly isInSeries?: boolean;
};

/** What the rules and trials of a training have chosen. `isComplete`: nothing is left to choose. */
export type SettingsRecord = { readonly chosen: SettingMap; readonly isComplete: boolean };

/** Checkpointing: saves the state of each run of a job, and supplies it when the job resumes. */
export type Checkpointer = {
  /** Minimum time between two checkpoints. */
  readonly everyMs: number;
  /** Number of hosts that wrote the state from which the job resumes; undefined for a new job. */
  readonly hosts?: number | undefined;
  /**
   * The state that the next run resumes from, with the names of its program and parts. Undefined if it starts from scratch.
   * States are matched to runs by number, and a run ignores the state of another program. So a solve that may switch
   * programs must run them all in one `shareCheckpoint` session, and skip those that come before `next.program`.
   */
  readonly next?:
    | {
        readonly program: string;
        readonly parts: readonly string[];
        readonly kept: Pick<Snapshot, 'state' | 'partitions'>;
      }
    | undefined;
  /** Returns a function that undoes all later calls of `begin`, for a training that starts over. */
  mark?(): () => void;
  /** For migrations: the state of the next run (0) or a later one, whatever its program is. */
  peek?(ahead: number): SavedRun | undefined;
  /** Called when a training begins to choose its settings. `saved`: what it had chosen before it was interrupted. */
  openSettings?(): {
    readonly saved: SettingsRecord | undefined;
    keep(record: SettingsRecord): void;
  };
  /** Runs a trial, unless a state has its result, which must be plain data or typed arrays. */
  runTrial?<Result>(trial: Trial, run: (own: Checkpointer) => Promise<Result>): Promise<Result>;
  /**
   * Called when a run of the job begins. `resume`: state from which it continues. A run that `takesOver` has the number
   * of the previous run, whose states it replaces.
   */
  begin(
    program: string,
    takesOver?: boolean,
  ): {
    readonly resume?: Snapshot | undefined;
    /** See `RunRequest`. */
    readonly keptAgoMs?: number;
    keep(snapshot: Snapshot): void;
    /** Stores the parts of large states. Absent if the whole state is passed to `keep`. */
    readonly files?: StateFiles;
  };
};
