// Weights in the form that products read: rows of a table, and packed copies of the weights and their transpose.
import type { Kernels } from '../../engine/memory/signatures.ts';
import { panelBytes } from '../core/work-sizes.ts';
import type { Layer } from './network.ts';

/** Addresses of the weights by layer: rows of the tables, and packed copies for products. */
export type Weights = {
  readonly at: readonly number[];
  readonly panels: readonly number[];
  /** Packed transposed weights, for the backward pass. */
  readonly back: readonly number[];
};

/** Bytes of a layer's packed weights, and of its packed transposed weights. */
export const panelSizes = ({ inputs, units }: Layer) =>
  [panelBytes(inputs, units), inputs > 0 ? panelBytes(units, inputs) : 0] as const;

/** Rows of the weights that are packed together. */
export const packedRows = 8;

/** Packs the rows [first, last) of a layer's weights, `first` a multiple of `packedRows`. */
export function packRows(
  { gemm_pack }: Kernels,
  { inputs, units, rowBytes }: Layer,
  to: { readonly at: number; readonly panels: number; readonly transposedPanels: number },
  { first, last }: { readonly first: number; readonly last: number },
): void {
  const from = to.at + first * rowBytes;
  for (let j = 0; j < units && last > first; j += 8) {
    const panel = to.panels + 4 * j * inputs + 32 * first;
    gemm_pack(0, last - first, Math.min(8, units - j), rowBytes, from + 4 * j, panel);
  }
  if (to.transposedPanels !== 0)
    gemm_pack(1, units, last - first, rowBytes, from, to.transposedPanels + 4 * first * units);
}
