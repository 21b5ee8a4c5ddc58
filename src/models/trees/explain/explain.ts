// Explains a model of trees by the gains of its splits, and by the number of rows in each of its nodes.
import type { Session, TrainedModel, SampleFacts, FeatureStats } from '../../core/model.ts';
import type { Explainer, CurvePoint, RankedField } from '../../explain/explanation.ts';
import { listFields, orderByColumn, formatValue, type Field } from '../../explain/fields.ts';
import type { TreesMetadata } from '../stored.ts';
import type { Encoding } from '../encodings.ts';
import { locateEncodings, viewEncodings } from '../target-encoding/tensor.ts';
import { thin, partialDependence, listThresholds } from './columns.ts';
import { createScoreTransform, getScoreUnit, type ScoreTransform } from './score-transform.ts';
import { computeRowShap, computeShap, mapColumns } from './shap.ts';
import { readScoreTrees, summarizeTrees, type ScoreTrees, type TreeSummary } from './trees.ts';
import { forEachTreeSum } from '../predict.ts';

type Metadata = TreesMetadata & SampleFacts;

/** Largest number of values in the curve of a column. */
const curveMax = 16;

/**
 * The x values of a column's curve, one per range between its thresholds: the training minimum, the midpoints, and the
 * training maximum. Models from earlier versions lack `seen`; for them each range is represented by its upper end.
 */
function valuesBetween(limits: readonly number[], column: number, seen?: FeatureStats): number[] {
  const [first = 0, last = 0] = [limits[0], limits.at(-1)];
  const above = last + Math.max(Math.abs(last) * 1e-3, 1e-6);
  if (!seen) return [...limits, above];
  const middles = limits.slice(1).map((limit, i) => (limits[i]! + limit) / 2);
  const max = seen.most[column]!;
  return [Math.min(seen.least[column]!, first), ...middles, max > last ? max : above];
}

type ExplainContext = {
  readonly scores: readonly ScoreTrees[];
  readonly transform: ScoreTransform;
  readonly encodings: readonly Encoding[];
};

/** A category of each bin. The trees treat the others of the bin alike. */
const listRepresentatives = ({ bins }: Encoding): number[] => [
  ...new Map(Array.from(bins.subarray(0, -1), (bin, code) => [bin, code])).values(),
];

function computeCurve(
  { scores, transform, encodings }: ExplainContext,
  // For trees, a field always maps to a single column: there is no one-hot encoding.
  { feature, columns: [column = 0] }: Field,
  seen: FeatureStats | undefined,
): readonly CurvePoint[] {
  const computeScores = (values: readonly number[]) => {
    const perScore = scores.map((score) => partialDependence(score, column, values));
    return values.map((_, i) => transform.apply(perScore.map((dependence) => dependence[i]!)));
  };
  if (feature?.kind === 'code') {
    const encoding = encodings.findLast((candidate) => candidate.column === column);
    const values = encoding ? listRepresentatives(encoding) : Array.from(feature.categories.keys());
    const curve = computeScores(values);
    const points = values.map((x, i) => ({ value: formatValue(feature, x), score: curve[i]! }));
    points.sort((a, b) => a.score - b.score);
    return encoding ? thin(points, curveMax) : points;
  }
  if (feature?.kind === 'truth') {
    const curve = computeScores([0, 1]);
    return ['no', 'yes'].map((value, i) => ({ value, score: curve[i]! }));
  }
  const trees = scores.flatMap((score) => score.trees);
  const limits = listThresholds(trees, column, curveMax - 1);
  const values = valuesBetween(limits, column, seen);
  const curve = computeScores(values);
  return values.map((x, i) => ({ value: formatValue(feature, x), score: curve[i]!, x }));
}

/** The fields that some split reads, by descending share of the gain. */
function rankFields(facts: Metadata, { inputs }: TreeSummary): readonly RankedField[] {
  const total = inputs.reduce((sum, { gain }) => sum + gain, 0);
  const shares = new Map<number, number>();
  for (const { feature, gain } of inputs)
    shares.set(feature, (shares.get(feature) ?? 0) + (total > 0 ? gain / total : 0));
  const used = [...shares.keys()].sort((a, b) => a - b);
  return listFields(facts, true, used)
    .map((field): RankedField => {
      const gain = field.columns.reduce((sum, column) => sum + (shares.get(column) ?? 0), 0);
      return { gain, ...field };
    })
    .sort((a, b) => b.gain - a.gain);
}

export function explainTrees(
  session: Session,
  trained: TrainedModel<Metadata>,
  { one: classIndex }: { readonly one: number },
): Explainer {
  const { host } = session;
  const { facts } = trained;
  const { link, classes } = facts;
  const summary = summarizeTrees(host, trained, classIndex);
  const score = { link, classes, classIndex };
  const transform = createScoreTransform(score);
  const fields = rankFields(facts, summary);
  const order = orderByColumn(fields);
  const { trees, means, offset } = summary;
  const outputs = order.map((i) => fields[i]!);
  const shap = {
    trees,
    means,
    offset,
    score,
    encodings: locateEncodings(trained),
    ...mapColumns(host, summary, outputs),
  };
  const mean = transform.apply(means);
  let scores: readonly ScoreTrees[] | undefined;
  return {
    what: classes.length > 0 ? (link === 'votes' ? 'share of the trees for' : 'log odds of') : '',
    unit: getScoreUnit(facts),
    mean,
    gainMeasure: 'split gain',
    fields,
    curveOf(field) {
      scores ??= readScoreTrees(host.arena, trained, summary);
      const encodings = viewEncodings(host.arena, trained);
      return computeCurve({ scores, transform, encodings }, field, facts.seen);
    },
    sharesOf(row) {
      const adds = fields.map(() => 0);
      computeRowShap(host, shap, row).forEach((value, i) => (adds[order[i]!] = value));
      return { mean, adds };
    },
    explainRows: (data) => computeShap(session, shap, data),
    rawScores: {
      forEach: (data, visit) =>
        forEachTreeSum(session, trained, { data }, (row, sums) => visit(row, Array.from(sums))),
      toExplained: (sums) => transform.apply(sums),
    },
  };
}
