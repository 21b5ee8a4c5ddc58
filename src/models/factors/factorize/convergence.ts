// Decides whether a factorization that has stopped has converged. A pass computes the objective as a difference of f32
// sums, which is off by a share of the largest column. If that hides the smaller columns, a pass seems to gain nothing
// long before they are fitted.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { FitResult } from '../../core/train/fit-result.ts';
import type { Session } from '../../core/model.ts';
import { computeMoments } from '../../core/parallel/moments.ts';
import type { factorize } from './codes.ts';

/** Rounding error of the objective, as a share of the sums that it is computed from. */
const roundingError = 1e-7;
/** Errors below this share of the objective, or of a column, do not matter. */
const negligible = 1e-3;

type Result = Pick<
  Awaited<ReturnType<typeof factorize>>,
  'objective' | 'left' | 'squares' | 'fall' | 'converged'
>;

export async function checkConvergence(
  session: Session,
  data: Samples,
  result: Result & { readonly tol: number; readonly isDivergence: boolean },
): Promise<Pick<FitResult, 'converged' | 'gap' | 'tol' | 'stalled'>> {
  const { objective, left, squares, fall, converged, tol, isDivergence } = result;
  const reported = { converged, gap: fall, tol };
  // The divergence grows with Σ x, the squared loss with Σ x².
  const lossScale = (sum: number) => (isDivergence ? Math.sqrt(sum * data.rows) : sum / 2);
  const noise = roundingError * lossScale(squares);
  if (!converged || !(Math.min(noise, left) > Math.max(negligible, tol) * objective))
    return reported;
  const moments = await computeMoments(session, data);
  let [min, max] = [Infinity, 0];
  for (let j = 0; j < data.columns; j++) {
    const column = moments.squares(j);
    if (column > 0) [min, max] = [Math.min(min, column), Math.max(max, column)];
  }
  // With columns of one scale, or a fit of even the smallest, the objective is that small because the fit is exact.
  if (min > negligible * max || left <= negligible * lossScale(min)) return reported;
  const ratio = Number(Math.sqrt(max / min).toPrecision(1));
  if (session.world.rank === 0)
    session.warn(
      `one feature is ${ratio} times as large as another, whose fit is lost to rounding: ` +
        'rescale them in the data',
    );
  return { converged: false, gap: Math.min(1, noise / objective), tol, stalled: 'rounding' };
}
