// Chooses the size of the trees and the limits of their leaves from the options and the data.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { countEffectiveRows } from '../../core/prepare/sample-weights.ts';
import { getRowCurvature, type Loss } from './loss.ts';
import {
  columnSampling,
  defaultMinLeaf,
  defaultShape,
  smallDepth,
  smallRows,
  type Options,
} from './options.ts';
import { toFeatureShare } from '../feature-count.ts';
import type { BoostOptions } from './worker-group.ts';

/** Gives how far a size is on its way from `limit` (0) to twice that (1). Defaults move with it, so none of them jumps. */
export type Ramp = (size: number, limit: number) => number;

const rampLinearly: Ramp = (size, limit) => Math.min(1, Math.max(0, size / limit - 1));

/** Checkpoints of earlier versions continue with defaults that switch at the limit. */
export const selectRamp = (isLegacy: boolean): Ramp =>
  isLegacy ? (size, limit) => Number(size > limit) : rampLinearly;

export const interpolate = (from: number, to: number, share: number): number =>
  (1 - share) * from + share * to;

/** The limits of a tree with about this many leaves, and as few levels as they need. */
export const fitTreeSize = ({ rows }: Samples, leaves: number) => ({
  depth: Math.ceil(Math.log2(Math.round(leaves))),
  leaves: Math.min(Math.round(leaves), rows + 1),
});

/** The size of the trees, and the share of the columns that each tree samples. */
export function chooseShape(
  data: Samples,
  options: Options,
  ramp = rampLinearly,
): Pick<BoostOptions, 'depth' | 'leaves' | 'columnSample'> {
  const { task, maxLeaves, maxDepth, maxFeatures } = options;
  // Sampling by node replaces the default sampling by tree.
  const { colsampleBytree = maxFeatures === undefined ? undefined : 1 } = options;
  if (task === 'ranking' || maxLeaves > 0 || maxDepth !== undefined) {
    const levels = maxDepth ?? defaultShape.depth;
    return {
      depth: levels,
      leaves: Math.min(maxLeaves || Infinity, 2 ** levels, data.rows + 1),
      columnSample: colsampleBytree ?? defaultShape.columnSample,
    };
  }
  const size = ramp(countEffectiveRows(data), smallRows);
  const { columns, least, most } = columnSampling;
  const share = Math.min(most, Math.max(least, columns / data.columns));
  const sampled = interpolate(
    share,
    defaultShape.columnSample,
    task === 'classification' ? size : 1,
  );
  return {
    ...fitTreeSize(data, interpolate(2 ** smallDepth, 2 ** defaultShape.depth, size)),
    columnSample: colsampleBytree ?? sampled,
  };
}

/** The penalties on leaves, and the minimum weight of a leaf. */
export function chooseLeafLimits(
  { classes, weights }: Samples,
  userOptions: Options,
  { loss, isLegacy }: { readonly loss: Loss; readonly isLegacy: boolean },
) {
  const row = getRowCurvature(loss);
  const { usual, ofMany, classes: many } = defaultMinLeaf;
  const share = rampLinearly(classes.length, many / 2);
  const rows = interpolate(usual, ofMany, isLegacy ? Math.floor(share) : share);
  const { minChildWeight, regLambda = row, regAlpha, gamma } = userOptions;
  const unit = weights?.unit ?? 1;
  return {
    lambda: regLambda,
    minLeaf: minChildWeight === undefined ? rows * row : minChildWeight / unit,
    ...(regAlpha !== undefined && { alpha: regAlpha / unit }),
    ...(gamma !== undefined && { gamma: gamma / unit }),
  };
}

/** The share of so many columns that each node samples, and the order in which leaves are split. */
export const chooseGrowth = ({ maxFeatures = 'all', growPolicy }: Options, columns: number) => ({
  nodeSample: toFeatureShare(maxFeatures, columns),
  isDepthwise: growPolicy === 'depthwise',
});
