// Exports of earlier releases that have a standard name now. They work as they did, without a run-time warning.
import type { PredictionInterval } from '../../models/anywhere/row-model.ts';
import type { CustomProgram } from '../../models/custom/define.ts';
import type { Id } from '../../models/factors/mf/ids.ts';
import type { ClassificationReport, RegressionReport } from '../../models/metrics/report.ts';
import type { CandidateResult } from '../../models/search/tune.ts';
import { ClassificationModel } from './classification-model.ts';
import { KMeansModel } from './kmeans.ts';
import type { ClassLabel, Label } from './labels.ts';
import { TopicModel, type TopicEstimator } from './lda.ts';
import { MatrixFactorizationModel, type RatingEstimator } from './mf.ts';
import { RegressionModel } from './regression-model.ts';
import type { PredictedTargets } from './targets-model.ts';

/** @deprecated Use `ClassificationModel`. */
export const ClassModel = ClassificationModel;
/** @deprecated Use `ClassificationModel`. */
export type ClassModel<L extends ClassLabel = Label> = ClassificationModel<L>;

/** @deprecated Use `ClassificationModel`. */
export const MlrModel = ClassificationModel;
/** @deprecated Use `ClassificationModel`. */
export type MlrModel<L extends ClassLabel = Label> = ClassificationModel<L>;

/** @deprecated Use `RegressionModel`. */
export const NumberModel = RegressionModel;
/** @deprecated Use `RegressionModel`. */
export type NumberModel = RegressionModel;

/** @deprecated Use `RegressionModel`. */
export const LassoModel = RegressionModel;
/** @deprecated Use `RegressionModel`. */
export type LassoModel = RegressionModel;

/** @deprecated Use `KMeansModel`. */
export const KmeansModel = KMeansModel;
/** @deprecated Use `KMeansModel`. */
export type KmeansModel = KMeansModel;

/** @deprecated Use `TopicModel`. */
export const LdaModel = TopicModel;
/** @deprecated Use `TopicModel`. */
export type LdaModel = TopicModel;

/** @deprecated Use `MatrixFactorizationModel`. */
export const MfModel = MatrixFactorizationModel;
/** @deprecated Use `MatrixFactorizationModel`. */
export type MfModel<Item extends Id | bigint = Id> = MatrixFactorizationModel<Item>;

/** @deprecated Use `TopicEstimator`. */
export type LdaEstimator = TopicEstimator;
/** @deprecated Use `RatingEstimator`. */
export type MfEstimator = RatingEstimator;
/** @deprecated Use `PredictionInterval`. */
export type Ranged = PredictionInterval;
/** @deprecated Use `ClassificationReport`. */
export type ClassReport = ClassificationReport;
/** @deprecated Use `RegressionReport`. */
export type NumberReport = RegressionReport;
/** @deprecated Use `CandidateResult`. */
export type GridResult<Params> = CandidateResult<Params>;
/** @deprecated Use `PredictedTargets`. */
export type TargetsSaid<Name extends string, Model> = PredictedTargets<Name, Model>;
/** @deprecated Use `CustomProgram`. */
export type OwnProgram = CustomProgram;
