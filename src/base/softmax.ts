import { maxBy } from './lists.ts';

/** Converts logits to probabilities. */
export function softmax(scores: readonly number[]): number[] {
  const max = maxBy(scores);
  const weights = scores.map((score) => Math.exp(score - max));
  const sum = weights.reduce((all, weight) => all + weight, 0);
  return weights.map((weight) => weight / sum);
}
