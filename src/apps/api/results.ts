// The results that the library returns. A few fields have another name in the implementation: see src/base/compat/results.ts.
import {
  getTrainedModel,
  resultShapes,
  translateResult,
  type logLineShape,
  type Released,
} from '../../base/compat/results.ts';
import type * as events from '../../engine/program/events.ts';
import type * as jobs from '../../jobs/job.ts';
import type { TrainOutcome } from '../../models/core/model.ts';
import type * as options from '../../models/core/options/options.ts';
import type { SearchSummary } from '../../models/search/tune.ts';
import type * as logs from '../../tools/dashboard/log-line.ts';

/** `T` with other types for some fields, which keep their comments and stay optional. */
type Retype<T, Fields> = { [K in keyof T]: K extends keyof Fields ? Fields[K] : T[K] };
type FieldOf<T, K extends keyof T> = NonNullable<T[K]>;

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

type Iterations = {
  /** Number of epochs, iterations or boosting rounds. With early stopping, boosting gives its best round. */
  readonly nIter: number;
  /** The tolerance that `gap` was compared with. */
  readonly tol: number | null;
};

/** Summary of a training run. */
export type FitSummary = Pick<
  TrainOutcome,
  'objective' | 'metrics' | 'converged' | 'gap' | 'clocks' | 'settings'
> &
  Iterations & {
    /** Notes about the data, and warnings of the training. */
    readonly notes: readonly string[];
  };

/** One point of a regularization path. */
export type PathPoint = options.PathPoint & {
  /** The regularization strength of lasso and elastic net; it equals `lambda`. */
  readonly alpha?: number;
};

type DataSummary = FieldOf<jobs.TrainDone, 'training'>;

type Target = Omit<FieldOf<DataSummary, 'label'>, 'at'> & {
  /** Position of the column in the file, from 0. */
  readonly index: number;
};

type TestResult = Omit<FieldOf<jobs.TrainDone, 'test'>, 'from'> & {
  /** Where the test rows came from. */
  readonly source: 'files' | 'holdout';
};

/** The result of `train`. It has the fields of the last line that the command prints with `--json`. */
export type TrainResult = Retype<
  Omit<jobs.TrainDone, 'nIter' | 'tol' | 'randomState'>,
  {
    training: Retype<DataSummary, { label: Target; targets: readonly Target[] }>;
    test: TestResult;
    path: Retype<options.Path, { values: readonly PathPoint[] }>;
  }
> &
  Iterations & {
    /** The random seed. */
    readonly randomState: number;
  };

type Rejection = Omit<events.ScheduleEvent['rejected'][number], 'because'> & {
  /** The variable that this one is correlated with. */
  readonly conflictsWith: number;
};

/** A report of a running job: progress, a note or a warning. */
export type JobEvent =
  | Exclude<jobs.JobEvent<string>, { kind: 'schedule' }>
  | Retype<events.ScheduleEvent, { rejected: readonly Rejection[] }>;

/** One line of a run's log. Logs are a stored format, so some fields have other names than in results. */
export type LogLine = Released<logs.LogLine, typeof logLineShape>;

type PublicResults = {
  training: TrainResult;
  event: JobEvent;
  progress: options.Metrics;
  summary: FitSummary;
  pathPoint: PathPoint;
};

/** A result by its standard names. `model`: the built-in model whose metrics and options it has. */
export const toPublicResult = <Kind extends keyof PublicResults>(
  kind: Kind,
  result: object,
  model?: string,
): PublicResults[Kind] =>
  translateResult(result, resultShapes[kind], { to: 'standard', model }) as PublicResults[Kind];

/** Every point has `lambda`, even if the model calls it `alpha`. */
export const toPathPoint = (point: options.PathPoint, model: string): PathPoint => ({
  ...toPublicResult('pathPoint', point, model),
  ...point,
});

export function toTrainResult(done: jobs.TrainDone): TrainResult {
  const model = getTrainedModel(done);
  const result = toPublicResult('training', done, model);
  if (done.path === undefined) return result;
  const values = done.path.values.map((point) => toPathPoint(point, model));
  return { ...result, path: { ...done.path, values } };
}
