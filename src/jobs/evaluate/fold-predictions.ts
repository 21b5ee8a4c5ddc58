// What a fold's model predicts for its held-out rows, and the scores of these predictions on any number of hosts.
import { singleHostPeers, type Peers } from '../../models/splits/peers.ts';
import { reduceSum } from '../../models/metrics/reduce-sums.ts';
import { isFloat64Array, isInt32Array } from '../../base/built-ins.ts';
import { concatArrays } from '../../base/concat.ts';
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { runToCompletion, type Steps } from '../../base/steps.ts';
import { applyOperatingPoint } from '../../models/core/evaluate/evaluate.ts';
import { createEvaluator } from '../../models/core/evaluate/evaluator.ts';
import { isEvaluatedOnThreads } from '#node/models/core/evaluate/evaluation-cost';
import type { Dataset } from '../../engine/dataset/dataset.ts';
import type { Session } from '../../models/core/model.ts';
import { joinPredictions, type Predictions } from '../../models/core/predict/predictions.ts';
import type { TrueLabels } from '../../models/core/prepare/read-labels.ts';
import { choosePrimaryMetric } from '../../models/metrics/compare.ts';
import { chooseThreshold, type ThresholdSpec } from '../../models/metrics/operating-point.ts';
import type { OperatingPoint } from '../../models/metrics/positive-class.ts';
import { extractMetrics } from '../../models/metrics/report.ts';
import { reduceWeights } from '../../models/metrics/weights.ts';
import type { HoldoutResult } from './holdout-types.ts';

/** One target's predictions for this host's rows of one fold, in batches, and the true values. */
export type FoldPredictions = {
  readonly predictions: readonly Predictions[];
  readonly truth: TrueLabels;
  /** The rows' sample weights, if they have any. */
  readonly weights: Float64Array | undefined;
  /** The rows' groups, or hashes that only copies share. */
  readonly groups?: Float64Array | undefined;
};

function joinTruth(parts: readonly TrueLabels[]): TrueLabels {
  const numbers = parts.filter((part) => isFloat64Array(part));
  if (numbers.length > 0) return concatArrays(numbers, Float64Array);
  return concatArrays(
    parts.filter((part) => isInt32Array(part)),
    Int32Array,
  );
}

export function joinFolds(folds: readonly FoldPredictions[]): FoldPredictions {
  const weights = folds.flatMap((fold) => (fold.weights ? [fold.weights] : []));
  const groups = folds.flatMap((fold) => (fold.groups ? [fold.groups] : []));
  return {
    // The folds in a checkpoint may have none.
    groups: groups.length < folds.length ? undefined : concatArrays(groups, Float64Array),
    predictions: folds.flatMap(({ predictions }) => predictions),
    truth: joinTruth(folds.map(({ truth }) => truth)),
    weights: weights.length === 0 ? undefined : concatArrays(weights, Float64Array),
  };
}

const countRows = (batch: Predictions): number => {
  if (batch.kind === 'classes') return batch.best.length;
  return batch.kind === 'numbers' ? batch.values.length : 0;
};

/** @throws ERR_CONFIG if the model gives no class probabilities */
export function chooseOperatingPoint(
  peers: Peers,
  { predictions: batches, truth, weights }: FoldPredictions,
  thresholdSpec: ThresholdSpec,
): Steps<OperatingPoint> {
  const predictions = joinPredictions(batches);
  if (predictions?.kind !== 'classes' || !isInt32Array(truth)) {
    throw new SystemError('ERR_CONFIG', msg`--threshold and --cost are for binary classification`);
  }
  if (predictions.probabilities === undefined) {
    const rule = msg`--threshold and --cost need probabilities, which the model does not provide`;
    throw new SystemError('ERR_CONFIG', msg`${rule}; for svm, add --calibration-folds 5`);
  }
  return chooseThreshold({ ...predictions, truth, weights }, thresholdSpec, peers);
}

/** Runs steps over the rows of all hosts, which must all call this. */
export async function reduce<T>({ world }: Session, steps: (peers: Peers) => Steps<T>): Promise<T> {
  if (world.size === 1) return runToCompletion(steps(singleHostPeers));
  const { reduceOverHosts } = await import('#node-lazy/models/core/evaluate/evaluate-hosts');
  return reduceOverHosts(world, steps);
}

type ScoredFold = FoldPredictions & { readonly isBrief?: boolean };

function* reduceReport(peers: Peers, { predictions, truth, ...labelled }: ScoredFold) {
  const rows = yield* reduceSum(peers, [truth.length]);
  const { total } = yield* reduceWeights(peers, labelled.weights, rows);
  const evaluator = createEvaluator(truth, { ...labelled, whole: { rows, total } });
  let first = 0;
  for (const batch of predictions) {
    evaluator.add(batch, first);
    first += countRows(batch);
  }
  return yield* evaluator.end(peers);
}

export const applyFoldThreshold = (
  fold: FoldPredictions,
  point: OperatingPoint,
): FoldPredictions => ({
  ...fold,
  predictions: fold.predictions.map((batch) => applyOperatingPoint(batch, point)),
});

/** Evaluates the predictions of all folds of `data`. */
export async function evaluateFolds(
  session: Session,
  folds: readonly FoldPredictions[],
  data: Dataset,
): Promise<HoldoutResult | undefined> {
  async function createReport({ predictions, ...labelled }: ScoredFold) {
    const classes = predictions[0]?.kind === 'classes' ? predictions[0].classes.length : 0;
    if (session.world.size > 1 || !isEvaluatedOnThreads(session, labelled, { classes }))
      return (await reduce(session, (peers) => reduceReport(peers, { ...labelled, predictions })))
        ?.report;
    const { evaluateOnThreads } = await import('#node-lazy/models/core/evaluate/evaluate-threads');
    return (await evaluateOnThreads(session, data, predictions, labelled))?.report;
  }
  const report = await createReport(joinFolds(folds));
  if (report === undefined) return undefined;
  const metrics = extractMetrics(report);
  const metric = choosePrimaryMetric(metrics);
  const scores: number[] = [];
  for (const fold of folds) {
    // The primary metric needs neither ranks nor a margin.
    const brief = { ...fold, groups: undefined, isBrief: true };
    const own = folds.length === 1 ? report : await createReport(brief);
    scores.push((own && extractMetrics(own)[metric]) ?? NaN);
  }
  return { metrics, report, folds: folds.length, metric, scores };
}
