// Chooses the size of the trees and the limits of their leaves from the options and the data.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { countEffectiveRows } from '../../core/sample-weights.ts';
import { getRowCurvature, type Loss } from './loss.ts';
import {
  columnSampling,
  defaultMinLeaf,
  defaultShape,
  smallDepth,
  smallRows,
  type Options,
} from './options.ts';
import type { BoostOptions } from './worker-group.ts';

/** Depth of the trees, and the share of the columns that each tree samples. */
export function chooseShape(
  data: Samples,
  { task, leaves, depth, columnSample }: Options,
): Pick<BoostOptions, 'depth' | 'columnSample'> {
  const [rows, { columns }] = [countEffectiveRows(data), data];
  // With --leaves, keep the usual depth: a shallower tree might not have room for that many leaves.
  const isSmall = rows <= smallRows && task !== 'ranking' && leaves === 0;
  const samples = isSmall && depth === undefined && task === 'classification';
  const share = Math.min(
    columnSampling.most,
    Math.max(columnSampling.least, columnSampling.columns / columns),
  );
  return {
    depth: depth ?? (isSmall ? smallDepth : defaultShape.depth),
    columnSample: columnSample ?? (samples ? share : defaultShape.columnSample),
  };
}

/** The most leaves that a tree can have. `leaves`: the option. */
export const countLeaves = ({ rows }: Samples, leaves: number, depth: number): number =>
  Math.min(leaves || Infinity, 2 ** depth, rows + 1);

/** The penalty on leaf values, and the minimum weight of a leaf. */
export function chooseLeafLimits({ classes, weights }: Samples, userOptions: Options, loss: Loss) {
  const row = getRowCurvature(loss);
  const rows =
    classes.length < defaultMinLeaf.classes ? defaultMinLeaf.usual : defaultMinLeaf.ofMany;
  const minLeaf =
    userOptions.minLeaf === undefined ? rows * row : userOptions.minLeaf / (weights?.unit ?? 1);
  return { lambda: userOptions.lambda ?? row, minLeaf };
}
