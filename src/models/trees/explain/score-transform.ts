// Converts the sums of a model's trees to the score that is explained, such as the log odds of one class.
import type { ScoreUnit } from '../../explain/explanation.ts';
import { logOddsSecant, computeLogOdds } from '../../explain/odds.ts';
import { getInverseLink } from '../one-row.ts';
import type { TreesMetadata } from '../stored.ts';

export type ExplainedScore = Pick<TreesMetadata, 'link' | 'classes'> & {
  readonly classIndex: number;
};

export type ScoreTransform = {
  apply(scores: readonly number[]): number;
  /** One slope per sum, such that Σ_k slope_k · (to_k − from_k) equals the change of the score. */
  factors(from: readonly number[], to: readonly number[]): readonly number[];
};

export function getScoreUnit({ link, classes }: TreesMetadata): ScoreUnit {
  if (classes.length > 0) return link === 'votes' ? 'share' : 'log odds';
  return link === 'exp' ? 'logarithm' : 'number';
}

const step = 1e-4;

export function createScoreTransform({
  link,
  classes,
  classIndex,
}: ExplainedScore): ScoreTransform {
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
