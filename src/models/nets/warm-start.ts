// Moves the weights of a warm start back toward the saved ones, unless its validation rows support the update.
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { RunResult } from '../../engine/supervisor/host.ts';
import { runMutedTrial } from '../core/holdout/fold-model.ts';
import type { Session, TrainedModel, TrainRequest } from '../core/model.ts';
import { hasEndedEarly } from '../core/train/run.ts';
import { chooseUpdateShare, type Validation } from '../core/warm-start/evidence.ts';
import { averageWithSaved } from '../core/warm-start/shared-layers.ts';
import { readValidationLoss } from './best-pass.ts';
import type { NetOptionValues } from './options.ts';
import type { NetOptions } from './state.ts';

/** A run that has chosen the number of passes: its options, and the loss and number of its validation rows. */
export type Validated = { readonly options: NetOptions } & ReturnType<typeof readValidationLoss>;

type Update = {
  /** Is changed in place. */
  readonly trained: TrainedModel;
  readonly validated: readonly Validated[];
  /** Trains from the saved weights. */
  readonly start: (options: NetOptions, session: Session) => Promise<RunResult>;
};

/** Does nothing if the user has said how long to train or when to stop, or if the saved model lacks a class. */
export async function limitUpdate(
  session: Session,
  request: TrainRequest<Samples, NetOptionValues>,
  { trained, validated, start }: Update,
): Promise<void> {
  const { from, passes, hasNewClasses } = request;
  const { nIterNoChange, evalMetric, task } = request.options;
  const isOpen = passes === undefined && nIterNoChange > 0 && evalMetric === 'loss';
  if (from === undefined || !isOpen || hasNewClasses || task === 'autoencoder') return;
  if (await hasEndedEarly(session)) return;
  const { arena } = session.host;
  const folds: Validation[] = [];
  for (const [fold, { options, loss: after, rows }] of validated.entries()) {
    // Passes without steps score the saved weights on the same rows. A single pass would not be evaluated.
    const frozen = { ...options, learningRate: 0, passes: 2 };
    const before = await runMutedTrial(session, `saved model ${fold}`, async (own) => {
      if (rows === 0) return NaN;
      const mark = arena.mark();
      const { loss } = readValidationLoss(own, await start(frozen, own), frozen);
      arena.release(mark);
      return loss;
    });
    folds.push({ before, after, rows });
  }
  const share = chooseUpdateShare(session, request, { folds, option: 'max-iter' });
  if (share < 1) averageWithSaved(arena, { from, trained }, 1 - share);
}
