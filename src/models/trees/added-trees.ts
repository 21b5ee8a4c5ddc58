// The default number of trees in the update of a forest. Each tree has one vote, so a batch gets trees in proportion to its rows.
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { TrainedModel } from '../core/model.ts';
import type { ModelOptions } from '../core/options/options.ts';
import { weightOf } from '../core/prepare/sample-weights.ts';

/** The saved trees keep a tenth of the votes, however large the batch is. */
const maxGrowth = 10;
export const maxTrees = 10_000;

/** A batch that may be all rows completes a forest that has fewer than the default number of trees. */
export function countUpdatedTrees(
  { facts: { trees, seenWeight } }: TrainedModel,
  { data, options }: { readonly data: Samples; readonly options: ModelOptions },
): ModelOptions {
  if (seenWeight === undefined) return {};
  const ratio = weightOf(data) / seenWeight;
  const grown = Math.round(Number(trees) * Math.min(maxGrowth, 1 + ratio));
  const least = Math.fround(ratio) >= 1 ? Number(options['n-estimators']) : 0;
  return { 'n-estimators': Math.min(maxTrees, Math.max(grown, least)) };
}
