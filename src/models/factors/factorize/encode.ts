// Codes of some rows for given vectors.
import type { Context } from '../../../engine/program/program.ts';
import type { RowArguments } from '../../core/parallel/map-rows.ts';
import { call } from '../../core/parallel/call.ts';
import { solverLimits, computeFactorizeShape, type FactorizeOptions } from './layout.ts';

/** Weighted Σ ‖x‖² over rows of `length` f32 each. `weights`: address of f64 row weights, or 0 if all are 1. */
export function sumWeightedSquares(
  { kernels, arena }: Pick<Context<unknown>, 'kernels' | 'arena'>,
  { count, length, x, weights }: Readonly<Record<'count' | 'length' | 'x' | 'weights', number>>,
): number {
  if (weights === 0) return kernels.f32_sum_squares(count * length, x);
  let sum = 0;
  for (let i = 0; i < count; i++) {
    const weight = arena.f64[weights / 8 + i]!;
    sum += weight * kernels.f32_sum_squares(length, x + i * length * 4);
  }
  return sum;
}

type EncodeArgs = Readonly<Record<'count' | 'weights' | 'z' | 'w' | 'work', number>>;

type RowsContext = Context<FactorizeOptions> & {
  readonly shape: ReturnType<typeof computeFactorizeShape>;
};

/** Updates the codes w of some rows, given z = H x. Returns these rows' part of the objective. */
export function updateCodes(
  ctx: RowsContext,
  { count, weights, z, w, work }: EncodeArgs,
  isFinal: boolean,
): number {
  const { kernels, options, shape } = ctx;
  const { k, width } = shape;
  const { l1, l2, solver, coder, nonzeros } = options;
  const nonnegative = options.signed ? 0 : 1;
  const args = {
    count,
    k,
    width,
    G: ctx.buffer('gram'),
    nonnegative,
    l1,
    l2,
    weights,
    A: z,
    W: w,
    work: work + width * 8,
  };
  if (coder === 'omp') call(ctx, 'codes_pursue', { ...args, most: nonzeros });
  else if (coder === 'threshold') kernels.codes_threshold(count * width, nonnegative, l1, z, w);
  if (solver !== 'coordinate' && !isFinal) return call(ctx, 'codes_scale', args);
  const { training, final, newton } = solverLimits;
  if (isFinal && coder === 'lasso') {
    return call(ctx, 'codes_settle', { ...args, ...final, most: Math.min(k, newton) });
  }
  // Omp and threshold have computed the codes already: here they are only evaluated.
  const sweeps = coder === 'lasso' ? training.sweeps : 0;
  return call(ctx, 'codes_descend', { ...args, ...training, sweeps });
}

/** Solves for the codes under the KL divergence, and accumulates the sums for updating H. Returns the loss. */
export function solveDivergence(
  ctx: RowsContext,
  [storage, count, directory, , scale]: RowArguments,
  args: Readonly<Record<'W' | 'steps' | 'weights' | 'N' | 'sizes' | 'work', number>>,
): number {
  const { d, width } = ctx.shape;
  const { l1, l2 } = ctx.options;
  const totals = ctx.buffer('totals');
  const rows = { storage, count, directory, d, scale, width };
  return call(ctx, 'divergence_rows', { ...rows, H: ctx.buffer('V'), totals, l1, l2, ...args });
}
