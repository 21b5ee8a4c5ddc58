// The one way in which a model is trained for a user, after reading and ../resolve. The command line and
// `train` come here from train.ts, and the estimator classes and `run` from src/apps/api/estimators/fit-in-memory.ts.
//
//     open the checkpoint ──▶ train ──▶ evaluate ──▶ save ──▶ remove the checkpoint
import type { Dataset } from '../../engine/dataset/dataset.ts';
import type { Session, TrainOutcome, TrainRequest, TrialReport } from '../../models/core/model.ts';
import { warnIfWorseThanConstant } from '../../models/core/evaluate/constant-check.ts';
import { acceptRounding } from '../../models/core/options/convergence.ts';
import { attachSchema } from '../../models/core/save/attach-schema.ts';
import { trainFinite } from '../../models/core/train/finite.ts';
import type { Checkpoint } from '../checkpoint/checkpoint.ts';
import type { PlannedTraining } from '../memory/estimate.ts';
import { explainMemoryFailure } from '../memory/shortfall.ts';
import type { Trainable } from '../read/training-data.ts';
import { collectSettings, type SettingSources } from '../resolve/collect-settings.ts';
import { explainReplayFailure } from '../resolve/replay.ts';

/** A training, and what its source does at each stage. */
export type Fit<Evaluated, Result> = Pick<PlannedTraining, 'job' | 'world'> & {
  readonly session: Session;
  readonly model: Trainable;
  readonly request: TrainRequest<Dataset>;
  readonly sources: SettingSources;
  /** The trials that have run before the training. */
  readonly trials: readonly TrialReport[];
  /** Undefined for a training without checkpoints. */
  openCheckpoint(): Promise<Checkpoint | undefined>;
  /** Runs the training, to report on it meanwhile. */
  watch?(train: () => Promise<TrainOutcome>): Promise<TrainOutcome>;
  /** `checkpointer` is for the trainings of a held-out evaluation. */
  evaluate(outcome: TrainOutcome, checkpointer: Session['checkpointer']): Promise<Evaluated>;
  save(evaluated: Evaluated): Promise<Result>;
};

/** @throws ERR_NOT_FINITE if the training diverges */
async function train(
  { session, model, request, sources, trials: earlier }: Fit<unknown, unknown>,
  checkpoint: Checkpoint | undefined,
): Promise<TrainOutcome> {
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
  const solved = await trainFinite(model.options, request.options, () =>
    // TypeScript cannot know that the data has the kind that the model reads.
    model.train({ ...session, checkpointer, onTrial }, upgraded as TrainRequest<never>),
  );
  const outcome = sources.userNames.includes('tol') ? solved : acceptRounding(solved);
  const { data } = request;
  if (data.kind === 'samples') {
    const samples = { ...request, data, test: undefined, validation: undefined };
    await warnIfWorseThanConstant(session, { model, request: samples }, outcome);
  }
  const settings = collectSettings(upgraded, outcome, { ...sources, resolved });
  const { beatsConstant: _, ...results } = outcome;
  return { ...results, settings, trials, trained: attachSchema(outcome.trained, request.data) };
}

export async function fit<Evaluated, Result>(source: Fit<Evaluated, Result>): Promise<Result> {
  const { session, request, watch = (body) => body() } = source;
  const { host } = session;
  const checkpoint = await source.openCheckpoint();
  try {
    const outcome = await watch(() => train(source, checkpoint));
    const isComplete = host.endedBy === undefined;
    const evaluated = await source.evaluate(outcome, checkpoint?.checkpointer);
    const result = await source.save(evaluated);
    // Only now does every reachable host know that the model is finished. A run that loses a host earlier restarts from
    // the checkpoint.
    await checkpoint?.end(isComplete);
    return result;
  } catch (thrown) {
    await checkpoint?.suspend();
    const explained = request.replayed ? explainReplayFailure(thrown) : thrown;
    throw explainMemoryFailure(explained, { ...source, host }, request.data);
  }
}
