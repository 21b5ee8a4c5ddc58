// The scheduler's work on H: initialises it, computes the arrays that a pass over the rows needs, and updates it.
import type { ScheduleContext } from '../../../engine/program/program.ts';
import { factorBytes, packFactor } from '../products.ts';
import type { Broadcaster } from '../../core/parallel/map-rows.ts';
import { call } from '../../core/parallel/call.ts';
import { solverLimits, locateSums, type FactorizeOptions, type FactorizeShape } from './layout.ts';

type Scheduler = ScheduleContext<FactorizeOptions, unknown>;

/** Converts drawn rows, k × d f32 at `rows`, to atoms. */
export function makeAtoms(
  { arena, kernels, prng }: Scheduler,
  { d, k }: FactorizeShape,
  rows: number,
): void {
  const norm = (at: number) => Math.max(Math.sqrt(kernels.f32_sum_squares(d, at)), 1e-30);
  for (let t = 0, at = rows; t < k; t++, at += d * 4) {
    // Noise makes atoms distinct even if rows are equal.
    const size = norm(at) / Math.sqrt(d);
    for (let j = at / 4; j < at / 4 + d; j++) arena.f32[j]! += 0.1 * size * prng.uniform();
    kernels.f32_scale(d, 1 / norm(at), at);
  }
}

/** Scales the initial H to match the mean of the data, and fills unset entries with random values. */
export function initializeFactors(
  ctx: Scheduler,
  { d, k, width }: FactorizeShape,
  mean: number,
): void {
  const { arena, kernels, options, prng } = ctx;
  const { first, fresh, atoms, loss, solver } = options;
  const H = arena.f32.subarray(ctx.buffer('V') / 4, ctx.buffer('V') / 4 + d * width);
  const isMultiplicative = loss === 'kullback-leibler' || solver === 'multiplicative';
  const size = Math.sqrt(mean / k);
  if (first > 0 && fresh && !atoms) {
    const total = H.reduce((a, b) => a + b, 0);
    kernels.f32_scale(d * width, (size * k * d) / Math.max(total, 1e-30), ctx.buffer('V'));
  }
  for (let i = 0; i < H.length; i++) {
    if (i % width >= k) H[i] = 0;
    else if (!atoms && (first === 0 || !(H[i]! >= 0))) H[i] = size * (0.5 + prng.uniform());
    // Multiplicative steps cannot change a 0, so it becomes a small number.
    else if (isMultiplicative && fresh && H[i]! < size / 100) H[i] = size / 100;
  }
}

const sumRange = (values: Float32Array, first: number, count: number) =>
  values.subarray(first, first + count).reduce((a, b) => a + b, 0);

/**
 * For a warm start under the divergence: returns a function to call after an update of H. It restores the columns that
 * the batch lacks, and their share of each part. The saved model will have them, so the codes must pay for them during
 * training, too. Rescaling the other columns gives the best update among those that keep the part's sum.
 */
function holdAbsentColumns(
  ctx: Scheduler,
  { d, k, width }: FactorizeShape,
  products: number,
): () => void {
  const { f32, f64 } = ctx.arena;
  const H = f32.subarray(ctx.buffer('V') / 4, ctx.buffer('V') / 4 + d * width);
  const before = H.slice();
  const isPresent = new Uint8Array(d);
  for (let j = 0; j < d; j++) {
    for (let t = 0; t < k && !isPresent[j]; t++)
      isPresent[j] = Number(f64[products / 8 + j * width + t] !== 0);
  }
  return () => {
    for (let t = 0; t < k; t++) {
      let [absent, present, updated] = [0, 0, 0];
      for (let j = 0, at = t; j < d; j++, at += width) {
        if (isPresent[j]) present += before[at]!;
        else absent += before[at]!;
        updated += H[at]!;
      }
      for (let j = 0, at = t; j < d && absent > 0; j++, at += width) {
        H[at] = isPresent[j] && updated > 0 ? (H[at]! * present) / updated : before[at]!;
      }
    }
  };
}

/** `hasMissing`: true if the data has missing values. */
type UpdaterInput = Broadcaster & { readonly hasMissing: boolean };

/** Returns the operations on H. */
export function createColumnUpdater(ctx: Scheduler, shape: FactorizeShape, input: UpdaterInput) {
  const { hasMissing, broadcast } = input;
  const { arena, kernels, options } = ctx;
  const { f32, f64 } = arena;
  const { d, k, width, isDivergence, data } = shape;
  const { atoms, signed, solver } = options;
  const [l1, l2] = atoms ? [0, 0] : [options.l1, options.l2];
  const [V, panels, gram] = [ctx.buffer('V'), ctx.buffer('panels'), ctx.buffer('gram')];
  const [ones, scratch, totals] = [ctx.buffer('ones'), ctx.buffer('own'), ctx.buffer('totals')];
  f64.fill(1, ones / 8, ones / 8 + d + width);
  return {
    /** Computes the arrays for the next pass; returns the penalty of H. */
    publish(isFinal: boolean): number {
      let [total, squares] = [0, 0];
      f64.fill(0, scratch / 8, scratch / 8 + width * width);
      kernels.codes_gram(d, k, width, 0, V, scratch);
      for (let t = 0; t < k; t++) squares += f64[scratch / 8 + t * width + t]!;
      kernels.basis_floats(width, width, ones, width * 8, scratch, gram);
      // Computes each vector's sum, Σ_j h_j. `rows_shift` subtracts a shift before it sums, so pass it zeros.
      f32.fill(0, totals / 4, totals / 4 + width);
      f64.fill(0, scratch / 8, scratch / 8 + width);
      kernels.rows_shift(d, width, totals, 0, V, scratch);
      for (let t = 0; t < k; t++) total += f32[totals / 4 + t] = f64[scratch / 8 + t]!;
      const packed = packFactor(ctx, data, { V, panels, width });
      if (packed !== 'V' && (isDivergence || hasMissing)) broadcast('V', d * width * 4);
      broadcast(packed, factorBytes(data, width)[packed]);
      if (isFinal && data.storage !== 'csr') {
        kernels.gemm_pack(1, width, d, width * 4, V, ctx.buffer('across'));
        broadcast('across', factorBytes(data, width).panels + 64 * width);
      }
      broadcast('gram', width * width * 4);
      broadcast('totals', width * 4);
      return (l2 / 2) * squares + l1 * total;
    },
    /** Updates H by the sums of a pass. */
    update(sums: number): void {
      const { sizes, moments, products } = locateSums(sums, width);
      if (isDivergence) {
        const restore = options.fresh ? undefined : holdAbsentColumns(ctx, shape, products);
        kernels.divergence_columns(d, width, l1, l2, products, sizes, V);
        restore?.();
        return;
      }
      const A = ctx.buffer('products');
      kernels.basis_floats(d, width, ones, width * 8, products, A);
      kernels.basis_floats(width, width, ones, width * 8, moments, gram);
      const nonnegative = signed ? 0 : 1;
      if (atoms) {
        call(ctx, 'atoms_descend', { d, k, width, S: gram, nonnegative, sweeps: 3, A, V });
        return;
      }
      call(ctx, solver === 'multiplicative' ? 'codes_scale' : 'codes_descend', {
        count: d,
        k,
        width,
        G: gram,
        nonnegative,
        l1,
        l2,
        ...solverLimits.training,
        weights: 0,
        A,
        W: V,
        work: scratch,
      });
    },
    /** Initial value for all codes w, chosen so that a reconstructed row has the same mean as the data. */
    initialCode: (mean: number) => (mean * d) / Math.max(sumRange(f32, totals / 4, k), 1e-30),
  };
}
