// Finds the number of passes for data with too few rows to hold some out. Trainings without a fifth of the rows show after
// how many passes the network overfits; the final training then uses all rows.
import { sumBy, upTo } from '../../base/lists.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import {
  countTrialFolds,
  findBestStep,
  readLoss,
  trialShare,
  type ValidationCurve,
} from '../core/holdout/trial-folds.ts';
import type { Session, TrainRequest } from '../core/model.ts';
import { runTrial } from '../core/settings/trial.ts';
import { countPasses, createLossReader } from './best-pass.ts';
import { learningRateAt } from './optimizer.ts';
import { findBestPass, findPlateauPass, meanLoss } from './pass-loss.ts';
import { countSteps, type NetOptions } from './state.ts';
import type { Trainer } from './train.ts';

/** The best number of passes, and its loss. */
type PassScore = {
  readonly steps: number;
  readonly loss: number;
  readonly curves: readonly ValidationCurve[];
};

async function validate(session: Session, { start }: Trainer, options: NetOptions) {
  const runResult = await start(session, options);
  const read = createLossReader(session, runResult)!;
  const all = countPasses(runResult, options);
  // Checkpoints of earlier releases may have more passes, whose learning rate was falling to 0.
  const nIter = findPlateauPass(read, all, options.nIterNoChange, options.constant) ?? all;
  const losses = [NaN, ...upTo(nIter).map((pass) => meanLoss(read, pass))];
  const steps = findBestPass(read, nIter, options) + 1;
  return { steps, loss: losses[steps]!, curves: [{ losses, rows: read(0)[2]! }] };
}

/** The mean learning rate in the first `passes` passes of a run. */
function averageRate(options: NetOptions, { rows }: Samples, nIter: number): number {
  const steps = countSteps(rows, options);
  const schedule = { steps: options.maxIter * steps };
  const rates = upTo(nIter * steps).map((step) => learningRateAt(options, step, schedule));
  return sumBy(rates) / rates.length;
}

/**
 * A trial stops early in a long schedule, often during its warm-up, and the final training has a whole short one. It gets a
 * lower rate or more passes, so that each row moves the weights as far as in the trial.
 */
export function matchSchedule(options: NetOptions, data: Samples, maxIter: number) {
  const trial = { ...options, held: trialShare };
  const ratio =
    averageRate(trial, data, maxIter) / averageRate({ ...options, maxIter }, data, maxIter);
  return ratio < 1
    ? { epochs: maxIter, rateFactor: ratio }
    : { epochs: Math.min(options.maxIter, Math.round(ratio * maxIter)), rateFactor: 1 };
}

/** The best number of passes, and each fold's options, loss and number of validation rows. */
export async function findBestPassCount(
  session: Session,
  trainer: Trainer,
  { options, replayed }: Pick<TrainRequest<Samples, NetOptions>, 'options' | 'replayed'>,
) {
  const isCostly = trainer.shape.image !== undefined || options.evalMetric !== undefined;
  const folds = isCostly
    ? 1
    : await countTrialFolds(session, { data: trainer.split.data, replayed });
  const foldOptions = upTo(folds).map((fold): NetOptions => {
    return { ...options, held: trialShare, isRehearsal: true, ...(folds > 1 && { fold }) };
  });
  const { best } = await runTrial<undefined, PassScore>(session, {
    name: 'network-epochs',
    // One training scores every number of passes.
    candidates: () => [undefined],
    forkedData: trainer.split.data,
    folds,
    score: (own, _, fold) => validate(own, trainer, foldOptions[fold]!),
    combine(scores) {
      const curves = scores.flatMap((score) => score.curves);
      return { ...findBestStep(curves), curves };
    },
    checkpointKey: (_, fold) => ({ name: `epochs ${fold}`, isInSeries: true }),
  });
  const { steps: nIter, curves } = best!.score;
  const validated = curves.map((curve, fold) => {
    return { options: foldOptions[fold]!, loss: readLoss(curve, nIter), rows: curve.rows };
  });
  return { nIter, validated };
}
