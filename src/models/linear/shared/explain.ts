// Explains linear models: the effect of a change of a column on the score, in the units of the file.
import { maxBy } from '../../../base/lists.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { tensorAddress } from '../../core/warm-start/warm-start-checks.ts';
import type { Session, TrainedModel, ColumnFacts, SampleFacts } from '../../core/model.ts';
import type { Explainer, RankedField } from '../../explain/explanation.ts';
import { listFields, type Field } from '../../explain/fields.ts';
import { computeLocalFeatureStats } from '../../core/prepare/feature-stats.ts';
import { computePartialDependence, computeLinearEffects } from './effects.ts';
import {
  selectExplainedScore,
  createClassifierModel,
  getColumnMoments,
  createExplainedModel,
  copyLinearModel,
  createContributions,
  computeLinearScores,
  type LinearModel,
  type ColumnMoments,
  type ExplainedModel,
} from './linear-model.ts';
import { listOffsets } from '../../../data/offsets/saved.ts';
import type { LinearFacts } from './facts.ts';
import { forEachClassScores } from './offsets.ts';

/** A column hardly matters if it moves the score by less than this fraction of the most important one. */
const minorFraction = 0.1;

/** Standard deviation of a field's contribution to the score; its categories exclude each other. */
function computeImportance(model: ExplainedModel, { columns, feature }: Field): number {
  const weights = columns.map(model.getSensitivity);
  if (model.seen === undefined) return maxBy(weights, Math.abs);
  const moments = columns.map((column) => getColumnMoments(model, column));
  const sum = (term: (weight: number, moment: ColumnMoments) => number) =>
    weights.reduce((total, weight, i) => total + term(weight, moments[i]!), 0);
  if (feature?.kind !== 'category') {
    return Math.sqrt(sum((weight, { deviation }) => (weight * deviation) ** 2));
  }
  const mean = sum((weight, moment) => weight * moment.mean);
  return Math.sqrt(Math.max(0, sum((weight, moment) => weight ** 2 * moment.mean) - mean ** 2));
}

function createExplainer(model: ExplainedModel, facts: SampleFacts): Explainer {
  const { lines: linear, classIndex } = model;
  const allFields = listFields(facts, true);
  const importances = allFields.map((field) => computeImportance(model, field));
  const [totalImportance, maxImportance] = [
    importances.reduce((sum, x) => sum + x, 0) || 1,
    importances.reduce((high, x) => Math.max(high, x), 0),
  ];
  const order = [...allFields.keys()].sort((a, b) => importances[b]! - importances[a]!);
  const fields = order.map((i): RankedField => {
    return { ...allFields[i]!, gain: importances[i]! / totalImportance };
  });
  /**
   * A field is minor if it adds little to the variation of the scores and its effect is small. Both are checked: a rare
   * category adds little variation, but can have a large effect.
   */
  const isMinor = ({ gain }: RankedField, adds: number) => {
    const threshold = minorFraction * maxImportance;
    return (
      model.seen !== undefined &&
      gain * totalImportance <= threshold &&
      Math.abs(adds) <= 2 * threshold
    );
  };
  // The intercept is the score where the columns of the file are 0.
  const origin = new Float64Array(facts.features);
  for (const { column, offset } of listOffsets(facts)) origin[column] = -offset;
  return {
    what: linear.scoreLabel,
    unit: linear.unit,
    intercept: selectExplainedScore(computeLinearScores(linear, origin), classIndex),
    mean: model.meanScoreAfter(() => 0),
    gainMeasure:
      model.seen === undefined
        ? 'absolute coefficient'
        : "standard deviation of the feature's contribution",
    fields,
    effectsOf(field) {
      const effects = computeLinearEffects(model, field);
      return { ...effects, minor: isMinor(field, effects.effect.scoreChange) };
    },
    curveOf: (field) => computePartialDependence(model, field),
    sharesOf: createContributions(model, fields),
  };
}

/** Each model's latest explainer, by its facts: a service explains one row after the other. */
const latestExplainers = new WeakMap<object, { classIndex: number; explainer: Explainer }>();

/** `data` supplies the distribution of the columns if the model does not store it. */
export function explainLinearModel(
  { host }: Session,
  { facts }: TrainedModel<ColumnFacts & LinearFacts>,
  {
    linear,
    classIndex,
    data,
  }: {
    readonly linear: LinearModel;
    readonly classIndex: number;
    readonly data: Samples | undefined;
  },
): Explainer {
  const seen = facts.seen ?? (data && computeLocalFeatureStats(host, data));
  const latest = seen === facts.seen ? latestExplainers.get(facts) : undefined;
  if (latest?.classIndex === classIndex) return latest.explainer;
  const lines = copyLinearModel(linear, facts.features);
  const explainer = createExplainer(
    createExplainedModel(lines, classIndex, { facts, seen }),
    facts,
  );
  if (seen === facts.seen) latestExplainers.set(facts, { classIndex, explainer });
  return explainer;
}

const logOddsLabels = { scoreLabel: 'log odds of', unit: 'log odds' } as const;

/** Explains a classifier whose scores are log odds. */
export function explainLinearClassifier(
  session: Session,
  trained: TrainedModel<ColumnFacts & LinearFacts>,
  { one: classIndex, data }: { readonly one: number; readonly data: Samples | undefined },
): Explainer {
  const shape = trained.tensors.find(({ name }) => name === 'weights')?.shape ?? [];
  const addresses = {
    weights: tensorAddress(trained, 'weights'),
    intercept: tensorAddress(trained, 'intercept'),
    width: shape[1] ?? 1,
  };
  const linear = createClassifierModel(session, addresses, logOddsLabels);
  return {
    ...explainLinearModel(session, trained, { linear, classIndex, data }),
    rawScores: {
      forEach: (rows, visit) => forEachClassScores(session, rows, addresses, visit),
      toExplained: (scores) => selectExplainedScore(scores, classIndex),
    },
  };
}
