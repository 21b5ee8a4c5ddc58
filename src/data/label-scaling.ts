// The offset and the scale of numeric labels, a part of the preprocessing. Both come from weighted quantiles, so a few
// wild labels do not move them, and from the same sample of the rows on any number of hosts.
//
//   scale    half the interquartile range; for losses with a log link, the median of the positive labels
//   offset   a round number near the median, if the labels lie so far from 0 that 32 bits would lose their differences
import { concatArrays } from '../base/concat.ts';
import { subtractWithoutNoise } from '../base/rounding-noise.ts';
import { sortWeighted } from '../base/weighted-quantile.ts';
import type { Arena } from '../engine/memory/arena.ts';
import type { LabelScaling, Samples } from '../engine/dataset/dataset.ts';
import { readBlockLabels } from './exact-labels.ts';

/** Labels get an offset if their median is more than this many scales from 0. Below it, f32 resolves 1e-4 scales. */
const OFFSET_RATIO = 1000;
/** With a larger offset, the difference to a label might overflow f32. */
const OFFSET_MAX = 1e30;

/** Labels, and the number of rows that each stands for. Without `weights`, that is one. */
export type LabelSample = {
  readonly labels: Float64Array;
  readonly weights: Float64Array | undefined;
};

/** Returns the bytes of all hosts, given those of this one. */
export type GatherBytes = (local: Uint8Array) => Promise<readonly Uint8Array[]>;

/** About `size` evenly spaced labels of all hosts. Missing labels and rows of weight 0 are left out. */
export async function sampleLabels(
  arena: Arena,
  data: Samples,
  { size, gather }: { readonly size: number; readonly gather: GatherBytes },
): Promise<LabelSample> {
  const step = Math.max(1, Math.ceil(data.rows / size));
  const [labels, weights]: [number[], number[]] = [[], []];
  let first = 0;
  for (const block of data.blocks) {
    const values = readBlockLabels(arena, data, block);
    for (let i = (step - ((data.first + first) % step)) % step; i < block.rows; i += step) {
      const weight = data.weights ? arena.f64[data.weights.at / 8 + first + i]! : 1;
      if (!(weight > 0) || Number.isNaN(values[i])) continue;
      labels.push(values[i]!);
      weights.push(weight);
    }
    first += block.rows;
  }
  const gatherNumbers = async (local: readonly number[]) => {
    const hosts = await gather(new Uint8Array(Float64Array.from(local).buffer));
    // A copy is aligned.
    const parts = hosts.map((bytes) => new Float64Array(Uint8Array.from(bytes).buffer));
    return concatArrays(parts, Float64Array);
  };
  return {
    labels: await gatherNumbers(labels),
    weights: data.weights && (await gatherNumbers(weights)),
  };
}

function computeQuartiles({ labels, weights }: LabelSample) {
  const sorted = sortWeighted(labels, weights);
  const at = (share: number) => sorted.at(share * (sorted.count - 1));
  return { low: at(0.25), median: at(0.5), high: at(0.75) };
}

/** The median of those values that are above 0; NaN if there are none. */
function computePositiveMedian({ labels: values, weights }: LabelSample): number {
  const labels = values.filter((value) => value > 0);
  return computeQuartiles({ labels, weights: weights?.filter((_, i) => values[i]! > 0) }).median;
}

/** The scale of labels of which most are equal: the median distance of the others from them. */
function computeTiedScale({ labels, weights }: LabelSample, median: number): number {
  const distances = labels.map((label) => Math.abs(subtractWithoutNoise(label, median)));
  return Math.fround(computePositiveMedian({ labels: distances, weights })) || 1;
}

/** A round offset is the same for most subsets of the rows, and is easy to read. */
function chooseOffset(median: number, scale: number): number {
  const distance = Math.abs(median);
  if (!(distance > OFFSET_RATIO * scale && distance < OFFSET_MAX)) return 0;
  const exponent = Math.ceil(Math.log10(scale)) + 1;
  return Number(`${Math.round(median / 10 ** exponent)}e${exponent}`);
}

/** At this many scales from 0, f32 resolves only a hundredth of a scale. */
const ROUNDED_RATIO = 1e5;

/** The median of the labels, if they differ so little beside it that f32 loses their differences despite `offset`. */
export function findRoundedMedian(sample: LabelSample, offset: number): number | undefined {
  const { low, median, high } = computeQuartiles(sample);
  const scale = subtractWithoutNoise(high, low) / 2;
  const isRounded = scale > 0 && Math.abs(median - offset) > ROUNDED_RATIO * scale;
  return isRounded ? median : undefined;
}

/** Fits the scaling for a loss with a log link, which depends on the labels' distance from 0. */
export const fitLogLinkScaling = (sample: LabelSample): LabelScaling => ({
  labelScale: Math.fround(computePositiveMedian(sample)) || 1,
});

/** Fits the scaling. `fixedOffset`: the offset, if it is not to be chosen. */
export function fitLabelScaling(sample: LabelSample, fixedOffset?: number): LabelScaling {
  const { low, median, high } = computeQuartiles(sample);
  const scale = subtractWithoutNoise(high, low) / 2 || computeTiedScale(sample, median);
  const offset = fixedOffset ?? chooseOffset(median, scale);
  // Defaults follow the labels as the model sees them.
  const round = (label: number) => Math.fround(subtractWithoutNoise(label, offset));
  return {
    ...(offset !== 0 && { labelOffset: offset }),
    labelScale: (round(high) - round(low)) / 2 || scale,
    labelMedian: round(median) || 0,
  };
}
