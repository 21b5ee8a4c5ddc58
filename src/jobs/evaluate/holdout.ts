// Held-out evaluation: the training is repeated on some of the rows and tested on the rest. The saved model is trained
// on all rows. All hosts must call these functions, and get the results of a single host.
import { runToCompletion, type Steps } from '../../base/steps.ts';
import { limits } from '../../base/limits.ts';
import { sumBy } from '../../base/lists.ts';
import type { Dataset, Ratings, Samples } from '../../engine/dataset/dataset.ts';
import { iterateParts } from '../../engine/dataset/rows/parts.ts';
import { ratingRows } from '../../engine/dataset/rows/ratings.ts';
import { withTarget } from '../../engine/dataset/targets.ts';
import type { ThresholdSpec } from '../../models/metrics/operating-point.ts';
import type { Report } from '../../models/metrics/report.ts';
import { averageMetrics } from '../../models/metrics/compare.ts';
import {
  evaluateModel,
  fetchLocalModel,
  predictRows,
  type TargetEvaluation,
} from '../../models/core/evaluate/evaluate.ts';
import type { Model, Session, TrainedModel, TrainRequest } from '../../models/core/model.ts';
import type { Metrics } from '../../models/core/options/options.ts';
import { joinPredictions, type Predictions } from '../../models/core/predict/predictions.ts';
import { countWeights } from '../../models/core/prepare/sample-weights.ts';
import { sumInOrder } from '../../models/core/parallel/host-scan.ts';
import { withGivenPartitions } from '../../models/core/parallel/partition-count.ts';
import { openDivision, type DividedTraining } from '../../models/core/holdout/division.ts';
import type { ChosenFold } from '../../models/core/holdout/nested-choice.ts';
import { hashRows } from '../../models/core/holdout/duplicate-rows.ts';
import { findCopyGroups } from '../../models/core/holdout/inner-splits.ts';
import { createSplitUnits } from '../../models/core/holdout/subset.ts';
import {
  createDivision,
  muteSession,
  runMutedTrial,
  withFoldModel,
} from '../../models/core/holdout/fold-model.ts';
import { maskCategories, type Grouping } from './row-groups.ts';
import {
  applyFoldThreshold,
  chooseOperatingPoint,
  evaluateFolds,
  joinFolds,
  reduce,
  type FoldPredictions,
} from './fold-predictions.ts';
import type { OperatingPoint } from '../../models/metrics/positive-class.ts';
import { toReplayed, type Settings } from '../../models/core/settings/settings.ts';
import type { HoldoutSpec, HoldoutResult } from './holdout-types.ts';
import { readTrueLabels } from '../../models/core/prepare/read-labels.ts';
import {
  countUnits,
  createCrossValidationSplits,
  createHoldoutSplit,
  createFeasibleSplits,
} from '../../models/splits/splitter.ts';
import type { RowAttributes, Split } from '../../models/splits/attributes.ts';

type HoldoutTrial = {
  readonly model: Model<Samples>;
  readonly request: TrainRequest<Samples>;
  /** Groups or times to split by, of which the training does not know. */
  readonly attributes?: Pick<RowAttributes, 'groups' | 'times'>;
  /** The group column, if it is also a feature. Its held-out categories are unknown to the model. */
  readonly grouping?: Grouping | undefined;
  readonly how: HoldoutSpec;
  /** After a search: the splits that were drawn before it, each with its own winner. */
  readonly chosenFolds?: readonly ChosenFold<Samples>[] | undefined;
  readonly operatingPoint?: OperatingPoint | undefined;
  /** With costs, `operatingPoint` was tuned on the held-out rows, and cannot score them. */
  readonly thresholdSpec?: ThresholdSpec | undefined;
};

/** Default fraction of rows to hold out. It is enough unless the data set is small. */
export const defaultShare = 0.2;

