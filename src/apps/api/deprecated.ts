// Exports of earlier releases that have a standard name now. They work as they did, without a run-time warning.
import type { LocalRows, LocalState } from '../../engine/program/program.ts';
import type { PredictionInterval } from '../../models/anywhere/row-model.ts';
import type { CustomProgram } from '../../models/custom/define.ts';
import type { Id } from '../../models/factors/mf/ids.ts';
import type { ClassificationReport, RegressionReport } from './results.ts';
import type { CandidateResult } from '../../models/search/tune.ts';
import { ClassificationModel } from './fitted/classification-model.ts';
import { KMeansModel } from './estimators/kmeans.ts';
import type { ClassLabel, Label } from './inputs/labels.ts';
import { TopicModel, type TopicEstimator } from './estimators/lda.ts';
import { MatrixFactorizationModel, type RatingEstimator } from './estimators/mf.ts';
import { RegressionModel } from './fitted/regression-model.ts';
import type { PredictedTargets } from './fitted/targets-model.ts';
import { logistic } from '../../models/linear/logistic/model.ts';
import { mlr } from '../../models/linear/mlr/model.ts';
import type { boosting } from '../../models/trees/boosting/model.ts';
import { svm } from '../../models/linear/svm/model.ts';
import { svr } from '../../models/linear/svm/svr.ts';
import { findLoadSpec, type BaseEstimator } from './estimators/estimator-class.ts';
import { defineClassifier, defineRegressor } from './estimators/estimator-factories.ts';
import type { WithReleased } from '../../base/compat/option-types.ts';
import * as standard from './estimators.ts';
import type { NaturalSettings } from './options/option-values.ts';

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
export type LdaEstimator = TopicEstimator<LdaFitOptions>;
/** @deprecated Use `RatingEstimator`. */
export type MfEstimator = RatingEstimator<MfFitOptions>;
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

/** A released class: the standard one, which then also takes the released option names. */
function deriveClass<Instance extends BaseEstimator<object>>(name: string, Standard: object) {
  const { derive, spec } = findLoadSpec(Standard)!;
  return derive({ ...spec, name, status: 'deprecated' }) as new (
    options?: Instance['params'],
  ) => Instance;
}

/** @deprecated Use `AutoOptions`. */
export type AutoFitOptions = WithReleased<standard.AutoOptions, 'auto'>;
/** @deprecated Use `LassoOptions`. */
export type LassoFitOptions = standard.LassoOptions;
/** @deprecated Use `RandomForestOptions`. */
export type ForestFitOptions = WithReleased<standard.RandomForestOptions, 'random-forest'>;
/** @deprecated Use `GradientBoostingOptions`. */
export type BoostingFitOptions = WithReleased<
  standard.CommonOptions &
    Omit<NaturalSettings<typeof boosting>, 'task'> &
    standard.ThresholdOptions,
  'boosting'
>;
/** @deprecated Use `KNeighborsOptions`. */
export type NeighboursFitOptions = WithReleased<standard.KNeighborsOptions, 'neighbours'>;
/** @deprecated Use `FMOptions`. */
export type FmFitOptions = WithReleased<standard.FMOptions, 'fm'>;
/** @deprecated Use `MLPOptions`. */
export type DnnFitOptions = WithReleased<standard.MLPOptions, 'dnn'>;
/** @deprecated Use `CNNOptions`. */
export type CnnFitOptions = WithReleased<standard.CNNOptions, 'cnn'>;
/** @deprecated Use `KMeansOptions`. */
export type KmeansFitOptions = WithReleased<standard.KMeansOptions, 'kmeans'>;
/** @deprecated Use `PCAOptions`. */
export type PcaFitOptions = WithReleased<standard.PCAOptions, 'pca'>;
/** @deprecated Use `NMFOptions`. */
export type NmfFitOptions = WithReleased<standard.NMFOptions, 'nmf'>;
/** @deprecated Use `DictionaryLearningOptions`. */
export type SparseCodingFitOptions = WithReleased<
  standard.DictionaryLearningOptions,
  'sparse-coding'
