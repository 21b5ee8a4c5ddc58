// The log odds of one class k, when a softmax turns the scores z of all classes into probabilities:
//
//   f(z) = ln p_k / (1 − p_k) = z_k − ln Σ_{i≠k} exp z_i
//
// The score of another class i also affects these log odds. Its weight is q_i, the softmax probability of i among the
// classes other than k.

/** Returns ln q_i for each class other than `one`, and the log odds for `one` itself. */
function besides(scores: readonly number[], one: number): readonly number[] {
  const others = scores.filter((_, k) => k !== one);
  const most = Math.max(...others);
  const all = most + Math.log(others.reduce((sum, z) => sum + Math.exp(z - most), 0));
  return scores.map((z) => z - all);
}

export const oddsOf = (scores: readonly number[], one: number): number =>
  scores.length === 2 ? scores[one]! - scores[1 - one]! : besides(scores, one)[one]!;

/** The logarithmic mean of e^a and e^b: (e^b − e^a) / (b − a). */
function logarithmicMean(a: number, b: number): number {
  const apart = b - a;
  return Math.abs(apart) < 1e-6 ? Math.exp((a + b) / 2) : (Math.exp(b) - Math.exp(a)) / apart;
}

/** Given the scores of two rows, returns coefficients c such that f(to) − f(from) = Σ_i c_i (to_i − from_i). */
export function factorsBetween(
  from: readonly number[],
  to: readonly number[],
  one: number,
): readonly number[] {
  const [before, after] = [besides(from, one), besides(to, one)];
  const means = before.map((a, k) => (k === one ? 0 : logarithmicMean(a, after[k]!)));
  const all = means.reduce((sum, x) => sum + x, 0);
  return means.map((x, k) => (k === one ? 1 : -x / all));
}

/**
 * The gradient of f with respect to the scores, averaged over the rows. Each row is weighted by p (1 − p), the slope of
 * its probability, so uncertain rows count more. With these weights, a small change of the scores and the change of f
 * that this gradient predicts have the same effect on the mean probability.
 */
export function factorsOver(
  rows: readonly { readonly weight: number; readonly scores: readonly number[] }[],
  one: number,
): readonly number[] {
  const sums = rows[0]!.scores.map(() => 0);
  for (const { weight, scores } of rows) {
    const logs = besides(scores, one);
    const chance = 1 / (1 + Math.exp(-logs[one]!));
    const moves = weight * chance * (1 - chance);
    logs.forEach((log, k) => (sums[k]! += k === one ? moves : -moves * Math.exp(log)));
  }
  return sums.map((sum) => sum / sums[one]!);
}
