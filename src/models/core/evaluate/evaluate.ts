// Evaluates a trained model on labelled rows: by the report on its predictions (evaluator.ts), or by its own metrics.
import { assert } from '../../../base/assert.ts';
import { runCooperatively, yieldIfDue } from '../../../base/run-cooperatively.ts';
import type { Corpus, Dataset, Ratings, Samples } from '../../../engine/dataset/dataset.ts';
import { predictsDates } from '../../../engine/dataset/schema.ts';
import { withTarget } from '../../../engine/dataset/targets.ts';
import { iterateParts } from '../../../engine/dataset/rows/parts.ts';
import { findCopyGroups } from '../holdout/inner-splits.ts';
import { extractMetrics, type Report } from '../../metrics/report.ts';
import {
  applyThreshold,
  readPositiveClass,
  type OperatingPoint,
} from '../../metrics/positive-class.ts';
import { averageMetrics } from '../../metrics/compare.ts';
import type { Model, Session, TrainedModel, SharedFacts } from '../model.ts';
import type { Metrics } from '../options/options.ts';
import { refuseRates } from '../predict/exposure.ts';
import { joinPredictions, type Predictions } from '../predict/predictions.ts';
import { readTrueLabels } from '../prepare/read-labels.ts';
import { countWeights, weightOf } from '../prepare/sample-weights.ts';
import { limitResample, resampleSamples } from '../../resample.ts';
import { isShardedTensor } from '../../store/windows.ts';
import { isEvaluatedOnThreads } from '#node/models/core/evaluate/evaluation-cost';
import { addInSteps, openEvaluator, type ReportWithCurves } from './evaluator.ts';

/** True if predictions of a model can be compared with the labels of these rows. */
export function hasReport(
  model: Pick<Model<never>, 'labels' | 'labelsBy'>,
  facts: SharedFacts,
  data: Pick<Samples | Ratings, 'kind'> | Pick<Corpus, 'kind' | 'classes'>,
) {
  if (facts.task === 'ranking' || facts.task === 'autoencoder') return false;
  // Documents with several labels are evaluated by the model's own metrics.
  if ('sets' in facts) return false;
  if (data.kind === 'corpus') return data.classes.length > 0;
  return data.kind === 'samples' && (model.labelsBy !== undefined || model.labels !== 'none');
}

/** Decides classes by an operating point, instead of the largest probability. */
export function applyOperatingPoint(predictions: Predictions, point: OperatingPoint): Predictions {
  if (predictions.kind !== 'classes') return predictions;
  const { classes, probabilities } = predictions;
  assert(probabilities !== undefined, 'a model with an operating point has probabilities');
  return { ...predictions, best: applyThreshold(classes, probabilities, point) };
}

/** Predictions of a model, at its operating point if it has one. */
export async function predictRows<Data extends Dataset>(
  session: Session,
  model: Pick<Model<Data>, 'predict'>,
  trained: TrainedModel,
  data: Data,
  { probabilities }: { readonly probabilities: boolean },
): Promise<Predictions> {
  if ('targets' in trained.facts) {
    const { splitTargets } = await import('../save/targets.ts');
    const targets = [];
    for (const { name, trained: targetModel } of splitTargets(trained)) {
      const predictions = await predictRows(session, model, targetModel, data, { probabilities });
      assert(
        predictions.kind === 'classes' || predictions.kind === 'numbers',
        'a target has classes or numbers',
      );
      targets.push({ name, found: predictions });
    }
    return { kind: 'targets', targets };
  }
  const point = trained.facts.operatingPoint;
  const options = { probabilities: probabilities || point !== undefined };
  const predictions = await model.predict(session, trained, data, options);
  const decided = point === undefined ? predictions : applyOperatingPoint(predictions, point);
  if (decided.kind === 'numbers' && predictsDates(trained.facts))
    return { ...decided, dated: true };
  if (decided.kind !== 'classes') return decided;
  return { ...decided, positiveIndex: readPositiveClass(trained.facts) };
}

/** Evaluation of one of several targets. */
export type TargetEvaluation = {
  readonly name: string;
  readonly metrics: Metrics;
  readonly report?: Report;
};

export type Evaluation = {
  readonly metrics: Metrics;
  readonly report?: Report;
  /** For models of several targets: the evaluation of each target. `metrics` holds their means. */
  readonly targets?: readonly TargetEvaluation[];
};
type EvaluationHooks = {
  /** Only on a single host. Receives the report and curves for an HTML page, if the predictions are classes or numbers. */
  readonly onCurves?: (result: ReportWithCurves) => void;
  /** The report is shown, so its margin must allow for groups and copies. */
  readonly isShown?: boolean;
  /** Only on a single host. See `EvaluatedRows`. */
  readonly isBrief?: boolean;
  /** Memory limit in bytes for ranking the rows (AUC, average precision). */
  readonly maxBytes?: number;
};

/** The parts of a model that an evaluation uses. */
export type EvaluableModel<Data extends Dataset> = Pick<
  Model<Data>,
  'labels' | 'labelsBy' | 'purpose' | 'predict' | 'evaluate' | 'fetchShards'
>;

const unrankedNotice = 'too many rows to rank in memory: ROC AUC and average precision are omitted';

