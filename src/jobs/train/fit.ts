// The one way in which a model is trained for a user, after reading and ../resolve. The command line and
// `train` come here from stages.ts, and the estimator classes and `run` from src/apps/api/estimators/fit-in-memory.ts.
import type { Dataset } from '../../engine/dataset/dataset.ts';
import type { Session, TrainOutcome, TrainRequest, TrialReport } from '../../models/core/model.ts';
import { warnIfWorseThanConstant } from '../../models/core/evaluate/constant-check.ts';
import { acceptRounding } from '../../models/core/options/convergence.ts';
import { attachSchema } from '../../models/core/save/attach-schema.ts';
import { requireFinite } from '../../models/core/train/finite.ts';
import type { Checkpoint } from '../checkpoint/checkpoint.ts';
import type { PlannedTraining } from '../memory/estimate.ts';
import { explainMemoryFailure } from '../memory/shortfall.ts';
import type { Trainable } from '../read/training-data.ts';
import { collectSettings, type SettingSources } from '../resolve/collect-settings.ts';
import { explainReplayFailure } from '../resolve/replay.ts';
import { isSetByUser } from '../../models/core/settings/sources.ts';

export type Fit = Pick<PlannedTraining, 'job' | 'world'> & {
  readonly session: Session;
  readonly model: Trainable;
  readonly request: TrainRequest<Dataset>;
  readonly sources: SettingSources;
  /** The trials that have run before the training. */
  readonly trials: readonly TrialReport[];
  /** Undefined for a training without checkpoints. The caller ends it when the model is saved. */
  readonly checkpoint: Checkpoint | undefined;
};

/** @throws ERR_NOT_FINITE if the training diverges */
export async function trainModel(fit: Fit): Promise<TrainOutcome> {
  const { session, model, request, sources, trials: earlier, checkpoint } = fit;
  const { checkpointer } = checkpoint ?? session;
  const upgraded =
    (await checkpoint?.upgrade.upgradeRequest(
      session,
      { model, request },
      checkpoint.checkpointer,
    )) ?? request;
  // A resumed job has what ../resolve chose among its options. Only the checkpoint knows where they came from.
  const stored = checkpointer?.openSettings?.();
  const resolved = stored?.saved?.chosen ?? sources.resolved;
  stored?.keep({ chosen: resolved, isComplete: true });
  const trials = [...earlier];
  const onTrial = (trial: TrialReport) => void trials.push(trial);
  // TypeScript cannot know that the data has the kind that the model reads.
  const training = model.train(
    { ...session, checkpointer, onTrial },
    upgraded as TrainRequest<never>,
  );
  const solved = await requireFinite(model.options, request.options, training);
  const outcome = isSetByUser(sources.options, 'tol') ? solved : acceptRounding(solved);
  const { data } = request;
  if (data.kind === 'samples') {
    const samples = { ...request, data, test: undefined, validation: undefined };
    await warnIfWorseThanConstant(session, { model, request: samples }, outcome);
  }
  const settings = collectSettings(upgraded, outcome, { ...sources, resolved });
  const { beatsConstant: _, ...results } = outcome;
  return { ...results, settings, trials, trained: attachSchema(outcome.trained, request.data) };
}

/** After an error in the training, its evaluation or its saving: keeps the checkpoint, and returns the error with advice. */
export async function abandonFit(fit: Fit, thrown: unknown): Promise<unknown> {
  const { session, request, checkpoint } = fit;
  await checkpoint?.suspend();
  const explained = request.replayed ? explainReplayFailure(thrown) : thrown;
  return explainMemoryFailure(explained, { ...fit, host: session.host }, request.data);
}
