// The results that the library returns: the implementation's, with the deprecated fields of src/base/compat/results.ts.
import {
  resultShapes,
  translateResult,
  type logLineShape,
  type Released,
} from '../../base/compat/results.ts';
import type * as events from '../../engine/program/events.ts';
import type * as jobs from '../../jobs/job.ts';
import type * as listings from '../../models/core/predict/listings.ts';
import type { TrainOutcome } from '../../models/core/model.ts';
import type * as options from '../../models/core/options/options.ts';
import type * as explanations from '../../models/explain/explanation.ts';
import type * as reports from '../../models/metrics/report.ts';
import type * as searches from '../../models/search/tune.ts';
import type * as logs from '../../tools/dashboard/log-line.ts';

/** `T` with other types for some fields, which keep their comments and stay optional. */
type Retype<T, Fields> = { [K in keyof T]: K extends keyof Fields ? Fields[K] : T[K] };
type FieldOf<T, K extends keyof T> = NonNullable<T[K]>;

type ClassMetrics = reports.ClassMetrics & {
  /** @deprecated Use `support`. */
  readonly rows: ClassMetrics['support'];
  /** @deprecated Use `predicted`. */
  readonly said: ClassMetrics['predicted'];
  /** @deprecated Use `truePositives`. */
  readonly right: ClassMetrics['truePositives'];
};

type Misclassification = reports.Misclassification & {
  /** @deprecated Use `actual`. */
  readonly from: Misclassification['actual'];
  /** @deprecated Use `predicted`. */
  readonly to: Misclassification['predicted'];
};

/** A classification report: overall metrics, metrics per class, and the confusion matrix. */
export type ClassificationReport = Retype<
  reports.ClassificationReport,
  { classes: readonly ClassMetrics[]; misclassifications: readonly Misclassification[] }
> & {
  /** @deprecated Use `unknownClassRows`. */
  readonly unknown: ClassificationReport['unknownClassRows'];
  /** @deprecated Use `baseline`. */
  readonly guess: ClassificationReport['baseline'];
  /** @deprecated Use `positiveClass`. */
  readonly wanted?: NonNullable<ClassificationReport['positiveClass']>;
  /** @deprecated Use `confusionMatrix`. */
  readonly confusion?: NonNullable<ClassificationReport['confusionMatrix']>;
  /** @deprecated Use `misclassifications`. */
  readonly mistakes: ClassificationReport['misclassifications'];
};

type LossReport = FieldOf<reports.RegressionReport, 'loss'> & {
  /** @deprecated Use `baseline`. */
  readonly guess: LossReport['baseline'];
};

type IntervalReport = reports.IntervalReport & {
  /** @deprecated Use `covered`. */
  readonly inside: IntervalReport['covered'];
};

/** A regression report: overall errors, a baseline, and the errors by decile of the target. */
export type RegressionReport = Retype<
  reports.RegressionReport,
  { loss: LossReport; interval: IntervalReport }
> & {
  /** @deprecated Use `baseline`. */
  readonly guess: RegressionReport['baseline'];
  /** @deprecated Use `isDate`. */
  readonly dated?: NonNullable<RegressionReport['isDate']>;
};

type Report = ClassificationReport | RegressionReport;

type CenterValue = listings.Cluster['center'][number] & {
  /** @deprecated Use `zScore`. */
  readonly apart: CenterValue['zScore'];
};

type Cluster = Retype<listings.Cluster, { center: readonly CenterValue[] }> & {
  /** @deprecated Use `center`. */
  readonly centre: Cluster['center'];
};

type CurvePoint = explanations.CurvePoint & {
  /** @deprecated Use `value`. */
  readonly at: CurvePoint['value'];
};

type Effect = FieldOf<explanations.ColumnExplanation, 'effect'> & {
  /** @deprecated Use `scoreChange`. */
  readonly adds: Effect['scoreChange'];
};

type ColumnExplanation = Retype<
  explanations.ColumnExplanation,
  { partialDependence: readonly CurvePoint[]; effect: Effect }
