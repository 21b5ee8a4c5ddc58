// The log odds of one class k, when a softmax turns the scores z of all classes into probabilities:
//
//   f(z) = ln p_k / (1 − p_k) = z_k − ln Σ_{i≠k} exp z_i
//
// The score of another class i also affects these log odds. Its weight is q_i, the softmax probability of i among the
// classes other than k.
import { maxBy } from '../../base/lists.ts';

/** Returns ln q_i for each class other than `classIndex`, and the log odds for that class itself. */
function subtractLogSumOfOthers(scores: readonly number[], classIndex: number): readonly number[] {
  const others = scores.filter((_, k) => k !== classIndex);
  const max = maxBy(others);
  const logSum = max + Math.log(others.reduce((sum, z) => sum + Math.exp(z - max), 0));
  return scores.map((z) => z - logSum);
}

export const computeLogOdds = (scores: readonly number[], classIndex: number): number =>
  scores.length === 2
    ? scores[classIndex]! - scores[1 - classIndex]!
    : subtractLogSumOfOthers(scores, classIndex)[classIndex]!;

/** The logarithmic mean of e^a and e^b: (e^b − e^a) / (b − a). */
function logarithmicMean(a: number, b: number): number {
  const difference = b - a;
  return Math.abs(difference) < 1e-6
    ? Math.exp((a + b) / 2)
    : (Math.exp(b) - Math.exp(a)) / difference;
}

/** Given the scores of two rows, returns coefficients c such that f(to) − f(from) = Σ_i c_i (to_i − from_i). */
export function logOddsSecant(
  from: readonly number[],
  to: readonly number[],
  classIndex: number,
): readonly number[] {
  const [before, after] = [
    subtractLogSumOfOthers(from, classIndex),
    subtractLogSumOfOthers(to, classIndex),
  ];
  const means = before.map((a, k) => (k === classIndex ? 0 : logarithmicMean(a, after[k]!)));
  const all = means.reduce((sum, x) => sum + x, 0);
  return means.map((x, k) => (k === classIndex ? 1 : -x / all));
}

/**
 * The gradient of f with respect to the scores, averaged over the rows. Each row is weighted by p (1 − p), the slope of
 * its probability, so uncertain rows count more. With these weights, a small change of the scores and the change of f
 * that this gradient predicts have the same effect on the mean probability.
 */
export function meanLogOddsGradient(
  rows: readonly { readonly weight: number; readonly scores: readonly number[] }[],
  classIndex: number,
): readonly number[] {
  const sums = rows[0]!.scores.map(() => 0);
  for (const { weight, scores } of rows) {
    const logs = subtractLogSumOfOthers(scores, classIndex);
    const p = 1 / (1 + Math.exp(-logs[classIndex]!));
    const sensitivity = weight * p * (1 - p);
    logs.forEach(
      (log, k) => (sums[k]! += k === classIndex ? sensitivity : -sensitivity * Math.exp(log)),
    );
  }
  return sums.map((sum) => sum / sums[classIndex]!);
}
