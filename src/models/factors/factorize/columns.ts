// The scheduler's work on H: initialises it, computes the arrays that a pass over the rows needs, and updates it.
import { align } from '../../../engine/memory/address.ts';
import { viewRecord, callKernel } from '../../core/solver/buffers.ts';
import { packFactor } from '../products.ts';
import { holdAbsentColumns } from './absent-columns.ts';
import { chooseSweeps, locateSums } from './layout.ts';
import type { Driver } from './solver.ts';

/** Converts the drawn rows to atoms. */
export function makeAtoms({ arena, kernels, prng, buffers, shape: { d, k } }: Driver): void {
  const norm = (at: number) => Math.max(Math.sqrt(kernels.f32_sum_squares(d, at)), 1e-30);
  for (let t = 0, at = buffers.drawn.byteOffset; t < k; t++, at += d * 4) {
    // Noise makes atoms distinct even if rows are equal.
    const size = norm(at) / Math.sqrt(d);
    for (let j = at / 4; j < at / 4 + d; j++) arena.f32[j]! += 0.1 * size * prng.uniform();
    kernels.f32_scale(d, 1 / norm(at), at);
  }
}

/** Scales the initial H to match the mean of the data, and fills unset entries with random values. */
export function initializeFactors(ctx: Driver, mean: number): void {
  const { d, k, width } = ctx.shape;
  const { kernels, options, prng } = ctx;
  const { first, fresh, atoms, loss, solver } = options;
  const H = ctx.buffers.V;
  const isMultiplicative = loss === 'kullback-leibler' || solver === 'multiplicative';
  const size = Math.sqrt(mean / k);
  if (first > 0 && fresh && !atoms) {
    const total = H.reduce((a, b) => a + b, 0);
    kernels.f32_scale(d * width, (size * k * d) / Math.max(total, 1e-30), ctx.buffers.V.byteOffset);
  }
  for (let i = 0; i < H.length; i++) {
    if (i % width >= k) H[i] = 0;
    else if (!atoms && (first === 0 || !(H[i]! >= 0))) H[i] = size * (0.5 + prng.uniform());
    else if (options.fillsZeros && H[i] === 0) H[i] = mean;
    // Multiplicative steps cannot change a 0, so it becomes a small number.
    else if (isMultiplicative && fresh && H[i]! < size / 100) H[i] = size / 100;
  }
}

/** Writes H Hᵀ to the start of `scratch`, in f64. Only the final one also takes its products in f64. */
function computeGram(ctx: Driver, isFinal: boolean): void {
  const { d, k, width } = ctx.shape;
  const [V, S] = [ctx.buffers.V.byteOffset, ctx.buffers.scratch.byteOffset];
  if (isFinal) return void ctx.kernels.codes_gram(d, k, width, 0, V, S);
  const work = S + width * width * 8;
  callKernel(ctx, 'codes_moments', { count: d, k, width, weights: null, W: V, Z: V, S, work });
}

/** Returns the operations on H. */
export function createColumnUpdater(ctx: Driver) {
  const { kernels, options, buffers } = ctx;
  const { d, k, width, isDivergence, data } = ctx.shape;
  const { atoms, signed, solver } = options;
  const [l1, l2] = atoms ? [0, 0] : [options.l1, options.l2];
  const { scratch, totals } = buffers;
  const [V, gram, work] = [buffers.V.byteOffset, buffers.gram.byteOffset, scratch.byteOffset];
  const ones = buffers.ones.fill(1).byteOffset;
  const held = options.absent === undefined ? undefined : holdAbsentColumns(ctx, options.absent);
  return {
    /** Computes the arrays for the next pass; returns the penalty of H. */
    prepare(isFinal: boolean): number {
      let [total, squares] = [0, 0];
      scratch.fill(0, 0, width * width);
      computeGram(ctx, isFinal);
      for (let t = 0; t < k; t++) squares += scratch[t * width + t]!;
      kernels.basis_floats(width, width, ones, width * 8, work, gram);
      // Computes each vector's sum, Σ_j h_j. `rows_shift` subtracts a shift before it sums, so pass it zeros.
      scratch.fill(0, 0, width);
      kernels.rows_shift(d, width, totals.fill(0).byteOffset, 0, V, work);
      for (let t = 0; t < k; t++) total += totals[t] = scratch[t]!;
      packFactor(ctx, width);
      for (let t = 0; t < k && (isFinal || isDivergence) && data.storage !== 'csr'; t++) {
        const row = viewRecord(buffers.transposed, t, align(d, 4)).fill(0, d);
        kernels.factor_rows(1, d, width, V + t * 4, row.byteOffset);
      }
      return (l2 / 2) * squares + l1 * total;
    },
    /** Updates H by the sums of a pass. */
    update(sums: Float64Array): void {
      const { sizes, moments, products } = locateSums(sums.byteOffset, width);
      if (isDivergence) {
        kernels.divergence_columns(d, width, l1, l2, products, sizes, V);
        held?.restoreSums();
        return;
      }
      const A = ctx.buffers.products.byteOffset;
      kernels.basis_floats(d, width, ones, width * 8, products, A);
      kernels.basis_floats(width, width, ones, width * 8, moments, gram);
      if (held) return held.descend(l1, l2);
      const nonnegative = signed ? 0 : 1;
      if (atoms) {
        callKernel(ctx, 'atoms_descend', { d, k, width, S: gram, nonnegative, sweeps: 3, A, V });
        return;
      }
      callKernel(ctx, solver === 'multiplicative' ? 'codes_scale' : 'codes_descend', {
        count: d,
        k,
        width,
        G: gram,
        nonnegative,
        l1,
        l2,
        ...chooseSweeps(ctx.shape, 'vectors'),
        weights: 0,
        A,
        W: V,
        work,
      });
    },
    /** Initial value for all codes w, chosen so that a reconstructed row has the same mean as the data. */
    initialCode: (mean: number) =>
      (mean * d) /
      Math.max(
        totals.reduce((a, b) => a + b, 0),
        1e-30,
      ),
  };
}
