// Collects the loss curves of a fit from its progress reports.
import type { Session } from '../../../models/core/model.ts';
import type { Metrics } from '../../../models/core/options/options.ts';
import { readIteration } from '../../../engine/program/progress.ts';

/** Learning curves of a training run. The lists have one entry per reported boosting round, epoch or iteration. */
export type TrainingHistory = {
  /** The round, epoch or iteration of each entry. Boosting begins at 0, before its first tree. */
  readonly rounds: readonly number[];
  /** The training loss. For linear models it includes the penalty. */
  readonly training: readonly number[];
  /** The loss on the validation set or the held-out rows. Empty without them. */
  readonly validation: readonly number[];
  /** For boosting with `evalMetric`: that metric on the validation set, from round 1. */
  readonly validationScores?: readonly number[];
};

export const emptyHistory: TrainingHistory = { rounds: [], training: [], validation: [] };

/** Returns a session whose progress is recorded in `history`. If a fit has several runs, the last one counts. */
export function recordHistory(session: Session) {
  const history: { -readonly [Name in keyof TrainingHistory]: number[] } = {
    rounds: [],
    training: [],
    validation: [],
  };
  const record = (values: Metrics) => {
    const { trainLoss, validationLoss, validationScore, objective, loss } = values;
    const pass = readIteration(values);
    const training = trainLoss ?? objective ?? loss;
    if (pass === undefined || training === undefined) return;
    const last = history.rounds.at(-1) ?? -1;
    // A lower number begins another run. The same number again replaces its entry.
    const kept = pass < last ? 0 : history.rounds.length - Number(pass === last);
    for (const list of Object.values(history)) list.splice(kept);
    history.rounds.push(pass);
    history.training.push(training);
    if (validationLoss !== undefined) history.validation.push(validationLoss);
    if (validationScore !== undefined)
      (history.validationScores ??= [])[pass - 1] = validationScore;
  };
  const recording: Session = {
    ...session,
    onProgress(clock, values) {
      record(values);
      session.onProgress(clock, values);
    },
    onEvent(event, thread) {
      if (event.kind === 'progress') record(event.values);
      session.onEvent(event, thread);
    },
  };
  return { session: recording, history };
}