>;
/** @deprecated Use `MetricLearningOptions`. */
export type DmlFitOptions = WithReleased<standard.MetricLearningOptions, 'dml'>;
/** @deprecated Use `LatentDirichletAllocationOptions`. */
export type LdaFitOptions = WithReleased<standard.LatentDirichletAllocationOptions, 'lda'>;
/** @deprecated Use `MatrixFactorizationOptions`. */
export type MfFitOptions = WithReleased<standard.MatrixFactorizationOptions, 'mf'>;
/** @deprecated Use `LogisticRegressionOptions`. */
export type LogisticFitOptions = WithReleased<
  standard.CommonOptions & NaturalSettings<typeof logistic> & standard.ThresholdOptions,
  'logistic'
>;
/** @deprecated Use `LogisticRegressionOptions`. */
export type MlrOptions = WithReleased<
  standard.CommonOptions & NaturalSettings<typeof mlr> & standard.ThresholdOptions,
  'mlr'
>;
/** @deprecated Use `LinearSVCOptions`. */
export type SvmFitOptions = WithReleased<
  standard.CommonOptions & NaturalSettings<typeof svm> & standard.ThresholdOptions,
  'svm'
>;
/** @deprecated Use `LinearSVROptions`. */
export type SvrFitOptions = WithReleased<
  standard.CommonOptions & NaturalSettings<typeof svr>,
  'svr'
>;

/** @deprecated Use `LogisticRegression`. */
export const Logistic = defineClassifier<LogisticFitOptions>(logistic, {
  name: 'Logistic',
  status: 'deprecated',
});
/** @deprecated Use `LogisticRegression`. */
export type Logistic = InstanceType<typeof Logistic>;

/** @deprecated Use `LogisticRegression`. */
export const Mlr = defineClassifier<MlrOptions>(mlr, { name: 'Mlr', status: 'deprecated' });
/** @deprecated Use `LogisticRegression`. */
export type Mlr = InstanceType<typeof Mlr>;

/** @deprecated Use `LinearSVC`, or `SVC` for a kernel. */
export const Svm = defineClassifier<SvmFitOptions>(svm, { name: 'Svm', status: 'deprecated' });
/** @deprecated Use `LinearSVC`, or `SVC` for a kernel. */
export type Svm = InstanceType<typeof Svm>;

/** @deprecated Use `LinearSVR`. */
export const Svr = defineRegressor<SvrFitOptions>(svr, { name: 'Svr', status: 'deprecated' });
/** @deprecated Use `LinearSVR`. */
export type Svr = InstanceType<typeof Svr>;

/** @deprecated Use `AutoClassifier`. */
export const Auto = deriveClass<standard.Classifier<AutoFitOptions>>(
  'Auto',
  standard.AutoClassifier,
);
/** @deprecated Use `AutoClassifier`. */
export type Auto = InstanceType<typeof Auto>;

/** @deprecated Use `RandomForestClassifier`. */
export const RandomForest = deriveClass<standard.Classifier<ForestFitOptions>>(
  'RandomForest',
  standard.RandomForestClassifier,
);
/** @deprecated Use `RandomForestClassifier`. */
export type RandomForest = InstanceType<typeof RandomForest>;

/** @deprecated Use `GradientBoostingClassifier`. */
export const Boosting = deriveClass<standard.Classifier<BoostingFitOptions>>(
  'Boosting',
  standard.GradientBoostingClassifier,
);
/** @deprecated Use `GradientBoostingClassifier`. */
export type Boosting = InstanceType<typeof Boosting>;

/** @deprecated Use `GradientBoostingRegressor`. */
export const BoostingRegressor = deriveClass<standard.Regressor<BoostingFitOptions>>(
  'BoostingRegressor',
  standard.GradientBoostingRegressor,
);
/** @deprecated Use `GradientBoostingRegressor`. */
export type BoostingRegressor = InstanceType<typeof BoostingRegressor>;

/** @deprecated Use `GradientBoostingRanker`. */
export const BoostingRanker = deriveClass<standard.Regressor<BoostingFitOptions>>(
  'BoostingRanker',
  standard.GradientBoostingRanker,
);
/** @deprecated Use `GradientBoostingRanker`. */
export type BoostingRanker = InstanceType<typeof BoostingRanker>;

/** @deprecated Use `KNeighborsClassifier`. */
export const Neighbours = deriveClass<standard.Classifier<NeighboursFitOptions>>(
  'Neighbours',
  standard.KNeighborsClassifier,
);
/** @deprecated Use `KNeighborsClassifier`. */
export type Neighbours = InstanceType<typeof Neighbours>;

