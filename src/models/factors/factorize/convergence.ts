// Rounding in a factorization whose columns differ in scale. A pass computes the objective as a difference of f32 sums,
// which is off by a share of the largest column. If that hides the smaller columns, a pass seems to gain nothing long
// before they are fitted. With the squared loss, training then goes on with precise passes, which compute the loss from
// the residuals. Only the rounding of the factors themselves is left then, which is the square of that share.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { FitResult } from '../../core/train/fit-result.ts';
import type { Session } from '../../core/model.ts';
import { computeMoments } from '../../core/parallel/moments.ts';
import type { FactorizeOptions } from './layout.ts';

/** Rounding error of the objective, as a share of the sums that it is computed from. */
const roundingError = 1e-7;
/** The same for precise passes. */
const preciseRoundingError = 1e-15;
/** Errors below this share of the objective, or of a column, do not matter. */
const negligible = 1e-3;

/** Σ x² of the smallest column that has any value, and of the largest. All hosts must call this. */
async function measureColumns(session: Session, data: Samples) {
  const mark = session.host.arena.mark();
  const moments = await computeMoments(session, data);
  let [min, max] = [Infinity, 0];
  for (let j = 0; j < data.columns; j++) {
    const column = moments.squares(j);
    if (column > 0) [min, max] = [Math.min(min, column), Math.max(max, column)];
  }
  session.host.arena.release(mark);
  return { min, max };
}

/** Only for a training with the squared loss. One that an earlier release began with a `leastGain` ends as it did there. */
export async function measureFittedLoss(
  session: Session,
  data: Samples,
  { loss, maxIter, leastGain }: FactorizeOptions,
): Promise<Pick<FactorizeOptions, 'fittedLoss'>> {
  if (loss !== 'frobenius' || maxIter === 0 || leastGain > 0) return {};
  const { min, max } = await measureColumns(session, data);
  if (min > negligible * max) return {};
  // The last digits depend on the number of hosts.
  return { fittedLoss: Number(((negligible * min) / 2).toPrecision(3)) };
}

/** True if the rounding error of a pass's objective matters, both to that objective and to the smallest column. */
export const isHiddenByRounding = (
  objective: number,
  squares: number,
  { fittedLoss = Infinity, tol }: FactorizeOptions,
): boolean =>
  (roundingError * squares) / 2 > Math.max(fittedLoss, Math.max(negligible, tol) * objective);

type Result = Readonly<Record<'objective' | 'left' | 'squares' | 'fall', number>> & {
  readonly converged: boolean;
};

export async function checkConvergence(
  session: Session,
  data: Samples,
  result: Result & { readonly tol: number; readonly isDivergence: boolean },
): Promise<Pick<FitResult, 'converged' | 'gap' | 'tol' | 'stalled'>> {
  const { objective, left, squares, fall, converged, tol, isDivergence } = result;
  const reported = { converged, gap: fall, tol };
  // The divergence grows with Σ x, the squared loss with Σ x².
  const lossScale = (sum: number) => (isDivergence ? Math.sqrt(sum * data.rows) : sum / 2);
  const noise = (isDivergence ? roundingError : preciseRoundingError) * lossScale(squares);
  if (!converged || !(Math.min(noise, left) > Math.max(negligible, tol) * objective))
    return reported;
  const { min, max } = await measureColumns(session, data);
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
