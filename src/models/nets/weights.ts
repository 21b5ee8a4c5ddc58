// Weights in the form that products read: rows of a table, and packed copies of the weights and their transpose.
import { panelBytes } from '../../engine/memory/bindings/linalg/gemm.ts';
import type { Kernels } from '../../engine/memory/signatures.ts';
import type { Layer } from './network.ts';

/** Addresses of the weights by layer: rows of the tables, and packed copies for products. */
export type Weights = {
  readonly at: readonly number[];
  readonly panels: readonly number[];
  /** Packed transposed weights, for the backward pass. */
  readonly back: readonly number[];
};

const hasPanels = ({ kind }: Layer): boolean => kind === 'dense' || kind === 'conv';

/** Bytes of a layer's packed weights, and of its packed transposed weights. */
export function panelSizes(layer: Layer): readonly [number, number] {
  const { inputs, units } = layer;
  return hasPanels(layer) ? [panelBytes(inputs, units), panelBytes(units, inputs)] : [0, 0];
}

/** Rows of the weights that are packed together. */
export const packedRows = 8;

/** Packs the rows [first, last) of a layer's weights, `first` a multiple of `packedRows`. */
export function packRows(
  { gemm_pack, gemm_pack_rows }: Kernels,
  layer: Layer,
  to: { readonly at: number; readonly panels: number; readonly transposedPanels: number },
  { first, last }: { readonly first: number; readonly last: number },
): void {
  if (last <= first || !hasPanels(layer)) return;
  const { inputs, units, rowBytes } = layer;
  const from = to.at + first * rowBytes;
  gemm_pack_rows(last - first, inputs, units, rowBytes, from, to.panels + 32 * first);
  if (to.transposedPanels !== 0)
    gemm_pack(1, units, last - first, rowBytes, from, to.transposedPanels + 4 * first * units);
}
