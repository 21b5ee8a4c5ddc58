// Statistics of the labels of all hosts, from which the loss takes its defaults. They are bit-identical on any number
// of hosts, which must all call these functions.
import type { World } from '../../../base/world.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session } from '../../core/model.ts';
import { concatHosts, scanHosts } from '../../core/parallel/host-scan.ts';
import { sampleRowsMax } from '../../core/options/regression-loss.ts';
import { getResamplingWeights, limitResample, resampleShards } from '../../resample.ts';
import { countLocalRows } from '../../core/parallel/rows.ts';
import type { BinnedRows } from '../bins.ts';

/** This host's part of `count` labels. `first`: the index of its first one. */
export type LabelShard = Readonly<Record<'first' | 'count', number>> & {
  readonly labels: Float32Array;
};

/** `filter` would collect the labels as boxed numbers first, and stall the event loop. */
function dropWeightless(labels: Float32Array, weights: Float32Array): Float32Array {
  const kept = new Float32Array(labels.length);
  let length = 0;
  for (let row = 0; row < labels.length; row++)
    if (weights[row]! > 0) kept[length++] = labels[row]!;
  return kept.subarray(0, length);
}

/** Numeric labels of the rows, repeated by their weights. */
export async function resampleLabels(
  { host: { arena }, world }: Session,
  data: Samples,
  { labels: at, weights }: BinnedRows,
): Promise<LabelShard> {
  const all = arena.f32.subarray(at / 4, at / 4 + countLocalRows(data));
  const counts = getResamplingWeights(arena, data);
  if (counts !== undefined) {
    const { rows, first, count } = await resampleShards(world, counts, () => limitResample(data));
    return { labels: new Float32Array(rows.length).map((_, i) => all[rows[i]!]!), first, count };
  }
  const labels = weights === 0 ? all : dropWeightless(all, arena.f32.subarray(weights / 4));
  const { before, total } = await scanHosts(world, 1, (sums) => (sums[0]! += labels.length));
  return { labels, first: before[0]!, count: total[0]! };
}

/** Evenly spaced labels, as many as `estimateQuantiles` reads. */
export function gatherLabelSample(world: World, { labels, first, count }: LabelShard) {
  const step = Math.ceil(count / sampleRowsMax);
  const start = (step - (first % step)) % step;
  const sample = new Float32Array(Math.max(0, Math.ceil((labels.length - start) / step)) || 0);
  for (let i = 0; i < sample.length; i++) sample[i] = labels[start + i * step]!;
  return concatHosts(world, sample);
}

/** The mean of the labels, their kurtosis, and whether any is negative. */
export async function computeMoments(world: World, { labels, count }: LabelShard) {
  const { total: first } = await scanHosts(world, 2, (sums) => {
    for (let i = 0; i < labels.length; i++) {
      const y = labels[i]!;
      sums[0]! += y;
      if (y < 0) sums[1] = 1;
    }
  });
  const mean = first[0]! / count;
  const { total: central } = await scanHosts(world, 2, (sums) => {
    for (let i = 0; i < labels.length; i++) {
      const square = (labels[i]! - mean) ** 2;
      sums[0]! += square;
      sums[1]! += square * square;
    }
  });
  return { mean, kurtosis: (central[1]! * count) / central[0]! ** 2, hasNegative: first[1] === 1 };
}