function* chooseSplitSize(
  attributes: RowAttributes,
  { share, folds }: HoldoutSpec,
): Steps<{ folds: number } | { share: number }> {
  if (folds !== undefined) return { folds };
  const { rows, groups, times } = attributes;
  // A fifth of a small data set is too little, so cross-validation tests every row.
  if (share === undefined && rows < limits.crossValidationRows && times === undefined) {
    const foldCount = Math.min(5, groups ? yield* countUnits(attributes) : 5);
    if (foldCount > 1) return { folds: foldCount };
  }
  return { share: share ?? defaultShare };
}

function* createSplits(
  attributes: RowAttributes,
  spec: HoldoutSpec,
  randomState: number,
): Steps<readonly Split[]> {
  const options = { ...(yield* chooseSplitSize(attributes, spec)), gap: spec.gap, randomState };
  if (spec.isTuning) return yield* createFeasibleSplits(attributes, options);
  return 'folds' in options
    ? yield* createCrossValidationSplits(attributes, options)
    : [yield* createHoldoutSplit(attributes, options)];
}

type Training = Pick<HoldoutTrial, 'model' | 'request'>;

/** Only rows with labels are stratified by them. */
const divideRows = (session: Session, training: DividedTraining<Samples>, isLabelled = true) =>
  openDivision(session, training, (data) =>
    (isLabelled ? createSplitUnits : createDivision)(session.host.arena, data),
  );

/** The splits of an evaluation. `isLabelled`: predictions are compared with the labels of rows. */
export async function drawSplits(
  session: Session,
  trial: DividedTraining<Samples> &
    Pick<HoldoutTrial, 'how' | 'attributes'> & {
      readonly request: { readonly randomState: number };
    },
  isLabelled: boolean,
) {
  const { how, attributes, request } = trial;
  const { split, take } = await divideRows(session, trial, isLabelled);
  const spec = isLabelled ? how : { share: defaultShare, ...how };
  const splits = await split((rows) =>
    createSplits({ ...rows, ...attributes }, spec, request.randomState),
  );
  return splits.map((each) => ({ ...each, take }));
}

/** The splits of an evaluation, each with its training. */
async function listFolds(session: Session, trial: HoldoutTrial, isLabelled: boolean) {
  const { model, request, chosenFolds } = trial;
  const folds =
    chosenFolds ??
    (await drawSplits(session, trial, isLabelled)).map((fold) => ({ ...fold, model, changes: {} }));
  return folds.map((fold) => ({ ...fold, request: { ...request, ...fold.changes } }));
}

/** Baseline RMSE for ratings: always predicts the mean training rating. */
async function computeBaselineRmse(
  { host, world }: Session,
  { mean, minimum, maximum }: Ratings,
  test: Ratings,
): Promise<Metrics> {
  if (minimum === maximum) return {};
  function* listSquares() {
    const last = sumBy(test.blocks, ({ count }) => count);
    for (const { rating } of ratingRows(host.arena, test, { first: 0, last }))
      yield (rating - mean) ** 2;
  }
  return { baselineRmse: Math.sqrt((await sumInOrder(world, listSquares())) / test.count) };
}

/** The name has the kind of split, because --test may change when a job resumes. */
const nameFold = (how: HoldoutSpec, fold: number) => `holdout ${JSON.stringify(how)} ${fold}`;

/**
 * The model's own metrics on held-out rows, ratings or documents, averaged over the folds. A single split also yields a
 * report.
 */
