// Prediction intervals for regression: an interval contains a new row's true value with a given probability.
//
//   boosting   has separate quantile trees for the low and the high end (members.ts)
//   a forest   stores in each leaf the label of one random out-of-bag row (tensor `samples`). The leaves that a row
//              reaches then give a sample of its label's distribution (after Meinshausen 2006)
import { f32Max } from '../../base/floats.ts';
import type { Member, MemberTrees } from './members.ts';

export type Interval = {
  /** Probability that the interval contains a new row's true value, in percent. */
  readonly percent: number;
  /** For a forest: the share of the samples beyond each bound. Absent in models of 1.0.0, which have the nominal one. */
  readonly tail?: number;
  /** Trees of the two bounds, for boosting. */
  readonly ends?: { readonly low: MemberTrees; readonly high: MemberTrees };
};
/** The model metadata (stored.ts) that this file reads or drops. */
type WithInterval = MemberTrees & { readonly interval?: Interval };

export const sides = ['low', 'high'] as const;

/** The ensembles of the two bounds; empty unless this is an interval of boosting. */
export const listBoundMembers = (interval: Interval | undefined): readonly Member[] =>
  interval?.ends ? sides.map((side) => ({ ...interval.ends![side], prefix: `${side}.` })) : [];

/** Metadata of a model that returns the value of each tree instead of their mean. */
export const sampleMetadata = <Facts extends WithInterval>({ interval: _, ...facts }: Facts) => {
  return { ...facts, outputs: facts.trees, link: 'sum' } as const;
};

/** Marks a leaf without a sample: no out-of-bag row reached it. */
export const noSample = f32Max;

export const getNominalTail = (percent: number): number => (1 - percent / 100) / 2;

/** The interval's bounds from n samples. A new value is below the k-th smallest sample with probability k / (n + 1). */
export function computeBounds(
  numbers: Float32Array,
  { percent, tail = getNominalTail(percent) }: Interval,
): readonly [low: number, high: number] {
  const sorted = numbers.filter((number) => number < noSample).sort();
  const at = (share: number) => {
    const position = Math.min(Math.max(share * (sorted.length + 1) - 1, 0), sorted.length - 1);
    const below = sorted[Math.floor(position)]!;
    return below + (position % 1) * (sorted[Math.ceil(position)]! - below);
  };
  return [at(tail), at(1 - tail)];
}

/** Widens an interval to include the prediction: a mean can lie far from most values. */
export function includePrediction(
  value: number,
  [low, high]: readonly [low: number, high: number],
): readonly [low: number, high: number] {
  return [Math.min(value, low, high), Math.max(value, low, high)].map((end) =>
    Number.isNaN(end) ? value : end,
  ) as [number, number];
}

/** Copies the nodes, and replaces the value of each leaf by its sample. */
export function sampleNodes(nodes: Int32Array, samples: Float32Array): Int32Array {
  const copy = nodes.slice();
  const values = new Float32Array(copy.buffer);
  samples.forEach((sample, node) => {
    if (copy[4 * node]! < 0) values[4 * node + 1] = sample;
  });
  return copy;
}