> & {
  /** @deprecated Use `importanceMean`. */
  readonly lost?: NonNullable<ColumnExplanation['importanceMean']>;
  /** @deprecated Use `importanceStd`. */
  readonly spread?: NonNullable<ColumnExplanation['importanceStd']>;
  /** @deprecated Use `firstImportance`. */
  readonly shuffled?: NonNullable<ColumnExplanation['firstImportance']>;
  /** @deprecated Use `partialDependence`. */
  readonly curve: ColumnExplanation['partialDependence'];
};

type ShapValue = explanations.RowExplanation['shapValues'][number] & {
  /** @deprecated Use `featureValue`. */
  readonly cell: ShapValue['featureValue'];
  /** @deprecated Use `value`. */
  readonly adds: ShapValue['value'];
};

type RowExplanation = Retype<explanations.RowExplanation, { shapValues: readonly ShapValue[] }> & {
  /** @deprecated Use `baseValue`. */
  readonly mean: RowExplanation['baseValue'];
  /** @deprecated Use `shapValues`. */
  readonly parts: RowExplanation['shapValues'];
};

/** Feature importances and partial dependence of a model, and optionally the SHAP values of one row. */
export type Explanation = Retype<
  explanations.Explanation,
  { columns: readonly ColumnExplanation[]; row: RowExplanation; clusters: readonly Cluster[] }
> & {
  /** @deprecated Use `baseValue`. */
  readonly mean?: NonNullable<Explanation['baseValue']>;
  /** @deprecated Use `baselineScore`. */
  readonly quality?: NonNullable<Explanation['baselineScore']>;
  /** @deprecated Use `nSamples`. */
  readonly tried?: NonNullable<Explanation['nSamples']>;
  /** @deprecated Use `shapFile`. */
  readonly rows?: NonNullable<Explanation['shapFile']>;
};

/** The outcome of a hyperparameter search. */
export type SearchSummary<Params> = searches.SearchSummary<Params> & {
  /** @deprecated Use `bestParams`. */
  readonly params: searches.SearchSummary<Params>['bestParams'];
  /** @deprecated Use `scoring`. */
  readonly by: searches.SearchSummary<Params>['scoring'];
  /** @deprecated Use `bestScore`. */
  readonly score: searches.SearchSummary<Params>['bestScore'];
  /** @deprecated Use `cvResults`. */
  readonly results: searches.SearchSummary<Params>['cvResults'];
};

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
  /** @deprecated Use `bestEstimator`. */
  readonly model: Fitted;
};

