// State of the scheduler of coordinate descent by phases.
import type { Driver } from './layout.ts';

/** The current model, with the changes of all phases that have ended. Its vectors lie in buffers. */
export type Problem = {
  readonly ctx: Driver;
  readonly shape: Driver['shape'];
  l1: number;
  l2: number;
  /** Mean of the targets for the squared loss with an intercept; else 0. */
  mean: number;
  /** Mean weight of a row. */
  rowWeight: number;
  /** Offset t, added to all scores: the intercept minus the contribution of the column means. */
  offset: number;
  /** Multiplies the curvatures, which shortens the steps. It starts at 1, and grows after overshooting. */
  damping: number;
  /** `ended`: number of finished phases. `delivered`: number of phases whose changes the workers have received. */
  ended: number;
  delivered: number;
  readonly means: Float64Array;
  readonly inverses: Float64Array;
  readonly curvatures: Float64Array;
  readonly weights: Float64Array;
};

export function createProblem(ctx: Driver): Problem {
  const { shape, buffers } = ctx;
  return {
    ctx,
    shape,
    l1: 0,
    l2: 0,
    mean: 0,
    rowWeight: 1,
    offset: 0,
    damping: 1,
    ended: 0,
    delivered: 0,
    means: buffers.means.fill(0),
    inverses: buffers.inverses.fill(1),
    curvatures: buffers.curvatures.fill(0),
    weights: buffers.weights.fill(0),
  };
}
