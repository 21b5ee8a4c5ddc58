// Nesterov momentum for non-negative factors: a pass starts from W and H extrapolated along their last change.
import type { Driver } from './solver.ts';

/** The weight of the last change, or `undo` to return to the factor before the last extrapolation. */
export type Momentum = number | 'undo';

/** `streak`: passes since the last restart. */
export const computeMomentum = (streak: number): number => streak / (streak + 3);

/** Least shares of their row for the elements of a factor with multiplicative steps. */
const minShare = { rising: 1e-3, falling: 1e-10 };

/** Extrapolates `length` f32 at `at`, and saves their values at `previous`. */
export function extrapolate(
  {
    arena,
    kernels,
    options,
    shape: { width, isDivergence },
  }: Pick<Driver, 'shape' | 'arena' | 'kernels' | 'options'>,
  momentum: Momentum | undefined,
  { length, at, previous }: Readonly<Record<'length' | 'at' | 'previous', number>>,
): void {
  if (momentum === undefined) return;
  if (momentum === 'undo') arena.copy(at, previous, length * 4);
  else if (momentum === 0) arena.copy(previous, at, length * 4);
  else if (!isDivergence && options.solver === 'coordinate')
    kernels.codes_extrapolate(length, momentum, at, previous);
  else
    kernels.codes_extrapolate_positive(
      length / width,
      width,
      momentum,
      minShare.rising,
      minShare.falling,
      at,
      previous,
    );
}
