// Updates the parameters of batch normalization: shifts, gains and running moments. They are computed from the moments
// of each group of the batch (activations.ts).
import type { Kernels } from '../../engine/memory/signatures.ts';

/** Moments and gradients of the groups: 4 rows for each group. */
export type GroupMoments = {
  readonly moments: number;
  readonly groups: number;
  /** Number of values per unit, over all groups. */
  readonly values: number;
  readonly rowBytes: number;
};

/** Momentum of the running mean and variance: the weight of the current step. */
const runningMomentum = 0.1;
/** Below this learning rate the momentum falls with it, so that a step of size zero changes no prediction. */
const learningRateMin = 1e-5;

/** to ← the gradients of the shifts β and gains γ, summed over the groups. */
export function sumNormGradients(
  kernels: Kernels,
  { moments, groups, rowBytes }: GroupMoments,
  to: number,
): void {
  kernels.bytes_zero(2 * rowBytes, to);
  for (let group = 0; group < groups; group++) {
    kernels.f32_add(rowBytes / 2, moments + (4 * group + 2) * rowBytes, to);
  }
}

/**
 * Adds the change of the running moments to `to`; each of `gradientCount` gradients contributes its share. Applies Bessel's
 * correction: the variance within a group of n values is on average (n − 1) / n of the variance of all rows.
 */
export function addRunningMoments(
  kernels: Kernels,
  { moments, groups, values, rowBytes }: GroupMoments,
  { running, crews, to, learningRate }: Record<'running' | 'crews' | 'to' | 'learningRate', number>,
): void {
  const share = (runningMomentum * Math.min(1, learningRate / learningRateMin)) / crews;
  const correction = values > groups ? values / (values - groups) : 1;
  kernels.f32_axpy(rowBytes / 2, -share, running, to);
  for (let group = 0; group < groups; group++) {
    const from = moments + 4 * group * rowBytes;
    kernels.f32_axpy(rowBytes / 4, share / groups, from, to);
    kernels.f32_axpy(rowBytes / 4, (share / groups) * correction, from + rowBytes, to + rowBytes);
  }
}
