// The built-in losses of boosting, written as custom objectives.
import type { ObjectiveBatch } from '../../src/index.ts';

export function squaredError({ labels, scores, weights, gradients, hessians }: ObjectiveBatch) {
  hessians.set(weights);
  labels.forEach((y, i) => (gradients[i] = weights[i]! * (scores[i]! - y)));
}

/** For two classes or more. */
export function logLoss({
  labels,
  scores,
  weights,
  gradients,
  hessians,
  outputs: K,
}: ObjectiveBatch) {
  labels.forEach((y, row) => {
    const own = scores.subarray(row * K, (row + 1) * K);
    const max = Math.max(0, ...own);
    const sum = own.reduce((all, s) => all + Math.exp(s - max), K === 1 ? Math.exp(-max) : 0);
    own.forEach((score, k) => {
      const p = Math.exp(score - max) / sum;
      gradients[row * K + k] = weights[row]! * (p - (K === 1 ? y : Number(y === k)));
      hessians[row * K + k] = weights[row]! * (K === 1 ? 1 : 2) * p * (1 - p);
    });
  });
}
