// The stored prediction intervals of trees. fit-interval.ts trains them, and one-row.ts computes their bounds.
// Models before format 9 have one of two other forms, which are only read:
//
//   boosting   has separate quantile trees for the low and the high end
//   a forest   stores in each leaf the label of one random out-of-bag row (tensor `samples`). The leaves that a row
//              reaches then give a sample of its label's distribution (after Meinshausen 2006)
import { f32Max } from '../../base/floats.ts';
import type { Bounds, ErrorInterval } from '../core/predict/error-interval.ts';
import type { RegressionLoss } from '../metrics/losses.ts';
import type { Member, MemberTrees } from './members.ts';

export type TreeInterval = ErrorInterval & {
  /** Trees whose sum is the logarithm of a factor of the expected error. Absent if no feature predicts its size. */
  readonly spread?: MemberTrees;
  /** In a truncated model: all of its trees, whose errors the interval describes. */
  readonly center?: MemberTrees;
};

type QuantileInterval = {
  readonly percent: number;
  readonly ends: Readonly<Record<'low' | 'high', MemberTrees>>;
};

/** `tail`: the share of the samples beyond each bound. Absent in models of 1.0.0, which have the nominal one. */
type SampledInterval = { readonly percent: number; readonly tail?: number };

export type Interval = TreeInterval | QuantileInterval | SampledInterval;

/** The model metadata (stored.ts) that this file reads or drops. */
type WithInterval = MemberTrees & { readonly interval?: Interval };

export const isSampled = (interval: Interval): interval is SampledInterval =>
  !('low' in interval || 'ends' in interval);

/** The further ensembles that the bounds need. */
export function listIntervalMembers(interval: Interval | undefined): readonly Member[] {
  const { ends, spread, center } = (interval ?? {}) as Partial<TreeInterval & QuantileInterval>;
  return Object.entries({ ...ends, spread, center }).flatMap(([name, trees]) =>
    trees ? [{ ...trees, prefix: `${name}.` }] : [],
  );
}

/** The loss by which errors grow with the prediction. A log link that a rule or a custom objective has chosen stores none. */
export const inferErrorLoss = (facts: { readonly loss?: RegressionLoss; readonly link: string }) =>
  facts.loss ?? (facts.link === 'exp' ? ({ kind: 'tweedie', power: 1.5 } as const) : undefined);

/** Metadata of a model that returns the value of each tree instead of their mean. */
export const sampleMetadata = <Facts extends WithInterval>({ interval: _, ...facts }: Facts) => {
  return { ...facts, outputs: facts.trees, link: 'sum' } as const;
};

/** Marks a leaf without a sample: no out-of-bag row reached it. */
const noSample = f32Max;

/** The interval's bounds from n samples. A new value is below the k-th smallest sample with probability k / (n + 1). */
export function computeSampleBounds(
  numbers: Float32Array,
  { percent, tail = (1 - percent / 100) / 2 }: SampledInterval,
): Bounds {
  const sorted = numbers.filter((number) => number < noSample).sort();
  const at = (share: number) => {
    const position = Math.min(Math.max(share * (sorted.length + 1) - 1, 0), sorted.length - 1);
    const below = sorted[Math.floor(position)]!;
    return below + (position % 1) * (sorted[Math.ceil(position)]! - below);
  };
  return [at(tail), at(1 - tail)];
}

/** Widens an interval to include the prediction: a mean can lie far from most values. */
export function includePrediction(value: number, [low, high]: Bounds): Bounds {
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