/** Compares the predictions for the rows of all hosts with their labels. All hosts must call this. */
async function computeReport(
  session: Session,
  data: Samples | Corpus,
  predict: (session: Session, part: Samples | Corpus) => Promise<Predictions>,
  { maxBytes, onCurves, isShown, isBrief }: EvaluationHooks,
): Promise<Report | undefined> {
  const { host, world } = session;
  const truth = readTrueLabels(host.arena, data);
  await yieldIfDue();
  const weights = data.kind === 'samples' ? countWeights(host.arena, data) : undefined;
  await yieldIfDue();
  const groups =
    isShown && data.kind === 'samples'
      ? (data.groups ?? (await findCopyGroups(session, data)))
      : undefined;
  const labelled = { truth, weights, groups, unknownClasses: data.unknownClasses, isBrief };
  const parts = data.kind === 'samples' ? iterateParts(host, data) : [[0, data] as const];
  let result;
  if (world.size > 1) {
    const { evaluateShards } = await import('#node-lazy/models/core/evaluate/evaluate-hosts');
    result = await evaluateShards(session, data, { truth, weights, groups, predict });
  } else if (
    !onCurves &&
    isEvaluatedOnThreads(session, labelled, { classes: data.classes.length, maxBytes })
  ) {
    const { evaluateOnThreads } = await import('#node-lazy/models/core/evaluate/evaluate-threads');
    // The memory of a part is freed before the next one, so its predictions are copied.
    const batches = [];
    for (const [, part] of parts) batches.push(joinPredictions([await predict(session, part)]));
    if (!batches.every((batch) => batch !== undefined)) return undefined;
    result = await evaluateOnThreads(session, data, batches, labelled);
  } else {
    const opening = openEvaluator(truth, { ...labelled, maxBytes });
    const { add, end } = await runCooperatively(opening, session.signal);
    for (const [first, part] of parts)
      await runCooperatively(addInSteps(add, await predict(session, part), first), session.signal);
    result = await runCooperatively(end(), session.signal);
    if (result !== undefined) onCurves?.(result.withCurves());
  }
  if (result?.isUnranked === true && world.rank === 0) session.say?.(unrankedNotice);
  return result?.report;
}

/** A model's own metrics, such as the inertia, count all rows alike. They get each row as often as it weighs. */
async function repeatByWeight(session: Session, data: Dataset): Promise<Dataset> {
  if (data.kind !== 'samples') return data;
  const maxRows = Math.min(Math.ceil(weightOf(data)), limitResample(data));
  if (session.world.size === 1) return resampleSamples(session.host.arena, data, maxRows);
  const { resampleOverHosts } = await import('#node-lazy/models/core/evaluate/evaluate-hosts');
  return resampleOverHosts(session, data, maxRows);
}

/** The model with the rows of its tensors that this host needs to predict its part of `data`. All hosts must call this. */
export async function fetchLocalModel<Data extends Dataset>(
  session: Session,
  model: Pick<Model<Data>, 'fetchShards'>,
  trained: TrainedModel,
  data: Data,
): Promise<TrainedModel> {
  const lacksRows = trained.tensors.some(
    (tensor) => isShardedTensor(tensor) || tensor.pick !== undefined,
  );
  return (lacksRows && (await model.fetchShards?.(session, trained, data))) || trained;
}

/**
 * Computes the standard classification or regression metrics, and the model's own metrics where needed. Rows count by
 * their sample weights. All hosts must call this.
 */
export async function evaluateModel<Data extends Dataset>(
  session: Session,
  model: EvaluableModel<Data>,
  trained: TrainedModel,
  data: Data,
  hooks: EvaluationHooks = {},
): Promise<Evaluation> {
  if ('targets' in trained.facts && data.kind === 'samples') {
    const targets = await evaluateTargets(trained, data, async (name, targetModel, rows) => {
      return {
        name,
        ...(await evaluateModel(session, model, targetModel, rows as Dataset as Data, hooks)),
      };
    });
    return { metrics: averageMetrics(targets.map(({ metrics }) => metrics)), targets };
  }
  // A metric learner (purpose `patterns`) trains on labels, but predicts coordinates.
  if (model.purpose === 'patterns' || !hasReport(model, trained.facts, data)) {
    const rows = trained.facts.task === 'ranking' ? data : await repeatByWeight(session, data);
    return { metrics: await model.evaluate(session, trained, rows as Data) };
  }
  const local = await fetchLocalModel(session, model, trained, data);
  const predict = async (localSession: Session, part: Dataset) => {
    const options = { probabilities: !hooks.isBrief };
    const predictions = await predictRows(localSession, model, local, part as Data, options);
    return predictions.kind === 'numbers' && predictions.hasRates ? refuseRates() : predictions;
  };
  // Ratings have no report.
  const report = await computeReport(session, data as Samples | Corpus, predict, hooks);
  const needsModelMetrics = report === undefined || data.kind === 'corpus';
  const modelMetrics = needsModelMetrics ? await model.evaluate(session, trained, data) : {};
  return {
    metrics: { ...modelMetrics, ...(report && extractMetrics(report)) },
    ...(report && { report }),
  };
}

/** Calls `evaluate` in turn for each of the model's targets that is present in `data`. */
async function evaluateTargets<T>(
  trained: TrainedModel,
  data: Samples,
  evaluate: (name: string, targetModel: TrainedModel, rows: Samples) => Promise<T>,
): Promise<readonly T[]> {
  const { splitTargets } = await import('../save/targets.ts');
  const results: T[] = [];
  const present = new Map(data.targets?.map((target) => [target.name, target]));
  for (const { name, trained: targetModel } of splitTargets(trained)) {
    const target = present.get(name);
    if (target !== undefined)
      results.push(await evaluate(name, targetModel, withTarget(data, target)));
  }
  return results;
}
