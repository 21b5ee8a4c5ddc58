// Held-out evaluation: the training is repeated on some of the rows and tested on the rest. The saved model is trained
// on all rows.
import { runToCompletion } from '../../base/steps.ts';
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { limits } from '../../base/limits.ts';
import { type Dataset, type Samples } from '../../engine/dataset/dataset.ts';
import { iterateParts } from '../../engine/dataset/rows/parts.ts';
import { ratingRows } from '../../engine/dataset/rows/ratings.ts';
import { withTarget } from '../../engine/dataset/targets.ts';
import { chooseThreshold, type ThresholdSpec } from '../../models/metrics/operating-point.ts';
import { extractMetrics, type Report } from '../../models/metrics/report.ts';
import { choosePrimaryMetric, averageMetrics } from '../../models/metrics/compare.ts';
import {
  applyOperatingPoint,
  evaluateModel,
  createEvaluator,
  predictRows,
  type EvaluableModel,
  type TargetEvaluation,
} from '../../models/core/evaluate/evaluate.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { Model, Session, TrainedModel, TrainRequest } from '../../models/core/model.ts';
import type { Metrics } from '../../models/core/options/options.ts';
import { concatArrays } from '../../base/concat.ts';
import { joinPredictions, type Predictions } from '../../models/core/predict/predictions.ts';
import { countWeights } from '../../models/core/prepare/sample-weights.ts';
import { createSplitUnits } from '../../models/core/holdout/subset.ts';
import {
  createDivision,
  muteSession,
  runMutedTrial,
  withFoldModel,
  type TrainingInput,
} from '../../models/core/holdout/fold-model.ts';
import { maskCategories, type Grouping } from './row-groups.ts';
import type { OperatingPoint } from '../../models/metrics/positive-class.ts';
import type { HoldoutSpec, HoldoutEvaluation } from './holdout-types.ts';
import { readTrueLabels, type TrueLabels } from '../../models/core/prepare/read-labels.ts';
import {
  createCrossValidationSplits,
  createHoldoutSplit,
  createFeasibleSplits,
} from '../../models/splits/splitter.ts';
import type { RowAttributes, Split } from '../../models/splits/attributes.ts';

type HoldoutResult = Omit<HoldoutEvaluation, 'from' | 'files' | 'overlapRows'> & {
  readonly folds: number;
};

/** One target's predictions for one fold, in batches, and the true values. */
export type FoldPredictions = {
  readonly predictions: readonly Predictions[];
  readonly truth: TrueLabels;
  /** The rows' sample weights, if they have any. */
  readonly weights: Float64Array | undefined;
};

type HoldoutTrial = {
  readonly model: Model<Samples>;
  readonly request: TrainRequest<Samples>;
  /** Groups or times to split by, of which the training does not know. */
  readonly attributes?: Pick<RowAttributes, 'groups' | 'times'>;
  /** The group column, if it is also a feature. Its held-out categories are unknown to the model. */
  readonly grouping?: Grouping | undefined;
  readonly how: HoldoutSpec;
  readonly wish: ThresholdSpec | undefined;
};

/** Default fraction of rows to hold out. It is enough unless the data set is small. */
const defaultShare = 0.2;

function chooseSplitSize(
  { rows, groups, times }: RowAttributes,
  { share, folds }: HoldoutSpec,
): { folds: number } | { share: number } {
  if (folds !== undefined) return { folds };
  const foldCount = Math.min(5, groups ? new Set(groups).size : 5);
  // A fifth of a small data set is too little, so cross-validation tests every row.
  const isSmall = rows < limits.crossValidationRows && times === undefined && foldCount > 1;
  return share === undefined && isSmall ? { folds: foldCount } : { share: share ?? defaultShare };
}

function createSplits(
  attributes: RowAttributes,
  spec: HoldoutSpec,
  seed: number,
): readonly Split[] {
  const options = { ...chooseSplitSize(attributes, spec), gap: spec.gap, seed };
  if (spec.isTuning) return createFeasibleSplits(attributes, options);
  return 'folds' in options
    ? createCrossValidationSplits(attributes, options)
    : [createHoldoutSplit(attributes, options)];
}

