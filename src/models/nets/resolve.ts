// The rules and the trial of a network: its held-out share, batch size, learning rate and epochs, and how much of a warm
// start's update it keeps.
import { sumBy } from '../../base/lists.ts';
import { computeClassLogits } from '../core/prepare/class-logits.ts';
import { runMutedTrial } from '../core/holdout/fold-model.ts';
import { trialShare } from '../core/holdout/trial-folds.ts';
import type { Session } from '../core/model.ts';
import type { Resolver } from '../core/settings/resolver.ts';
import { hasEndedEarly } from '../core/train/run.ts';
import {
  computeBatchShare,
  hasOneClass,
  chooseUpdateShare,
  type Validation,
} from '../core/warm-start/evidence.ts';
import { readValidationLoss } from './best-pass.ts';
import { chooseRelativeDelta } from './huber-delta.ts';
import {
  chooseHoldoutShare,
  defaultPatience,
  minHoldoutRows,
  type NetSettings,
} from './options.ts';
import type { NetOptions } from './state.ts';
import {
  chooseRunDefaults,
  createTrainer,
  type NetDesign,
  type NetRequest,
  type Trainer,
} from './train.ts';
import { findBestPassCount, matchSchedule } from './trial.ts';

export const minTrialRows = 50;

/** With few rows, the final training holds none out. A warm start has more to lose, so any batch that can spare a row will do. */
function needsTrial({ data: { rows }, validation, from }: NetRequest, fixed: Partial<NetSettings>) {
  const isSmall = rows >= (from ? 1 / trialShare : minTrialRows) && rows < minHoldoutRows;
  return isSmall && (fixed.validationFraction ?? validation) === undefined;
}

/** A run that has chosen the number of passes: its options, and the loss and number of its validation rows. */
type Validated = { readonly options: NetOptions } & ReturnType<typeof readValidationLoss>;

/** Compares the runs of a warm start with the saved weights, on the same validation rows. */
async function validateUpdate(
  session: Session,
  { start }: Trainer,
  validated: readonly Validated[],
) {
  const { arena } = session.host;
  const folds: Validation[] = [];
  for (const [fold, { options, loss: after, rows }] of validated.entries()) {
    // A single pass would not be evaluated.
    const frozen = { ...options, learningRate: 0, maxIter: 2 };
    const before = await runMutedTrial(session, `saved model ${fold}`, async (own) => {
      if (rows === 0) return NaN;
      const mark = arena.mark();
      const { loss } = readValidationLoss(own, await start(own, frozen), frozen);
      arena.release(mark);
      return loss;
    });
    folds.push({ before, after, rows });
  }
  return folds;
}

async function resolveDelta(
  session: Session,
  request: NetRequest,
  {
    resolver,
    ...run
  }: Parameters<typeof chooseRelativeDelta>[2] & { readonly resolver: Resolver<NetSettings> },
): Promise<NetSettings> {
  const { loss, task } = request.options;
  if (loss !== 'huber' || task === 'autoencoder') return run.settings;
  const { relativeDelta = await chooseRelativeDelta(session, request, run) } = resolver.fixed;
  return { ...run.settings, ...resolver.applyRule('network-delta', { relativeDelta }) };
}

/** Gives the runs the loss of a constant, where it is known: the entropy of the classes, or half the standardized variance. */
async function waitOnPlateau(
  session: Session,
  { data, options, from }: NetRequest,
  trainer: Trainer,
): Promise<Trainer> {
  const classes = data.classes.length;
  const isOther = options.task === 'autoencoder' || options.loss === 'huber' || data.targets;
  if (from || isOther || options.evalMetric !== 'loss') return trainer;
  const logits = classes > 0 ? await computeClassLogits(session, data, classes) : [];
  const entropy = sumBy(
    logits,
    (logit) => (Math.exp(logit) / classes) * (Math.log(classes) - logit),
  );
  const constant = { loss: classes > 0 ? entropy : 0.5, isLogLoss: classes > 0 };
  return {
    ...trainer,
    plan: async (settings) => ({ ...(await trainer.plan(settings)), constant }),
  };
}

/** A single class has no optimum, and no validation loss that could end its training. */
const oneClassEpochs = 10;

export async function resolveNet(
  session: Session,
  request: NetRequest,
  { resolver, design }: { readonly resolver: Resolver<NetSettings>; readonly design: NetDesign },
) {
  const { data, options, maxIter, from } = request;
  const { fixed } = resolver;
  const stopsEarly = options.nIterNoChange > 0 && !hasOneClass(request);
  if (hasOneClass(request))
    resolver.applyRule('one-class', { updateShare: computeBatchShare(request) });
  const isLengthOpen =
    (maxIter ?? fixed.epochs) === undefined && stopsEarly && options.task !== 'autoencoder';
  const hasTrial = isLengthOpen && needsTrial(request, fixed);
  const { validationFraction } = resolver.applyRule('network-holdout', {
    validationFraction:
      stopsEarly && request.validation === undefined ? chooseHoldoutShare(data) : 0,
  });
  const isRobust = options.loss === 'huber' && fixed.targetScaling !== 'standard';
  const created = await createTrainer(session, request, {
    ...design,
    validationFraction,
    isRobust,
  });
  const trainer =
    options.nIterNoChange === defaultPatience
      ? await waitOnPlateau(session, request, created)
      : created;
  const { batchSize, learningRate, ...usual } = chooseRunDefaults(trainer.split, options, trainer);
  const epochs = hasOneClass(request) ? oneClassEpochs : usual.epochs;
  const settings: NetSettings = {
    validationFraction,
    ...resolver.applyRule('network-steps', { batchSize }),
    epochs: maxIter ?? resolver.applyRule('network-steps', { epochs }).epochs,
    ...resolver.applyRule('network-rate', { learningRate }),
    ...resolver.applyRule('network-holdout', { keepsBestEpoch: stopsEarly }),
    ...resolver.applyRule('network-start', {
      initialOutputs: hasTrial && from === undefined ? 'constant' : 'random',
    }),
  };
  const planned = await trainer.plan(
    await resolveDelta(session, request, { resolver, trainer, settings }),
  );
  const trial = hasTrial
    ? await findBestPassCount(session, trainer, { ...request, options: planned })
    : undefined;
  if (trial) {
    const { matchesSchedule = options.optimizer !== 'adarevision' } = fixed;
    const { epochs, rateFactor } = matchesSchedule
      ? matchSchedule(planned, data, trial.nIter)
      : { epochs: trial.nIter, rateFactor: 1 };
    const rate = fixed.learningRate === undefined && {
      learningRate: rateFactor * settings.learningRate,
    };
    resolver.acceptTrial('network-epochs', { epochs, keepsBestEpoch: false, ...rate });
  }
  // The saved weights cannot be scored by a metric, nor on a class that they lack.
  if (!from || !isLengthOpen || options.evalMetric !== 'loss' || request.hasNewClasses)
    return { trainer };
  const finalRun = trial ? undefined : await trainer.start(session, planned);
  const validated = trial?.validated ?? [
    { options: planned, ...readValidationLoss(session, finalRun!, planned) },
  ];
  if (!(await hasEndedEarly(session)) && fixed.updateShare === undefined) {
    const folds = await validateUpdate(session, trainer, validated);
    const updateShare = chooseUpdateShare(session, request, { folds, option: 'max-iter' });
    resolver.applyRule('network-update', { updateShare });
  }
  return { trainer, finalRun };
}
