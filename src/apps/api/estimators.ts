// Classes that fit models, and the models that they return: the same in Node and in browsers.
export * from './estimators/autoencoder.ts';
export * from './fitted/classification-model.ts';
export type { BaseEstimator, BuiltInEstimator } from './estimators/estimator-class.ts';
export type * from './estimators/estimator-types.ts';
export type { CommonOptions } from './estimators/estimator.ts';
export * from './estimators/dbscan.ts';
export * from './estimators/hdbscan.ts';
export * from './estimators/factors.ts';
export * from './estimators/gaussian-mixture.ts';
export * from './estimators/naive-bayes.ts';
export * from './estimators/nearest-neighbors.ts';
export * from './estimators/umap.ts';
export * from './fitted/export-text.ts';
export type { FittedModel } from './fitted/fitted-model.ts';
export type { FittedOn } from './fitted/row-types.ts';
export type { TreeMembers } from './fitted/tree-members.ts';
export { MultiOutputModel } from './fitted/multi-output-model.ts';
export type { EstimatorOf, Hyperparameters } from './fitted/fitted-params.ts';
export type { TrainingHistory } from './estimators/history.ts';
export * from './estimators/isolation-forest.ts';
export * from './estimators/kmeans.ts';
export * from './estimators/linear-models.ts';
export {
  LatentDirichletAllocation,
  TopicModel,
  type TopicEstimator,
  type LatentDirichletAllocationOptions,
  type Topic,
} from './estimators/lda.ts';
export * from './metrics/metrics.ts';
export * from './metrics/report.ts';
export {
  MatrixFactorization,
  MatrixFactorizationModel,
  type RatingEstimator,
  type MatrixFactorizationOptions,
} from './estimators/mf.ts';
export { RegressionModel } from './fitted/regression-model.ts';
export { pipeline, type Pipeline, type PipelineParams, type Step } from './pipelines/pipeline.ts';
export { PipelineModel } from './pipelines/pipeline-model.ts';
export * from './estimators/predicting.ts';
export type * from './metrics/scores.ts';
export {
  gridSearch,
  halvingSearch,
  randomSearch,
  type Grid,
  type GridOptions,
  type SearchOptions,
  type SearchSpace,
} from './selection/search.ts';
export * from './selection/search-estimators.ts';
export type { SearchRange } from '../../models/search/space.ts';
export type { SearchResult } from './results.ts';
export type { SearchSummary } from '../../models/search/tune.ts';
export type { CandidateResult } from '../../models/search/tune.ts';
export {
  crossValidate,
  crossValPredict,
  crossValScore,
  type CrossValidateOptions,
  type CrossValPredictOptions,
  type CrossValScoreOptions,
} from './selection/cross-validation.ts';
export type { Estimator, FoldOptions } from './selection/folds.ts';
export type { DependenceOptions, MetadataOptions, WeightOptions } from './inputs/row-values.ts';
export type { RowMetadata } from './inputs/row-metadata.ts';
export type { Scorer } from './selection/scoring.ts';
export type { SplitRules } from './selection/split-rules.ts';
export * from './selection/split.ts';
export type { ThresholdOptions } from './options/threshold.ts';
export type { FitCallOptions, LabelledData } from './estimators/validation-rows.ts';
export type * from './calls/warning-types.ts';
export { withWarnings } from './calls/warnings.ts';
export { close } from '#node/apps/api/hosts/shared-hosts';
export * from './fitted/targets-model.ts';