export async function measureHoldout(
  session: Session,
  trial: HoldoutTrial,
): Promise<{ readonly metrics: Metrics; readonly folds: number; readonly report?: Report }> {
  const { request, how } = trial;
  const splits = await listFolds(session, trial, false);
  const scoring = { ...withGivenPartitions(session, request), checkpointer: undefined };
  const scores: Metrics[] = [];
  let report: Report | undefined;
  for (const [fold, split] of splits.entries()) {
    // The data may also be ratings or documents.
    const { model, take } = split as unknown as ChosenFold<Dataset>;
    const scored = await runMutedTrial(session, nameFold(how, fold), (own) =>
      withFoldModel(own, split, split, async (sharded, test: Dataset) => {
        const trained =
          test.kind === 'ratings' ? await fetchLocalModel(scoring, model, sharded, test) : sharded;
        const evaluation = await evaluateModel(scoring, model, trained, test);
        // Takes the rows again, because mf reorders its ratings.
        const seen = test.kind === 'ratings' ? await take(split.train) : test;
        const ranked = await model.ranking?.(scoring, trained, { data: test, seen, top: 10 });
        const baseline =
          seen.kind === 'ratings' &&
          'rmse' in evaluation.metrics &&
          (await computeBaselineRmse(scoring, seen, test as Ratings));
        return { ...evaluation, metrics: { ...evaluation.metrics, ...baseline, ...ranked } };
      }),
    );
    scores.push(scored.metrics);
    report = scored.report;
  }
  const single = splits.length === 1 && report && { report };
  return { metrics: averageMetrics(scores), folds: splits.length, ...single };
}

type Scoring = {
  readonly model: Model<Samples>;
  readonly trained: TrainedModel;
  readonly hasCopies?: boolean;
};

/**
 * Predictions for each target; undefined if they are neither classes nor numbers. They are copied, because spilled rows
 * are in memory only one part at a time.
 */
async function predictLocalRows(
  session: Session,
  { model, trained, hasCopies }: Scoring,
  rows: Samples,
): Promise<readonly FoldPredictions[] | undefined> {
  const { arena } = session.host;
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
  const groups = hasCopies
    ? runToCompletion(hashRows(arena, rows)).keys
    : rows.groups && Float64Array.from(rows.groups);
  return targets.map((predictions, t) => {
    const target = rows.targets?.[t];
    const truth = readTrueLabels(arena, target === undefined ? rows : withTarget(rows, target));
    return { predictions, truth, groups, weights: countWeights(arena, rows) };
  });
}

/** `predictLocalRows` for this host's share of the rows. */
async function predictOwnRows(session: Session, given: Scoring, rows: Samples) {
  if (session.world.size === 1) return predictLocalRows(session, given, rows);
  const { model, trained } = given;
  const { predictShard } = await import('#node-lazy/models/core/evaluate/evaluate-hosts');
  const scoring = { ...given, trained: await fetchLocalModel(session, model, trained, rows) };
  return predictShard(session, rows, (local, own) => predictLocalRows(local, scoring, own));
}

/** True if a model's predictions are classes or numbers. It is tried on the first row. */
export async function predictsLabels(
  session: Session,
  training: Training,
  trained: TrainedModel,
): Promise<boolean> {
  const { host, world } = session;
  const { model, request } = training;
  if (world.size > 1) {
    const { first, blocks } = request.data;
    const hasFirstRow = first === 0 && blocks.some(({ rows }) => rows > 0);
    const row = await (await divideRows(session, training)).take(hasFirstRow ? [0] : []);
    return (await predictOwnRows(session, { model, trained }, row)) !== undefined;
  }
  for (const [, row] of iterateParts(host, request.data, 1)) {
    const { kind } = await model.predict(session, trained, row, { probabilities: false });
    return kind === 'classes' || kind === 'numbers';
  }
  return false;
}

/**
 * The predictions of each fold's model for this host's held-out rows, by target. Undefined if they are neither classes nor
 * numbers.
 */
export async function predictFolds(session: Session, trial: HoldoutTrial) {
  const { request, grouping, how } = trial;
  const { data } = request;
  const quiet = muteSession(session);
  const splits = await listFolds(session, trial, true);
  const hasCopies =
    !how.isTuning && !data.groups && (await findCopyGroups(session, data)) !== undefined;
  const sharded =
    session.world.size > 1 && (await import('#node-lazy/jobs/evaluate/sharded-folds'));
  const folds: (readonly FoldPredictions[])[] = [];
  for (const [fold, split] of splits.entries()) {
    const run = (own: Session) =>
      withFoldModel(own, split, split, (trained, test) => {
        const rows = grouping ? maskCategories(session.host.arena, test, grouping) : test;
        return predictOwnRows(quiet, { model: split.model, trained, hasCopies }, rows);
      });
    const name = nameFold(how, fold);
    const parts = await (sharded
      ? sharded.runShardedFold(session, { name, data }, run)
      : runMutedTrial(session, name, run));
    if (parts === undefined) return undefined;
    folds.push(parts);
  }
  return folds;
}