/** Baseline RMSE for ratings: always predicts the mean training rating. */
function computeBaselineRmse(arena: Arena, trainSet: Dataset, test: Dataset): Metrics {
  if (
    trainSet.kind !== 'ratings' ||
    test.kind !== 'ratings' ||
    trainSet.minimum === trainSet.maximum
  )
    return {};
  let squares = 0;
  for (const { rating } of ratingRows(arena, test, { first: 0, last: test.count })) {
    squares += (rating - trainSet.mean) ** 2;
  }
  return { plainGuessRmse: Math.sqrt(squares / test.count) };
}

/** The name has the kind of split, because --test may change when a job resumes. */
const nameFold = (how: HoldoutSpec, fold: number) => `holdout ${JSON.stringify(how)} ${fold}`;

/**
 * The model's own metrics on held-out rows, ratings or documents, averaged over the folds. A single split also yields a
 * report.
 */
export async function measureHoldout<Data extends Dataset>(
  session: Session,
  trial: TrainingInput<Data> & {
    readonly model: Pick<Model<Data>, 'train' | 'ranking'> & EvaluableModel<Data>;
    readonly how: HoldoutSpec;
  },
): Promise<{ readonly metrics: Metrics; readonly folds: number; readonly report?: Report }> {
  const { arena } = session.host;
  const { model, request, how } = trial;
  const { facts, take } = createDivision(arena, request.data);
  const splits = createSplits(facts, { share: defaultShare, ...how }, request.seed);
  const scoring = { ...session, checkpointer: undefined };
  const scores: Metrics[] = [];
  let report: Report | undefined;
  for (const [fold, split] of splits.entries()) {
    const scored = await runMutedTrial(session, nameFold(how, fold), (own) =>
      withFoldModel(own, trial, { ...split, take }, async (trained, test) => {
        const evaluation = await evaluateModel(scoring, model, trained, test);
        // Takes the rows again, because mf reorders its ratings.
        const seen = take(split.train);
        const ranked = await model.ranking?.(scoring, trained, { data: test, seen, top: 10 });
        const baseline = computeBaselineRmse(arena, seen, test);
        return { ...evaluation, metrics: { ...evaluation.metrics, ...baseline, ...ranked } };
      }),
    );
    scores.push(scored.metrics);
    report = scored.report;
  }
  const single = splits.length === 1 && report && { report };
  return { metrics: averageMetrics(scores), folds: splits.length, ...single };
}

/**
 * Predictions for each target; undefined if they are neither classes nor numbers. They are copied, because spilled rows
 * are in memory only one part at a time.
 */
async function predictAll(
  session: Session,
  model: Model<Samples>,
  trained: TrainedModel,
  rows: Samples,
): Promise<readonly (readonly Predictions[])[] | undefined> {
  const parts = rows.spill === undefined ? [[0, rows] as const] : iterateParts(session.host, rows);
  const targets: Predictions[][] = [];
  for (const [, part] of parts) {
    const batch = await predictRows(session, model, trained, part, { probabilities: true });
    const perTarget =
      batch.kind === 'targets' ? batch.targets.map((target) => target.found) : [batch];
    for (const [t, batch] of perTarget.entries()) {
      const copied = joinPredictions([batch]);
      if (copied === undefined) return undefined;
      (targets[t] ??= []).push(copied);
    }
  }
  return targets;
}

/** The predictions of each fold's model for its held-out rows, by target. Undefined if they are neither classes nor numbers. */
export async function predictFolds(session: Session, trial: Omit<HoldoutTrial, 'wish'>) {
  const { model, request, grouping, how } = trial;
  const { arena } = session.host;
  const quiet = muteSession(session);
  const division = createSplitUnits(arena, request.data);
  // Spilled data gets a single split by default. It is split by pieces, so it looks small, but it has many rows.
  const isSpilled = request.data.spill !== undefined;
  const splitSpec = isSpilled ? { share: defaultShare, ...how } : how;
  const splits = createSplits({ ...division.facts, ...trial.attributes }, splitSpec, request.seed);
  const folds: (readonly FoldPredictions[])[] = [];
  for (const [fold, split] of splits.entries()) {
    const parts = await runMutedTrial(session, nameFold(how, fold), (own) =>
      withFoldModel(own, trial, { ...division, ...split }, async (trained, test) => {
        const rows = grouping === undefined ? test : maskCategories(arena, test, grouping);
        const perTarget = await predictAll(quiet, model, trained, rows);
        return perTarget?.map((predictions, t): FoldPredictions => {
          const target = rows.targets?.[t];
          const truth = readTrueLabels(
            arena,
            target === undefined ? rows : withTarget(rows, target),
          );
          return { predictions, truth, weights: countWeights(arena, rows) };
        });
      }),
    );
    if (parts === undefined) return undefined;
    folds.push(parts);
  }
  return folds;
}

