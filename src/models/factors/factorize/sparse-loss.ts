// The squared loss of sparse rows, whose residuals are too many to compute:
//
//   ½ ‖X − W H‖² = ½ ‖X‖² − ⟨H, Σ x wᵀ⟩ + ½ ⟨H Hᵀ, Σ w wᵀ⟩
//
// The terms nearly cancel if the fit is good or one column is large, so all of them are float64.
import type { Context } from '../../../engine/program/program.ts';
import type { RowBlock } from '../products.ts';
import { locateSums, type FactorizeShape } from './layout.ts';

type LossContext = Pick<Context<unknown>, 'arena' | 'kernels' | 'buffer'>;

/** Adds a block to Σ x wᵀ and Σ w wᵀ. Its `z` must hold the codes `w` times their row weights. */
export function addSparseLossSums(
  {
    arena: { f32, f64 },
    kernels,
    shape: { k, width },
  }: LossContext & { readonly shape: FactorizeShape },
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

/** `sums`: address of the sums of all rows. `squares`: ‖X‖². */
export function computeSparseLoss(
  ctx: LossContext,
  { d, k, width }: FactorizeShape,
  { sums, squares }: Readonly<Record<'sums' | 'squares', number>>,
): number {
  const { f32, f64 } = ctx.arena;
  const { moments, products } = locateSums(sums, width);
  const [H, gram] = [ctx.buffer('V'), ctx.buffer('own')];
  f64.fill(0, gram / 8, gram / 8 + width * width);
  ctx.kernels.codes_gram(d, k, width, 0, H, gram);
  let loss = (squares + ctx.kernels.f64_dot(width * width, gram, moments)) / 2;
  for (let i = 0; i < d * width; i++) loss -= f32[H / 4 + i]! * f64[products / 8 + i]!;
  return Math.max(0, loss);
}
