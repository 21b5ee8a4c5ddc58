// Keeps the intercept b unpenalized, although the ascent treats it as the weight of a constant feature of value B.
//
//   in a pass    b moves with the duals: by B² Σ Δβ
//   after it     b ← b + B² Σ β: the centre of b's penalty moves until Σ β = 0 (method of multipliers)
import type { ScheduleContext } from '../../../../engine/program/program.ts';
import { interceptStateBytes, weightsAddress, type Shape } from './layout.ts';

type Buffers = Pick<ScheduleContext<unknown, unknown>, 'arena' | 'buffer' | 'share'>;

/** f64 indices of a problem's intercepts, of their values at the start of the pass, and of their pull B² Σ β. */
function locateIntercepts(ctx: Buffers, shape: Shape, problem: number) {
  const { cells, length } = shape;
  const previous = (ctx.buffer('motion') + problem * interceptStateBytes(cells)) / 8;
  return {
    intercepts: weightsAddress(ctx, shape, problem) / 8 + length - cells,
    begun: previous,
    pulls: previous + cells,
  };
}

export const shareInterceptState = (ctx: Buffers, { cells }: Shape, problem: number) =>
  ctx.share('motion', problem * interceptStateBytes(cells), interceptStateBytes(cells));

/** Resets the intercepts' pull to 0. Called when the duals sum to 0, or at the start. */
export function resetMultipliers(ctx: Buffers, shape: Shape, problem: number): void {
  const { f64 } = ctx.arena;
  const { intercepts, begun, pulls } = locateIntercepts(ctx, shape, problem);
  f64.copyWithin(begun, intercepts, intercepts + shape.cells);
  f64.fill(0, pulls, pulls + shape.cells);
  shareInterceptState(ctx, shape, problem);
}

/** Applies the multiplier update to the intercepts after a pass. */
export function updateMultipliers(ctx: Buffers, shape: Shape, problem: number): void {
  const { f64 } = ctx.arena;
  const { intercepts, begun, pulls } = locateIntercepts(ctx, shape, problem);
  for (let k = 0; k < shape.cells; k++) {
    f64[pulls + k]! += f64[intercepts + k]! - f64[begun + k]!;
    f64[intercepts + k]! += f64[pulls + k]!;
    f64[begun + k] = f64[intercepts + k]!;
  }
}
