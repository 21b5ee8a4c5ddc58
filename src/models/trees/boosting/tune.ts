// Runs the trials that trials.ts has planned, and picks the number and shape of trees with the lowest validation loss.
import {
  findBestStep,
  readLoss,
  trialShare,
  type ValidationCurve,
} from '../../core/holdout/trial-folds.ts';
import type { Session } from '../../core/model.ts';
import { runCheckpointedTrial } from '../../core/train/checkpoint-hooks.ts';
import type { Validation } from '../../core/warm-start/evidence.ts';
import { interpolate } from './shape.ts';
import type { createTrainer } from './trainer.ts';
import type { TrialPlan } from './trials.ts';
import type { BoostOptions } from './worker-group.ts';

type TrainerFor = (session: Session) => ReturnType<typeof createTrainer>;

/** The best number of rounds, and their validation loss. */
type Outcome = {
  readonly passes: number;
  readonly objective: number;
  readonly folds: readonly Validation[];
};

/** Validates options on `folds` folds. `index`: of the trial. */
async function validate(
  session: Session,
  trainerFor: TrainerFor,
  {
    options,
    folds,
    index,
  }: Readonly<Record<'folds' | 'index', number>> & { readonly options: BoostOptions },
): Promise<Outcome> {
  const { arena } = session.host;
  const train = (fold: number | undefined) => {
    const name = fold === undefined ? `shape ${index}` : `shape ${index} fold ${fold}`;
    return runCheckpointedTrial(
      session,
      { name, isInSeries: index === 0 && !fold },
      async (own) => {
        const mark = arena.mark();
        const grow = trainerFor(own);
        const { passes, objective, validation, curve } = await grow(
          { ...options, fold },
          'heldOutLoss',
        );
        arena.release(mark);
        return { passes, objective, folds: [validation], curve };
      },
    );
  };
  if (folds === 1) return train(undefined);
  const curves: ValidationCurve[] = [];
  for (let fold = 0; fold < folds; fold++) curves.push((await train(fold)).curve);
  const { steps, loss } = findBestStep(curves);
  const validations = curves.map((curve) => {
    return { before: readLoss(curve, 0), after: readLoss(curve, steps), rows: curve.rows };
  });
  return { passes: steps, objective: loss, folds: validations };
}

/** A trial overfits if its best round is within this share of the maximum. */
const overfitShare = 0.95;
/** Coarse trees win a near tie: they hold up better on later rows and new groups, which a random holdout lacks. */
const coarseTolerance = 0.005;

export async function tuneTrees(
  session: Session,
  trainerFor: TrainerFor,
  plan: TrialPlan & { readonly usual: BoostOptions },
): Promise<Outcome & { readonly options: BoostOptions }> {
  const { usual, alternatives, coarse, speedup, fade, folds } = plan;
  const { turns, patience, rate } = usual;
  let index = 0;
  const runTrial = async (candidate: BoostOptions) => {
    const options = {
      ...candidate,
      turns: Math.ceil(turns / speedup),
      patience: Math.ceil(patience / Math.sqrt(speedup)),
      rate: rate * speedup,
      held: trialShare,
    };
    const outcome = await validate(session, trainerFor, { options, folds, index: index++ });
    const chosen = interpolate(Math.min(turns, outcome.passes * speedup), turns, fade);
    return { ...outcome, options: { ...candidate, turns: Math.round(chosen) } };
  };
  const first = await runTrial(usual);
  let best = first;
  const triesCoarse =
    coarse !== undefined && (alternatives.length > 0 || first.options.turns < overfitShare * turns);
  for (const change of triesCoarse ? [...alternatives, coarse] : alternatives) {
    const trial = await runTrial({ ...best.options, ...change });
    const tolerance = change === coarse ? coarseTolerance : 0;
    if (trial.objective < (1 + tolerance) * best.objective) best = trial;
  }
  // Checkpoints are looked up by run number. Skip one number, so that a checkpoint with trees of the usual shape is
  // never resumed with a different shape.
  if (best !== first) session.checkpointer?.begin('');
  return best;
}
