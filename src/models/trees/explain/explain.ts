// Explains a model of trees by the gains of its splits, and by the number of rows in each of its nodes.
import type { Session, TrainedModel } from '../../core/model.ts';
import type { Explainer, CurvePoint, ScoreUnit, RankedField } from '../../explain/explanation.ts';
import {
  listFields,
  formatValue,
  type ColumnMetadata,
  type Field,
  type FeatureStats,
} from '../../explain/fields.ts';
import type { TreesMetadata } from '../stored.ts';
import { logOddsSecant, computeLogOdds } from '../../explain/odds.ts';
import { getInverseLink } from '../one-row.ts';
import type { Encoding } from '../encodings.ts';
import { viewEncodings } from '../target-encoding/tensor.ts';
import { thin, partialDependence, computeGainShares, listThresholds } from './columns.ts';
import { computeShapValues, treeMean } from './shap.ts';
import { readScoreTrees, type ScoreTrees, type WeightedTree } from './trees.ts';

type Metadata = TreesMetadata & ColumnMetadata;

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

/** Conversion of the trees' sums to the explained score. */
type ScoreTransform = {
  apply(scores: readonly number[]): number;
  /** One slope per sum, such that Σ_k slope_k · (to_k − from_k) equals the change of the score. */
  factors(from: readonly number[], to: readonly number[]): readonly number[];
};

const step = 1e-4;

function createScoreTransform({ link, classes }: Metadata, classIndex: number): ScoreTransform {
  // Predictions with a logarithmic scale are explained as logarithms.
  const inverseLink = link === 'exp' ? (s: number) => s : getInverseLink(link);
  const isOdds = classes.length > 0 && link !== 'votes';
  /** Per-class scores. With two classes, the first class has the score 0. */
  const classScores = (scores: readonly number[]) =>
    isOdds && scores.length === 1 ? [0, ...scores] : scores.map(inverseLink);
  const slope = (a: number, b: number) => {
    const [from, to] = Math.abs(b - a) < step ? [a - step, a + step] : [a, b];
    return (inverseLink(to) - inverseLink(from)) / (to - from);
  };
  return {
    apply: (scores) =>
      isOdds ? computeLogOdds(classScores(scores), classIndex) : inverseLink(scores[0]!),
    factors(from, to) {
      const linkFactors = isOdds
        ? logOddsSecant(classScores(from), classScores(to), classIndex).slice(-from.length)
        : [1];
      return linkFactors.map((factor, k) => factor * slope(from[k]!, to[k]!));
    },
  };
}

type ExplainContext = {
  readonly scores: readonly ScoreTrees[];
  readonly trees: readonly WeightedTree[];
  readonly transform: ScoreTransform;
  readonly encodings: readonly Encoding[];
};

/** A category of each bin. The trees treat the others of the bin alike. */
const listRepresentatives = ({ bins }: Encoding): number[] => [
  ...new Map(Array.from(bins.subarray(0, -1), (bin, code) => [bin, code])).values(),
];

function computeCurve(
  { scores, trees, transform, encodings }: ExplainContext,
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
    const points = values.map((x, i) => ({ at: formatValue(feature, x), score: curve[i]! }));
    points.sort((a, b) => a.score - b.score);
    return encoding ? thin(points, curveMax) : points;
  }
  if (feature?.kind === 'truth') {
    const curve = computeScores([0, 1]);
    return ['no', 'yes'].map((at, i) => ({ at, score: curve[i]! }));
  }
  const limits = listThresholds(trees, column, curveMax - 1);
  const values = valuesBetween(limits, column, seen);
  const curve = computeScores(values);
  return values.map((x, i) => ({ at: formatValue(feature, x), score: curve[i]!, x }));
}

function splitColumns(trees: readonly WeightedTree[]): ReadonlySet<number> {
  const used = new Set<number>();
  for (const tree of trees) {
    for (let node = 0; node < tree.nodes; node++) used.add(tree.column(node));
  }
  return used;
}

function scoreUnit({ link, classes }: Metadata): ScoreUnit {
  if (classes.length > 0) return link === 'votes' ? 'share' : 'log odds';
  return link === 'exp' ? 'logarithm' : 'number';
}

export function explainTrees(
  { host }: Session,
  trained: TrainedModel,
  { one }: { readonly one: number },
): Explainer {
  const facts = trained.facts as unknown as Metadata;
  const scores = readScoreTrees(host.arena, trained, one);
  const trees = scores.flatMap((score) => score.trees);
  const transform = createScoreTransform(facts, one);
  const context = { scores, trees, transform, encodings: viewEncodings(host.arena, trained) };
  const gains = computeGainShares(trees, facts.features);
  const used = splitColumns(trees);
  const fields = listFields(facts, true)
    .filter(({ columns }) => columns.some((column) => used.has(column)))
    .map((field): RankedField => {
      return { ...field, gain: field.columns.reduce((sum, column) => sum + gains[column]!, 0) };
    });
  fields.sort((a, b) => b.gain - a.gain);
  const isClass = facts.classes.length > 0;
  const means = scores.map((score) =>
    score.trees.reduce((sum, tree) => sum + treeMean(tree), score.offset),
  );
  return {
    what: isClass ? (facts.link === 'votes' ? 'share of the trees for' : 'log odds of') : '',
    unit: scoreUnit(facts),
    mean: transform.apply(means),
    gainMeasure: 'split gain',
    fields,
    curveOf: (field) => computeCurve(context, field, facts.seen),
    sharesOf(row) {
      const perScore = scores.map((score) => computeShapValues(score, row).columns);
      const to = means.map((mean, k) =>
        [...perScore[k]!.values()].reduce((sum, x) => sum + x, mean),
      );
      const factors = transform.factors(means, to);
      const columnContribution = (column: number) =>
        factors.reduce((sum, factor, k) => sum + factor * (perScore[k]!.get(column) ?? 0), 0);
      const adds = fields.map((field) =>
        field.columns.reduce((sum, column) => sum + columnContribution(column), 0),
      );
      return { mean: transform.apply(means), adds };
    },
  };
}
