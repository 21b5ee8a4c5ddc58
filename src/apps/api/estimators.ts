// Classes that fit models, and the models that they return: the same in Node and in browsers.
export * from './autoencoder.ts';
export * from './classification-model.ts';
export type { BaseEstimator, BuiltInEstimator } from './estimator-class.ts';
export type * from './estimator-types.ts';
export type { CommonOptions } from './estimator.ts';
export * from './factors.ts';
export type { EstimatorOf, Hyperparameters } from './fitted-params.ts';
export type { TrainingHistory } from './history.ts';
export * from './kmeans.ts';
export * from './linear-models.ts';
export {
  LatentDirichletAllocation,
  TopicModel,
  type TopicEstimator,
  type LatentDirichletAllocationOptions,
  type Topic,
} from './lda.ts';
export * from './metrics.ts';
export * from './metrics-report.ts';
export {
  MatrixFactorization,
  MatrixFactorizationModel,
  type RatingEstimator,
  type MatrixFactorizationOptions,
} from './mf.ts';
export { RegressionModel } from './regression-model.ts';
export { pipeline, type Pipeline, type PipelineParams, type Step } from './pipeline.ts';
export { PipelineModel } from './pipeline-model.ts';
export * from './predicting.ts';
export type * from './scores.ts';
export {
  gridSearch,
  halvingSearch,
  randomSearch,
  type Grid,
  type GridOptions,
  type SearchOptions,
  type SearchSpace,
} from './search.ts';
export * from './search-estimators.ts';
export type { SearchRange } from '../../models/search/space.ts';
export type { SearchResult, SearchSummary } from './results.ts';
export type { CandidateResult } from '../../models/search/tune.ts';
export * from './cross-validation.ts';
export type { Estimator, FoldOptions } from './folds.ts';
export type { DependenceOptions, WeightOptions } from './row-values.ts';
export type { Scorer } from './scoring.ts';
export type { SplitRules } from './split-rules.ts';
export * from './split.ts';
export type { ThresholdOptions } from './threshold.ts';
export type { FitCallOptions, LabelledData } from './validation-rows.ts';
export { close } from '#node/apps/api/shared-hosts';
export * from './targets-model.ts';
