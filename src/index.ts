// The library: models on arrays, training on files, and tools for users' own programs.
export * from './api/estimators.ts';
export { ClassModel as MlrModel } from './api/class-model.ts';
export type { AnyLabel, Label } from './api/labels.ts';
export type { RowChecks } from './api/strict.ts';
export { jsonSchemaOf, unusualCells, type JsonSchema } from './api/row-schema.ts';
export type { Ranged } from './anywhere/row-model.ts';
export { load } from './api/load.ts';
export type { FitTargets, TargetLists } from './api/fit-targets.ts';
export type { ExplainOptions } from './api/explained.ts';
export type { ClassReport, NumberReport } from './judging/report.ts';
export type { Explanation } from './models/explain/explanation.ts';
export type { FlatMatrix, Matrix, Numbers, SparseMatrix } from './api/matrix.ts';
export type { Row } from './anywhere/cells.ts';
export type { Cell } from './data/open/tables/cells.ts';
export type { ItemRating, Recommendation, RecommendOptions, ScoreOptions } from './api/mf.ts';
export type { Pair, Pairs, Rating, Triples } from './api/ratings.ts';
export type { Id } from './models/factors/mf/ids.ts';
export { convert, train, type TrainFilesOptions } from './api/jobs.ts';
export type { FitOptions } from './api/estimator.ts';
export type { FitSummary } from './api/fitted.ts';
export type { JobEvent, TrainDone } from './jobs/job.ts';
export type { PathPoint } from './models/contract/options.ts';
export type {
  Context,
  OwnRows,
  OwnState,
  PartitionWork,
  Program,
  ProgramModule,
  PushContext,
  ScheduleContext,
  Setup,
} from './program/program.ts';
export { defineProgram } from './models/own/declared.ts';
export {
  defineDocuments,
  defineRatings,
  defineRows,
  defineSamples,
  type Learning,
  type LearningContext,
  type OwnProgram,
} from './models/own/define.ts';
export type { OptionDeclaration } from './models/own/options.ts';
export type { TrainedTables } from './models/own/scorer.ts';
export type { Sums } from './models/own/sums.ts';
export { run, type ProgramModel, type ProgramOrModule, type RunOptions } from './api/run.ts';
export type { ProgramData } from './api/program-data.ts';
export { stepwise, sumwise, type Ask, type Steps, type StepState } from './program/steps.ts';
export { walkPasses, type Passes } from './program/passes.ts';
export type { Parts, Plain } from './program/pass-state.ts';
export { createSchedule, type Schedule } from './schedule/schedule.ts';
export { createCoordinator, createShard } from './schedule/shards.ts';
export { createCorrelations } from './schedule/correlations.ts';
export type { Corpus, Ratings, Samples } from './data/dataset.ts';
export type { DocumentRow } from './data/rows/documents.ts';
export type { RatingRow } from './data/rows/ratings.ts';
export type { Rows, SampleRow } from './data/rows/samples.ts';
export type { TableSpec } from './tables/types.ts';
export type { TableView } from './tables/views.ts';
export type { LogLine } from './watch/log-line.ts';
export { SystemError, exitCodeOf, type ErrorCode } from './base/errors.ts';
