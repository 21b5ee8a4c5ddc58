// --min-samples-leaf. Histograms have sums of gradients and Hessians, but no row counts. So the lowest bits of each row's
// quantized Hessian are set to 1, and those of a sum are then its rows, modulo a power of two:
//
//     Hessian of a row = h · 2^bits + 1
//
// A child is accepted if these bits say so, or if it is heavier than that many of the heaviest rows. A leaf thus never has
// too few rows. Rarely, a valid child of many light rows is passed over.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { robustRowsPerLeaf, type Options, type TreeOptions } from './options.ts';
import { resolveLossName } from './loss.ts';

export type LeafRows = { readonly min: number; readonly bits: number };

/** The cell of a partition's sums that has its largest quantized Hessian. */
export const maxHessianCell = 6;

/** The rows that the default minimum weight of a leaf stands for. */
export const countDefaultLeafRows = ({ loss, delta, minSamplesLeaf }: Options): number =>
  loss === 'huber' && (delta ?? minSamplesLeaf) === undefined ? robustRowsPerLeaf : 1;

/** True if --min-samples-leaf is a limit on a sum of Hessians, because every row has the Hessian 1. */
export function limitsHessians({ weights }: Samples, options: Options): boolean {
  const { task, minSamplesLeaf = 1 } = options;
  const isUnit =
    task === 'regression' && ['squared_error', 'quantile'].includes(resolveLossName(options));
  return minSamplesLeaf > 1 && isUnit && weights === undefined;
}

/** The minimum weight of a leaf, and its minimum rows if they need counting. */
export function planLeafLimits(data: Samples, options: TreeOptions) {
  const [{ rows, weights }, { minSamplesLeaf: min = 1, minChildWeight }] = [data, options];
  if (limitsHessians(data, options)) return { minHessian: Math.max(minChildWeight, min) };
  const minHessian = minChildWeight / (weights?.unit ?? 1);
  if (min === 1) return { minHessian };
  const rowBits = Math.ceil(Math.log2(rows + 1));
  // Each spare bit halves the children that are passed over, and the resolution of the Hessians.
  const spareBits = Math.min(5, Math.max(1, 22 - rowBits));
  const bits = Math.min(rowBits, Math.ceil(Math.log2(min)) + spareBits);
  return { minHessian, leafRows: { min, bits } };
}
