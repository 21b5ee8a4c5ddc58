// What to tell the user about a training that has not converged.
import { msg, type Message } from '../../../base/message.ts';
import type { StallReason } from './options.ts';

/** Messages for a solver that stalled or diverged, so that more passes would not help. */
const stalls: Readonly<Record<StallReason, Message>> = {
  rounding: msg`the objective no longer decreases; increase --tol`,
  divergence: msg`the solver diverged, so more --max-iter will not help`,
};

export type Unconverged = {
  readonly gap: number | null;
  readonly stalled?: StallReason | undefined;
};

/** Rounding weights to float32 costs less than this share of the objective, even if a fit is nearly exact. */
const maxRoundingGap = 0.01;

/** A default tolerance asks for no more than float32 weights can give. */
export function acceptRounding<Outcome extends Unconverged>(outcome: Outcome) {
  const { stalled, ...others } = outcome;
  if (stalled !== 'rounding' || !(outcome.gap! <= maxRoundingGap)) return outcome;
  return { ...others, converged: true, tol: maxRoundingGap };
}

export function formatConvergenceRemedy({ gap, stalled }: Unconverged): Message {
  if (stalled !== undefined) return stalls[stalled];
  return gap === null ? msg`increase --max-iter` : msg`increase --max-iter or --tol`;
}