/** @deprecated Use `KNeighborsRegressor`. */
export const NeighboursRegressor = deriveClass<standard.Regressor<NeighboursFitOptions>>(
  'NeighboursRegressor',
  standard.KNeighborsRegressor,
);
/** @deprecated Use `KNeighborsRegressor`. */
export type NeighboursRegressor = InstanceType<typeof NeighboursRegressor>;

/** @deprecated Use `FMClassifier`. */
export const Fm = deriveClass<standard.Classifier<FmFitOptions>>('Fm', standard.FMClassifier);
/** @deprecated Use `FMClassifier`. */
export type Fm = InstanceType<typeof Fm>;

/** @deprecated Use `FMRegressor`. */
export const FmRegressor = deriveClass<standard.Regressor<FmFitOptions>>(
  'FmRegressor',
  standard.FMRegressor,
);
/** @deprecated Use `FMRegressor`. */
export type FmRegressor = InstanceType<typeof FmRegressor>;

/** @deprecated Use `MLPClassifier`. */
export const Dnn = deriveClass<standard.Classifier<DnnFitOptions>>('Dnn', standard.MLPClassifier);
/** @deprecated Use `MLPClassifier`. */
export type Dnn = InstanceType<typeof Dnn>;

/** @deprecated Use `MLPRegressor`. */
export const DnnRegressor = deriveClass<standard.Regressor<DnnFitOptions>>(
  'DnnRegressor',
  standard.MLPRegressor,
);
/** @deprecated Use `MLPRegressor`. */
export type DnnRegressor = InstanceType<typeof DnnRegressor>;

/** @deprecated Use `CNNClassifier`. */
export const Cnn = deriveClass<standard.Classifier<CnnFitOptions>>('Cnn', standard.CNNClassifier);
/** @deprecated Use `CNNClassifier`. */
export type Cnn = InstanceType<typeof Cnn>;

/** @deprecated Use `CNNRegressor`. */
export const CnnRegressor = deriveClass<standard.Regressor<CnnFitOptions>>(
  'CnnRegressor',
  standard.CNNRegressor,
);
/** @deprecated Use `CNNRegressor`. */
export type CnnRegressor = InstanceType<typeof CnnRegressor>;

/** @deprecated Use `KMeans`. */
export const Kmeans = deriveClass<standard.Clusterer<KmeansFitOptions, KMeansModel>>(
  'Kmeans',
  standard.KMeans,
);
/** @deprecated Use `KMeans`. */
export type Kmeans = InstanceType<typeof Kmeans>;

/** @deprecated Use `PCA`. */
export const Pca = deriveClass<standard.Transformer<PcaFitOptions, standard.FactorModel>>(
  'Pca',
  standard.PCA,
);
/** @deprecated Use `PCA`. */
export type Pca = InstanceType<typeof Pca>;

/** @deprecated Use `NMF`. */
export const Nmf = deriveClass<standard.Transformer<NmfFitOptions, standard.FactorModel>>(
  'Nmf',
  standard.NMF,
);
/** @deprecated Use `NMF`. */
export type Nmf = InstanceType<typeof Nmf>;

/** @deprecated Use `DictionaryLearning`. */
export const SparseCoding = deriveClass<
  standard.Transformer<SparseCodingFitOptions, standard.FactorModel>
>('SparseCoding', standard.DictionaryLearning);
/** @deprecated Use `DictionaryLearning`. */
export type SparseCoding = InstanceType<typeof SparseCoding>;

/** @deprecated Use `MetricLearning`. */
export const Dml = deriveClass<standard.SupervisedTransformer<DmlFitOptions, standard.FactorModel>>(
  'Dml',
  standard.MetricLearning,
);
/** @deprecated Use `MetricLearning`. */
export type Dml = InstanceType<typeof Dml>;

/** @deprecated Use `LatentDirichletAllocation`. */
export const Lda = deriveClass<LdaEstimator>('Lda', standard.LatentDirichletAllocation);
/** @deprecated Use `LatentDirichletAllocation`. */
export type Lda = InstanceType<typeof Lda>;

/** @deprecated Use `MatrixFactorization`. */
export const Mf = deriveClass<MfEstimator>('Mf', standard.MatrixFactorization);
/** @deprecated Use `MatrixFactorization`. */
export type Mf = InstanceType<typeof Mf>;
/** @deprecated Use `LocalRows`. */
export type OwnRows = LocalRows;
/** @deprecated Use `LocalState`. */
export type OwnState = LocalState;
