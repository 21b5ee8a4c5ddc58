// Cuts the rounds that a trial has chosen for a warm start, unless validation rows support them.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session, TrainRequest } from '../../core/model.ts';
import { chooseUpdateShare, type Validation } from '../../core/warm-start/evidence.ts';
import type { BoostOptions } from './worker-group.ts';

/** Fewer rounds that fit `share` of what all would. t rounds at the rate η fit about 1 − (1 − η)^t of the residuals. */
function scaleUpdate(options: BoostOptions, share: number): BoostOptions {
  const left = 1 - share * (1 - (1 - options.rate) ** options.turns);
  if (left === 1) return { ...options, turns: 0 };
  const turns = Math.max(1, Math.ceil(Math.log(left) / Math.log(1 - options.rate)));
  return { ...options, turns, rate: 1 - left ** (1 / turns) };
}

export function limitAddedRounds(
  session: Session,
  request: TrainRequest<Samples, unknown>,
  { options, folds }: { readonly options: BoostOptions; readonly folds: readonly Validation[] },
): BoostOptions {
  if (request.from === undefined || options.turns === 0) return options;
  const share = chooseUpdateShare(session, request, { folds, option: 'n-estimators' });
  return share < 1 ? scaleUpdate(options, share) : options;
}
