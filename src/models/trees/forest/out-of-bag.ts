// Out-of-bag rows of a forest with sample weights. A row of weight 3 stands for three rows, and a tree that has drawn
// one of them may have left out the others. Without this, a heavy row would hardly ever be out of bag.
import { createPrng } from '../../../base/prng.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { allocateCleared } from '../../../engine/memory/arena.ts';
import type { Session } from '../../core/model.ts';
import {
  getResamplingWeights,
  limitResample,
  resampleShards,
  takeUnweighted,
} from '../../resample.ts';
import { bagBytes } from '../score.ts';
import { takeTrainingBins, type TrainingBins } from '../target-encoding/rows.ts';
import { hasGroupBags } from './group-bags.ts';

/** Rows, and the address of a bitmap for each tree: the rows of all hosts that it was grown on. */
export type Bagged = {
  readonly data: Samples;
  readonly bags: number;
  readonly trainingBins: TrainingBins | undefined;
};

/** The probability that a given copy of a row was left out by a tree that has drawn some copy. */
const computeLeftOutShare = (weight: number): number =>
  weight <= 1 ? 0 : (Math.exp(-1) - Math.exp(-weight)) / (1 - Math.exp(-weight));

/** A light row is out of bag more often than a row of weight 1. Only this share of those cases counts. */
const computeCountedShare = (weight: number): number => Math.min(1, Math.exp(weight - 1));

/**
 * Repeats the rows by their weights, and gives each copy its own bit in the bags. The result has at most `maxRows`
 * rows. All hosts must call this.
 */
export async function resampleBags(
  { host: { arena }, world }: Session,
  { data, bags, trainingBins }: Bagged,
  { trees, maxRows = Infinity }: { readonly trees: number; readonly maxRows?: number },
): Promise<Bagged> {
  const weights = getResamplingWeights(arena, data);
  if (weights === undefined) return { data, bags, trainingBins };
  const limit = Math.min(maxRows, limitResample(data));
  const { rows, first, count } = await resampleShards(world, weights, () => limit);
  // The copies of a row are in one group, so they share their bags.
  const copies = hasGroupBags(data) ? weights.map(() => 1) : weights;
  const [leftOutShares, countedShares] = [
    copies.map(computeLeftOutShare),
    copies.map(computeCountedShare),
  ];
  const [fromBytes, toBytes] = [bagBytes(data.rows), bagBytes(count)];
  const resampled = allocateCleared(arena, trees * toBytes + 16);
  const prng = createPrng(trees, count);
  const { u8 } = arena;
  for (let tree = 0; tree < trees; tree++) {
    const [from, to] = [bags + tree * fromBytes, resampled + tree * toBytes];
    // Every host draws the numbers of all copies, and uses those of its own.
    for (let i = 0; i < count; i++) {
      const drawn = prng.uniform();
      if (i < first || i >= first + rows.length) continue;
      const row = rows[i - first]!;
      const bit = data.first + row;
      const isDrawn = ((u8[from + (bit >> 3)]! >> (bit & 7)) & 1) === 1;
      if (drawn >= (isDrawn ? leftOutShares : countedShares)[row]!)
        u8[to + (i >> 3)]! |= 1 << (i & 7);
    }
  }
  return {
    data: { ...takeUnweighted(arena, data, rows), rows: count, first },
    bags: resampled,
    trainingBins: trainingBins && takeTrainingBins(arena, trainingBins, rows),
  };
}