/**
 * The threshold with the lowest cost on held-out rows. It must suit the probabilities of the final model, so the folds replay
 * its `settings`. @throws errors of the training, and ERR_CONFIG for impossible splits or thresholds
 */
export async function tuneThreshold(
  session: Session,
  { model, request, how }: Pick<HoldoutTrial, 'model' | 'request' | 'how'>,
  { spec, settings }: { readonly spec: ThresholdSpec; readonly settings: Settings | undefined },
): Promise<OperatingPoint | undefined> {
  const replayed = settings && { options: toReplayed(settings.options) };
  const trial = { model, request: { ...request, ...(replayed && { replayed }) } };
  const folds = await predictFolds(session, { ...trial, how: { ...how, isTuning: true } });
  const all = folds && joinFolds(folds.flat());
  return all && reduce(session, (peers) => chooseOperatingPoint(peers, all, spec));
}

/** The threshold that the training rows of a single split choose among themselves. */
async function tuneOnTrainingRows(session: Session, trial: HoldoutTrial, spec: ThresholdSpec) {
  const { model, request, take, train } = (await listFolds(session, trial, true))[0]!;
  const { arena } = session.host;
  const mark = arena.mark();
  try {
    const inner = {
      model,
      request: { ...request, data: await take(train) },
      how: { ...trial.how, isNested: true },
    } as const;
    return await tuneThreshold(session, inner, { spec, settings: undefined });
  } finally {
    arena.release(mark);
  }
}

/** Decides the classes of each fold. A tuned threshold comes from the other folds, or from the training rows of a single split. */
async function applyThresholds(
  session: Session,
  trial: HoldoutTrial,
  folds: readonly FoldPredictions[],
): Promise<readonly FoldPredictions[]> {
  const { operatingPoint, thresholdSpec: spec } = trial;
  const findPoint = async (fold: number) => {
    if (spec?.costs === undefined) return operatingPoint;
    if (folds.length === 1) return tuneOnTrainingRows(session, trial, spec);
    const others = joinFolds(folds.toSpliced(fold, 1));
    return reduce(session, (peers) => chooseOperatingPoint(peers, others, spec));
  };
  const decided: FoldPredictions[] = [];
  for (const [fold, predicted] of folds.entries()) {
    const point = await findPoint(fold);
    decided.push(point ? applyFoldThreshold(predicted, point) : predicted);
  }
  return decided;
}

/** @throws errors of the training, and ERR_CONFIG for impossible splits */
export async function evaluateHoldout(
  session: Session,
  trial: HoldoutTrial,
): Promise<HoldoutResult | undefined> {
  const folds = await predictFolds(session, trial);
  if (folds === undefined) return undefined;
  const { operatingPoint } = trial;
  const evaluateTarget = async (t: number) => {
    const parts = folds.map((targets) => targets[t]!);
    const decided = await applyThresholds(session, trial, parts);
    const result = await evaluateFolds(session, decided, trial.request.data);
    return result && { ...result, ...(operatingPoint && { operatingPoint }) };
  };
  const { targets } = trial.request.data;
  if (targets === undefined) return evaluateTarget(0);
  const evaluations: TargetEvaluation[] = [];
  for (const [t, { name }] of targets.entries()) {
    const result = await evaluateTarget(t);
    if (result) evaluations.push({ name, metrics: result.metrics, report: result.report! });
  }
  const metrics = averageMetrics(evaluations.map((result) => result.metrics));
  return { metrics, targets: evaluations, folds: folds.length };
}
