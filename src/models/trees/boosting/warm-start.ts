// Cuts the rounds that a trial has chosen for a warm start, unless validation rows support them.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { runMutedTrial } from '../../core/holdout/fold-model.ts';
import type { Session, TrainRequest } from '../../core/model.ts';
import { chooseUpdateShare } from '../../core/warm-start/evidence.ts';
import type { createTrainer } from './trainer.ts';
import type { BoostOptions } from './worker-group.ts';

/** Fewer rounds that fit `share` of what all would. t rounds at the rate η fit about 1 − (1 − η)^t of the residuals. */
function scaleUpdate(options: BoostOptions, share: number): BoostOptions {
  const left = 1 - share * (1 - (1 - options.rate) ** options.turns);
  if (left === 1) return { ...options, turns: 0 };
  const turns = Math.max(1, Math.ceil(Math.log(left) / Math.log(1 - options.rate)));
  return { ...options, turns, rate: 1 - left ** (1 / turns) };
}

export async function limitAddedRounds(
  session: Session,
  trainerFor: (session: Session) => ReturnType<typeof createTrainer>,
  {
    request,
    options,
  }: { readonly request: TrainRequest<Samples, unknown>; readonly options: BoostOptions },
): Promise<BoostOptions> {
  if (request.from === undefined || options.turns === 0) return options;
  const { arena } = session.host;
  // The trial's own rows flatter its choice, so half of the batch judges it.
  const validation = await runMutedTrial(session, 'update', async (own) => {
    const mark = arena.mark();
    const result = await trainerFor(own)({ ...options, held: 0.5, patience: 0 });
    arena.release(mark);
    return result.validation;
  });
  const share = chooseUpdateShare(session, request, { ...validation, option: 'n-estimators' });
  return share < 1 ? scaleUpdate(options, share) : options;
}
