// Finds the number of passes for data with too few rows to hold some out. Trainings without a fifth of the rows show after
// how many passes the network overfits; the final training then uses all rows.
import { sumBy, upTo } from '../../base/lists.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { RunResult } from '../../engine/supervisor/host.ts';
import {
  countTrialFolds,
  findBestStep,
  readLoss,
  trialShare,
  type ValidationCurve,
} from '../core/holdout/trial-folds.ts';
import type { Session } from '../core/model.ts';
import { computeClassLogits } from '../core/prepare/class-logits.ts';
import { hasEndedEarly } from '../core/train/run.ts';
import { countPasses, createLossReader, readValidationLoss } from './best-pass.ts';
import { learningRateAt } from './optimizer.ts';
import { findBestPass, findPlateauPass, meanLoss } from './pass-loss.ts';
import { countSteps, type NetOptions } from './state.ts';
import type { NetFacts } from './stored.ts';
import type { Validated } from './warm-start.ts';

/** The outputs of the best constant. Numbers are standardized. */
export async function computeBaseline(
  session: Session,
  data: Samples,
  { classes, outputs }: NetFacts,
): Promise<readonly number[]> {
  if (classes.length === 0 || data.targets !== undefined) return upTo(outputs).map(() => 0);
  return computeClassLogits(session, data, outputs);
}

/** The losses of a trial's passes. Checkpoints of earlier releases may have more, whose learning rate was falling to 0. */
function readLosses(session: Session, runResult: RunResult, options: NetOptions) {
  const read = createLossReader(session, runResult)!;
  const passes = countPasses(runResult, options);
  return { read, passes: findPlateauPass(read, passes, options.patience) ?? passes };
}

type Trial = {
  readonly data: Samples;
  readonly options: NetOptions;
  readonly start: (options: NetOptions) => Promise<RunResult>;
  /** True if the user has set the learning rate. */
  readonly keepsRate: boolean;
};

type Choice = { readonly passes: number; readonly validated: readonly Validated[] };

async function validateOnce(session: Session, { options, start }: Trial): Promise<Choice> {
  const runResult = await start(options);
  const { read, passes } = readLosses(session, runResult, options);
  return {
    passes: findBestPass(read, passes, options) + 1,
    validated: [{ options, ...readValidationLoss(session, runResult, options) }],
  };
}

async function crossValidate(session: Session, trial: Trial, folds: number): Promise<Choice> {
  const { arena } = session.host;
  const curves: ValidationCurve[] = [];
  for (let fold = 0; fold < folds; fold++) {
    const mark = arena.mark();
    const runResult = await trial.start({ ...trial.options, fold });
    const { read, passes } = readLosses(session, runResult, trial.options);
    const losses = upTo(passes).map((pass) => meanLoss(read, pass));
    curves.push({ losses: [NaN, ...losses], rows: read(0)[2]! });
    arena.release(mark);
    if (await hasEndedEarly(session)) break;
  }
  const { steps: passes } = findBestStep(curves);
  const validated = curves.map((curve, fold) => {
    return { options: { ...trial.options, fold }, loss: readLoss(curve, passes), rows: curve.rows };
  });
  return { passes, validated };
}

/** The mean learning rate in the first `passes` passes of a run. */
function averageRate(options: NetOptions, { rows }: Samples, passes: number): number {
  const steps = countSteps(rows, options);
  const schedule = { steps: options.passes * steps };
  const rates = upTo(passes * steps).map((step) => learningRateAt(options, step, schedule));
  return sumBy(rates) / rates.length;
}

/**
 * A trial stops early in a long schedule, often during its warm-up, and the final training has a whole short one. It gets a
 * lower rate or more passes, so that each row moves the weights as far as in the trial.
 */
function matchSchedule(final: NetOptions, { data, options: trial, keepsRate }: Trial): NetOptions {
  const { passes, learningRate } = final;
  const ratio = averageRate(trial, data, passes) / averageRate(final, data, passes);
  return ratio < 1
    ? { ...final, learningRate: keepsRate ? learningRate : ratio * learningRate }
    : { ...final, passes: Math.min(trial.passes, Math.round(ratio * passes)) };
}

/** The options of the final training, and the validations that chose them. `isCostly`: one validation must do. */
export async function choosePasses(
  session: Session,
  { isCostly, ...given }: Trial & { readonly isCostly: boolean },
): Promise<{ readonly options: NetOptions; readonly validated: readonly Validated[] }> {
  const { data, options } = given;
  const trial = { ...given, options: { ...options, held: trialShare, isRehearsal: true } } as const;
  const folds = isCostly || options.stopBy !== undefined ? 1 : countTrialFolds(session, data);
  const { passes, validated } = await (folds === 1
    ? validateOnce(session, trial)
    : crossValidate(session, trial, folds));
  const final = { ...options, passes, patience: 0, stopBy: undefined };
  const isMatched = options.optimizer !== 'adarevision' && !session.checkpointer?.hasLegacyDefaults;
  return { options: isMatched ? matchSchedule(final, trial) : final, validated };
}
