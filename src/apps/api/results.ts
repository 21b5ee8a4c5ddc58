// The results that the library returns.
import type { logLineShape, Released } from '../../base/stored-names/results.ts';
import type * as jobs from '../../jobs/job.ts';
import type { TrainOutcome } from '../../models/core/model.ts';
import type { SearchSummary } from '../../models/search/tune.ts';
import type * as logs from '../../tools/dashboard/log-line.ts';

/** One value for each candidate. Further columns: `meanTrainScore`, `meanFitTime`, `split0TestScore`, `meanTestF1`, `paramC`, … */
export type SearchColumns<Params> = Readonly<
  Record<`${'mean' | 'std' | 'rank' | 'split'}${string}`, number[]> &
    Record<`param${Capitalize<string>}`, unknown[]>
> & {
  /** The values of the searched options. */
  readonly params: Params[];
  /** The mean over the folds, with the sign of `bestScore`. */
  readonly meanTestScore: number[];
  /** The standard deviation over the folds. */
  readonly stdTestScore: number[];
  /** 1 for the best. Candidates with fewer folds rank last. */
  readonly rankTestScore: number[];
};

/** The outcome of a hyperparameter search, with the best model. */
export type SearchResult<Params, Fitted> = SearchSummary<Params> & {
  /** The best candidate, fitted to all rows. */
  readonly bestEstimator: Fitted;
  // `SearchSummary` has its comment: an editor would join two.
  readonly cvResults: SearchColumns<Params>;
  /** The position of the best candidate in `cvResults`. */
  readonly bestIndex: number;
};

/** Summary of a training run. */
export type FitSummary = Pick<
  TrainOutcome,
  'objective' | 'metrics' | 'converged' | 'gap' | 'tol' | 'nIter' | 'clocks' | 'settings'
> & {
  /** Notes about the data, and warnings of the training. */
  readonly notes: readonly string[];
};

/** The result of `train`. It has the fields of the last line that the command prints with `--json`. */
export type TrainResult = jobs.TrainDone;

/** A report of a running job: progress, a note or a warning. */
export type JobEvent = jobs.JobEvent<string>;

/** One line of a run's log. Logs are a stored format, so some fields have other names than in results. */
export type LogLine = Released<logs.LogLine, typeof logLineShape>;
