// What auto needs of the job that runs its trials (src/jobs/search/auto-trials.ts). Tasks, scores and decisions are plain
// data, so that they can travel between hosts and be kept in checkpoints.
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Session } from '../core/model.ts';
import type { Metrics } from '../core/options/options.ts';

/** `candidate`: its index. `split`: the number of a fold, or one of the two samples of large data. */
export type TrialTask = { readonly candidate: number; readonly split: number | 'small' | 'large' };

/** Held-out rows of a trial. `values`: the predicted number of each, or its probability of each class. */
export type HeldOutRows = Readonly<Record<'labels' | 'weights' | 'values', Float64Array>>;

export type TrialScore = {
  readonly metrics: Metrics;
  /** Of the training alone. */
  readonly seconds: number;
  /** Over all hosts. */
  readonly rows: Readonly<Record<'train' | 'holdout', number>>;
  /** For an ensemble. */
  readonly heldOut?: HeldOutRows;
};

export type TrialPool = {
  /** Number of trials that can run at once. */
  readonly lanes: number;
  /** The time that the trials took before the job was interrupted. */
  readonly spentSeconds: number;
  /** True if a checkpoint has the score, so that the trial takes no time. */
  has(task: TrialTask): boolean;
  run(task: TrialTask, lane: number): Promise<TrialScore>;
};

export type Trials = {
  readonly data: Samples;
  /** Tells apart the selections of a job: see `ChoiceScope`. */
  readonly number: number;
  /** The most trials that a host should run at once. With more than one, all data that they read is in memory already. */
  readonly lanesMax: number;
  run(session: Session, task: TrialTask): Promise<TrialScore>;
};

/** Calls `decide`, unless a checkpoint has its result. All hosts must call this, and all get the result. */
export type TrialRunner = <Decision>(
  trials: Trials,
  decide: (pool: TrialPool) => Promise<Decision>,
) => Promise<Decision>;
