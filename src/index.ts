// The library: models on arrays, training on files, and tools for users' own programs.
export * from './apps/api/estimators.ts';
export {
  fbetaScore,
  jaccardScore,
  precisionRecallFscoreSupport,
  matthewsCorrcoef,
  cohenKappaScore,
} from './apps/api/metrics/classification.ts';
export {
  type SilhouetteOptions,
  silhouetteScore,
  calinskiHarabaszScore,
  daviesBouldinScore,
} from './apps/api/metrics/clusters.ts';
export * from './apps/api/metrics/calibration-curve.ts';
export { rocCurve, precisionRecallCurve, auc } from './apps/api/metrics/curves.ts';
export {
  adjustedRandScore,
  normalizedMutualInfoScore,
  normalizedMutualInfoScore as vMeasureScore,
  homogeneityScore,
  completenessScore,
} from './apps/api/metrics/partitions.ts';
export {
  meanAbsolutePercentageError,
  meanSquaredLogError,
  rootMeanSquaredLogError,
  maxError,
  explainedVarianceScore,
  meanPinballLoss,
  meanPoissonDeviance,
} from './apps/api/metrics/regression.ts';
export { brierScore as brierScoreLoss } from './apps/api/metrics/metrics.ts';
export * from './apps/api/selection/permutation-importance.ts';
export { makePipeline, Pipeline, type NamedPipeline } from './apps/api/pipelines/pipeline.ts';
export { ScalerModel } from './apps/api/pipelines/scaler-model.ts';
export {
  MinMaxScaler,
  RobustScaler,
  StandardScaler,
  type RobustScalerOptions,
  type MinMaxScalerOptions,
  type Scaler,
  type StandardScalerOptions,
} from './apps/api/pipelines/scalers.ts';
export { makeScorer, type ScorerOptions, type Scorings } from './apps/api/selection/scoring.ts';
export type { FoldColumns } from './apps/api/selection/scoring-columns.ts';
export type { FoldSource } from './apps/api/selection/split-lists.ts';
export * from './apps/api/selection/splitters.ts';
export * from './apps/api/selection/linear-cv.ts';
export * from './apps/api/selection/partial-dependence.ts';
export * from './apps/api/selection/score-curves.ts';
export {
  PolynomialFeatures,
  PolynomialFeaturesModel,
  type PolynomialFeaturesOptions,
} from './apps/api/pipelines/polynomial-features.ts';
export * from './apps/api/estimators/dummy-classifier.ts';
export * from './apps/api/ensembles/calibration.ts';
export type {
  EnsembleMembers,
  MemberModel,
  StackMembers,
} from './apps/api/ensembles/ensemble-model.ts';
export type {
  EnsembleClassifier,
  EnsembleFoldOptions,
  EnsembleMember,
  EnsembleOptions,
  EnsembleRegressor,
  NamedEstimators,
} from './apps/api/ensembles/options.ts';
export * from './apps/api/ensembles/stacking.ts';
export * from './apps/api/ensembles/voting.ts';
export * from './apps/api/datasets.ts';
export type { AnyLabel, Label } from './apps/api/inputs/labels.ts';
export type { AbortOptions } from './apps/api/options/abort-options.ts';
export type {
  PredictOneOptions,
  PredictOptions,
  WithNulls,
} from './apps/api/options/predict-options.ts';
export type { RowChecks } from './apps/api/fitted/strict.ts';
export { jsonSchemaOf, type JsonSchema } from './apps/api/fitted/row-schema.ts';
export { outOfRangeFeatures } from './apps/api/fitted/out-of-range.ts';
export type { PredictionInterval } from './models/anywhere/row-model.ts';
export { clone } from './apps/api/estimators/clone.ts';
export { load } from './apps/api/fitted/load.ts';
export {
  VectorIndex,
  type UpsertOptions,
  type VectorHit,
  type VectorIndexOptions,
  type VectorSearchOptions,
} from './apps/api/vector-index/vector-index.ts';
export { toBytes } from './apps/api/fitted/model-bytes.ts';
export type { FitTargets, TargetLists } from './apps/api/estimators/fit-targets.ts';
export type { ExplainOptions, ShapOptions } from './apps/api/fitted/explain-request.ts';
export type { JobEvent, LogLine, SearchColumns, TrainResult } from './apps/api/results.ts';
export type { PathPoint } from './models/core/options/options.ts';
export type { ClassificationReport, RegressionReport } from './models/metrics/report.ts';
export type { Explanation } from './models/explain/explanation.ts';
export type { RowCounts } from './base/row-counts.ts';
export type { Tree } from './models/explain/tree-structure.ts';
export type { ShapValues } from './models/explain/shap-values.ts';
export type { FlatMatrix, Matrix, Numbers, SparseMatrix } from './apps/api/inputs/matrix.ts';
export type { ArrowTable, Columns, Data, Table } from './apps/api/inputs/rows.ts';
export type { Row } from './models/anywhere/cells.ts';
export type { Cell } from './data/convert/tables/cells.ts';
export type {
  ItemRating,
  RatingFitOptions,
  RecommendOptions,
  ScoreOptions,
} from './apps/api/estimators/mf.ts';
export type {
  RecommendAllOptions,
  Recommendation,
  UserRecommendations,
} from './apps/api/fitted/recommend-all.ts';
export type { Pair, Pairs, Rating, Triples } from './apps/api/inputs/rating-rows.ts';
export type { Id } from './models/factors/mf/ids.ts';
export { readCsv, readTable, type ReadTableOptions } from './apps/api/tables/read-table.ts';
export type { DataTable } from './apps/api/tables/data-table.ts';
export { convert, train } from './apps/api/train/jobs.ts';
export type * from './apps/api/train/train-options.ts';
export type { CheckpointOptions } from './apps/api/options/checkpoint.ts';
export type { FitOptions } from './apps/api/estimators/estimator.ts';
export type { FitSummary } from './apps/api/fitted/fitted.ts';
export type {
  BufferSpec,
  Context,
  LocalRows,
  LocalState,
  PartitionWork,
  Program,
  ProgramModule,
  PushContext,
  ScheduleContext,
  Setup,
} from './engine/program/program.ts';
export { defineProgram } from './models/custom/declared.ts';
export {
  defineDocuments,
  defineRatings,
  defineRows,
  defineSamples,
  type Learning,
  type LearningContext,
  type CustomProgram,
} from './models/custom/define.ts';
export { defineCoordinates } from './models/custom/coordinates/define.ts';
export type {
  Coordinates,
  DataVector,
  PartialContext,
  UpdateContext,
  VariableContext,
} from './models/custom/coordinates/types.ts';
export { defineRotation } from './models/custom/rotation/define.ts';
export type {
  BlockContext,
  BlockTable,
  RatingsBlock,
  Rotation,
  RotationTable,
  TokensBlock,
} from './models/custom/rotation/types.ts';
export type { KernelContext, ProgramSetup } from './models/custom/scheduled.ts';
export type { Prng } from './base/prng.ts';
export type { CustomObjective, ObjectiveBatch } from './models/core/options/custom-objective.ts';
export type { OptionDeclaration } from './models/custom/options.ts';
export type { Batch } from './models/custom/batches.ts';
export type { CsrBlock } from './models/custom/csr-blocks.ts';
export type { TrainedTables } from './models/custom/row-list.ts';
export type { Sums } from './models/custom/sums.ts';
export { run, type ProgramModel, type ProgramOrModule, type RunOptions } from './apps/api/run.ts';
export type { ProgramData } from './apps/api/inputs/program-data.ts';
export { evenShards, type Collectives } from './engine/collectives/operations.ts';
export {
  sparseScratchBytes,
  type SparseNode,
  type SparsePart,
  type SparsePattern,
} from './engine/collectives/sparse-operations.ts';
export { sumPartitions } from './engine/program/partition-sums.ts';
export {
  post,
  stepwise,
  sumwise,
  waitFor,
  type Ask,
  type Steps,
  type StepState,
  type Ticket,
} from './engine/program/steps.ts';
export { walkPasses, type Passes } from './engine/program/passes.ts';
export type { Parts, Plain, ShardedState } from './engine/program/pass-state.ts';
export { createCoordinator, createSchedule } from './engine/program/saved-schedules.ts';
export type {
  Phase,
  Schedule,
  ScheduleOptions,
  ScheduleState,
} from './engine/scheduler/schedule.ts';
export { createShard } from './engine/scheduler/shards.ts';
export { createCorrelations, type Correlations } from './engine/scheduler/correlations.ts';
export type {
  Corpus,
  RatingBlock,
  Ratings,
  SampleBlock,
  Samples,
} from './engine/dataset/dataset.ts';
export type { DocumentRow } from './engine/dataset/rows/documents.ts';
export type { RatingRow } from './engine/dataset/rows/ratings.ts';
export type { Rows, SampleRow } from './engine/dataset/rows/samples.ts';
export type { Optimizer, Reducer, TableSpec } from './engine/parameter-server/types.ts';
export type { TableRow, TableView } from './engine/parameter-server/views.ts';
export type { Pieces } from './engine/memory/pieces.ts';
export type { Arena } from './engine/memory/arena.ts';
export { SystemError, exitCodeOf, type ErrorCode } from './base/errors.ts';