/** @throws errors of the training, and ERR_CONFIG for impossible splits or thresholds */
export async function evaluateHoldout(
  session: Session,
  trial: HoldoutTrial,
): Promise<HoldoutResult | undefined> {
  const { request, wish: thresholdSpec } = trial;
  const folds = await predictFolds(session, trial);
  if (folds === undefined) return undefined;
  const { targets } = request.data;
  if (targets === undefined)
    return evaluateFolds(
      folds.map(([part]) => part!),
      thresholdSpec,
    );
  const evaluations = targets.flatMap(({ name }, t): TargetEvaluation[] => {
    const result = evaluateFolds(
      folds.map((parts) => parts[t]!),
      undefined,
    );
    return result === undefined ? [] : [{ name, metrics: result.metrics, report: result.report! }];
  });
  const metrics = averageMetrics(evaluations.map((result) => result.metrics));
  return { metrics, targets: evaluations, folds: folds.length };
}

/** Evaluates the predictions of all folds. @throws ERR_CONFIG for impossible thresholds */
function evaluateFolds(
  folds: readonly FoldPredictions[],
  thresholdSpec: ThresholdSpec | undefined,
): HoldoutResult | undefined {
  const point = thresholdSpec && chooseOperatingPoint(folds, thresholdSpec);
  const createReport = (selected: readonly FoldPredictions[]) => {
    const evaluator = createEvaluator(joinTruth(selected.map(({ truth }) => truth)), {
      weights: joinWeights(selected),
    });
    let first = 0;
    for (const batch of selected.flatMap(({ predictions }) => predictions)) {
      evaluator.add(point === undefined ? batch : applyOperatingPoint(batch, point), first);
      first += countRows(batch);
    }
    return runToCompletion(evaluator.end())?.report;
  };
  const report = createReport(folds);
  if (report === undefined) return undefined;
  const metric = choosePrimaryMetric(extractMetrics(report));
  const scoreFold = (part: FoldPredictions) => {
    const foldReport = createReport([part]);
    return (foldReport && extractMetrics(foldReport)[metric]) ?? NaN;
  };
  return {
    metrics: extractMetrics(report),
    report,
    folds: folds.length,
    metric,
    scores: folds.length === 1 ? [extractMetrics(report)[metric] ?? NaN] : folds.map(scoreFold),
    ...(point && { operatingPoint: point }),
  };
}

const countRows = (batch: Predictions): number => {
  if (batch.kind === 'classes') return batch.best.length;
  return batch.kind === 'numbers' ? batch.values.length : 0;
};

function joinWeights(folds: readonly FoldPredictions[]): Float64Array | undefined {
  const parts = folds.flatMap(({ weights }) => (weights ? [weights] : []));
  return parts.length === 0 ? undefined : concatArrays(parts, Float64Array);
}

function joinTruth(parts: readonly TrueLabels[]): TrueLabels {
  const numbers = parts.filter((part) => part instanceof Float64Array);
  if (numbers.length > 0) return concatArrays(numbers, Float64Array);
  return concatArrays(
    parts.filter((part) => part instanceof Int32Array),
    Int32Array,
  );
}

/** @throws ERR_CONFIG if the model gives no class probabilities */
function chooseOperatingPoint(
  folds: readonly FoldPredictions[],
  thresholdSpec: ThresholdSpec,
): OperatingPoint {
  const predictions = joinPredictions(folds.flatMap((part) => part.predictions));
  const truth = joinTruth(folds.map((part) => part.truth));
  if (predictions?.kind !== 'classes' || !(truth instanceof Int32Array)) {
    throw new SystemError('ERR_CONFIG', msg`--threshold and --cost are for binary classification`);
  }
  if (predictions.probabilities === undefined) {
    const rule = msg`--threshold and --cost need probabilities, which the model does not provide`;
    throw new SystemError('ERR_CONFIG', msg`${rule}; for svm, add --calibration-folds 5`);
  }
  return chooseThreshold({ ...predictions, truth, weights: joinWeights(folds) }, thresholdSpec);
}
