// Explains a model of trees by the gains of its splits, and by the number of rows in each of its nodes.
import type { Session, TrainedModel } from '../../core/model.ts';
import type { Explainer, Point, Unit, Weighed } from '../../explain/explanation.ts';
import {
  fieldsOf,
  valueText,
  type ColumnFacts,
  type Field,
  type Seen,
} from '../../explain/fields.ts';
import type { TreesFacts } from '../stored.ts';
import { factorsBetween, oddsOf } from '../../explain/odds.ts';
import { throughLink } from '../one-row.ts';
import { dependenceOf, gainsOf, thresholdsOf } from './columns.ts';
import { contributionsOf, meanOf } from './shap.ts';
import { openScores, type Explained, type Tree } from './trees.ts';

type Facts = TreesFacts & ColumnFacts;

/** Largest number of values in the curve of a column. */
const curveMax = 16;

/**
 * The x values of a column's curve, one per range between its thresholds: the training minimum, the midpoints, and the
 * training maximum. Models from earlier versions lack `seen`; for them each range is represented by its upper end.
 */
function valuesBetween(limits: readonly number[], column: number, seen?: Seen): number[] {
  const [first = 0, last = 0] = [limits[0], limits.at(-1)];
  const above = last + Math.max(Math.abs(last) * 1e-3, 1e-6);
  if (!seen) return [...limits, above];
  const middles = limits.slice(1).map((limit, i) => (limits[i]! + limit) / 2);
  const most = seen.most[column]!;
  return [Math.min(seen.least[column]!, first), ...middles, most > last ? most : above];
}

/** Conversion of the trees' sums to the explained score. */
type Settled = {
  of(scores: readonly number[]): number;
  /** One slope per sum, such that Σ_k slope_k · (to_k − from_k) equals the change of the score. */
  factors(from: readonly number[], to: readonly number[]): readonly number[];
};

const step = 1e-4;

function settling({ link, classes }: Facts, one: number): Settled {
  // Predictions with a logarithmic scale are explained as logarithms.
  const through = link === 'exp' ? (s: number) => s : throughLink(link);
  const isOdds = classes.length > 0 && link !== 'votes';
  /** Per-class scores. With two classes, the first class has the score 0. */
  const each = (scores: readonly number[]) =>
    isOdds && scores.length === 1 ? [0, ...scores] : scores.map(through);
  const slope = (a: number, b: number) => {
    const [from, to] = Math.abs(b - a) < step ? [a - step, a + step] : [a, b];
    return (through(to) - through(from)) / (to - from);
  };
  return {
    of: (scores) => (isOdds ? oddsOf(each(scores), one) : through(scores[0]!)),
    factors(from, to) {
      const own = isOdds ? factorsBetween(each(from), each(to), one).slice(-from.length) : [1];
      return own.map((factor, k) => factor * slope(from[k]!, to[k]!));
    },
  };
}

type Opened = {
  readonly scores: readonly Explained[];
  readonly trees: readonly Tree[];
  readonly settled: Settled;
};

function curveOf(
  { scores, trees, settled }: Opened,
  // For trees, a field always maps to a single column: there is no one-hot encoding.
  { feature, columns: [column = 0] }: Field,
  seen: Seen | undefined,
): readonly Point[] {
  const scoresAt = (values: readonly number[]) => {
    const each = scores.map((score) => dependenceOf(score, column, values));
    return values.map((_, i) => settled.of(each.map((found) => found[i]!)));
  };
  if (feature?.kind === 'code') {
    const values = Array.from(feature.categories.keys());
    const found = scoresAt(values);
    const points = values.map((x, i) => ({ at: valueText(feature, x), score: found[i]! }));
    return points.sort((a, b) => a.score - b.score);
  }
  if (feature?.kind === 'truth') {
    const found = scoresAt([0, 1]);
    return ['no', 'yes'].map((at, i) => ({ at, score: found[i]! }));
  }
  const limits = thresholdsOf(trees, column, curveMax - 1);
  const values = valuesBetween(limits, column, seen);
  const found = scoresAt(values);
  return values.map((x, i) => ({ at: valueText(feature, x), score: found[i]!, x }));
}

function splitColumns(trees: readonly Tree[]): ReadonlySet<number> {
  const used = new Set<number>();
  for (const tree of trees) {
    for (let node = 0; node < tree.nodes; node++) used.add(tree.column(node));
  }
  return used;
}

function unitOf({ link, classes }: Facts): Unit {
  if (classes.length > 0) return link === 'votes' ? 'share' : 'log odds';
  return link === 'exp' ? 'logarithm' : 'number';
}

export function explainTrees(
  { host }: Session,
  trained: TrainedModel,
  { one }: { readonly one: number },
): Explainer {
  const facts = trained.facts as unknown as Facts;
  const scores = openScores(host.arena, trained, one);
  const trees = scores.flatMap((score) => score.trees);
  const settled = settling(facts, one);
  const opened = { scores, trees, settled };
  const gains = gainsOf(trees, facts.features);
  const used = splitColumns(trees);
  const fields = fieldsOf(facts, true)
    .filter(({ columns }) => columns.some((column) => used.has(column)))
    .map((field): Weighed => {
      return { ...field, gain: field.columns.reduce((sum, column) => sum + gains[column]!, 0) };
    });
  fields.sort((a, b) => b.gain - a.gain);
  const isClass = facts.classes.length > 0;
  const means = scores.map((score) =>
    score.trees.reduce((sum, tree) => sum + meanOf(tree), score.offset),
  );
  return {
    what: isClass ? (facts.link === 'votes' ? 'share of the trees for' : 'log odds of') : '',
    unit: unitOf(facts),
    mean: settled.of(means),
    fields,
    curveOf: (field) => curveOf(opened, field, facts.seen),
    sharesOf(row) {
      const each = scores.map((score) => contributionsOf(score, row).columns);
      const to = means.map((mean, k) => [...each[k]!.values()].reduce((sum, x) => sum + x, mean));
      const factors = settled.factors(means, to);
      const addsOf = (column: number) =>
        factors.reduce((sum, factor, k) => sum + factor * (each[k]!.get(column) ?? 0), 0);
      const adds = fields.map((field) =>
        field.columns.reduce((sum, column) => sum + addsOf(column), 0),
      );
      return { mean: settled.of(means), adds };
    },
  };
}
