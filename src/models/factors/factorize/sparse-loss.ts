// The squared loss of sparse rows, whose residuals are too many to compute:
//
//   ½ ‖X − W H‖² = ½ ‖X‖² − ⟨H, Σ x wᵀ⟩ + ½ ⟨H Hᵀ, Σ w wᵀ⟩
//
// The terms nearly cancel if the fit is good or one column is large, so all of them are float64.
import type { RowBlock } from '../products.ts';
import { locateSums } from './layout.ts';
import type { Driver, Encoder } from './solver.ts';

/** Adds a block to Σ x wᵀ and Σ w wᵀ. Its `z` must hold the codes `w` times their row weights. */
export function addSparseLossSums(
  { arena: { f32, f64 }, kernels, shape: { k, width } }: Encoder,
  block: RowBlock,
  { w, weights, moments }: Readonly<Record<'w' | 'weights' | 'moments', number>>,
): void {
  const { count, z } = block;
  kernels.codes_gram(count, k, width, weights, w, moments);
  block.addTransposedProduct();
  if (weights === 0) return;
  // A second product adds what `z` has lost to rounding.
  for (let i = 0; i < count * width; i++) {
    f32[z / 4 + i] = f64[weights / 8 + Math.floor(i / width)]! * f32[w / 4 + i]! - f32[z / 4 + i]!;
  }
  block.addTransposedProduct();
}

/** The loss from the sums of the last pass. `squares`: ‖X‖². */
export function computeSparseLoss({ kernels, shape, buffers }: Driver, squares: number): number {
  const { d, k, width } = shape;
  const { V, sums, scratch } = buffers;
  const { moments } = locateSums(sums.byteOffset, width);
  const products = sums.subarray(-V.length);
  const gram = scratch.fill(0, 0, width * width).byteOffset;
  kernels.codes_gram(d, k, width, 0, V.byteOffset, gram);
  let loss = (squares + kernels.f64_dot(width * width, gram, moments)) / 2;
  for (let i = 0; i < V.length; i++) loss -= V[i]! * products[i]!;
  return Math.max(0, loss);
}
