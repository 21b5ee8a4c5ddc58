// --min-samples-leaf. Histograms have sums of gradients and Hessians, but no row counts. So the lowest bits of each row's
// quantized Hessian are set to 1, and those of a sum are then its rows, modulo a power of two:
//
//     Hessian of a row = h · 2^bits + 1
//
// A child is accepted if these bits say so, or if it is heavier than that many of the heaviest rows. A leaf thus never has
// too few rows. Rarely, a valid child of many light rows is passed over.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Options } from './options.ts';

export type LeafRows = { readonly min: number; readonly bits: number };

/** The cell of a partition's sums that has its largest quantized Hessian. */
export const maxHessianCell = 6;

/** True if every row has the Hessian 1, so that a sum of Hessians is a row count already. */
const hasUnitHessians = ({ weights }: Samples, { task, loss = 'squared_error' }: Options) =>
  task === 'regression' && weights === undefined && ['squared_error', 'quantile'].includes(loss);

/** Expresses --min-samples-leaf as --min-child-weight where that is the same. It then fixes the default loss. */
export function convertLeafRows<O extends Options>(data: Samples, options: O): O {
  const { minSamplesLeaf = 1, minChildWeight = 0, loss = 'squared_error' } = options;
  if (minSamplesLeaf === 1 || !hasUnitHessians(data, options)) return options;
  return {
    ...options,
    loss,
    minSamplesLeaf: 1,
    minChildWeight: Math.max(minChildWeight, minSamplesLeaf),
  };
}

/** Undefined if rows need no counting. */
export function planLeafRows(
  { rows }: Samples,
  { minSamplesLeaf: min = 1 }: Options,
): LeafRows | undefined {
  if (min === 1) return undefined;
  const rowBits = Math.ceil(Math.log2(rows + 1));
  // Each spare bit halves the children that are passed over, and the resolution of the Hessians.
  const spareBits = Math.min(5, Math.max(1, 22 - rowBits));
  return { min, bits: Math.min(rowBits, Math.ceil(Math.log2(min)) + spareBits) };
}