type Iterations = {
  /** Number of epochs, iterations or boosting rounds. With early stopping, boosting gives its best round. */
  readonly nIter: number;
  /** The tolerance that `gap` was compared with. */
  readonly tol: number | null;
  /** @deprecated Use `nIter`. */
  readonly passes: Iterations['nIter'];
  /** @deprecated Use `tol`. */
  readonly tolerance: Iterations['tol'];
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

type Path = Retype<options.Path, { values: readonly PathPoint[] }> & {
  /** @deprecated Use `bestIndex`. */
  readonly chosen: Path['bestIndex'];
};

type OptionSearch = options.OptionSearch & {
  /** @deprecated Use `metric`. */
  readonly measure: OptionSearch['metric'];
  /** @deprecated Use `bestValue`. */
  readonly chosen: OptionSearch['bestValue'];
};

type DataSummary = FieldOf<jobs.TrainDone, 'training'>;
type Holdout = FieldOf<jobs.TrainDone, 'test'>;
type HarderSplit = Retype<FieldOf<Holdout, 'harderSplit'>, { report: Report }>;

type Target = Omit<FieldOf<DataSummary, 'label'>, 'at'> & {
  /** Position of the column in the file, from 0. */
  readonly index: number;
  /** @deprecated Use `index`. */
  readonly at: Target['index'];
  /** @deprecated Use `positiveClass`. */
  readonly wanted?: NonNullable<Target['positiveClass']>;
};

type TestResult = Retype<
  Omit<Holdout, 'from'>,
  {
    report: Report;
    targets: readonly Retype<FieldOf<Holdout, 'targets'>[number], { report: Report }>[];
    harderSplit: HarderSplit;
  }
> & {
  /** Where the test rows came from. */
  readonly source: 'files' | 'holdout';
  /** @deprecated Use `source`. */
  readonly from: Holdout['from'];
  /** @deprecated Use `overlapRows`. */
  readonly learntFrom?: NonNullable<TestResult['overlapRows']>;
  /** @deprecated Use `harderSplit`. */
  readonly others?: NonNullable<TestResult['harderSplit']>;
};

/** The result of `train`. It has the fields of the last line that the command prints with `--json-version 2`. */
export type TrainResult = Retype<
  Omit<jobs.TrainDone, 'nIter' | 'tol' | 'randomState'>,
  {
    training: Retype<DataSummary, { label: Target; targets: readonly Target[] }>;
    test: TestResult;
    search: SearchSummary<options.ScalarOptions>;
    optionSearch: OptionSearch;
    path: Path;
    clusters: readonly Cluster[];
  }
> &
  Iterations & {
    /** The random seed. */
    readonly randomState: number;
    /** @deprecated Use `randomState`. */
    readonly seed: TrainResult['randomState'];
    /** @deprecated Use `training`. */
    readonly learnt?: NonNullable<TrainResult['training']>;
    /** @deprecated Use `test`. */
    readonly unseen?: NonNullable<TrainResult['test']>;
    /** @deprecated Use `bestModel`. */
    readonly chosen?: NonNullable<TrainResult['bestModel']>;
    /** @deprecated Use `optionSearch`. */
    readonly tried?: NonNullable<TrainResult['optionSearch']>;
  };

/** @deprecated Use `TrainResult`. */
export type TrainDone = TrainResult;

type Rejection = Omit<events.ScheduleEvent['rejected'][number], 'because'> & {
  /** The variable that this one is correlated with. */
  readonly conflictsWith: number;
  /** @deprecated Use `conflictsWith`. */
  readonly because: Rejection['conflictsWith'];
};

type ScheduleEvent = Retype<events.ScheduleEvent, { rejected: readonly Rejection[] }> & {
  /** @deprecated Use `rejectedCount`. */
  readonly turnedDown: ScheduleEvent['rejectedCount'];
};

type WorkerStatus = events.WorkerStatus & {
  /** @deprecated Use `activity`. */
  readonly doing: WorkerStatus['activity'];
};

type ThreadProfile = Extract<jobs.JobEvent, { kind: 'profile' }>;

type Wait = ThreadProfile['waits'][number] & {
  /** @deprecated Use `target`. */
  readonly whom: Wait['target'];
};

type KernelTimes = ThreadProfile['kernels'][number] & {
  /** @deprecated Use `isCustom`. */
  readonly own: KernelTimes['isCustom'];
};

/** A report of a running job: progress, a note or a warning. */
export type JobEvent =
  | Exclude<jobs.JobEvent<string>, { kind: 'schedule' | 'status' | 'profile' }>
  | ScheduleEvent
  | Retype<events.HostStatus, { workers: readonly WorkerStatus[]; scheduler: WorkerStatus }>
  | Retype<ThreadProfile, { waits: readonly Wait[]; kernels: readonly KernelTimes[] }>;

/** One line of a run's log. Logs are a stored format, and have the field names of `--json`. */
export type LogLine = Released<logs.LogLine, typeof logLineShape>;

type PublicResults = {
  training: TrainResult;
  event: JobEvent;
  progress: options.Metrics;
  summary: FitSummary;
  pathPoint: PathPoint;
  report: Report;
  explanation: Explanation;
  search: SearchSummary<unknown>;
};

/** A result with its standard and its deprecated fields. `model`: the built-in model whose metrics and options it has. */
export const toPublicResult = <Kind extends keyof PublicResults>(
  kind: Kind,
  result: object,
  model?: string,
): PublicResults[Kind] =>
  translateResult(result, resultShapes[kind], { to: 'both', model }) as PublicResults[Kind];
